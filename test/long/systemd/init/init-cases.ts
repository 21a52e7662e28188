/** What `lbctl init`, `join` and `cluster destroy` promise. Each case begins on new hosts. */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import { DEVICE, Etcd } from "../../../lab/pair/etcd.ts";
import { type RunOptions, runCommand, startCommand } from "../../../lab/run-command.ts";
import { INSTALL_PAGE, sectionsOf } from "../documents/stand-ins.ts";
import type { Machine } from "../machine.ts";
import { LIMIT_MS, until } from "../pair.ts";
import {
  askSite,
  BALANCERS,
  type Balancer,
  giveSites,
  startClient,
  unitOf,
  write,
} from "./balancers.ts";
import {
  assertAsBefore,
  destroy,
  FIRST,
  type Hosts,
  INIT,
  listHosts,
  mainPid,
  makePair,
  must,
  READY,
  reboot,
  SECOND,
  secretOf,
  type,
  untilReady,
} from "./two-hosts.ts";

export interface InitCase {
  readonly name: string;
  readonly promise: string;
  /** Throws for a broken promise; returns what it has measured. */
  readonly run: (hosts: Hosts) => Promise<string>;
}

export const INIT_CASES: readonly InitCase[] = [
  { name: "bad-input", promise: "one line, and nothing changes", run: tryBadInput },
  ...BALANCERS.map((name) => ({
    name,
    promise: "a serving balancer becomes a pair and is undone, and loses no request",
    run: (hosts: Hosts) => adopt(hosts, name),
  })),
  {
    name: "failures",
    promise: "the pair outlives a reboot of each host, and a crash",
    run: survive,
  },
  { name: "long-way", promise: "the configuration is that of the single commands", run: compare },
  { name: "interrupted", promise: "killed at each step, the same commands go on", run: interrupt },
  { name: "waiter", promise: "a join outlasts a kill of the first host's part", run: killWaiter },
  {
    name: "obstacles",
    promise: "join names what is in its way, and goes on after it",
    run: obstruct,
  },
  { name: "at-once", promise: "destroy on both hosts at once leaves no address", run: undoAtOnce },
  { name: "more", promise: "an address alone, then a server, then an address", run: addMore },
  { name: "witness", promise: "both hosts use the witness at once", run: useWitness },
];

/** As the distributions leave them: Debian starts what it installs, Enterprise Linux does not. */
export async function prepare(hosts: Hosts, balancer: Balancer): Promise<string> {
  const unit = unitOf(balancer, hosts.isEl);
  await giveSites(hosts.ip1, balancer, hosts.isEl);
  if (!hosts.isEl) await hosts.ip2.must(["systemctl", "enable", "--now", unit]);
  return unit;
}

export async function assertServes(host: string): Promise<void> {
  const wrong = [await askSite(host, "shop.example"), await askSite(host, "www.example")];
  assert.deepEqual(wrong, ["", ""]);
}

/** On a busy machine servers are slow now and then, which is a finding while it lasts. */
export async function untilHealthy(hosts: Hosts): Promise<void> {
  const isHealthy = async () => (await type(hosts, hosts.ip1, "lbctl doctor")).status === 0;
  await until("the doctor finds nothing", LIMIT_MS, isHealthy);
}

async function assertRefused(hosts: Hosts, machine: Machine, [line, said, input]: Refusal) {
  const typed = await type(hosts, machine, line, input);
  assert.notEqual(typed.status, 0, line);
  const errors = typed.said.split("\n").filter((one) => one.startsWith("Error: "));
  assert.equal(errors.length, 1, line);
  assert.match(errors[0] ?? "", said);
  return typed;
}

type Refusal = readonly [line: string, said: RegExp, input?: string];

