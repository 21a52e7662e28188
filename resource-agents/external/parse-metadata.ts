import { oneLine } from "../../base/index.ts";
import { childOf, childrenOf, readXml, type XmlElement } from "../../xml/index.ts";
import {
  parseDurationMs,
  type ResourceAgentActionMetadata,
  type ResourceAgentActionName,
  type ResourceAgentMetadata,
  type ResourceAgentParameter,
} from "../contract.ts";

const ACTION_TIMEOUT_DEFAULT_MS = 20_000;
const ACTION_NAMES: readonly (ResourceAgentActionName | "meta-data")[] = [
  "start",
  "stop",
  "monitor",
  "reload",
  "reload-agent",
  "promote",
  "demote",
  "notify",
  "migrate_to",
  "migrate_from",
  "validate-all",
  "meta-data",
];

/** Names of roles before the OCF resource agent API 1.1. */
const ROLE_NAMES: Readonly<Record<string, string>> = { Master: "Promoted", Slave: "Unpromoted" };

/** Up to this many words may stand before the secret: "MySQL replication user password". */
const WORDS_BEFORE_MAX = 5;

/**
 * A description that begins by naming a secret: "Password for the web page", "The user's password".
 * Words that show another subject end the search: "Path of the password file", "Whether a password
 * is needed", "Use an empty password", "Password file".
 */
const NAMES_SECRET = new RegExp(
  [
    "^(?:(?:the|an?|optional)\\s+)?",
    "(?:(?!(?:",
    [
      "the|an?|any|no|not|if|whether|when|than",
      "of|for|to|in|on|by|with|without|from|as|at|per|is|are|has|have|that|which|where|how",
      "use|allow|accept|ask|require|need|enable|disable|send|read|store|hide|show|skip|prompt",
      "(?:us|allow|contain|hold|stor|includ|requir|need|send|ask)(?:es|s|ing)",
    ].join("|"),
    `)\\b)[\\w'’/-]+\\s+){0,${WORDS_BEFORE_MAX}}?`,
    "(?:passwords?|passwd|passphrase|secret|(?:pre-?)?shared key|(?:shared|api|access) secret",
    "|(?:secret|api) key)",
    // Its purpose may follow, or the end of the sentence; another noun would be the subject.
    "(?=\\s*(?:$|[.,;:()]|\\n)",
    "|\\s+(?:for|of|to|that|which|used|required|needed|with|when|if|in|on|by|as)\\b)",
  ].join(""),
  "i",
);

/**
 * Reads what an agent prints for `meta-data`; a fence agent prints the same kind of document. Null
 * when that is not metadata of the OCF API.
 */
export function parseMetadata(
  xml: string,
  provider: string,
  standard: "ocf" | "stonith" = "ocf",
): ResourceAgentMetadata | null {
  const root = readRoot(xml);
  if (root === null || root.name !== "resource-agent") return null;
  const type = root.attributes["name"];
  if (type === undefined) return null;
  const parameters = nested(root, "parameters", "parameter").flatMap(readParameter);
  return {
    standard,
    provider,
    type,
    version: childText(root, "version") || (root.attributes["version"] ?? "0"),
    shortDescription: childText(root, "shortdesc") || (root.attributes["shortdesc"] ?? ""),
    longDescription: childText(root, "longdesc"),
    parameters,
    actions: nested(root, "actions", "action").flatMap(readAction),
  };
}

/** The attributes of all actions in metadata by name, also of those that only fence agents have. */
export function parseActions(xml: string): ReadonlyMap<string, XmlElement["attributes"]> {
  const root = readRoot(xml);
  const actions = root === null ? [] : nested(root, "actions", "action");
  return new Map(actions.map(({ attributes }) => [attributes["name"] ?? "", attributes]));
}

function readRoot(xml: string): XmlElement | null {
  const read = readXml(xml, "lenient");
  return read.kind === "document" ? read.root : null;
}

function readParameter(element: XmlElement): ResourceAgentParameter[] {
  const name = element.attributes["name"];
  if (name === undefined) return [];
  const content = childOf(element, "content");
  const type = content?.attributes["type"];
  const group = element.attributes["unique-group"];
  const isDeprecated =
    isOn(element.attributes["deprecated"]) || childOf(element, "deprecated") !== null;
  const formerName = element.attributes["obsoletes"];
  const shortDescription = childText(element, "shortdesc");
  const longDescription = childText(element, "longdesc");
  const isSecret = type !== "boolean" && describesSecret([shortDescription, longDescription]);
  return [
    {
      name,
      type: type === "integer" || type === "boolean" ? type : "string",
      isRequired: isOn(element.attributes["required"]),
      isUnique: isOn(element.attributes["unique"]) || group !== undefined,
      ...(group === undefined ? {} : { uniqueGroup: group }),
      ...(isDeprecated ? { isDeprecated } : {}),
      ...(formerName === undefined ? {} : { formerName }),
      ...(isSecret ? { isSecret } : {}),
      ...(isOn(element.attributes["reloadable"]) ? { isReloadable: true } : {}),
      defaultValue: content?.attributes["default"] ?? null,
      shortDescription,
      longDescription,
    },
  ];
}

function readAction(element: XmlElement): ResourceAgentActionMetadata[] {
  const name = ACTION_NAMES.find((known) => known === element.attributes["name"]);
  if (name === undefined) return [];
  const timeoutMs = parseDurationMs(element.attributes["timeout"] ?? "");
  const intervalMs = parseDurationMs(element.attributes["interval"] ?? "0") ?? 0;
  const depth = element.attributes["depth"];
  const role = element.attributes["role"];
  return [
    {
      name,
      timeoutMs: timeoutMs ?? ACTION_TIMEOUT_DEFAULT_MS,
      intervalMs,
      ...(depth !== undefined && /^[0-9]{1,4}$/.test(depth) ? { depth: Number(depth) } : {}),
      ...(role === undefined ? {} : { role: ROLE_NAMES[role] ?? role }),
    },
  ];
}

function nested(root: XmlElement, listName: string, itemName: string): XmlElement[] {
  return childrenOf(root, listName).flatMap((list) => childrenOf(list, itemName));
}

function childText(element: XmlElement, name: string): string {
  return childOf(element, name)?.text.trim() ?? "";
}

/** True for an attribute of metadata that is switched on. */
export function isOn(text: string | undefined): boolean {
  return text === "1" || text === "true";
}

/** True when one of a parameter's descriptions says that its value is a password or the like. */
export function describesSecret(descriptions: readonly string[]): boolean {
  return descriptions.some((text) => NAMES_SECRET.test(oneLine(text)));
}
