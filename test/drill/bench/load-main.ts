// `bench load`: the processor time of a request in a pair, against the same server on a bare host.
// The clients take turns many times a second, because a shared machine's speed changes from one
// second to the next. A second bare server is the control: its ratio shows the error of the method.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { loadavg } from "node:os";
import { resolve } from "node:path";
import { text as readText } from "node:stream/consumers";
import { Command, Option } from "commander";
import { messageOf } from "../../../base/index.ts";
import { type Host, type Lab, openLab, repositoryRoot, VIRTUAL_IP } from "../../lab/index.ts";
import { buildByInit, mustShow } from "../cluster.ts";
import { DrillError } from "../drill-error.ts";
import { LAB_PLACE } from "../drill-pair.ts";
import { parseOptions } from "../options.ts";
import { makePrinter } from "../printer.ts";
import { ownCpuMs, sampleCost, totalCpuMs } from "../scenarios/process-cost.ts";
import { untilReady } from "../status.ts";
import { expectPrograms } from "./expect-programs.ts";
import { wholeNumber } from "./whole-number.ts";

const LIMIT_MS = 120_000;
const RUN_SECONDS = 3;
/** A client's pause of two turns stays below the 40 ms of a delayed acknowledgement. */
const TURN_MS = 15;
const QUIET = { printer: { ...makePrinter("text"), say: () => {} }, timeoutMs: LIMIT_MS };
/** Client and server share one core: wake-ups across cores vary by more than is to be measured. */
const CORE =
  /Cpus_allowed_list:\s+(\d+)/.exec(readFileSync("/proc/self/status", "utf8"))?.[1] ?? "0";
const CLIENTS = { "keep-alive": "", "new connections": "-H 'Connection: close'" } as const;

/** The cheapest answer of each server, on which our rules weigh the most. */
const SERVERS = {
  nginx: {
    path: "/etc/nginx/nginx.conf",
    start: "nginx",
    text: `pid /run/nginx.pid;
error_log /var/log/httpd/error.log;
events { worker_connections 1024; }
http { access_log /var/log/httpd/access.log; server { listen 80; return 200 ok; } }
`,
  },
  haproxy: {
    path: "/etc/haproxy/haproxy.cfg",
    start: "haproxy -W -D -f /etc/haproxy/haproxy.cfg -p /run/haproxy.pid",
    text: `global
  nbthread 1
  maxconn 1000
  stats socket /run/haproxy.sock level admin
frontend web
  mode http
  timeout client 30s
  bind :80
  http-request return status 200 content-type text/plain string ok
`,
  },
} as const;

type Server = keyof typeof SERVERS;

interface Settings {
  readonly servers: readonly Server[];
  readonly runs: number;
  readonly warm: number;
  readonly seconds: number;
  readonly programs: string;
}

interface Target {
  readonly lab: Lab;
  readonly host: Host;
  /** The server's processes. */
  readonly pids: readonly number[];
}

type Targets = Readonly<Record<"pair" | "bare" | "control", Target>>;

async function main(): Promise<void> {
  const names = Object.keys(SERVERS);
  const settings: Settings = new Command("npm run bench -- load")
    .description("measures the processor time of a request, against the bare server")
    .addOption(new Option("--servers <names...>", "the servers").choices(names).default(names))
    .option("--runs <n>", "runs with a second for each host", wholeNumber, 12)
    .option("--warm <seconds>", "time of full load in which the code is compiled", wholeNumber, 75)
    .option("--seconds <n>", "time of full load over which our processes are read", wholeNumber, 30)
    .option("--programs <folder>", "a built checkout to measure", repositoryRoot())
    .parse()
    .opts();
  expectPrograms({ "the load": ["wrk", "taskset", ...settings.servers] });
  for (const server of settings.servers) {
    const labs: Lab[] = [];
    const open = async (isPair: boolean): Promise<Target> => {
      const lab = await openLab({ programs: resolve(settings.programs) });
      labs.push(lab);
      return startTarget(lab, server, isPair);
    };
    try {
      const targets = {
        bare: await open(false),
        pair: await open(true),
        control: await open(false),
      };
      await startLoad(targets.pair, "", settings.warm).cost;
      for (const [name, words] of Object.entries(CLIENTS)) {
        console.log(`${server}, ${name}: ${await compare(targets, words, settings)}`);
      }
    } finally {
      for (const lab of labs) await lab.close();
    }
  }
  console.log(`load of the machine: ${loadavg()[0]?.toFixed(1)}`);
}

async function startTarget(lab: Lab, server: Server, isPair: boolean): Promise<Target> {
  const { path, start, text } = SERVERS[server];
  for (const one of lab.hosts) await mustShow(one, `cat >${path}`, { ...QUIET, input: text });
  let [host] = lab.hosts;
  if (isPair) {
    const options = parseOptions(["--form", "warm", "--server", server, "--profile", "guest"]);
    await buildByInit({ pair: lab, place: LAB_PLACE, options, printer: QUIET.printer });
    host = lab.host(await untilReady(lab, LIMIT_MS));
  } else {
    await mustShow(host, `ip address add ${VIRTUAL_IP}/32 dev eth0 && ${start}`, QUIET);
  }
  await startLoad({ lab, host, pids: [] }, "", 1).cost;
  const pids = host.processes().flatMap(({ name, pid }) => (name === server ? pid : []));
  for (const pid of pids) execFileSync("taskset", ["-apc", CORE, String(pid)]);
  return { lab, host, pids };
}

