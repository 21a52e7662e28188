/** `lbctl explain`: the reasons for a resource's placement, and the ways to change it. */

import { refused } from "../../ctl-error.ts";
import { oneWord } from "../../parse/parse-values.ts";
import { pageOf } from "../../render/shown-line.ts";
import { renderWallTime } from "../../render/wall-time.ts";
import { inLines } from "../../shown-facts.ts";
import { expectNodes, unknownResource } from "../../unknown-name.ts";
import type { Explanation } from "../../what-if/index.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORMAT } from "../command-kit.ts";
import { explainPast } from "../history/timeline-commands.ts";
import { type Facts, readFacts } from "./read-facts.ts";

export const EXPLAIN_COMMAND: CommandSpec = {
  name: "explain RESOURCE",
  summary: "explain why a resource is where it is, why not elsewhere, and what would change that",
  options: [
    ["--last-failover", "explain the last outage instead: its cause and its duration"],
    ["--at <time>", "explain the last outage before this time: 1h, 10:41 or '2026-12-23 10:41'"],
    ["--node <node>", "explain only this node"],
    ["--file <file>", "use this CIB file instead of the live cluster"],
    FORMAT,
  ],
  run: explain,
};

async function explain(call: Call, words: readonly string[]): Promise<void> {
  if (call.has("lastFailover") || call.has("at")) {
    if (words.length > 0) throw refused(`'${words[0]}': --last-failover and --at take no resource`);
    return explainPast(call);
  }
  const id = oneWord(words, "explain RESOURCE [--node NODE] [--file FILE]");
  const facts = await readFacts(call, call.text("file"));
  const node = call.text("node");
  if (node !== undefined) expectNodes(facts.input.nodes, node);
  const { explainCluster, explainFacts } = await import("../../what-if/index.ts");
  const found = explainFacts(facts.input, id, facts.status?.readiness);
  if (found === null) throw refused(unknownResource(id, facts.input.cib));
  const explanation = node === undefined ? found.explanation : onlyNode(found.explanation, node);
  const cluster = explainCluster(facts.input, facts.status);
  const { renderExplanation } = await import("../../render/transition/render-explanation.ts");
  call.show({ ...explanation, cluster, recheckAtWallMs: found.recheckAtWallMs }, () =>
    pageOf(
      renderExplanation({
        explanation: inLines(explanation),
        cluster: inLines(cluster),
        recheckAt: renderRecheck(found.recheckAtWallMs, facts),
      }),
    ),
  );
}

function onlyNode(explanation: Explanation, node: string): Explanation {
  return {
    ...explanation,
    places: explanation.places.filter((place) => place.node === node),
    promotion: explanation.promotion?.node === node ? explanation.promotion : null,
    parts: explanation.parts.map((part) => onlyNode(part, node)),
  };
}

function renderRecheck(atWallMs: number | null, { input }: Facts): string | null {
  // A change that is already due comes with the next plan.
  if (atWallMs === null || atWallMs <= (input.wallNowMs ?? input.now)) return null;
  return renderWallTime(atWallMs);
}
