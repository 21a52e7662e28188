/** `lbctl doctor` and `drift`: what is wrong with the hosts, and where they differ. */

import type { ClusterStatus, ShownFile } from "../../../agent/core/model/index.ts";
import { CLUSTER_LIMITS } from "../../../agent/wire/index.ts";
import {
  addressFamily,
  isMulticast,
  visibleLine,
  withoutAssignedSecrets,
} from "../../../base/index.ts";
import { probeSocket } from "../../../proto/sockets.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { CtlError, EXIT, orError, refuseAll, refused, unreachable } from "../../ctl-error.ts";
import type { CheckedSites } from "../../doctor/check-sites.ts";
import type { AccessReport } from "../../doctor/doctor-finding.ts";
import type { ExaminedHost } from "../../doctor/examine-host.ts";
import type { KnownCluster, PeerLink } from "../../doctor/find-ways.ts";
import type { Beside } from "../../doctor/render-doctor.ts";
import { parseWhole } from "../../parse/parse-values.ts";
import { pageOf } from "../../render/shown-line.ts";
import { type Comparisons, renderDriftReport } from "../../render/status/render-drift.ts";
import { inLines } from "../../shown-facts.ts";
import { showProgress } from "../../terminal/progress.ts";
import { type Call, isRoot } from "../call.ts";
import { type CommandSpec, FORMAT } from "../command-kit.ts";
import { inspectNodes, inspectWithPages } from "../resources/agent-commands.ts";

// `lbctl doctor`: examines both hosts, even before there is a cluster.

const PATIENCE_DEFAULT_S = 120;
const PATIENCE_MAX_S = 3600;

export const DOCTOR_COMMAND: CommandSpec = {
  name: "doctor",
  summary:
    "check both hosts and their links for latent problems, even before a cluster exists; " +
    `exits with ${EXIT.amiss} if one endangers the service or a failover`,
  options: [
    [
      "--peer <addresses>",
      "the other host's addresses, one per link, comma-separated; run this on both hosts, " +
        "in either order",
    ],
    ["--port <number>", `the first UDP port of the cluster (${CLUSTER_LIMITS.port})`],
    [
      "--address <addresses>",
      "planned virtual addresses, comma-separated; checks that they are unused",
    ],
    ["--timeout <seconds>", `how long to wait for the other host (${PATIENCE_DEFAULT_S})`],
    ["--here", "examine only this host"],
    ["--fix", "offer the harmless fixes on this host, one by one (root only)"],
    ["--yes", "with --fix: do not ask"],
    FORMAT,
  ],
  progress: "Examining this host",
  run: examine,
};

interface Request {
  readonly peers: readonly string[];
  readonly addresses: readonly string[];
  /** Null: the port in cluster.yaml. */
  readonly port: number | null;
  readonly patienceMs: number;
  readonly isAlone: boolean;
}

