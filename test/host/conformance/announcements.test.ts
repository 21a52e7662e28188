import assert from "node:assert/strict";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { bundle, TestHost } from "./host.ts";
import { untilPeerKnows } from "./neighbours.ts";

const FORGED_MAC = "02:00:00:00:00:01";
const IP = "/usr/sbin/ip";
/** Linux does not correct a neighbour by an ordinary request within a second of the last change. */
const ARP_LOCK_MS = 1200;

suite("announcements, also where the usual way is missing", function () {
  this.timeout(600_000);
  let host: TestHost;
  let script: string;
  suiteSetup(() => {
    host = new TestHost();
    script = bundle("resource-agents/ocf.ts", join(host.folder, "lb-ocf.cjs"));
  });
  suiteTeardown(() => host?.close());

  test("without arping a neighbour learns from an ARP request, the log tells once", async () => {
    const path = join(host.folder, "no-arping");
    mkdirSync(path);
    symlinkSync(IP, join(path, "ip"));
    forge("10.99.0.50");
    await sleep(ARP_LOCK_MS);
    const told = start("10.99.0.50", path);
    assert.equal(told.match(/arping: .*announcing by ARP requests instead/g)?.length, 1, told);
    await untilPeerKnows(host, { ip: "10.99.0.50", mac: ownMac() });
  });

  test("a driver that refuses its own MAC: known IPv6 neighbours are solicited", async () => {
    const path = join(host.folder, "no-link");
    mkdirSync(path);
    const wrapper = `#!/bin/sh\n[ "$1" = link ] && exit 2\nexec ${IP} "$@"\n`;
    writeFileSync(join(path, "ip"), wrapper, { mode: 0o755 });
    host.command("ping", "-6", "-c1", "-W2", "fd99::2");
    forge("fd99::50");
    start("fd99::50", path);
    await untilPeerKnows(host, { ip: "fd99::50", mac: ownMac() });
    const notify = "/proc/sys/net/ipv6/conf/eth0/ndisc_notify";
    assert.equal(host.command("cat", notify).trim(), "0");
  });

  test("an address with a label is announced as often as others", () => {
    const agents = bundle("linux/network/announce-address.ts", join(host.folder, "agents.cjs"));
    const label = ["label", "eth0:vip"];
    host.command("ip", "address", "add", "10.99.0.60/24", "dev", "eth0", ...label);
    const script = `const sent = [];
      const announcer = { send: ({ kind }) => sent.push(kind), close: () => {} };
      const how = { count: 3, intervalMs: 1, announcer, neighbours: null, log: console.error };
      require(${JSON.stringify(agents)}).announceAddress({ ip: "10.99.0.60", nic: "eth0" }, how);
      process.on("exit", () => console.log(sent.join(" ")));`;
    const said = host.command(process.execPath, "-e", script);
    assert.equal(said.trim(), "reply request reply request");
  });

  for (const [way, ...programs] of [
    ["by ndptool", "ip", "ndptool", "sleep"],
    ["by the kernel", "ip"],
  ] as const) {
    test(`IPv6 ${way}: all nodes get an unsolicited advertisement with override`, async () => {
      const path = join(host.folder, way.replaceAll(" ", "-"));
      mkdirSync(path);
      for (const program of programs) symlinkSync(whereIs(program), join(path, program));
      const captured = join(host.folder, `${way.replaceAll(" ", "-")}.txt`);
      const filter = "icmp6 and ip6[40] == 136 and dst ff02::1";
      const capture = `tcpdump -i eth0 -nn -vv -l '${filter}' >${captured} 2>${captured}.err &`;
      host.peerCommand("sh", "-c", `${capture} echo $! >${captured}.pid`);
      const waiting = () => readFileSync(`${captured}.err`, "utf8").includes("listening on");
      while (!waiting()) await sleep(20);
      start("fd99::50", path);
      const advertised = /tgt is fd99::50, Flags \[override\]/;
      while (!advertised.test(readFileSync(captured, "utf8"))) await sleep(20);
      host.peerCommand("sh", "-c", `kill $(cat ${captured}.pid)`);
      host.command("ip", "addr", "del", "fd99::50/64", "dev", "eth0");
      assert.ok(readFileSync(captured, "utf8").includes(ownMac()));
    });
  }

  /** A command that does `work` with the daemon's `link`, after `fault` has struck. */
  function withLink(fault: string, work: string): readonly [string, ...string[]] {
    const shell = bundle("agent/shell/addresses/index.ts", join(host.folder, "link.cjs"));
    const script = `(async () => {
      const peer = { peerMacs: () => [], isPeerHere: () => false };
      const link = require(${JSON.stringify(shell)}).openLinkQueries(() => {}, peer);
      await link.find("10.99.0.2", "eth0");
      console.log();
      ${fault};
      ${work};
      link.close();
    })()`;
    return [process.execPath, "-e", script];
  }

  const NO_DESCRIPTORS = `require("child_process").execSync(
    "for p in $(pgrep -P $PPID) $PPID; do [ $p = $$ ] || prlimit -p $p --nofile=3:; done")`;
  const NO_SHELL = `require("child_process").execSync("kill $(pgrep -P $PPID -f 'while rea[d]')");
    require("child_process").spawn = () => { throw new Error("spawn EAGAIN"); }`;

  for (const [name, fault, ip, arpAnnounce] of [
    ["a free descriptor", NO_DESCRIPTORS, "10.99.0.71", 0],
    ["a free descriptor", NO_DESCRIPTORS, "fd99::71", 0],
    ["a new process", NO_SHELL, "10.99.0.72", 0],
    ["a new process", NO_SHELL, "10.99.0.73", 2],
    ["a new process", NO_SHELL, "fd99::72", 0],
  ] as const) {
    test(`${ip} is announced without ${name}, with arp_announce=${arpAnnounce}`, async () => {
      host.command("sysctl", "-w", `net.ipv4.conf.eth0.arp_announce=${arpAnnounce}`);
      host.command(
        "ip",
        "address",
        "add",
        ip,
        "dev",
        "eth0",
        ...(ip.includes(":") ? ["nodad"] : []),
      );
      forge(ip);
      await sleep(ARP_LOCK_MS);
      const done = join(host.folder, `done-${ip}`);
      const work = `while (!require("fs").existsSync("${done}")) {
        link.announce({ ip: "${ip}", nic: "eth0" }, { count: 1, intervalMs: 0 });
        await new Promise((resolve) => setTimeout(resolve, 500));
      }`;
      host.command("sh", "-c", '"$@" >/dev/null 2>&1 &', "sh", ...withLink(fault, work));
      await untilPeerKnows(host, { ip, mac: ownMac() }).finally(() => writeFileSync(done, ""));
    });
  }

  test("without a free descriptor an owner is still heard", () => {
    const ips = JSON.stringify(["10.99.0.2", "fd99::2", "10.99.0.80", "fd99::80"]);
    const work = `for (const ip of ${ips})
      console.log(await link.whoHas(ip, "eth0", 500) !== null)`;
    assert.deepEqual(
      host
        .command(...withLink(NO_DESCRIPTORS, work))
        .trim()
        .split(/\s+/),
      ["true", "true", "false", "false"],
    );
  });

  /** A stand-in for iproute2 before 5.16: the machine's `ip`, which ends at the word `use`. */
  const WITHOUT_USE = `#!/bin/bash
    [ "$*" != "neigh help" ] || { echo "Usage: ip neigh [ router ]" >&2; exit 255; }
    [[ $* != *-batch* ]] || exec ${IP} "$@" < <(sed -u 's/ use$/ unknown/')
    exec ${IP} "\${@/#use/unknown}"`;

  for (const [name, programs, expected] of [
    ["is still heard", ["arping", "ndptool"], "true true false false"],
    ["is not taken for silent without the programs", [], "arping ndptool arping ndptool"],
  ] as const) {
    test(`with an old ip and a firewall that drops all datagrams, an owner ${name}`, () => {
      const path = join(host.folder, `old-ip-${programs.length}`);
      mkdirSync(path);
      writeFileSync(join(path, "ip"), WITHOUT_USE, { mode: 0o755 });
      for (const program of ["sed", "timeout", ...programs]) {
        symlinkSync(whereIs(program), join(path, program));
      }
      const ips = JSON.stringify(["10.99.0.2", "fd99::2", "10.99.0.80", "fd99::80"]);
      const work = `for (const ip of ${ips})
        console.log(await link.whoHas(ip, "eth0", 500).then(Boolean, (error) => error.program))`;
      const chain = "chain out { type filter hook output priority 0; meta l4proto udp drop; }";
      const load = `${whereIs("nft")} 'table inet egress { ${chain}; }'`;
      const drop = `require("child_process").execSync("${load}")`;
      try {
        const said = host.command("env", `PATH=${path}`, ...withLink(drop, work));
        assert.equal(said.trim().split(/\s+/).join(" "), expected);
      } finally {
        host.command("nft", "delete table inet egress");
      }
    });
  }

  function whereIs(program: string): string {
    return host.command("sh", "-c", `command -v ${program}`).trim();
  }

  function forge(ip: string): void {
    const words = ["lladdr", FORGED_MAC, "dev", "eth0", "nud", "stale"];
    host.peerCommand("ip", "neigh", "replace", ip, ...words);
  }

  /** Starts with this PATH; what was told on both outputs. Throws when the status is not 0. */
  function start(ip: string, path: string): string {
    const environment = [`PATH=${path}`, `OCF_RESKEY_ip=${ip}`, "OCF_RESKEY_nic=eth0"];
    const words = ["env", "-i", ...environment, process.execPath, script, "IPaddr2", "start"];
    return host.command("sh", "-c", 'exec 2>&1; exec "$@"', "sh", ...words);
  }

  function ownMac(): string {
    return host.command("cat", "/sys/class/net/eth0/address").trim();
  }
});
