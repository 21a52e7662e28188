/** Tools that show and set attributes of nodes and options of the cluster. */

import { readText } from "../../agent/core/configuration/index.ts";
import type { Cib } from "../../agent/core/model/index.ts";
import { parseBoolean } from "../../base/index.ts";
import { CtlError, EXIT } from "../ctl-error.ts";
import { renderCount } from "../render/status/status-sections.ts";
import type { Session } from "../session.ts";
import {
  badUsage,
  COMMON_OPTIONS,
  captureWords,
  type Given,
  nodeOfAgent,
  notFound,
  outputOf,
  requiredText,
  runAsWords,
  STATUS,
  statusOf,
  type Tool,
  type ToolOption,
} from "./tool.ts";

const ATTRIBUTE_OPTIONS: readonly ToolOption[] = [
  { flags: "-n, --name <name>", means: "the attribute or option" },
  { flags: "--attr-name <name>", means: "the same" },
  { flags: "-G, --query", means: "show its value (the default)" },
  { flags: "--get-value", means: "the same" },
  { flags: "-v, --update <value>", means: "set it" },
  { flags: "--attr-value <value>", means: "the same" },
  { flags: "-D, --delete", means: "remove it" },
  { flags: "--delete-attr", means: "the same" },
  { flags: "-N, --node <name>", means: "an attribute of this node instead of a cluster option" },
  { flags: "-U, --uname <name>", means: "the same" },
  { flags: "-l, --lifetime <time>", means: "forever, or reboot: until the agent restarts" },
  { flags: "-p, --promotion [resource]", means: "the promotion score of a resource" },
  {
    flags: "-t, --type <section>",
    means: "crm_config, nodes, status, rsc_defaults or op_defaults",
  },
  { flags: "-d, --default <value>", means: "the value to show if none is set" },
  { flags: "-q, --quiet", means: "only the value" },
  { flags: "-Q", means: "the same" },
  { flags: "-z, --utilization", instead: "use 'lbctl node utilization'" },
  { flags: "-P, --pattern <pattern>", instead: "name each attribute" },
  { flags: "-i, --id <id>", means: "accepted: names are unique" },
  { flags: "-s, --set-name <id>", means: "accepted: names are unique" },
  ...COMMON_OPTIONS,
];

/** `crm_attribute`: attributes of nodes, and options of the cluster. */
export const CRM_ATTRIBUTE: Tool = {
  name: "crm_attribute",
  summary: "shows and sets node attributes and cluster options",
  options: ATTRIBUTE_OPTIONS,
  run: (session, given) => attribute(session, given, given.has("promotion")),
};

/** `crm_master`, the older name of `crm_attribute --promotion`. */
export const CRM_MASTER: Tool = {
  name: "crm_master",
  summary: "shows and sets the promotion score of the resource that calls it",
  options: ATTRIBUTE_OPTIONS,
  run: (session, given) => attribute(session, given, true),
};

/** `attrd_updater`: attributes that last until the agent restarts. */
export const ATTRD_UPDATER: Tool = {
  name: "attrd_updater",
  summary: "shows and sets node attributes that last until the agent restarts",
  options: [
    { flags: "-n, --name <name>", means: "the attribute" },
    { flags: "-U, --update <value>", means: "set it" },
    { flags: "-v <value>", means: "the same" },
    { flags: "-B, --update-both <value>", means: "the same" },
    { flags: "-D, --delete", means: "remove it" },
    { flags: "-Q, --query", means: "show its value" },
    { flags: "-N, --node <name>", means: "the node; by default this one" },
    { flags: "-d, --delay <time>", means: "accepted: every change is made at once" },
    { flags: "-q, --quiet", means: "only the value" },
    { flags: "-A, --all", instead: "use 'crm_mon -1 -A'" },
    { flags: "-p, --private", instead: "all attributes are shown" },
    { flags: "-R, --refresh", instead: "attributes are never out of date" },
    ...COMMON_OPTIONS,
  ],
  run: updateAttribute,
};

/** The value of the first of these options that was given. */
function firstText(given: Given, names: readonly string[]): string | undefined {
  const name = names.find((each) => given.has(each));
  return name === undefined ? undefined : given.text(name);
}

/** The name of the attribute that holds a resource's promotion score. */
function promotionOf(given: Given): string {
  const id = given.text("promotion") || (process.env["OCF_RESOURCE_INSTANCE"] ?? "");
  if (id === "") throw badUsage("no resource given: OCF_RESOURCE_INSTANCE is not set");
  return `master-${id}`;
}

