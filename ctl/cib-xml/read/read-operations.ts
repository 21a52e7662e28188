import { OPERATION_NAMES } from "../../../agent/core/configuration/index.ts";
import type {
  NameValues,
  OperationDefinition,
  ResourceTemplate,
  ValueSet,
} from "../../../agent/core/model/index.ts";
import { CHECK_LEVEL, OPERATION_ATTRIBUTES } from "../operation-attributes.ts";
import { attributeOf, childrenOf, type XmlElement } from "../xml-document.ts";
import { readIntervalText } from "./read-scalars.ts";
import { normalText, OPERATION_DEFINITIONS, readPlainValues, readValues } from "./read-values.ts";
import {
  idOf,
  note,
  noteChanged,
  noteDropped,
  noteUnread,
  type Reading,
  resolve,
  resolvedChildren,
  subjectOf,
  withoutEmpty,
} from "./reading.ts";

const READ = {
  attributes: ["id", "name", "interval", "timeout", ...OPERATION_ATTRIBUTES],
  children: ["meta_attributes", "instance_attributes"],
};

// Before pacemaker-3.0 this was an option of operations; later schemas have it on the resource.
const REQUIRES = "requires";
const READ_OF_OLD = { ...READ, attributes: [...READ.attributes, REQUIRES] };

const OPERATIONS = { attributes: ["id", "id-ref"], children: ["op"] };

// Before pacemaker-3.0 these options could be written among the parameters of an operation.
const OPTIONS_AMONG_PARAMETERS: readonly string[] = [...OPERATION_ATTRIBUTES, "timeout", REQUIRES];

/** Reads all operations below an element, references followed. */
export function readOperations(
  reading: Reading,
  element: XmlElement,
): readonly OperationDefinition[] {
  return resolvedChildren(reading, element, "operations").flatMap((holder) => {
    noteUnread(reading, holder, OPERATIONS);
    return childrenOf(holder, "op").flatMap((child) => {
      const operation = resolve(reading, child);
      if (operation === null || !isKnown(reading, operation)) return [];
      return [readOperation(reading, operation)];
    });
  });
}

function isKnown(reading: Reading, element: XmlElement): boolean {
  const name = attributeOf(element, "name") ?? "";
  if (OPERATION_NAMES.includes(name)) return true;
  noteDropped(reading, element, `name="${name}" is not an operation that lb-cluster runs`);
  return false;
}

function readOperation(reading: Reading, element: XmlElement): OperationDefinition {
  noteUnread(reading, element, reading.isOldSchema ? READ_OF_OLD : READ);
  const meta = readValues(reading, element, {
    name: "meta_attributes",
    definitions: OPERATION_DEFINITIONS,
  });
  const given = readPlainValues(reading, element, { name: "instance_attributes" });
  const { options: fromParameters, parameters } = splitParameters(reading, given);
  const { timeout: metaTimeout, interval: _, ...metaOptions } = meta.values;
  const timeout = attributeOf(element, "timeout") ?? metaTimeout ?? fromParameters["timeout"];
  const { timeout: _timeout, ...moved } = fromParameters;
  noteOverridden(reading, element, meta.values);
  const optionSets = withoutOverridden(reading, element, meta.sets);
  return {
    id: idOf(element),
    name: attributeOf(element, "name") ?? "",
    intervalMs: readTime(reading, element, ["interval", attributeOf(element, "interval")]) ?? 0,
    timeoutMs: readTime(reading, element, ["timeout", timeout ?? null]),
    options: { ...moved, ...metaOptions, ...readOptions(reading, element) },
    ...withoutEmpty({ optionSets, parameters }),
  };
}

/**
 * Removes `requires` from the operations of an old document. The value of the first start or
 * promote operation becomes a meta attribute of the resource, unless it already has one.
 */
export function moveRequires(
  reading: Reading,
  owner: XmlElement,
  given: Pick<ResourceTemplate, "meta" | "operations">,
): Pick<ResourceTemplate, "meta" | "operations"> {
  if (!reading.isOldSchema) return given;
  let { meta } = given;
  const operations = given.operations.map((operation) => {
    const { [REQUIRES]: required, ...options } = operation.options;
    if (required === undefined) return operation;
    const isStarting = operation.name === "start" || operation.name === "promote";
    const counts = isStarting && meta[REQUIRES] === undefined;
    if (counts) meta = { ...meta, [REQUIRES]: required };
    const why = isStarting
      ? `${subjectOf(owner)} already requires ${meta[REQUIRES]}`
      : "only a start or a promotion requires anything";
    note(reading, owner, {
      kind: counts ? "changed" : "dropped",
      subject: `op ${operation.id}: ${REQUIRES}`,
      text: counts ? `is a meta attribute of ${subjectOf(owner)}` : `is ignored: ${why}`,
    });
    return { ...operation, options };
  });
  return { meta, operations };
}

// An attribute of the element takes precedence over every set, whatever the score.
function noteOverridden(reading: Reading, element: XmlElement, values: NameValues): void {
  for (const [name, value] of Object.entries(values)) {
    const own = attributeOf(element, name);
    if (own === null || normalText(OPERATION_DEFINITIONS.get(name), own) === value) continue;
    const reason = `is ignored: ${name}="${own}" comes first`;
    noteDropped(reading, element, `its meta attribute ${name}="${value}" ${reason}`);
  }
}

function withoutOverridden(
  reading: Reading,
  element: XmlElement,
  sets: readonly ValueSet[],
): readonly ValueSet[] {
  return sets.map((set) => {
    const entries = Object.entries(set.values);
    const kept = entries.filter(([name]) => attributeOf(element, name) === null);
    if (kept.length < entries.length) {
      const text = `gives values that ${set.id} gives too: the set's values are never used`;
      noteChanged(reading, element, text);
    }
    return { ...set, values: Object.fromEntries(kept) };
  });
}

function readOptions(reading: Reading, element: XmlElement): NameValues {
  const options: Record<string, string> = {};
  const names = reading.isOldSchema ? [...OPERATION_ATTRIBUTES, REQUIRES] : OPERATION_ATTRIBUTES;
  for (const name of names) {
    const text = attributeOf(element, name);
    if (text !== null) options[name] = normalText(OPERATION_DEFINITIONS.get(name), text);
  }
  return options;
}

function splitParameters(
  reading: Reading,
  given: NameValues,
): { readonly options: NameValues; readonly parameters: NameValues } {
  const isOption = ([name]: readonly [string, string]): boolean =>
    name === CHECK_LEVEL || (reading.isOldSchema && OPTIONS_AMONG_PARAMETERS.includes(name));
  const entries = Object.entries(given);
  return {
    options: Object.fromEntries(entries.filter(isOption)),
    parameters: Object.fromEntries(entries.filter((entry) => !isOption(entry))),
  };
}

/** Milliseconds; null when there is no such option, or, with a note, when it is not a duration. */
function readTime(
  reading: Reading,
  element: XmlElement,
  [name, text]: readonly [name: "interval" | "timeout", text: string | null],
): number | null {
  if (text === null) return null;
  const milliseconds = readIntervalText(text);
  if (milliseconds === null) {
    const isMonitor = attributeOf(element, "name") === "monitor";
    const repeated = isMonitor ? "the resource is not monitored by it" : "it is not repeated";
    const outcome = name === "interval" ? repeated : "the default timeout applies";
    noteDropped(reading, element, `${name}="${text}" is not a duration: ${outcome}`);
  }
  return milliseconds;
}
