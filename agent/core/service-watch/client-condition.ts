/** What a fault means for people: the level follows the share of clients that fail. */
import { type Fault, isWay, listAll, type View } from "./compare-hosts.ts";
import { levelOf, mayBeOfLoss } from "./table-inputs.ts";
import { isMet } from "./tracks.ts";
import { listTelling } from "./traffic.ts";

/**
 * The worst first. `unreached`: no client has ever got through. `doubt`: a probe fails, and no
 * client was counted. `degraded`: few clients meet it, or none.
 */
export const FAULT_GRADES = ["outage", "unreached", "doubt", "partial", "degraded"] as const;

/** Faults whose clients are in no log, so that only the kernel can count them. */
const UNLOGGED: readonly string[] = ["lossy", "noRoute", "frozen", "expired"];

type Grade = (typeof FAULT_GRADES)[number];

/** The faults of the host with the view `own`, by grade. Planned maintenance has none. */
export function gradeFaults(
  all: readonly Fault[],
  own: View,
): ReadonlyMap<Grade, readonly Fault[]> {
  const isLoss = ({ probeState }: Fault): boolean => probeState.outcome === "lossy";
  // Where packets are lost, any other probe gets no answer now and then.
  const hasLoss = all.some((one) => isLoss(one) && isMet(one));
  const graded = new Map<Grade, readonly Fault[]>();
  for (const fault of all) {
    const isEffect = fault.probeState.subject.kind !== "answers" && mayBeOfLoss(fault.probeState);
    const grade = hasLoss && isEffect && !isLoss(fault) ? null : gradeFault(fault, own, all);
    if (grade !== null) graded.set(grade, [...(graded.get(grade) ?? []), fault]);
  }
  return graded;
}

function gradeFault(fault: Fault, own: View, all: readonly Fault[]): Grade | null {
  const { probeState, impact, isShared } = fault;
  const { subject, outcome, wasBetter } = probeState;
  const level = levelOf(fault);
  if (level === "maintenance") return null;
  if (subject.kind === "answers" && impact === "some") {
    return outcome === "serverError" ? "degraded" : outcome === "dropped" ? "unreached" : "partial";
  }
  if (impact !== "some") {
    return level === "failing" ? "outage" : level === "unknown" ? "doubt" : "degraded";
  }
  if (isShared && isWay(probeState) && wasBetter)
    return hasOpenPort(own, all) ? "partial" : "doubt";
  // The share of logged errors is measured in `failing-parts.ts`, whatever the probes find.
  if (isShared || outcome === "lossy") return UNLOGGED.includes(outcome) ? "partial" : "degraded";
  const counts = listTelling(own.clients?.counts ?? []);
  return counts.some(({ state }) => state === "served") ? "partial" : "outage";
}

/** False if all ports are closed. A quiet site still counts as served for a while then. */
function hasOpenPort(own: View, faults: readonly Fault[]): boolean {
  const closed = faults.flatMap(({ probeState }) =>
    isWay(probeState) ? probeState.subject.port : [],
  );
  return listAll(own).some((one) => isWay(one) && !closed.includes(one.subject.port));
}
