import { monotonicMs, pause } from "../../../lab/clock.ts";
import {
  AFTERWARDS_MS,
  complain,
  complainOfOutage,
  complainOfOwners,
  isOnly,
  moved,
  stayed,
  TAKEOVER_MAX_MS,
} from "../judge.ts";
import type { Machine } from "../machine.ts";
import type { Outcome } from "../outcome.ts";
import {
  type Form,
  LIMIT_MS,
  type Pair,
  type Parts,
  show,
  statusOn,
  until,
  untilReady,
} from "../pair.ts";
import { cutWithFencing, cutWithWitness, loseWitnessThenStandby } from "./cut-cases.ts";
import { agentsDown, nodeMissing, stopWithoutAgent } from "./fail-static-cases.ts";
import { idleCost } from "./idle-case.ts";
import { optionalParts } from "./optional-parts-case.ts";
import { slowProvider } from "./provider-case.ts";
import { systemdUnit } from "./unit-case.ts";
import { watchdogUnit } from "./watchdog-case.ts";

/** A thing that happens to the pair, and the promise about it. */
export interface Case {
  readonly name: string;
  readonly promise: string;
  readonly runsDefault: number;
  /** Absent: it applies to both forms. */
  readonly form?: Form;
  readonly run: (pair: Pair, parts: Parts) => Promise<Outcome>;
}

const POLL_MS = 500;

/** How the status line of a unit ends that was stopped. */
const LEFT = /^left the cluster cleanly after \d+ ms: \w/;

/** Somebody else has the port of the tokens: the agent says so and ends. */
const TAKE_PORT =
  'node -e \'require("dgram").createSocket("udp4").bind(5405)\' >/dev/null 2>&1 & echo $!';

const AGENT_HELPERS =
  "cd /run/lb-cluster; pgrep -P $(cat agent.pid) | grep -vx $(head -n 1 heartbeat.pid)";

