// Text scenarios: commands to a small cluster, and the exact trace that they give.
//
//   # a comment that explains            kept as it is
//   > a command                          see COMMANDS
//   > expect a: ip; b: nothing           see EXPECTATIONS; never written by the runner
//       3013 b     cibCommitted …        what happened, written by the runner

import type { ApiRequest, Change } from "../../agent/core/model/index.ts";
import { PATH_NAMES } from "../../base/index.ts";
import { tearDisk } from "./faults/process-faults.ts";
import {
  finishDrains,
  INTERRUPTIONS,
  interruptHost,
  PAUSES_APART_MS,
} from "./faults/single-faults.ts";
import {
  ask,
  CLONES,
  FENCE_DEVICE,
  FIRST_CHANGES,
  type Layout,
  PAIR,
  repairRequests,
  TWO,
  WARM,
  WARM_UNIT,
  WATCHDOG_CHANGES,
} from "./faults/workload.ts";
import { explainUnstable } from "./judge/stability.ts";
import { Violation } from "./judge/violation.ts";
import { checkExpectation } from "./scenario-expectations.ts";
import { Simulation, TWO_NODE } from "./simulation.ts";
import { onPath, simulatePath } from "./world/client-path.ts";
import { startDrainTraffic } from "./world/drain-traffic.ts";
import { STEADY_HOSTS } from "./world/host.ts";
import { NEIGHBOUR_STATES, type Side } from "./world/network.ts";
import { PROVIDER_MOODS } from "./world/provider.ts";
import { SERVICE_FAULTS } from "./world/service-probes.ts";

/** A line of a scenario that no command understands, or an expectation that is not met. */
export class ScenarioError extends Error {
  override readonly name = "ScenarioError";
}

interface Command {
  /** The whole command; groups are the words that vary. */
  readonly form: RegExp;
  readonly run: (sim: Simulation, words: readonly string[]) => void;
}

const SHOWN_LINES = 40;
const AWAITED_MAX_MS = 60_000;

const CLUSTER = new RegExp(
  "^cluster of token (\\d+) ms(, supervised|, without supervisor)" +
    "(, started alone at once)?(?:, with a (witness|gateway))?(, with watchdogs)?" +
    "(, with a fence device)?(, with long leases)?$",
);

