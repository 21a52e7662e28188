/** Compares the probes of the two hosts, and lists the faults of each. */
import { compareText, type Instant } from "../../../base/index.ts";
import {
  ADDRESS_ONLY,
  BY_NAME,
  type ClientReport,
  HOST_ONLY,
  type Impact,
  type ProbeState,
  type ServiceCause,
  SUBJECT_KINDS,
  subjectKey,
  type WatchTarget,
} from "../model/index.ts";
import { gradeOf, isForbidden, isMet } from "./tracks.ts";
import { listTelling } from "./traffic.ts";

/** What one node knows. `clients` null: it watches nothing. */
export interface View {
  /** By the keys of their subjects. */
  readonly probeStates: ReadonlyMap<string, ProbeState>;
  /** What the counts of its clients show. They have no twins, and need no confirmation. */
  readonly findings: readonly ProbeState[];
  readonly clients: ClientReport | null;
}

/** Something that is wrong with a host. */
export interface Fault {
  readonly probeState: ProbeState;
  /** True when the other host is no better. */
  readonly isShared: boolean;
  /** True when both hosts have just shown that it fails here and works there. */
  readonly isProven: boolean;
  readonly impact: Impact;
  /** True while an operator has closed the site of this server for maintenance. */
  readonly isPlanned?: boolean;
}

/** Kinds that a host can only say of itself. A host that says nothing has no such fault. */
export const OWN_KINDS: readonly WatchTarget["kind"][] = [
  "link",
  "workers",
  "deepCheck",
  "clients",
];

/** An answer of the other host's server may be this much older than the fault that it is for. */
export const HEARD_MS = 1000;
/** A fault of the network explains a failed probe between the hosts if it is found this soon. */
const NOTICED_MS = 5000;

/** The faults of the host whose view is `own`, causes before their effects. */
export function listFaults(own: View, other: View): readonly Fault[] {
  const local = [
    ...listAll(own).flatMap((one) => (isWay(one) ? [] : judgeOwn(one, own, other))),
    ...own.findings.flatMap((one) => judgeFinding(one, own)),
  ];
  const ways = listAll(other).flatMap((one) => (isWay(one) ? judgePortProbe(one, own, other) : []));
  const order = ({ probeState }: Fault): number => SUBJECT_KINDS.indexOf(probeState.subject.kind);
  const key = ({ probeState }: Fault): string => subjectKey(probeState.subject);
  const closed = listMaintained(own)
    .filter(isMet)
    .map(({ subject }) => subject.resource);
  const withPlan = (fault: Fault): Fault =>
    closed.includes(fault.probeState.subject.resource) ? { ...fault, isPlanned: true } : fault;
  return [...local.map(withPlan), ...ways].toSorted(
    (a, b) => order(a) - order(b) || compareText(key(a), key(b)),
  );
}

/** The pages of a host that are in planned maintenance. A main page has the impact `most`. */
export function listMaintained(view: View): readonly ProbeState[] {
  return listAll(view).filter(
    (one) => one.subject.kind === "page" && one.outcome === "maintenance",
  );
}

/** The last results of a host's pages. Before its first report, their confirmed states. */
export function pagesOf(view: View): NonNullable<ClientReport["pages"]> {
  if (view.clients?.pages !== undefined) return view.clients.pages;
  const pages = listAll(view).filter(({ subject }) => subject.kind === "page");
  const works = (one: ProbeState): boolean => gradeOf(one) < 2 && one.certainty !== "failing";
  return Object.fromEntries(
    pages.map((one) => [subjectKey(one.subject), works(one) ? "works" : "fails"]),
  );
}

/**
 * True if a server cannot reach backends that this host reaches by their names. Servers resolve
 * names when they load their files, so it probably uses an old address.
 */
export function mayUseOldAddress({ subject, outcome, detail }: ServiceCause, own: View): boolean {
  if (subject.kind === "members") return detail === BY_NAME;
  const isOfGateway = ["502", "503", "504"].includes(detail) || (outcome === "stalled" && !detail);
  const groups = listOf(own, "members", subject.resource);
  return subject.kind === "page" && isOfGateway && groups.some((one) => one.detail === BY_NAME);
}

