/** State shared by the parts that read keepalived.conf, and the resources that they make. */

import type {
  Condition,
  Constraint,
  NameValues,
  NodeName,
  Primitive,
  Resource,
  ResourceAgentName,
  Rule,
} from "../../agent/core/model/index.ts";
import { ADDRESS_AGENT, SERVERS } from "../../base/index.ts";
import { badOldConfig, type FileReading } from "./old-cluster.ts";
import { allOf, type Statement } from "./parse-keepalived.ts";

/** The file of this host, and that of the other host if it is known. */
export interface KeepalivedFiles {
  readonly file: string;
  readonly own: Statement;
  readonly other: Statement | undefined;
  /** The config ids with which `@` lines were read, this host first; absent: there are none. */
  readonly ids?: readonly string[];
}

/** What the file alone does not say. */
export interface KeepalivedHost {
  /** Types of the agents whose servers work on this host, with their default files. */
  readonly servers: readonly string[];
  /** True: the user `keepalived_script` exists, and so runs the scripts. */
  readonly hasScriptUser: boolean;
  /** The text of a script; "" for a binary, or one that is missing. */
  readonly readScript: (path: string) => string;
  /** True when somebody else than root could replace the program. */
  readonly isUnsafe: (path: string) => boolean;
}

export interface Reading extends FileReading, KeepalivedFiles {
  readonly host: KeepalivedHost;
  /** This host first; empty while the nodes are unknown. */
  readonly nodes: readonly NodeName[];
  readonly takeId: (...parts: readonly string[]) => string;
  /** The resources so far, by a key that means the same in the files of both hosts. */
  readonly made: Map<string, Primitive>;
  /** The same for the other host's file; null: there is none. */
  readonly madeByOther: ReadonlyMap<string, Primitive> | null;
  readonly resources: Resource[];
  readonly constraints: Constraint[];
}

/** A resource that a setting asks for. */
export interface Wanted {
  readonly key: string;
  readonly id: string;
  readonly type: string;
  readonly parameters: NameValues;
  readonly intervalMs?: number;
}

const MONITOR_MS = 10_000;

export function agentOf(type: string): ResourceAgentName {
  const known = [ADDRESS_AGENT, ...SERVERS].find((one) => one.type === type);
  return { standard: "ocf", provider: known?.provider ?? "lb", type };
}

/** Makes the resource. Parameters that the other host's file gives other values get a rule. */
export function makePrimitive(reading: Reading, wanted: Wanted): Primitive {
  const { key, id, type, parameters, intervalMs = MONITOR_MS } = wanted;
  const operations = [
    { id: `${id}-monitor`, name: "monitor", intervalMs, timeoutMs: null, options: {} },
  ];
  const agent = agentOf(type);
  const plain = { kind: "primitive", id, agent, parameters, meta: {}, operations } as const;
  const there = reading.madeByOther?.get(key)?.parameters ?? parameters;
  // `tracks` holds ids, which are those of this file.
  const names = Object.keys({ ...parameters, ...there }).filter(
    (name) => name !== "tracks" && parameters[name] !== there[name],
  );
  const [, peer] = reading.nodes;
  let made: Primitive = plain;
  if (names.length > 0) {
    reading.lines.carry(id, `the other host keeps its own ${names.join(", ")}`, null);
  }
  if (names.length > 0 && peer !== undefined) {
    const values = Object.fromEntries(names.map((name) => [name, there[name] ?? ""]));
    const rule = ruleOf(reading.takeId(id, peer, "rule"), [compare("#uname", "eq", peer)]);
    made = { ...plain, parameterSets: [{ id: reading.takeId(id, peer), score: 1, rule, values }] };
  }
  reading.made.set(key, made);
  return made;
}

/** The id of a resource that runs on both hosts, made at the first call for its key. */
export function needClone(reading: Reading, wanted: Wanted): { id: string; clone: string } {
  let child = reading.made.get(wanted.key);
  if (child === undefined) {
    child = makePrimitive(reading, { ...wanted, id: reading.takeId(wanted.id) });
    const id = reading.takeId(child.id, "clone");
    reading.resources.push({ kind: "clone", id, meta: { interleave: "true" }, child });
  }
  const clone = reading.resources.find((each) => each.kind === "clone" && each.child === child);
  return { id: child.id, clone: clone?.id ?? "" };
}

export function compare(
  attribute: string,
  operation: "eq" | "ne" | "defined",
  value: string | null = null,
): Condition {
  return { kind: "attribute", attribute, operation, value, type: null, valueSource: "literal" };
}

export function ruleOf(id: string, conditions: readonly Condition[]): Rule {
  return { kind: "rule", id, combine: "and", conditions };
}

/** The address starts after the clone, and stops before it. */
export function orderAfter(
  { takeId }: Reading,
  { resource, clone }: { readonly resource: string; readonly clone: string },
  strength: "Mandatory" | "Optional",
): Constraint {
  const actions = { firstAction: "start", thenAction: "start", isSymmetrical: true } as const;
  const id = takeId("order", clone, resource);
  // biome-ignore lint/suspicious/noThenProperty: the word of the constraint; never awaited.
  return { kind: "order", id, first: clone, then: resource, strength, ...actions };
}

/** The last statement of `global_defs` with this keyword. */
export function globalOf({ own }: Reading, keyword: string): Statement | undefined {
  return allOf(own, "global_defs")
    .flatMap((block) => allOf(block, keyword))
    .at(-1);
}

/** A number of the file, which keepalived writes in decimal; undefined: there is no statement. */
export function readNumber(
  { problems }: Reading,
  statement: Statement | undefined,
  at = 0,
): number | undefined {
  if (statement === undefined) return undefined;
  const { keyword, values, place } = statement;
  const text = values[at] ?? "";
  if (/^[+-]?\d{1,5}(?:\.\d+)?$/.test(text)) return Number(text);
  problems.push(badOldConfig(`${place}: ${keyword}`, text, "must be a number below 100000"));
  return undefined;
}
