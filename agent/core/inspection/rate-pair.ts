/**
 * The one rating of a pair. The headline, `mon -s`, JSON, the metrics, mail and Cockpit all show
 * its result. Source: docs/develop/watch-and-rating.md#one-rating.
 */
import {
  type ClusterStatus,
  type Finding,
  isAboutClients,
  listStartedNodes,
  type ResourceImpact,
  type ResourceStatus,
  withoutNumber,
} from "../model/index.ts";

/** All ratings. `disabled`: an operator has stopped the service, which is no outage. */
export const RATING_LEVELS = ["protected", "at-risk", "not-served", "unknown", "disabled"] as const;

/** What clients get from the pair, as far as one node can know. */
export interface Rating {
  readonly level: (typeof RATING_LEVELS)[number];
  /**
   * The evidence. `clients`: a finding about clients. `resources`: what they need does not run.
   * `under-way`: it is being moved or restarted. `owner-lost`: the node that had the service is
   * lost, and is not taken over. `cut-off`: this node cannot see what the other one does.
   */
  readonly basis: "none" | "clients" | "resources" | "under-way" | "owner-lost" | "cut-off";
  /** The cause in a few words; "": clients are served. */
  readonly summary: string;
}

/** Findings of a node that may not run anything, while the other one may run everything. */
const OF_A_LONE_NODE = ["waits-for-peer", "no-quorum", "witness-withholds", "own-link-down"];
/** Findings of a node that has probably lost the network itself. */
const OF_OWN_NETWORK = ["own-link-down", "own-network-silent"];
const RESOURCES_NAMED = 2;

/** Rates the pair by the status of one node. */
export function ratePair(status: ClusterStatus): Rating {
  const found = rateOutage(status) ?? rateDoubt(status) ?? rateDisabled(status);
  if (found !== null) return found;
  const isAtRisk = status.findings.some(({ affects }) => affects !== "nothing");
  return { level: isAtRisk ? "at-risk" : "protected", basis: "none", summary: "" };
}

function rateOutage(status: ClusterStatus): Rating | null {
  const seen = status.findings.find((one) => isOutage(status, one));
  const down = listWithImpact(status, "outage");
  if (seen === undefined && down.length === 0) return null;
  const summary = seen?.summary ?? describeDown(down);
  const mayServeThere = seen === undefined ? mayPeerServe(status) : isCutOff(status);
  if (mayServeThere) return { level: "unknown", basis: "cut-off", summary };
  return { level: "not-served", basis: seen === undefined ? "resources" : "clients", summary };
}

function isOutage(status: ClusterStatus, finding: Finding): boolean {
  const { code, severity, affects } = finding;
  if (severity !== "blocks" || affects !== "service") return false;
  // A move takes an address from its server, or from its route, for a moment.
  if (code === "address-unserved" || code === "path-down")
    return status.pending.length === 0 && !isOfDisabled(status, finding);
  return isAboutClients(finding);
}

function rateDoubt(status: ClusterStatus): Rating | null {
  const { findings } = status;
  const lost = findLostOwner(status);
  if (lost !== null)
    return { level: "unknown", basis: "owner-lost", summary: `${lost} was serving and is lost` };
  const link = findings.find(({ code }) => OF_OWN_NETWORK.includes(code));
  if (link !== undefined) return { level: "unknown", basis: "cut-off", summary: link.summary };
  const unsure = listWithImpact(status, "unknown");
  if (unsure.length > 0)
    return { level: "unknown", basis: "resources", summary: describeDown(unsure) };
  const doubts = findings.filter(
    (one) =>
      (isAboutClients(one) && !isOfDisabled(status, one)) ||
      (one.code === "path-down" && one.affects === "service"),
  );
  const unseen = doubts.find(({ severity }) => severity === "warns");
  if (unseen !== undefined) return { level: "unknown", basis: "clients", summary: unseen.summary };
  if (doubts.length === 0 && listWithImpact(status, "underWay").length === 0) return null;
  return { level: "unknown", basis: "under-way", summary: status.pending[0] ?? "" };
}

function rateDisabled(status: ClusterStatus): Rating | null {
  const ordered = listWithImpact(status, "ordered");
  const named = ordered.find(({ isDisabled }) => isDisabled);
  const [first] = ordered;
  const summary =
    status.findings.find((one) => isOfDisabled(status, one))?.summary ??
    (named ? `${withoutNumber(named.id)} is disabled` : first && describeDown(ordered));
  return summary === undefined ? null : { level: "disabled", basis: "resources", summary };
}

function isOfDisabled({ resources }: ClusterStatus, { code, resource }: Finding): boolean {
  const isOff = (one: ResourceStatus) => one.isDisabled && withoutNumber(one.id) === resource;
  return code === "address-unserved" && resources.some(isOff);
}

function listWithImpact(status: ClusterStatus, impact: ResourceImpact) {
  return status.resources.filter((one) => one.impact === impact);
}

/** The reason is that of a server, if one is among them: an address only depends on it. */
function describeDown(down: readonly ResourceStatus[]): string {
  const servers = down.filter(({ address }) => !address);
  const ids = [...new Set(down.map(({ id }) => withoutNumber(id)))];
  const names = ids.length > RESOURCES_NAMED ? `${ids.length} resources` : ids.join(" and ");
  const [has, is] = ids.length === 1 ? ["has", "is"] : ["have", "are"];
  if (down.every(({ isFailed }) => isFailed)) return `${names} ${has} failed`;
  const why = (servers[0] ?? down[0])?.why;
  return `${names} ${is} stopped${why ? `: ${why}` : ""}`;
}

/** The node that runs the service by the last report, and cannot be taken to serve any more. */
export function findLostOwner({ nodes, resources, findings }: ClusterStatus): string | null {
  const isSilent = (name: string): boolean =>
    findings.some(
      ({ code, affects, node }) => code === "peer-away" && affects === "service" && node === name,
    );
  const wanted = resources.filter(
    (one) => !one.isDisabled && !one.isOrphan && !one.agent.startsWith("stonith:"),
  );
  const singles = wanted.filter(({ clone, isUnique }) => clone === "" || isUnique);
  const owners = (singles.length > 0 ? singles : wanted).flatMap(listStartedNodes);
  const lost = nodes.find(
    ({ name, state }) => owners.includes(name) && (state === "UNCLEAN" || isSilent(name)),
  );
  return lost?.name ?? null;
}

/** True when the other node may run what is stopped here. */
function mayPeerServe(status: ClusterStatus): boolean {
  const { nodes, findings } = status;
  if (nodes.every(({ isOnline }) => isOnline)) return false;
  return (
    nodes.some(({ state }) => state === "held" || state === "UNCLEAN") ||
    findings.some(({ code, affects }) => affects === "service" && OF_A_LONE_NODE.includes(code)) ||
    isCutOff(status)
  );
}

/** True for a node that has lost both its peer and its network: the fault is probably its own. */
function isCutOff({ nodes, findings, watched = [], localNode }: ClusterStatus): boolean {
  if (nodes.every(({ isOnline }) => isOnline)) return false;
  return (
    findings.some(({ code }) => OF_OWN_NETWORK.includes(code)) ||
    watched.some(
      ({ node, isFault, subject: { kind } }) =>
        isFault && node === localNode && (kind === "gateway" || kind === "link"),
    )
  );
}
