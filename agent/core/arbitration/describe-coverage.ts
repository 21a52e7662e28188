/**
 * Builds the table that shows an operator, for each kind of failure, how the cluster handles it
 * with the current settings, and the worst outcome. test/sim/coverage.host.test.ts checks every row
 * against the simulator.
 */
import {
  type Coverage,
  HELD_FOR_AGENT_MAX_MS,
  HOST_CRASH,
  leaseEndMaxMs,
  leaseLifetimeSec,
  type NodeName,
  SEVERAL_FAILURES,
  TOKENS_PER_TIMEOUT,
  TWO_OWNERS_MAX_MS,
  WITHOUT_END_MS,
} from "../model/index.ts";
import {
  HELD_PROBE_GAP_MS,
  headStartMs,
  probeWaitMs,
  SILENT_PROBES_NEEDED,
} from "./probe-timing.ts";

/** The settings, and the health of fencing and the witness, from which the table is computed. */
export interface CoverageFacts {
  readonly tokenTimeoutMs: number;
  /** True if a lost node is fenced before any of its resources starts elsewhere. */
  readonly isFenced: boolean;
  /** Nodes for which no fence device works, so that their resources would never be taken over. */
  readonly unfenceable?: readonly NodeName[];
  /** True if each node has a second fencing level, which is tried when the first one fails. */
  readonly hasSpareLevels?: boolean;
  /** Time that is lost on a dead first fencing level before the next level is tried. */
  readonly earlyLevelMs?: number;
  /** Resources that must never run twice, so that no witness can stand in for fencing. */
  readonly stateful?: readonly string[];
  /**
   * Time after which a node that starts alone stops waiting for its peer; null if it never does.
   */
  readonly aloneAfterMs: number | null;
  /** Null if no witness is configured. */
  readonly witness: {
    /** Longest wait for the witness's consent to take over from a lost peer. */
    readonly takeoverMaxMs: number;
    /** Longest wait for the witness's consent if the peer has not been heard since the start. */
    readonly startsAfterMs: number;
    /** True for etcd. A gateway keeps no records, so both nodes may serve if both reach it. */
    readonly keepsRecords: boolean;
    /** True if the witness does not answer this node at the moment. */
    readonly isSilent?: boolean;
    /** True if the standby has promised not to take over, so the owner needs no witness lease. */
    readonly isPromised?: boolean;
    /** True if etcd has no record of the peer, which forbids a takeover. */
    readonly lacksRecord?: boolean;
    /**
     * Present if the witness decides when fencing fails: the longest wait for a takeover in that
     * case, and how much of that wait the fence device gets.
     */
    readonly behindFencing?: { readonly takeoverMaxMs: number; readonly deviceMs: number };
  } | null;
  /**
   * Time that a takeover waits for a lost node's watchdog. It is `WITHOUT_END_MS` if a watchdog
   * does not work, and null if watchdogs are not used.
   */
  readonly resetWaitMs: number | null;
  /**
   * Present if there is a second heartbeat link, so that heartbeats go on when the service network
   * is dead. `isWatched` is true if the service watch may then move the service, and both hosts
   * have a gateway to probe.
   */
  readonly secondLink?: { readonly isWatched: boolean };
  /** Time after which the standby's promise not to take over expires; null if it never does. */
  readonly promiseTimeoutMs?: number | null;
  /** True if ARP or NDP cannot show whether the other host holds an address. */
  readonly lacksArp?: boolean;
  /** True if an address is on `lo`, and nothing watches the link by which clients reach it. */
  readonly hasAddressOnLo?: boolean;
  /** True if a provider's resource agent moves the address, and no address expires by itself. */
  readonly lacksLease?: boolean;
  /** Time that the network needs after a takeover until it sends clients to the new owner. */
  readonly settleMs?: number;
  /** True if another machine answers ARP for an address, so that the address is never silent. */
  readonly isOwnerHidden?: boolean;
  /** True if a host lacks `nft`, which it needs to hear that the other host holds an address. */
  readonly lacksNft?: boolean;
}

type WitnessFacts = NonNullable<CoverageFacts["witness"]>;

/** Time that an agent is given to start its heartbeat process and to probe its resources. */
const SURVEY_MS = 1000;

/** Time for which a hanging agent keeps its addresses, unless two token timeouts are longer. */
const HANG_NOTICED_MS = 2500;

/** Time that the service watch needs to probe, to decide, and to hand the service over. */
const WATCH_MOVES_MS = 5000;