/** Probes of the host with the view `own` that fail for a reason that clients do not share. */
export function listBlindSpots(own: View, other: View): readonly ProbeState[] {
  return listAll(own).filter((one) => {
    const back = isWay(one) ? find(other, counterpartOf(one.subject)) : undefined;
    if (back === undefined || gradeOf(one) < 2 || gradeOf(back) === 2) return false;
    return one.outcome === "unsent" || areClientsServed(other, one.subject);
  });
}

/**
 * The other host's probes of addresses that have never answered on the host with the view `own`.
 */
export function listNeverAnswered(own: View, other: View): readonly ProbeState[] {
  const passing = listAll(other).filter(
    (one) => isWay(one) && gradeOf(one) < 2 && one.certainty !== "failing",
  );
  return listAll(other).filter(
    (one) =>
      hasNeverAnswered(one, own) && passing.every((way) => way.subject.name !== one.subject.name),
  );
}

/** True if only the host's own address answers a probe, and no client is known or expected. */
function hasNeverAnswered({ subject, outcome, detail, wasBetter }: ProbeState, own: View): boolean {
  if (detail !== HOST_ONLY || outcome === "unsent" || wasBetter) return false;
  const isQuiet = own.clients?.counts.every(({ state }) => state === "quiet") === true;
  return own.clients?.hasAnswered === false && isQuiet && !areClientsServed(own, subject);
}

/** What the host with this view has seen of its clients, where that proves no fault. */
export function listObservations(view: View): readonly ProbeState[] {
  return view.findings.filter(({ outcome }) => outcome === "quiet");
}

/** True while the host with this view sees real clients connect at the port of a way. */
export function areClientsServed(view: View, way: WatchTarget): boolean {
  return find(view, { ...way, kind: "clients" })?.outcome === "ok";
}

/** True when clients that came steadily to a host have stopped. */
export function areClientsMissing({ clients }: View): boolean {
  return clients?.counts.some(({ state }) => state === "missing") === true;
}

/** True while the counts of a host show that most clients of a server fail. */
export function hasOutage(view: View): boolean {
  return view.findings.some(({ impact }) => impact === "most");
}

/** The subject under which the other node sends the same probe. */
export function counterpartOf(subject: WatchTarget): WatchTarget {
  if (subject.kind === "wayIn") return { ...subject, kind: "wayBack" };
  return subject.kind === "wayBack" ? { ...subject, kind: "wayIn" } : subject;
}

/** True for a probe that one host sends to the other. */
export function isWay({ subject }: Pick<ProbeState, "subject">): boolean {
  return subject.kind === "wayIn" || subject.kind === "wayBack";
}

/** True for what the records of a server say about its clients, which is no probe. */
export function isCountOfClients({ subject }: Pick<ProbeState, "subject">): boolean {
  return subject.kind === "answers";
}

/** The pages that a host is taken to serve. */
export function listWorkingPages(view: View): readonly ProbeState[] {
  return listAll(view).filter(
    (one) => one.subject.kind === "page" && gradeOf(one) < 2 && !isForbidden(one),
  );
}

/** The states of all probes of a view. */
export function listAll({ probeStates }: View): readonly ProbeState[] {
  return [...probeStates.values()];
}

/** Counts tell nothing about the other host, so they never move the service. */
function judgeFinding(finding: ProbeState, own: View): readonly Fault[] {
  if (gradeOf(finding) < 2 || listPages(own, finding.subject).some(isIntended)) return [];
  return [{ probeState: finding, isShared: true, isProven: false, impact: finding.impact }];
}

function judgeOwn(probeState: ProbeState, own: View, other: View): readonly Fault[] {
  const { subject, impact } = probeState;
  const grade = gradeOf(probeState);
  if (grade === 0 || isIntended(probeState)) return [];
  if (!OWN_KINDS.includes(subject.kind)) return judgeBesideTwin(probeState, own, other);
  if (grade < 2 || listPages(own, subject).some(isIntended)) return [];
  const twin = find(other, subject);
  const isShared = twin !== undefined && gradeOf(twin) === 2;
  const isProven =
    !isShared && probeState.certainty === "proven" && isUntouched(probeState, own, other);
  return [{ probeState, isShared, isProven, impact: subject.kind === "clients" ? "most" : impact }];
}

