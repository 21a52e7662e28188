/** The answers of `lbctl explain`, and what a simulation has seen happen. */
import {
  type ClusterStatus,
  type FailureStatus,
  type OperationStatus,
  splitWarning,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import type {
  ExplainedCluster,
  ExplainedPlace,
  ExplainedPromotion,
  Explanation,
  Remedy,
} from "../../what-if/index.ts";
import { bullet, joinSections, titled } from "../listing-parts.ts";
import { renderReadable } from "../wall-time.ts";

// `lbctl explain` as sentences.

/** Parts of the answer: the resource, the cluster, and the time at which it changes by itself. */
export interface ExplanationView {
  readonly explanation: Explanation;
  readonly cluster: ExplainedCluster;
  /** Ready to print; null: never. */
  readonly recheckAt: string | null;
}

export function renderExplanation({ explanation, cluster, recheckAt }: ExplanationView): string {
  const { matters, underWay, remedies } = cluster;
  const around = [...matters.map(sentence), ...underWay.map((each) => `Under way: ${each}.`)];
  return joinSections([
    renderOne(explanation),
    titled("The cluster:", around.map(bullet)),
    renderRemedies(remedies.filter(({ command }) => !offers(explanation, command))),
    recheckAt === null ? [] : [`This changes by itself at ${recheckAt}.`],
  ]);
}

function renderOne(explanation: Explanation): readonly string[] {
  const { summary, alsoHeldBy = [], waitsFor, places, promotion, remedies, parts } = explanation;
  return [
    sentence(summary),
    ...alsoHeldBy.map((text) => `  * ${sentence(text)}`),
    ...waitsFor.map((text) => `  * It waits: ${text}.`),
    ...renderRemedies(remedies),
    ...places.flatMap((place) => renderWhy(place.isChosen, place.node, place)),
    ...(promotion
      ? renderWhy(promotion.isPromoted, `promoted on ${promotion.node}`, promotion)
      : []),
    ...parts.flatMap((part) => ["", ...renderOne(part)]),
  ];
}

function offers({ remedies, parts }: Explanation, command: string): boolean {
  return (
    remedies.some((remedy) => remedy.command === command) ||
    parts.some((part) => offers(part, command))
  );
}

function renderWhy(isSo: boolean, what: string, why: ExplainedPlace | ExplainedPromotion) {
  const title = `Why ${isSo ? "" : "not "}${what}`;
  return [`${title}: ${sentence(why.sentence)}`, ...renderRemedies(why.remedies)];
}

function renderRemedies(remedies: readonly Remedy[]): readonly string[] {
  const lines = remedies.map(({ command, effect }) =>
    command === "" ? `    ${effect}` : `    ${command}   ${effect}`,
  );
  return titled("  To change that:", lines);
}

/**
 * Adds the full stop, except after a command, with which it would be copied. The first letter is
 * not capitalised, because it often belongs to a name: `virtual_ip runs on ip1.`
 */
function sentence(clause: string): string {
  return clause.endsWith(".") || splitWarning(clause) !== null ? clause : `${clause}.`;
}

// Operations that ended between two readings of the status, for `--wait`.

const VERBS: Readonly<Record<string, string>> = {
  start: "started",
  stop: "stopped",
  promote: "promoted",
  demote: "demoted",
  migrate_from: "migrated",
  reload: "reloaded",
  "reload-agent": "reloaded",
};

/** Operations in the order in which they ended, and failures in that period; one line each. */
export function tellHappened(
  before: ClusterStatus,
  after: ClusterStatus,
): { readonly done: readonly string[]; readonly failures: readonly string[] } {
  const isNew = isNewSince(before);
  const ended = after.operations
    .filter((each) => isNew(each) && each.intervalMs === 0 && each.outcome === "ok")
    .filter(({ operation }) => VERBS[operation] !== undefined)
    .toSorted((a, b) => a.atWallMs - b.atWallMs || a.callId - b.callId)
    .map(({ operation, resource, node, ranForMs }) => {
      const time = ranForMs === 0 ? "" : ` (${renderReadable(ranForMs)})`;
      return `${VERBS[operation]} ${resource} on ${node}${time}`;
    });
  const done = [...listForgotten(before, after), ...ended];
  const known = new Set(before.failures.map(keyOf));
  const failures = after.failures
    .filter((each) => !known.has(keyOf(each)))
    .map((failure) => {
      const { resource, operation, node, outcome, reason } = failure;
      const because = reason === "" ? "" : `: ${reason}`;
      return `${operation} of ${resource} on ${node} failed: ${outcome}${because}`;
    });
  return { done, failures };
}

/**
 * Stops of deleted resources, whose history was deleted with them. Their times are unknown, but any
 * resource that took their place was started later.
 */
function listForgotten(before: ClusterStatus, after: ClusterStatus): readonly string[] {
  const known = new Set(after.resources.map(({ id }) => withoutNumber(id)));
  const left = new Set(
    after.operations.map(({ resource, node }) => `${withoutNumber(resource)} ${node}`),
  );
  // On an offline node it is unknown whether anything was stopped.
  const here = new Set(after.nodes.filter(({ isOnline }) => isOnline).map(({ name }) => name));
  const lines = before.resources.flatMap(({ id, nodes }) =>
    nodes
      .filter((node) => here.has(node))
      .filter((node) => !known.has(withoutNumber(id)) && !left.has(`${withoutNumber(id)} ${node}`))
      .map((node) => `stopped ${id} on ${node}`),
  );
  return [...new Set(lines)];
}

/** Includes the time, because a recurring operation keeps its call id when it begins to fail. */
function keyOf({ node, resource, operation, intervalMs, callId, atWallMs }: FailureStatus): string {
  return [node, resource, operation, intervalMs, callId, atWallMs].join(" ");
}

type Numbered = Pick<OperationStatus, "node" | "callId">;

/** Call ids grow on each node, so an operation with a higher id than before is new. */
function isNewSince({ operations, failures }: ClusterStatus): (found: Numbered) => boolean {
  const last = new Map<string, number>();
  for (const { node, callId } of [...operations, ...failures]) {
    last.set(node, Math.max(last.get(node) ?? 0, callId));
  }
  return ({ node, callId }) => callId > (last.get(node) ?? 0);
}
