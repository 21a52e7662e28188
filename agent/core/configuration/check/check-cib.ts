/** Checks a configuration as a whole, with its fencing levels and alerts. */
import { canonicalJson, groupBy, hasHiddenPart, shownValue } from "../../../../base/index.ts";
import {
  ALERT_AGENTS,
  type Alert,
  type AlertRecipient,
  type Cib,
  type CibNode,
  type FencingLevel,
  listPrimitives,
  type NameValues,
  type NodeName,
  type Problem,
} from "../../model/index.ts";
import { missingNode, missingResource, namedTwice } from "../change/edit.ts";
import { operationId } from "../define-operation.ts";
import { listIds, type UsedId } from "../listed-ids.ts";
import {
  checkAttributeName,
  checkAttributeValues,
  checkFreeValues,
  checkUtilization,
  checkValues,
} from "../named-values.ts";
import { quote, renderNearNames } from "../near-names.ts";
import { findResource } from "../resource-tree.ts";
import { TABLES } from "../value-tables.ts";
import { checkConstraints } from "./check-constraints.ts";
import { checkResources } from "./check-resources.ts";
import { checkCount, checkPattern, checkScore, checkValueSets } from "./check-rules.ts";

/** Longest id, in characters. */
export const ID_LENGTH_MAX = 300;

// The syntax of XML ids, so that a CIB can always be exported to Pacemaker.
const ID = /^[A-Za-z_][A-Za-z0-9._-]*$/;

/** Node attributes that the cluster itself reads: `on` or absent. */
export const NODE_SWITCHES: readonly string[] = ["standby", "maintenance"];

/** Longest configuration, in characters of JSON: it must fit into one message to the peer. */
export const CIB_SIZE_MAX = 512 * 1024;

/**
 * Every problem of a CIB, in the order of its parts; empty when it may become the configuration.
 * `nodes` are the cluster's members. What the agents' metadata says is not checked here.
 */
export function checkCib(cib: Cib, nodes: readonly NodeName[]): readonly Problem[] {
  return [
    ...checkSettings(cib),
    ...checkNodes(cib, nodes),
    ...checkIds(cib),
    ...checkResources(cib),
    ...checkConstraints(cib, nodes),
    ...checkTags(cib),
    ...checkFencingLevels(cib, nodes),
    ...(cib.alerts ?? []).flatMap(checkAlert),
  ];
}

function checkSettings(cib: Cib): readonly Problem[] {
  const { resourceDefaults: meta, resourceDefaultSets: metaSets } = cib;
  const { operationDefaults: options, operationDefaultSets: optionSets } = cib;
  const parts = [
    ["property", cib.properties, cib.propertySets, TABLES.property, "other"],
    ["resource defaults", meta, metaSets, TABLES.meta, "resourceDefaults"],
    ["operation defaults", options, optionSets, TABLES.operationDefault, "operationDefaults"],
  ] as const;
  return parts.flatMap(([path, plain, sets, table, scope]) => {
    const check = (at: string, values: NameValues) => checkValues(at, values, table);
    return [...check(path, plain), ...checkValueSets(path, sets, check, scope)];
  });
}

function checkNodes(cib: Cib, nodes: readonly NodeName[]): readonly Problem[] {
  return cib.nodes.flatMap((node: CibNode, index) => {
    const { name, attributes, attributeSets, utilization, utilizationSets, score } = node;
    const path = `node ${quote(name)}`;
    const isRepeated = cib.nodes.findIndex((other) => other.name === name) < index;
    const expected = "is listed twice";
    return [
      ...(nodes.includes(name) ? [] : [missingNode(nodes, name)]),
      ...(isRepeated ? [{ code: "duplicate-node", path, found: "", expected }] : []),
      ...checkAttributes(`${path} attribute`, attributes),
      ...checkValueSets(`${path} attribute`, attributeSets, checkAttributes),
      ...checkUtilization(`${path} utilization`, utilization),
      ...checkValueSets(`${path} utilization`, utilizationSets, checkUtilization),
      ...(score === undefined ? [] : checkScore(path, score)),
    ];
  });
}