/** All cases, in the order in which they are run. */
export const CASES: readonly Case[] = [
  {
    name: "kill-agent",
    promise: "kill -9 of the active agent: restarted, the address stays, no request fails",
    runsDefault: 5,
    run: (pair, parts) => killAgent(pair, parts, "active"),
  },
  {
    name: "kill-passive-agent",
    promise: "kill -9 of the passive agent: nothing for the client",
    runsDefault: 1,
    run: (pair, parts) => killAgent(pair, parts, "passive"),
  },
  {
    name: "abort-agent",
    promise: "SIGABRT, by which systemd 239 ends a stuck agent: restarted, and no core dump",
    runsDefault: 1,
    run: abortAgent,
  },
  {
    name: "upgrade",
    promise: "what packages do after an upgrade, on the active: stays, no request fails",
    runsDefault: 2,
    run: (pair, parts) => restartActive(pair, parts, "/usr/lib/lb-cluster/restart-agent"),
  },
  {
    name: "hang-agent",
    promise: "SIGSTOP of the active agent: the peer takes over, the watchdog ends it, one outage",
    runsDefault: 2,
    run: hangAgent,
  },
  {
    name: "both-agents-hang",
    promise: "SIGSTOP of both agents, and of their successors, for a minute: no request fails",
    runsDefault: 1,
    run: (pair, parts) => agentsDown(pair, parts, { signals: ["STOP"], isAlone: false }),
  },
  {
    name: "both-agents-crash",
    promise: "kill -9 of both agents every second for a minute: no request fails",
    runsDefault: 1,
    run: (pair, parts) => agentsDown(pair, parts, { signals: ["KILL"], isAlone: false }),
  },
  {
    name: "last-agent",
    promise: "the standby is stopped, and the last agent hangs, then crashes: no request fails",
    runsDefault: 1,
    run: (pair, parts) => agentsDown(pair, parts, { signals: ["STOP", "KILL"], isAlone: true }),
  },
  {
    name: "node-missing",
    promise: "no Node.js on both hosts: no request fails, and the pair is back once it is restored",
    runsDefault: 1,
    run: nodeMissing,
  },
  {
    name: "stop-without-agent",
    promise: "systemctl stop while the last agent cannot start: the address goes",
    runsDefault: 1,
    run: stopWithoutAgent,
  },
  {
    name: "hang-heartbeat",
    promise: "SIGSTOP of the active lb-heartbeat: the peer takes over, the watchdog ends both",
    runsDefault: 1,
    run: hangHeartbeat,
  },
  {
    name: "stop-unit",
    promise: "systemctl stop on the active: moves in order, httpd stops; start rejoins",
    runsDefault: 2,
    run: stopUnit,
  },
  {
    name: "restart-active",
    promise: "systemctl restart on the active: stays, no request fails",
    runsDefault: 2,
    run: (pair, parts) => restartActive(pair, parts, "systemctl restart lb-agent"),
  },
  {
    name: "restart-passive",
    promise: "systemctl restart on the passive: nothing for the client",
    runsDefault: 2,
    run: restartPassive,
  },
  {
    name: "stop-all",
    promise: "lbctl cluster stop --all: both units end and systemd leaves them so",
    runsDefault: 1,
    run: stopAll,
  },
  {
    name: "bad-start",
    promise: "a refused file is said by lbctl and not tried again; put right, it starts at once",
    runsDefault: 1,
    run: badStart,
  },
  {
    name: "crash-loop",
    promise: "an agent that ends as it starts is retried with backoff, and comes back by itself",
    runsDefault: 1,
    run: crashLoop,
  },
  {
    name: "idle-cost",
    promise: "an idle pair: memory and processor time of each agent with what it has started",
    runsDefault: 1,
    run: idleCost,
  },
  {
    name: "systemd-unit",
    promise: "a unit as a resource: noticed at once, reloaded, kept by a restart, moved by a stop",
    runsDefault: 1,
    run: systemdUnit,
  },
  {
    name: "watchdog-unit",
    promise: "lb-watchdog fails when it is fed no more, and neither when it is stopped nor killed",
    runsDefault: 1,
    run: watchdogUnit,
  },
  {
    name: "cut-fencing",
    promise: "a full cut with IPMI: the standby is switched off and on, no request fails",
    runsDefault: 1,
    run: cutWithFencing,
  },
  {
    name: "cut-witness",
    promise: "a witness is added, decides a full cut, and is removed: no request fails",
    runsDefault: 1,
    run: cutWithWitness,
  },
  {
    name: "witness-then-standby",
    promise: "the witness goes down, and the standby loses power 30 s later: no request fails",
    runsDefault: 1,
    run: loseWitnessThenStandby,
  },
  {
    name: "optional-parts",
    promise: "an exception in each optional part: reported, no request fails, a failover works",
    runsDefault: 1,
    run: optionalParts,
  },
  {
    name: "slow-provider",
    promise:
      "a provider refuses a move, then needs 40 s: lbctl fails, then waits; no request fails",
    runsDefault: 1,
    form: "warm",
    run: slowProvider,
  },
  {
    name: "reboot",
    promise: "systemctl reboot of the active: moves in order; it comes back by itself",
    runsDefault: 2,
    run: reboot,
  },
  {
    name: "power-off",
    promise: "PID 1 of the active is killed: takeover; booted, it comes back by itself",
    runsDefault: 2,
    run: powerOff,
  },
];

async function killAgent(pair: Pair, parts: Parts, which: keyof Parts): Promise<Outcome> {
  const pid = await mainPid(parts[which]);
  const { at, notes } = await endAndWait(parts[which], () => process.kill(pid, "SIGKILL"));
  await pause(AFTERWARDS_MS);
  return stayed(pair, { at, active: parts.active, notes });
}