/** Returns one row for each kind of failure, the likeliest first. */
export function describeCoverage(facts: CoverageFacts): readonly Coverage[] {
  const losses = describeLosses(facts).map((one) => byEvidence(one, facts));
  const rows = [
    ...bySecondLink(losses, facts),
    ...describeLateReset(facts),
    ...describePromiseEnd(facts),
    describeSeveral(facts),
  ];
  const { settleMs = 0 } = facts;
  return rows.map((one) =>
    one.outageMs > 0 ? { ...one, outageMs: one.outageMs + settleMs } : one,
  );
}

/** Adjusts a row for networks on which probes cannot show whether the peer holds an address. */
function byEvidence(one: Coverage, facts: CoverageFacts): Coverage {
  if (facts.isOwnerHidden === true && one.outageMs > 0) {
    return outageWithout("a network without proxy ARP for the address", one);
  }
  return facts.lacksArp === true ? withoutArp(one, facts) : one;
}

/** Adjusts a row for hosts that cannot probe each other's addresses by ARP or NDP. */
function withoutArp(one: Coverage, facts: CoverageFacts): Coverage {
  const { hasAddressOnLo, lacksLease, isFenced } = facts;
  const { failure } = one;
  // A host whose address is on `lo` does not notice that the link to its clients is down.
  if (failure === LINK_DOWN && hasAddressOnLo === true) {
    return twoOwnersWithout("an address on that link", one);
  }
  if (isFenced) {
    if (failure !== HEARTBEAT_CUT) return one;
    // Without ARP, a cut of the heartbeat path looks the same as a cut of all paths.
    const cut = describeLosses(facts).find((row) => row.failure === FULL_CUT);
    return { ...one, ...cut, failure };
  }
  if (lacksLease === true && NEEDS_LEASE.has(failure)) {
    return twoOwnersWithout("an IPaddr2 for the address, or fencing", one);
  }
  return hasArbiter(facts) ? one : byPingAlone(one);
}

function hasArbiter({ isFenced, witness }: CoverageFacts): boolean {
  return isFenced || witness?.keepsRecords === true;
}

/**
 * Adjusts a row for a pair whose only evidence is a ping to the peer's host. A firewall may drop
 * the ping, and a host answers it even if its agent has crashed.
 */
function byPingAlone(one: Coverage): Coverage {
  const arbiter = "fencing or an etcd witness, because ARP cannot be used";
  if (one.failure === HOST_CRASH && one.isCovered)
    return { ...one, by: "failover when it stops answering pings" };
  if (one.failure === AGENT_CRASH) return outageWithout(arbiter, one);
  const isOpen = [HEARTBEAT_CUT, LINK_DOWN, FULL_CUT].includes(one.failure);
  return isOpen ? twoOwnersWithout(arbiter, one) : one;
}

/**
 * Adjusts the table for a second heartbeat link. No node is lost while heartbeats pass on that
 * link, so only the service watch can move the service away from a dead service network.
 */
function bySecondLink(
  all: readonly Coverage[],
  { secondLink }: CoverageFacts,
): readonly Coverage[] {
  if (secondLink === undefined) return all;
  const describe = (failure: string): Coverage => {
    const watched = covered(failure, "the service watch moves it", { outageMs: WATCH_MOVES_MS });
    const open = outageWithout("service-watch=move and a gateway, or ocf:pacemaker:ping", watched);
    return secondLink.isWatched ? watched : open;
  };
  const rows = all.map((one) => (one.failure === LINK_DOWN ? describe(LINK_DOWN) : one));
  return [...rows, describe("service network dead, heartbeat alive")];
}

/**
 * Adds the row for a watchdog that fires too late. Without etcd, the standby counts its wait from
 * the network cut, but the owner's watchdog counts from the later failure of its agent.
 */
function describeLateReset(facts: CoverageFacts): readonly Coverage[] {
  if (facts.resetWaitMs === null || hasArbiter(facts)) return [];
  const row = covered("agent fails on a host that is cut off", "", { outageMs: facts.resetWaitMs });
  return [twoOwnersWithout("an etcd witness, or the watchdog may fire after the takeover", row)];
}

/**
 * Adds the row for `witness-promise-timeout`. It allows a failover while the witness is down, but
 * an owner that is only cut off then looks like a dead one.
 */
function describePromiseEnd({
  witness,
  promiseTimeoutMs = null,
}: CoverageFacts): readonly Coverage[] {
  if (witness === null || promiseTimeoutMs === null) return [];
  const row = covered("owner cut off in a witness outage", "", {});
  return [twoOwnersWithout("fencing, or witness-promise-timeout=0", row)];
}