async function examine(call: Call): Promise<void> {
  const request = parseRequest(call);
  const isAgentHere = !["ENOENT", "ECONNREFUSED"].includes(await probeSocket(call.paths.socket));
  if (isAgentHere && request.peers.length > 0) {
    throw refused(
      "--peer: lb-agent is running here and measures the links itself; leave --peer out",
    );
  }
  const { examineHost, fixFindings } = await import("../../doctor/examine-host.ts");
  const { linksOf, linksTo, readCluster } = await import("../../doctor/find-ways.ts");
  const cluster = await readCluster(call.paths);
  const typed = request.peers.length === 0 ? [] : await linksTo(request.peers);
  const port = request.port ?? cluster?.config.port ?? CLUSTER_LIMITS.port;
  const held = request.addresses.filter((each) => cluster?.virtualAddresses.includes(each));
  const what = "a cluster resource already has it; expected an address that is not configured yet";
  refuseAll(held.map((each) => `--address ${each}: ${what}`));
  const found = typed.length > 0 || cluster === null ? typed : linksOf(cluster.config);
  const links = "code" in found ? [] : found;
  const group = cluster?.config.multicastGroup ?? null;
  const { digest, statusUrls = [], agentTypes = [] } = cluster ?? {};
  const known = {
    statusUrls,
    agentTypes,
    digest,
    tunnelled: cluster?.tunnelled ?? [],
    hasAddress: Boolean(cluster?.virtualAddresses[0]),
  };
  const plan = { port, addresses: request.addresses, links, group, ...known };
  const hasAgents = isAgentHere && !request.isAlone;
  const examineHere = () => Promise.all([examineHost(plan), examineExposure(call, isAgentHere)]);
  let [[own, exposure], report, compared] = hasAgents
    ? await askAgents(call, examineHere)
    : [await examineHere(), undefined, undefined];
  const given = { own: withExposure(own, exposure), request, port, typed, cluster };
  const beside = await (hasAgents ? judgePair(call, given.own, report) : meetOther(call, given));
  if (call.has("fix")) {
    const isAgreed = call.has("yes");
    if (await fixFindings(own.findings, call.terminal, isAgreed)) own = await examineHost(plan);
  }
  const { addUp, renderExamination } = await import("../../doctor/render-doctor.ts");
  const isPair = isAgentHere && beside.hosts.length > 1;
  const sites = isPair ? (compared ?? (await examineSites(call))) : null;
  const { checkLinkNetworks } = await import("../../doctor/check-links.ts");
  const ofLinks = checkLinkNetworks(links, [
    ...(cluster?.askedAddresses ?? []),
    ...request.addresses,
  ]);
  const findings = [...beside.findings, ...ofLinks, ...(sites?.findings ?? [])];
  const facts = {
    ...addUp(withExposure(own, exposure).report, { ...beside, findings }),
    // JSON keeps its members.
    newerDefaults: [],
  };
  call.show(facts, (all) => pageOf(renderExamination(all, sites?.untried, findings)));
  if (!facts.isHealthy) throw new CtlError(EXIT.amiss);
}

type Exposure = Awaited<ReturnType<typeof examineExposure>>;

/** Who reaches the servers. Null without a running cluster, or without the right to read that. */
async function examineExposure({ paths }: Call, isAgentHere: boolean) {
  if (!isAgentHere || !isRoot()) return null;
  const { examineAccess } = await import("../../init/read-access.ts");
  const found = await orError(examineAccess(paths));
  return found instanceof CtlError ? null : found;
}

/** Examines and inspects both hosts, and compares their pages, all at the same time. */
export function askAgents<Here>(call: Call, examineHere: () => Promise<Here>) {
  showProgress("Examining both hosts, and comparing their pages");
  return call.withAgent(async (agent) => {
    const { askPeer } = await import("../../doctor/examine-pair.ts");
    const { nodes, localNode } = await agent.getStatus();
    const peer = nodes.find(({ name, isOnline }) => isOnline && name !== localNode);
    const asking = peer && askPeer(agent, peer.name);
    // The last inspection may be a minute old. A node that cannot repeat it is a finding itself.
    const inspecting = inspectNodes(agent, { ...call.terminal, err: () => {} });
    return Promise.all([
      // The work here blocks this process at times. After one answer, the requests have left.
      agent.getRelease().then(examineHere),
      asking,
      // A fix may change what the pages answer.
      peer && !call.has("fix") ? examineSites(call, inspecting) : undefined,
      inspecting,
    ]);
  });
}

function withExposure(own: ExaminedHost, exposure: Exposure): ExaminedHost {
  if (exposure === null) return own;
  const findings = [...own.report.findings, ...exposure.findings];
  return { ...own, report: { ...own.report, findings, access: exposure.access } };
}

async function examineSites(call: Call, inspecting?: Promise<unknown>): Promise<CheckedSites> {
  const { checkSites } = await import("../../doctor/check-sites.ts");
  const { listServers } = await import("../../init/read-pair.ts");
  return checkSites(call.paths, listServers(await call.getCib()), "hosts", async () => {
    await inspecting;
    return (await call.getStatus()).drift;
  });
}

