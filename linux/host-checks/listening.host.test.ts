import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { suite, test } from "mocha";

/** A server whose worker shares its socket and gets a lower id, as after the ids have wrapped. */
const SERVER = `
const { checkPorts } = require("./linux/host-checks/listening.ts");
const server = require("net").createServer().listen(0, "127.0.0.1", () => {
  require("fs").writeFileSync("/proc/sys/kernel/ns_last_pid", "1000");
  require("child_process").spawn("sleep", ["600"], { stdio: [server._handle.fd] });
  console.log(checkPorts([{ ip: null, port: server.address().port }], () => false)[0].problem);
  process.exit();
});`;

suite("the holder of a port, in a pid namespace", () => {
  test("is the main process, also when a worker has a lower id", () => {
    const script = 'echo 8999 >/proc/sys/kernel/ns_last_pid; "$@"; exit';
    const server = [process.execPath, "--import=tsx", "-e", SERVER];
    const words = ["--pid", "--fork", "--mount-proc", "sh", "-c", script, "sh", ...server];
    assert.match(execFileSync("unshare", words, { encoding: "utf8" }), /taken by .* \(9000\)/);
  });
});
