/** Keeps the list of probes current after a change of the cluster or of a server. */
import { canonicalJson, type Instant, isSameContent } from "../../../base/index.ts";
import { findBackend } from "./allowed-requests.ts";
import { type Probe, planProbes, SUBJECTS_MAX } from "./plan-probes.ts";
import {
  change,
  FIRST_TURN,
  groupKeyOf,
  type OpenProbe,
  type Prober,
  type ProberStep,
  type Turn,
  toAnswer,
} from "./prober-state.ts";
import { report } from "./report-clients.ts";
import { listGroups } from "./server-parts.ts";

/** Replaces the probes. One that is sent as before keeps its turn. */
export function plan(step: ProberStep, otherPorts: Prober["otherPorts"], now: Instant): ProberStep {
  const { context, turns: before, open } = step.prober;
  const probes = context === null ? [] : planProbes(context, otherPorts);
  const goodAts = new Map(step.prober.formerGoodAts);
  for (const [key, { goodAt }] of before) goodAts.set(key, goodAt);
  const turns = new Map(
    probes.map((probe) => {
      const goodAt = goodAts.get(probe.key) ?? findReplaced(before, probes, probe)?.goodAt ?? null;
      return [probe.key, { ...FIRST_TURN, goodAt, ...before.get(probe.key), probe }];
    }),
  );
  const formerGoodAts = new Map(
    [...goodAts].filter(([key]) => turns.size > 0 && !turns.has(key)).slice(-SUBJECTS_MAX),
  );
  const gone = [...before.values()].filter(
    ({ probe, told }) => told && !turns.get(probe.key)?.told,
  );
  const isKept = ({ key }: OpenProbe): boolean =>
    canonicalJson(turns.get(key)?.probe.means ?? null) ===
    canonicalJson(before.get(key)?.probe.means);
  const answers = [...step.answers, ...gone.map(({ probe }) => toAnswer(probe.subject, "gone"))];
  const listed = listGroups(probes);
  const groups = isSameContent(listed, step.prober.groups) ? step.prober.groups : listed;
  // A 403 may count as a fault, so an operator who has fixed it need not wait for the next request.
  const forgiven = gone.map(({ probe }) => findBackend(step.prober, probe));
  const refusedAts = new Map(
    [...step.prober.refusedAts].filter(
      ([backend]) => turns.size > 0 && !forgiven.includes(backend),
    ),
  );
  const kept = { formerGoodAts, refusedAts, open: open.filter(isKept) };
  const planned = { turns, otherPorts, groups, ...kept };
  return report(change({ ...step, answers }, planned), now);
}

/** The group of backends whose pages a new group has got. The new one has to work if that did. */
function findReplaced(before: Prober["turns"], probes: readonly Probe[], group: Probe) {
  if (group.means.kind !== "members" || before.has(group.key)) return undefined;
  const pages = probes.filter((one) => one !== group && groupKeyOf(one) === group.key);
  return pages
    .flatMap(({ key }): Turn | [] => before.get(key) ?? [])
    .map(({ probe }) => before.get(groupKeyOf(probe)))
    .find((former) => former?.goodAt != null);
}
