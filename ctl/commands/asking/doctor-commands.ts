/** `lbctl doctor`: examines both hosts, even before there is a cluster. */

import { CLUSTER_LIMITS } from "../../../agent/wire/index.ts";
import { addressFamily, isMulticast } from "../../../base/index.ts";
import { probeSocket } from "../../../proto/probe-socket.ts";
import { CtlError, EXIT, refuseAll, refused, unreachable } from "../../ctl-error.ts";
import type { ExaminedHost } from "../../doctor/examine-host.ts";
import type { KnownCluster, PeerLink } from "../../doctor/find-ways.ts";
import type { Beside } from "../../doctor/render-doctor.ts";
import { parseWhole } from "../../parse/parse-values.ts";
import { pageOf } from "../../render/shown-line.ts";
import type { Session } from "../../session.ts";
import { type Call, isRoot } from "../call.ts";
import { type CommandSpec, FORMAT } from "../command-kit.ts";

const PATIENCE_DEFAULT_S = 120;
const PATIENCE_MAX_S = 3600;

export const DOCTOR_COMMAND: CommandSpec = {
  name: "doctor",
  summary:
    "check both hosts and their links for latent problems, even before a cluster exists; " +
    `exits with ${EXIT.amiss} if it finds any`,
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
    hasAddress: Boolean(cluster?.virtualAddresses[0]),
  };
  const plan = { port, addresses: request.addresses, links, group, ...known };
  let own = await examineHost(plan);
  const beside = await examinePair(call, { own, request, port, typed, cluster, isAgentHere });
  if (call.has("fix")) {
    const isAgreed = call.has("yes");
    if (await fixFindings(own.findings, call.terminal, isAgreed)) own = await examineHost(plan);
  }
  const { addUp, renderExamination } = await import("../../doctor/render-doctor.ts");
  const facts = addUp(own.report, beside);
  call.show(facts, (all) => pageOf(renderExamination(all)));
  if (!facts.isHealthy) throw new CtlError(EXIT.amiss);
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
  readonly isAgentHere: boolean;
}

/** Examines the other host and the links: through the agents, or with a `doctor` running there. */
async function examinePair(session: Session, known: Known): Promise<Beside> {
  const { own, request, port, typed, cluster, isAgentHere } = known;
  const { examineByAgent, examineByMeeting } = await import("../../doctor/examine-pair.ts");
  const alone = { hosts: [own.report.name], ways: [], roundTrips: [], findings: [] };
  if (request.isAlone) return alone;
  if (isAgentHere) return session.withAgent((agent) => examineByAgent(agent, own.report));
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
