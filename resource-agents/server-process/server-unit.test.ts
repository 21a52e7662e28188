import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { renderOwnUnit } from "./server-unit.ts";
import { readUnitCommand } from "./unit-environment.ts";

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

  test("options stay text in a unit that is written for a server", () => {
    const args = ["-C", 'Header set A "100%n \\x"', "two\nExecStart=/bin/lines", ";"];
    const launch = { binary: "/bin/a", args, environment: {}, reloadSignal: "SIGHUP" } as const;
    put("a.service", renderOwnUnit("web", launch, "/none"));
    assert.deepEqual(readUnitCommand("a.service", root)?.words, ["/bin/a", ...args]);
    assert.match(renderOwnUnit("web", { ...launch, args: ["$HOME"] }, "/none"), /"\$\$HOME"/);
  });
});