const COMMANDS: readonly Command[] = [
  { form: /^run (\d+) ms$/, run: (sim, [ms]) => sim.runMs(Number(ms)) },
  { form: /^run (\d+) s$/, run: (sim, [seconds]) => sim.runMs(1000 * Number(seconds)) },
  { form: /^start (a|b)$/, run: (sim, [node]) => sim.startNode(sideOf(node)) },
  { form: /^stop (a|b)$/, run: (sim, [node]) => stop(sim, sideOf(node)) },
  { form: /^crash (a|b)$/, run: (sim, [node]) => sim.crash(sideOf(node)) },
  { form: /^boot (a|b)$/, run: (sim, [node]) => sim.boot(sideOf(node)) },
  { form: /^kill agent of (a|b)$/, run: (sim, [node]) => sim.killAgent(sideOf(node)) },
  { form: /^hang agent of (a|b)$/, run: (sim, [node]) => sim.hangAgent(sideOf(node)) },
  { form: /^unhang agent of (a|b)$/, run: (sim, [node]) => sim.unhangAgent(sideOf(node)) },
  { form: /^pause (a|b)$/, run: (sim, [node]) => sim.pause(sideOf(node)) },
  {
    form: /^pause (a|b) with its clock$/,
    run: (sim, [node]) => sim.pause(sideOf(node), true),
  },
  { form: /^resume (a|b)$/, run: (sim, [node]) => sim.resume(sideOf(node)) },
  {
    form: /^pause (a|b) for (\d+) ms, which loses no connection$/,
    run: (sim, [node, ms]) => {
      const times = { forMs: Number(ms), thenMs: PAUSES_APART_MS - Number(ms) };
      const blip = { interrupt: INTERRUPTIONS.pause, ...times, mustSurvive: true };
      interruptHost(sim, sim.hosts[sideOf(node)], blip);
    },
  },
  { form: /^the clients of the drain finish$/, run: finishDrains },
  { form: /^cut heartbeat$/, run: (sim) => bothWays((side) => sim.cutTokens(side, 1)) },
  { form: /^heal heartbeat$/, run: (sim) => bothWays((side) => sim.cutTokens(side, -1)) },
  {
    form: /^cut messages$/,
    run: ({ network }) => network.change(({ packets }) => packets.fill(1)),
  },
  {
    form: /^block message port (from a|from b|both ways)$/,
    run: ({ network }, [way]) =>
      network.change(({ messagePort }) => {
        if (way !== "from b") messagePort[0] += 1;
        if (way !== "from a") messagePort[1] += 1;
      }),
  },
  { form: /^unplug (a|b)$/, run: (sim, [node]) => sim.unplug(sideOf(node), 1) },
  { form: /^plug in (a|b)$/, run: (sim, [node]) => sim.unplug(sideOf(node), -1) },
  {
    form: /^(cut|heal) switch port of (a|b)$/,
    run: (sim, [verb, node]) => sim.cutPort(sideOf(node), verb === "cut" ? 1 : -1),
  },
  {
    form: new RegExp(`^the neighbours are (${NEIGHBOUR_STATES.join("|")})$`),
    run: ({ network }, [state]) => {
      network.neighbours = NEIGHBOUR_STATES.find((one) => one === state) ?? "alive";
    },
  },
  {
    form: /^no new client comes$/,
    run: ({ network }) => {
      network.hasNewClients = false;
    },
  },
  {
    form: /^(a|b) receives (nothing|again)$/,
    run: (sim, [node, what]) => sim.deafen(sideOf(node), what === "nothing" ? 1 : -1),
  },
  { form: /^init (a|b)$/, run: (sim, [node]) => sim.initNode(sideOf(node)) },
  { form: /^begin the record of outages$/, run: (sim) => sim.outageRecord.begin() },
  {
    form: /^lose (\d+) % of (heartbeats|all frames) for (\d+) s$/,
    run: (sim, [percent, what, seconds]) => {
      const lossPermille = 10 * Number(percent);
      const end = sim.network.worsen({ lossPermille, delayMaxMs: 0, repeatPermille: 0 });
      if (what === "all frames") sim.network.loseRequests(lossPermille);
      sim.runMs(1000 * Number(seconds));
      sim.network.loseRequests(0);
      end();
    },
  },
  {
    form: /^(a|b) has no fault from now on$/,
    run: (sim, [node]) => sim.sparedOwner.begin(sim.hosts[sideOf(node)]),
  },
  {
    form: /^cut service link of (a|b)$/,
    run: (sim, [node]) => sim.cutServiceLink(sideOf(node), 1),
  },
  { form: /^cut frames of (a|b)$/, run: (sim, [node]) => sim.cutFrames(sideOf(node), 1) },
  { form: /^heal frames of (a|b)$/, run: (sim, [node]) => sim.cutFrames(sideOf(node), -1) },
  {
    form: /^lose (\d+) % of questions$/,
    run: (sim, [percent]) => sim.network.loseRequests(10 * Number(percent)),
  },
  {
    form: /^cut witness from (a|b)$/,
    run: ({ witness }, [node]) => {
      if (witness !== null) witness.troubles.cuts[sideOf(node)] += 1;
    },
  },
  {
    form: /^heal witness for (a|b)$/,
    run: ({ witness }, [node]) => {
      if (witness !== null) witness.troubles.cuts[sideOf(node)] -= 1;
    },
  },
  {
    form: /^the witness is (down|up)$/,
    run: ({ witness }, [state]) => {
      if (witness !== null) witness.troubles.isDown = state === "down";
    },
  },
  {
    form: /^the witness answers within (\d+) ms$/,
    run: ({ witness }, [ms]) => {
      if (witness !== null) witness.troubles.wayMaxMs = Number(ms) / 2;
    },
  },
  {
    form: /^(cut|heal) cluster from (a|b)$/,
    run: (sim, [verb, node]) => sim.cutCluster(sideOf(node), verb === "cut" ? 1 : -1),
  },
  {
    form: /^the ip command (hangs|answers) on (a|b)$/,
    run: ({ hosts }, [verb, node]) => {
      const { troubles } = hosts[sideOf(node)];
      if (verb === "hangs") troubles.set("ip of heartbeat", verb);
      else troubles.delete("ip of heartbeat");
    },
  },
  {
    form: /^await service$/,
    run: (sim) => {
      const isOver = (): boolean => !sim.availability.isOverdue;
      if (!isOver()) sim.runUntil(sim.timeline.nowMs + 2 * AWAITED_MAX_MS, isOver);
      if (!isOver()) throw new ScenarioError("the service does not come back");
    },
  },
  {
    form: /^wait up to (\d+) s for service$/,
    run: (sim, [seconds]) => {
      const isOver = (): boolean => sim.availability.isServed;
      if (!isOver()) sim.runUntil(sim.timeline.nowMs + 1000 * Number(seconds), isOver);
      sim.write("world", `clients are ${isOver() ? "served" : "not served"}`);
    },
  },
  { form: /^the witness loses its data$/, run: ({ witness }) => witness?.lose("all") },
  {
    form: /^ask (a|b): quorum unblock$/,
    run: (sim, [node]) => {
      const command = { kind: "unblockQuorum" } as const;
      ask(sim, sideOf(node), { kind: "command", command, by: "admin", atWallMs: 0 });
    },
  },
  {
    form: /^disk of (a|b) is (failing|slow|well)$/,
    run: ({ hosts }, [node, mood]) => {
      hosts[sideOf(node)].disk.mood = mood === "well" || mood === "slow" ? mood : "failing";
    },
  },
  {
    form: /^disk of (a|b) loses its last write$/,
    run: (sim, [node]) => tearDisk(sim, sideOf(node)),
  },
  {
    form: /^disk of (a|b) loses the ring number$/,
    run: ({ hosts }, [node]) => {
      hosts[sideOf(node)].disk.content.ringSeq = 0;
    },
  },
  {
    form: /^the fence device (works|fails|hangs|lies)$/,
    run: ({ fenceDevice }, [mood]) => {
      fenceDevice.mood = mood === "fails" || mood === "hangs" || mood === "lies" ? mood : "works";
    },
  },
  {
    form: /^freeze processes of (a|b) for (\d+) (s|ms)$/,
    run: ({ hosts, timeline }, [node, time, unit]) =>
      timeline.after(Number(time) * (unit === "s" ? 1000 : 1), hosts[sideOf(node)].freeze()),
  },
  { form: /^kill heartbeat of (a|b)$/, run: (sim, [node]) => sim.killHeartbeat(sideOf(node)) },
  {
    form: /^agent of (a|b) (cannot|can) start$/,
    run: ({ cannotStart }, [node, verb]) => {
      cannotStart[sideOf(node)] = verb === "cannot";
    },
  },
  { form: /^restart agent of (a|b)$/, run: (sim, [node]) => sim.restartAgent(sideOf(node)) },
  { form: /^create warm on (a|b)$/, run: (sim, [node]) => create(sim, sideOf(node), WARM) },
  { form: /^create unit on (a|b)$/, run: (sim, [node]) => create(sim, sideOf(node), WARM_UNIT) },
  {
    form: /^create protected (warm|pair) on (a|b)(, without constraints)?$/,
    run: (sim, [layout, node, loose]) => {
      const { changes } = layout === "warm" ? WARM : PAIR;
      const wanted = changes.filter(({ kind }) => !loose || kind === "createResource");
      const without = sim.config.watchdog === undefined ? FIRST_CHANGES : WATCHDOG_CHANGES;
      const first = sim.fenceDevice.isInForce ? [FENCE_DEVICE] : without;
      const location = { id: "ip-on-a", resource: "ip", node: "a", score: "50" };
      askChange(
        sim,
        sideOf(node),
        ...first,
        ...wanted.map((one) => onPath(one, sim.network.path)),
        { kind: "addLocation", ...location },
      );
    },
  },
  { form: /^recover with (.+)$/, run: (sim, [ids = ""]) => recover(sim, ids.split(", ")) },
  {
    form: /^ask (a|b): move ip to (a|b)$/,
    run: (sim, [asked, node = ""]) => {
      askChange(sim, sideOf(asked), { kind: "moveResource", id: "ip", node, activeOn: [] });
    },
  },
  {
    form: /^ask (a|b): clear ip$/,
    run: (sim, [asked]) =>
      askChange(sim, sideOf(asked), { kind: "clearResource", id: "ip", node: null }),
  },
  { form: /^cut cluster$/, run: (sim) => bothWays((side) => sim.cutCluster(side, 1)) },
  { form: /^heal cluster$/, run: (sim) => bothWays((side) => sim.cutCluster(side, -1)) },
  {
    form: /^ask (a|b): (\w+) prefers (a|b)$/,
    run: (sim, [node, resource = "", place = ""]) => {
      const location = { id: `${resource}-on-${place}`, resource, node: place, score: "50" };
      askChange(sim, sideOf(node), { kind: "addLocation", ...location });
    },
  },
  { form: /^judge the watch$/, run: (sim) => sim.service.begin() },
  {
    form: new RegExp(`^(break|fix|begin|end) (${SERVICE_FAULTS.join("|")}) (?:of|on) (a|b|both)$`),
    run: ({ hosts, service }, [verb, name, node]) => {
      const fault = SERVICE_FAULTS.find((one) => one === name) ?? "members";
      for (const host of node === "both" ? hosts : [hosts[sideOf(node)]]) {
        service.setFault(host, fault, verb === "break" || verb === "begin");
      }
    },
  },
  {
    form: /^network (\w+)$/,
    run: ({ network }, [name]) => {
      network.path = simulatePath(PATH_NAMES.find((one) => one === name) ?? "segment");
    },
  },
  {
    form: new RegExp(`^the provider (${PROVIDER_MOODS.join("|")})$`),
    run: ({ network }, [mood]) => {
      network.provider.mood = PROVIDER_MOODS.find((one) => one === mood) ?? "works";
    },
  },
  { form: /^the provider loses ip$/, run: ({ network }) => network.announced.delete("ip") },
  { form: /^partition$/, run: (sim) => sim.partition(1) },
  { form: /^heal partition$/, run: (sim) => sim.partition(-1) },
  { form: /^create pair on (a|b)$/, run: (sim, [node]) => create(sim, sideOf(node), PAIR) },
  { form: /^create two on (a|b)$/, run: (sim, [node]) => create(sim, sideOf(node), TWO) },
  { form: /^create clones on (a|b)$/, run: (sim, [node]) => create(sim, sideOf(node), CLONES) },
  {
    form: /^(ip2?|web2?|copy|db) dies on (a|b)$/,
    run: (sim, [id, node]) => sim.killResource(sideOf(node), id ?? ""),
  },
  {
    form: /^(\w+) (\w+) works again on (a|b)$/,
    run: (sim, [id, operation, node]) => {
      sim.hosts[sideOf(node)].endTrouble(id ?? "", operation ?? "");
    },
  },
  {
    form: /^ask (a|b): default ([\w-]+) is (\w+)$/,
    run: (sim, [node, name = "", value = ""]) => {
      askChange(sim, sideOf(node), { kind: "setResourceDefaults", values: { [name]: value } });
    },
  },
  {
    form: /^(ip2?|web2?|copy|db) ([\w-]+) (fails|hangs) on (a|b)$/,
    run: (sim, [id, operation, trouble, node]) => {
      const kind = trouble === "fails" ? "fails" : "hangs";
      sim.hosts[sideOf(node)].troubles.set(`${id} ${operation}`, kind);
      if (/^(answer|disk|share)$/.test(operation ?? ""))
        sim.hosts[sideOf(node)].agent?.noteStandingStill(id ?? "");
    },
  },
  {
    form: /^an agent on (a|b) sets (\S+) to (\w+)$/,
    run: (sim, [node = "", name = "", value = ""]) => {
      const command = { kind: "setTransientAttributes", node, values: { [name]: value } } as const;
      ask(sim, sideOf(node), { kind: "command", command, by: "agent", atWallMs: 0 });
    },
  },
  {
    form: /^the agent of db on (a|b) sets its score to (\d+)$/,
    run: (sim, [node = "", score = ""]) => {
      const values = { "master-db": score };
      const command = { kind: "setTransientAttributes", node, values } as const;
      ask(sim, sideOf(node), { kind: "command", command, by: "agent", atWallMs: 0 });
    },
  },
  {
    form: /^ask (a|b): standby (a|b)$/,
    run: (sim, [node, target]) => askAttribute(sim, sideOf(node), [target, "standby", "on"]),
  },
  {
    form: /^ask (a|b): unstandby (a|b)$/,
    run: (sim, [node, target]) => askAttribute(sim, sideOf(node), [target, "standby", ""]),
  },
  {
    form: /^ask (a|b): attribute ([\w-]+) of (a|b) is (\w+)$/,
    run: (sim, [node, name, target, value]) => {
      askAttribute(sim, sideOf(node), [target, name, value]);
    },
  },
  {
    form: /^ask (a|b): let watchdogs reset hosts, (\d+) s$/,
    run: (sim, [node, seconds = ""]) => {
      const values = { "stonith-enabled": "true", "stonith-watchdog-timeout": `${seconds}s` };
      askChange(sim, sideOf(node), { kind: "setProperties", values });
    },
  },
  {
    form: /^ask (a|b): property ([\w-]+) is (\w+)$/,
    run: (sim, [node, name = "", value = ""]) => {
      askChange(sim, sideOf(node), { kind: "setProperties", values: { [name]: value } });
    },
  },
  {
    form: /^ask (a|b): property ([\w-]+) is (\w+) for (\d+) s unless confirmed$/,
    run: (sim, [node, name = "", value = "", seconds]) => {
      const withinMs = 1000 * Number(seconds);
      const change = { kind: "setProperties", values: { [name]: value } } as const;
      askChange(sim, sideOf(node), { kind: "awaitConfirmation", withinMs, until: "then" }, change);
    },
  },
  {
    form: /^ask (a|b): confirm$/,
    run: (sim, [node]) => askChange(sim, sideOf(node), { kind: "confirmChanges" }),
  },
  {
    form: /^ask (a|b): (parameter|start timeout) of (ip|web) is (\w+)$/,
    run: (sim, [node, what, id = "", value = ""]) => {
      const isParameter = what === "parameter";
      askChange(sim, sideOf(node), {
        kind: "updateResource",
        id,
        meta: {},
        parameters: isParameter ? { configfile: value } : {},
        operations: isParameter ? [] : [{ name: "start", options: { timeout: value } }],
      });
    },
  },
  {
    form: /^ask (a|b): delete (ip|web)$/,
    run: (sim, [node, id = ""]) => askChange(sim, sideOf(node), { kind: "deleteResource", id }),
  },
  {
    form: /^ask (a|b): reload (\w+)$/,
    run: (sim, [node, resource = ""]) => {
      const command = { kind: "reloadResource", resource } as const;
      ask(sim, sideOf(node), { kind: "command", command, by: "admin", atWallMs: 0 });
    },
  },
  {
    form: /^ask (a|b): (a|b) steps aside for (\d+) s(?:, drains (\d+) s)?(?:, as (\w+))?$/,
    run: (sim, [asked, node = "", seconds, drainS = "0", id = node]) => {
      const times = { forMs: 1000 * Number(seconds), waitMs: 8000, drainMs: 1000 * Number(drainS) };
      const order = { id, node, cause: "unit-restart", by: "admin", ...times } as const;
      ask(sim, sideOf(asked), { kind: "stepAside", order });
    },
  },
  {
    form: /^(a|b) has (\d+) connections$/,
    run: ({ hosts }, [node, count]) => {
      hosts[sideOf(node)].drains.connections = Number(count);
    },
  },
  {
    form: /^clients of (a|b) (download|retransmit|vanish|send seldom)$/,
    run: ({ hosts, timeline }, [node, clients = ""]) => {
      const [old, next] = [hosts[sideOf(node)].drains, hosts[node === "a" ? 1 : 0].drains];
      startDrainTraffic(timeline, { old, next, clients });
    },
  },
  {
    form: /^the drain of (a|b) (fails|is filtered|is not filtered|has no counters)$/,
    run: ({ hosts }, [node, what]) => {
      const { drains } = hosts[sideOf(node)];
      if (what === "fails") drains.problem = "its interface was removed";
      else if (what === "has no counters") drains.readsCounters = false;
      else drains.isFiltered = what === "is filtered";
    },
  },
  {
    form: /^flush the rules of (a|b)$/,
    run: ({ hosts }, [node]) => hosts[sideOf(node)].drains.flushRules(),
  },
  {
    form: /^ask (a|b): end the drain of (a|b)$/,
    run: (sim, [asked, node = ""]) => {
      const command = { kind: "endDrain", node } as const;
      ask(sim, sideOf(asked), { kind: "command", command, by: "admin", atWallMs: 0 });
    },
  },
  {
    form: /^ask (a|b): restart (\w+) on (a|b)$/,
    run: (sim, [asked, resource = "", node = ""]) => {
      const command = { kind: "restartResource", resource, node } as const;
      ask(sim, sideOf(asked), { kind: "command", command, by: "admin", atWallMs: 0 });
    },
  },
  {
    form: /^ask (a|b): reset the failcount of (\w+) on (a|b)$/,
    run: (sim, [asked, resource = "", node = ""]) => {
      const command = { kind: "failcountReset", resource, node } as const;
      ask(sim, sideOf(asked), { kind: "command", command, by: "admin", atWallMs: 0 });
    },
  },
  {
    form: /^ask (a|b): meta ([\w-]+) of (\w+) is (\w+)$/,
    run: (sim, [node, name = "", id = "", value = ""]) => {
      const values = { [name]: value };
      askChange(sim, sideOf(node), { kind: "setResourceMeta", ids: [id], values });
    },
  },
  {
    form: /^ask (a|b): (cleanup|refresh)(?: (ip|web|db|copy))?$/,
    run: (sim, [node, verb, resource = null]) => {
      const kind = verb === "cleanup" ? "cleanup" : "refresh";
      const command = { kind, resource, node: null } as const;
      ask(sim, sideOf(node), { kind: "command", command, by: "admin", atWallMs: 0 });
    },
  },
];

