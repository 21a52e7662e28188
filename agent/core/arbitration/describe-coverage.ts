/**
 * Describes what is done about each kind of failure with the settings in force, and the worst
 * outcome.
 */
import {
  type Coverage,
  HOST_CRASH,
  leaseEndMaxMs,
  type NodeName,
  TOKENS_PER_TIMEOUT,
  WITHOUT_END_MS,
} from "../model/index.ts";

export interface CoverageFacts {
  readonly tokenTimeoutMs: number;
  /** True when a lost node is fenced before any of its resources starts elsewhere. */
  readonly isFenced: boolean;
  /**
   * Nodes for which no fence device works: their resources would never be taken over. Absent: none.
   */
  readonly unfenceable?: readonly NodeName[];
  /**
   * Time after which a node that starts alone goes on without its peer, in milliseconds; null:
   * never.
   */
  readonly aloneAfterMs: number | null;
  /** Longest waits with a witness: for a lost node, and for one never heard; null: no witness. */
  readonly witness: {
    readonly takeoverMaxMs: number;
    readonly startsAfterMs: number;
    /** False: both nodes may serve where both reach it. */
    readonly keepsRecords: boolean;
    /** It does not answer this node now. Absent: it does. */
    readonly isSilent?: boolean;
  } | null;
  /**
   * Time that a lost node has to be reset by its watchdog, in milliseconds; -1: without end,
   * because one does not work; null: watchdogs are not used.
   */
  readonly resetWaitMs: number | null;
  /**
   * With a second heartbeat link, tokens do not show that the service network is dead. `isWatched`:
   * the service watch may move, and both hosts have a gateway to ask. Absent: one link.
   */
  readonly secondLink?: { readonly isWatched: boolean };
}

/** Time for which a hanging agent keeps its addresses, unless two token timeouts are longer. */
const HANG_NOTICED_MS = 2500;

/** Time for the next question of the service watch, its verdict, and the handover. */
const WATCH_MOVES_MS = 5000;

/** One entry for each kind of failure, the likeliest first. */
export function describeCoverage(facts: CoverageFacts): readonly Coverage[] {
  const { secondLink } = facts;
  if (secondLink === undefined) return describeLosses(facts);
  const failure = "service network dead, heartbeat alive";
  const watched = covered(failure, "the service watch moves it", { outageMs: WATCH_MOVES_MS });
  const open = openWithout("service-watch=move and a gateway, or ocf:pacemaker:ping,", watched);
  return [...describeLosses(facts), secondLink.isWatched ? watched : open];
}

function describeLosses(facts: CoverageFacts): readonly Coverage[] {
  const { unfenceable = [] } = facts;
  if (facts.isFenced) return withFencing(facts).map((one) => withDevices(one, unfenceable));
  const { witness, resetWaitMs } = facts;
  const all = witness === null ? withoutFencing(facts) : withAnswers(facts, witness);
  return resetWaitMs === null ? all : all.map((one) => withWatchdogs(one, resetWaitMs));
}

const STUCK = "a resource cannot be stopped";

/** Failures that end without a takeover, and so do not wait for a watchdog. */
const WITHOUT_TAKEOVER: ReadonlySet<string> = new Set([
  "heartbeat path cut",
  "all paths between the hosts cut",
  "power cut of both hosts",
]);

/** Nothing is taken over before a lost host has surely been reset, if it had to be. */
function withWatchdogs(one: Coverage, waitMs: number): Coverage {
  const { failure, outageMs } = one;
  if (WITHOUT_TAKEOVER.has(failure)) return one;
  if (waitMs === WITHOUT_END_MS) {
    const worst = { twoOwnersMs: one.twoOwnersMs, outageMs: WITHOUT_END_MS };
    return {
      ...covered(failure, "a watchdog that works on both hosts would", worst),
      isCovered: false,
    };
  }
  if (failure === STUCK)
    return covered(STUCK, "its watchdog resets the host", { outageMs: waitMs });
  return outageMs === WITHOUT_END_MS ? one : { ...one, outageMs: outageMs + waitMs };
}

/** Anything that waits for an impossible fencing waits forever. */
function withDevices(one: Coverage, unfenceable: readonly NodeName[]): Coverage {
  const needsDevice = one.waitsForDevice || one.failure === "all paths between the hosts cut";
  if (unfenceable.length === 0 || !needsDevice) return one;
  return openWithout(`a fence device that is known to work for ${unfenceable.join(" and ")}`, one);
}

/** Failures whose outcome does not depend on an answer from the witness. */
const WITHOUT_WITNESS: ReadonlySet<string> = new Set([
  "agent hang",
  STUCK,
  "power cut of both hosts",
]);

function openWithout(what: string, { failure, twoOwnersMs }: Coverage): Coverage {
  const worst = { twoOwnersMs, outageMs: WITHOUT_END_MS };
  return { ...covered(failure, `${what} would`, worst), isCovered: false };
}