async function tryBadInput(hosts: Hosts): Promise<string> {
  const { ip1, isEl } = hosts;
  const before = await listHosts(hosts);
  const withAddress = (ip: string) => `lbctl init ${ip} --peer ${SECOND} --yes --server none`;
  const withPeer = (peer: string) => `lbctl init ${VIRTUAL_IP} --peer ${peer} --yes`;
  const own = "/root/own.conf";
  await write(
    ip1,
    own,
    `pid /run/nginx.pid;\nevents {}\nhttp { server { listen ${FIRST}:80; } }\n`,
  );
  const rows: readonly Refusal[] = [
    [withAddress("192.168.33.1"), /is in use, by [0-9a-f:]{17}/],
    [withAddress(SECOND), /the peer's/],
    [withAddress("10.9.9.9"), /in no network/],
    [withAddress("192.168.33.255"), /whole network/],
    [withAddress("192.168.33.0"), /whole network/],
    [withAddress(`${VIRTUAL_IP}/33`), /expected an IP address/],
    [withPeer(FIRST), /an address of this host/],
    [withPeer("192.168.33.0"), /whole network/],
    [`${INIT} --server nginx --include /var/lib`, /others use it too/],
    [withPeer("ip1"), /is this host/],
    [INIT, /httpd, nginx and haproxy are installed; choose one with --server/],
    [`${INIT} --server none --nic eth9`, /no such interface/],
    [`${INIT} --server none --nic lo`, /no client reaches it/],
    [`${INIT} --server nginx --status-port 8099`, /only for httpd/],
    [`${INIT} --server none --witness ftp://x`, /--witness/],
    [`${INIT} --server nginx --config ${own}`, /only this host has; to fix: sed -i/],
    ["lbctl join -", /not a join secret/, "hello\n"],
  ];
  for (const row of rows) {
    const { status, said } = await assertRefused(hosts, ip1, row);
    assert.deepEqual([status, said.split("\n").length], [2, 1], row[0]);
  }
  const unit = unitOf("httpd", isEl);
  await assertRefused(hosts, ip1, [`${INIT.replace("--yes", "")} --server ${unit}`, /add --yes/]);
  await must(hosts, ip1, `${INIT} --server httpd --plan`);
  const home = `mkdir /home/anna; sed -i 's,${FIRST}:80;,80; root /home/anna;,' ${own}`;
  const { said } = await must(hosts, ip1, `${home}; ${INIT} --server nginx --config ${own} --plan`);
  assert.match(said, /Note: \/home\/anna: .* not the server's own/);
  await assertAsBefore(hosts, before);
  return `${rows.length} refusals`;
}

export async function adopt(hosts: Hosts, balancer: Balancer): Promise<string> {
  const { ip1, ip2 } = hosts;
  const unit = await prepare(hosts, balancer);
  const [before, pid] = await Promise.all([listHosts(hosts), mainPid(ip1, unit)]);
  const endOwn = startClient(FIRST);
  const isServed = async () => (await askSite(VIRTUAL_IP, "www.example", 200)) === "";
  const starting = until("the address serves", LIMIT_MS, isServed).then(() =>
    startClient(VIRTUAL_IP),
  );
  starting.catch(() => {});
  const { line, figures } = await makePair(hosts);
  const virtual = await (await starting)();
  await assertServes(SECOND);
  await must(hosts, ip2, "lbctl drift");
  await untilHealthy(hosts);
  const made = await listHosts(hosts);
  const history = await ip1.must(["lbctl", "config", "history"]);
  assert.match((await must(hosts, ip1, INIT)).said, /^Nothing to change/);
  assert.match((await must(hosts, ip2, "lbctl join -", line)).said, /^Nothing to change/);
  await assertRefused(hosts, ip1, [
    INIT.replace(VIRTUAL_IP, "192.168.33.21"),
    /in cluster .* already/,
  ]);
  await assertAsBefore(hosts, made);
  assert.equal(await ip1.must(["lbctl", "config", "history"]), history);
  await destroy(hosts);
  const own = await endOwn();
  assert.deepEqual([...own.failed, ...virtual.failed], []);
  assert.equal(await mainPid(ip1, unit), pid, "the server was restarted");
  await assertAsBefore(hosts, before);
  return `${figures}; none of ${own.requests + virtual.requests} requests failed`;
}

async function survive(hosts: Hosts): Promise<string> {
  const { ip1, ip2 } = hosts;
  await prepare(hosts, "httpd");
  await makePair(hosts);
  for (const machine of [ip1, ip2]) {
    await reboot(machine);
    await untilReady(hosts);
    await assertServes(VIRTUAL_IP);
  }
  const before = ip1.initPid ?? 0;
  assert.match(await ip1.must(["ip", "address"]), new RegExp(VIRTUAL_IP));
  ip1.crash();
  await ip1.untilGone(before);
  await until(
    "ip2 serves",
    LIMIT_MS,
    async () => (await askSite(VIRTUAL_IP, "shop.example", 1000)) === "",
  );
  await assertServes(VIRTUAL_IP);
  await ip1.boot();
  await untilReady(hosts);
  // A new machine in the place of ip1.
  await must(hosts, ip1, "lbctl cluster destroy --yes");
  await must(hosts, ip1, "lbctl join -", secretOf(await must(hosts, ip2, "lbctl init --yes")));
  await untilReady(hosts);
  return "";
}

/** The long way is that of the installation page, and that which `--print-commands` prints. */
async function compare(hosts: Hosts): Promise<string> {
  const { ip1, isEl } = hosts;
  const init = `lbctl init ${VIRTUAL_IP} --peer ${SECOND} --server httpd --profile lan`;
  const readAndDestroy = async (): Promise<string> => {
    const config = await ip1.must(["lbctl", "config"]);
    await destroy(hosts);
    return config;
  };
  const { figures } = await makePair(hosts, "--server httpd");
  const short = await readAndDestroy();
  await must(
    hosts,
    ip1,
    `${init} --peer-name ip2 --print-commands >/root/long.sh && sh -e /root/long.sh`,
  );
  assert.equal(await readAndDestroy(), short);
  const section = sectionsOf(INSTALL_PAGE).find(({ title }) => title.startsWith("7."));
  await must(
    hosts,
    ip1,
    `lbctl cluster setup webcluster ip1 addr=${FIRST} ip2 addr=${SECOND} --start`,
  );
  for (const { text } of section?.commands ?? []) {
    await must(
      hosts,
      ip1,
      isEl ? text : text.replace("httpd/conf/httpd.conf", "apache2/apache2.conf"),
    );
  }
  assert.equal(await readAndDestroy(), short);
  return figures;
}

async function interrupt(hosts: Hosts): Promise<string> {
  const { ip1, ip2 } = hosts;
  await prepare(hosts, "httpd");
  const before = await listHosts(hosts);
  const hook = readFileSync(join(import.meta.dirname, "interrupt.cjs"), "utf8");
  let kills = 0;
  const repeat = async (machine: Machine, line: string, input = "") => {
    await machine.must(["sh", "-c", ": >/root/begun; cat >/root/interrupt.cjs"], { input: hook });
    for (let run = 1; ; run += 1) {
      const hooked = `NODE_OPTIONS=--require=/root/interrupt.cjs ${line}; exit $?`;
      const typed = await type(hosts, machine, hooked, input);
      if (typed.status === 0) return typed;
      assert.equal(typed.status, 137, line);
      kills += 1;
      if (machine === ip1 && run === 7) await reboot(machine);
    }
  };
  const line = secretOf(await repeat(ip1, INIT));
  // The deployment is no command of the join: that is killed when the first host has begun it.
  const isDeploying = async () =>
    (await ip2.run(["sh", "-c", "ls /var/lib/lb-cluster/revisions/objects/*"])).status === 0;
  const killing = until("the deployment", LIMIT_MS, isDeploying).then(() =>
    ip2.run(["sh", "-c", 'read -r pid _ </run/lb-cluster/init.pid; kill -KILL "$pid"']),
  );
  killing.catch(() => {});
  assert.ok((await repeat(ip2, "lbctl join -", line)).said.includes(READY));
  await killing;
  await assertServes(SECOND);
  await untilHealthy(hosts);
  await destroy(hosts);
  await assertAsBefore(hosts, before);
  assert.ok(kills >= 12, `only ${kills} kills`);
  return `${kills} kills, one reboot`;
}

async function killWaiter(hosts: Hosts): Promise<string> {
  const { ip1, ip2 } = hosts;
  await prepare(hosts, "nginx");
  const line = secretOf(await must(hosts, ip1, INIT));
  const isDeploying = async () =>
    (await ip2.run(["sh", "-c", "ls /var/lib/lb-cluster/revisions/objects/*"])).status === 0;
  const [first] = await Promise.all([
    type(hosts, ip2, "lbctl join -", line),
    until("the deployment", LIMIT_MS, isDeploying).then(() =>
      ip1.must(["systemctl", "kill", "--signal=KILL", "lb-await-join.service"]),
    ),
  ]);
  // On a busy machine the hosts may still be going back when the new process begins.
  const last = /here again/.test(first.said) ? await must(hosts, ip2, "lbctl join -", line) : first;
  assert.ok(last.said.includes(READY), last.said);
  await assertServes(SECOND);
  await destroy(hosts);
  return last === first ? "at once" : "after a second join";
}

async function obstruct(hosts: Hosts): Promise<string> {
  const { ip1, ip2 } = hosts;
  await prepare(hosts, "httpd");
  const module = "/usr/local/lib/mod_info.so";
  const copy = `cp /usr/lib/apache2/modules/mod_info.so ${module}`;
  const folder = hosts.isEl ? "/etc/httpd/conf.d" : "/etc/apache2/conf-enabled";
  await ip1.must([
    "sh",
    "-c",
    `${copy}; echo 'LoadModule info_module ${module}' >${folder}/info.conf`,
  ]);
  const line = secretOf(await must(hosts, ip1, INIT));
  const refuse = (said: RegExp, input = line) =>
    assertRefused(hosts, ip2, ["lbctl join -", said, input]);
  await refuse(/cut short/, `${line.slice(0, -20)}\n`);
  await refuse(/lacks software that ip1 uses; first: copy \/usr\/local\/lib\/mod_info.so/);
  await ip2.must(["sh", "-c", copy]);
  const chain = "add chain inet lab input { type filter hook input priority 0; policy drop; }";
  await ip2.must(["nft", `add table inet lab; ${chain}; add rule inet lab input iif lo accept`]);
  const { said } = await refuse(/nothing arrives from ip1 .* open UDP 5405 and 5406/);
  await ip2.must(["nft", "add rule inet lab input udp dport 5405 accept"]);
  await refuse(/UDP 5406 is closed on this host/);
  await must(hosts, ip2, /^ +(nft insert .*)$/m.exec(said)?.[1] ?? "false");
  await reboot(ip1);
  await refuse(/ip1 is not waiting/);
  await ip2.must(["nft", "delete table inet lab"]);
  // A file that no deployment brings.
  await write(ip1, `${folder}/more.conf`, "<IfFile !/root/here>\nNoSuchDirective\n</IfFile>\n");
  await ip1.must(["touch", "/root/here"]);
  await must(hosts, ip1, "lbctl resource reload webserver");
  await must(hosts, ip1, "lbctl init --yes");
  const files = [
    "sh",
    "-c",
    "find /etc/apache2 /etc/httpd /etc/ssl/shop -type f 2>&1 | sort | xargs md5sum",
  ];
  const own = (await ip1.run(files)).stdout;
  await refuse(/could not copy the files; on ip1: .*NoSuchDirective/);
  assert.equal((await ip1.run(files)).stdout, own, "ip1 has other files");
  await assertServes(VIRTUAL_IP);
  assert.match((await must(hosts, ip1, "lbctl init --yes")).said, /The last join failed/);
  await ip2.must(["touch", "/root/here"]);
  assert.ok((await must(hosts, ip2, "lbctl join -", line)).said.includes(READY));
  await assertServes(SECOND);
  return "";
}

async function undoAtOnce(hosts: Hosts): Promise<string> {
  await giveSites(hosts.ip1, "nginx", hosts.isEl);
  const before = await listHosts(hosts);
  await makePair(hosts);
  await Promise.all(hosts.both.map((one) => must(hosts, one, "lbctl cluster destroy --yes")));
  await assertAsBefore(hosts, before);
  return "";
}

async function addMore(hosts: Hosts): Promise<string> {
  const { ip1, ip2 } = hosts;
  await makePair(hosts, "--server none");
  await giveSites(ip1, "haproxy", hosts.isEl);
  const endClient = startClient(VIRTUAL_IP);
  await must(hosts, ip1, "lbctl init --server haproxy --yes");
  await must(hosts, ip2, "lbctl init --yes");
  await must(hosts, ip2, "lbctl init 192.168.33.21 --yes");
  await untilReady(hosts);
  await must(hosts, ip1, "lbctl node standby ip1 --wait");
  assert.deepEqual((await endClient()).failed, []);
  await assertServes("192.168.33.21");
  return "";
}

/** Runs a real etcd on the client's side for the time of the work. */
export async function withEtcd(work: (etcd: Etcd) => Promise<string>): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "lb-witness-"));
  const client = {
    run: (program: string, args: readonly string[] = [], options: RunOptions = {}) =>
      runCommand([program, ...args], options),
    spawn: (program: string, args: readonly string[] = [], options: RunOptions = {}) =>
      startCommand([program, ...args], options),
  };
  const etcd = new Etcd({ folder, client });
  await etcd.open();
  try {
    return await work(etcd);
  } finally {
    await etcd.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

function useWitness(hosts: Hosts): Promise<string> {
  return withEtcd(async (etcd) => {
    await prepare(hosts, "nginx");
    await write(hosts.ip1, "/root/ca.pem", etcd.readAuthority());
    const url = /host=(\S+)/.exec(DEVICE)?.[1];
    const { figures } = await makePair(hosts, `--witness ${url} --witness-ca /root/ca.pem`);
    for (const machine of hosts.both) {
      assert.match((await must(hosts, machine, "lbctl quorum device status")).said, /Connected/);
    }
    await destroy(hosts);
    return figures;
  });
}