/** How soon it is back is what `kill-agent` looks at. */
async function abortAgent(pair: Pair, { active }: Parts): Promise<Outcome> {
  const pid = await mainPid(active);
  const { at, notes } = await endAndWait(active, () => process.kill(pid, "SIGABRT"));
  await untilReady(pair);
  const journal = await active.must(["journalctl", "--unit", "lb-agent", "--output", "cat"]);
  const how = journal.match(/Main process exited, code=.*ABRT/g)?.at(-1) ?? "no SIGABRT";
  const figures = pair.recorder.figures(at);
  return {
    figures,
    notes: [...notes, how],
    complaints: [
      ...complain(!how.includes("code=killed"), `the journal says: ${how}`),
      ...complain(figures.doubleOwnerMs > 0, `two owners for ${figures.doubleOwnerMs} ms`),
    ],
  };
}

async function hangAgent(pair: Pair, { active, passive }: Parts): Promise<Outcome> {
  const pid = await mainPid(active);
  const restarts = await active.unitProperty("NRestarts");
  const at = monotonicMs();
  process.kill(pid, "SIGSTOP");
  await until("the peer holds the address", LIMIT_MS, () =>
    isOnly(pair.recorder.ownersNow(), passive),
  );
  const takenMs = Math.round(monotonicMs() - at);
  await until("the agent is restarted", LIMIT_MS, () => hasRestarted(active, restarts));
  const restartedMs = Math.round(monotonicMs() - at);
  const result = await active.must([
    ...["journalctl", "--unit", "lb-agent", "--output", "cat", "--lines", "400"],
  ]);
  const parts = await untilReady(pair);
  const backMs = Math.round(monotonicMs() - at);
  await pause(AFTERWARDS_MS);
  const figures = pair.recorder.figures(at);
  return {
    figures,
    notes: [
      `address on the peer after ${takenMs} ms, restarted after ${restartedMs}, ready ${backMs}`,
    ],
    complaints: [
      ...complain(!/Watchdog timeout/.test(result), "the journal has no watchdog timeout"),
      ...complain(figures.outagesMs.length !== 1, `${figures.outagesMs.length} outages`),
      ...complainOfOwners(figures, [active.name, "-", passive.name]),
      ...complain(parts.active !== passive, "went back"),
    ],
  };
}

async function hangHeartbeat(pair: Pair, { active, passive }: Parts): Promise<Outcome> {
  const [pid] = await active.processIds("lb-heartbeat.cjs");
  if (pid === undefined) throw new Error(`${active.name}: no lb-heartbeat`);
  const { at, notes } = await endAndWait(active, () => process.kill(pid, "SIGSTOP"));
  const parts = await untilReady(pair);
  await pause(AFTERWARDS_MS);
  const figures = pair.recorder.figures(at);
  const left = await active.processIds("lb-heartbeat.cjs");
  return {
    figures,
    notes,
    complaints: [
      ...complain(figures.outagesMs.length !== 1, `${figures.outagesMs.length} outages`),
      ...complainOfOwners(figures, [active.name, "-", passive.name]),
      ...complain(parts.active !== passive, `did not move to ${passive.name}`),
      ...complain(left.length !== 1, `${left.length} heartbeat processes`),
    ],
  };
}

async function stopUnit(pair: Pair, { active, passive }: Parts): Promise<Outcome> {
  const at = monotonicMs();
  await show(pair, active, "systemctl stop lb-agent");
  const tookMs = Math.round(monotonicMs() - at);
  await pause(AFTERWARDS_MS);
  const left = (await active.run(["pgrep", "-f", "apache2|lb-agent|lb-heartbeat"])).stdout.trim();
  const state = await active.unitProperty("ActiveState");
  const said = await active.unitProperty("StatusText");
  const startedAt = monotonicMs();
  await show(pair, active, "systemctl start lb-agent");
  const startMs = Math.round(monotonicMs() - startedAt);
  const joined = await complainOfJoin(active);
  const outcome = await moved(pair, { at, active, passive });
  return {
    ...outcome,
    notes: [`stop ${tookMs} ms, start ${startMs} ms, "${said}"`],
    complaints: [
      ...outcome.complaints,
      ...joined,
      ...complain(!LEFT.test(said), `the status line of the stopped unit is "${said}"`),
      ...complain(left !== "", `left running: ${left}`),
      ...complain(state !== "inactive", `the unit is ${state}`),
    ],
  };
}

