import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { CommandResult } from "../../linux/command-result.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { explainRefusal, parseDump, parseIncludes, readRunConfig } from "./run-config.ts";

const DUMP = `Included configuration files:
  (*) /etc/httpd/conf/httpd.conf
    (60) /etc/httpd/conf.modules.d/00-base.conf
    (353) /etc/httpd/conf.d/a b.conf
ServerRoot: "/etc/httpd"
Main ErrorLog: "/etc/httpd/logs/error_log"
PidFile: "/run/httpd/httpd.pid"
Define: DUMP_CERTS
Define: PORT=8080
Loaded Modules:
 core_module (static)
 ssl_module (shared)
Server certificates:
  /etc/pki/tls/certs/a.crt
  b.crt
`;

suite("what httpd says of its configuration", () => {
  test("PID file, log, root, definitions, modules and certificates are found", () => {
    assert.deepEqual(parseDump(DUMP), {
      pidFile: "/run/httpd/httpd.pid",
      errorLog: "/etc/httpd/logs/error_log",
      serverRoot: "/etc/httpd",
      defines: new Map([
        ["DUMP_CERTS", ""],
        ["PORT", "8080"],
      ]),
      modules: new Set(["core_module", "ssl_module"]),
      certificates: ["/etc/pki/tls/certs/a.crt", "b.crt"],
    });
  });

  test("files are found with the line that includes them", () => {
    assert.deepEqual(parseIncludes(DUMP, "/x"), [
      { path: "/etc/httpd/conf/httpd.conf", depth: 0, line: 0 },
      { path: "/etc/httpd/conf.modules.d/00-base.conf", depth: 1, line: 60 },
      { path: "/etc/httpd/conf.d/a b.conf", depth: 1, line: 353 },
    ]);
  });

  test("a server that tells nothing has only its main file", () => {
    const { pidFile, modules, certificates } = parseDump("Syntax OK");
    assert.deepEqual([pidFile, [...modules], certificates], [null, [], []]);
    assert.deepEqual(parseIncludes("Syntax OK", "/x"), [{ path: "/x", depth: 0, line: 0 }]);
  });

  test("a refusal leaves out the warning about the server's name", () => {
    const stderr = [
      "AH00558: httpd: Could not reliably determine the server's name",
      "AH00526: Syntax error on line 3 of /x:",
      "Invalid command 'Foo'",
    ].join("\n");
    const stdout = "Included configuration files:";
    assert.equal(
      explainRefusal({ kind: "exited", status: 1, stdout, stderr }),
      "/x:3: Invalid command 'Foo'",
    );
    assert.equal(
      explainRefusal({ kind: "exited", status: 7, stdout: "", stderr: "" }),
      "exit status 7",
    );
  });
});

suite("what httpd said of its configuration is kept", () => {
  let folder = "";
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-run-config-"));
  });
  teardown(() => rmSync(folder, { recursive: true }));

  test("until a file changes, also while httpd reads it", async () => {
    const configFile = join(folder, "httpd.conf");
    writeFileSync(configFile, "Listen 80");
    let runs = 0;
    let duringRun = (): void => {};
    const run: ResourceAgentContext["run"] = async () => {
      runs += 1;
      duringRun();
      return { kind: "exited", status: 0, stdout: "", stderr: "" };
    };
    const ask = async (): Promise<number> => {
      const settings = { binary: "/usr/sbin/httpd", configFile } as const;
      const server = { variables: {}, options: [], isRefusalKept: true };
      await readRunConfig({ run, log: assert.fail }, settings, server);
      return runs;
    };
    // The second time it is known which files count.
    assert.deepEqual([await ask(), await ask(), await ask()], [1, 2, 2]);
    writeFileSync(configFile, "Listen 81");
    duringRun = () => writeFileSync(configFile, "Listen 8");
    assert.equal(await ask(), 3);
    duringRun = () => {};
    assert.deepEqual([await ask(), await ask()], [4, 4]);
  });

  test("a refusal is not repeated after a question that had no answer in time", async () => {
    const settings = { binary: "/usr/sbin/httpd", configFile: join(folder, "missing", "conf") };
    const ask = async (ran: CommandResult, isRefusalKept: boolean) => {
      const server = { variables: {}, options: [], isRefusalKept };
      const result = await readRunConfig(
        { run: async () => ran, log: assert.fail },
        settings,
        server,
      );
      return result.kind === "refused" && result.isLate ? "late" : result.kind;
    };
    const good = { kind: "exited", status: 0, stdout: "", stderr: "" } as const;
    const refusal = { ...good, status: 1, stderr: "DefaultRuntimeDir must be a valid directory" };
    for (const ran of [refusal, refusal, good]) assert.equal(await ask(ran, true), "refused");
    assert.equal(await ask({ kind: "timedOut", stdout: "", stderr: "" }, false), "late");
    assert.equal(await ask(good, true), "config");
  });
});
