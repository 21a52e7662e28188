// Every short sequence of commands and faults around a partition, on pairs that have etcd.
//
// No step lies: there is no `quorum unblock`, `refresh ID`, false fencing, restored backup, stopped
// clock or promise timeout. So the address never has two owners for longer than a removal or a
// handover takes.

import { messageOf } from "../../base/index.ts";
import { begin, perform } from "./scenario-script.ts";
import type { Simulation } from "./simulation.ts";

/** Host a has the address. Commands are those of scenarios. */
interface Step {
  readonly commands: readonly string[];
  /** Undoes a step from before the cut that would keep host b from taking over. */
  readonly undo?: string;
  /** What the step sets. A sequence sets nothing twice. */
  readonly subject?: string;
  /** The agent that has to work for it, and the agent that works no longer afterwards. */
  readonly needs?: "a" | "b";
  readonly ends?: "a" | "b";
}

const step = (...commands: string[]): Step => ({ commands });
const askA = (command: string): Step => ({ commands: [`ask a: ${command}`], needs: "a" });
const askB = (command: string): Step => ({ commands: [`ask b: ${command}`], needs: "b" });
const ending = (ends: "a" | "b", ...commands: string[]): Step => ({ commands, needs: ends, ends });

/** A setting that is made on host a, and that an operator reverts on host b during the cut. */
function setting(what: string, on: string, off: string): Step {
  return { ...askA(`${what} is ${on}`), undo: `ask b: ${what} is ${off}`, subject: what };
}

const UNMANAGING = [
  setting("property maintenance-mode", "true", "false"),
  setting("meta is-managed of ip", "false", "true"),
  setting("attribute maintenance of a", "true", "false"),
];
const MOVE = "ask a: move ip to b";
const IP_HANGS = "the ip command hangs on a";
const PAUSE = "freeze processes of a for 9 s";
const LOSES_WITNESS = { ...step("cut witness from a"), subject: "witness of a" };

/** States in which the cut may find the pair. Their order is fixed: disks and the witness first. */
const BEFORE: readonly Step[] = [
  { ...step("disk of b is failing"), undo: "disk of b is well" },
  { ...step("disk of a is failing"), subject: "disk of a" },
  LOSES_WITNESS,
  { ...step("the witness is down"), undo: "the witness is up" },
  ...UNMANAGING,
  { ...ending("b", "stop b"), undo: "start b" },
  { ...ending("b", "crash b"), undo: "boot b" },
  { ...ending("b", "hang agent of b"), undo: "unhang agent of b" },
  ending("a", "hang agent of a"),
  ending("a", "agent of a cannot start", "kill agent of a"),
];

/**
 * The cut may find a move under way: host a has fallen silent, or host b has the address too. The
 * other steps come in the same moment, so they follow one of the moves without a gap.
 */
const MOVES = [20, 45].map((ms) => step(MOVE, `run ${ms} ms`));
const AMID_MOVE: readonly Step[] = [
  askB("refresh"),
  step("kill agent of a"),
  step("kill agent of b"),
  step("kill heartbeat of a"),
  step("kill heartbeat of b"),
  ending("a", "hang agent of a"),
  ending("b", "hang agent of b"),
  askA("property maintenance-mode is true"),
];

/** What happens to host a and to the witness during the cut, in any order. */
const ON_OWNER: readonly Step[] = [
  LOSES_WITNESS,
  step("the witness loses its data"),
  step("the witness answers within 2000 ms"),
  { ...step("disk of a is failing"), subject: "disk of a" },
  ...UNMANAGING,
  askA("refresh"),
  askA("restart ip on a"),
  { ...step("restart agent of a"), needs: "a" },
  step("kill heartbeat of a"),
  step(IP_HANGS),
  step(PAUSE),
  step("crash a", "boot a"),
  ending("a", "hang agent of a"),
  ending("a", "agent of a cannot start", "kill agent of a"),
  ending("a", "stop a"),
];

/**
 * What happens on host b. These come last: they have a lasting effect, and host a does not learn of
 * them, so an earlier place in a sequence would change little.
 */
const ON_STANDBY: readonly Step[] = [
  askB("cleanup ip"),
  askB("refresh"),
  askB("move ip to b"),
  { ...step("restart agent of b"), needs: "b" },
  step("crash b", "boot b"),
];

const SWITCHES_FENCING = [
  setting("property stonith-enabled", "false", "false"),
  setting("property witness-backs-fencing", "false", "true"),
];
const DEVICE_FAILS = step("the fence device fails");

interface Protection {
  readonly cluster: string;
  readonly before: readonly Step[];
  readonly onOwner: readonly Step[];
  readonly onStandby: readonly Step[];
  /** The wait before the first step on host b, in which a fenced host boots. */
  readonly bootsMs: number;
  /** Time in which host b takes over if it may, with a token timeout of 1 s. */
  readonly decidesMs: number;
}