/** A node that hears neither the other one nor the witness runs nothing. */
function withAnswers(
  facts: CoverageFacts,
  witness: NonNullable<CoverageFacts["witness"]>,
): readonly Coverage[] {
  const all = withWitness(facts, witness);
  if (witness.isSilent !== true) return all;
  return all.map((one) =>
    WITHOUT_WITNESS.has(one.failure) ? one : openWithout("a witness that answers", one),
  );
}

/** A crash and a cut look the same, so each takeover waits until the peer has surely let go. */
function withWitness(
  { tokenTimeoutMs, aloneAfterMs }: CoverageFacts,
  { takeoverMaxMs, startsAfterMs, keepsRecords }: NonNullable<CoverageFacts["witness"]>,
): readonly Coverage[] {
  const taken = { outageMs: takeoverMaxMs };
  const startsMs =
    aloneAfterMs === null ? WITHOUT_END_MS : Math.max(aloneAfterMs + tokenTimeoutMs, startsAfterMs);
  const [, agentHang] = ofAgents(tokenTimeoutMs);
  return [
    covered(HOST_CRASH, "the witness no longer hears it", taken),
    covered("agent crash", "it is restarted, or its address expires", taken),
    ...(agentHang === undefined ? [] : [agentHang]),
    covered("pause of a host", "it gives way as soon as it hears the peer or the witness", {
      twoOwnersMs: Math.ceil(tokenTimeoutMs / TOKENS_PER_TIMEOUT.calm),
      ...taken,
    }),
    covered("heartbeat path cut", "the witness lets the active node carry on", {}),
    covered("service link of the active host down", "it lets go, and the other node serves", taken),
    covered("paths cut in one direction", "the node that is not heard gives way", taken),
    keepsRecords
      ? covered("all paths between the hosts cut", "the witness lets one of them go on", {})
      : cutOpen("fencing, or a witness that keeps records, would"),
    {
      ...covered(STUCK, "fencing would", {}),
      isCovered: false,
      outageMs: WITHOUT_END_MS,
    },
    covered("power cut of both hosts", "the first one waits for the other", { outageMs: startsMs }),
  ];
}

function withoutFencing({ tokenTimeoutMs, aloneAfterMs }: CoverageFacts): readonly Coverage[] {
  const startsMs = aloneAfterMs === null ? WITHOUT_END_MS : aloneAfterMs + tokenTimeoutMs;
  const tokenMs = Math.ceil(tokenTimeoutMs / TOKENS_PER_TIMEOUT.calm);
  return [
    covered(HOST_CRASH, "its address is silent", { outageMs: tokenTimeoutMs }),
    ...ofAgents(tokenTimeoutMs),
    covered("pause of a host", "it gives way at the first token that it hears", {
      twoOwnersMs: tokenMs,
      outageMs: tokenTimeoutMs,
    }),
    covered("heartbeat path cut", "the address answers, and stays where it is", {}),
    covered("service link of the active host down", "it lets go, and the other node serves", {
      outageMs: tokenTimeoutMs,
    }),
    covered("paths cut in one direction", "the node that is not heard gives way", {
      outageMs: tokenTimeoutMs,
    }),
    cutOpen("fencing, or a witness, would"),
    {
      ...covered(STUCK, "fencing would", {}),
      isCovered: false,
      outageMs: WITHOUT_END_MS,
    },
    covered("power cut of both hosts", "the first one waits for the other", {
      outageMs: startsMs,
    }),
  ];
}

function withFencing({ tokenTimeoutMs }: CoverageFacts): readonly Coverage[] {
  const fenced = { outageMs: tokenTimeoutMs, waitsForDevice: true };
  return [
    covered(HOST_CRASH, "it is fenced", fenced),
    ...ofAgents(tokenTimeoutMs),
    covered("pause of a host", "it is fenced", fenced),
    covered("heartbeat path cut", "the address answers, and stays where it is", {}),
    covered("service link of the active host down", "it lets go, or is fenced", fenced),
    covered(
      "paths cut in one direction",
      "the node that is not heard gives way, and is fenced",
      fenced,
    ),
    covered("all paths between the hosts cut", "the node that does not serve is fenced", {}),
    covered(STUCK, "its node is fenced", fenced),
    covered("power cut of both hosts", "the first one waits for the other", {
      outageMs: WITHOUT_END_MS,
    }),
  ];
}

function cutOpen(by: string): Coverage {
  const worst = { twoOwnersMs: WITHOUT_END_MS };
  return { ...covered("all paths between the hosts cut", by, worst), isCovered: false };
}

/** The host lives, so its address ends by itself. */
function ofAgents(tokenTimeoutMs: number): readonly Coverage[] {
  return [
    covered("agent crash", "it is restarted, or its address expires", {
      outageMs: Math.max(tokenTimeoutMs, leaseEndMaxMs(tokenTimeoutMs)),
    }),
    covered("agent hang", "its address is removed", {
      outageMs: Math.max(HANG_NOTICED_MS, 2 * tokenTimeoutMs),
    }),
  ];
}

function covered(failure: string, by: string, worst: Partial<Coverage>): Coverage {
  const none = { twoOwnersMs: 0, outageMs: 0, waitsForDevice: false };
  return { failure, isCovered: true, by, ...none, ...worst };
}