function checkAttributes(path: string, attributes: NameValues): readonly Problem[] {
  return [
    ...checkAttributeValues(path, attributes),
    ...Object.entries(attributes).flatMap(([attribute, text]) =>
      NODE_SWITCHES.includes(attribute) && text !== "on" ? [badSwitch(path, attribute, text)] : [],
    ),
  ];
}

function badSwitch(path: string, attribute: string, text: string): Problem {
  const expected = "must be on, or left out";
  return { code: "bad-value", path: `${path} ${quote(attribute)}`, found: quote(text), expected };
}

function checkIds(cib: Cib): readonly Problem[] {
  const bearers = groupBy(listIds(cib), ({ id }) => id);
  const repeated = listRepeatedMistakes(cib);
  const own = [...bearers].filter(([id]) => !repeated.has(id));
  return own.flatMap(([id, all]) => [...checkIdSyntax(id), ...checkIdUse(id, all)]);
}

/**
 * Generated operation ids whose problem is already reported elsewhere: the resource's own id is
 * invalid, or it has two operations of this name and interval (`checkResources`).
 */
function listRepeatedMistakes(cib: Cib): ReadonlySet<string> {
  return new Set(
    listPrimitives(cib).flatMap(({ id, operations }) => {
      const made = operations
        .filter((each) => each.id === operationId(id, each.name, each.intervalMs))
        .map((each) => each.id);
      const isWrong = checkIdSyntax(id).length > 0;
      return made.filter((each, index) => isWrong || made.indexOf(each) < index);
    }),
  );
}

// Pacemaker lets one set of values or one rule be used in several places under its one id.
function isShared(all: readonly UsedId[]): boolean {
  const contents = all.map(({ content }) => content);
  return (
    !contents.includes(undefined) &&
    new Set(contents.map((content) => canonicalJson(content))).size === 1
  );
}

function checkIdSyntax(id: string): readonly Problem[] {
  if (ID.test(id) && id.length <= ID_LENGTH_MAX) return [];
  const expected =
    "must begin with a letter or _ and continue with letters, digits and . _ -, at most " +
    `${ID_LENGTH_MAX} characters`;
  return [{ code: "bad-id", path: `id ${quote(id)}`, found: "", expected }];
}

function checkIdUse(id: string, all: readonly UsedId[]): readonly Problem[] {
  if (all.length < 2 || isShared(all)) return [];
  const bearers = all.map(({ bearer }) => bearer);
  const found = bearers.slice(0, 3).join(", ");
  const expected = "have the same id; every id must be unique";
  return [{ code: "duplicate-id", path: `id ${quote(id)}`, found, expected }];
}

/** The problem of a configuration that is too large as a whole; none up to `CIB_SIZE_MAX`. */
export function checkSize(cib: unknown): readonly Problem[] {
  const { length } = canonicalJson(cib);
  if (length <= CIB_SIZE_MAX) return [];
  const found = `${length} characters of JSON`;
  const expected = `at most ${CIB_SIZE_MAX} in all; leave something out`;
  return [{ code: "too-large", path: "configuration", found, expected }];
}

export const FENCING_LEVELS_MAX = 100;

/** Highest index of a fencing level; they are tried from 1 upwards. */
export const FENCING_INDEX_MAX = 9;

export const TAGS_MAX = 200;

/** Problems of tags: without members, named twice in one, and members that do not exist. */
function checkTags(cib: Cib): readonly Problem[] {
  const { tags = [] } = cib;
  const names = new Set(tags.map(({ id }) => id));
  const known = new Set(listIds(cib).map(({ id }) => id));
  const problems = tags.flatMap(({ id, members }): readonly Problem[] => {
    const path = `tag ${quote(id)}`;
    if (members.length === 0) {
      return [{ code: "no-members", path, found: "", expected: "is empty; delete it" }];
    }
    return members.flatMap((member, index) => {
      if (members.indexOf(member) < index) return [namedTwice(path, member)];
      if (names.has(member)) {
        const expected = "is a tag; a tag cannot hold tags";
        return [{ code: "not-a-resource", path, found: quote(member), expected }];
      }
      return known.has(member) ? [] : [missingResource(cib, member, `, but tag ${id} names it`)];
    });
  });
  return [...checkCount("tags", tags.length, TAGS_MAX), ...problems];
}

