import { monotonicMs } from "../../lab/index.ts";
import { mustShow } from "../cluster.ts";
import { beginDownload } from "../download.ts";
import { DrillError } from "../drill-error.ts";
import type { DrillHost } from "../drill-pair.ts";
import { untilReady } from "../status.ts";
import { type DrillContext, lbctl, limitFor, observe } from "./context.ts";
import { type FaultScenario, HANDOVER } from "./scenario.ts";

const AGENT_PID_FILE = "/run/lb-cluster/agent.pid";
const SERVER_PROGRAMS = ["apache2", "httpd", "nginx", "haproxy"];

/** SIGKILL to every process of the server on the active host, the parent first. */
export const httpdCrash: FaultScenario = {
  kind: "fault",
  title: "server killed",
  service: "stays",
  async act(context, { active }) {
    const running = await active.processes();
    const httpd = running.filter(({ name }) => SERVER_PROGRAMS.includes(name));
    if (httpd.length === 0) throw new DrillError(`${active.name}: no server runs`);
    const faultAt = await active.kill(httpd.map(({ insidePid }) => insidePid));
    await observe(context, { ms: 2_000 });
    return { faultAt, countFrom: "fault", untilAt: monotonicMs(), notes: [] };
  },
  async restore() {},
};

const SERVER_FILES = [
  "/etc/httpd/conf/httpd.conf",
  "/etc/apache2/apache2.conf",
  "/etc/nginx/nginx.conf",
  "/etc/haproxy/haproxy.cfg",
].join(" ");

/** A shell command that takes the word of `brokenConfig` out again. */
export const REPAIR_CONFIG = `grep -ls NoSuchWord ${SERVER_FILES} | xargs -r sed -i /NoSuchWord/d`;

/** A word that no server knows is in the active host's configuration when somebody restarts it. */
export const brokenConfig: FaultScenario = {
  kind: "fault",
  title: "restart, broken configuration",
  whyTwoOwners: HANDOVER,
  async act(context, { active }) {
    await active.run("sh", [
      "-c",
      `for file in ${SERVER_FILES}; do [ ! -e $file ] || echo NoSuchWord >>$file; done`,
    ]);
    const result = await active.run("lbctl", ["resource", "restart", "webserver", "--yes"]);
    await observe(context, { ms: 2_000 });
    const notes = [`lbctl resource restart webserver --yes ended with status ${result.status}`];
    return { faultAt: result.startedAt, countFrom: "fault", untilAt: monotonicMs(), notes };
  },
  async restore(context, { active, passive }) {
    await active.run("sh", ["-c", REPAIR_CONFIG]);
    await lbctl(context, passive, ["resource", "cleanup"]);
  },
};

/** The address is deleted on the active host, through netlink, by somebody. */
export const addressRemoved: FaultScenario = {
  kind: "fault",
  title: "address deleted",
  service: "stays",
  async act(context, { active }) {
    const shown = await active.run("ip", ["-o", "addr", "show"]);
    const held = new RegExp(`^\\d+: (\\S+) +inet6? (${context.address}/\\d+)`, "m").exec(
      shown.stdout,
    );
    if (held === null) throw new DrillError(`${active.name}: does not hold ${context.address}`);
    const faultAt = await active.deleteAddress(held[2] ?? "", held[1] ?? "");
    await observe(context, { ms: 2_000 });
    return { faultAt, countFrom: "fault", untilAt: monotonicMs(), notes: [] };
  },
  async restore() {},
};

/** SIGKILL to the main process of lb-agent on the active host; all the rest lives on. */
export const agentCrash: FaultScenario = {
  kind: "fault",
  title: "agent killed",
  async act(context, { active }) {
    const faultAt = await active.kill([await agentPid(active)]);
    await observe(context, { ms: 4_000, tokens: 2 });
    return { faultAt, countFrom: "fault", untilAt: monotonicMs(), notes: [] };
  },
  async restore(context, { active }) {
    await lbctl(context, active, ["cluster", "start"]);
  },
};

/**
 * SIGSTOP to lb-agent on both hosts, as by a bug that both have. Under systemd the unit's watchdog
 * may replace an agent before the drill lets it continue. Clients must not notice either way.
 */
