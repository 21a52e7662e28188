// One run from one seed: a cluster that is set up, suffers faults and changes, and must recover.

import { PROFILE_TOKEN_MS, type WitnessConfig } from "../../agent/core/model/index.ts";
import { Dice } from "./dice.ts";
import { beginDeepFault, hasDeepFaults } from "./faults/deep-faults.ts";
import { CUT_IN_CUT, FAULTS, type FaultKind, pickFault } from "./faults/faults.ts";
import { beginFenceFault, beginFenceLie } from "./faults/fence-faults.ts";
import { HANDOVER } from "./faults/handover-faults.ts";
import { beginHang, hasHangs } from "./faults/hang-faults.ts";
import {
  CLOCK_JUMP,
  hostHabits,
  PROCESS_FAULTS,
  processFaults,
  TORN_WRITE,
} from "./faults/process-faults.ts";
import { chooseProperties } from "./faults/properties.ts";
import {
  hasCalmStretches,
  hasWatchdogs,
  isBacked,
  isDense,
  isMadeByInit,
  PROTECTIONS,
  type Protection,
  protectionOf,
} from "./faults/protection.ts";
import { networkOf, PROVIDER_FAULT } from "./faults/provider-faults.ts";
import { hasServiceFaults, hasSilentFaults, SERVES_BADLY } from "./faults/service-faults.ts";
import {
  breakActiveHost,
  disturbStandby,
  finishDrains,
  INTERRUPTIONS,
  interruptInSeries,
  LAST_FAULTS,
  loseActiveAgent,
  outwaitRetries,
  PAUSES,
  strikeActiveHost,
} from "./faults/single-faults.ts";
import { beginWitnessFault } from "./faults/witness-faults.ts";
import {
  ADDRESSES,
  ask,
  CLONES,
  FENCE_DEVICE,
  FIRST_CHANGES,
  freeRequests,
  hasAddresses,
  hasClones,
  hasHandovers,
  hasMany,
  LAYOUTS,
  type Layout,
  MANY,
  OPERATION_TIMEOUT_MS,
  PAIR,
  randomRequest,
  repairRequests,
  WARM,
  WATCHDOG_CHANGES,
} from "./faults/workload.ts";
import type { Handovers } from "./judge/handovers.ts";
import { outageMaxMs, PROMISE_TIMEOUT_MS } from "./judge/limits.ts";
import type { TwoOwners } from "./judge/owners.ts";
import { explainUnstable } from "./judge/stability.ts";
import type { RuleCounts } from "./judge/tally.ts";
import { Violation } from "./judge/violation.ts";
import { Simulation, TWO_NODE } from "./simulation.ts";
import { isRecorded, withPassword } from "./world/agent-recordings.ts";
import { onPath, simulatePath } from "./world/client-path.ts";
import { type Network, otherSide, type Side } from "./world/network.ts";

/** After the last fault all is stable within this and the longest operation. */
export const LIVENESS_MS = 60_000;
/** Stable means: nothing moves for so long. */
const STABLE_FOR_MS = 15_000;
const SET_UP_MS = 20_000;
const CALM_MARGIN_MS = 5000;

/** How close together faults and requests are; of each list one is picked. */
interface Pace {
  readonly forMinutes: readonly [number, number];
  readonly gapsMs: readonly [number, ...number[]];
  readonly adminGapsMs: readonly [number, ...number[]];
  /** Of faults with dice of their own. */
  readonly ownGapsMs: readonly [number, ...number[]];
}

const SPARSE: Pace = {
  forMinutes: [20, 60],
  gapsMs: [5000, 60_000, 120_000, 300_000, 600_000],
  adminGapsMs: [20_000, 120_000, 600_000],
  ownGapsMs: [20_000, 120_000, 300_000],
};
const DENSE: Pace = {
  forMinutes: [10, 20],
  gapsMs: [3000, 10_000, 30_000, 60_000],
  adminGapsMs: [20_000, 60_000, 300_000],
  ownGapsMs: [10_000, 30_000, 90_000],
};

