/**
 * Queries that one node answers from what it finds on its host, for `lbctl` or for its peer.
 * docs/develop/processes.md#queries-to-a-node.
 */
import { parseJson, type RuntimeItem } from "../../../base/index.ts";
import {
  COUNT,
  choice,
  FLAG,
  fitsShape,
  kind,
  list,
  NUMBER,
  nullable,
  object,
  oneOf,
  optional,
  pair,
  type Shape,
  TEXT,
  type ValueOf,
} from "./configuration/shape.ts";
import { CHECKED_BACKEND, SERVER_BACKENDS } from "./status/backend-answers.ts";
import { PERIOD_SUMMARY, PERIOD_TOTALS } from "./status/period-summary.ts";

const RUNTIME_ITEM: Shape<RuntimeItem> = object({
  name: TEXT,
  label: TEXT,
  state: choice(["saved", "changed", "automatic", "unknown"]),
  digest: TEXT,
  changedAtWallMs: optional(NUMBER),
  earlier: optional(list(TEXT)),
  survivesReload: optional(FLAG),
  isCopyable: optional(FLAG),
});

/** Each query with its answer. `isForReaders`: it shows no secret, and requests no page. */
const QUERIES = {
  /** The state that each running server holds outside of its files. */
  runtime: {
    query: kind("runtime", {}),
    answer: list(object({ resource: TEXT, items: list(RUNTIME_ITEM) })),
    isForReaders: true,
  },
  /** The entries of one item of that state; null: they cannot be read. */
  runtimeEntries: {
    query: kind("runtimeEntries", { resource: TEXT, item: TEXT }),
    answer: nullable(list(pair(TEXT, TEXT))),
    isForReaders: false,
  },
  /**
   * The backends of each server. `known`: what the node knows already. `read`: it asks its servers
   * first. `tried`: it also connects to the backends that no server checks. With `names` it lists
   * only these.
   */
  backends: {
    query: kind("backends", {
      depth: choice(["known", "read", "tried"]),
      names: optional(list(TEXT)),
    }),
    answer: list(SERVER_BACKENDS),
    isForReaders: true,
  },
  /** Checks backends once. `check`: a path, a URL or `port`, in place of the server's own check. */
  backendChecks: {
    query: kind("backendChecks", { names: list(TEXT), check: optional(TEXT) }),
    answer: list(CHECKED_BACKEND),
    isForReaders: false,
  },
  /** Why the node would refuse to be struck by this drill, whatever else happens; "": no reason. */
  drillObstacle: {
    query: kind("drillObstacle", { scenario: TEXT }),
    answer: TEXT,
    isForReaders: true,
  },
  /** The summary of a period, with a page of its outages: those after the first `skip`. */
  summary: {
    query: kind("summary", { fromWallMs: NUMBER, untilWallMs: NUMBER, skip: COUNT }),
    answer: PERIOD_SUMMARY,
    isForReaders: true,
  },
  /** The sums of the whole record, for counters: none gets lower while the agent runs. */
  totals: { query: kind("totals", {}), answer: PERIOD_TOTALS, isForReaders: true },
  /** A page of the peer's events that this node has kept, as lines; for a host that is replaced. */
  peerEvents: {
    query: kind("peerEvents", { after: NUMBER }),
    answer: list(TEXT),
    isForReaders: true,
  },
};

/** The name of a query. */
export type QueryKind = keyof typeof QUERIES;
/** A query of this kind. */
export type NodeQuery<Kind extends QueryKind = QueryKind> = ValueOf<
  (typeof QUERIES)[Kind]["query"]
>;
/** The answer to a query of this kind. */
export type QueryAnswer<Kind extends QueryKind> = ValueOf<(typeof QUERIES)[Kind]["answer"]>;
/** The JSON of an answer, or why there is none. */
export type QueryResult =
  | { readonly kind: "found"; readonly json: string }
  | { readonly kind: "failed"; readonly text: string };
/** How much work a listing of backends may cause. */
export type BackendsDepth = NodeQuery<"backends">["depth"];

/** The kinds that this release answers. A node sends no kind that its peer's hello lacks. */
export const QUERY_KINDS: readonly string[] = Object.keys(QUERIES);

/** The shape of all queries. */
export const NODE_QUERY: Shape<NodeQuery> = oneOf(
  ...Object.values(QUERIES).map((one) => one.query),
);

const ANSWERS: { readonly [Kind in QueryKind]: { readonly answer: Shape<QueryAnswer<Kind>> } } =
  QUERIES;

/** Parses a query from JSON; null: it is invalid, or from a newer release. */
export function parseQuery(json: string): NodeQuery | null {
  const query = parseJson(json);
  return fitsShape(NODE_QUERY, query) ? query : null;
}

/** Parses the answer to a query, and checks its shape; null: it has another one. */
export function parseAnswer<Kind extends QueryKind>(
  queryKind: Kind,
  json: string,
): { readonly value: QueryAnswer<Kind> } | null {
  const value = parseJson(json);
  return fitsShape<QueryAnswer<Kind>>(ANSWERS[queryKind].answer, value) ? { value } : null;
}

/** True if a client that may only read may send this query. */
export function isQueryForReaders(query: NodeQuery): boolean {
  return QUERIES[query.kind].isForReaders;
}