export const bothAgentsHang: FaultScenario = {
  kind: "fault",
  title: "both agents hang",
  service: "stays",
  async act(context, { active, passive }) {
    const agents = await Promise.all(
      [passive, active].map(async (host) => ({ host, pid: await agentPid(host) })),
    );
    const faultAt = monotonicMs();
    await Promise.all(agents.map(({ host, pid }) => mustShow(host, `kill -STOP ${pid}`, context)));
    await observe(context, { ms: 4_000, tokens: 2 });
    const notes = await Promise.all(agents.map(({ host, pid }) => resume(context, host, pid)));
    await untilReady(context.pair, limitFor(context.slowness));
    await observe(context, { ms: 1_000 });
    return { faultAt, countFrom: "client", untilAt: monotonicMs(), notes: notes.flat() };
  },
  async restore() {},
};

/** The active host loses power: its ports go down and everything in it is killed. */
export const hostCrash: FaultScenario = {
  kind: "fault",
  title: "host loses power",
  service: "moves",
  async act(context, { active }) {
    const faultAt = await active.crash();
    await observe(context, { ms: 1_500, tokens: 2 });
    return { faultAt, countFrom: "fault", untilAt: monotonicMs(), notes: [] };
  },
  async restore(context, { active }) {
    if (context.protection === "fencing") return; // The device switches it on again.
    await active.boot();
    await lbctl(context, active, ["cluster", "start"]);
  },
};

/** `lbctl node standby` of the active node; counted from the moment the command is spawned. */
export const switchover: FaultScenario = {
  kind: "fault",
  title: "planned move (node standby)",
  whyTwoOwners:
    "That is on purpose where the server runs on both hosts: the new one answers,\n" +
    "and the old one releases the address once clients have heard of the move.",
  service: "moves",
  async act(context, { active }) {
    const { pair, address, drains } = context;
    const finishDownload = drains ? await beginDownload(pair, active, address) : null;
    const result = await active.run("lbctl", ["node", "standby", active.name]);
    if (result.status !== 0) {
      throw new DrillError(`lbctl node standby ${active.name}: ${result.stderr.trim()}`);
    }
    await observe(context, { ms: 3_000 });
    const isKept = await finishDownload?.();
    // An address that is handed over answers all the time: the end is not seen from outside.
    await lbctl(context, active, ["status", "wait"]);
    await observe(context, { ms: 0 });
    const tookMs = Math.round(result.endedAt - result.startedAt);
    const notes = [`lbctl node standby ${active.name} took ${tookMs} ms`];
    const download = isKept === undefined ? {} : ({ download: isKept ? "kept" : "cut" } as const);
    return {
      faultAt: result.startedAt,
      countFrom: "fault",
      untilAt: monotonicMs(),
      notes,
      ...download,
    };
  },
  async restore(context, { active, passive }) {
    await lbctl(context, passive, ["node", "unstandby", active.name]);
  },
};

async function agentPid(host: DrillHost): Promise<number> {
  const pid = Number((await host.readFile(AGENT_PID_FILE))?.trim());
  if ((await host.processes()).some(({ insidePid }) => insidePid === pid)) return pid;
  throw new DrillError(`${host.name}: ${AGENT_PID_FILE} names no process that runs`);
}

/** Lets a stopped agent continue. It may be gone only if systemd's watchdog has killed it. */
async function resume(context: DrillContext, host: DrillHost, pid: number): Promise<string[]> {
  const line = `kill -CONT ${pid}`;
  context.printer.say(`[${host.name}]# ${line}`);
  if ((await host.run("sh", ["-c", line])).status === 0) return [];
  if (context.place.kind === "machines") {
    const { stdout } = await host.run("journalctl", ["--boot", "--unit=lb-agent", "--output=cat"]);
    const isByWatchdog = new RegExp(`Watchdog timeout.*\\n(.*\\n)?.*Killing process ${pid} `);
    if (isByWatchdog.test(stdout)) return [`systemd's watchdog replaced the agent of ${host.name}`];
  }
  throw new DrillError(`${host.name}: the stopped agent, process ${pid}, is gone`);
}