const FOCUSED: Pace = { ...DENSE, gapsMs: [5000, 15_000], adminGapsMs: [60_000] };

const DEEP_CHECK: FaultKind = { name: "deep-check", weight: 0, begin: beginDeepFault };
const SERVER_HANG: FaultKind = { name: "server-hang", weight: 0, begin: beginHang };

/** The kinds of faults that can be made to happen often. */
export const FOCUSES: readonly FaultKind[] = [
  ...FAULTS,
  ...PROCESS_FAULTS,
  HANDOVER,
  SERVES_BADLY,
  CUT_IN_CUT,
];

/** The names of all kinds of faults, those with dice of their own included. */
export const FAULT_NAMES: readonly string[] = [
  ...new Set(
    [
      ...FOCUSES,
      DEEP_CHECK,
      SERVER_HANG,
      CLOCK_JUMP,
      TORN_WRITE,
      PROVIDER_FAULT,
      ...PROTECTIONS.flatMap(protectionFaults),
    ].map(({ name }) => name),
  ),
];

/** What makes a run besides its seed; null: from the seed. */
export interface RunSettings {
  readonly seed: number;
  readonly tokenTimeoutMs: number | null;
  /** A kind of fault that happens more often than all others; left out or null: none does. */
  readonly focus?: string | null;
  readonly onLine: ((line: string) => void) | null;
}

/** What a run did. A run that breaks a check throws a `RunFailure` instead. */
export interface RunResult {
  readonly seed: number;
  readonly hash: string;
  readonly virtualMs: number;
  readonly events: number;
  readonly checks: number;
  readonly rules: RuleCounts;
  readonly requests: number;
  readonly faults: Readonly<Record<string, number>>;
  /** What happened to single packets. */
  readonly packets: Network["packets"];
  readonly handovers: Handovers["counts"];
  readonly layout: string;
  readonly protection: Protection;
  readonly twoOwners: TwoOwners;
  readonly outagesMs: readonly number[];
}

/** A broken check with all that is needed to see it again. */
export class RunFailure extends Error {
  override readonly name = "RunFailure";
}

/** Runs a seed to its end. */
export function runSeed(settings: RunSettings): RunResult {
  const run = new RandomRun(settings);
  try {
    return run.run();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const { seed, tokenTimeoutMs, focus = null } = settings;
    const token = tokenTimeoutMs === null ? "" : ` --token ${tokenTimeoutMs}`;
    const often = focus === null ? "" : ` --focus ${focus}`;
    const where = error instanceof Violation ? "" : `\n${error.stack ?? ""}`;
    const text = [
      `seed ${seed}, at ${run.sim.timeline.nowMs} ms: ${error.name}: ${error.message}${where}`,
      ...run.sim.trace.last().map((line) => `  ${line}`),
      `repeat with: npm run sim -- --seed ${seed}${token}${often} --trace`,
    ].join("\n");
    throw new RunFailure(text, { cause: error });
  }
}

class RandomRun {
  readonly sim: Simulation;
  readonly #settings: RunSettings;
  readonly #dice: Dice;
  readonly #layout: Layout;
  readonly #protection: Protection;
  readonly #pace: Pace;
  readonly #focusKind: FaultKind | null;
  readonly #ends = new Set<() => void>();
  readonly #faults: Record<string, number> = {};
  #requests = 0;
  #isOver = false;
  #calm = { fromMs: 0, untilMs: 0 };

