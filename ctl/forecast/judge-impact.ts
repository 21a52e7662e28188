/** What a change would do to the service, and the words for that. */
import { describeAbsence } from "../../agent/core/inspection/index.ts";
import {
  type Absence,
  type ClusterStatus,
  type Command,
  type DownBackend,
  isAddressAgent,
  isAdvisory,
  listPrimitives,
  type NodeName,
  type ResourceId,
  type ResourceState,
  type SchedulerInput,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import { compareText, groupBy } from "../../base/index.ts";
import { listWords } from "../list-words.ts";
import { renderSeconds } from "../render/transition/render-transition.ts";
import { type Effect, simulateChange, supposeCommand } from "../what-if/index.ts";
import { type Intent, intentOfCommand } from "./intent.ts";

// Finds the effects that disrupt resources, and which were not asked for. Loads the scheduler.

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

// Finds planned starts on a node that is not ready for them, by the status.

const HAZARDS_MAX = 3;

export function listMoves({ disruptions }: Impact): readonly Disruption[] {
  return disruptions.filter(
    ({ what, to }) => to !== null && (what === "move" || what === "migrate"),
  );
}

/** The disruptions that start a resource again, on any node. */
export function listStarts(impact: Impact): readonly Disruption[] {
  return [...listMoves(impact), ...impact.disruptions.filter(({ what }) => what === "restart")];
}

/** A reason why the status does not call a node ready for what is about to start there. */
export interface Hazard {
  readonly text: string;
  /** True: one of the resources would not start. False: it would, and clients may fail anyway. */
  readonly isOfStart: boolean;
}

/**
 * The hazards of these starts, at most three. A move depends on the whole readiness of its target,
 * such as on a server that runs there already; a restart depends on its own resource only.
 */
export function findHazards(
  starts: readonly Disruption[],
  status: Pick<ClusterStatus, "readiness" | "nodes" | "resources"> &
    Partial<Pick<ClusterStatus, "findings" | "downBackends">>,
): readonly Hazard[] {
  const hazards = status.readiness.flatMap((target) => {
    const { node, state, reason, findings } = target;
    const own = starts.filter(({ to }) => to === node);
    const isMove = own.some(({ what }) => what !== "restart");
    // The change must be lifting a ban, or a standby mode, or nothing would move there.
    const blockers = findings.filter(
      (one) => one.severity === "blocks" && one.code !== "forbidden",
    );
    const isInService = status.nodes.every((one) => one.name !== node || !describeAbsence(one));
    const ofNode = isMove && state === "notReady" && reason !== "" && isInService ? [reason] : [];
    return [
      ...ofNode.map((why) => ({ text: `${node} is not ready: ${why}`, isOfStart: false })),
      ...blockers.flatMap((finding) => {
        const { resource: id, text } = finding;
        const start = own.find(({ resource }) => baseOf(resource) === id);
        if (start === undefined && (!isMove || staysAway(status, id, node))) return [];
        const isOfStart = start !== undefined && !isAdvisory(finding);
        const isAgain = isOfStart && start.what === "restart";
        const says = isAgain ? `could not start ${id} again` : `is not ready for ${id}`;
        return { text: `${node} ${says}: ${text}`, isOfStart };
      }),
    ];
  });
  const arrivals = starts.filter(({ what }) => what !== "restart");
  const ofClients = status.readiness.flatMap(({ node }) => {
    const moved = arrivals.flatMap(({ to, resource }) => (to === node ? baseOf(resource) : []));
    const hasClients = status.resources.some(({ id, address }) => address && moved.includes(id));
    return [
      ...findDataHazards(status.findings ?? [], node),
      ...findBackendHazards(status.downBackends ?? [], node),
    ].filter(({ resource }) => hasClients || moved.includes(resource));
  });
  const distinct = [...new Map([...ofClients, ...hazards].map((one) => [one.text, one])).values()];
  return distinct
    .toSorted((a, b) => Number(b.isOfStart) - Number(a.isOfStart))
    .slice(0, HAZARDS_MAX);
}

/** The hazards of clients that move to a node which has never got their data. */
export function findDataHazards(findings: ClusterStatus["findings"], target: NodeName) {
  return findings
    .filter(({ code, node }) => code === "data-missing" && node === target)
    .map(({ resource, summary }) => {
      const text = `${summary}. Clients will miss it there; "lbctl status" says how to copy it`;
      return { resource, text, isOfStart: false };
    });
}

/** The backends that are down only for the node that clients move to. */
function findBackendHazards(down: readonly DownBackend[], target: NodeName) {
  const ofOther = down.filter(({ node }) => node !== target);
  return down
    .filter((one) => !ofOther.some((is) => is.resource === one.resource && is.name === one.name))
    .map(({ resource, name }) => {
      const text = `backend ${name} of ${resource} is down for ${target}`;
      return { resource, text, isOfStart: false };
    });
}

/** True for a resource that runs on the other node only, as that of an unrelated service does. */
function staysAway(
  { resources }: Pick<ClusterStatus, "resources">,
  id: ResourceId,
  node: NodeName,
) {
  return resources.some((one) => one.id === id && one.clone === "" && !one.nodes.includes(node));
}

// A line or two about the effect of a command on running resources.

const NAMES_SHOWN_MAX = 6;
/** Shortest time that is shown as "at least": a shorter one would say nothing. */
const LEAST_SHOWN_MS = 100;

const VERBS: Readonly<Record<Disruption["what"], string>> = {
  stop: "stops",
  restart: "restarts",
  move: "moves",
  migrate: "hands over",
  demote: "demotes",
  fence: "fences",
};

/** The effects that were asked for, in one line; "" when there are none. */
export function renderAskedFor({ disruptions, absence }: Impact): string {
  const asked = disruptions.filter(({ isAskedFor }) => isAskedFor);
  if (asked.length === 0) return "";
  const text = renderDisruptions(asked);
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}${renderAbsence(asked, absence)}`;
}

/** The effects that were not asked for, in one line; "" when there are none. */
export function renderSideEffects({ disruptions, absence }: Impact): string {
  const others = disruptions.filter(({ isAskedFor }) => !isAskedFor);
  if (others.length === 0) return "";
  const last = others.filter(({ isLast }) => isLast);
  const pronoun = new Set(others.map(({ resource }) => resource)).size === 1 ? "it" : "they";
  const them = last.length === others.length ? pronoun : listNames(last);
  const nowhere = last.length === 0 ? "" : `; ${them} will not run anywhere`;
  const also = others.length < disruptions.length ? "also " : "";
  return `this ${also}${renderDisruptions(others)}${renderAbsence(others, absence)}${nowhere}`;
}

/** `moves virtual_ip and webserver from ip1 to ip2; stops proxy on ip1`. */
function renderDisruptions(disruptions: readonly Disruption[]): string {
  const groups = groupBy(disruptions, ({ what, from, to }) => [what, from, to].join(" "));
  return [...groups.values()].map(renderGroup).join("; ");
}

function renderGroup(disruptions: readonly Disruption[]): string {
  const [first] = disruptions;
  if (first === undefined) return "";
  const { what, from, to } = first;
  if (what === "fence") return `fences ${from}`;
  const place = what === "move" || what === "migrate" ? `from ${from} to ${to}` : `on ${from}`;
  return `${VERBS[what]} ${listNames(disruptions)} ${place}`;
}

function listNames(disruptions: readonly Disruption[]): string {
  const names = [...new Set(disruptions.map(({ resource }) => resource ?? ""))];
  const more = names.length - NAMES_SHOWN_MAX;
  if (more > 0) return `${names.slice(0, NAMES_SHOWN_MAX).join(", ")} and ${more} more`;
  return listWords(names);
}

/** The time for which resources are away, shown only if some of them come back. */
function renderAbsence(disruptions: readonly Disruption[], absence: Absence | null): string {
  const isBack = disruptions.some(({ what }) => what === "move" || what === "restart");
  if (!isBack || absence === null) return "";
  if (!absence.isWhole && absence.ms < LEAST_SHOWN_MS) return "";
  const time = renderSeconds(absence.ms);
  return absence.isWhole
    ? ` (usually unavailable for ${time})`
    : ` (unavailable for at least ${time})`;
}
