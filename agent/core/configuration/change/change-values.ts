/** Changes of properties, defaults, fencing levels and alerts. */
import { parseBoolean, shownValue } from "../../../../base/index.ts";
import {
  type Alert,
  type AlertRecipient,
  type Assignments,
  type ChangeOf,
  type Cib,
  type CibNode,
  type DefaultsOwner,
  DRAIN_MAX_MS,
  explainDriftEntry,
  type FencingLevel,
  markChosenTimeout,
  type NameValues,
  type NodeName,
  type Problem,
  readProperty,
  splitDriftEntries,
  type ValueSet,
} from "../../model/index.ts";
import {
  FENCING_INDEX_MAX,
  isSameTarget,
  NODE_SWITCHES,
  renderLevelTarget,
} from "../check/check-cib.ts";
import { freeId, idMaker } from "../listed-ids.ts";
import { assignValues, checkAssignments } from "../named-values.ts";
import { quote } from "../near-names.ts";
import { findResource, mapPrimitive } from "../resource-tree.ts";
import { TABLES } from "../value-tables.ts";
import { parseInteger, type ValueTable } from "../value-types.ts";
import { withRuleIds } from "./change-constraints.ts";
import { checkGivenId, wordReader } from "./constraint-words.ts";
import {
  checkIdsExist,
  type Edit,
  edited,
  missingId,
  missingNode,
  missingResource,
  refuse,
  withList,
} from "./edit.ts";
import { forgetInTags } from "./forget-mentions.ts";

/** The warning of pcs when defaults are set; the exact text, because scripts look for it. */
const DEFAULTS_WARNING =
  "Warning: Defaults do not apply to resources which override them with their own defined values";

export function setProperties(cib: Cib, { values }: ChangeOf<"setProperties">): Edit {
  const edit = assign("property", TABLES.property, cib.properties, values);
  const problems = [...edit.problems, ...checkDriftEntries(values)];
  // A longer time does no harm, so a script that sets one is not stopped.
  const isTooLong = readProperty(values, "drain-timeout") > DRAIN_MAX_MS;
  const notes = isTooLong ? ["Warning: drain-timeout: a drain ends after 1h at the latest"] : [];
  const next = { ...cib, properties: edit.values };
  const isChosen = Object.hasOwn(values, "witness-promise-timeout");
  return { problems, cib: isChosen ? markChosenTimeout(next) : next, notes };
}

/**
 * Checks entries only when they are set: those already in a configuration must not block other
 * changes.
 */
function checkDriftEntries(values: Assignments): readonly Problem[] {
  return splitDriftEntries(readProperty(values, "drift-ignore")).flatMap(
    (entry): readonly Problem[] => {
      const expected = explainDriftEntry(entry);
      if (expected === null) return [];
      const path = `property ${quote("drift-ignore")}`;
      return [{ code: "bad-value", path, found: quote(entry), expected }];
    },
  );
}

/** Sets meta attributes that apply to every resource without its own. */
export function setResourceDefaults(cib: Cib, { values }: ChangeOf<"setResourceDefaults">): Edit {
  const edit = assign("resource defaults", TABLES.meta, cib.resourceDefaults, values);
  const notes = isSetting(values) ? [DEFAULTS_WARNING] : [];
  return { ...edit, cib: { ...cib, resourceDefaults: edit.values }, notes };
}

/** Sets options that apply to every operation without its own. */
export function setOperationDefaults(cib: Cib, { values }: ChangeOf<"setOperationDefaults">): Edit {
  const edit = assign("operation defaults", TABLES.operationDefault, cib.operationDefaults, values);
  const notes = isSetting(values) ? [DEFAULTS_WARNING] : [];
  return { ...edit, cib: { ...cib, operationDefaults: edit.values }, notes };
}

/**
 * Sets permanent attributes of a node, which gets an entry in the CIB when it has none. `standby`
 * and `maintenance` take any word for true and false, and are stored as `on` or not at all.
 */
export function setNodeAttributes(
  cib: Cib,
  change: ChangeOf<"setNodeAttributes">,
  nodes: readonly NodeName[],
): Edit {
  const { node: name, values } = change;
  if (!nodes.includes(name)) return refuse(cib, missingNode(nodes, name));
  const listed = withNode(cib, name);
  const switched = Object.entries(values).map(([attribute, text]) => [
    attribute,
    NODE_SWITCHES.includes(attribute) ? switchText(text) : text,
  ]);
  const assignments: Assignments = Object.fromEntries(switched);
  const changed = listed.map((node) =>
    node.name === name
      ? { ...node, attributes: assignValues(node.attributes, assignments, null) }
      : node,
  );
  return edited({ ...cib, nodes: changed });
}

