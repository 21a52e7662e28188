import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { renderLimits, renderOwnUnit, renderStop } from "./server-unit.ts";
import { OWN_DROP_IN, readUnitCommand, readUnitEnvironment } from "./unit-environment.ts";

const STOP = { gracefulSignal: "SIGQUIT", gracefulMs: 100 } as const;
const STOCK = { openFiles: 1024, openFilesHard: 524_288, tasks: 4915 };
const HIGH = { openFiles: 100_000, openFilesHard: 524_288, tasks: Number.POSITIVE_INFINITY };

suite("the command of a server's unit", () => {
  let root: string;
  setup(() => {
    root = mkdtempSync(join(tmpdir(), "lb-unit-"));
    mkdirSync(join(root, "/etc/systemd/system/a.service.d"), { recursive: true });
  });
  teardown(() => rmSync(root, { recursive: true }));
  const put = (name: string, text: string): void =>
    writeFileSync(join(root, "/etc/systemd/system", name), text);

  test("variables are filled in, and a drop-in replaces the command", () => {
    const variables = 'Environment="CONFIG=/etc/a b" "MORE=-S /run/s"';
    put("a.service", `[Service]\n${variables}\nExecStart=/bin/old\nPIDFile=/run/%N.pid\n`);
    put("a.service.d/x.conf", "[Service]\nExecStart=\nExecStart=-/bin/a -f ${CONFIG} $MORE $NO\n");
    const words = ["/bin/a", "-f", "/etc/a b", "-S", "/run/s"];
    assert.deepEqual(readUnitCommand("a.service", root), { words, pidFile: "/run/a.pid" });
    assert.equal(readUnitCommand("b.service", root), null);
  });

  for (const [name, own, defaults, lines] of [
    ["low defaults are raised", "", STOCK, ["LimitNOFILE=65536:524288", "TasksMax=16384"]],
    ["high defaults stay", "", HIGH, []],
    ["a limit that somebody has set stays", "LimitNOFILE=2048", STOCK, ["TasksMax=16384"]],
  ] as const) {
    test(name, () => {
      put("a.service", `[Service]\n${own}\n`);
      assert.deepEqual(renderLimits("a.service", defaults, root), lines);
    });
  }

  test("the cluster's drop-in is no file of an administrator", () => {
    put("a.service", "[Service]\n");
    put(`a.service.d/${OWN_DROP_IN}`, "[Service]\nLimitNOFILE=65536\n");
    assert.equal(readUnitEnvironment("a.service", root)?.files.length, 1);
    assert.equal(renderLimits("a.service", STOCK, root).length, 2);
  });

  test("a unit stops gracefully only where the resource asks for it", () => {
    assert.deepEqual(renderStop(STOP), []);
    assert.ok(renderStop({ ...STOP, gracefulMs: 5000 }).includes("KillSignal=SIGQUIT"));
  });

  test("options stay text in a unit that is written for a server", () => {
    const args = ["-C", 'Header set A "100%n \\x"', "two\nExecStart=/bin/lines", ";"];
    const launch = {
      ...STOP,
      binary: "/bin/a",
      args,
      environment: {},
      reloadSignal: "SIGHUP",
    } as const;
    put("a.service", renderOwnUnit("web", launch, "/none"));
    assert.deepEqual(readUnitCommand("a.service", root)?.words, ["/bin/a", ...args]);
    assert.match(renderOwnUnit("web", { ...launch, args: ["$HOME"] }, "/none"), /"\$\$HOME"/);
  });
});
