import type { ChangeOf, Cib, DefaultsOwner, ValueSet } from "../../model/index.ts";
import { idMaker } from "../listed-ids.ts";
import { quote } from "../near-names.ts";
import { TABLES } from "../value-tables.ts";
import { withRuleIds } from "./change-location-rules.ts";
import { assign, DEFAULTS_WARNING } from "./change-values.ts";
import { checkGivenId, wordReader } from "./constraint-words.ts";
import { checkIdsExist, type Edit, edited, missingId, refuse, withList } from "./edit.ts";
import { forgetInTags } from "./forget-mentions.ts";

const OWNERS = {
  resource: {
    member: "resourceDefaultSets",
    path: "resource defaults",
    id: "rsc_defaults-meta_attributes",
    table: TABLES.meta,
  },
  operation: {
    member: "operationDefaultSets",
    path: "operation defaults",
    id: "op_defaults-meta_attributes",
    table: TABLES.operationDefault,
  },
} as const satisfies Record<DefaultsOwner, object>;

/** Adds a set of defaults, with an optional rule and a score that ranks it among the other sets. */
export function createDefaultSet(cib: Cib, change: ChangeOf<"createDefaultSet">): Edit {
  const { member, path, table, id: wanted } = OWNERS[change.owner];
  const make = idMaker(cib);
  // Reserve the plain id: the plain defaults get it when they are exported to Pacemaker.
  if (change.id === null) make(wanted);
  const id = change.id ?? make(wanted);
  const taken = checkGivenId(cib, path, change.id);
  const problems = [...taken];
  const values = assign(`${path} set ${quote(id)}`, table, {}, change.values);
  const set: ValueSet = {
    id,
    score: change.score === null ? 0 : wordReader(path, problems).score(change.score),
    rule: change.rule === null ? null : withRuleIds(change.rule, `${id}-rule`, make),
    values: values.values,
  };
  const sets = taken.length > 0 ? (cib[member] ?? []) : [...(cib[member] ?? []), set];
  problems.push(...values.problems);
  return { cib: { ...cib, [member]: sets }, notes: [DEFAULTS_WARNING], problems };
}

export function updateDefaultSet(cib: Cib, change: ChangeOf<"updateDefaultSet">): Edit {
  const { member, path, table } = OWNERS[change.owner];
  const sets = cib[member] ?? [];
  const found = sets.find(({ id }) => id === change.id);
  if (found === undefined) return refuse(cib, missingId(soughtSet(path), change.id, sets));
  const edit = assign(`${path} set ${quote(found.id)}`, table, found.values, change.values);
  const next = sets.map((set) => (set === found ? { ...set, values: edit.values } : set));
  return { cib: withList(cib, member, next), notes: [DEFAULTS_WARNING], problems: edit.problems };
}

export function deleteDefaultSets(cib: Cib, change: ChangeOf<"deleteDefaultSets">): Edit {
  const { member, path } = OWNERS[change.owner];
  const sets = cib[member] ?? [];
  const problems = checkIdsExist(soughtSet(path), change.ids, sets);
  if (problems.length > 0) return refuse(cib, ...problems);
  const left = sets.filter(({ id }) => !change.ids.includes(id));
  return edited(forgetInTags(withList(cib, member, left)).cib);
}

function soughtSet(path: string) {
  return { code: "no-such-set", noun: `${path} set` };
}
