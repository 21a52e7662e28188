/** A simulation as text, and as a graph for graphviz. */

import type { Action, Decision, Transition } from "../../../agent/core/model/index.ts";
import { renderScore } from "../../../agent/core/model/index.ts";
import {
  describeDecisions,
  type Fault,
  pictureBefore,
  type SimulatedStep,
  type Simulation,
} from "../../what-if/index.ts";
import { counted, joinSections, titled } from "../listing.ts";
import { renderAction, renderExitStatus, renderHappening } from "./render-transition-action.ts";
import { renderPicture } from "./render-transition-state.ts";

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
export function renderDecision({ resource, isBlocked, reason }: Decision): string {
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
