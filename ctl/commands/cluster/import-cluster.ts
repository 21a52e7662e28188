/** `cluster import`: creates a cluster from the files of another cluster manager. */
import { hostname } from "node:os";
import type {
  Cib,
  ClusterConfig,
  ClusterStatus,
  NodeName,
  Problem,
} from "../../../agent/core/model/index.ts";
import { encodeClusterFile } from "../../../agent/wire/index.ts";
import { visibleLine } from "../../../base/index.ts";
import { probeSocket } from "../../../proto/sockets.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import type { FilePart, OldFiles, PlannedNode, ResourcePlan } from "../../cluster-import/index.ts";
import { commandLine } from "../../command-line.ts";
import { CtlError, orError, refused, refusedBy } from "../../ctl-error.ts";
import {
  clusterFilePaths,
  hasCluster,
  makeAuthkey,
  readClusterConfig,
  refuseUnlessFolder,
  requireLocalNode,
} from "../../host/cluster-texts.ts";
import { NoAddressError, resolveNodes } from "../../host/resolve-nodes.ts";
import { hideParameterSecrets } from "../../parameter-secrets.ts";
import { parseNodeAddresses, parseNodeMap } from "../../parse/parse-values.ts";
import { renderImportCounts, renderImportLines } from "../../render/configuration/render-config.ts";
import type { Session } from "../../session.ts";
import { renderJson } from "../../shown-facts.ts";
import { readLiveInput } from "../asking/planning-session.ts";
import { nameOf, readTextFile } from "../asking/read-text-file.ts";
import type { Call } from "../call.ts";
import { renderNextSteps, writeTexts } from "./found-cluster.ts";

const USAGE =
  "usage: lbctl cluster import FILE... [--dry-run] [--force] [--to FOLDER] " +
  "[--map OLD=NEW]... [--addr NODE=ADDRESS[,ADDRESS]]... [--config-id THIS[,OTHER]]";

/** Most files in one import: there are no more kinds of files than that. */
const FILES_MAX = 8;

/** All that an import would do. `config` is null while something has to be fixed. */
interface Plan {
  readonly parts: readonly FilePart[];
  readonly config: ClusterConfig | null;
  readonly cib: Cib | null;
  readonly problems: readonly Problem[];
}

/** New names and addresses that the options give to nodes. */
interface NodeOptions {
  readonly map: ReadonlyMap<NodeName, NodeName>;
  readonly addresses: ReadonlyMap<NodeName, readonly string[]>;
}

/**
 * `cluster import FILE...`. Without a running agent it writes the two files of the cluster; with
 * one it replaces the configuration. Nothing is done unless everything is valid.
 */
export async function importCluster(call: Call, words: readonly string[]): Promise<void> {
  if (words.length === 0 || words.length > FILES_MAX) throw refused(USAGE);
  const about = {
    map: parseNodeMap(call.options["map"]),
    addresses: parseNodeAddresses(call.options["addr"]),
  };
  const folder = call.text("to");
  if (folder !== undefined) refuseUnlessFolder(folder);
  const files = await readFiles(call, words);
  const isRunning = folder === undefined && (await probeSocket(call.paths.socket)) === "answers";
  const isDryRun = call.has("dryRun");
  if (isRunning && !isDryRun) return importResources(call, files, about);
  refusePlanning(call);
  const { keepalived, cluster } = files;
  if (keepalived !== null && cluster.nodes.length + about.addresses.size === 0) {
    return showWithoutNodes(call, files);
  }
  const plan = await planPair(files, about);
  if (isDryRun) return showDryRun(call, await withRestarts(call, files, plan), isRunning);
  await writePair(call, plan, words, about.map);
}

async function readFiles(call: Call, words: readonly string[]): Promise<OldFiles> {
  const { lookAtHost, readOldFiles } = await import("../../cluster-import/index.ts");
  const given = words.map((file) => ({
    file: nameOf(file),
    text: readTextFile(file),
    readIncluded: readTextFile,
  }));
  // keepalived's own default is the first part of the host name.
  const ids = call.text("configId") ?? hostname().replace(/\..*/, "");
  if (call.has("configId") && !/^[^\s,]+(?:,[^\s,]+)?$/.test(ids)) {
    throw refused(`--config-id "${ids}": expected THIS or THIS,OTHER`);
  }
  const read = readOldFiles(given, Date.now(), ids.split(","));
  if (read.kind === "refused") throw refusedBy(read.problems);
  const { keepalived } = read.files;
  if (keepalived === null) return read.files;
  return { ...read.files, keepalived: { ...keepalived, host: await lookAtHost(call.paths.run) } };
}