/** The row for combined failures. The guards end any split brain if they can hear each other. */
function describeSeveral(facts: CoverageFacts): Coverage {
  const { lacksArp, hasAddressOnLo, lacksNft } = facts;
  const by = "one host releases the address as soon as it hears the other";
  const worst = { twoOwnersMs: TWO_OWNERS_MAX_MS, outageMs: WITHOUT_END_MS };
  const row = covered(SEVERAL_FAILURES, by, worst);
  if (hasAddressOnLo === true) return twoOwnersWithout("an address on a link instead of lo", row);
  if (lacksArp === true && !hasArbiter(facts))
    return twoOwnersWithout("fencing or an etcd witness", row);
  return lacksNft === true ? twoOwnersWithout("nft on both hosts", row) : row;
}

/** Marks a row as not covered: split brain can last until the cluster gets `what`. */
function twoOwnersWithout(what: string, one: Coverage): Coverage {
  return { ...one, isCovered: false, by: `needs ${what}`, twoOwnersMs: WITHOUT_END_MS };
}

function describeLosses(facts: CoverageFacts): readonly Coverage[] {
  if (facts.isFenced) return withDevices(facts);
  const { witness, resetWaitMs } = facts;
  const all = witness === null ? withoutFencing(facts) : withWitnessHealth(facts, witness);
  return resetWaitMs === null ? all : all.map((one) => withWatchdogs(one, resetWaitMs));
}

const STUCK = "a resource cannot be stopped";
const PAUSE = "pause of a host";
const LINK_DOWN = "service link of the active host down";
const ONE_WAY = "paths cut in one direction";
const HEARTBEAT_CUT = "heartbeat path cut";
const FULL_CUT = "all paths between the hosts cut";
const AGENT_CRASH = "agent crash";
const WITH_DEVICE = "host dies with its fence device";
const FIRST_WAITS = "the first host to boot waits for the other, counted from its agent's start";

/** Failures that leave the host running, so that its address has to expire by itself. */
const NEEDS_LEASE: ReadonlySet<string> = new Set([AGENT_CRASH, "agent hang", PAUSE]);

/** Failures that end without a takeover, and so do not wait for a watchdog. */
const WITHOUT_TAKEOVER: ReadonlySet<string> = new Set([HEARTBEAT_CUT, FULL_CUT]);

/** Adjusts a row for self-fencing, which delays every takeover by the wait for the watchdog. */
function withWatchdogs(one: Coverage, waitMs: number): Coverage {
  const { failure, outageMs } = one;
  if (failure === FULL_CUT && one.twoOwnersMs === WITHOUT_END_MS) {
    return twoOwnersWithout("an etcd witness, because a cut resets no host", one);
  }
  if (WITHOUT_TAKEOVER.has(failure)) return one;
  if (waitMs === WITHOUT_END_MS) {
    const worst = { twoOwnersMs: one.twoOwnersMs, outageMs: WITHOUT_END_MS };
    return {
      ...covered(failure, "needs a working watchdog on both hosts", worst),
      isCovered: false,
    };
  }
  if (failure === STUCK)
    return covered(STUCK, "its watchdog resets the host", { outageMs: waitMs });
  return outageMs === WITHOUT_END_MS ? one : { ...one, outageMs: outageMs + waitMs };
}

/**
 * The table with fencing. If no device works, a takeover waits forever unless a witness decides.
 */
function withDevices(facts: CoverageFacts): readonly Coverage[] {
  const { unfenceable = [], hasSpareLevels = false } = facts;
  const working = `a fence device that is known to work for ${unfenceable.join(" and ")}`;
  return withFencing(facts).map((one) => {
    const isLastLevel = one.failure === WITH_DEVICE && !hasSpareLevels;
    if (!isLastLevel && unfenceable.length === 0) return one;
    if (!one.waitsForDevice) return withBrokenDevice(one, facts, working);
    const backed = behindFencing(one, facts);
    return backed ?? outageWithout(isLastLevel ? describeFallback(facts) : working, one);
  });
}

/**
 * Adjusts a row without a takeover for a fence device that does not work. A node that obeys a
 * witness has to stop its resources if it can neither reach that witness nor fence its peer.
 */
function withBrokenDevice(one: Coverage, { witness }: CoverageFacts, working: string): Coverage {
  const mustLetGo =
    witness?.behindFencing !== undefined && witness.isSilent === true && !witness.isPromised;
  if (one.outageMs === WITHOUT_END_MS) return one;
  if (mustLetGo) return outageWithout("a witness that answers", one);
  if (one.failure !== FULL_CUT) return one;
  if (witness?.behindFencing === undefined) return outageWithout(working, one);
  return { ...one, by: "the witness picks one host" };
}