/** Sets what a primitive needs of each capacity. */
export function setResourceUtilization(cib: Cib, change: ChangeOf<"setResourceUtilization">): Edit {
  const resource = findResource(cib, change.id);
  if (resource === null) return refuse(cib, missingResource(cib, change.id));
  if (resource.kind !== "primitive") {
    const path = `resource ${quote(change.id)}`;
    const expected = `is a ${resource.kind} and has no utilization of its own; set its members'`;
    return refuse(cib, { code: "not-a-resource", path, found: "", expected });
  }
  const next = mapPrimitive(cib, change.id, ({ utilization, ...rest }) => ({
    ...rest,
    ...assignUtilization(utilization, change.values),
  }));
  return edited(next);
}

/** Sets the capacities of a node, which gets an entry in the CIB when it has none. */
export function setNodeUtilization(
  cib: Cib,
  { node: name, values }: ChangeOf<"setNodeUtilization">,
  nodes: readonly NodeName[],
): Edit {
  if (!nodes.includes(name)) return refuse(cib, missingNode(nodes, name));
  const changed = withNode(cib, name).map((node): CibNode => {
    if (node.name !== name) return node;
    const { utilization, ...rest } = node;
    return { ...rest, ...assignUtilization(utilization, values) };
  });
  return edited({ ...cib, nodes: changed });
}

// When no value is left, the member `utilization` is left out, as before the first one was set.
function assignUtilization(current: NameValues | undefined, values: Assignments) {
  const utilization = assignValues(current ?? {}, values, null);
  return Object.keys(utilization).length === 0 ? {} : { utilization };
}

function withNode(cib: Cib, name: NodeName): readonly CibNode[] {
  return cib.nodes.some((node) => node.name === name)
    ? cib.nodes
    : [...cib.nodes, { name, attributes: {} }];
}

/** Sets values of a table: the new values, and the problems of names that were misspelt. */
export function assign(path: string, table: ValueTable, current: NameValues, values: Assignments) {
  const problems = checkAssignments(path, { current, table }, values);
  return { values: assignValues(current, values, table), problems };
}

function isSetting(values: Assignments): boolean {
  return Object.values(values).some((text) => text !== "");
}

function switchText(text: string): string {
  const isOn = parseBoolean(text);
  if (isOn === null) return text;
  return isOn ? "on" : "";
}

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

/** Adds the devices that are tried together at one level of a target. */
export function addFencingLevel(cib: Cib, change: ChangeOf<"addFencingLevel">): Edit {
  const { target, devices } = change;
  const index = parseInteger(change.index);
  if (index === null) return refuse(cib, badIndex(change.index));
  const id = freeId(cib, `fl-${renderLevelTarget(target)}-${index}`);
  const level: FencingLevel = { id, target, index, devices };
  return edited({ ...cib, fencingLevels: [...(cib.fencingLevels ?? []), level] });
}

/** Removes the levels that match; naming a level that does not exist is refused. */
export function removeFencingLevels(cib: Cib, change: ChangeOf<"removeFencingLevels">): Edit {
  const index = change.index === null ? null : parseInteger(change.index);
  if (index === null && change.index !== null) return refuse(cib, badIndex(change.index));
  const { fencingLevels = [] } = cib;
  const isWanted = (level: FencingLevel): boolean =>
    (index === null || level.index === index) &&
    (change.target === null || isSameTarget(level.target, change.target)) &&
    (change.devices.length === 0 || level.devices.join() === change.devices.join());
  const gone = fencingLevels.filter(isWanted);
  if (gone.length === 0 && index !== null) return refuse(cib, missingLevel(index, change));
  const left = fencingLevels.filter((level) => !isWanted(level));
  const notes = gone.map(({ id }) => `Removing fencing level: ${id}`);
  return edited(forgetInTags(withList(cib, "fencingLevels", left)).cib, notes);
}

function badIndex(text: string): Problem {
  const expected = `must be a whole number from 1 to ${FENCING_INDEX_MAX}`;
  return { code: "bad-value", path: "fencing level", found: quote(text), expected };
}

function missingLevel(
  index: number,
  { target, devices }: ChangeOf<"removeFencingLevels">,
): Problem {
  const ofTarget = target === null ? "" : ` for ${quote(renderLevelTarget(target))}`;
  const ofDevices = devices.length === 0 ? "" : ` with ${devices.join(", ")}`;
  const expected = "does not exist";
  const path = `fencing level ${index}${ofTarget}${ofDevices}`;
  return { code: "no-such-level", path, found: "", expected };
}

// Changes of alerts and their recipients; `checkCib` checks the result.

type Settings = Pick<AlertRecipient, "description" | "options" | "meta">;

type SettingChange = "createAlert" | "updateAlert" | "addRecipient" | "updateRecipient";

const NO_SETTINGS: Settings = { options: {}, meta: {} };

const ALERT = { code: "no-such-alert", noun: "alert" };
const RECIPIENT = { code: "no-such-recipient", noun: "recipient" };