const PROTECTIONS: readonly Protection[] = [
  {
    cluster: "with a witness",
    before: BEFORE,
    onOwner: ON_OWNER,
    onStandby: ON_STANDBY,
    bootsMs: 0,
    decidesMs: 13_000,
  },
  {
    cluster: "with a witness, with a fence device",
    before: [DEVICE_FAILS, ...BEFORE],
    onOwner: [...ON_OWNER, ...SWITCHES_FENCING],
    onStandby: [...ON_STANDBY, askB("property stonith-enabled is false")],
    bootsMs: 9000,
    decidesMs: 16_000,
  },
];

interface Timing {
  readonly tokenMs: number;
  readonly isFast: boolean;
}

/** A new cluster with `guest`, one with `lan`, and one from before `witness-fast-takeover`. */
const TIMINGS: readonly Timing[] = [
  { tokenMs: 2100, isFast: true },
  { tokenMs: 1000, isFast: true },
  { tokenMs: 1000, isFast: false },
];

/** Steps are a token timeout and this much apart, so each finds the one before it noticed. */
const NOTICE_MS = 500;
/** By then host a has the address. */
const SET_UP_MS = 2500;
/** A renewal may put back a deleted address for 0.1 s. */
const OVERLAP_MAX_MS = 150;
/** A handover gives both hosts the address on purpose. */
const HANDOVER_MAX_MS = 2500;
/** A hung `ip` may carry out an old line after a pause, which the guard then undoes. */
const REMOVAL_MAX_MS = 500;

/** Which sequences a search has. */
export interface CutScope {
  readonly depth: number;
  /** Only every n-th sequence, from the i-th on. */
  readonly part?: readonly [number, number] | undefined;
  /** Only the sequences whose commands match this regular expression. */
  readonly only?: string | undefined;
  /** Each sequence gets all timings. Otherwise those of two steps or more get one each, in turn. */
  readonly everySetting?: boolean | undefined;
  /** The only timing: this token timeout, with the fast takeover. */
  readonly token?: number | undefined;
}

/** A part of the search, for one worker. */
export interface CutOrder extends CutScope {
  readonly from: number;
  readonly to: number;
}

interface CutCase extends Sequence {
  readonly timing: Timing;
}

interface Sequence {
  readonly protection: Protection;
  readonly before: readonly Step[];
  /** Empty, or a move and what happens in its middle. */
  readonly atCut: readonly Step[];
  readonly onOwner: readonly Step[];
  readonly onStandby: readonly Step[];
}

/** All sequences that can happen, the short ones first. */
export function listCutCases(scope: CutScope): readonly CutCase[] {
  const { depth, part: [first, every] = [1, 1], only, everySetting, token } = scope;
  const timingsOf = (length: number, at: number): readonly Timing[] => {
    if (token !== undefined) return [{ tokenMs: token, isFast: true }];
    const isAll = everySetting === true || length < 2;
    return TIMINGS.filter((_, turn) => isAll || turn === at % TIMINGS.length);
  };
  const lengths = Array.from({ length: depth + 1 }, (_, length) => length);
  return lengths
    .flatMap((length) =>
      PROTECTIONS.flatMap((protection) => listCases(protection, length)).flatMap((one, at) =>
        timingsOf(length, at).map((timing) => ({ ...one, timing })),
      ),
    )
    .filter((one) => only === undefined || new RegExp(only).test(listCommands(one).join("; ")))
    .filter((_, at) => at % every === first - 1);
}

function listCases(protection: Protection, length: number): readonly Sequence[] {
  const cases: Sequence[] = [];
  const visit = (one: Sequence, left: number): void => {
    if (!isPossible(one)) return;
    if (left === 0) return void cases.push(one);
    const { before, atCut, onOwner, onStandby } = one;
    if (onOwner.length + onStandby.length === 0) {
      for (const next of atCut.length === 0 ? listAfter(protection.before, before) : []) {
        visit({ ...one, before: [...before, next] }, left - 1);
      }
      for (const next of atCut.length === 0 ? MOVES : listAfter(AMID_MOVE, atCut)) {
        visit({ ...one, atCut: [...atCut, next] }, left - 1);
      }
    }
    for (const next of onStandby.length === 0 ? protection.onOwner : []) {
      visit({ ...one, onOwner: [...onOwner, next] }, left - 1);
    }
    for (const next of protection.onStandby) {
      visit({ ...one, onStandby: [...onStandby, next] }, left - 1);
    }
  };
  visit({ protection, before: [], atCut: [], onOwner: [], onStandby: [] }, length);
  return cases;
}