function describeFallback({ witness, stateful: [first] = [] }: CoverageFacts): string {
  if (first !== undefined) return `a second level of fencing, because no witness can move ${first}`;
  const isOff = witness?.keepsRecords === true && witness.behindFencing === undefined;
  const other = isOff ? "witness-backs-fencing=true with both nodes updated" : "an etcd witness";
  return `a second level of fencing, or ${other}`;
}

/** The row if fencing fails and the witness decides; null if the witness cannot stand in. */
function behindFencing(one: Coverage, facts: CoverageFacts): Coverage | null {
  const { witness, tokenTimeoutMs } = facts;
  if (witness?.behindFencing === undefined || one.failure === STUCK) return null;
  const lacking = describeLackingWitness(witness);
  if (lacking !== null) return outageWithout(lacking, one);
  const { takeoverMaxMs, deviceMs } = witness.behindFencing;
  const outageMs = Math.max(takeoverMaxMs, one.outageMs + deviceMs);
  // A host whose clock stood still holds its address until it hears of the takeover.
  const twoOwnersMs = one.failure === PAUSE ? tokenGapMs(tokenTimeoutMs) : 0;
  return covered(one.failure, "fencing fails, and the witness decides", { twoOwnersMs, outageMs });
}

/** Says what kind of witness a takeover would need; null if this witness is good enough. */
function describeLackingWitness({ isSilent, lacksRecord }: WitnessFacts): string | null {
  if (isSilent === true) return "a witness that answers";
  return lacksRecord === true ? "a witness with a record of both nodes" : null;
}

/** Marks a row as not covered: the outage can last until the cluster gets `what`. */
function outageWithout(what: string, { failure, twoOwnersMs }: Coverage): Coverage {
  const worst = { twoOwnersMs, outageMs: WITHOUT_END_MS };
  return { ...covered(failure, `needs ${what}`, worst), isCovered: false };
}

/** The table with a witness, adjusted for one that is down or has no record of the peer. */
function withWitnessHealth(facts: CoverageFacts, witness: WitnessFacts): readonly Coverage[] {
  const lacking = describeLackingWitness(witness);
  return withWitness(facts, witness).map((one) => {
    // A missing record only forbids a takeover, so rows without an outage are not affected.
    const isSpared = witness.isSilent !== true && one.outageMs === 0;
    if (witness.isPromised === true && one.isCovered && one.outageMs === 0) {
      return { ...one, by: "the standby has promised not to take over" };
    }
    return lacking === null || isSpared || one.outageMs === WITHOUT_END_MS
      ? one
      : outageWithout(lacking, one);
  });
}

/**
 * The table with a healthy witness. A crash and a network cut look the same, so each takeover waits
 * until the peer has certainly released its addresses.
 */
function withWitness(
  { tokenTimeoutMs, aloneAfterMs }: CoverageFacts,
  { takeoverMaxMs, startsAfterMs, keepsRecords }: WitnessFacts,
): readonly Coverage[] {
  const times = noticeTimes(tokenTimeoutMs);
  const after = (noticedMs: number) => ({ outageMs: Math.max(noticedMs, takeoverMaxMs) });
  const startsMs =
    aloneAfterMs === null
      ? WITHOUT_END_MS
      : Math.max(aloneAfterMs + times.aloneMs, startsAfterMs + tokenTimeoutMs);
  return [
    covered(HOST_CRASH, "failover when its witness lease expires", after(times.crashMs)),
    covered(AGENT_CRASH, "it is restarted, or its address expires", after(times.expiryMs)),
    covered("agent hang", "its address is removed", { outageMs: times.hangMs }),
    covered(PAUSE, "it releases the address when it hears the peer or the witness", {
      twoOwnersMs: tokenGapMs(tokenTimeoutMs),
      ...after(times.expiryMs),
    }),
    covered(HEARTBEAT_CUT, "the witness lets the active node carry on", {}),
    covered(LINK_DOWN, "it releases the address", {
      outageMs: takeoverMaxMs + tokenTimeoutMs,
    }),
    covered(ONE_WAY, "the node that cannot send releases the address", after(times.givesWayMs)),
    keepsRecords
      ? covered(FULL_CUT, "the witness picks one host", {})
      : uncoveredCut("needs fencing or an etcd witness"),
    outageWithout("fencing", covered(STUCK, "", {})),
    covered("power cut of both hosts", FIRST_WAITS, { outageMs: startsMs }),
  ];
}