function parseRequest(call: Call): Request {
  const [peers, addresses] = [wordsOfOption(call, "peer"), wordsOfOption(call, "address")];
  const isAlone = call.has("here");
  if (isAlone && peers.length > 0)
    throw refused("--here: examines only this host, so it cannot be used with --peer");
  const strange = addresses.filter((each) => addressFamily(each) === null || isMulticast(each));
  refuseAll(strange.map((each) => `--address '${each}': expected an IP address`));
  const [isFixing, isAgreed] = [call.has("fix"), call.has("yes")];
  if (isAgreed && !isFixing) throw refused("--yes: only applies to --fix");
  if (isFixing && !isRoot()) throw unreachable("--fix: changes this host; run as root");
  if (isFixing && !isAgreed && call.terminal.ask === undefined) {
    throw refused("--fix: asks first, and there is no terminal to confirm on; use --yes");
  }
  const timeout = call.text("timeout") ?? String(PATIENCE_DEFAULT_S);
  const port = call.text("port");
  return {
    peers,
    addresses,
    isAlone,
    port: port === undefined ? null : parseWhole("--port", port, [1, CLUSTER_LIMITS.portMax]),
    patienceMs: parseWhole("--timeout", timeout, [1, PATIENCE_MAX_S]) * 1000,
  };
}

function wordsOfOption(call: Call, name: string): readonly string[] {
  return call.text(name)?.split(",") ?? [];
}

interface Known {
  readonly own: ExaminedHost;
  readonly request: Request;
  readonly port: number;
  readonly typed: readonly PeerLink[];
  readonly cluster: KnownCluster | null;
}

/** Judges the other host and the links by what the agents have found. */
async function judgePair(
  call: Call,
  own: ExaminedHost,
  report?: AccessReport | string,
): Promise<Beside> {
  const { examineByAgent } = await import("../../doctor/examine-pair.ts");
  const { adviseForm } = await import("../../init/advise-form.ts");
  return call.withAgent(async (agent) => {
    const [beside, cib, status] = await Promise.all([
      examineByAgent(agent, own.report, call.isJson() ? "every code" : "causes", report),
      agent.getCib(),
      agent.getStatus(),
    ]);
    const ofForm = await adviseForm(cib, { status, paths: call.paths });
    return { ...beside, advice: [...ofForm, ...(beside.advice ?? [])] };
  });
}

/** Examines the other host and the links with a `doctor` that runs there. */
async function meetOther(session: Call, known: Known): Promise<Beside> {
  const { own, request, port, typed, cluster } = known;
  const alone = { hosts: [own.report.name], ways: [], roundTrips: [], findings: [] };
  if (request.isAlone) return alone;
  showProgress("Examining the other host and the links");
  const { examineByMeeting } = await import("../../doctor/examine-pair.ts");
  const { linksOf, waysOf } = await import("../../doctor/find-ways.ts");
  const links = typed.length > 0 || cluster === null ? typed : linksOf(cluster.config);
  if ("code" in links) return { ...alone, findings: [links] };
  const { terminal } = session;
  const [first] = links;
  if (first === undefined) {
    terminal.err(
      "Only this host is examined; to examine both, run on each: lbctl doctor --peer ADDRESS",
    );
    return alone;
  }
  const there = links.map(({ local }) => local).join(",");
  const more = port === CLUSTER_LIMITS.port ? "" : ` --port ${port}`;
  const peerCommand = typed.length === 0 ? "lbctl doctor" : `lbctl doctor --peer ${there}${more}`;
  const limit = `${request.patienceMs / 1000} s`;
  if (cluster !== null && typed.length === 0) {
    terminal.err("lb-agent is not running here; to start it: lbctl cluster start");
  }
  terminal.err(`Waiting for ${first.peer}, at most ${limit}; run there: ${peerCommand}`);
  // Both hosts have to try the same network paths, and the other one may have no cluster.yaml.
  const group = typed.length > 0 ? null : (cluster?.config.multicastGroup ?? null);
  const plan = {
    ways: waysOf(links, { port, group }, own.facts.nics),
    report: own.report,
    patienceMs: request.patienceMs,
    peerCommand,
    onMet: () => terminal.err(`${first.peer} has answered: measuring for 10 s`),
  };
  return examineByMeeting(plan, own.facts, cluster?.askedAddresses ?? []);
}