/** Judges a probe by its twin, which is the same probe on the other host. */
function judgeBesideTwin(probeState: ProbeState, own: View, other: View): readonly Fault[] {
  const { subject, outcome, impact } = probeState;
  const [grade, twin] = [gradeOf(probeState), find(other, subject)];
  // The twin is better only by probes that it has sent since this fault began.
  const isFresh = twin?.provenAt != null && twin.provenAt >= probeState.sinceAt;
  if (twin !== undefined && isFresh && gradeOf(twin) < grade && !isIntended(twin)) {
    // A page may be missing on purpose, and the standby may have been given it first.
    if (grade === 1 && own.clients?.counts.length && !probeState.wasBetter) return [];
    const isProven = probeState.certainty === "proven" && twin.certainty === "proven";
    return [{ probeState, isShared: false, isProven, impact }];
  }
  // An error that both hosts have always returned is how the service was set up.
  const wasBetter = probeState.wasBetter || twin?.wasBetter === true;
  // Only this host has loaded these backends, in place of some that worked.
  const isReplacement = subject.kind === "members" && !twin && probeState.goodAt !== null;
  const isNews = wasBetter || isReplacement || isAllDown(probeState, own);
  // A probe that is still open says "slow", unless the other host has long answered its own.
  const isSeen = impact === "most" && subject.resource !== "";
  if (grade < 2 || outcome === "waiting" || !(isNews || isSeen)) return [];
  return [{ probeState, isShared: twin !== undefined, isProven: false, impact }];
}

/** True for an operator's order, and for load: both would be the same after a move. */
function isIntended({ outcome }: ProbeState): boolean {
  return outcome === "maintenance" || outcome === "busy";
}

/** True when the other host shows no sign of a fault that a host can only say of itself. */
function isUntouched({ subject, sinceAt }: ProbeState, own: View, other: View): boolean {
  if (subject.kind === "clients") {
    // The other host has no clients to drop, so its port has to be open to this host at least.
    const back = find(own, { ...subject, kind: "wayBack" });
    const gateways = listOf(other, "gateway", "").filter(
      (one) => one.wasBetter || gradeOf(one) === 0,
    );
    // If this host has lost its gateway, the other one may have lost it at the same moment.
    const lostAts = listOf(own, "gateway", "").flatMap((one) =>
      gradeOf(one) === 2 ? one.sinceAt : one.certainty === "failing" ? (one.heardAt ?? []) : [],
    );
    const neededAt = Math.max(sinceAt - HEARD_MS, ...lostAts);
    const isRouted = gateways.every(
      (one) => gradeOf(one) === 0 && one.certainty !== "doubted" && (one.heardAt ?? -1) >= neededAt,
    );
    return back !== undefined && isOpenSince(back, sinceAt) && isRouted;
  }
  const twin = find(other, subject);
  return twin === undefined || (subject.kind === "workers" && isProvenGood(twin));
}

/** True when a server reaches none of its backends, and no page shows that it works without. */
function isAllDown({ subject: { resource } }: ProbeState, view: View): boolean {
  const [groups, pages] = [listOf(view, "members", resource), listOf(view, "page", resource)];
  const isDown = (one: ProbeState): boolean => gradeOf(one) === 2;
  return groups.length > 0 && groups.every(isDown) && (pages.length === 0 || pages.some(isDown));
}

/** Judges the other host's probe of this host's port. Either end may be to blame. */
function judgePortProbe(probeState: ProbeState, own: View, other: View): readonly Fault[] {
  const { subject, outcome, wasBetter } = probeState;
  if (gradeOf(probeState) < 2 || isExplainedElsewhere(probeState, own, other)) return [];
  const impact = impactOfWay(probeState, own);
  // Platforms filter the address on both hosts. That has a warning of its own, and moves nothing.
  if (hasNeverAnswered(probeState, own) && !isMet({ impact })) return [];
  const isConfirmed = probeState.certainty === "proven";
  const local = [{ probeState, isShared: false, isProven: isConfirmed, impact }];
  const back = find(own, counterpartOf(subject));
  if (back === undefined) return hasLostListener(probeState, own, other) ? local : [];
  // Both firewalls open the port for the service's address alone, which the standby does not have.
  const isOpenOnlyAtAddress = back.detail === ADDRESS_ONLY && !wasBetter;
  if (isOpenOnlyAtAddress || areClientsServed(own, subject)) return [];
  // An allow list closes the way back too, so only the clients can show at which end ARP fails.
  const hasAllowList = back.outcome === "noAnswer" && !back.wasBetter;
  const isArpLost = outcome === "noNeighbour" && wasBetter && areClientsMissing(own);
  if (hasAllowList && isArpLost) return local;
  const isShared = back.outcome !== "unsent" && (gradeOf(back) === 2 || back.provenAt === null);
  const wasAlwaysClosed = !wasBetter && !back.wasBetter;
  // Packets are lost in both directions, and nothing tells at which end.
  const isLossAtEitherEnd = gradeOf(back) < 2 && !isMet({ impact });
  if (isShared && (wasAlwaysClosed || isLossAtEitherEnd)) return [];
  const areClientsCounted = find(own, { ...subject, kind: "clients" })?.certainty === "proven";
  const isProven = isConfirmed && areClientsCounted && isOpenSince(back, probeState.sinceAt);
  return [{ probeState, isShared, isProven, impact }];
}