/** Adds a problem for each address of keepalived that serves here, and would be restarted. */
async function withRestarts<Planned extends Pick<Plan, "cib" | "problems">>(
  call: Call,
  { keepalived }: OldFiles,
  plan: Planned,
): Promise<Planned> {
  const { cib, problems } = plan;
  if (keepalived === null || cib === null || problems.length > 0 || call.has("force")) return plan;
  const { findRestarts, listAddresses } = await import("../../cluster-import/index.ts");
  return { ...plan, problems: findRestarts(listAddresses(cib)) };
}

/** A keepalived.conf without unicast addresses has resources, but not the hosts for them. */
async function showWithoutNodes(call: Call, files: OldFiles): Promise<void> {
  const { planResources } = await import("../../cluster-import/index.ts");
  const plan = await withRestarts(call, files, planResources(files, null, new Map()));
  const [parts, { cib, problems }] = [partOf(plan), plan];
  if (call.isJson() && call.has("dryRun"))
    return showDryRun(call, { parts, config: null, cib, problems }, false);
  report(call, { parts, problems });
  const next =
    'The file names no hosts. The import needs a running cluster: "lbctl cluster setup" makes one';
  if (!call.has("dryRun")) throw refused(next);
  call.terminal.out(`${next}\nDry run: nothing was changed`);
}

/** Refuses the options that need a running cluster. */
function refusePlanning(call: Call): void {
  const [name] = ["plan", "wait"].filter((each) => call.has(each));
  if (name === undefined) return;
  throw refused(`--${name}: lb-agent is not running here; --dry-run says what would be written`);
}

/** Nodes, links and timings as cluster.yaml, and the resources for these nodes. */
async function planPair(files: OldFiles, about: NodeOptions): Promise<Plan> {
  const { ImportLines, nameNodes, planCluster, planResources } = await import(
    "../../cluster-import/index.ts"
  );
  const cibNodes = files.cib?.document.input.cib.nodes ?? [];
  const lines = new ImportLines();
  // The nodes of keepalived have no names of their own, so `--addr` for both replaces them.
  const isNamed = files.keepalived !== null && about.addresses.size === 2;
  const named = nameNodes(isNamed ? [] : files.cluster.nodes, { ...about, cibNodes }, lines);
  const resolved = await resolveAll(named.nodes);
  const problems = [...named.problems, ...resolved.problems];
  const file = problems.length > 0 ? null : planCluster(files, resolved.nodes, lines);
  if (file?.kind === "refused") problems.push(...file.problems);
  const names = named.nodes.map(({ name }) => name);
  const ofFiles = planResources(files, names.length === 0 ? null : names, about.map);
  const resources = await withOwn(ofFiles, null);
  const own = {
    file: "cluster.yaml",
    what: "settings that the files do not specify",
    lines: lines.lines,
  };
  const parts = [...files.parts, own, ...partOf(resources)].filter((each) => each.lines.length > 0);
  return {
    parts,
    config: file?.kind === "config" ? file.config : null,
    cib: resources.cib,
    problems: [...problems, ...resources.problems],
  };
}

function partOf({ part }: ResourcePlan): readonly FilePart[] {
  return part === null ? [] : [part];
}

/** The plan with the properties that only this cluster manager has. */
async function withOwn(plan: ResourcePlan, present: Cib | null): Promise<ResourcePlan> {
  const { cib, part } = plan;
  if (cib === null || part === null) return plan;
  const { keepOwnProperties } = await import("../../cib-xml/index.ts");
  const kept = keepOwnProperties({ cib, lines: part.lines }, present);
  return { ...plan, cib: kept.cib, part: { ...part, lines: kept.lines } };
}

/** Addresses for names, and a problem for each name that has no address. */
async function resolveAll(nodes: readonly PlannedNode[]) {
  const found: PlannedNode[] = [];
  const problems: Problem[] = [];
  for (const node of nodes) {
    const resolved = await orError(resolveNodes([node], `give --addr ${node.name}=ADDRESS`));
    if (resolved instanceof NoAddressError) problems.push(resolved.problem);
    else if (resolved instanceof CtlError) throw resolved;
    else found.push({ ...node, addresses: resolved[0]?.addresses ?? [] });
  }
  return { nodes: found, problems };
}

/** Prints what became of each item; throws when something must be fixed. */
function report(
  { terminal }: Session,
  { parts, problems }: Pick<Plan, "parts" | "problems">,
): void {
  for (const { file, what, lines } of parts) {
    terminal.out(visibleLine(`${file}: ${what}`));
    for (const line of renderImportLines(lines)) terminal.out(`  ${line}`);
  }
  terminal.out(renderImportCounts(parts.flatMap(({ lines }) => lines)));
  if (problems.length > 0) throw refusedBy(problems);
}