function withoutFencing({ tokenTimeoutMs, aloneAfterMs }: CoverageFacts): readonly Coverage[] {
  const times = noticeTimes(tokenTimeoutMs);
  const startsMs = aloneAfterMs === null ? WITHOUT_END_MS : aloneAfterMs + times.aloneMs;
  return [
    covered(HOST_CRASH, "failover when its address stops answering ARP", {
      outageMs: times.crashMs,
    }),
    covered(AGENT_CRASH, "it is restarted, or its address expires", { outageMs: times.expiryMs }),
    covered("agent hang", "its address is removed", { outageMs: times.hangMs }),
    covered(PAUSE, "it releases the address at the first heartbeat that it receives", {
      twoOwnersMs: tokenGapMs(tokenTimeoutMs),
      outageMs: times.expiryMs,
    }),
    covered(HEARTBEAT_CUT, "no failover, because the address still answers ARP", {}),
    covered(LINK_DOWN, "it releases the address", { outageMs: times.crashMs }),
    covered(ONE_WAY, "the node that cannot send releases the address", {
      outageMs: times.givesWayMs,
    }),
    uncoveredCut("needs fencing or a witness"),
    outageWithout("fencing", covered(STUCK, "", {})),
    covered("power cut of both hosts", FIRST_WAITS, { outageMs: startsMs }),
  ];
}

function withFencing(facts: CoverageFacts): readonly Coverage[] {
  const { tokenTimeoutMs, hasSpareLevels, earlyLevelMs = 0 } = facts;
  const times = noticeTimes(tokenTimeoutMs);
  const nextLevelMs = times.crashMs + (hasSpareLevels === true ? earlyLevelMs : 0);
  const after = (noticedMs: number) => ({
    outageMs: noticedMs + headStartMs(tokenTimeoutMs),
    waitsForDevice: true,
  });
  const restartMs = Math.ceil(HELD_FOR_AGENT_MAX_MS / tokenTimeoutMs) * tokenTimeoutMs;
  return [
    covered(HOST_CRASH, "it is fenced", after(times.crashMs)),
    covered(WITH_DEVICE, "the next level fences it, if that has power", after(nextLevelMs)),
    covered(AGENT_CRASH, "it is restarted, or its node is fenced", after(restartMs)),
    covered("agent hang", "its node is fenced", after(times.hangMs + tokenTimeoutMs)),
    covered(PAUSE, "it is fenced", after(times.expiryMs)),
    covered(HEARTBEAT_CUT, "no failover, because the address still answers ARP", {}),
    covered(LINK_DOWN, "it is fenced", after(times.crashMs)),
    covered(
      ONE_WAY,
      "the node that cannot send releases the address, and is fenced",
      after(times.givesWayMs),
    ),
    covered(FULL_CUT, "the node that does not serve is fenced", {}),
    covered(STUCK, "its node is fenced once the stop has failed", after(times.crashMs)),
    covered("power cut of both hosts", "the first host to boot waits for the other", {
      outageMs: WITHOUT_END_MS,
    }),
  ];
}

function uncoveredCut(by: string): Coverage {
  const worst = { twoOwnersMs: WITHOUT_END_MS };
  return { ...covered(FULL_CUT, by, worst), isCovered: false };
}

/** Longest times from each kind of failure until a takeover, without fencing or a witness. */
function noticeTimes(tokenTimeoutMs: number) {
  const probeMs = probeWaitMs(tokenTimeoutMs);
  const probesMs = (SILENT_PROBES_NEEDED + 1) * probeMs;
  // An address that has answered since the tokens stopped has to stay silent for longer.
  const silenceMs = Math.max(tokenTimeoutMs, 1000 * leaseLifetimeSec(tokenTimeoutMs));
  const afterAnswerMs = silenceMs + HELD_PROBE_GAP_MS + probesMs;
  return {
    crashMs: tokenTimeoutMs,
    /** The host is still running, so its address stays until its lifetime in the kernel ends. */
    expiryMs: leaseEndMaxMs(tokenTimeoutMs) + afterAnswerMs,
    hangMs: Math.max(HANG_NOTICED_MS, 2 * tokenTimeoutMs) + probeMs,
    givesWayMs: tokenTimeoutMs,
    /** Of two nodes that start alone, the one with the higher id waits two token timeouts. */
    aloneMs: SURVEY_MS + 2 * tokenTimeoutMs + probesMs,
  };
}

function tokenGapMs(tokenTimeoutMs: number): number {
  return Math.ceil(tokenTimeoutMs / TOKENS_PER_TIMEOUT.calm);
}

function covered(failure: string, by: string, worst: Partial<Coverage>): Coverage {
  const none = { twoOwnersMs: 0, outageMs: 0, waitsForDevice: false };
  return { failure, isCovered: true, by, ...none, ...worst };
}