/** Plays a scenario; returns its text with the trace as it is. */
export function playScenario(text: string, prepare?: (sim: Simulation) => void): string {
  const lines: string[] = [];
  try {
    play(text, lines, prepare);
  } catch (error) {
    if (!(error instanceof ScenarioError || error instanceof Violation)) throw error;
    throw new ScenarioError([error.message, ...lines.slice(-SHOWN_LINES)].join("\n"));
  }
  return `${lines.join("\n").trimEnd()}\n`;
}

function play(text: string, lines: string[], prepare?: (sim: Simulation) => void): void {
  /** The trace since the last comment. */
  let section: string[] = [];
  let sim: Simulation | null = null;
  const onLine = (traced: string): void => {
    lines.push(`  ${traced}`);
    section.push(traced.replaceAll(/ +/g, " "));
  };
  for (const line of text.split("\n")) {
    if (line.startsWith("#")) section = [];
    if (line.startsWith("#") || line.trim() === "") lines.push(line.trimEnd());
    if (!line.startsWith("> ")) continue;
    lines.push(line.trimEnd());
    const command = line.slice(2).trim();
    const [, awaited] = /^run until (.+)$/.exec(command) ?? [];
    if (sim === null) {
      sim = begin(command, onLine);
      prepare?.(sim);
    } else if (awaited !== undefined) runUntil(sim, section, awaited);
    else if (!command.startsWith("expect ")) perform(sim, command);
    else {
      const found = checkExpectation(sim, section, command);
      if (found !== null) throw new ScenarioError(`"${command}": ${found}`);
    }
  }
}