// `lbctl drift`: unintended differences between the nodes.

/** Files that are asked for at once. */
const FILES_AT_ONCE = 8;
/** Most files that are shown; more than that means a different installation, not drift. */
const FILES_MAX = 40;
const LINES_MAX = 200;

export const DRIFT_COMMAND: CommandSpec = {
  name: "drift",
  summary: `show unintended differences between the hosts; exits with ${EXIT.amiss} if any exist`,
  options: [
    ["--names-only", "do not print differences within files"],
    ["--now", "make both nodes check again first"],
    FORMAT,
  ],
  progress: "Comparing the hosts",
  run: showDrift,
};

function showDrift(call: Call): Promise<void> {
  return call.withAgent(async (agent) => {
    const isNow = call.has("now");
    const isInspected = !isNow || (await inspectWithPages(call, agent));
    const status = await agent.getStatus();
    const isShort = call.isJson() || call.has("namesOnly");
    const comparisons = isShort ? new Map() : await compareFiles(agent, status);
    call.show(status.drift, () => renderDriftReport(inLines(status), comparisons));
    // Data that is not included is in no list of differences.
    for (const { code, summary } of inLines(status).findings)
      if (code === "data-missing") call.terminal.err(`Warning: ${summary}; see "lbctl status"`);
    const { comparedAtWallMs, differenceCount } = status.drift;
    if (comparedAtWallMs === 0 || !isInspected) throw new CtlError(EXIT.failed);
    if (differenceCount > 0) throw new CtlError(EXIT.amiss);
  });
}

async function compareFiles(agent: AgentClient, status: ClusterStatus): Promise<Comparisons> {
  // A file that one node lacks cannot be compared; the list says so.
  const names = status.drift.differences
    .filter(({ kind, sides }) => kind === "file" && sides.every(({ value }) => value !== ""))
    .flatMap(({ name, isOfSite }) => (isOfSite ? [] : name))
    .slice(0, FILES_MAX);
  const [left = "", right = ""] = status.nodes.map(({ name }) => name);
  const comparisons = new Map<string, readonly string[]>();
  for (let at = 0; at < names.length; at += FILES_AT_ONCE) {
    const wanted = names.slice(at, at + FILES_AT_ONCE);
    const [here, there] = await Promise.all([
      orError(agent.readFiles(left, wanted)),
      orError(agent.readFiles(right, wanted)),
    ]);
    for (const name of wanted) {
      const lines = await compareTexts(sideOf(here, left, name), sideOf(there, right, name));
      comparisons.set(visibleLine(name), lines);
    }
  }
  return comparisons;
}

interface Side {
  readonly title: string;
  readonly text: string;
  readonly problem: string;
}

/** The error of a node that cannot be asked is shown in place of its file. */
function sideOf(files: readonly ShownFile[] | CtlError, node: string, name: string): Side {
  const title = visibleLine(`${node}:${name}`);
  if (files instanceof CtlError) return { title, text: "", problem: files.message };
  const file = files.find((each) => each.name === name);
  return { title, text: file?.text ?? "", problem: file?.problem ?? "is missing" };
}

async function compareTexts(left: Side, right: Side): Promise<readonly string[]> {
  const problems = [left, right].filter(({ problem }) => problem !== "");
  if (problems.length > 0) return problems.map(({ title, problem }) => `${title}: ${problem}`);
  if (left.text === right.text) return ["no longer different; to check again: lbctl drift --now"];
  // Secrets are hidden after the comparison, so that it still shows when passwords differ.
  const { createTwoFilesPatch } = await import("diff");
  const patch = createTwoFilesPatch(left.title, right.title, left.text, right.text);
  const lines = patch.trimEnd().split("\n").slice(1).map(withoutAssignedSecrets);
  return lines.length <= LINES_MAX
    ? lines
    : [...lines.slice(0, LINES_MAX), `(${lines.length - LINES_MAX} more lines)`];
}