/** True if a failed probe of this host's port is no fault of that port. */
function isExplainedElsewhere(probeState: ProbeState, own: View, other: View): boolean {
  const { subject, outcome, wasBetter, sinceAt } = probeState;
  const pages = listPages(own, subject);
  // The files may name a port that the server opens only at its next reload.
  const isNotOpenYet = outcome === "refused" && pages.length === 0 && !wasBetter;
  if (outcome === "unsent" || isNotOpenYet || pages.some(explainsWay)) return true;
  const cutsSenderOff = (one: ProbeState): boolean =>
    isOfNetwork(one) &&
    one.sinceAt < sinceAt + NOTICED_MS &&
    judgeOwn(one, other, own).some(({ isShared }) => !isShared);
  return listAll(other).some(cutsSenderOff);
}

/** True if only the serving host's files have lost a port. The standby gets such a change first. */
function hasLostListener({ subject, outcome, wasBetter }: ProbeState, own: View, other: View) {
  const wasOpen = subject.kind === "wayIn" && outcome === "refused" && wasBetter;
  const isOpenThere = listPages(other, subject).some((one) => gradeOf(one) < 2);
  return wasOpen && isOpenThere && listPages(own, subject).length === 0;
}

/** Clients meet a closed port if the kernel has counted their SYNs, and no answer. */
function impactOfWay({ subject, outcome, wasBetter }: ProbeState, own: View): Impact {
  const port = find(own, { ...subject, kind: "clients" });
  const isServed = listTelling(own.clients?.counts ?? []).some(({ state }) => state === "served");
  if (port?.outcome === "dropped") return "most";
  if (port?.outcome === "unanswered") return isServed || !wasBetter ? "some" : "most";
  const isUncounted = port === undefined && outcome === "refused";
  const isHidden = isUncounted || (outcome === "noNeighbour" && wasBetter);
  return isServed && !isHidden ? "none" : "unknown";
}

/** A page that was always cut off wants a client certificate, for example, and explains nothing. */
function explainsWay(page: ProbeState): boolean {
  const isClosed = ["noAnswer", "refused"].includes(page.outcome);
  return isClosed || isIntended(page) || (page.outcome === "cut" && page.wasBetter);
}

/** Faults of the network also break probes between the hosts, in both directions. */
export function isOfNetwork({ subject, outcome }: ProbeState): boolean {
  const isOfHost = ["link", "gateway", "largePackets"].includes(subject.kind);
  return (isOfHost && subject.resource === "") || outcome === "lossy";
}

/** The same rule may have closed the port of both hosts, so an earlier probe proves nothing. */
function isOpenSince(way: ProbeState, sinceAt: Instant): boolean {
  return isProvenGood(way) && (way.provenAt ?? -1) >= sinceAt;
}

/** True if several probes in a row have just passed. */
export function isProvenGood(probeState: ProbeState): boolean {
  return probeState.certainty === "proven" && gradeOf(probeState) < 2;
}

function find({ probeStates }: View, subject: WatchTarget): ProbeState | undefined {
  return probeStates.get(subjectKey(subject));
}

function listPages(view: View, { resource, port }: WatchTarget): readonly ProbeState[] {
  return listOf(view, "page", resource).filter(({ subject }) => subject.port === port);
}

function listOf(view: View, kind: WatchTarget["kind"], resource: string): readonly ProbeState[] {
  return listAll(view).filter(
    ({ subject }) => subject.kind === kind && subject.resource === resource,
  );
}
