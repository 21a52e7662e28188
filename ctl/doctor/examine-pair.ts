/** Examines both hosts: through the agents, or by meeting the `lbctl doctor` of the other one. */

import { mergeCauses } from "../../agent/core/inspection/index.ts";
import {
  type ClusterStatus,
  DOCTOR_FILE,
  type Finding,
  hasShape,
  type ResourceStatus,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import {
  asObject,
  findAgentPath,
  identifyServer,
  isAddressName,
  parseJson,
} from "../../base/index.ts";
import { isDebian, readInterfaces } from "../../linux/host-checks/index.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { CtlError } from "../ctl-error.ts";
import { hasZoneDrifting } from "../firewall/read-firewalld.ts";
import { SITE_ACCESS } from "../firewall/site-access.ts";
import { type FirewallHost, withPortCure } from "./check-client-ports.ts";
import { compareAccess } from "./check-exposure.ts";
import { checkPeerName } from "./check-host.ts";
import { checkMeeting, compareHosts, measureTrips, measureWays } from "./check-meeting.ts";
import { askTool, type DoctorFacts } from "./doctor-facts.ts";
import {
  type AccessReport,
  doctorFinding,
  type HostReport,
  listReported,
  withoutAdvice,
} from "./doctor-finding.ts";
import { askOwners } from "./examine-host.ts";
import { type MeetingPlan, meetPeer, parseReport } from "./meet-peer.ts";
import type { Beside } from "./render-doctor.ts";

const NGINX_BUFFER = "give each access_log with buffer= the option flush=1s, and no gzip";

const NO_WITNESS =
  "this pair has no witness. One prevents split brain, and makes a takeover a few seconds " +
  "slower: see docs/recipes/witness.md";

type Asked = Pick<AgentClient, "getStatus" | "readFiles">;

/**
 * Meets the other host. Only a successful meeting proves that no agent runs there, so only then are
 * the virtual addresses expected to be unused.
 */
export async function examineByMeeting(
  plan: MeetingPlan,
  facts: DoctorFacts,
  virtualAddresses: readonly string[],
): Promise<Beside> {
  const met = await meetPeer(plan);
  const { report } = met.meeting;
  const addresses = [...new Set(plan.ways.map(({ peer }) => peer))];
  const names = report === null ? [] : checkPeerName(facts, { name: report.name, addresses });
  const owners = report === null ? [] : await askOwners(virtualAddresses);
  const between = [...owners, ...checkMeeting(met, plan.report), ...names];
  return {
    hosts: [plan.report.name, ...(report === null ? [] : [report.name])],
    ways: measureWays(met),
    roundTrips: measureTrips(met),
    findings: [...between, ...(report === null ? [] : listReported(report)).map(withoutAdvice)],
  };
}

/**
 * Asks the agents, which measure links, stalls and clocks all the time. `asked`: the result of
 * `askPeer`, if that has been called already.
 */
export async function examineByAgent(
  agent: Asked,
  own: AccessReport,
  listed: "every code" | "causes" = "every code",
  asked?: AccessReport | string,
): Promise<Beside> {
  const status = await agent.getStatus();
  const peer = status.nodes.find(({ name }) => name !== status.localNode);
  // Their texts and commands name the node already.
  const told = (listed === "causes" ? mergeCauses(status, status.findings) : status.findings)
    .filter((one) => !isTestedAgain(one, own))
    .map((one) => ({ ...one, node: "" }));
  const cured = await Promise.all(told.map((one) => withPortCure(one, status, findFirewallHost)));
  const found = [...cured, ...checkRecords(status)];
  const nothingMeasured = { hosts: [status.localNode], ways: [], roundTrips: [] };
  const beside = { ...nothingMeasured, findings: found, ...judgeProtection(status) };
  if (peer === undefined || !peer.isOnline) return beside;
  const report = asked ?? (await askPeer(agent, peer.name));
  if (typeof report === "string") {
    const text = `${peer.name} could not be examined: ${report}`;
    const silent = doctorFinding("peer-silent", { text, fix: "run lbctl doctor there" });
    return { ...beside, findings: [...found, silent] };
  }
  const isTold = ({ code }: Finding): boolean =>
    isOfSelfTest(code) &&
    status.findings.some((one) => one.code === code && one.node === peer.name);
  const others = [
    ...listReported(report).filter((one) => !isTold(one)),
    ...compareHosts(own, report),
    ...compareAccess(own, report),
  ];
  const hosts = [status.localNode, peer.name];
  return { ...beside, hosts, findings: [...found, ...withoutReported(others, status)] };
}

/** What the pair lacks against split brain. Fencing makes both unnecessary. */
function judgeProtection({ isStonithEnabled, quorum, resources }: ClusterStatus) {
  return {
    needsWatchdog: !isStonithEnabled && resources.some(mayHarmTwice),
    advice: isStonithEnabled || quorum.device ? [] : [NO_WITNESS],
  };
}

/** An address expires by itself, and a second server does no harm. Nothing is known of the rest. */
function mayHarmTwice(resource: ResourceStatus): boolean {
  const { agent, clone, isPromotable } = resource;
  const isKnown = isAddressName(agent) || findAgentPath(agent) || identifyServer(resource);
  return (clone === "" || isPromotable) && !isKnown;
}

function findFirewallHost(): FirewallHost {
  const nics = Object.entries(readInterfaces()).flatMap(([nic, all = []]) =>
    all.some(({ internal }) => internal) ? [] : nic,
  );
  const ask = (words: readonly string[]) => askTool("firewall-cmd", words);
  return { nics, ask, hasZoneDrifting: hasZoneDrifting() };
}

/** The doctor's own self-test is newer than that of the agent. */
function isTestedAgain({ code, node }: Finding, own: HostReport): boolean {
  return isOfSelfTest(code) && own.findings.some((one) => one.code === code && one.host === node);
}

function isOfSelfTest(code: string): boolean {
  return code === "self-test-failed" || code === "self-test-untried";
}

/** Reports the servers that record nothing, each with the line that would make it do so. */
export function checkRecords(
  { clients, resources }: Pick<ClusterStatus, "clients" | "resources">,
  isOnDebian = isDebian(),
) {
  return (clients?.unrecorded ?? []).flatMap((resource) => {
    const found = identifyServer(
      resources.find(({ id }) => withoutNumber(id) === resource) ?? { agent: "" },
    );
    // No line would make the log of such a server readable.
    if (found?.kind === "unit") return [];
    const server = found?.traits;
    const line = (isOnDebian && server?.debianRecordLine) || server?.recordLine;
    // A buffer belongs to the file, so a further line for that file would not end it.
    const buffer = server?.name === "nginx" ? `${NGINX_BUFFER}; without a log, ` : "";
    return doctorFinding("no-client-record", {
      resource,
      text:
        `${resource} has no usable access log: ` +
        "its access log is off, buffered, on a full disk, or shows only local clients",
      fix: line === undefined ? "" : `${buffer}add to its configuration: ${line}`,
    });
  });
}

/** The report of the other node, or the reason why there is none. */
export async function askPeer(agent: Asked, node: string): Promise<AccessReport | string> {
  try {
    const [file] = await agent.readFiles(node, [DOCTOR_FILE]);
    if (file === undefined || file.problem !== "") return file?.problem ?? "no answer";
    const report = parseReport(file.text);
    if (report === null) return "its release uses a different report format";
    const { access } = asObject(parseJson(file.text));
    return hasShape(SITE_ACCESS, access) ? { ...report, access } : report;
  } catch (error) {
    if (!(error instanceof CtlError)) throw error;
    return error.lines.join("; ");
  }
}

/** Leaves out findings that the agents have already reported in their own words. */
export function withoutReported(
  findings: readonly Finding[],
  { readiness }: Pick<ClusterStatus, "readiness">,
): readonly Finding[] {
  const reported = readiness.flatMap((one) => one.findings);
  return findings.filter(({ code, node }) => {
    // A report names no resource. Where it has more of a kind than the agents, all of them stay.
    const isAlike = (one: Finding): boolean => one.code === code && one.node === node;
    return reported.filter(isAlike).length < findings.filter(isAlike).length;
  });
}