async function attribute(
  session: Session,
  given: Given,
  isPromotion: boolean,
): Promise<number | undefined> {
  const name = isPromotion ? promotionOf(given) : (firstText(given, ["name", "attr-name"]) ?? "");
  if (name === "") throw badUsage("no attribute given; use --name or --promotion");
  const node = firstText(given, ["node", "uname"]);
  const lifetime = given.text("lifetime") ?? (isPromotion ? "reboot" : undefined);
  // A resource agent means its own node even if it names none.
  const isOfNode = node ?? lifetime ?? (name === "cluster-name" ? "" : nodeOfAgent());
  const section = given.text("type") ?? (isOfNode === "" ? "crm_config" : "nodes");
  const value = firstText(given, ["update", "attr-value"]);
  const isDeleted = given.has("delete") || given.has("delete-attr");
  if (section === "nodes" || section === "status") {
    const isTransient = lifetime === "reboot" || section === "status";
    const on = node ?? (await ownNode(session));
    if (isDeleted || value !== undefined) {
      return setAttribute(session, { node: on, name, value: value ?? "" }, isTransient);
    }
    const scope = isTransient ? "status" : "nodes";
    return showValue(session, given, { scope, name, value: await valueOn(session, on, name) });
  }
  const place = Object.hasOwn(OPTIONS, section) ? OPTIONS[section] : undefined;
  if (place === undefined) {
    throw badUsage(`--type ${section}: must be one of ${Object.keys(OPTIONS).join(", ")}, nodes`);
  }
  if (isDeleted || value !== undefined) {
    return runAsWords([...place.words, `${name}=${value ?? ""}`], session);
  }
  const found = await session.withAgent(async (agent) =>
    name === "cluster-name"
      ? (await agent.getStatus()).clusterName
      : readText(place.read(await agent.getCib()), name),
  );
  return showValue(session, given, { scope: section, name, value: found });
}

/** Sections with options of the whole cluster: how they are read and set. */
const OPTIONS: Readonly<
  Record<string, { words: readonly string[]; read: (cib: Cib) => Cib["properties"] }>
> = {
  crm_config: { words: ["property", "set", "--force"], read: (cib) => cib.properties },
  rsc_defaults: {
    words: ["resource", "defaults", "update"],
    read: (cib) => cib.resourceDefaults,
  },
  op_defaults: {
    words: ["resource", "op", "defaults", "update"],
    read: (cib) => cib.operationDefaults,
  },
};

async function updateAttribute(session: Session, given: Given): Promise<number | undefined> {
  const name = given.text("name") ?? "";
  if (name === "") throw badUsage("no attribute given; use --name");
  const node = given.text("node") ?? (await ownNode(session));
  const value = firstText(given, ["update", "v", "update-both"]);
  if (value !== undefined || given.has("delete")) {
    return setAttribute(session, { node, name, value: value ?? "" }, true);
  }
  if (!given.has("query")) throw badUsage("no command given; use --update, --delete or --query");
  const found = await valueOn(session, node, name);
  if (found === null) throw notFound(`attribute ${name} of ${node}: not set`);
  const line = `name="${name}" host="${node}" value="${found}"`;
  session.terminal.out(given.has("quiet") ? found : line);
  return;
}

async function ownNode({ withAgent }: Session): Promise<string> {
  const named = nodeOfAgent();
  return named === "" ? (await withAgent((agent) => agent.getStatus())).localNode : named;
}

async function setAttribute(
  session: Session,
  { node, name, value }: Readonly<Record<"node" | "name" | "value", string>>,
  isTransient: boolean,
): Promise<undefined> {
  const failed = failcountOf(name);
  if (failed !== null) {
    if (!/^0?$/.test(value))
      throw badUsage(`${name}: is counted by the cluster; it can only be reset to 0`);
    await outputOf(["resource", "cleanup", failed, `node=${node}`], session);
    return;
  }
  if (isTransient && node === nodeOfAgent()) {
    // The caller is a resource agent inside an operation. `lbctl node attribute` would block:
    // its forecast inspects the nodes, which waits until all operations have ended.
    const command = { kind: "setTransientAttributes", node, values: { [name]: value } } as const;
    await session.withAgent((agent) => agent.runCommand(command));
    return;
  }
  const words = ["node", "attribute", node, `${name}=${value}`];
  await outputOf(isTransient ? [...words, "--transient"] : words, session);
}

