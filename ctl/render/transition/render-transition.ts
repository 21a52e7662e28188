/** A simulation as text, and as a graph for graphviz. */
import {
  type Action,
  type Cib,
  type Decision,
  type Primitive,
  primitivesOf,
  type Resource,
  renderResourceAgentName,
  renderScore,
  type Transition,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { groupBy, OCF_STATUS } from "../../../base/index.ts";
import {
  describeDecisions,
  type Effect,
  type Fault,
  type Happening,
  type Picture,
  type PicturedResource,
  type PlannedEffects,
  pictureBefore,
  type SimulatedStep,
  type Simulation,
} from "../../what-if/index.ts";
import { bullet, counted, inParentheses, joinSections, titled } from "../listing-parts.ts";
import { renderReadable } from "../wall-time.ts";

export interface SimulationView {
  readonly withScores: boolean;
  /** True when planning was repeated from the resulting state (`--steps`). */
  readonly isRepeated: boolean;
}

/** The state before, the actions in sequence with their reasons, and the state after. */
export function renderSimulation(simulation: Simulation, view: SimulationView): string {
  const { steps, end, next } = simulation;
  const [first] = steps;
  const before =
    first === undefined ? [] : renderPicture(first.input.cib, pictureBefore(first.transition));
  return joinSections([
    ...simulation.injected.map((fault) => [renderInjected(fault)]),
    ["State before:", ...before],
    ...steps.flatMap((step, index) => renderStep(step, index, view)),
    ["State after:", ...renderPicture(end.cib, pictureBefore(next))],
    renderLeft(next, view),
  ]);
}

function renderInjected({ resource, operation, node, status }: Fault): string {
  const found = renderExitStatus(status);
  return `Assumed first: the ${operation} of ${resource} on ${node} ends with status ${found}.`;
}

/** Sections of one step: decisions, actions, scores. */
function renderStep(
  { input, transition, happenings }: SimulatedStep,
  index: number,
  { withScores, isRepeated }: SimulationView,
): readonly (readonly string[])[] {
  const real = happenings.filter(({ action }) => action.task.kind !== "point");
  const order = real.map((each) => `  * ${renderHappening(each)}`);
  const title = `${isRepeated ? `Step ${index + 1}: ` : ""}What would happen:`;
  return [
    [title, ...renderDecisions(describeDecisions(input, transition))],
    titled("In this order:", order),
    withScores ? ["Scores:", ...renderScores(transition)] : [],
  ];
}

/** Every decision that changes something, is blocked or is held; the rest is counted. */
function renderDecisions(decisions: readonly Decision[]): readonly string[] {
  const isQuiet = ({ what, isBlocked, isHeld }: Decision): boolean =>
    what === "leave" && !isBlocked && isHeld !== true;
  const all = decisions
    .filter((each) => !isQuiet(each))
    .map((each) => `  * ${renderDecision(each)}`);
  // Instances of a clone with the same decision are listed once.
  const lines = [...new Set(all)];
  const quiet = new Set(decisions.filter(isQuiet).map(({ resource }) => resource)).size;
  if (lines.length === 0 && quiet === 0) return ["  * nothing"];
  if (lines.length === 0) return ["  * nothing: every resource stays as it is"];
  if (quiet === 0) return lines;
  return [...lines, `  * ${counted(quiet, "resource stays", "resources stay")} as before`];
}

/** `web moves from ip1 to ip2: ip1 is in standby`. */
function renderDecision({ resource, isBlocked, reason }: Decision): string {
  const words = resource === null ? reason : `${resource} ${reason}`;
  return isBlocked ? `${words} (blocked)` : words;
}

function renderScores({ scores, promotions = {} }: Transition): readonly string[] {
  const entries = Object.entries(scores);
  if (entries.length === 0) return ["  * none"];
  const places = entries.map(([resource, nodes]) => {
    const each = Object.entries(nodes).map(([node, score]) => `${node} ${renderScore(score)}`);
    return `  * ${resource}: ${each.length === 0 ? "no node" : each.join(", ")}`;
  });
  const roles = Object.entries(promotions).map(([instance, { node, score }]) => {
    const place = node === null ? "no node" : `${node} ${renderScore(score)}`;
    return `  * promotion of ${instance}: ${place}`;
  });
  return [...places, ...roles];
}

function renderLeft(next: Transition, { isRepeated }: SimulationView): readonly string[] {
  const left = next.actions.filter(({ task }) => task.kind !== "point").length;
  if (left === 0) return [];
  const what = counted(left, "action is", "actions are");
  return isRepeated
    ? [`Not stable: after the last step ${what} still planned.`]
    : [`After that ${what} planned: --steps continues until nothing is left to do.`];
}

/** The actions of each step as a graphviz graph. Dotted boxes only order other actions. */
export function renderGraph({ steps }: Simulation): string {
  const [only] = steps;
  const body =
    steps.length === 1 && only !== undefined
      ? renderNodes(only.transition, "a")
      : steps.flatMap(renderCluster);
  return ["digraph transition {", '  node [shape="box"];', ...body, "}"].join("\n");
}

function renderCluster(step: SimulatedStep, index: number): readonly string[] {
  return [
    `  subgraph cluster_${index + 1} {`,
    `    label="step ${index + 1}";`,
    ...renderNodes(step.transition, `s${index + 1}a`).map((line) => `  ${line}`),
    "  }",
  ];
}

function renderNodes({ actions }: Transition, prefix: string): readonly string[] {
  const nameOf = (id: number): string => `${prefix}${id}`;
  const nodes = actions.map((action) => {
    const style = action.task.kind === "point" ? ', style="dotted"' : "";
    return `  ${nameOf(action.id)} [label="${quote(renderAction(action))}"${style}];`;
  });
  const edges = actions.flatMap(({ id, after }: Action) =>
    after.map((other) => `  ${nameOf(other)} -> ${nameOf(id)};`),
  );
  return [...nodes, ...edges];
}

function quote(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll('"', '\\"');
}

// The state of the cluster as lines: nodes, then resources in the order of the configuration.

function renderPicture(cib: Cib, picture: Picture): readonly string[] {
  return [
    "  * Nodes:",
    ...renderNodeStates(picture),
    "  * Resources:",
    ...renderResources(cib, picture),
  ];
}

function renderNodeStates({ nodes }: Picture): readonly string[] {
  const plain = ["online", "offline"];
  const special = nodes.filter(({ text }) => !plain.includes(text));
  return [
    ...special.map(({ name, text }) => `    * ${name}: ${text}`),
    ...plain.flatMap((text) => {
      const names = nodes.filter((node) => node.text === text).map(({ name }) => name);
      return names.length === 0 ? [] : [`    * ${text}: ${names.join(", ")}`];
    }),
  ];
}

function renderResources(cib: Cib, picture: Picture): readonly string[] {
  const shown = new Set<PicturedResource>();
  const byId = groupBy(picture.resources, ({ id }) => withoutNumber(id));
  const find = (id: string): readonly PicturedResource[] => {
    const found = byId.get(id) ?? [];
    for (const each of found) shown.add(each);
    return found;
  };
  const lines = cib.resources.flatMap((resource) => renderTree(resource, { find, indent: "    " }));
  // Resources that still have a history, but no configuration any more.
  const rest = picture.resources.filter((each) => !shown.has(each) && isShown(each));
  const all = [...lines, ...rest.map((each) => `    * ${each.id}: ${renderRoles(each)}`)];
  return all.length === 0 ? ["    * none"] : all;
}

function isShown({ roles }: PicturedResource): boolean {
  return Object.keys(roles).length > 0;
}

interface Drawing {
  readonly find: (id: string) => readonly PicturedResource[];
  readonly indent: string;
}

function renderTree(resource: Resource, drawing: Drawing): readonly string[] {
  const { indent } = drawing;
  if (resource.kind === "primitive") return renderPrimitive(resource, drawing);
  const inner = { ...drawing, indent: `${indent}  ` };
  const child = resource.kind === "clone" ? resource.child : null;
  const ofGroup = child?.kind === "group" ? ` of group ${child.id}` : "";
  return [
    `${indent}* ${resource.kind} ${resource.id}${ofGroup}:`,
    ...primitivesOf(resource).flatMap((primitive) => renderPrimitive(primitive, inner)),
  ];
}

function renderPrimitive(primitive: Primitive, { find, indent }: Drawing): readonly string[] {
  const agent = renderResourceAgentName(primitive.agent);
  const found = find(primitive.id);
  if (found.length === 0) return [`${indent}* ${primitive.id} (${agent}): Stopped`];
  return found.map((each) => `${indent}* ${each.id} (${agent}): ${renderRoles(each)}`);
}

/** `Promoted ip1, Unpromoted ip2 (failed on ip2)`; `Stopped` where it runs nowhere. */
export function renderRoles({ roles, flags, flaggedOn = {} }: PicturedResource): string {
  const parts = Object.entries(roles)
    .filter(([, nodes]) => nodes.length > 0)
    .map(([role, nodes]) => `${role} ${nodes.join(" ")}`);
  const words = flags.map((flag) => {
    const nodes = flaggedOn[flag] ?? [];
    return nodes.length === 0 ? flag : `${flag} on ${nodes.join(" ")}`;
  });
  return `${parts.length === 0 ? "Stopped" : parts.join(", ")}${inParentheses(words)}`;
}

// The effects of a change, for `--plan`.

/** Lines for people: what would stop, start and move, how long it usually takes, and why. */
export function renderPlan(plan: PlannedEffects): string {
  const { effects, anyway, averted, blocked } = plan;
  const isQuiet = effects.length + averted.length + blocked.length === 0;
  const sections = [
    isQuiet
      ? ["Plan: changes nothing that runs; nothing would be stopped, started or moved"]
      : ["Plan (nothing was changed):"],
    effects.map((effect) => `  * ${renderEffect(effect)}`),
    blocked.map((decision) => `  * ${renderDecision(decision)}`),
    averted.map((effect) => `  * no longer ${renderEffect({ ...effect, usual: [], why: [] })}`),
    renderTotal(plan),
    titled("With or without the change:", anyway.map(renderEffect).map(bullet)),
  ];
  return sections.flat().join("\n");
}

function renderTotal({ effects, usualTotalMs, comesToRest }: PlannedEffects): readonly string[] {
  if (!comesToRest) return ["The cluster would not become stable: it would keep planning."];
  const operations = effects.flatMap(({ usual }) => usual);
  if (usualTotalMs === null || operations.length < 2) return [];
  return [`In total this usually takes ${renderSeconds(usualTotalMs)}.`];
}

/** `stops web on ip1 (usually 0.3 s): ip1 is in standby`. */
export function renderEffect(effect: Effect): string {
  const { why = [], resource } = effect;
  const times = renderTimes(effect);
  const suffix = times === "" ? "" : ` (${times})`;
  const because = why.join("; ");
  const words = `${renderWhat(effect)}${suffix}`;
  return because === "" || resource === null ? words : `${words}: ${because}`;
}

function renderWhat({ what, resource, from, to }: Effect): string {
  switch (what) {
    case "start":
    case "promote":
      return `${what}s ${resource} on ${to}`;
    case "stop":
    case "restart":
    case "demote":
    case "reload":
      return `${what}s ${resource} on ${from}`;
    case "move":
    case "migrate":
      return `${what}s ${resource} from ${from} to ${to}`;
    case "fence":
      return `fences ${from}`;
    case "shutdown":
      return `lets ${from} leave the cluster`;
  }
}

function renderTimes({ usual }: Effect): string {
  const known = usual.flatMap(({ operation, usualMs }) =>
    usualMs === null ? [] : [{ operation, usualMs }],
  );
  const [only] = known;
  if (only === undefined) return "";
  if (usual.length === 1) return `usually ${renderSeconds(only.usualMs)}`;
  const parts = known.map(({ operation, usualMs }) => `${renderSeconds(usualMs)} to ${operation}`);
  return `usually ${parts.join(" and ")}`;
}

/** `0.3 s`; tenths are enough for a usual time. */
export function renderSeconds(ms: number): string {
  if (ms < 100) return "under 0.1 s";
  return ms < 10_000 ? `${(ms / 1000).toFixed(1)} s` : `${Math.round(ms / 1000)} s`;
}

// Actions of a transition in words.

/**
 * Exit statuses in the words of the OCF resource agent API 1.1, except for 5: agents return it for
 * everything that keeps a resource from running on one host, not only for a missing program.
 */
const STATUS_WORDS: Readonly<Record<number, string>> = {
  [OCF_STATUS.ok]: "ok",
  [OCF_STATUS.error]: "error",
  [OCF_STATUS.invalidParameter]: "invalid parameter",
  [OCF_STATUS.unimplemented]: "unimplemented",
  [OCF_STATUS.insufficientPrivileges]: "insufficient privileges",
  [OCF_STATUS.notInstalled]: "cannot run here",
  [OCF_STATUS.notConfigured]: "not configured",
  [OCF_STATUS.notRunning]: "not running",
  [OCF_STATUS.promoted]: "promoted",
  [OCF_STATUS.failedPromoted]: "promoted and failed",
};

/** `7 (not running)`. */
export function renderExitStatus(status: number): string {
  const words = STATUS_WORDS[status];
  return words === undefined ? String(status) : `${status} (${words})`;
}

/** `stop web on ip1`, `monitor web on ip2 every 10s`, `fence ip2 (reboot)`. */
function renderAction({ node, task }: Action): string {
  switch (task.kind) {
    case "operation": {
      const { operation, resource, intervalMs } = task.order;
      if (intervalMs > 0) {
        return `${operation} ${resource} on ${node} every ${renderReadable(intervalMs)}`;
      }
      return `${operation === "monitor" ? "probe" : operation} ${resource} on ${node}`;
    }
    case "cancel": {
      const every = renderReadable(task.intervalMs);
      return `end the ${task.operation} of ${task.resource} on ${node} every ${every}`;
    }
    case "clearFailcount":
      return `forget the failures of ${task.resource} on ${node}`;
    case "deleteHistory":
      return task.isByDc === true
        ? `forget that ${task.resource} was kept for ${node}`
        : `forget what ${node} did with ${task.resource}`;
    case "fence":
      if (task.method === "on") return `let ${node} in again (unfence)`;
      return `fence ${node} (${task.method}${renderDelay(task.delayMs)})`;
    case "shutdown":
      return `let ${node} leave`;
    case "point":
      return `wait for ${task.name}`;
  }
}

function renderDelay(delayMs: number | undefined): string {
  return delayMs === undefined || delayMs === 0 ? "" : `, after ${renderReadable(delayMs)}`;
}

function renderHappening({ action, outcome, status, skippedFor }: Happening): string {
  const words = renderAction(action);
  switch (outcome) {
    case "done":
      return words;
    case "failed":
      return `${words}: fails with status ${renderExitStatus(status ?? 1)}`;
    case "skipped":
      return skippedFor === "planEnded"
        ? `${words}: does not start, because an earlier result ended the plan`
        : `${words}: does not start, because an action it depends on did not complete`;
  }
}
