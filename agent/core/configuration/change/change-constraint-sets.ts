import {
  type ChangeOf,
  type Cib,
  CONSTRAINT_OPTIONS,
  type ColocationSets,
  type OrderSets,
  type Problem,
  type ResourceSet,
  type ResourceSetInput,
  SET_ORDERINGS,
} from "../../model/index.ts";
import { freeId, idMaker } from "../listed-ids.ts";
import { quote, renderNearNames } from "../near-names.ts";
import { readText } from "../value-types.ts";
import { addUnlessRefused } from "./change-constraints.ts";
import { checkGivenId, checkOutsideClones, wordReader } from "./constraint-words.ts";
import type { Edit } from "./edit.ts";

const SET_OPTIONS = ["sequential", "require-all", "action", "role", "score", "ordering", "kind"];

/** Places sets of resources: each relative to the one after it. */
export function addColocationSets(cib: Cib, change: ChangeOf<"addColocationSets">): Edit {
  const path = "colocation of sets";
  const id = change.id ?? freeId(cib, wantedId("colocation", change.sets));
  const problems = [...checkGivenId(cib, path, change.id)];
  const read = wordReader(path, problems);
  const score = read.score(change.score);
  const options = read.options(CONSTRAINT_OPTIONS.colocationSets, change);
  const sets = readSets(cib, change.sets, { path, id, problems });
  const constraint: ColocationSets = { kind: "colocationSets", id, score, ...options, sets };
  return addUnlessRefused(cib, problems, constraint, []);
}

/** Orders sets of resources: each waits for the one before it. */
export function addOrderSets(cib: Cib, change: ChangeOf<"addOrderSets">): Edit {
  const path = "order of sets";
  const id = change.id ?? freeId(cib, wantedId("order", change.sets));
  const problems = [...checkGivenId(cib, path, change.id)];
  const strength = wordReader(path, problems).strength(change.strength);
  const sets = readSets(cib, change.sets, { path, id, problems });
  const { isSymmetrical } = change;
  const constraint: OrderSets = { kind: "orderSets", id, strength, isSymmetrical, sets };
  return addUnlessRefused(cib, problems, constraint, []);
}

// The id as pcs makes it: from the first and last letter of each resource.
function wantedId(kind: string, sets: readonly ResourceSetInput[]): string {
  const letters = sets
    .flatMap(({ resources }) => resources)
    .map((id) => `${id.slice(0, 1)}${id.slice(-1)}`);
  return `${kind}_set_${letters.join("")}`;
}

function readSets(
  cib: Cib,
  inputs: readonly ResourceSetInput[],
  { path, id, problems }: { path: string; id: string; problems: Problem[] },
): readonly ResourceSet[] {
  const named = inputs.flatMap(({ resources }) => resources);
  const expected = "needs at least two resources";
  if (named.length < 2) problems.push({ code: "no-members", path, found: "", expected });
  problems.push(...checkOutsideClones(cib, named));
  const make = idMaker(cib);
  return inputs.map((input) => ({ id: make(`${id}_set`), ...readSet(input, path, problems) }));
}

function readSet({ resources, options }: ResourceSetInput, path: string, problems: Problem[]) {
  const at = `${path} set ${quote(resources.join(" "))}`;
  for (const name of Object.keys(options).filter((each) => !SET_OPTIONS.includes(each))) {
    const expected = `is not a set option; known: ${renderNearNames(name, SET_OPTIONS)}`;
    problems.push({ code: "unknown-name", path: `${at} ${quote(name)}`, found: "", expected });
  }
  const read = wordReader(at, problems);
  const option = <Value>(name: string, parse: (text: string) => Value): Value | null => {
    const text = readText(options, name);
    return text === null ? null : parse(text);
  };
  const flag = (name: string) => option(name, (text) => read.flag(name, text));
  const sequential = flag("sequential");
  return {
    resources,
    isSequential: sequential ?? true,
    // The option was not given: an order between two such sets then binds all of one with all of
    // the other.
    ...(sequential === null ? { saysSequential: false } : {}),
    needsAll: flag("require-all") ?? true,
    action: option("action", read.action),
    role: option("role", read.role),
    score: option("score", read.score),
    ordering: option("ordering", (text) => read.choice("ordering", text, SET_ORDERINGS)),
    strength: option("kind", read.strength),
  };
}