  constructor(settings: RunSettings) {
    this.#settings = settings;
    this.#dice = new Dice(settings.seed, "run");
    this.#protection = protectionOf(settings.seed);
    this.#focusKind = FOCUSES.find(({ name }) => name === settings.focus) ?? null;
    const pace = isDense(settings.seed) ? DENSE : SPARSE;
    this.#pace = this.#focusKind === null ? pace : FOCUSED;
    this.#layout = layoutOf(settings, this.#dice.pick(LAYOUTS));
    this.sim = makeSimulation(settings, this.#dice);
    if (this.#focusKind === null) this.sim.network.path = simulatePath(networkOf(settings.seed));
  }

  run(): RunResult {
    const { sim } = this;
    const { seed } = this.#settings;
    const isFresh = isMadeByInit(seed) && this.#focusKind === null;
    sim.startNode(0);
    // The scheduler prefers the first node, so this is the host of `init` after a planned move.
    if (isFresh) sim.initNode(1);
    else sim.startNode(1);
    sim.runUntil(SET_UP_MS, () => false);
    this.#setUp();
    sim.runMs(SET_UP_MS);
    if (isFresh) disturbStandby(sim, new Dice(seed, "new standby"));
    const faultyMs =
      this.#dice.between(...this.#pace.forMinutes) * (this.#layout === MANY ? 10_000 : 60_000);
    if (this.#focusKind === SERVES_BADLY) this.#planJudged(faultyMs);
    else this.#planAll(faultyMs);
    sim.runMs(faultyMs);
    this.#endFaults();
    this.#awaitStable("after the last fault", false);
    this.#repair();
    this.#awaitStable("after the repair", true);
    if (this.#focusKind === null) {
      sim.outageRecord.begin();
      disturbStandby(sim, new Dice(seed, "standby"));
      this.#awaitStable("after the standby was disturbed", false);
      sim.outageRecord.judge();
      this.#strikeRepairedPair();
      if (sim.tokenTimeoutMs === PROFILE_TOKEN_MS.guest) this.#interruptRepairedPair();
    }
    for (const { agent } of sim.hosts) agent?.end();
    return this.#result();
  }

  /** Any pair loses nothing in pauses of up to 1.5 s. One that can take over early bears 2.5 s. */
  #interruptRepairedPair(): void {
    const { sim } = this;
    if (!sim.network.path.hasArp) return;
    const dice = new Dice(this.#settings.seed, "interruption");
    const isPlain = this.#protection === "nothing" && sim.config.watchdog === undefined;
    const hasShortDrain = sim.hosts[0].disk.content.cib?.properties["drain-timeout"] !== undefined;
    const mostMs = this.#layout === WARM && isPlain && !hasShortDrain ? 2500 : 1500;
    outwaitRetries(sim);
    // A drain from before might reach its limit.
    finishDrains(sim);
    interruptInSeries(sim, dice, { kinds: [...PAUSES, INTERRUPTIONS["switch port"]], mostMs });
    this.#awaitStable("after short pauses", false);
  }

  /** Hosts serve badly, and nothing else happens. */
  #planJudged(faultyMs: number): void {
    this.sim.service.begin();
    if (hasSilentFaults(this.sim.seed)) this.sim.rating.beginWithChanceFaults();
    breakActiveHost(this.sim, new Dice(this.#settings.seed, "single faults"));
    this.#planOwn(SERVES_BADLY, faultyMs);
    this.sim.timeline.after(faultyMs, () => this.sim.service.end());
  }

  #planAll(faultyMs: number): void {
    const { seed } = this.#settings;
    loseActiveAgent(this.sim, new Dice(seed, "single faults"));
    this.#plan(faultyMs);
    if (hasServiceFaults(seed)) this.#planOwn(SERVES_BADLY, faultyMs);
    if (hasDeepFaults(seed)) this.#planOwn(DEEP_CHECK, faultyMs);
    if (this.#layout === WARM) this.#planOwn(HANDOVER, faultyMs);
    if (this.sim.network.path.name === "api") this.#planOwn(PROVIDER_FAULT, faultyMs);
    if (hasHangs(seed)) this.#planOwn(SERVER_HANG, faultyMs);
    if (isRecorded(seed)) this.#planPasswords(faultyMs);
    for (const kind of processFaults(seed)) this.#planOwn(kind, faultyMs);
    const more = isDense(seed)
      ? [CLOCK_JUMP, TORN_WRITE, ...(seed % 2 === 1 ? [CUT_IN_CUT] : [])]
      : [];
    const behind = isBacked(seed) ? protectionFaults("witness") : [];
    for (const kind of [...protectionFaults(this.#protection), ...behind, ...more]) {
      this.#planOwn(kind, faultyMs);
    }
  }

  #setUp(): void {
    const { seed } = this.#settings;
    const isFenced = this.#protection === "fencing" || this.#protection === "lying device";
    this.sim.fenceDevice.isInForce = isFenced;
    const without = hasWatchdogs(seed) ? WATCHDOG_CHANGES : FIRST_CHANGES;
    const first = isFenced ? [FENCE_DEVICE] : without;
    const needsMoves = hasServiceFaults(seed) || this.#focusKind === SERVES_BADLY;
    const values = chooseProperties(seed, needsMoves);
    const isChanged = Object.keys(values).length > 0;
    if (isChanged) this.sim.write("world", `the properties are ${JSON.stringify(values)}`);
    const changes = [
      ...first,
      ...(isChanged ? [{ kind: "setProperties", values } as const] : []),
      ...this.#layout.changes.map((change) => onPath(change, this.sim.network.path)),
    ].map((change) => {
      return isRecorded(seed) ? withPassword(change, 0) : change;
    });
    const request = { kind: "apply", changes, isDryRun: false, by: "setup", atWallMs: 0 } as const;
    ask(this.sim, this.#side(), request);
  }

  /** Faults and requests at random moments, far apart in some runs and close in others. */
  #plan(forMs: number): void {
    const gapMs = this.#dice.pick(this.#pace.gapsMs);
    for (let atMs = gapMs; atMs < forMs; atMs += this.#dice.between(1, 2 * gapMs)) {
      this.#later(atMs, () => {
        if (!this.#isOver) this.#inject(this.#focus ?? pickFault(this.#dice), this.#dice);
      });
    }
    const adminGapMs = this.#dice.pick(this.#pace.adminGapsMs);
    for (let atMs = adminGapMs; atMs < forMs; atMs += this.#dice.between(1, 2 * adminGapMs)) {
      this.#later(atMs, () => this.#administer());
    }
  }

  /** Three of four times the kind that is to happen often; null leaves the choice to the dice. */
  get #focus(): FaultKind | null {
    return this.#focusKind !== null && this.#dice.happens(750) ? this.#focusKind : null;
  }

  /** Faults of one kind that have dice of their own. */
  #planOwn(kind: FaultKind, forMs: number): void {
    const dice = new Dice(this.#settings.seed, kind.name);
    const gapMs = dice.pick(this.#pace.ownGapsMs);
    for (let atMs = gapMs; atMs < forMs; atMs += dice.between(1, 2 * gapMs)) {
      this.#later(atMs, () => {
        if (!this.#isOver) this.#inject(kind, dice);
      });
    }
  }

  /** Somebody sets other passwords: what runs with them is restarted. */
  #planPasswords(forMs: number): void {
    const dice = new Dice(this.#settings.seed, "passwords");
    for (let atMs = 1; atMs < forMs; atMs += dice.between(60_000, 900_000)) {
      const id = dice.pick(this.#layout.resources);
      const change = {
        kind: "updateResource",
        id,
        parameters: {},
        meta: {},
        operations: [],
      } as const;
      const changes = [withPassword(change, dice.below(100))];
      const request = {
        kind: "apply",
        changes,
        isDryRun: false,
        by: "admin",
        atWallMs: 0,
      } as const;
      this.#later(atMs, () => {
        if (!this.#isOver) ask(this.sim, this.#side(), request);
      });
    }
  }

  #inject(kind: FaultKind, dice: Dice): void {
    const { sim } = this;
    const lasting = kind.begin({ sim, dice, resources: this.#layout.resources });
    if (lasting === null) return;
    this.#faults[kind.name] = (this.#faults[kind.name] ?? 0) + 1;
    const end = (): void => {
      if (this.#ends.delete(end)) lasting.end();
    };
    this.#ends.add(end);
    this.#later(lasting.forMs, end);
    if (hasCalmStretches(this.#settings.seed)) this.#mayBeginCalm(dice);
  }

  /** Faults stay as they are for longer than an outage may last, so that one can fail the rule. */
  #mayBeginCalm(dice: Dice): void {
    const { nowMs } = this.sim.timeline;
    const forMs = outageMaxMs(this.sim) + PROMISE_TIMEOUT_MS + CALM_MARGIN_MS;
    if (nowMs < this.#calm.untilMs + forMs) return;
    const fromMs = nowMs + dice.below(CALM_MARGIN_MS);
    this.#calm = { fromMs, untilMs: fromMs + forMs };
  }

  /** Plans a fault, a repair or a request. One that falls into a calm stretch comes after it. */
  #later(ms: number, act: () => void): void {
    const { timeline } = this.sim;
    timeline.after(ms, () => {
      const { fromMs, untilMs } = this.#calm;
      const isCalm = timeline.nowMs >= fromMs && timeline.nowMs < untilMs;
      if (isCalm) this.#later(untilMs - fromMs, act);
      else act();
    });
  }

  /** One request, or one on each node at the same moment. */
  #administer(): void {
    if (this.#isOver) return;
    const side = this.#side();
    const sides: readonly Side[] = this.#dice.happens(300) ? [side, otherSide(side)] : [side];
    for (const each of sides) {
      this.#requests += 1;
      ask(this.sim, each, randomRequest(this.#dice, this.#layout.resources, this.#requests));
    }
  }

  #endFaults(): void {
    this.#isOver = true;
    for (const end of [...this.#ends]) end();
    for (const side of [0, 1] as const) {
      const host = this.sim.hosts[side];
      this.sim.boot(side);
      this.sim.resume(side);
      this.sim.unhangAgent(side);
      // A stop that a failed resource holds up is given up.
      if (host.agent !== null && host.agent.state().stopping !== null) this.sim.killAgent(side);
      // An agent that stood still while its heartbeat process died ends only now.
      if (host.agent === null || host.heartbeat === null) this.sim.startNode(side);
    }
    this.sim.write("world", "all faults are over");
  }

  /** A person sets right what failures and changes have left: then everything must run. */
  #repair(): void {
    const side = this.#side();
    for (const request of [...freeRequests(this.#layout.resources), ...repairRequests()]) {
      ask(this.sim, side, request);
    }
  }

  /**
   * Whatever the faults have left behind on either host must not keep it from taking over. So each
   * comes twice: after a failover the second one hits the other host.
   */
  #strikeRepairedPair(): void {
    for (const [name, strike] of Object.entries(LAST_FAULTS)) {
      for (const which of ["first", "second"]) {
        outwaitRetries(this.sim);
        strikeActiveHost(this.sim, strike);
        // Only a crash is sure to leave no failure that counts towards a threshold.
        this.#awaitStable(`after the ${which} ${name} of the repaired pair`, name === "crash");
        this.sim.outageRecord.judge();
      }
    }
  }

  #awaitStable(when: string, runsAll: boolean): void {
    const { sim } = this;
    const explain = (): string | null => {
      return explainUnstable(sim, runsAll ? this.#layout.resources : []);
    };
    // A fencing that hangs already is the longest operation: `stonith-timeout` is its promise.
    const hangsForMs = sim.fenceDevice.hangsUntilMs - sim.timeline.nowMs;
    const limitMs = LIVENESS_MS + Math.max(OPERATION_TIMEOUT_MS, hangsForMs);
    const endMs = sim.timeline.nowMs + limitMs;
    let sinceMs: number | null = null;
    while (sim.timeline.nowMs < endMs) {
      this.#closeAwaitedConnections();
      sim.runMs(1000);
      // A stop that somebody asked for before may come to its end only now.
      for (const side of [0, 1] as const) if (sim.isNodeStopped(side)) sim.startNode(side);
      if (explain() !== null) sinceMs = null;
      else sinceMs ??= sim.timeline.nowMs;
      if (sinceMs !== null && sim.timeline.nowMs - sinceMs >= STABLE_FOR_MS) return;
    }
    const why = explain() ?? "it does not stay stable";
    throw new Violation(`not stable within ${limitMs} ms ${when}: ${why}`, sim.timeline.nowMs);
  }

  /**
   * A server that is to stop waits for its drain, which may last 15 minutes. Simulated clients stay
   * for ever, so here they finish, and then the stop has to follow in time.
   */
  #closeAwaitedConnections(): void {
    const { hosts } = this.sim;
    const actions = hosts.flatMap(({ agent }) => agent?.state().plan?.actions ?? []);
    for (const { name, drains } of hosts) {
      const isToStop = actions.some(
        ({ node, task }) =>
          node === name && task.kind === "operation" && task.order.operation === "stop",
      );
      drains.connections = isToStop && drains.draining.size > 0 ? 0 : 1;
    }
  }

  #side(): Side {
    return this.#dice.below(2) === 0 ? 0 : 1;
  }

  #result(): RunResult {
    const { sim } = this;
    return {
      seed: this.#settings.seed,
      hash: sim.trace.digest(),
      virtualMs: sim.timeline.nowMs,
      events: sim.timeline.eventCount,
      checks: sim.checks.count,
      rules: sim.tally.counts,
      requests: this.#requests,
      faults: this.#faults,
      packets: sim.network.packets,
      handovers: sim.handovers.counts,
      layout: this.#layout.name,
      protection: this.#protection,
      twoOwners: sim.owners.two,
      outagesMs: sim.owners.outagesMs,
    };
  }
}

function layoutOf({ seed, focus }: RunSettings, picked: Layout): Layout {
  if (hasHandovers(seed) || focus === HANDOVER.name) return WARM;
  if (focus === SERVES_BADLY.name) return seed % 3 === 1 ? WARM : PAIR;
  if (hasMany(seed)) return MANY;
  if (hasClones(seed)) return CLONES;
  return hasAddresses(seed) ? ADDRESSES : picked;
}

function makeSimulation(settings: RunSettings, dice: Dice): Simulation {
  const { seed, onLine } = settings;
  const drawn = dice.pick([200, 1000, 1000, 1000, 5000]);
  // The profile `guest`. The seeds of the host tier, which come before these, keep their timing.
  const picked = drawn === 1000 && seed > 10_021 && seed % 13 < 4 ? 2100 : drawn;
  const aloneAfterMs = (settings.tokenTimeoutMs ?? picked) === 2100 ? 4100 : 5000;
  const waitsForAll = dice.happens(250);
  return new Simulation({
    seed,
    tokenTimeoutMs: settings.tokenTimeoutMs ?? picked,
    isSupervised: dice.happens(500),
    isRecorded: isRecorded(seed),
    witness: isBacked(seed) ? "etcd" : witnessOf(protectionOf(seed)),
    hasWatchdogs: hasWatchdogs(seed),
    quorum: { ...TWO_NODE, waitsForAll, aloneAfterMs: waitsForAll ? null : aloneAfterMs },
    habits: hostHabits(seed),
    onLine,
  });
}

function witnessOf(protection: Protection): WitnessConfig["model"] | null {
  if (protection === "witness") return "etcd";
  return protection === "gateway" ? "gateway" : null;
}

/** What can go wrong with a protection. */
function protectionFaults(protection: Protection): readonly FaultKind[] {
  const witness: FaultKind = { name: "witness", weight: 0, begin: beginWitnessFault };
  const kinds: Readonly<Record<Protection, readonly FaultKind[]>> = {
    nothing: [],
    fencing: [{ name: "fence-device", weight: 0, begin: beginFenceFault }],
    "lying device": [{ name: "fence-device", weight: 0, begin: beginFenceLie }],
    witness: [witness],
    gateway: [witness],
  };
  return kinds[protection];
}
