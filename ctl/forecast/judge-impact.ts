/** Finds the effects that disrupt resources, and which were not asked for. Loads the scheduler. */
import {
  type Absence,
  type Command,
  isAddressAgent,
  listPrimitives,
  type NodeName,
  type ResourceId,
  type ResourceState,
  type SchedulerInput,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import { compareText } from "../../base/index.ts";
import { type Effect, simulateChange, supposeCommand } from "../what-if/index.ts";
import { type Intent, intentOfCommand } from "./intent.ts";

/** A disruption of something that is running. */
export interface Disruption {
  readonly what: "stop" | "restart" | "move" | "migrate" | "demote" | "fence";
  /** Null: the node `from` itself is affected. */
  readonly resource: ResourceId | null;
  readonly from: NodeName;
  readonly to: NodeName | null;
  readonly isAskedFor: boolean;
  /** True: afterwards the resource runs on no node. */
  readonly isLast: boolean;
}

/** Effects of a change or a command on what runs. */
export interface Impact {
  readonly disruptions: readonly Disruption[];
  /** Total time for which resources are away; null: none is stopped and started again. */
  readonly absence: Absence | null;
}

/** The effects of a command that is given on the node `local`. */
export function judgeCommand(input: SchedulerInput, command: Command, local: NodeName): Impact {
  const intent = intentOfCommand(command, input.cib, local);
  return judgeImpact(input, supposeCommand(input, command, local), intent);
}

/** The effects of the request itself, without those that would come anyway: those of `--plan`. */
export function judgeImpact(
  present: SchedulerInput,
  changed: SchedulerInput,
  intent: Intent,
): Impact {
  const { planned, after, absence } = simulateChange(present, changed);
  // Names are easier to find in the order of the configuration than in the order of the stops.
  const ids = (after.steps[0]?.transition.decisions ?? []).map(({ resource }) => baseOf(resource));
  const effects = planned.effects.toSorted(
    (a, b) =>
      ids.indexOf(baseOf(a.resource)) - ids.indexOf(baseOf(b.resource)) ||
      compareText(a.from ?? "", b.from ?? ""),
  );
  const moved = new Set(
    effects.filter(({ resource }) => isIn(intent.moves, resource)).map(({ from }) => from),
  );
  const running = new Set(
    after.next.states
      .filter(({ activeOn }) => activeOn.length > 0)
      .map(({ resource }) => baseOf(resource)),
  );
  const disruptions = effects.flatMap((effect): readonly Disruption[] => {
    const { what, resource, from, to } = asMove(effect, effects);
    if (from === null || what === "start" || what === "promote") return [];
    if (what === "reload" || what === "shutdown") return [];
    const isLast = what === "stop" && !running.has(baseOf(resource));
    // Resources that belong to a moved one go with it.
    const isLeaving = intent.leaves.has(from) || isIn(intent.moves, resource) || moved.has(from);
    const isAskedFor =
      what !== "fence" &&
      (intent.stopsAll ||
        isIn(intent.stops, resource) ||
        (what === "restart" && isIn(intent.restarts, resource)) ||
        (what !== "restart" && !isLast && isLeaving));
    return [{ what, resource, from, to, isAskedFor, isLast }];
  });
  const isFelt = disruptions.some((one) => !isIdleCopy(one, changed, after.next.states));
  return { disruptions, absence: isFelt ? absence : null };
}

/** True for the restart of a copy that no client uses: the addresses are on the other node. */
function isIdleCopy(
  { what, resource, from }: Disruption,
  { cib }: SchedulerInput,
  states: readonly ResourceState[],
): boolean {
  const nodesOf = (id: ResourceId): readonly NodeName[] =>
    states.flatMap((state) => (baseOf(state.resource) === id ? state.activeOn : []));
  const addresses = listPrimitives(cib).filter(({ agent }) => isAddressAgent(agent));
  const serving = addresses.flatMap(({ id }) => nodesOf(id));
  const isOnBoth = new Set(nodesOf(baseOf(resource))).size === 2;
  return what === "restart" && isOnBoth && serving.length > 0 && !serving.includes(from);
}

/** An instance of a clone that stops on one node and starts on the other has moved. */
function asMove(effect: Effect, effects: readonly Effect[]): Effect {
  if (effect.what !== "stop") return effect;
  const start = effects.find(
    ({ what, resource }) => what === "start" && resource === effect.resource,
  );
  return start === undefined ? effect : { ...effect, what: "move", to: start.to };
}

function baseOf(resource: ResourceId | null): string {
  return withoutNumber(resource ?? "");
}

function isIn(ids: ReadonlySet<ResourceId>, resource: ResourceId | null): boolean {
  return resource !== null && (ids.has(resource) || ids.has(withoutNumber(resource)));
}
