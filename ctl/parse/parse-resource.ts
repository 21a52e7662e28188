/** Parses the words of `lbctl resource …` into changes. Pure; throws `CtlError`. */
import { isCloneAttribute, parseDuration } from "../../agent/core/configuration/index.ts";
import type {
  Change,
  CloneInput,
  NameValues,
  OperationInput,
  ResourceAgentName,
} from "../../agent/core/model/index.ts";
import { badUsage, refused } from "../ctl-error.ts";
import { expectWords, oneWord, parseFilledValues, parseValues, someWords } from "./parse-values.ts";

/** The values of `--before` and `--after`. */
export type Place = Partial<Readonly<Record<"before" | "after", string>>>;

/** Options of `resource create` that are given as flags. */
export interface CreateOptions extends Place {
  readonly group?: string;
  readonly isDisabled?: boolean;
}

const CREATE =
  "resource create ID AGENT [NAME=VALUE...] [op ACTION NAME=VALUE...]... [meta NAME=VALUE...] " +
  "[clone|promotable [CLONE-ID] [NAME=VALUE...]] [--group GROUP [--before ID | --after ID]] " +
  "[--disabled] [--no-default-ops] [--force] [--wait[=N]]";
/** A prefix that no resource id can have. */
const RESOURCE_AGENT_NAME = /^(?:ocf|systemd|lsb|service|stonith):/;
const LIFETIME = "lifetime=";
const CLONE_SECTIONS = ["clone", "promotable"];
const NOT_SUPPORTED: ReadonlyMap<string, string> = new Map([
  ["master", "'master' is not supported, use 'promotable'"],
  ["bundle", "'bundle' is not supported by this release: it runs no containers"],
]);

/** `resource create`. Operations that the agent recommends are added by the daemon. */
export function parseCreate(words: readonly string[], options: CreateOptions = {}): Change {
  const [id, agent, ...rest] = words;
  if (id === undefined || agent === undefined) throw badUsage(CREATE);
  if (RESOURCE_AGENT_NAME.test(id)) {
    const expected = `expected an id first, as in "resource create ${agent} ${id}"`;
    throw refused(`'${id}' is the name of an agent, ${expected}`);
  }
  if (options.group === undefined && (options.before ?? options.after) !== undefined) {
    throw refused("--before and --after need --group");
  }
  const { parameters, operations, meta, clone } = parseSections(rest, CLONE_SECTIONS);
  if (clone !== null && options.group !== undefined) {
    throw refused("you can specify only one of clone, promotable or --group");
  }
  const role: NameValues = options.isDisabled === true ? { "target-role": "Stopped" } : {};
  return {
    kind: "createResource",
    id,
    agent: parseResourceAgentName(agent),
    parameters: parseFilledValues(parameters),
    meta: { ...parseFilledValues(meta), ...(clone === null ? role : {}) },
    operations,
    defaultOperations: [],
    group: options.group ?? null,
    before: options.before ?? null,
    after: options.after ?? null,
    ...(clone === null ? {} : { clone: { ...clone, meta: { ...clone.meta, ...role } } }),
  };
}

/** `resource clone ID [CLONE-ID] [NAME=VALUE...]`, and `resource promotable` in the same form. */
export function parseClone(verb: "clone" | "promotable", words: readonly string[]): Change {
  const [id, ...rest] = words;
  if (id === undefined) throw badUsage(`resource ${verb} ID [CLONE-ID] [NAME=VALUE...]`);
  return { kind: "cloneResource", id, clone: parseCloneInput(verb, rest) };
}

export function parseUnclone(words: readonly string[]): Change {
  return { kind: "uncloneResource", id: oneWord(words, "resource unclone ID") };
}

/** An id if one is given, then meta attributes; the word `meta` may stand in front of them. */
function parseCloneInput(verb: "clone" | "promotable", words: readonly string[]): CloneInput {
  const [first] = words;
  const hasId = first !== undefined && !first.includes("=") && first !== "meta";
  const rest = (hasId ? words.slice(1) : words).filter((word) => word !== "meta");
  const meta = parseFilledValues(rest);
  return {
    id: hasId ? first : null,
    meta: verb === "promotable" ? { ...meta, promotable: "true" } : meta,
  };
}

export function parseUpdate(words: readonly string[]): Change {
  const [id, ...rest] = words;
  if (id === undefined || rest.length === 0) {
    throw badUsage("resource update ID [NAME=VALUE...] [op ...] [meta ...]");
  }
  const { parameters, operations, meta } = parseSections(rest);
  return {
    kind: "updateResource",
    id,
    parameters: parseValues(parameters),
    meta: parseValues(meta),
    operations,
  };
}

/** `resource meta`: an empty value removes the option. */
export function parseMeta(words: readonly string[]): Change {
  const [id, ...rest] = words;
  if (id === undefined || rest.length === 0) throw badUsage("resource meta ID NAME=VALUE...");
  return { kind: "setResourceMeta", ids: [id], values: parseValues(rest) };
}

/** `resource disable ID...`. */
export function parseDisable(words: readonly string[]): readonly Change[] {
  const ids = parseIds(words, "disable");
  return [{ kind: "setResourceMeta", ids, values: { "target-role": "Stopped" } }];
}