/** The value as `lbctl node attribute` shows it to this user; null: there is none. */
async function valueOn(session: Session, node: string, name: string): Promise<string | null> {
  const failed = failcountOf(name);
  if (failed !== null) return readFailcount(session, failed, node);
  const words = ["node", "attribute", node, name];
  const { exitCode, out, errors } = await captureWords(words, session);
  if (exitCode === EXIT.failed) return null;
  if (exitCode !== EXIT.done) throw new CtlError(statusOf(exitCode), ...errors);
  return out;
}

function showValue(
  { terminal }: Session,
  given: Given,
  found: { readonly scope: string; readonly name: string; readonly value: string | null },
): undefined {
  const { scope, name } = found;
  const value = found.value ?? given.text("default");
  if (value === undefined) throw notFound(`${name}: not set in ${scope}`);
  const isShort = given.has("quiet") || given.has("Q");
  terminal.out(isShort ? value : `scope=${scope}  name=${name} value=${value}`);
}

export const CRM_FAILCOUNT: Tool = {
  name: "crm_failcount",
  summary: "shows or forgets how often a resource has failed on a node",
  helpFlags: "--help",
  options: [
    { flags: "-G, --query", means: "show it (the default)" },
    {
      flags: "-D, --delete",
      means: "forget the failures on the node, as 'lbctl resource cleanup' does",
    },
    { flags: "-r, --resource <id>", means: "the resource" },
    { flags: "-N, --node <name>", means: "the node; by default this one" },
    { flags: "-n, --operation <name>", means: "accepted: failures are counted together" },
    { flags: "-I, --interval <time>", means: "accepted" },
    { flags: "-q, --quiet", means: "only the number" },
    ...COMMON_OPTIONS,
  ],
  run: answerFailcount,
};

async function answerFailcount(session: Session, given: Given): Promise<number> {
  const id = requiredText(given, "resource");
  const { terminal, withAgent } = session;
  const node = given.text("node") ?? (await withAgent((agent) => agent.getStatus())).localNode;
  if (given.has("delete")) return runAsWords(["resource", "cleanup", id, `node=${node}`], session);
  const count = (await readFailcount(session, id, node)) ?? "0";
  terminal.out(given.has("quiet") ? count : `scope=status  name=fail-count-${id} value=${count}`);
  return STATUS.ok;
}

/** The resource that a `fail-count-…` attribute belongs to; null for any other attribute. */
function failcountOf(attribute: string): string | null {
  return /^fail-count-([^#]+)(#.*)?$/.exec(attribute)?.[1] ?? null;
}

/** The failcount of the resource on the node, as Pacemaker writes it; null: it never failed. */
async function readFailcount(
  { withAgent }: Session,
  id: string,
  on: string,
): Promise<string | null> {
  const { failcounts } = await withAgent((agent) => agent.getStatus());
  const found = failcounts.find(({ resource, node }) => resource === id && node === on);
  return found === undefined ? null : renderCount(found.count);
}

export const CRM_STANDBY: Tool = {
  name: "crm_standby",
  summary: "shows and sets whether a node is in standby",
  helpFlags: "--help",
  options: [
    { flags: "-G, --query", means: "show whether it is (the default)" },
    { flags: "-v, --update <value>", means: "on or off" },
    { flags: "-D, --delete", means: "the same as off" },
    { flags: "-N, --node <name>", means: "the node; by default this one" },
    { flags: "-l, --lifetime <time>", means: "accepted: it lasts until it is changed" },
    { flags: "-i, --id <id>", means: "accepted" },
    { flags: "-q, --quiet", means: "only the value" },
    ...COMMON_OPTIONS,
  ],
  run: standby,
};

async function standby(session: Session, given: Given): Promise<number | undefined> {
  const { localNode, nodes } = await session.withAgent((agent) => agent.getStatus());
  const name = given.text("node") ?? localNode;
  const node = nodes.find((each) => each.name === name);
  if (node === undefined) throw notFound(`${name}: is not a node of this cluster`);
  const value = given.has("delete") ? "off" : given.text("update");
  if (value === undefined) {
    const found = node.isStandby ? "on" : "off";
    session.terminal.out(given.has("quiet") ? found : `scope=nodes  name=standby value=${found}`);
    return;
  }
  const isOn = parseBoolean(value);
  if (isOn === null) throw badUsage(`--update ${value}: must be on or off`);
  return runAsWords(["node", isOn ? "standby" : "unstandby", name], session);
}
