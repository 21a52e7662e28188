/** Attribute values that a location rule found on a node, and remedies that would change them. */
import type {
  Condition,
  LocationRule,
  NodeName,
  Rule,
  SchedulerInput,
} from "../../../agent/core/model/index.ts";
import type { Remedy } from "./explanation.ts";
import { listPings, PING_ATTRIBUTE } from "./list-pings.ts";

/** `pingd is 0 there` for each attribute that the rule reads; "" when it reads none. */
export function describeFound(input: SchedulerInput, node: NodeName, rule: LocationRule): string {
  return attributesOf(rule)
    .map((name) => {
      const value = findAttribute(input, node, name)?.value;
      return value === undefined ? `${name} is not defined there` : `${name} is ${value} there`;
    })
    .join(", ");
}

/** Remedies that give the attributes of the rule other values on the node. */
export function remediesOfRule(
  input: SchedulerInput,
  node: NodeName,
  rule: LocationRule,
): readonly Remedy[] {
  return attributesOf(rule).flatMap((name) => remediesOfAttribute(input, node, name));
}

function remediesOfAttribute(
  input: SchedulerInput,
  node: NodeName,
  name: string,
): readonly Remedy[] {
  const setters = listPings(input.cib).filter(({ attribute }) => attribute === name);
  if (setters.length > 0) {
    return setters.map(({ id, hosts }) => {
      const which = hosts === "" ? "its hosts" : `its hosts (${hosts})`;
      return {
        command: "",
        effect: `${id}, which sets ${name}, has to reach ${which} from ${node}`,
      };
    });
  }
  if (findAttribute(input, node, name)?.isPermanent === true) {
    const command = `lbctl node attribute ${node} ${name}=VALUE`;
    return [{ command, effect: "changes its value on that node" }];
  }
  const effect =
    name === PING_ATTRIBUTE
      ? `whatever sets ${name} (an ocf:pacemaker:ping resource) has to reach its hosts from ${node}`
      : `whatever sets ${name} has to set a different value on ${node}`;
  return [{ command: "", effect }];
}

/** Names of attributes that can be set; each once. */
function attributesOf({ rule, score }: LocationRule): readonly string[] {
  const scored = typeof score === "number" ? [] : [score.attribute];
  return [...new Set([...conditionsOf(rule), ...scored])].filter((name) => !name.startsWith("#"));
}

function conditionsOf({ conditions }: Rule): readonly string[] {
  return conditions.flatMap((condition: Condition): readonly string[] => {
    if (condition.kind === "rule") return conditionsOf(condition);
    return condition.kind === "attribute" ? [condition.attribute] : [];
  });
}

/** An attribute of a node. A transient value overrides a configured one. */
function findAttribute(
  { cib, histories }: SchedulerInput,
  node: NodeName,
  name: string,
): { readonly value: string; readonly isPermanent: boolean } | null {
  const transient = histories.find((history) => history.node === node)?.attributes[name];
  if (transient !== undefined) return { value: transient, isPermanent: false };
  const value = cib.nodes.find((one) => one.name === node)?.attributes[name];
  return value === undefined ? null : { value, isPermanent: true };
}
