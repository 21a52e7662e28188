/** Explains why a resource is where it is, why not elsewhere, and what would change that. */
import { findResource, findWhole, listResources } from "../../../agent/core/configuration/index.ts";
import {
  type Decision,
  type NodeName,
  type OrderConstraint,
  type PlaceCause,
  type PlaceExplanation,
  type Primitive,
  primitivesOf,
  type Resource,
  type ResourceExplanation,
  type ResourceId,
  type ResourceState,
  type SchedulerInput,
  type Transition,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { scheduleTransition } from "../../../agent/core/scheduler/index.ts";
import { listWords } from "../../list-words.ts";
import { moveTimeTo } from "../change-input.ts";
import { primitiveIdsOf } from "../run-steps.ts";
import {
  arrangeRemedies,
  explainCause,
  explainCauses,
  joinCauses,
  moveTo,
  remediesOf,
  remediesOfHold,
} from "./explain-cause.ts";
import type {
  CausePlace,
  ExplainedPlace,
  ExplainedPromotion,
  Explanation,
  Remedy,
  Weighed,
} from "./explanation.ts";

export interface ExplainedFacts extends Pick<CausePlace, "readiness"> {
  readonly input: SchedulerInput;
  readonly transition: Transition;
}

/** Null when neither the configuration nor any history knows the resource. */
export function explainResource(facts: ExplainedFacts, id: ResourceId): Explanation | null {
  const resource = findResource(facts.input.cib, id);
  if (resource !== null) return explainTree(facts, resource);
  const known = listExplanations(facts, id);
  if (known.length > 0) return explainInstances(facts, id, known);
  if (!facts.transition.states.some((state) => state.resource === id)) return null;
  return { ...explainPlain(facts, id), kind: "orphan" };
}

function explainTree(facts: ExplainedFacts, resource: Resource): Explanation {
  if (resource.kind === "primitive") return explainPrimitive(facts, resource);
  const parts = primitivesOf(resource).map((each) => explainPrimitive(facts, each));
  return joinParts(resource, parts);
}

function explainPrimitive(facts: ExplainedFacts, { id }: Primitive): Explanation {
  const instances = listExplanations(facts, id);
  return instances.length === 0 ? explainPlain(facts, id) : explainInstances(facts, id, instances);
}

function listExplanations(
  { transition }: ExplainedFacts,
  id: ResourceId,
): readonly ResourceExplanation[] {
  const all = transition.explanations ?? [];
  return all.filter(({ resource, baseId }) => resource === id || baseId === id);
}

/** One primitive, which may have several instances as (part of) a clone. */
function explainInstances(
  facts: ExplainedFacts,
  id: ResourceId,
  instances: readonly ResourceExplanation[],
): Explanation {
  const [only] = instances;
  if (instances.length === 1 && only !== undefined) return explainInstance(facts, only);
  const parts = instances.map((instance) => explainInstance(facts, instance));
  const activeOn = [...new Set(parts.flatMap((part) => part.activeOn))].sort();
  const running = instances.filter((each) => each.activeOn.length > 0).length;
  const where = activeOn.length === 0 ? "" : `: on ${listWords(activeOn)}`;
  const verb = running === 1 ? "runs" : "run";
  const summary = `${id} has ${instances.length} instances, of which ${running} ${verb}${where}`;
  return { ...emptyExplanation(id), activeOn, summary, parts };
}

function explainInstance(facts: ExplainedFacts, found: ResourceExplanation): Explanation {
  const { input } = facts;
  const { resource, activeOn } = found;
  const state = findState(facts, resource);
  const decision = findDecision(facts, found);
  const ofHeld = summarizeHeld(input, found);
  const heldBy = [...new Set(found.heldBy.map(({ text }) => text))];
  return {
    ...emptyExplanation(resource),
    kind: findResource(input.cib, withoutNumber(resource)) === null ? "orphan" : "primitive",
    activeOn,
    summary: ofHeld ?? summarize(found, decision),
    heldBy,
    alsoHeldBy: heldBy.filter((cause) => ofHeld !== null || !decision?.why?.includes(cause)),
    waitsFor: [...found.waitsFor, ...explainOrders(facts, resource)],
    places: found.places.map((place) => explainPlace(facts, found, place)),
    promotion: explainPromotion(input, found),
    remedies: arrangeRemedies([
      ...(state === undefined ? [] : remediesOfHold(facts, { ...state, resource, activeOn })),
      ...found.heldBy.flatMap((cause) => remediesOf(cause, { input, resource, node: "" })),
    ]),
  };
}

/** The explanation of a resource for which the scheduler has only a decision. */
function explainPlain(facts: ExplainedFacts, id: ResourceId): Explanation {
  const state = findState(facts, id);
  const decision = facts.transition.decisions.find(({ resource }) => resource === id);
  return {
    ...emptyExplanation(id),
    activeOn: state?.activeOn ?? [],
    summary: `${id} ${decision?.reason ?? "is not known to the scheduler"}`,
    remedies: state === undefined ? [] : remediesOfHold(facts, state),
  };
}

function emptyExplanation(resource: ResourceId): Explanation {
  const lists = { activeOn: [], heldBy: [], waitsFor: [], places: [], remedies: [], parts: [] };
  return { resource, kind: "primitive", summary: "", promotion: null, ...lists };
}

function findState(
  { transition: { states } }: ExplainedFacts,
  resource: ResourceId,
): ResourceState | undefined {
  return (
    states.find((state) => state.resource === resource) ??
    states.find((state) => state.resource === withoutNumber(resource))
  );
}

/** The decision about this instance. Those of an anonymous clone are told apart by their nodes. */
function findDecision(
  { transition }: ExplainedFacts,
  { resource, baseId, activeOn, goesTo }: ResourceExplanation,
): Decision | undefined {
  const about = transition.decisions.filter(
    (each) => each.resource === resource || each.resource === baseId,
  );
  const from = activeOn[0] ?? null;
  return (
    about.find((each) => each.from === from && each.to === goesTo) ??
    about.find((each) => each.from === from)
  );
}

/** The summary for a resource on a lost node that may still be alive; otherwise null. */
function summarizeHeld(
  { nodes }: SchedulerInput,
  { resource, activeOn }: ResourceExplanation,
): string | null {
  const held = nodes.find(({ name, presence }) => presence === "held" && activeOn.includes(name));
  if (held === undefined) return null;
  return `${resource} ran on ${held.name} when that node was lost, and may still run there`;
}

function summarize(
  { resource, activeOn, goesTo, nextRole, role, heldBy, places }: ResourceExplanation,
  decision: Decision | undefined,
): string {
  const promoted = role === "Promoted" || role === "Unpromoted" ? `${role.toLowerCase()} ` : "";
  const here = activeOn.length === 0 ? "is stopped" : `runs ${promoted}on ${listWords(activeOn)}`;
  const because = decision === undefined ? "" : reasonOf(decision);
  if (decision?.isBlocked === true && decision.what !== "leave") {
    return `${resource} ${here}, and its next action is blocked${because}`;
  }
  const [only] = activeOn;
  if (only === undefined) {
    if (goesTo !== null)
      return `${resource} is stopped and is about to start on ${goesTo}${because}`;
    // The causes against each node are listed below the summary.
    const isListedBelow = heldBy.length === 0 && places.length > 0;
    return `${resource} is stopped and stays stopped${isListedBelow ? "" : because}`;
  }
  if (goesTo === null) {
    return decision?.what === "leave"
      ? `${resource} ${here} and stays there${because}`
      : `${resource} ${here} and is about to stop${because}`;
  }
  if (activeOn.length > 1) return `${resource} ${here}, but belongs on ${goesTo} only${because}`;
  if (only !== goesTo) return `${resource} ${here} and is about to move to ${goesTo}${because}`;
  if (nextRole !== role) {
    const change = `is about to be ${nextRole.toLowerCase()}`;
    return `${resource} ${here} and ${change} there${because}`;
  }
  const isDisturbed = decision !== undefined && decision.what !== "leave";
  return isDisturbed
    ? `${resource} ${here} and is about to ${decision.what} there${because}`
    : `${resource} ${here} and stays there${because}`;
}

/** The summary says what happens. Without causes, the sentence adds something only if blocked. */
function reasonOf({ reason, why = [], isBlocked }: Decision): string {
  if (why.length > 0) return `: ${why.join("; ")}`;
  return isBlocked ? `: ${reason}` : "";
}

type Candidate = Pick<ExplainedPlace, "node" | "isHere" | "isChosen" | "isPossible">;

function explainPlace(
  facts: ExplainedFacts,
  found: ResourceExplanation,
  place: PlaceExplanation,
): ExplainedPlace {
  const { input } = facts;
  const chosen = found.goesTo ?? null;
  const { node, isPossible } = place;
  const { resource } = found;
  const at = { ...facts, resource, node };
  const company = explainCompanions(facts, resource, node);
  const speaksFor = [...explainCauses(place.speaksFor, at), ...company.speaksFor];
  const speaksAgainst = [...explainCauses(place.speaksAgainst, at), ...company.speaksAgainst];
  const isHere = found.activeOn.includes(node);
  const isChosen = node === chosen;
  const twin = describeTwin(facts, found, node);
  const candidate = { node, isHere, isChosen, isPossible };
  const obstacles = place.speaksAgainst.flatMap((cause) => remediesOf(cause, at));
  // A move does not start a resource that is to run nowhere.
  const isMovable = isPossible && found.isManaged && chosen !== null;
  const move = isMovable ? moveTo(input, resource, node) : [];
  return {
    ...candidate,
    sentence: sentenceOf(candidate, {
      speaksFor,
      speaksAgainst,
      otherwise: twin || whyNotOtherwise(found),
      instead: twin || whyElsewhere(found, chosen),
      obstacle: isHere ? "" : findObstacle(at),
    }),
    speaksFor,
    speaksAgainst,
    remedies: isChosen ? [] : arrangeRemedies([...obstacles, ...company.remedies, ...move]),
  };
}

/** The first readiness problem that blocks a start on the node; "" when there is none. */
function findObstacle({ readiness = [], resource, node }: CausePlace): string {
  const findings = readiness.find((one) => one.node === node)?.findings ?? [];
  const id = withoutNumber(resource);
  const first = findings.find((one) => one.severity === "blocks" && one.resource === id);
  return first?.text ?? "";
}

/** Another instance that runs, or is to run, on the node; "" when there is none. */
function describeTwin(
  { transition }: ExplainedFacts,
  { resource, baseId }: ResourceExplanation,
  node: NodeName,
): string {
  const twin = (transition.explanations ?? []).find(
    (each) => each.baseId === baseId && each.resource !== resource && each.goesTo === node,
  );
  return twin === undefined ? "" : `instance ${twin.resource} has that node`;
}

/** The fallback reason against a node; "" for a resource that is held. */
function whyNotOtherwise({ heldBy }: ResourceExplanation): string {
  return heldBy.length > 0 ? "" : "other nodes are strongly preferred";
}

function whyElsewhere({ isManaged }: ResourceExplanation, chosen: NodeName | null): string {
  if (!isManaged) return "it is not managed";
  return chosen === null ? "it must not run anywhere" : `${chosen} is preferred`;
}

function sentenceOf(
  { node, isHere, isChosen, isPossible }: Candidate,
  causes: {
    readonly speaksFor: readonly PlaceCause[];
    readonly speaksAgainst: readonly PlaceCause[];
    readonly otherwise: string;
    readonly instead: string;
    readonly obstacle: string;
  },
): string {
  const pro = joinCauses(causes.speaksFor);
  const contra = joinCauses(causes.speaksAgainst);
  if (isChosen) {
    const where = isHere ? `it is on ${node}` : `it goes to ${node}`;
    return `${where}${pro === "" ? ", and nothing rules that out" : `, because ${pro}`}`;
  }
  if (!isPossible && contra === "" && causes.otherwise === "") {
    const what = isHere ? `it has to leave ${node}` : `nothing rules out ${node} itself`;
    return `${what}; see the reason above`;
  }
  if (!isPossible) {
    const verdict = isHere ? `it is on ${node} but must not be` : `it cannot run on ${node}`;
    return `${verdict}: ${contra === "" ? causes.otherwise : contra}`;
  }
  if (causes.obstacle !== "") return `it could not start on ${node}: ${causes.obstacle}`;
  const liked = pro === "" ? "" : `; in favour: ${pro}`;
  const against = contra === "" ? "" : `; against: ${contra}`;
  return `it could run on ${node}, but ${causes.instead}${liked}${against}`;
}

/** A group or clone as the sum of its parts. */
function joinParts(resource: Resource, parts: readonly Explanation[]): Explanation {
  const activeOn = [...new Set(parts.flatMap((part) => part.activeOn))].sort();
  const where = activeOn.length === 0 ? "runs nowhere" : `runs on ${listWords(activeOn)}`;
  const stopped = parts.filter((part) => part.activeOn.length === 0).map((part) => part.resource);
  const isPartial = stopped.length > 0 && stopped.length < parts.length;
  const without = isPartial ? `, without ${listWords(stopped)}` : "";
  const { kind } = resource;
  return {
    ...emptyExplanation(resource.id),
    kind,
    activeOn,
    summary: `${kind} ${resource.id} ${where}${without}`,
    parts,
  };
}

/** An explanation with the time at which it changes by itself. */
export interface FoundExplanation {
  readonly explanation: Explanation;
  /** Null: never. */
  readonly recheckAtWallMs: number | null;
}

/** Most future times that are checked: enough for every hour of a week. */
const RECHECKS_MAX = 170;

/** Runs the scheduler and explains its result; null for an unknown resource. */
export function explainFacts(
  input: SchedulerInput,
  id: ResourceId,
  readiness?: CausePlace["readiness"],
): FoundExplanation | null {
  const facts = { input, readiness, transition: scheduleTransition(input) };
  const explanation = explainResource(facts, id);
  if (explanation === null) return null;
  return { explanation, recheckAtWallMs: findChange(facts, explanation) };
}

/** The first time at which the explanation changes by time alone; null when none is found. */
function findChange(facts: ExplainedFacts, explanation: Explanation): number | null {
  const { input } = facts;
  const offsetMs = (input.wallNowMs ?? input.now) - input.now;
  const before = JSON.stringify(explanation);
  let at = facts.transition.recheckAt;
  let last = input.now;
  for (let count = 0; at !== null && at > last && count < RECHECKS_MAX; count += 1) {
    const then = moveTimeTo(input, at + offsetMs);
    const transition = scheduleTransition(then);
    const changed = explainResource({ ...facts, input: then, transition }, explanation.resource);
    if (JSON.stringify(changed) !== before) return at + offsetMs;
    last = at;
    at = transition.recheckAt;
  }
  return null;
}

// Preferences of a resource's companions, the resources that follow it: they count for it too.

/** Another resource that runs beside this one, and the constraint or group that demands it. */
interface Companion {
  readonly id: ResourceId;
  readonly by: string;
}

/** Causes of companions for and against a node, and remedies that would change them. */
type Company = Pick<Weighed, "speaksFor" | "speaksAgainst" | "remedies">;

/** The companions' causes for and against a node. */
function explainCompanions(
  facts: Pick<CausePlace, "input" | "readiness"> & { readonly transition: Transition },
  resource: ResourceId,
  node: NodeName,
): Company {
  const { input, transition, readiness } = facts;
  const found = listCompanions(input, withoutNumber(resource)).flatMap((companion) => {
    const other = transition.explanations?.find((each) => each.baseId === companion.id);
    return other === undefined ? [] : [{ companion, other }];
  });
  const say = (list: "speaksFor" | "speaksAgainst"): readonly PlaceCause[] =>
    found.flatMap(({ companion, other }) =>
      ownCauses(other, node, list).map((cause) => {
        const { text } = explainCause(cause, { input, resource: companion.id, node });
        const words = `for ${companion.id}, which runs beside it, ${text}`;
        return { kind: "company" as const, id: companion.by, text: words };
      }),
    );
  const remedies = found.flatMap(({ companion, other }) =>
    ownCauses(other, node, "speaksAgainst").flatMap((cause) =>
      remediesOf(cause, { input, readiness, resource: companion.id, node }),
    ),
  );
  return { speaksFor: say("speaksFor"), speaksAgainst: say("speaksAgainst"), remedies };
}

/**
 * A companion's constraints and failures on a node. The state of the node is reported elsewhere.
 */
function ownCauses(
  { places }: ResourceExplanation,
  node: NodeName,
  list: "speaksFor" | "speaksAgainst",
): readonly PlaceCause[] {
  const place = places.find((each) => each.node === node);
  return (place?.[list] ?? []).filter(({ kind }) => kind === "constraint" || kind === "failure");
}

/**
 * Resources that are colocated with this one by a positive score, and later members of its group.
 */
function listCompanions({ cib }: SchedulerInput, own: ResourceId): readonly Companion[] {
  const inside = listResources(cib).filter((each) =>
    primitivesOf(each).some(({ id }) => id === own),
  );
  const ids = [own, ...inside.map(({ id }) => id)];
  const colocated = cib.constraints.flatMap((constraint): readonly Companion[] => {
    if (constraint.kind !== "colocation" || constraint.score <= 0) return [];
    if (constraint.influence === false || !ids.includes(constraint.withResource)) return [];
    const dependent = findResource(cib, constraint.resource);
    const members = dependent === null ? [] : primitivesOf(dependent);
    return members.map(({ id }) => ({ id, by: constraint.id }));
  });
  const mates = inside
    .filter((each) => each.kind === "group")
    .flatMap((group) => primitivesOf(group).map(({ id }) => ({ id, by: group.id })));
  const later = mates.slice(mates.findIndex(({ id }) => id === own) + 1);
  return [...colocated, ...later].filter(({ id }) => id !== own);
}

/**
 * One clause for each mandatory order whose first resource is stopped; none once `resource` runs.
 */
function explainOrders(
  { input, transition }: { readonly input: SchedulerInput; readonly transition: Transition },
  resource: ResourceId,
): readonly string[] {
  const own = withoutNumber(resource);
  const isActive = (id: ResourceId): boolean =>
    transition.states.some(
      (state) => withoutNumber(state.resource) === id && state.activeOn.length > 0,
    );
  if (isActive(own)) return [];
  const { cib } = input;
  const isOfOwn = (id: ResourceId): boolean => primitiveIdsOf(cib, id).includes(own);
  return cib.constraints
    .filter((each): each is OrderConstraint => each.kind === "order")
    .filter(({ strength, thenAction }) => strength === "Mandatory" && thenAction === "start")
    .filter((order) => order.firstAction === "start" && isOfOwn(order.then))
    .flatMap(({ id, first }) => {
      const missing = primitiveIdsOf(cib, first).filter((member) => !isActive(member));
      if (missing.length === 0) return [];
      return [
        `it starts after ${first} (constraint ${id}), of which ${missing.join(", ")} is stopped`,
      ];
    });
}

// Reasons why an instance of a promotable clone is promoted on its node, or another one is.

/** Null for a resource that is not promotable, or that will be stopped. */
function explainPromotion(
  input: SchedulerInput,
  { resource, promotion, isManaged }: ResourceExplanation,
): ExplainedPromotion | null {
  if (promotion === undefined) return null;
  const { node, isPromoted, score } = promotion;
  const at = { input, resource, node };
  const speaksFor = explainCauses(promotion.speaksFor, at);
  const speaksAgainst = explainCauses(promotion.speaksAgainst, at);
  const obstacles = promotion.speaksAgainst
    .filter(({ kind }) => kind === "constraint")
    .flatMap((cause) => remediesOf(cause, at));
  const isFree = isManaged && obstacles.length === 0;
  return {
    node,
    isPromoted,
    score,
    sentence: promotionSentenceOf(isPromoted, speaksFor, speaksAgainst),
    speaksFor,
    speaksAgainst,
    remedies: isPromoted ? [] : [...obstacles, ...(isFree ? promote(input, resource, node) : [])],
  };
}

function promotionSentenceOf(
  isPromoted: boolean,
  speaksFor: readonly PlaceCause[],
  speaksAgainst: readonly PlaceCause[],
): string {
  const pro = joinCauses(speaksFor);
  if (isPromoted) return pro === "" ? "no other instance has a better score" : pro;
  const contra = joinCauses(speaksAgainst);
  const liked = pro === "" ? "" : `; in favour: ${pro}`;
  return `${contra === "" ? "another instance is preferred" : contra}${liked}`;
}

function promote(input: SchedulerInput, resource: ResourceId, node: string): readonly Remedy[] {
  const clone = findWhole(input.cib, withoutNumber(resource));
  if (clone === null) return [];
  const command = `lbctl resource move ${clone.id} ${node} --promoted`;
  return [{ command, effect: `promotes it on ${node}` }];
}
