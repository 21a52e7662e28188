/**
 * An outage ends when a client is served, or when the probes that had failed pass. A move, a
 * restart or evidence that has lapsed does not end it.
 */
import type { Instant } from "../../../base/index.ts";
import { type ProbeState, subjectKey, type WatchTarget } from "../model/index.ts";
import { isWay, listAll, OWN_KINDS, type View } from "./compare-hosts.ts";
import { gradeOf } from "./tracks.ts";

/** An outage that the watch has seen begin. */
export interface OpenOutage {
  readonly cause: ProbeState;
  /** The probes that failed meanwhile, and whether they failed on the other host too. */
  readonly probes: readonly { readonly subject: WatchTarget; readonly isShared: boolean }[];
}

/** The views of the host that has the clients now, and of the other one. */
interface Hosts {
  readonly own: View;
  readonly other: View;
  /** True if the outage was last seen on the other host. */
  readonly hasMoved: boolean;
  /** True while a probe fails and no answer is counted. Connections alone prove nothing then. */
  readonly isInDoubt: boolean;
}

/** True if there is evidence that an outage is over. */
export function isOutageOver({ cause, probes }: OpenOutage, hosts: Hosts): boolean {
  if (!hosts.isInDoubt && isServedAgain(hosts.own, cause)) return true;
  // A hang may have been proven by probes that were too few for a confirmed result.
  if (probes.length === 0 && cause.outcome === "noAnswer") return hasHangEnded(cause, hosts.own);
  return probes.length > 0 && probes.every((one) => passes(one, hosts, cause.sinceAt));
}

/** True while real clients are served by a server; `resource` "": by any. */
export function isAnswering({ clients }: View, resource: string): boolean {
  const all = clients?.counts ?? [];
  const own = all.filter(
    (one) => one.resource !== "" && !one.isBlind && [one.resource, ""].includes(resource),
  );
  return (own.length > 0 ? own : all).some((one) => one.isAnswering === true);
}

/** A hung server accepts connections, so only its own answers count, however few it has logged. */
function isServedAgain(own: View, { subject, outcome }: ProbeState): boolean {
  if (subject.kind !== "answers" || outcome !== "noAnswer")
    return isAnswering(own, subject.resource);
  const counts = own.clients?.counts ?? [];
  return counts.some((one) => one.resource === subject.resource && one.isAnswering === true);
}

function hasHangEnded({ subject, sinceAt }: ProbeState, own: View): boolean {
  const pages = listAll(own).filter(
    (one) => one.subject.kind === "page" && one.subject.resource === subject.resource,
  );
  const hasPassed = (one: ProbeState): boolean =>
    own.clients?.pages?.[subjectKey(one.subject)] === "works";
  return (
    subject.kind === "answers" &&
    pages.some((one) => hasPassed(one) && (one.heardAt ?? -Infinity) >= sinceAt) &&
    pages.every((one) => hasPassed(one) || (gradeOf(one) === 2 && !one.wasBetter))
  );
}

function passes(
  { subject, isShared }: OpenOutage["probes"][number],
  { own, other, hasMoved }: Hosts,
  sinceAt: Instant,
): boolean {
  const hasPassed = (one: ProbeState): boolean =>
    gradeOf(one) < 2 && one.certainty !== "failing" && (one.heardAt ?? -Infinity) >= sinceAt;
  const known = (isWay({ subject }) ? other : own).probeStates.get(subjectKey(subject));
  // No probe stands in for clients whose SYNs were dropped.
  if (subject.kind === "clients") return known?.outcome === "ok";
  // The fault was that of the host that the service has left.
  if (hasMoved && !isShared) return known === undefined || gradeOf(known) < 2;
  if (OWN_KINDS.includes(subject.kind)) return known === undefined || gradeOf(known) < 2;
  if (known !== undefined) return hasPassed(known);
  // The probe has ended with a change of the configuration, or has not begun again yet.
  const alike = listAll(isWay({ subject }) ? other : own).filter(
    (one) => one.subject.kind === subject.kind && one.subject.resource === subject.resource,
  );
  return alike.length > 0 && alike.every(hasPassed);
}
