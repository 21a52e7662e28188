/** Predicts what changes would do, without making them. */
import type { Instant } from "../../../../base/index.ts";
import { applyChanges } from "../../configuration/index.ts";
import { estimateTimes } from "../../history/index.ts";
import type {
  ApiReply,
  ApiRequest,
  ClonedResource,
  Forecast,
  NodeHistory,
  SchedulerInput,
  Transition,
} from "../../model/index.ts";
import { listCloned, scheduleTransition } from "../../scheduler/index.ts";
import { schedulerInput } from "../queries/ask-scheduler.ts";
import type { AgentState } from "../state/agent-state.ts";
import { listArrivals, listTrials } from "./list-trials.ts";

/**
 * The answer to a dry run: what the scheduler would decide once the changes were made, and its
 * input. Every node knows enough to answer by itself.
 */
export function planChanges(
  state: AgentState,
  request: ApiRequest & { readonly kind: "apply" },
  now: Instant,
): ApiReply {
  const { changes, by, atWallMs } = request;
  const nodes = state.identity.config.nodes.map((node) => node.name);
  const result =
    changes.length === 0
      ? { kind: "changed" as const, cib: state.cib, notes: [] }
      : applyChanges(state.cib, changes, { stamp: { by, atWallMs }, nodes });
  if (result.kind === "refused") return result;
  const present = schedulerInput(state, now);
  const input = { ...schedulerInput({ ...state, cib: result.cib }, now), wallNowMs: atWallMs };
  const transition = scheduleTransition(input);
  return {
    kind: "applied",
    cibVersion: "",
    notes: result.notes,
    savedOn: [],
    decisions: transition.decisions,
    input: dateInput(input, atWallMs),
    ...(changes.length === 0 ? {} : { forecast: makeForecast(present, input, transition) }),
  };
}

/** From one plan only: the agent must not stall. `lbctl` simulates further plans by itself. */
function makeForecast(
  present: SchedulerInput,
  changed: SchedulerInput,
  transition: Transition,
): Forecast {
  const without = scheduleTransition({ ...present, wallNowMs: changed.wallNowMs ?? 0 });
  return {
    anyway: without.decisions.filter(({ what }) => what !== "leave"),
    absence: estimateTimes([transition], changed.histories).absence,
    trials: listTrials(transition, without),
    arrivals: listArrivals(transition, without),
    clones: listNewClones(present, changed),
  };
}

function listNewClones(
  present: SchedulerInput,
  changed: SchedulerInput,
): readonly ClonedResource[] {
  const keyOf = ({ resource, meta }: ClonedResource): string =>
    `${resource} ${meta["CRM_meta_clone_max"]}`;
  const known = new Set(listCloned(present).map(keyOf));
  return listCloned(changed).filter((one) => !known.has(keyOf(one)));
}

/**
 * The same input with wall-clock times in the place of instants, which mean nothing outside of the
 * agent that took them. Nothing changes for the scheduler: it compares them with `now` alone.
 */
export function dateInput(input: SchedulerInput, wallMs: number): SchedulerInput {
  const offsetMs = wallMs - input.now;
  return {
    ...input,
    now: wallMs,
    histories: input.histories.map((history) => shiftHistory(history, offsetMs)),
  };
}

function shiftHistory(history: NodeHistory, offsetMs: number): NodeHistory {
  return {
    ...history,
    resources: history.resources.map((entry) => ({
      ...entry,
      records: entry.records.map((record) => ({
        ...record,
        changedAt: record.changedAt + offsetMs,
      })),
    })),
    failcounts: history.failcounts.map((failcount) => ({
      ...failcount,
      lastFailureAt: failcount.lastFailureAt + offsetMs,
    })),
  };
}