async function showDryRun(call: Call, plan: Plan, isRunning: boolean): Promise<void> {
  const { paths, terminal } = call;
  const text = plan.config === null ? null : encodeClusterFile(plan.config);
  if (call.isJson()) {
    const { parts, problems, cib } = plan;
    const facts = { parts, clusterFile: text, cib, problems };
    terminal.data(renderJson(await hideParameterSecrets(facts)));
    if (problems.length > 0) throw refusedBy(problems);
    return;
  }
  report(call, plan);
  const { config: path } = clusterFilePaths(call.text("to") ?? paths.etc);
  const settings = (text ?? "").split("\n").filter((line) => !/^\s*(?:#|$)/.test(line));
  terminal.out(`Would be ${isRunning ? "the content of a new" : "written to"} ${path}:`);
  terminal.out(settings.map((line) => `  ${line}`).join("\n"));
  if (isRunning)
    terminal.out("lb-agent is running here: an import would replace only the resources");
  terminal.out("Dry run: nothing was changed");
}

/** Writes the two files of the cluster, here or into a folder for the hosts that will have them. */
async function writePair(
  call: Call,
  plan: Plan,
  words: readonly string[],
  map: NodeOptions["map"],
): Promise<void> {
  const { paths, terminal } = call;
  const given = call.text("to");
  const folder = given ?? paths.etc;
  report(call, plan);
  const { config } = plan;
  if (config === null) throw refused("the files do not name the nodes");
  const local = given === undefined ? requireLocalNode(config) : config.nodes[0];
  if (hasCluster(folder) && !call.has("force")) {
    const { config: file } = clusterFilePaths(folder);
    const hint = '"lbctl cluster start" and the same command import only the resources';
    throw refused(`${file} exists; ${given === undefined ? `${hint}; ` : ""}--force replaces it`);
  }
  writeTexts(folder, { config: encodeClusterFile(config), authkey: makeAuthkey() });
  const peer = config.nodes.find(({ name }) => name !== local?.name)?.name ?? "";
  const about = { local: local?.name ?? "", peer, folder };
  if (given === undefined) terminal.out(renderNextSteps(config, about));
  else terminal.out(`Written to ${folder}: put both files into ${paths.etc} on both hosts`);
  const maps = [...map].flatMap(([from, to]) => ["--map", `${from}=${to}`]);
  const typed = commandLine(["lbctl", "cluster", "import", ...words, ...maps]);
  terminal.out(renderLastStep(plan, given === undefined ? "the same command again" : `"${typed}"`));
}

/**
 * The user's last step, which imports the resources once the cluster runs. `again` is the command
 * for it.
 */
function renderLastStep({ cib }: Plan, again: string): string {
  if (cib === null) {
    return (
      'There are no resources in these files. Pacemaker keeps them in its CIB, which "pcs ' +
      'cluster cib FILE" writes there: lbctl cluster import FILE, once both nodes run.'
    );
  }
  const count = cib.resources.length;
  return `When both nodes run, ${again} on one of them imports the resources (${count}).`;
}

/** With a running agent: the configuration is replaced, cluster.yaml stays as it is. */
async function importResources(call: Call, files: OldFiles, about: NodeOptions): Promise<void> {
  const { planResources } = await import("../../cluster-import/index.ts");
  await call.withAgent(async (agent) => {
    const { nodes, localNode } = await agent.getStatus();
    const names = nodes.map(({ name }) => name);
    const ofFiles = planResources(files, names, about.map, localNode);
    const plan = await withRestarts(call, files, await withOwn(ofFiles, await agent.getCib()));
    if (plan.cib === null) {
      const { problems } = plan;
      const parts = partOf(plan).filter(({ lines }) => lines.length > 0);
      if (parts.length + problems.length > 0) report(call, { parts, problems });
      throw refused(
        "lb-agent is running here, so only resources are imported, and there are none in " +
          'these files; "pcs cluster cib FILE" on the old cluster exports Pacemaker\'s resources',
      );
    }
    const lines = await differences(call, files, about);
    const part = { file: "cluster.yaml", what: "stays as it is", lines };
    const parts = [...partOf(plan), part].filter(({ lines }) => lines.length > 0);
    const isGuarded = files.keepalived !== null && !call.has("force") && !call.isPlanned();
    const mustLook = isGuarded && plan.problems.length === 0;
    report(call, { parts, problems: mustLook ? await findStops(agent, plan.cib) : plan.problems });
    await call.apply(agent, [{ kind: "replaceConfiguration", cib: plan.cib }]);
  });
}

/** A line for each setting that has another value in the files than in the running cluster. */
async function differences(
  { paths }: Session,
  files: OldFiles,
  about: NodeOptions,
): Promise<FilePart["lines"]> {
  // keepalived has none of these settings.
  if (files.keepalived !== null) return [];
  if (!hasCluster(paths.etc) || files.cluster.nodes.length === 0) return [];
  const { config } = await planPair(files, about);
  if (config === null) return [];
  const here = settingsOf(await readClusterConfig(paths.etc));
  return [...settingsOf(config)]
    .filter(([name, value]) => here.get(name) !== value)
    .map(([name, value]) => ({
      kind: "dropped",
      subject: `${name} ${value}`,
      text: `is ${here.get(name) ?? "not set"} here and cannot change while lb-agent runs`,
    }));
}

/** The settings of a cluster.yaml by their names there. */
function settingsOf(config: ClusterConfig): ReadonlyMap<string, string> {
  const { quorum } = config;
  return new Map([
    ["name", config.clusterName],
    ...config.nodes.map(({ name, addresses }): [string, string] => [
      `node ${name}`,
      addresses.join(", "),
    ]),
    ["transport", config.transport],
    ["multicast_group", config.multicastGroup ?? "not set"],
    ["port", String(config.port)],
    ["token_timeout_ms", String(config.tokenTimeoutMs)],
    ["quorum.two_node", quorum.isTwoNode ? "1" : "0"],
    ["quorum.wait_for_all", quorum.waitsForAll ? "1" : "0"],
    ["quorum.quorum_timeout_ms", String(quorum.aloneAfterMs ?? "not set")],
  ]);
}

// Refuses an import from keepalived that would stop what serves.

/** Agents whose stop no client notices. */
const BESIDE = /^(?:ocf:lb:(?:track|notify)$|stonith:)/;
const ANSWER_MAX_MS = 1000;

/** All that the running cluster would stop, and that it could take from keepalived too early. */
async function findStops(agent: AgentClient, cib: Cib): Promise<readonly Problem[]> {
  const [{ planEffects }, status, present, { input }] = await Promise.all([
    import("../../what-if/index.ts"),
    agent.getStatus(),
    readLiveInput(agent),
    agent.apply([{ kind: "replaceConfiguration", cib }], { isDryRun: true, isForced: true }),
  ]);
  const stopped = planEffects(present, input ?? present).effects.flatMap(({ what, resource }) => {
    const running = status.resources.find(({ id }) => id === resource);
    const isStopped = what === "stop" || what === "restart";
    return isStopped && resource !== null && !BESIDE.test(running?.agent ?? "") ? [resource] : [];
  });
  const expected = "would be stopped, because the import replaces all resources; --force allows it";
  return [
    ...[...new Set(stopped)].map((found) => problem("resource", found, expected)),
    ...(await findEarlyMoves(status, cib)),
  ];
}

/** While keepalived has an address, the other node must neither get it nor have it. */
async function findEarlyMoves(status: ClusterStatus, cib: Cib): Promise<readonly Problem[]> {
  const peer = status.nodes.find(({ name, isOnline }) => isOnline && name !== status.localNode);
  if (peer === undefined) return [];
  const [{ listAddresses, preferredNode }, { ipCommandTable }] = await Promise.all([
    import("../../cluster-import/index.ts"),
    import("../../local-agents/index.ts"),
  ]);
  const link = ipCommandTable({ log: () => {}, signal: new AbortController().signal });
  const found = listAddresses(cib).map(async ({ id, ip, whole, wantedNic, nic }) => {
    if (status.resources.some((one) => one.id === id && one.nodes.length > 0)) return [];
    if (nic !== null) {
      const fix = `run "lbctl cluster stop" there until keepalived has ended`;
      const isMoved = preferredNode(cib, whole) === peer.name;
      return isMoved ? [problem("address", ip, `would move to ${peer.name}; ${fix}`)] : [];
    }
    const owner = wantedNic === undefined ? null : await link.whoHas(ip, wantedNic, ANSWER_MAX_MS);
    const expected = "serves on another host, which cannot be checked from here; import there";
    return owner === null ? [] : [problem("address", ip, expected)];
  });
  return (await Promise.all(found)).flat();
}

function problem(path: string, found: string, expected: string): Problem {
  return { code: "bad-old-config", path, found, expected };
}
