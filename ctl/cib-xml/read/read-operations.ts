import { OPERATION_NAMES } from "../../../agent/core/configuration/index.ts";
import type {
  NameValues,
  OperationDefinition,
  ResourceTemplate,
  ValueSet,
} from "../../../agent/core/model/index.ts";
import { CHECK_LEVEL, OPERATION_ATTRIBUTES } from "../operation-attributes.ts";
import { readIntervalText } from "./read-scalars.ts";
import { normalText, OPERATION_DEFINITIONS, readPlainValues, readValues } from "./read-values.ts";
import { type CibElement, withoutEmpty } from "./reading.ts";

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
export function readOperations(element: CibElement): readonly OperationDefinition[] {
  return element.resolved("operations").flatMap((holder) => {
    holder.noteUnread(OPERATIONS);
    return holder.all("op").flatMap((child) => {
      const operation = child.resolve();
      if (operation === null || !isKnown(operation)) return [];
      return [readOperation(operation)];
    });
  });
}

function isKnown(element: CibElement): boolean {
  const name = element.attribute("name") ?? "";
  if (OPERATION_NAMES.includes(name)) return true;
  element.drop(`name="${name}" is not an operation that lb-cluster runs`);
  return false;
}

function readOperation(element: CibElement): OperationDefinition {
  element.noteUnread(element.reading.isOldSchema ? READ_OF_OLD : READ);
  const meta = readValues(element, {
    name: "meta_attributes",
    definitions: OPERATION_DEFINITIONS,
  });
  const given = readPlainValues(element, { name: "instance_attributes" });
  const { options: fromParameters, parameters } = splitParameters(element, given);
  const { timeout: metaTimeout, interval: _, ...metaOptions } = meta.values;
  const timeout = element.attribute("timeout") ?? metaTimeout ?? fromParameters["timeout"];
  const { timeout: _timeout, ...moved } = fromParameters;
  noteOverridden(element, meta.values);
  const optionSets = withoutOverridden(element, meta.sets);
  return {
    id: element.id,
    name: element.attribute("name") ?? "",
    intervalMs: readTime(element, "interval", element.attribute("interval")) ?? 0,
    timeoutMs: readTime(element, "timeout", timeout ?? null),
    options: { ...moved, ...metaOptions, ...readOptions(element) },
    ...withoutEmpty({ optionSets, parameters }),
  };
}

/**
 * Removes `requires` from the operations of an old document. The value of the first start or
 * promote operation becomes a meta attribute of the resource, unless it already has one.
 */
export function moveRequires(
  owner: CibElement,
  given: Pick<ResourceTemplate, "meta" | "operations">,
): Pick<ResourceTemplate, "meta" | "operations"> {
  if (!owner.reading.isOldSchema) return given;
  let { meta } = given;
  const operations = given.operations.map((operation) => {
    const { [REQUIRES]: required, ...options } = operation.options;
    if (required === undefined) return operation;
    const isStarting = operation.name === "start" || operation.name === "promote";
    const counts = isStarting && meta[REQUIRES] === undefined;
    if (counts) meta = { ...meta, [REQUIRES]: required };
    const why = isStarting
      ? `${owner.subject} already requires ${meta[REQUIRES]}`
      : "only a start or a promotion requires anything";
    const subject = `op ${operation.id}: ${REQUIRES}`;
    if (counts) owner.note("changed", subject, `is a meta attribute of ${owner.subject}`);
    else owner.note("dropped", subject, `is ignored: ${why}`);
    return { ...operation, options };
  });
  return { meta, operations };
}

// An attribute of the element takes precedence over every set, whatever the score.
function noteOverridden(element: CibElement, values: NameValues): void {
  for (const [name, value] of Object.entries(values)) {
    const own = element.attribute(name);
    if (own === null || normalText(OPERATION_DEFINITIONS.get(name), own) === value) continue;
    const reason = `is ignored: ${name}="${own}" comes first`;
    element.drop(`its meta attribute ${name}="${value}" ${reason}`);
  }
}

function withoutOverridden(element: CibElement, sets: readonly ValueSet[]): readonly ValueSet[] {
  return sets.map((set) => {
    const entries = Object.entries(set.values);
    const kept = entries.filter(([name]) => element.attribute(name) === null);
    if (kept.length < entries.length) {
      const text = `gives values that ${set.id} gives too: the set's values are never used`;
      element.change(text);
    }
    return { ...set, values: Object.fromEntries(kept) };
  });
}

function readOptions(element: CibElement): NameValues {
  const options: Record<string, string> = {};
  const names = element.reading.isOldSchema
    ? [...OPERATION_ATTRIBUTES, REQUIRES]
    : OPERATION_ATTRIBUTES;
  for (const name of names) {
    const text = element.attribute(name);
    if (text !== null) options[name] = normalText(OPERATION_DEFINITIONS.get(name), text);
  }
  return options;
}

function splitParameters(element: CibElement, given: NameValues) {
  const isOption = ([name]: readonly [string, string]): boolean =>
    name === CHECK_LEVEL ||
    (element.reading.isOldSchema && OPTIONS_AMONG_PARAMETERS.includes(name));
  const entries = Object.entries(given);
  return {
    options: Object.fromEntries(entries.filter(isOption)),
    parameters: Object.fromEntries(entries.filter((entry) => !isOption(entry))),
  };
}

/** Milliseconds; null when there is no such option, or, with a note, when it is not a duration. */
function readTime(
  element: CibElement,
  name: "interval" | "timeout",
  text: string | null,
): number | null {
  if (text === null) return null;
  const milliseconds = readIntervalText(text);
  if (milliseconds === null) {
    const isMonitor = element.attribute("name") === "monitor";
    const repeated = isMonitor ? "the resource is not monitored by it" : "it is not repeated";
    const outcome = name === "interval" ? repeated : "the default timeout applies";
    element.drop(`${name}="${text}" is not a duration: ${outcome}`);
  }
  return milliseconds;
}