/** Adds an alert without recipients. */
export function createAlert(cib: Cib, change: ChangeOf<"createAlert">): Edit {
  const id = change.id ?? freeId(cib, "alert");
  const path = `alert ${quote(id)}`;
  const settings = assignSettings(path, NO_SETTINGS, change);
  const alert: Alert = { id, path: change.path, ...settings.next, recipients: [] };
  const problems = [...checkGivenId(cib, path, change.id), ...settings.problems];
  return finish(cib, [...(cib.alerts ?? []), alert], problems);
}

export function updateAlert(cib: Cib, change: ChangeOf<"updateAlert">): Edit {
  const { alerts = [] } = cib;
  const alert = alerts.find(({ id }) => id === change.id);
  if (alert === undefined) return refuse(cib, missingId(ALERT, change.id, alerts));
  const settings = assignSettings(`alert ${quote(alert.id)}`, alert, change);
  const { description: _, ...rest } = alert;
  const next = { ...rest, path: change.path ?? alert.path, ...settings.next };
  return finish(cib, replaceIn(alerts, next), settings.problems);
}

export function deleteAlerts(cib: Cib, { ids }: ChangeOf<"deleteAlerts">): Edit {
  const { alerts = [] } = cib;
  const left = alerts.filter(({ id }) => !ids.includes(id));
  return finish(cib, left, checkIdsExist(ALERT, ids, alerts));
}

export function addRecipient(cib: Cib, change: ChangeOf<"addRecipient">): Edit {
  const { alerts = [] } = cib;
  const alert = alerts.find(({ id }) => id === change.alert);
  if (alert === undefined) return refuse(cib, missingId(ALERT, change.alert, alerts));
  const id = change.id ?? freeId(cib, `${alert.id}-recipient`);
  const problems = checkGivenId(cib, `recipient ${quote(id)}`, change.id);
  const recipient = { id, value: change.value, ...NO_SETTINGS };
  return setRecipient(cib, { alert, recipient, change, problems });
}

export function updateRecipient(cib: Cib, change: ChangeOf<"updateRecipient">): Edit {
  const alert = cib.alerts?.find((each) => each.recipients.some(({ id }) => id === change.id));
  const old = alert?.recipients.find(({ id }) => id === change.id);
  if (alert === undefined || old === undefined) {
    return refuse(cib, missingId(RECIPIENT, change.id, listRecipients(cib)));
  }
  const recipient = { ...old, value: change.value ?? old.value };
  return setRecipient(cib, { alert, recipient, change, problems: [] });
}

export function deleteRecipients(cib: Cib, { ids }: ChangeOf<"deleteRecipients">): Edit {
  const left = (cib.alerts ?? []).map((alert) => ({
    ...alert,
    recipients: alert.recipients.filter(({ id }) => !ids.includes(id)),
  }));
  return finish(cib, left, checkIdsExist(RECIPIENT, ids, listRecipients(cib)));
}

function listRecipients({ alerts = [] }: Cib): readonly AlertRecipient[] {
  return alerts.flatMap(({ recipients }) => recipients);
}

interface RecipientEdit {
  readonly alert: Alert;
  readonly recipient: AlertRecipient;
  readonly change: ChangeOf<"addRecipient" | "updateRecipient">;
  readonly problems: readonly Problem[];
}

function setRecipient(cib: Cib, { alert, recipient, change, problems }: RecipientEdit): Edit {
  const { id, value } = recipient;
  const path = `recipient ${quote(id)}`;
  const settings = assignSettings(path, recipient, change);
  const { description: _, ...rest } = recipient;
  const next = { ...rest, ...settings.next };
  const other = alert.recipients.find((each) => each.id !== id && each.value === value);
  const expected = `is already the value of ${other?.id}; use --force to add it anyway`;
  const isRepeated = other !== undefined && change.value !== null && !change.isForced;
  const repeated: Problem = {
    code: "already-exists",
    path,
    found: quote(shownValue("value", value)),
    expected,
  };
  const isNew = alert.recipients.every((each) => each.id !== id);
  const recipients = isNew ? [...alert.recipients, next] : replaceIn(alert.recipients, next);
  return finish(cib, replaceIn(cib.alerts ?? [], { ...alert, recipients }), [
    ...problems,
    ...(isRepeated ? [repeated] : []),
    ...settings.problems,
  ]);
}

/** Sets what was given and keeps the rest; an empty text removes. */
function assignSettings(path: string, current: Settings, given: ChangeOf<SettingChange>) {
  const description = given.description ?? current.description ?? "";
  const meta = assign(`${path} meta attribute`, TABLES.alertMeta, current.meta, given.meta);
  const options = assignValues(current.options, given.options, null);
  const next = { ...(description === "" ? {} : { description }), options, meta: meta.values };
  return { next, problems: meta.problems };
}

function finish(cib: Cib, alerts: readonly Alert[], problems: readonly Problem[]): Edit {
  return problems.length > 0 ? refuse(cib, ...problems) : edited(withList(cib, "alerts", alerts));
}

function replaceIn<Named extends { readonly id: string }>(
  all: readonly Named[],
  next: Named,
): readonly Named[] {
  return all.map((each) => (each.id === next.id ? next : each));
}