/** Problems of fencing levels: indexes, targets, devices, and duplicates. */
function checkFencingLevels(cib: Cib, nodes: readonly NodeName[]): readonly Problem[] {
  const { fencingLevels = [] } = cib;
  const problems = fencingLevels.flatMap((level, index) => [
    ...checkLevelIndex(level),
    ...checkTarget(level, nodes),
    ...checkDevices(cib, level),
    ...checkRepeated(level, fencingLevels.slice(0, index)),
  ]);
  return [...checkCount("fencing levels", fencingLevels.length, FENCING_LEVELS_MAX), ...problems];
}

/** The target of a level, in words: `ip1`, `ip.*`, `rack=2`. */
export function renderLevelTarget(target: FencingLevel["target"]): string {
  switch (target.kind) {
    case "node":
      return target.node;
    case "pattern":
      return target.pattern;
    case "attribute":
      return `${target.attribute}=${target.value}`;
  }
}

export function isSameTarget(a: FencingLevel["target"], b: FencingLevel["target"]): boolean {
  return a.kind === b.kind && renderLevelTarget(a) === renderLevelTarget(b);
}

function checkLevelIndex({ id, index }: FencingLevel): readonly Problem[] {
  if (Number.isInteger(index) && index >= 1 && index <= FENCING_INDEX_MAX) return [];
  const expected = `must be a whole number from 1 to ${FENCING_INDEX_MAX}`;
  return [{ code: "bad-value", path: `${levelPath(id)} index`, found: String(index), expected }];
}

function checkTarget({ id, target }: FencingLevel, nodes: readonly NodeName[]): readonly Problem[] {
  switch (target.kind) {
    case "node":
      return nodes.includes(target.node)
        ? []
        : [missingNode(nodes, target.node, `, but fencing level ${id} names it`)];
    case "pattern":
      return checkPattern(`${levelPath(id)} target`, target.pattern);
    case "attribute":
      return checkAttributeName(`${levelPath(id)} target`, target.attribute);
  }
}

function checkDevices(cib: Cib, { id, devices }: FencingLevel): readonly Problem[] {
  const path = levelPath(id);
  if (devices.length === 0) {
    return [{ code: "no-members", path, found: "", expected: "has no device; delete it" }];
  }
  return devices.flatMap((device, index): readonly Problem[] => {
    if (devices.indexOf(device) < index) return [namedTwice(path, device)];
    const resource = findResource(cib, device);
    if (resource === null) {
      return [missingResource(cib, device, `, but fencing level ${id} names it`)];
    }
    if (resource.kind === "primitive" && resource.agent.standard === "stonith") return [];
    const expected = "is not a fence device, whose agent is stonith:…";
    return [{ code: "not-a-device", path, found: quote(device), expected }];
  });
}

function checkRepeated(
  { id, index, target }: FencingLevel,
  earlier: readonly FencingLevel[],
): readonly Problem[] {
  const text = renderLevelTarget(target);
  const same = earlier.find((other) => other.index === index && isSameTarget(other.target, target));
  if (same === undefined) return [];
  const expected = `already covers ${text} at level ${index}; add its devices to that one`;
  return [{ code: "already-exists", path: levelPath(id), found: same.id, expected }];
}

function levelPath(id: string): string {
  return `fencing level ${quote(id)}`;
}

/** A format of texts, and the message for a text that does not match it. */
interface TextForm {
  readonly is: RegExp;
  readonly expected: string;
}

const ANY: TextForm = { is: /./, expected: "must not be empty" };
const MAIL_ADDRESS: TextForm = {
  is: /^[^\s@,<>]+@[^\s@,<>]+$/,
  expected: "must be an address such as ops@example.com",
};