/** The steps of a list that come after the last chosen one. */
function listAfter(all: readonly Step[], chosen: readonly Step[]): readonly Step[] {
  const last = chosen.at(-1);
  return last === undefined ? all : all.slice(all.indexOf(last) + 1);
}

/** False if a step repeats another, or needs an agent that is gone. */
function isPossible({ before, atCut, onOwner, onStandby }: Sequence): boolean {
  const steps = [...before, ...atCut, ...onOwner];
  const subjects = [...steps, ...onStandby].map((one) => one.subject ?? one);
  if (new Set(subjects).size < subjects.length) return false;
  // Nothing moves without both agents, or in maintenance.
  const barsMove = (one: Step) => one.ends !== undefined || UNMANAGING.includes(one);
  if (atCut.length > 0 && before.some(barsMove)) return false;
  return steps.every(({ needs }, at) =>
    steps.slice(0, at).every(({ ends }) => ends === undefined || ends !== needs),
  );
}

function listCommands(one: CutCase): readonly string[] {
  const { protection, timing, before, atCut, onOwner, onStandby } = one;
  const spaced = (steps: readonly Step[]) =>
    steps.flatMap(({ commands }) => [...commands, `run ${timing.tokenMs + NOTICE_MS} ms`]);
  const undone = before.flatMap(({ undo }) => undo ?? []);
  const isAsked = (command: string) => command.startsWith("ask");
  const last = [...undone.filter(isAsked).map((one) => step(one)), ...onStandby];
  return [
    `cluster of token ${timing.tokenMs} ms, supervised, ${protection.cluster}`,
    ...[
      "start a",
      "start b",
      "run 1 s",
      `ask a: property witness-fast-takeover is ${timing.isFast}`,
    ],
    ...["create protected warm on a", `run ${SET_UP_MS - 1000} ms`],
    ...spaced(before),
    // Promises take two token timeouts.
    ...(before.length > 0 ? [`run ${timing.tokenMs} ms`] : []),
    ...atCut.flatMap(({ commands }, at) => (at === 0 ? commands : [...commands, "run 4 ms"])),
    ...spaced([step("partition", ...undone.filter((one) => !isAsked(one)))]),
    ...spaced(onOwner),
    ...(last.length > 0 ? [`run ${protection.bootsMs} ms`] : []),
    ...spaced(last),
  ];
}

/** The sequences of a part that give two owners, as scenarios. */
export function searchCuts(order: CutOrder): readonly string[] {
  return listCutCases(order)
    .slice(order.from, order.to)
    .flatMap((one) => {
      const commands = listCommands(one);
      // The longest waits are a lease and a node's turn at its start.
      const decidesMs = one.protection.decidesMs + 4 * Math.max(0, one.timing.tokenMs - 1000);
      const problem = findSecondOwner(commands, decidesMs);
      if (problem === null) return [];
      const lines = [...commands, `run ${decidesMs} ms`].map((command) => `> ${command}\n`);
      return `# ${problem}\n${lines.join("")}`;
    });
}

function findSecondOwner([cluster = "", ...commands]: readonly string[], decidesMs: number) {
  const sim = begin(cluster, null);
  const [a, b] = sim.hosts;
  let singleAtMs = 0;
  let isDouble = false;
  const overlapMaxMs = findOverlapMaxMs(commands);
  replaceJudges(sim, () => {
    if (!isDouble) singleAtMs = sim.timeline.nowMs;
    if (sim.timeline.nowMs - singleAtMs > overlapMaxMs) throw new Error("two owners");
    isDouble = a.active.has("ip") && b.active.has("ip");
  });
  try {
    for (const command of commands) {
      perform(sim, command);
      if (sim.timeline.nowMs === SET_UP_MS && !a.active.has("ip"))
        throw new Error("no first owner");
    }
    sim.runMs(decidesMs);
    return null;
  } catch (error) {
    return `${messageOf(error).split("\n", 1).join()}, at ${sim.timeline.nowMs} ms`;
  }
}

/** The limits of split-brain-and-outages.md that apply although no step lies. */
function findOverlapMaxMs(commands: readonly string[]): number {
  if (commands.includes(MOVE)) return HANDOVER_MAX_MS;
  return commands.includes(IP_HANGS) && commands.includes(PAUSE) ? REMOVAL_MAX_MS : OVERLAP_MAX_MS;
}

/** The judges of seeds have excuses. */
function replaceJudges(sim: Simulation, afterEvent: () => void): void {
  const { checks, doubles, handovers, unattended, availability, meetings, owners, service } = sim;
  const judges = [checks, doubles, handovers, unattended, availability, meetings, owners, service];
  for (const judge of judges) {
    for (const name of Object.getOwnPropertyNames(Object.getPrototypeOf(judge))) {
      if (/^note|^afterEvent$/.test(name)) Reflect.set(judge, name, () => {});
    }
  }
  doubles.afterEvent = afterEvent;
}
