/** Findings about certificates that only a comparison of both nodes shows. */

import { sortedText } from "../../../../base/index.ts";
import { listPlaceholders } from "../../inspection/index.ts";
import {
  type Finding,
  findingOf,
  findingOfObstacle,
  fitsDriftEntry,
  readProperty,
  splitDriftEntries,
} from "../../model/index.ts";
import { compareNodes } from "../queries/inspected.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";

/** A name for which the servers present different certificates, although their files may not. */
export function explainPresented(state: AgentState): readonly Finding[] {
  const { here, there } = state.inspections;
  const { local, peer } = state.identity;
  const others = hasPeer(state) ? (there?.inspection.resources ?? []) : [];
  const entries = splitDriftEntries(readProperty(state.cib.properties, "drift-ignore"));
  const isIgnored = (name: string): boolean =>
    entries.some((entry) => fitsDriftEntry(entry, { kind: "certificate", name }));
  return (here?.inspection.resources ?? []).flatMap(({ resource, presented: own = {} }) => {
    const theirs = others.find((one) => one.resource === resource)?.presented ?? {};
    const [site, ...more] = sortedText(Object.keys(own)).filter(
      (name) => Object.hasOwn(theirs, name) && theirs[name] !== own[name] && !isIgnored(name),
    );
    if (site === undefined) return [];
    const names = more.length > 0 ? `${site} and ${more.length} more` : site;
    const summary = `${resource} presents different certificates for ${names}`;
    const [first, second] = [own[site], theirs[site]].map((one) => one || "that of its file");
    const sides = `${local.name} has ${first}, and ${peer.name} has ${second}`;
    const advice = 'Write the right one to its file, and run "lbctl certificate deploy" there';
    const text = `${summary}: ${sides}. ${advice}`;
    return [findingOf("certificate-differs", { resource, summary, text })];
  });
}

/** A server starts with its distribution's certificate, but clients expect the other node's. */
export function findPlaceholder(state: AgentState, node: string, isHere: boolean) {
  const { here, there } = state.inspections;
  const [own, other] = isHere ? [here, there] : [there, here];
  if (own === null || other === null) return [];
  // A copy of this node's placeholder does not name the other host, and so looks like a site's.
  const replaced = listPlaceholders(other.inspection, false).filter((path) =>
    compareNodes(state)?.differences.some(({ name }) => name === path),
  );
  return own.inspection.resources.flatMap(({ resource, facts }) =>
    facts
      .filter(
        (one) => one.kind === "certificate" && one.isPlaceholder && replaced.includes(one.name),
      )
      .map(({ name }) => {
        const problem = `certificate "${name}": is a placeholder, expected that of the site`;
        const obstacle = {
          severity: "blocks",
          code: "placeholder-certificate",
          remedy: "",
        } as const;
        return findingOfObstacle(node, resource, { ...obstacle, problem });
      }),
  );
}