/** Stops right after the event that writes these words, wherever the dice have put it. */
function runUntil(sim: Simulation, section: readonly string[], words: string): void {
  const from = section.length;
  const isThere = (): boolean => section.slice(from).some((line) => line.includes(words));
  sim.runUntil(sim.timeline.nowMs + AWAITED_MAX_MS, isThere);
  if (!isThere()) throw new ScenarioError(`"run until ${words}": never`);
}

/** The pair comes to rest by itself. Once people have undone their changes, these run. */
function recover(sim: Simulation, ids: readonly string[]): void {
  const awaitRest = (mustRun: readonly string[]): void => {
    const endMs = sim.timeline.nowMs + AWAITED_MAX_MS;
    for (let why = "it has not begun"; why !== ""; why = explainUnstable(sim, mustRun) ?? "") {
      if (sim.timeline.nowMs >= endMs) throw new ScenarioError(`no recovery: ${why}`);
      sim.runMs(250);
    }
  };
  awaitRest([]);
  if (explainUnstable(sim, ids) === null) return;
  for (const request of repairRequests()) ask(sim, 0, request);
  awaitRest(ids);
}

/** The world that the first command of a scenario describes. */
export function begin(command: string, onLine: ((line: string) => void) | null): Simulation {
  const [, token, supervision, alone, witness, watchdogs, device, long] =
    CLUSTER.exec(command) ?? [];
  if (token === undefined) throw new ScenarioError(`"${command}": expected a cluster first`);
  const model = witness === "gateway" ? "gateway" : "etcd";
  const sim = new Simulation({
    seed: 1,
    tokenTimeoutMs: Number(token),
    isSupervised: supervision === ", supervised",
    quorum: alone === undefined ? TWO_NODE : { ...TWO_NODE, aloneAfterMs: 0 },
    witness: witness === undefined ? null : model,
    habits: { ...STEADY_HOSTS, hasLongLeases: long !== undefined },
    hasWatchdogs: watchdogs !== undefined,
    onLine,
  });
  sim.fenceDevice.isInForce = device !== undefined;
  return sim;
}

