/** The state of the prober, and the steps that all its parts share. */
import { type Instant, isSameJson } from "../../../base/index.ts";
import {
  type ClientReport,
  type ServiceAnswer,
  type ServiceOutcome,
  subjectKey,
  type WatchedGroup,
  type WatchFocus,
  type WatchTarget,
} from "../model/index.ts";
import type { Count } from "./client-meters.ts";
import type { ClosedPort } from "./closed-ports.ts";
import type { ProxiedHistory } from "./failing-clients.ts";
import type { Erring, FollowedPart } from "./failing-parts.ts";
import type { LANES, Probe, ProbeContext } from "./plan-probes.ts";
import type { ProbeResults } from "./server-parts.ts";
import type { Traffic } from "./traffic.ts";
import { NOTHING_REACHED, type Reach } from "./unreached-ports.ts";

export const NEVER = Number.NEGATIVE_INFINITY;
/** A connection that failed counts as a sign of packet loss for this long. */
export const LOSS_MS = 3000;

/** The result of a probe. `slow`: no evidence either way. */
export interface Reply {
  readonly outcome: ServiceOutcome | "slow";
  readonly detail?: string;
  /** The HTTP status, if one came. */
  readonly status?: number;
  /** The answer to `wantsWaiting`: true if these backends owe the server an answer. */
  readonly isAwaited?: boolean;
}

/** A probe to send. Each ends in one `replied` event. */
export interface ProbeOrder {
  readonly id: number;
  readonly probe: Probe;
  /** True: it follows a sign or a suspicion. */
  readonly isClose: boolean;
  /** True: either host has lost a connection, so lost pings may be more than a router's limit. */
  readonly isLossSeen: boolean;
  /** True for a page that is fetched with its body: as a routine, or because clients fail. */
  readonly wantsBody: boolean;
  /** True for backends whose prefix has fallen silent: do requests wait for them? */
  readonly wantsWaiting: boolean;
  /** True for a page that must not be requested. Only its certificate is read. */
  readonly isHandshake: boolean;
}

export interface Turn extends ProbeResults {
  readonly askedAt: Instant;
  /** The usual time of an answer; null: none has come yet. */
  readonly usualMs: number | null;
  /** The start of the last request that was answered soon enough to pass. */
  readonly passedAt: Instant;
  /** Close probes in a row with a good result, or negative with a bad one. */
  readonly streak: number;
  /** True if a client has fetched its path since it was last sent. */
  readonly isUsed: boolean;
  /** True if a client ever has. */
  readonly wasUsed: boolean;
  /** True if it was last sent with `wantsBody`. */
  readonly hadBody: boolean;
  /** True if it was due, and held back as unsafe. */
  readonly isHeld: boolean;
  /** True once its outcome was `ok`. */
  readonly wasFound: boolean;
  /** The last time at which most clients were counted to meet its fault. */
  readonly mostAt: Instant;
  /** Tests for packet loss that it has passed in a row. */
  readonly lossTests: number;
  /** For backends: the last time at which requests were seen to wait for them. */
  readonly awaitedAt: Instant;
}

export const FIRST_TURN = {
  ...{ askedAt: NEVER, usualMs: null, bad: null, streak: 0, told: null },
  ...{ failures: 0, failedAt: NEVER, isUsed: false, isHeld: false, wasFound: false },
  ...{ wasUsed: false, hadBody: false, lossTests: 0, hasWaited: false },
  ...{ hasServed: false, passedAt: NEVER, mostAt: NEVER, awaitedAt: NEVER },
};

export interface OpenProbe {
  readonly id: number;
  readonly key: string;
  readonly askedAt: Instant;
  readonly isClose: boolean;
  readonly isLossSeen: boolean;
  readonly isHandshake: boolean;
  readonly told: "late" | "waiting" | null;
}

/** The probes of one node, and what it knows of its clients. */
export interface Prober {
  readonly context: ProbeContext | null;
  readonly otherPorts: ClientReport["otherPorts"];
  readonly closedPorts: readonly ClosedPort[];
  /** The keys of the prefixes at which this host's clients fail or wait. */
  readonly troubledPages: readonly string[];
  /** By backend: the last time at which it refused a request. */
  readonly refusedAts: ReadonlyMap<string, Instant>;
  /** The last successes of probes that have ended, so that they outlast a restart of the server. */
  readonly formerGoodAts: ReadonlyMap<string, Instant | null>;
  readonly turns: ReadonlyMap<string, Turn>;
  readonly lanes: Readonly<Partial<Record<keyof typeof LANES | "uncovered", Instant>>>;
  readonly open: readonly OpenProbe[];
  readonly focus: WatchFocus;
  /** Null: this node holds no address. */
  readonly traffic: Traffic | null;
  readonly groups: readonly WatchedGroup[];
  readonly failing: readonly FollowedPart[];
  readonly proxied: readonly ProxiedHistory[];
  /** All answers to clients since this process began. */
  readonly answered: Count;
  readonly reach: Reach;
  /** What the counts of the answers to clients show. */
  readonly erring: readonly Erring[];
  readonly report: { readonly clients: ClientReport | null; readonly at: Instant };
  readonly beatDueAt: Instant | null;
  readonly stoodStillAt: Instant;
  readonly lossAt: Instant;
  /** The last time at which the peer came back. */
  readonly peerBackAt: Instant;
  readonly nextId: number;
}

/** One step: the probes to send, and the news for the agent. `clients` absent: unchanged. */
export interface ProberStep {
  readonly prober: Prober;
  readonly orders: readonly ProbeOrder[];
  readonly answers: readonly ServiceAnswer[];
  readonly clients?: ClientReport | null;
}

/** Nothing is watched yet. */
export const NO_PROBES: Prober = {
  context: null,
  otherPorts: [],
  closedPorts: [],
  troubledPages: [],
  refusedAts: new Map(),
  formerGoodAts: new Map(),
  turns: new Map(),
  lanes: {},
  open: [],
  focus: [],
  traffic: null,
  groups: [],
  failing: [],
  proxied: [],
  answered: { good: 0, bad: 0 },
  reach: NOTHING_REACHED,
  erring: [],
  report: { clients: null, at: NEVER },
  beatDueAt: null,
  stoodStillAt: NEVER,
  lossAt: NEVER,
  peerBackAt: NEVER,
  nextId: 1,
};

export function change(step: ProberStep, changes: Partial<Prober>): ProberStep {
  return { ...step, prober: { ...step.prober, ...changes } };
}

export function withTurn(step: ProberStep, turn: Turn): ProberStep {
  // Each count of the ports comes here for every address, mostly without news.
  if (isSameJson(step.prober.turns.get(turn.probe.key), turn)) return step;
  return change(step, { turns: new Map(step.prober.turns).set(turn.probe.key, turn) });
}

export function groupKeyOf({ subject: { resource }, means }: Probe): string {
  const name = means.kind === "page" ? means.group : undefined;
  return name === undefined ? "" : subjectKey({ kind: "members", resource, name, port: 0 });
}

/** True where a late answer is a sign. */
export function isTimed({ means }: Probe): boolean {
  return means.kind === "page" || means.kind === "way" || means.kind === "members";
}

/** An answer that no probe has given. */
export function toAnswer(subject: WatchTarget, outcome: ServiceAnswer["outcome"]): ServiceAnswer {
  return { subject, outcome, detail: "", impact: "none", askedMsAgo: 0, goodMsAgo: null };
}
