/** The main cause for which a resource is stopped; `lbctl explain` has all the others. */
import { listPings, listRuleAttributes, rulesOf } from "../../configuration/index.ts";
import {
  inSentences,
  type NodeName,
  type PlaceCause,
  type ResourceId,
  type SchedulerInput,
  type Transition,
} from "../../model/index.ts";

/** Words that follow "is stopped:"; "": the plan gives no cause. */
export function explainStop(input: SchedulerInput, plan: Transition, id: ResourceId): string {
  const decision = plan.decisions.find(({ resource }) => resource === id);
  const [first = ""] = decision?.why ?? [];
  const held = input.nodes.find(({ presence }) => presence === "held");
  if (decision?.what === "start" && !decision.isBlocked) {
    if (held === undefined) return `it is about to start on ${decision.to}`;
    return `it waits on ${decision.to} until ${held.name} is heard`;
  }
  const { places = [] } = plan.explanations?.find(({ resource }) => resource === id) ?? {};
  const hasNoNode = decision?.what === "leave" && decision.isHeld !== true;
  const [one, other] = places.flatMap(({ node, speaksAgainst: [cause] }) =>
    cause === undefined ? [] : [{ node, ...cause, ...explainCause(input, node, cause) }],
  );
  if (!hasNoNode || one === undefined || other === undefined) return first;
  if (one.pinged !== "" && one.pinged === other.pinged)
    return `neither host can ping ${one.pinged}`;
  if (one.text === other.text) return one.text;
  const named = ({ kind, node, text, pinged }: typeof one, not: string): string =>
    kind === "node" || pinged !== "" ? text : `${not} on ${node}, because ${text}`;
  return inSentences(named(one, "not"), named(other, "Not"));
}

/** A cause against a node. A rule on the attribute of a ping is told by the hosts in `pinged`. */
export function explainCause(
  { cib, histories }: SchedulerInput,
  node: NodeName,
  cause: PlaceCause,
): { readonly text: string; readonly pinged: string } {
  const rules = cib.constraints.flatMap(rulesOf).filter(({ rule }) => rule.id === cause.id);
  const names = rules.flatMap(listRuleAttributes);
  const values = histories.find((history) => history.node === node)?.attributes;
  const ping = listPings(cib).find(
    ({ attribute }) => names.includes(attribute) && values?.[attribute] === "0",
  );
  if (ping === undefined) return { text: cause.text, pinged: "" };
  return { text: `${node} cannot ping ${ping.hosts}`, pinged: ping.hosts };
}