/** Carries out one command of a scenario. */
export function perform(sim: Simulation, text: string): void {
  for (const { form, run } of COMMANDS) {
    const words = form.exec(text);
    if (words === null) continue;
    run(sim, words.slice(1));
    return;
  }
  throw new ScenarioError(`"${text}": no such command`);
}

function sideOf(node: string | undefined): Side {
  return node === "b" ? 1 : 0;
}

function bothWays(change: (side: Side) => void): void {
  change(0);
  change(1);
}

function create(sim: Simulation, side: Side, layout: Layout): void {
  const changes = [...FIRST_CHANGES, ...layout.changes];
  ask(sim, side, { kind: "apply", changes, isDryRun: false, by: "admin", atWallMs: 0 });
}

function stop(sim: Simulation, side: Side): void {
  const command = { kind: "stopNode", isWholeCluster: false } as const;
  ask(sim, side, { kind: "command", command, by: "admin", atWallMs: 0 });
}

function askAttribute(
  sim: Simulation,
  side: Side,
  [node, name, value]: readonly (string | undefined)[],
): void {
  const values = { [name ?? ""]: value ?? "" };
  askChange(sim, side, { kind: "setNodeAttributes", node: node ?? "", values });
}

function askChange(sim: Simulation, side: Side, ...changes: readonly Change[]): void {
  const request: ApiRequest = {
    kind: "apply",
    changes,
    isDryRun: false,
    by: "admin",
    atWallMs: 0,
  };
  ask(sim, side, request);
}