const PORT = "(?:[1-9]\\d{0,3}|[1-5]\\d{4}|6[0-4]\\d{3}|65[0-4]\\d\\d|655[0-2]\\d|6553[0-5])";

const HOST = "(?:\\[[\\da-f:.]+\\]|[^\\s:/@[\\]]+)";

/** Forms of the recipients and options of the built-in agents. */
const FORMS: Readonly<
  Record<
    (typeof ALERT_AGENTS)[number],
    { readonly recipient: TextForm; readonly options: Readonly<Record<string, TextForm>> }
  >
> = {
  mail: {
    recipient: MAIL_ADDRESS,
    options: {
      server: {
        is: new RegExp(`^${HOST}(?::${PORT})?$`, "i"),
        expected: "must be HOST or HOST:PORT, with a port of at most 65535",
      },
      from: MAIL_ADDRESS,
      user: ANY,
      password: ANY,
    },
  },
  webhook: {
    recipient: {
      is: /^https?:\/\/[^\s/]+\S*$/,
      expected: "must be an address that begins with https:// or http://",
    },
    options: {
      secret: { is: /^[\x20-\x7e]+$/, expected: "must be plain characters on one line" },
      header: { is: /^[\w-]+$/, expected: "must be the name of a header" },
      proxy: {
        is: new RegExp(`^http://(?:[^\\s/@]+@)?${HOST}(?::${PORT})?/?$`, "i"),
        expected: "must be http://HOST:PORT or http://USER:PASSWORD@HOST:PORT",
      },
    },
  },
};

export function checkAlert(alert: Alert): readonly Problem[] {
  const { id, path, attributes, select, recipients } = alert;
  const where = `alert ${quote(id)}`;
  const agent = ALERT_AGENTS.find((each) => each === path);
  const forms = agent === undefined ? null : FORMS[agent];
  const executable: TextForm = {
    is: /^\/[^\0]*$/,
    expected: `must be the full path of an executable, ${ALERT_AGENTS.join(" or ")}`,
  };
  const check = (at: string, { options, meta }: Alert | AlertRecipient): readonly Problem[] => [
    ...checkFreeValues(`${at} option`, options),
    ...(forms === null ? [] : checkOptions(at, options, forms.options)),
    ...checkValues(`${at} meta attribute`, meta, TABLES.alertMeta),
  ];
  const isOdd = attributes !== undefined && select?.includes("attributes") !== true;
  const expected = "names attributes without selecting them";
  return [
    ...(forms === null ? checkText(`${where} path`, ["path", path], executable) : []),
    ...(isOdd ? [{ code: "bad-value", path: where, found: "", expected }] : []),
    ...check(where, alert),
    ...recipients.flatMap((recipient) => {
      const at = `recipient ${quote(recipient.id)}`;
      const form = forms?.recipient ?? ANY;
      return [
        ...checkText(`${at} value`, ["value", recipient.value], form),
        ...(hasHiddenPart(recipient.value) ? checkFreeValues(at, { value: recipient.value }) : []),
        ...check(at, recipient),
      ];
    }),
  ];
}

function checkOptions(
  at: string,
  options: NameValues,
  forms: Readonly<Record<string, TextForm>>,
): readonly Problem[] {
  return Object.entries(options).flatMap(([name, text]) => {
    const path = `${at} option ${quote(name)}`;
    const form = Object.hasOwn(forms, name) ? forms[name] : undefined;
    if (form !== undefined) return checkText(path, [name, text], form);
    const expected = `is not known; known: ${renderNearNames(name, Object.keys(forms))}`;
    return [{ code: "unknown-name", path, found: "", expected }];
  });
}

function checkText(
  path: string,
  [name, text]: readonly [name: string, text: string],
  { is, expected }: TextForm,
): readonly Problem[] {
  if (is.test(text) && !text.includes("\0")) return [];
  return [{ code: "bad-value", path, found: quote(shownValue(name, text)), expected }];
}