async function compare(targets: Targets, words: string, settings: Settings): Promise<string> {
  const before = sampleCost(targets.pair.host);
  await startLoad(targets.pair, words, settings.seconds).cost;
  const after = sampleCost(targets.pair.host);
  const percent = (100 * (totalCpuMs(after) - totalCpuMs(before))) / (after.atMs - before.atMs);
  const rounds: Record<keyof Targets, number>[] = [];
  for (let run = 0; run < settings.runs; run++) rounds.push(await runInTurns(targets, words));
  const ratioOf = (name: keyof Targets) => showRatio(rounds.map((one) => one[name] / one.bare));
  return (
    `bare ${meanOf(rounds.map(({ bare }) => bare)).toFixed(1)} µs a request; ` +
    `pair ${ratioOf("pair")}; control ${ratioOf("control")}; ` +
    `our processes ${percent.toFixed(1)} % of a core`
  );
}

/**
 * Microseconds of server and kernel for each request. Over veth, the server's kernel receives a
 * packet within the client's system call, so the client's system time counts too.
 */
async function runInTurns({ bare, pair, control }: Targets, words: string) {
  const loads = [bare, pair, control].map((target) => startLoad(target, words, RUN_SECONDS));
  let turn = 0;
  const turns = setInterval(() => {
    const next = loads[turn++ % loads.length];
    for (const load of loads) if (load !== next) load.signal("SIGSTOP");
    next?.signal("SIGCONT");
  }, TURN_MS);
  const costs = await Promise.all(loads.map(({ cost }) => cost)).finally(() =>
    clearInterval(turns),
  );
  // The kernel counts a process's time exactly, but only samples how much of it is user time. That
  // share is the same work for all three clients.
  const clientUs = meanOf(costs.map(({ clientUserUs }) => clientUserUs));
  const [bareUs = 0, pairUs = 0, controlUs = 0] = costs.map(({ totalUs }) => totalUs - clientUs);
  return { bare: bareUs, pair: pairUs, control: controlUs };
}

/** Starts a client. `cost` has the times of one request, once it has ended. */
function startLoad({ lab, host, pids }: Target, words: string, seconds: number) {
  const serverMs = (): number => pids.reduce((sum, pid) => sum + ownCpuMs(pid), 0);
  const beforeMs = serverMs();
  const line = `exec 2>&1; echo 1 >/proc/sys/net/ipv4/tcp_tw_reuse; TIMEFORMAT='times %U %S'
    time taskset -c ${CORE} wrk -t1 -c20 -d${seconds}s ${words} http://${VIRTUAL_IP}/`;
  const client = lab.client.spawn("bash", ["-c", line]);
  const { pid, stdout } = client;
  if (pid === undefined || stdout === null) throw new DrillError("wrk: did not start");
  const cost = readText(stdout).then(async (said) => {
    const usedUs = 1000 * (serverMs() - beforeMs);
    const requests = Number(/(\d+) requests in/.exec(said)?.[1] ?? 0);
    if (requests === 0 || said.includes("Non-2xx")) throw new DrillError(`wrk: ${said}`);
    // This fails if the address has moved, which would make the measured server look cheap.
    const check = `ip address show up | grep -qF ${VIRTUAL_IP}/ && : >/var/log/httpd/access.log`;
    await mustShow(host, check, QUIET);
    const [, userUs = 0, systemUs = 0] = (/times (\S+) (\S+)/.exec(said) ?? []).map(
      (time) => 1e6 * Number(time),
    );
    return { totalUs: (usedUs + userUs + systemUs) / requests, clientUserUs: userUs / requests };
  });
  const signal = (name: NodeJS.Signals): void => {
    if (client.exitCode === null && client.signalCode === null) process.kill(-pid, name);
  };
  return { cost, signal };
}

/** The geometric mean, and twice its standard error. */
function showRatio(ratios: readonly number[]): string {
  const logs = ratios.map(Math.log);
  const mean = meanOf(logs);
  const error = Math.sqrt(meanOf(logs.map((one) => (one - mean) ** 2)) / (logs.length - 1));
  return `${Math.exp(mean).toFixed(3)}${logs.length > 1 ? ` ± ${(2 * error).toFixed(3)}` : ""}`;
}

function meanOf(values: readonly number[]): number {
  return values.reduce((sum, one) => sum + one, 0) / values.length;
}

await main().then(
  () => process.exit(0),
  (error: unknown) => {
    process.stderr.write(`load: ${messageOf(error)}\n`);
    process.exit(1);
  },
);
