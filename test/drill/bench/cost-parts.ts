/** The parts of `bench cost`. Each makes a pair with `init` and `join`, and notes its figures. */
import { on, once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { waitUntilStable } from "../../../ctl/commands/wait-until-stable.ts";
import {
  type Host,
  killGroup,
  type Lab,
  monotonicMs,
  pause,
  repositoryRoot,
  VIRTUAL_IP,
} from "../../lab/index.ts";
import { must, run, statusOf } from "../../lab/pair/pair.ts";
import { connectTo } from "../../lab/pair/watch-status.ts";
import { buildByInit, groupAddresses, mustShow } from "../cluster.ts";
import { DrillError } from "../drill-error.ts";
import { LAB_PLACE } from "../drill-pair.ts";
import { parseOptions } from "../options.ts";
import { makePrinter } from "../printer.ts";
import { costOf, sampleCost, totalCpuMs } from "../scenarios/process-cost.ts";
import { untilReady } from "../status.ts";
import {
  CHANGE_FILE,
  DIGEST_PAGES,
  FILL_ROOT,
  MAKE_SITES,
  ROOT,
  SERVE_BOTH_ROOTS,
  SITE_COUNT,
  WRITE_ARCHIVE,
  WRITE_PAGES,
} from "./large-site.ts";
import { measurePeaks, readLiveHeapMib } from "./program-memory.ts";

const LIMIT_MS = 120_000;
/** Time between two moves or crashes, for the announcements and inspections after the first. */
const REST_MS = 8000;
const CONNECTIONS = 20_000;
const QUIET = { printer: { ...makePrinter("text"), say: () => {} }, timeoutMs: 5 * LIMIT_MS };
/** Room for the idle connections, and the access log that a real site has. */
const NGINX_EDITS = [
  "s/worker_processes 1/worker_processes 2/; s/worker_connections 1024/worker_connections 15000/",
  "s|access_log off;|access_log /var/log/httpd/access.log; client_header_timeout 1h;|",
  "s/default_server/& reuseport backlog=4096/",
].join("; ");

export interface CostSettings {
  readonly runs: number;
  readonly warm: number;
  readonly seconds: number;
  readonly moves: number;
}

interface Bench {
  readonly lab: Lab;
  readonly settings: CostSettings;
  /** Adds one value to a figure. */
  readonly note: (name: string, value: number) => void;
}

export const COST_PARTS = { idle, connections, addresses, moves, sites, content, files };

/** With the timing that each release chooses by itself on this machine. */
async function setup({ lab, note }: Bench): Promise<void> {
  const [first, second] = lab.hosts;
  await mustShow(first, "nginx", QUIET);
  const beganAt = monotonicMs();
  const init = `lbctl init ${VIRTUAL_IP} --peer 192.168.33.19 --server nginx --yes`;
  const secret = /^lbc\w+:\S+$/m.exec(await mustShow(first, init, QUIET))?.[0];
  await mustShow(second, "lbctl join -", { ...QUIET, input: `${secret}\n` });
  note("init and join, s", (monotonicMs() - beganAt) / 1000);
}

/** Set-up with many sites, and whether a change to the last one is found. */
async function sites(bench: Bench): Promise<void> {
  const [first] = bench.lab.hosts;
  await must(first, "sh -e", MAKE_SITES);
  await setup(bench);
  const [own, other] = [`s${SITE_COUNT}`, "s1"];
  await must(first, `cd /etc/nginx/tls; cp ${other}.crt ${own}.crt; cp ${other}.key ${own}.key`);
  const { stdout } = await run(first, "lbctl drift --now --names-only");
  bench.note("changed certificates that are found, of 1", Number(stdout.includes(`${own}.crt`)));
}

/** The part `idle` with those sites and a large root, and the time until a change warns. */
async function content(bench: Bench): Promise<void> {
  const { lab, note } = bench;
  const [first] = lab.hosts;
  await must(first, "sh -e", MAKE_SITES);
  await build(lab, []);
  await Promise.all(lab.hosts.map((host) => must(host, "sh -e", FILL_ROOT)));
  await waitFor("all files are compared", async () => {
    await run(first, "lbctl drift --now");
    return !(await statusOf(first)).drift.uncomparedCount;
  });
  await noteCost(bench);
  const changedAt = monotonicMs();
  await must(first, "sh -e", CHANGE_FILE);
  await waitFor("the changed file is reported", async () =>
    (await statusOf(first)).drift.differences.some(({ name }) => name.startsWith(ROOT)),
  );
  note("until a changed file is reported, s", (monotonicMs() - changedAt) / 1000);
}

/** A site of 20,000 files, of which `join` and each deployment copy half. */
async function files(bench: Bench): Promise<void> {
  const { lab, settings, note } = bench;
  const [first, second] = lab.hosts;
  const copyPages = async (name: string, work: () => Promise<unknown>): Promise<void> => {
    await must(first, "sh -e", WRITE_PAGES);
    for (const [program, mib] of await measurePeaks(lab, work)) {
      note(`${name}, peak of ${program}, MiB`, mib);
    }
    if ((await must(first, DIGEST_PAGES)) !== (await must(second, DIGEST_PAGES))) {
      throw new DrillError(`${name}: the pages have not arrived`);
    }
  };
  await Promise.all(lab.hosts.map((host) => must(host, "sh -e", WRITE_ARCHIVE)));
  await must(first, "sh -e", SERVE_BOTH_ROOTS);
  await copyPages("init and join", () => setup(bench));
  for (let run = 0; run < settings.runs; run++) {
    await copyPages("deploy", async () => {
      const beganAt = monotonicMs();
      await mustShow(first, "lbctl resource deploy webserver --yes", QUIET);
      note("deploy, s", (monotonicMs() - beganAt) / 1000);
    });
  }
}

async function waitFor(what: string, holds: () => Promise<boolean>): Promise<void> {
  const endsAt = monotonicMs() + QUIET.timeoutMs;
  while (!(await holds())) {
    if (monotonicMs() > endsAt) throw new DrillError(`timed out before ${what}`);
    await pause(5000);
  }
}

async function idle(bench: Bench): Promise<void> {
  await build(bench.lab, []);
  await noteCost(bench);
}

async function connections(bench: Bench): Promise<void> {
  const { lab } = bench;
  await build(lab, []);
  const program = join(repositoryRoot(), "test/drill/bench/clients.mjs");
  // Two processes, because one may not open that many files.
  const clients = ["10000", "20000"].map((port) =>
    lab.client.spawn(process.execPath, [program, VIRTUAL_IP, String(CONNECTIONS / 2), port]),
  );
  for (const { stderr } of clients) stderr?.pipe(process.stderr);
  try {
    const signal = AbortSignal.timeout(LIMIT_MS);
    await Promise.all(clients.map(({ stdout }) => stdout && once(stdout, "data", { signal })));
    await noteCost(bench);
    const { stdout } = await lab.client.run("sh", ["-c", "ss -Htn state established | wc -l"]);
    if (Number(stdout) < CONNECTIONS)
      throw new DrillError(`only ${stdout.trim()} connections stayed open`);
  } finally {
    for (const client of clients) killGroup(client);
  }
}

async function addresses(bench: Bench): Promise<void> {
  const { lab, settings, note } = bench;
  const options = await build(lab, ["--addresses", "197", "--profile", "fast"]);
  await noteCost(bench);
  for (let run = 0; run < settings.runs; run++) {
    const active = await findActive(lab);
    const before = lab.hosts.map((host) => ({ host, sample: sampleCost(host) }));
    const beganAt = monotonicMs();
    await mustShow(active, `lbctl node standby ${active.name} --wait=100`, QUIET);
    note("the whole move command, s", (monotonicMs() - beganAt) / 1000);
    const spent = before.map(
      ({ host, sample }) => totalCpuMs(sampleCost(host)) - totalCpuMs(sample),
    );
    note("processor time of both hosts for it, s", spent.reduce((sum, ms) => sum + ms) / 1000);
    await mustShow(active, `lbctl node unstandby ${active.name} --wait=100`, QUIET);
    await pause(REST_MS);
  }
  for (let run = 0; run < settings.runs; run++) {
    const active = await findActive(lab);
    const ips = [VIRTUAL_IP, ...groupAddresses(options)];
    note(
      "crash, until the last address is announced, s",
      (await timeCrash(lab, active, ips)) / 1000,
    );
    if (run + 1 === settings.runs) return;
    await active.boot();
    await mustShow(active, "lbctl cluster start --wait=100", QUIET);
    await pause(REST_MS);
  }
}

/** Milliseconds until the client's neighbour entries of all addresses point to the survivor. */
async function timeCrash(lab: Lab, active: Host, ips: readonly string[]): Promise<number> {
  const lines = ips.map(
    (ip) => `neigh replace ${ip} lladdr ${active.macs[0]} dev eth0 nud stale\n`,
  );
  await lab.client.run("ip", ["-batch", "-"], { input: lines.join("") });
  const monitor = lab.client.spawn("ip", ["monitor", "neigh"]);
  try {
    if (monitor.stdout === null) throw new DrillError("ip monitor: no output");
    const signal = AbortSignal.timeout(LIMIT_MS);
    const changes = on(createInterface({ input: monitor.stdout }), "line", { signal });
    await pause(1500); // The kernel ignores ARP for an entry that has changed in the last second.
    const crashed = active.crash(active.agentPids().map(({ pid }) => pid));
    const left = new Set(ips);
    for await (const [line] of changes) {
      if (line.includes(lab.peerOf(active).macs[0])) left.delete(line.split(" ")[0]);
      if (left.size === 0) break;
    }
    return monotonicMs() - (await crashed);
  } finally {
    killGroup(monitor);
  }
}

/** Moves through the API: starting `lbctl` each time would take most of the time. */
async function moves({ lab, settings, note }: Bench): Promise<void> {
  await build(lab, []);
  const agent = await connectTo(lab.hosts[0]);
  if (agent === null) throw new DrillError("no agent answers");
  const tenth = Math.ceil(settings.moves / 10);
  let target = await findActive(lab);
  for (let move = 1; move <= settings.moves; move++) {
    target = lab.peerOf(target);
    await agent.apply([
      { kind: "moveResource", id: "virtual_ip", node: target.name, activeOn: [] },
    ]);
    const { resources } = await waitUntilStable(agent, LIMIT_MS);
    const nodes = resources.find(({ id }) => id === "virtual_ip")?.nodes.join();
    if (nodes !== target.name) throw new DrillError(`move ${move}: the address is on "${nodes}"`);
    await must(target, "nginx -s reload");
    // Memory rises and falls with each collection, so the last twenty moves are read.
    const end = move <= tenth ? tenth : settings.moves;
    for (const host of end - move < 20 ? lab.hosts : []) {
      const sample = sampleCost(host);
      note(`memory of ${host.name} after ${end} moves, MiB`, costOf(sample, sample).pss_mib);
    }
    if (move !== Math.ceil(settings.moves / 2) && move !== settings.moves) continue;
    // Until the moves pause, the recorder holds up to 2,000 steps that it has not written.
    await pause(REST_MS);
    for (const host of lab.hosts) {
      note(`live heap of ${host.name} after ${move} moves, MiB`, await readLiveHeapMib(host));
    }
  }
  agent.close();
}

async function build(lab: Lab, words: readonly string[]) {
  for (const host of lab.hosts)
    await mustShow(host, `sed -i '${NGINX_EDITS}' /etc/nginx/nginx.conf`, QUIET);
  const options = parseOptions(["--form", "warm", "--server", "nginx", ...words]);
  await buildByInit({ pair: lab, place: LAB_PLACE, options, printer: QUIET.printer });
  return options;
}

async function findActive(lab: Lab): Promise<Host> {
  return lab.host(await untilReady(lab, LIMIT_MS));
}

/** Memory every 5 s, and the processor time of all processes with their ended children. */
async function noteCost({ lab, settings, note }: Bench): Promise<void> {
  const active = await findActive(lab);
  await pause(settings.warm * 1000);
  const measure = async (role: string, host: Host): Promise<void> => {
    const before = sampleCost(host);
    let after = before;
    for (let left = settings.seconds; left > 0; left -= 5) {
      await pause(Math.min(5, left) * 1000);
      after = sampleCost(host);
      note(`memory of the ${role}, MiB`, costOf(before, after).pss_mib);
    }
    note(
      `processor of the ${role}, %`,
      (100 * (totalCpuMs(after) - totalCpuMs(before))) / (after.atMs - before.atMs),
    );
  };
  await Promise.all([measure("active host", active), measure("standby", lab.peerOf(active))]);
}
