/** `lbctl explain` as sentences. */

import { splitWarning } from "../../../agent/core/model/index.ts";
import type {
  ExplainedCluster,
  ExplainedPlace,
  ExplainedPromotion,
  Explanation,
  Remedy,
} from "../../what-if/index.ts";
import { bullet, joinSections, titled } from "../listing.ts";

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
