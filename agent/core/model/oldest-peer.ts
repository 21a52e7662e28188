/**
 * All that the oldest supported peer, release 0.9.0, still expects on the wire. A pair upgrades
 * from that release and can go back to it. Nothing else in the product names a release, apart from
 * `migrations/`. When the oldest peer is raised, see which of these can go.
 *
 * Two more differences need no name here. A join secret of 0.9.0 has no `access`, and its `join`
 * opens the `ports` of a secret to everybody (`ctl/init/recipe.ts`). Its part of a report has all
 * texts unfiltered (`takePart` in `ctl/report/collect-host.ts`).
 */
import type { Instant } from "../../../base/index.ts";
import { type NodeQuery, parseQuery, type QueryResult } from "./node-query.ts";
import {
  type ClientReport,
  findingOfState,
  type ProbeState,
  type ServiceNews,
  stateOfFinding,
  subjectKey,
} from "./service-evidence.ts";
import type { ShownFile } from "./status/inspection.ts";

/** The oldest release that can be the peer, and the oldest agent that `lbctl` talks to. */
export const OLDEST_PEER = "0.9.0";

/** True for a release before `OLDEST_PEER`. A text that is no release number is not refused. */
export function isReleaseTooOld(release: string): boolean {
  const isNumber = /^\d+\.\d+\.\d+/.test(release);
  const own = release.split(".").map((part) => Number.parseInt(part, 10));
  const gaps = OLDEST_PEER.split(".").map((part, index) => (own[index] ?? 0) - Number(part));
  return isNumber && (gaps.find((gap) => gap !== 0) ?? 0) < 0;
}

/** Members of every hello. 0.9.0 switches a feature off for each one that is missing. */
export const HELLO_FLAGS = {
  answersDeep: true,
  watchesClients: true,
  knowsPaths: true,
  deploys: true,
  takesBack: true,
  startsTogether: true,
  takesBursts: true,
  takesBatches: true,
  backsFencing: true,
  reportsTerms: true,
  knowsDiskWaits: true,
  stepsAside: true,
  rollsBackMoves: true,
  storesOnlyCopy: true,
} as const;

/**
 * Bits in the flags of every token. Without 4, 0.9.0 guesses whether the sender claims a takeover.
 * Without 16, it relays no messages over the port of the tokens.
 */
export const TOKEN_FLAGS_ALWAYS = 4 | 16;

/**
 * The flags of a token are used up, and 0.9.0 refuses a longer token. So a guard's signal travels
 * as the echo of this incarnation.
 */
export const SIGNAL_INCARNATION = "5349474e414c0000";

/**
 * A packet has no field for its channel. No ring has these representatives, so they mark the
 * packets of the channels beside that of the core.
 */
export const CHANNEL_REPRESENTATIVES = {
  deployments: 0,
  trials: 252,
  sites: 253,
  connections: 255,
} as const;

/** Begins a text with the orders for backends, which poses as the answer to no deployment call. */
export const BACKEND_ORDERS_PREFIX = '.{"id":0,"json":"","orders":';

/** Ends the `life` of a witness record whose right can expire. 0.9.0 reads no member for that. */
export const CAN_EXPIRE_SUFFIX = "+expires";

/** Ends the name of a sysctl that 0.9.0 reports, although the hosts need not agree on it. */
export const RETIRED_SYSCTL = ".promote_secondaries";

/** A program whose version the doctor of 0.9.0 leaves out, and would report as a difference. */
export const UNCOMPARED_PROGRAM = "nft";

/** Begins the names of the files as which 0.10.0 sends and takes queries. */
export const QUERY_FILE = "lb-cluster runtime";

/** The file whose text is the answer of 0.10.0 to this query; null: it has no such answer. */
export function fileNameOfQuery(query: NodeQuery): string | null {
  if (query.kind === "runtimeEntries") return `${QUERY_FILE} ${query.resource} ${query.item}`;
  if (query.kind === "backends") return `${QUERY_FILE} * backends ${query.depth}`;
  return query.kind === "runtime" ? QUERY_FILE : null;
}

