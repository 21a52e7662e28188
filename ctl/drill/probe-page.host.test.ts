/** The client of a drill on a host that takes the virtual IP over. Both hosts are namespaces. */
import assert from "node:assert/strict";
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { teardown, test } from "mocha";
import { bundleLbctl } from "../../test/support/ctl/lbctl-bundle.ts";

const VIP = "192.0.2.10";
const children: ChildProcess[] = [];
teardown(() => {
  for (const child of children.splice(0)) child.kill("SIGKILL");
});

/** A web server in a network of its own. It prints a line at request 3, and `then` treats that. */
async function startHost(then: string) {
  const script = `let count = 0;
    require("node:http").createServer((_request, reply) => {
      if (++count !== 3) return reply.end();
      console.log("third"); ${then};
    }).listen(80, "0.0.0.0", () => console.log("up"));`;
  const child = spawn("unshare", ["--net", process.execPath, "-e", script]);
  children.push(child);
  await once(child.stdout, "data");
  const enter = ["-t", String(child.pid), "-n"];
  const ip = (...lines: readonly string[]) =>
    execFileSync("nsenter", [...enter, "ip", "-batch", "-"], { input: `${lines.join("\n")}\n` });
  return { pid: child.pid, enter, ip, third: once(child.stdout, "data") };
}

test("a request that is open while the virtual IP comes to this host is not lost", async () => {
  const [active, passive] = [await startHost(""), await startHost("reply.end()")];
  active.ip(`link add eth0 up type veth peer eth0 netns ${passive.pid}`);
  active.ip(`address add ${VIP}/24 dev eth0`);
  passive.ip("link set lo up", "link set eth0 up", "address add 192.0.2.2/24 dev eth0");
  const words = `drill probe http://${VIP}/ --interval 200ms --output-format json`.split(" ");
  const probe = spawn("nsenter", [...passive.enter, process.execPath, bundleLbctl(), ...words]);
  children.push(probe);
  await active.third;
  // The request must not time out before the address has moved.
  probe.kill("SIGSTOP");
  passive.ip(`address add ${VIP}/24 dev eth0`);
  probe.kill("SIGCONT");
  await passive.third;
  probe.kill("SIGINT");
  const { lostRequests, requests } = JSON.parse(await text(probe.stdout));
  assert.equal(lostRequests, 0);
  assert.ok(requests >= 5, `${requests} requests`);
});
