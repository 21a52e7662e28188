import {
  type ChangeOf,
  type Cib,
  CONSTRAINT_OPTIONS,
  INFINITY_SCORE,
  type LocationRule,
  type LocationRuleInput,
  type LocationRules,
  type Problem,
  type Rule,
} from "../../model/index.ts";
import { freeId, type IdMaker, idMaker } from "../listed-ids.ts";
import { quote } from "../near-names.ts";
import { addUnlessRefused, missingConstraint } from "./change-constraints.ts";
import {
  checkGivenId,
  checkOutsideClones,
  isPromotableRole,
  warnOfPromotion,
  wordReader,
} from "./constraint-words.ts";
import { type Edit, edited, refuse } from "./edit.ts";

/** Gives a score to the nodes that fulfil a rule. */
export function addLocationRule(cib: Cib, change: ChangeOf<"addLocationRule">): Edit {
  const { resource, isPattern } = change;
  const path = `location of ${quote(resource)}`;
  const id = change.id ?? freeId(cib, `location-${resource}`);
  const problems = [...checkGivenId(cib, path, change.id)];
  if (!isPattern) problems.push(...checkOutsideClones(cib, [resource]));
  const rule = readRuleInput(cib, change.rule, { path, base: `${id}-rule`, problems });
  const constraint: LocationRules = {
    kind: "locationRules",
    id,
    target: isPattern
      ? { kind: "pattern", pattern: resource, isInverted: false }
      : { kind: "resource", resource },
    nodes: { kind: "rules", rules: [rule] },
    ...wordReader(path, problems).options(CONSTRAINT_OPTIONS.locationRules, change),
  };
  const isAsked = !isPattern && isPromotableRole(rule.role);
  return addUnlessRefused(cib, problems, constraint, warnOfPromotion(cib, resource, isAsked));
}

export function addRule(cib: Cib, change: ChangeOf<"addRule">): Edit {
  const path = `constraint ${quote(change.constraint)}`;
  const found = cib.constraints.find(({ id }) => id === change.constraint);
  if (found === undefined) return refuse(cib, missingConstraint(cib, change.constraint));
  if (found.kind !== "locationRules" || found.nodes.kind !== "rules") {
    const expected = "has no rules; create a location constraint with a rule";
    return refuse(cib, { code: "bad-rule", path, found: "", expected });
  }
  const base = freeId(cib, `${found.id}-rule`);
  const problems: Problem[] = [];
  const rule = readRuleInput(cib, change.rule, { path, base, problems });
  if (problems.length > 0) return refuse(cib, ...problems);
  const nodes = { kind: "rules", rules: [...found.nodes.rules, rule] } as const;
  const constraints = cib.constraints.map((each) => (each === found ? { ...found, nodes } : each));
  return edited({ ...cib, constraints });
}

/** The rule with every missing id generated from `base`. */
export function withRuleIds(rule: Rule, base: string, make: IdMaker): Rule {
  const id = rule.id === "" ? make(base) : rule.id;
  const conditions = rule.conditions.map((condition) =>
    condition.kind === "rule" ? withRuleIds(condition, `${id}-rule`, make) : condition,
  );
  return { ...rule, id, conditions };
}

function readRuleInput(
  cib: Cib,
  input: LocationRuleInput,
  { path, base, problems }: { path: string; base: string; problems: Problem[] },
): LocationRule {
  if (input.rule.id !== "") problems.push(...checkGivenId(cib, path, input.rule.id));
  const read = wordReader(path, problems);
  const plain = input.score === null ? INFINITY_SCORE : read.score(input.score);
  const role = input.role === null ? null : read.role(input.role);
  const { scoreAttribute: attribute } = input;
  if (input.score !== null && attribute !== null) {
    const expected = "either score or score-attribute may be given, not both";
    problems.push({ code: "bad-score", path, found: "", expected });
  }
  const rule = withRuleIds(input.rule, base, idMaker(cib));
  return { rule, score: attribute === null ? plain : { attribute }, role };
}