async function restartActive(pair: Pair, { active }: Parts, command: string): Promise<Outcome> {
  const at = monotonicMs();
  const since = `@${(Date.now() / 1000).toFixed(3)}`;
  // The guard outlives the agent on purpose, and starts helpers meanwhile. The agent's have to end.
  const helpers = (await active.must(["sh", "-c", AGENT_HELPERS])).split("\n");
  const isOfGuard = (line: string) =>
    !line.startsWith("{") && !helpers.some((pid) => line.includes(` ${pid} (`));
  await show(pair, active, command);
  const tookMs = Math.round(monotonicMs() - at);
  const joined = await complainOfJoin(active);
  await pause(AFTERWARDS_MS);
  const outcome = await stayed(pair, { at, active, notes: [`restart ${tookMs} ms`] });
  const journal = await active.must(["journalctl", "-u", "lb-agent", "-o", "cat", "-S", since]);
  const amiss = journal
    .split("\n")
    .filter((line) => /^\{|left-over|remains running/.test(line) && !isOfGuard(line));
  return { ...outcome, complaints: [...outcome.complaints, ...joined, ...amiss] };
}

/** A unit that is started has joined: whoever goes on with the other host need not look. */
export async function complainOfJoin(machine: Machine): Promise<readonly string[]> {
  const { nodes, pending, warnings } = await statusOn(machine);
  const isMember = nodes.every(({ isOnline }) => isOnline);
  const isAgreed = !pending.some((line) => line.startsWith("agreeing"));
  return complain(!isMember || !isAgreed, `started before it had joined: ${warnings.join("; ")}`);
}

async function restartPassive(pair: Pair, { active, passive }: Parts): Promise<Outcome> {
  const at = monotonicMs();
  await show(pair, passive, "systemctl restart lb-agent");
  const tookMs = Math.round(monotonicMs() - at);
  await pause(AFTERWARDS_MS);
  return stayed(pair, { at, active, notes: [`restart ${tookMs} ms`] });
}

async function stopAll(pair: Pair, { active }: Parts): Promise<Outcome> {
  const at = monotonicMs();
  await show(pair, active, "lbctl cluster stop --all");
  const tookMs = Math.round(monotonicMs() - at);
  await pause(AFTERWARDS_MS);
  const states = await Promise.all(
    pair.machines.map((machine) => machine.unitProperty("ActiveState")),
  );
  const owners = pair.recorder.ownersNow().join("+");
  await Promise.all(pair.machines.map((machine) => show(pair, machine, "lbctl cluster start")));
  await untilReady(pair);
  const figures = pair.recorder.figures(at);
  return {
    figures,
    notes: [`stop --all ${tookMs} ms; units ${states.join(", ")}`],
    complaints: [
      ...complain(
        states.some((state) => state !== "inactive"),
        `units ${states.join(", ")}`,
      ),
      ...complain(owners !== "", `the address stayed on ${owners}`),
      ...complain(figures.doubleOwnerMs > 0, `two owners for ${figures.doubleOwnerMs} ms`),
    ],
  };
}

async function badStart(pair: Pair, { active, passive }: Parts): Promise<Outcome> {
  const at = monotonicMs();
  await show(pair, passive, "lbctl cluster stop");
  await show(pair, passive, "chmod 644 /etc/lb-cluster/authkey");
  const refused = await passive.run(["lbctl", "cluster", "start"]);
  const said = `${refused.stdout}${refused.stderr}`.trim().split("\n").at(-1) ?? "";
  await pause(AFTERWARDS_MS);
  const state = await passive.unitProperty("ActiveState");
  const restarts = await passive.unitProperty("NRestarts");
  await show(pair, passive, "chmod 400 /etc/lb-cluster/authkey");
  await show(pair, passive, "lbctl cluster start");
  const notes = [`lbctl says (status ${refused.status}): ${said}`];
  const outcome = await stayed(pair, { at, active, notes });
  return {
    ...outcome,
    complaints: [
      ...outcome.complaints,
      ...complain(refused.status !== 2, `lbctl cluster start ended with ${refused.status}`),
      ...complain(!said.includes("authkey"), "lbctl does not name the file"),
      ...complain(state !== "failed" || restarts !== "0", `${state}, ${restarts} restarts`),
    ],
  };
}

async function crashLoop(pair: Pair, { active, passive }: Parts): Promise<Outcome> {
  const at = monotonicMs();
  await show(pair, passive, "lbctl cluster stop");
  const pid = await show(pair, passive, TAKE_PORT);
  const refused = await passive.run(["lbctl", "cluster", "start"]);
  const said = `${refused.stdout}${refused.stderr}`.trim().split("\n").at(-1) ?? "";
  const startedAt = monotonicMs();
  await until("the unit backs off", 2 * LIMIT_MS, async () => {
    await pause(POLL_MS);
    return (await passive.run(["pgrep", "-fx", "sleep 2"])).status === 0;
  });
  const tookS = Math.round((monotonicMs() - startedAt) / 1000);
  const restarts = await passive.unitProperty("NRestarts");
  await show(pair, passive, `kill ${pid}`);
  const notes = [`waits 2 s after ${tookS} s and ${restarts} restarts; lbctl says: ${said}`];
  const outcome = await stayed(pair, { at, active, notes });
  const isSaid = refused.status !== 0 && said.includes("5405");
  return {
    ...outcome,
    complaints: [...outcome.complaints, ...complain(!isSaid, "lbctl does not name the port")],
  };
}

async function reboot(pair: Pair, { active, passive }: Parts): Promise<Outcome> {
  const before = active.initPid ?? 0;
  const at = monotonicMs();
  await show(pair, active, "systemctl reboot");
  await active.untilGone(before);
  const downMs = Math.round(monotonicMs() - at);
  const outcome = await moved(pair, { at, active, passive });
  const backMs = Math.round(monotonicMs() - at);
  return { ...outcome, notes: [`down after ${downMs} ms, back in the cluster before ${backMs}`] };
}

/** The active host loses power, and is booted again after the takeover. */
export async function powerOff(pair: Pair, { active, passive }: Parts): Promise<Outcome> {
  const before = active.initPid ?? 0;
  const at = active.crash();
  await active.untilGone(before);
  await until("the peer holds the address", LIMIT_MS, () =>
    isOnly(pair.recorder.ownersNow(), passive),
  );
  await pause(AFTERWARDS_MS);
  await active.boot();
  const parts = await untilReady(pair);
  await pause(AFTERWARDS_MS);
  await pair.recorder.untilServed(1000, LIMIT_MS);
  const figures = pair.recorder.figures(at);
  return {
    figures,
    notes: [],
    complaints: [
      ...complainOfOutage(figures, TAKEOVER_MAX_MS),
      ...complainOfOwners(figures, [active.name, "-", passive.name]),
      ...complain(parts.active !== passive, `did not move to ${passive.name}`),
    ],
  };
}

/** Kills the agent of a machine and waits until systemd has it running again. */
async function endAndWait(machine: Machine, end: () => unknown) {
  const restarts = await machine.unitProperty("NRestarts");
  const at = monotonicMs();
  await end();
  await until("the agent is restarted", LIMIT_MS, () => hasRestarted(machine, restarts));
  return { at, notes: [`restarted and ready before ${Math.round(monotonicMs() - at)} ms`] };
}

async function hasRestarted(machine: Machine, restarts: string): Promise<boolean> {
  if ((await machine.unitProperty("NRestarts")) === restarts) return false;
  return (await machine.unitProperty("ActiveState")) === "active";
}

async function mainPid(machine: Machine): Promise<number> {
  const inner = Number(await machine.unitProperty("MainPID"));
  const pid = machine.outerPid(inner);
  if (pid === null) throw new Error(`${machine.name}: no main process ${inner}`);
  return pid;
}