/** The resources of `resource VERB ID...`: at least one. */
export function parseIds(words: readonly string[], verb: string): readonly string[] {
  return someWords(words, `resource ${verb} ID...`);
}

/** `resource delete`, one change for each id. */
export function parseDelete(words: readonly string[]): readonly Change[] {
  return parseIds(words, "delete").map((id) => ({ kind: "deleteResource", id }));
}

/** `resource op add` and `resource op remove`: the resource, the operation, its options. */
export function parseOperationChange(kind: "add" | "remove", words: readonly string[]): Change {
  const [id, name, ...rest] = words;
  if (id === undefined || name === undefined || name.includes("=")) {
    throw badUsage(`resource op ${kind} ID ACTION [NAME=VALUE...]`);
  }
  const operation = { name, options: parseFilledValues(rest) };
  if (kind === "remove") return { kind: "removeOperation", id, operation };
  if (rest.length === 0) throw badUsage("resource op add ID ACTION NAME=VALUE [NAME=VALUE...]");
  return { kind: "addOperation", id, operation };
}

/** `resource group add` and `resource group remove`. */
export function parseGroup(
  verb: "add" | "remove",
  words: readonly string[],
  options: CreateOptions = {},
): Change {
  const [group, ...members] = words;
  if (group === undefined || (verb === "add" && members.length === 0)) {
    throw badUsage(`resource group ${verb} GROUP ID...`);
  }
  if (verb === "remove") return { kind: "ungroupResources", group, members };
  const { before = null, after = null } = options;
  return { kind: "groupResources", group, members, before, after };
}

/** `resource move`, `ban` and `clear`: the resource and perhaps a node. */
export function parsePlacement(verb: string, words: readonly string[]) {
  const plain = words.filter((word) => !word.startsWith(LIFETIME));
  const given = words.filter((word) => word.startsWith(LIFETIME));
  const usage = `resource ${verb} ID [NODE]${verb === "clear" ? "" : " [lifetime=LIFETIME]"}`;
  expectWords(plain, [1, 2], usage);
  if (given.length > (verb === "clear" ? 0 : 1)) throw badUsage(usage);
  const [lifetime] = given;
  const lifetimeMs = lifetime === undefined ? null : parseLifetime(lifetime.slice(LIFETIME.length));
  return { id: plain[0] ?? "", node: plain[1] ?? null, lifetimeMs };
}

function parseLifetime(text: string): number {
  const durationMs = parseDuration(text);
  if (durationMs !== null && durationMs >= 1000) return durationMs;
  throw refused(`lifetime '${text}': expected 1 s to 24 days, such as PT1H, P1DT12H, 30min or 2h`);
}

/**
 * `ocf:heartbeat:IPaddr2`, also as `crm_mon` of RHEL 7 printed it (`ocf::heartbeat:IPaddr2`),
 * `systemd:haproxy`, or a type alone, which the daemon completes.
 */
export function parseResourceAgentName(text: string): ResourceAgentName {
  const [standard = "", provider = "", ...rest] = text.replace(/^ocf::/, "ocf:").split(":");
  const refusal = `invalid agent name '${text}': expected ocf:PROVIDER:TYPE or systemd:UNIT`;
  if (text !== "" && !text.includes(":")) return { standard: "", provider: null, type: text };
  if (standard === "" || provider === "") throw refused(refusal);
  if (standard !== "ocf") return { standard, provider: null, type: [provider, ...rest].join(":") };
  const [type = ""] = rest;
  if (rest.length !== 1 || type === "") throw refused(refusal);
  return { standard, provider, type };
}

function parseSections(words: readonly string[], cloneSections: readonly string[] = []) {
  const parameters: string[] = [];
  const meta: string[] = [];
  const clone: string[] = [];
  const operations: string[][] = [];
  let verb: "clone" | "promotable" | null = null;
  let section = parameters;
  for (const word of words) {
    const unsupported = NOT_SUPPORTED.get(word);
    if (unsupported !== undefined) throw refused(unsupported);
    if (cloneSections.includes(word)) {
      if (verb !== null) throw refused("you can specify only one of clone or promotable");
      verb = word === "clone" ? "clone" : "promotable";
      section = clone;
    } else if (word === "op") {
      section = [];
      operations.push(section);
    } else if (word === "meta") {
      section = meta;
    } else {
      // After `clone`, pcs 0.12 gives `meta` to the clone, older ones to the resource in it.
      const isOfClone = verb !== null && section === meta && isCloneAttribute(nameOf(word));
      (isOfClone ? clone : section).push(word);
    }
  }
  return {
    parameters,
    meta,
    operations: operations.flatMap(parseOperations),
    clone: verb === null ? null : parseCloneInput(verb, clone),
  };
}

function nameOf(word: string): string {
  return word.split("=", 1)[0] ?? "";
}

/** The words after one `op`: an action and its options, and perhaps further ones. */
function parseOperations(words: readonly string[]): readonly OperationInput[] {
  const starts = words.flatMap((word, index) => (word.includes("=") ? [] : [index]));
  const rule = "When using 'op' you must specify an operation name and at least one option";
  if (starts[0] !== 0) throw refused(rule);
  return starts.map((start, index) => {
    const options = words.slice(start + 1, starts[index + 1]);
    if (options.length === 0) throw refused(rule);
    return { name: words[start] ?? "", options: parseFilledValues(options) };
  });
}
