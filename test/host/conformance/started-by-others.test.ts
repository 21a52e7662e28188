/** systemd or an administrator starts a server at the moment at which the cluster acts on it. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setup, suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";
import { type ActionOptions, TestHost } from "./host.ts";
import { type TestNginx, writeNginxConfig } from "./nginx-files.ts";
import { endAll, isRunning, processesOf, until } from "./server-children.ts";

const PORT = 18580;

suite("an nginx that has written its PID file, and has no title yet", function () {
  this.timeout(600_000);
  let host: TestHost;
  let web: TestNginx;
  let pid: number;
  let logPipe: string;
  let number = 0;
  suiteSetup(() => {
    host = new TestHost();
  });
  suiteTeardown(() => host?.close());
  // That moment is short. Here nginx waits for a reader of its log, and the test writes the file.
  setup(async () => {
    number += 1;
    web = writeNginxConfig(join(host.folder, `nginx${number}`), { port: PORT });
    logPipe = join(web.folder, "log-pipe");
    host.command("mkfifo", logPipe);
    const words = ["nginx", "-c", web.configFile, "-e", logPipe, "-g", "daemon off;"];
    // Debian's nginx writes the file even before the master leads a process group of its own.
    pid = Number(spawn("ip", [...host.enter, ...words], { stdio: "ignore" }).pid);
    await until(() => processesOf(host, "nginx").includes(pid));
    mkdirSync(dirname(web.pidFile), { recursive: true });
    writeFileSync(web.pidFile, `${pid}\n`);
  });
  teardown(() => endAll(host, ["nginx"], PORT));

  const act = (action: string, options: ActionOptions = {}) =>
    host.act("ocf:heartbeat:nginx", action, { parameters: web.parameters, ...options });

  test("is waited for by a start, and keeps the file", async () => {
    await act("start", { timeoutMs: 2000 });
    assert.equal(readFileSync(web.pidFile, "utf8"), `${pid}\n`);
    assert.deepEqual(processesOf(host, "nginx"), [pid]);
    host.command("cat", logPipe);
    assert.equal((await act("start")).status, 0);
    assert.deepEqual((await act("watches")).watches, [{ kind: "process", pid }]);
  });

  test("is ended by a stop", async () => {
    assert.equal((await act("stop")).status, 0);
    assert.deepEqual([isRunning(pid), existsSync(web.pidFile)], [false, false]);
  });
});
