import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { setup, suite, suiteSetup, suiteTeardown, test } from "mocha";
import { commandsIn, exampleFolder, exampleText, install } from "../examples/installed-example.ts";
import { makeCertificates, writeFile } from "../examples/site.ts";
import { type Host, killGroup, killQuietly, pause, VIRTUAL_IP } from "../index.ts";
import { countIdle, knockAll, openIdle } from "./clients.ts";
import {
  formPair,
  holds,
  must,
  openPair,
  type Pair,
  pidsOf,
  run,
  until,
  untilQuiet,
  untilTrue,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

const [CONFIG, KEYS] = ["/etc/haproxy/haproxy.cfg", "/etc/haproxy/tls/tickets.key"];
const VIRTUAL_IP6 = "fd33::20";
const MEMBERS = ["192.168.33.81", "192.168.33.82"];
const SERVE_MEMBERS = `for (const ip of ${JSON.stringify(MEMBERS)})
  require("node:http").createServer((_, reply) => reply.end(ip)).listen(8080, ip)`;
/** The rules of firewalld's default zone that a connection meets. */
const FIREWALL = `table inet zone { chain input { type filter hook input priority 10;
  ct state established,related accept; iifname lo accept; ct state invalid drop;
  meta l4proto { udp, icmp, ipv6-icmp } accept; tcp dport { 80, 81, 443, 10000 } accept;
  reject with icmpx admin-prohibited; }; }`;
/** Counts the packets of the list of connections. */
const LISTED = `table inet listed { chain input { type filter hook input priority -10;
  udp dport 5406 udp length > 1000 counter; }; }`;
const LINE_BYTES = 75;

suite("pair: the connections and sessions of clients", function () {
  this.timeout(300_000);
  let pair: Pair;
  let active: Host;
  /** Processes in the network of the client do not end with the lab. */
  const outside: ChildProcess[] = [];

  const isHolding = async (host: Host) =>
    /lb_cluster_hold/.test(await must(host, "nft list tables"));
  const client = async (line: string) => (await pair.lab.client.run("sh", ["-c", line])).stdout;
  const memberOf = (ip: string) => client(`curl -s -m 5 --interface ${ip} http://${VIRTUAL_IP}/`);
  const logOf = (host: Host) => host.readFile("/var/log/lb-cluster/agent.log") ?? "";

  suiteSetup(async () => {
    const addresses = ["192.168.33.1", "192.168.33.2", ...MEMBERS].map((ip) => `${ip}/24`);
    pair = await openPair({ clientAddresses: [...addresses, "fd33::1/64"] });
    outside.push(pair.lab.client.spawn(process.execPath, ["-e", SERVE_MEMBERS]));
    const names = { balancer: "balancer", members: ["member"] };
    const { balancer } = makeCertificates(join(pair.lab.folder, "tls"), names);
    for (const host of pair.lab.hosts) {
      await install(host, {
        example: "sessions",
        layout: "debian",
        files: ["haproxy/haproxy.cfg"],
      });
      await must(host, "mkdir -p /etc/haproxy/tls /var/lib/haproxy && nft -f -", FIREWALL);
      await writeFile(
        host,
        "/etc/haproxy/tls/loadbalancer.pem",
        balancer.certificate + balancer.key,
      );
      // The site begins without sessions that last.
      await must(
        host,
        `sed -i 's/ tls-ticket-keys.*//; s/1h peers .*/1h/; s/ :80/ :::80/' ${CONFIG}`,
      );
    }
    await formPair(pair);
    await must(pair.first, `sh ${exampleFolder("orchestration")}/cluster/haproxy-warm.sh`);
    const six = `six IPaddr2 ip=${VIRTUAL_IP6} nic=eth0 meta allow-migrate=true`;
    await must(pair.first, `lbctl resource create ${six}`);
    await must(pair.first, "lbctl constraint colocation add six with virtual_ip INFINITY --wait");
    await untilQuiet(pair);
  });

  /** A deployment moves the address, and so does a restart that is slow on a busy machine. */
  async function findActive(): Promise<void> {
    await untilQuiet(pair);
    active = (await holds(pair.first)) ? pair.first : pair.second;
  }

  startEachTestSettled(() => pair);
  setup(findActive);

  suiteTeardown(async () => {
    for (const child of outside) killGroup(child);
    await pair?.lab.close();
  });

  test("a stick table without peers is named, and deploy carries the ticket key", async () => {
    const named = /stick-table of "web": has no peers/;
    await untilTrue("it is named", async () =>
      named.test((await run(active, "lbctl resource check")).stdout),
    );
    const [makeKeys] = commandsIn("sessions", "  (umask");
    await must(active, makeKeys ?? "false");
    const text = exampleText("sessions", "haproxy/haproxy.cfg").replace(" :80", " :::80");
    await writeFile(active, CONFIG, text);
    const said = await must(active, "lbctl resource deploy webserver --yes");
    const keys = active.readFile(KEYS) ?? assert.fail("no keys");
    assert.equal(pair.lab.peerOf(active).readFile(KEYS), keys);
    assert.ok(!said.includes(keys.slice(0, 20)), said);
    await untilQuiet(pair);
    assert.doesNotMatch((await run(active, "lbctl resource check")).stdout, named);
  });

  test("no connection is refused while the server restarts, and the watch is calm", async () => {
    await untilTrue("the rule is there", () => isHolding(active));
    const before = pidsOf(active, "haproxy");
    const knocks = await knockAll(pair.lab, [VIRTUAL_IP, VIRTUAL_IP6], async () => {
      for (const pid of before) killQuietly(pid);
      await untilTrue("it is back", () =>
        pidsOf(active, "haproxy").some((one) => !before.includes(one)),
      );
      await untilQuiet(pair);
    });
    assert.equal(knocks.refused, 0);
    assert.ok(knocks.held > 0, "some came while it was away");
    assert.doesNotMatch(logOf(active), /serviceLeaves/);
  });

  test("only clients of the server's ports wait, and they are refused in the end", async () => {
    // A refusal by the firewall looks the same, and lasts.
    const refusing = `table inet dead { chain input { type filter hook input priority 0;
      ip daddr ${VIRTUAL_IP} tcp dport 443 reject with tcp reset; }; }`;
    const resent = "nstat -asz TcpExtTCPSynRetrans | awk '/^Tcp/ { printf $2 }'";
    const ask = async (asker: Pick<Host, "run">, port: number) => {
      const curl = `curl -s -m 20 ${VIRTUAL_IP}:${port}`;
      const line = `a=$(${resent}); ${curl}; echo $? $(($(${resent}) > a))`;
      return (await asker.run("sh", ["-c", line])).stdout.trim();
    };
    await must(active, "lbctl property set service-watch=off --wait");
    await must(active, "nft -f -", refusing);
    assert.equal(await ask(pair.lab.client, 81), "7 0");
    assert.equal(await ask(pair.lab.peerOf(active), 443), "7 0");
    assert.equal(await ask(pair.lab.client, 443), "7 1");
    await must(active, "lbctl property set hold-connections=false");
    await untilTrue("the rule is gone", async () => !(await isHolding(active)));
    assert.equal(await ask(pair.lab.client, 443), "7 0");
    await must(active, "nft delete table inet dead");
  });

  test("with the profile instant, processes that stand still for 50 ms move nothing", async () => {
    await must(active, "lbctl cluster config update --profile instant");
    await findActive();
    assert.match(await must(active, "lbctl status --full"), /a heartbeat every 16 ms/);
    const countRings = () => pair.lab.hosts.map((host) => logOf(host).split("ringChanged").length);
    const before = countRings();
    const pids = active.agentPids().map(({ insidePid }) => insidePid);
    const stop = `kill -STOP ${pids.join(" ")}; sleep 0.05; kill -CONT ${pids.join(" ")}`;
    // With the priority of the heartbeat, so that a busy machine does not make the stop longer.
    await must(active, `chrt -r -p 10 $$; for turn in 1 2 3; do sleep 1; ${stop}; done; sleep 0.3`);
    assert.deepEqual([countRings(), await holds(active)], [before, true]);
  });

  test("after a crash idle clients are reset, and keep member and TLS session", async () => {
    const other = pair.lab.peerOf(active);
    // So the list comes in one piece: a first part that is sent twice would count as all of it.
    await must(active, "lbctl property set reset-connections=false --wait");
    await must(other, "nft -f -", LISTED);
    outside.push(await openIdle(pair.lab, { [VIRTUAL_IP]: 1000, [VIRTUAL_IP6]: 10 }));
    await must(active, "lbctl property set reset-connections= --wait");
    const clients = ["192.168.33.1", "192.168.33.2"];
    const members = [await memberOf("192.168.33.1"), await memberOf("192.168.33.2")];
    assert.deepEqual(members.toSorted(), MEMBERS);
    const session = join(pair.lab.folder, "session");
    const shake = (words: string) =>
      client(`echo | openssl s_client -tls1_2 -connect ${VIRTUAL_IP}:443 ${words} ${session}`);
    assert.match(await shake("-sess_out"), /^New, /m);
    const countBytes = async () =>
      Number(/bytes (\d+)/.exec(await must(other, "nft list table inet listed"))?.[1]);
    await untilTrue("the list has come, and no more of it follows", async () => {
      const bytes = await countBytes();
      return bytes >= 1010 * LINE_BYTES && (await pause(2000).then(countBytes)) === bytes;
    });
    assert.equal(await countIdle(pair.lab), 1010);
    await active.crash();
    const areReset = async () => {
      const left = await countIdle(pair.lab);
      const said = logOf(other).match(/connections(Reset|Unkept).*/g);
      return left === 0 ? { value: true, why: "" } : { why: `${left} are open; ${said}` };
    };
    await until("all are reset", areReset, 20_000);
    // In the other order, a host that had not learnt the table would swap the two.
    for (const at of [1, 0]) assert.equal(await memberOf(clients[at] ?? ""), members[at]);
    assert.match(await shake("-sess_in"), /^Reused, /m);
    assert.doesNotMatch(logOf(other), /connectionsUnkept|0121A8C0/);
    await untilTrue(
      "no rule is left",
      async () => !/tickle/.test(await must(other, "nft list tables")),
    );
  });
});
