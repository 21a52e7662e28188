/** Findings from both hosts' periodic checks of an etcd witness. */

import { groupBy } from "../../../../base/index.ts";
import { type Finding, findingOf, type WitnessFault } from "../../model/index.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";

/** One finding for each fault, whether one host has found it or both have. */
export function explainWitnessChecks(state: AgentState): readonly Finding[] {
  const { identity, inspections } = state;
  const both = [
    { node: identity.local.name, known: inspections.here },
    { node: identity.peer.name, known: hasPeer(state) ? inspections.there : null },
  ];
  const found = (identity.local.id === 1 ? both : both.toReversed()).flatMap(({ node, known }) =>
    (known?.inspection.host?.witnessFaults ?? []).map((fault) => ({ node, fault })),
  );
  const groups = groupBy(found, ({ fault }) => `${fault.kind} ${fault.subject}`);
  const faults = [...groups.values()].flatMap((same) => {
    const nodes = same.map(({ node }) => node).join(" and ");
    return same.slice(0, 1).map(({ fault }) => ({ ...fault, nodes }));
  });
  // A missing key or a firewall makes the tests of all members fail alike.
  const causes = groupBy(faults, (one) =>
    one.kind === "member" ? `${one.nodes} ${one.detail}` : one,
  );
  return [...causes.values()].flatMap((same) => {
    const subject = same.map((one) => one.subject).join(", ");
    return same.slice(0, 1).flatMap((one) => explainFault({ ...one, subject }, one.nodes));
  });
}

function explainFault({ kind, subject, detail }: WitnessFault, nodes: string): readonly Finding[] {
  switch (kind) {
    case "member": {
      const text = `A test of the witness at ${subject} fails on ${nodes}: ${detail}`;
      const summary = "a test of the witness fails";
      const lookAt = "lbctl quorum device config";
      return [findingOf("witness-check-failed", { summary, text, lookAt })];
    }
    case "certificate": {
      const text = `The ${subject} expires on ${detail}. Renew it to keep the witness`;
      const summary = "a certificate of the witness expires soon";
      return [findingOf("witness-certificate", { summary, text })];
    }
    case "stores": {
      const text =
        `The witness is not one etcd cluster, which can cause split brain. Only ${detail} is ` +
        `used. Remove the witness, and add it again without ${subject}`;
      const summary = "the witness is not one etcd cluster";
      return [findingOf("witness-stores-differ", { summary, text })];
    }
    default:
      // A newer peer may know other kinds.
      return [];
  }
}