/** The query that 0.10.0 means by this name; null: it means a file. */
export function parseQueryFile(name: string): NodeQuery | null {
  if (name === QUERY_FILE) return { kind: "runtime" };
  const [, resource, item] = /^lb-cluster runtime (\S+) (.+)$/.exec(name) ?? [];
  if (resource === undefined || item === undefined) return null;
  if (resource !== "*") return { kind: "runtimeEntries", resource, item };
  const [kind, depth] = item.split(" ");
  return kind === "backends" ? parseQuery(JSON.stringify({ kind, depth })) : null;
}

/** The result of a query as such a file. */
export function queryFileOfResult(name: string, result: QueryResult): ShownFile {
  if (result.kind === "failed") return { name, text: "", problem: result.text };
  return { name, text: result.json, problem: "" };
}

/** The result that such a file stands for. */
export function resultOfQueryFile([file]: readonly ShownFile[]): QueryResult {
  if (file?.text) return { kind: "found", json: file.text };
  return { kind: "failed", text: file?.problem || "no answer" };
}

const EVENTS_FILE = /^lb-cluster events after (\d{1,16})$/;

/** There is no request for the peer's events after a number, so they are read as this file. */
export function eventsFileName(afterNumber: number): string {
  return `lb-cluster events after ${afterNumber}`;
}

/** The number in such a name; null: the name of something else. */
export function parseEventsFile(name: string): number | null {
  const number = EVENTS_FILE.exec(name)?.[1];
  return number === undefined ? null : Number(number);
}

/** 0.9.0 sends no `troubledPages`, but asks for bodies where its clients have trouble. */
export function troubledPagesOf(report: ClientReport | null | undefined) {
  return report?.troubledPages ?? report?.bodies;
}

/** Null for 0.9.0, which keeps no running total of its answers, only those of the last minute. */
export function runningTotalOf(report: ClientReport) {
  return report.answered ?? null;
}

/**
 * The news as the sender of this hello reads them. 0.9.0 takes the findings of counts only as
 * results of probes. `told`: the findings that it has so far.
 */
export function newsForPeer(
  news: ServiceNews,
  told: readonly ProbeState[],
  hello: Parameters<typeof hasSafeDefaults>[0],
): ServiceNews {
  const { findings, ...rest } = news;
  // Every later release has the safe defaults, so the hello needs no further flag.
  if (findings === undefined || hasSafeDefaults(hello)) return news;
  const keys = findings.map(keyOf);
  return {
    ...rest,
    changed: [...news.changed, ...findings.map((one) => stateOfFinding(one, 0))],
    gone: [...news.gone, ...told.map(keyOf).filter((key) => !keys.includes(key))],
  };
}

/** Reverses `newsForPeer`. `known`: the peer's findings so far. */
export function newsFromPeer(
  news: ServiceNews,
  known: readonly ProbeState[],
  now: Instant,
): ServiceNews {
  const fresh = news.changed.filter(({ subject }) => subject.kind === "answers");
  const replaced = [...news.gone, ...fresh.map(keyOf)];
  const kept = known.filter((one) => !replaced.includes(keyOf(one)));
  if (fresh.length === 0 && kept.length === known.length) return news;
  return {
    ...news,
    changed: news.changed.filter((one) => !fresh.includes(one)),
    findings: [
      ...kept.map((one) => findingOfState(one, now)),
      ...fresh.map((one) => findingOfState(one, 0)),
    ],
  };
}

function keyOf({ subject }: Pick<ProbeState, "subject">): string {
  return subjectKey(subject);
}

/** False for 0.9.0, which has the defaults that `listCorrections` replaces. */
export function hasSafeDefaults(hello: { readonly hasSafeDefaults?: true } | null): boolean {
  return hello?.hasSafeDefaults === true;
}

/** False for 0.9.0, whose guard does not notice a `ClientRank`, and whose hello has no standing. */
export function ranksByClients(hello: { readonly standing?: number }): boolean {
  return hello.standing !== undefined;
}

/** False for a peer of 0.9.0, which gives way too late for an early takeover, and cannot drain. */
export function survivesEarlyTakeover(
  hello: { readonly survivesEarlyTakeover?: true } | null,
): boolean {
  return hello?.survivesEarlyTakeover === true;
}
