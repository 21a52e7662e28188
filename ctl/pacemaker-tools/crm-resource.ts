import { findResource, readText } from "../../agent/core/configuration/index.ts";
import {
  type ClusterStatus,
  type ResourceStatus,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import { renderResource, renderResourceList } from "../render/render-resources.ts";
import { renderWallTime } from "../render/wall-time.ts";
import type { Session } from "../session.ts";
import { findById, readExportedCib, treeText } from "./cibadmin.ts";
import {
  COMMON_OPTIONS,
  type Given,
  notFound,
  readStatus,
  requiredText,
  runAsWords,
  type Tool,
} from "./tool.ts";

/** Longest wait of `--wait`, in seconds. */
const WAIT_MAX_S = 3600;
const PLACE = "{resource} {node}? lifetime={lifetime}? [--promoted]";

/** `crm_resource`: resources, where they run and what they are set to. */
export const CRM_RESOURCE: Tool = {
  name: "crm_resource",
  summary: "shows, moves and changes resources",
  options: [
    { flags: "-L, --list", means: "all resources (the default)" },
    { flags: "-l, --list-raw", means: "ids of all resources" },
    { flags: "-W, --locate", means: "where a resource runs" },
    { flags: "-Y, --why", means: "why resources run, or do not" },
    { flags: "-O, --list-operations", means: "operations that ran" },
    { flags: "-o, --list-all-operations", means: "the same" },
    { flags: "-q, --query-xml", means: "the XML of a resource" },
    { flags: "-w, --query-xml-raw", means: "the same" },
    { flags: "-g, --get-parameter <name>", means: "the value of a parameter" },
    { flags: "-p, --set-parameter <name>", means: "set a parameter to the value of -v" },
    { flags: "-d, --delete-parameter <name>", means: "remove a parameter" },
    { flags: "--wait", means: "wait until the cluster is stable" },
    { flags: "-r, --resource <id>", means: "the resource" },
    { flags: "-N, --node <name>", means: "the node" },
    { flags: "-v, --parameter-value <value>", means: "the value for -p" },
    { flags: "-m, --meta", means: "a meta attribute instead of a parameter" },
    { flags: "-z, --utilization", instead: "use 'lbctl resource utilization'" },
    { flags: "-C, --cleanup", as: "resource cleanup {resource}? node={node}?" },
    { flags: "-R, --refresh", as: "resource refresh {resource}? node={node}?" },
    { flags: "-M, --move", as: `resource move-with-constraint ${PLACE}` },
    { flags: "-B, --ban", as: `resource ban ${PLACE}` },
    { flags: "-U, --clear", as: "resource clear {resource} {node}?" },
    { flags: "-u, --lifetime <time>", means: "for how long, such as PT1H, with -M and -B" },
    { flags: "--promoted", means: "only the promoted role, with -M and -B" },
    { flags: "--master", instead: "use --promoted" },
    { flags: "--restart", as: "resource restart {resource} --wait" },
    { flags: "-D, --delete", as: "resource delete {resource}" },
    { flags: "-t, --resource-type <element>", means: "accepted, with -D" },
    { flags: "-a, --constraints", as: "constraint ref {resource}" },
    { flags: "-A, --stack", as: "constraint ref {resource}" },
    { flags: "--list-standards", as: "resource standards" },
    { flags: "--list-ocf-providers", as: "resource providers" },
    { flags: "--list-agents <standard>", as: "resource agents {list-agents}" },
    { flags: "--show-metadata <agent>", instead: "use 'lbctl resource describe AGENT'" },
    { flags: "--validate", as: "resource check {resource}" },
    { flags: "--force-start", as: "resource debug-start {resource} [--force]" },
    { flags: "--force-stop", as: "resource debug-stop {resource} [--force]" },
    { flags: "--force-check", as: "resource debug-monitor {resource} [--force]" },
    { flags: "--force-promote", as: "resource debug-promote {resource} [--force]" },
    { flags: "--force-demote", as: "resource debug-demote {resource} [--force]" },
    { flags: "-F, --fail", instead: "use 'lbctl simulate --fail'" },
    { flags: "--digests", instead: "parameter changes are reported by name" },
    { flags: "-n, --operation <name>", means: "accepted: all failures are forgotten, with -C" },
    { flags: "-I, --interval <time>", means: "accepted, with -C" },
    { flags: "-f, --force", means: "accepted; only affects the commands above that list it" },
    { flags: "-Q, --quiet", means: "only names and values" },
    { flags: "--output-as <format>", instead: "text only; 'crm_mon --output-as=xml' has it all" },
    ...COMMON_OPTIONS,
  ],
  run: async (session, given) => {
    const command = Object.keys(COMMANDS).find((name) => given.has(name)) ?? "list";
    return COMMANDS[command]?.(session, given);
  },
};

const COMMANDS: Readonly<Record<string, NonNullable<Tool["run"]>>> = {
  list: listAll,
  "list-raw": listIds,
  locate,
  why,
  "list-operations": listOperations,
  "list-all-operations": listOperations,
  "query-xml": showXml,
  "query-xml-raw": showXml,
  "get-parameter": showParameter,
  "set-parameter": setParameter,
  "delete-parameter": setParameter,
  wait: async (session) => {
    const { waitUntilStable } = await import("../commands/wait-until-stable.ts");
    await session.withAgent((agent) => waitUntilStable(agent, WAIT_MAX_S * 1000));
    return undefined;
  },
};

/** Resources with this id, or in the group or clone with it. Throws when there are none. */
function findResources(status: ClusterStatus, given: Given): readonly ResourceStatus[] {
  const wanted = given.text("resource");
  if (wanted === undefined) return status.resources;
  const found = status.resources.filter(({ id, group, clone }) =>
    [id, withoutNumber(id), group, clone].includes(wanted),
  );
  if (found.length === 0) throw notFound(`Resource '${wanted}' not found`);
  return found;
}

async function listAll(session: Session): Promise<undefined> {
  const status = await readStatus(session);
  const lines = renderResourceList(status, status.resources, "  ");
  const none = lines.length === 0 ? ["  * No resources"] : lines;
  session.terminal.out(["Full List of Resources:", ...none].join("\n"));
}

async function listIds(session: Session): Promise<undefined> {
  const { resources } = await readStatus(session);
  for (const { id } of resources) session.terminal.out(id);
}

async function locate(session: Session, given: Given): Promise<undefined> {
  const id = requiredText(given, "resource");
  const places = findResources(await readStatus(session), given).flatMap((each) => each.places);
  const shown = new Map(places.map(({ node, role }) => [node, role]));
  if (shown.size === 0 && !given.has("quiet"))
    session.terminal.err(`resource ${id} is NOT running`);
  for (const [node, role] of shown) {
    const promoted = role === "Promoted" ? " Promoted" : "";
    const line = `resource ${id} is running on: ${node}${promoted}`;
    session.terminal.out(given.has("quiet") ? node : line);
  }
}

async function why(session: Session, given: Given): Promise<undefined> {
  const node = given.text("node");
  for (const { id, nodes, reason } of findResources(await readStatus(session), given)) {
    const isRunning = node === undefined ? nodes.length > 0 : nodes.includes(node);
    const where = node === undefined ? "" : ` on host ${node}`;
    session.terminal.out(`Resource ${id} is ${isRunning ? "" : "not "}running${where}`);
    if (!isRunning && reason !== "") session.terminal.out(reason);
  }
}

async function listOperations(session: Session, given: Given): Promise<undefined> {
  const status = await readStatus(session);
  const node = given.text("node");
  for (const resource of findResources(status, given)) {
    const own = status.operations.filter(
      (each) => each.resource === resource.id && (node === undefined || each.node === node),
    );
    const title = renderResource(status, resource, { withNode: false });
    for (const each of own) {
      const name = `${resource.id}_${each.operation}_${each.intervalMs}`;
      const at = renderWallTime(each.atWallMs);
      const facts = `node=${each.node}, call=${each.callId}, rc=${each.status}`;
      session.terminal.out(
        `${title}: ${name} (${facts}, last-rc-change='${at}', exec=${each.ranForMs}ms): complete`,
      );
    }
  }
}

async function showXml(session: Session, given: Given): Promise<undefined> {
  const id = requiredText(given, "resource");
  const found = findById(await readExportedCib(session), id);
  if (found === null) throw notFound(`Resource '${id}' not found`);
  const status = await readStatus(session);
  const lines = renderResourceList(status, findResources(status, given), "");
  session.terminal.out(lines.map((line) => line.replace(/^\s*\* /, "")).join("\n"));
  session.terminal.data(`Resource XML:\n${treeText(found)}`);
}

async function showParameter(session: Session, given: Given): Promise<undefined> {
  const id = requiredText(given, "resource");
  const name = given.text("get-parameter") ?? "";
  const cib = await session.withAgent((agent) => agent.getCib());
  const { hideParameterSecrets } = await import("../parameter-secrets.ts");
  const { isRoot } = await import("../commands/call.ts");
  const shown = isRoot() ? cib : await hideParameterSecrets(cib);
  const found = findResource(shown, id);
  if (found === null) throw notFound(`Resource '${id}' not found`);
  const value = readText(given.has("meta") ? found.meta : (found.parameters ?? {}), name);
  if (value === null) throw notFound(`Attribute '${name}' not found for '${id}'`);
  session.terminal.data(value);
}

async function setParameter(session: Session, given: Given): Promise<number> {
  const id = requiredText(given, "resource");
  const isSet = given.has("set-parameter");
  const name = given.text(isSet ? "set-parameter" : "delete-parameter") ?? "";
  const value = isSet ? requiredText(given, "parameter-value") : "";
  const command = given.has("meta") ? "meta" : "update";
  return runAsWords(["resource", command, id, `${name}=${value}`], session);
}
