/** Constraints and other causes in sentences, with what a person can do about each. */

import {
  findGroupOf,
  findResource,
  findWhole,
  listPings,
  listResources,
  listRuleAttributes,
  PING_ATTRIBUTE,
  readBoolean,
  rulesOf,
} from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  type Constraint,
  type Decision,
  INFINITY_SCORE,
  isOwnConstraint,
  type LocationRule,
  type NameValues,
  type NodeHistory,
  type NodeName,
  type PlaceCause,
  primitivesOf,
  type ResourceId,
  type ResourceState,
  readProperty,
  renderScore,
  type SchedulerInput,
  tellOwnConstraint,
  withContents,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { scheduleTransition } from "../../../agent/core/scheduler/index.ts";
import { JOIN_HOLD } from "../../../base/index.ts";
import { renderSimply } from "../../parse/parse-rule.ts";
import { describeDecisions } from "../describe-simulation.ts";
import { isSwitchedOn } from "../run-steps.ts";
import { type CausePlace, type Remedy, remedy } from "./explanation.ts";

const MOVE_PREFIX = "cli-prefer-";
const BAN_PREFIX = "cli-ban-";
const DELETION = "lbctl constraint delete";

/** The causes, each reworded to name the constraint behind it. */
export function explainCauses(
  causes: readonly PlaceCause[],
  place: CausePlace,
): readonly PlaceCause[] {
  return causes.map((cause) => explainCause(cause, place));
}

/** One cause, reworded to name the constraint behind it. */
export function explainCause(cause: PlaceCause, place: CausePlace): PlaceCause {
  const constraint = findConstraint(place.input.cib, cause.id);
  if (constraint === null) return cause;
  const text = describeConstraint(constraint, cause.id, place);
  if (text !== null) return { ...cause, text };
  // The text of a colocation says where the other resource is, but does not name the constraint.
  return { ...cause, text: `${cause.text} (constraint ${constraint.id})` };
}

function findConstraint({ constraints }: Cib, id: string): Constraint | null {
  const hasRule = (each: Constraint) => rulesOf(each).some(({ rule }) => rule.id === id);
  return constraints.find((each) => each.id === id || hasRule(each)) ?? null;
}

function describeConstraint(
  constraint: Constraint,
  causeId: string,
  { input, node }: CausePlace,
): string | null {
  const { id } = constraint;
  const own = tellOwnConstraint(id);
  if (own !== null) return own;
  if (constraint.kind === "location" && constraint.role === "Promoted") {
    if (id.startsWith(MOVE_PREFIX)) {
      return `an operator asked for its promotion on ${node} (constraint ${id})`;
    }
    if (id.startsWith(BAN_PREFIX))
      return `an operator banned its promotion on ${node} (constraint ${id})`;
    return `constraint ${id} ${describeScore(constraint.score, `promotion on ${node}`)}`;
  }
  if (constraint.kind === "location") {
    if (id.startsWith(MOVE_PREFIX)) return `an operator moved it to ${node} (constraint ${id})`;
    if (id.startsWith(BAN_PREFIX)) return `an operator banned it from ${node} (constraint ${id})`;
    return `constraint ${id} ${describeScore(constraint.score, node)}`;
  }
  if (constraint.kind !== "locationRules") return null;
  const { nodes } = constraint;
  if (nodes.kind === "node") return `constraint ${id} ${describeScore(nodes.score, node)}`;
  const rules = rulesBehind(nodes.rules, causeId).map((one) => {
    const { rule, score } = one;
    const found = describeFound(input, node, one);
    const effect =
      typeof score === "number"
        ? describeScore(score, node)
        : `depends on the node attribute ${score.attribute}`;
    return `"${renderSimply(rule)}" ${effect}${found === "" ? "" : `: ${found}`}`;
  });
  return `constraint ${id}, by its ${rules.length === 1 ? "rule" : "rules"} ${rules.join(", ")}`;
}

/** The rule that is the cause; all rules if the cause is the constraint as a whole. */
function rulesBehind(rules: readonly LocationRule[], causeId: string): readonly LocationRule[] {
  const own = rules.filter(({ rule }) => rule.id === causeId);
  return own.length === 0 ? rules : own;
}

function describeScore(score: number, node: NodeName): string {
  if (score >= INFINITY_SCORE) return `asks for ${node}`;
  if (score <= -INFINITY_SCORE) return `forbids ${node}`;
  const verb = score < 0 ? "avoids" : "prefers";
  return `${verb} ${node} (with ${renderScore(Math.abs(score))})`;
}

export function joinCauses(causes: readonly PlaceCause[]): string {
  return causes.map(({ text }) => text).join("; ");
}

/** Remedies that would take the cause away; empty when no command can do that. */
export function remediesOf(cause: PlaceCause, place: CausePlace): readonly Remedy[] {
  const { input, node } = place;
  switch (cause.kind) {
    case "constraint":
      return remediesOfConstraint(findConstraint(input.cib, cause.id), cause.id, place);
    case "failure":
      return remediesOfFailures(place);
    case "node":
      return remediesOfNode(input, node);
    case "company":
      return remediesOfCompany(input.cib, cause.id, place);
    case "capacity":
      return [remedy(`lbctl node utilization ${node} NAME=VALUE`, `gives ${node} more capacity`)];
    case "property":
      return remedyOfProperty(cause.id, place);
    case "stickiness":
    case "configuration":
      return [];
  }
}

/** Remedies that change the result of a rule come before its deletion, because it has a purpose. */
function remediesOfConstraint(
  constraint: Constraint | null,
  causeId: string,
  place: CausePlace,
): readonly Remedy[] {
  const rules = constraint === null ? [] : rulesBehind(rulesOf(constraint), causeId);
  return [
    ...rules.flatMap(listRuleAttributes).flatMap((name) => remediesOfAttribute(place, name)),
    ...remedyOfConstraint(constraint, place),
  ];
}

function remedyOfConstraint(
  constraint: Constraint | null,
  { node }: CausePlace,
): readonly Remedy[] {
  if (constraint === null || isOwnConstraint(constraint.id)) return [];
  const { id } = constraint;
  const isByPerson = id.startsWith(MOVE_PREFIX) || id.startsWith(BAN_PREFIX);
  const owner = isByPerson ? ownerOf(constraint) : null;
  if (owner !== null) {
    const command = `lbctl resource clear ${owner}`;
    return [{ command, effect: "removes the constraints left by resource move or ban" }];
  }
  if (id.startsWith(JOIN_HOLD))
    return [{ command: "lbctl join -", effect: `on ${node}: finishes its join` }];
  return [{ command: `${DELETION} ${id}`, effect: describeDeletion(constraint, node) }];
}

/** Each remedy once. Deletions of constraints come last, because constraints have a purpose. */
export function arrangeRemedies(remedies: readonly Remedy[]): readonly Remedy[] {
  const isDeletion = ({ command }: Remedy): boolean => command.startsWith(DELETION);
  const all = [...new Map(remedies.map((one) => [one.command || one.effect, one])).values()];
  return [...all.filter((each) => !isDeletion(each)), ...all.filter(isDeletion)];
}

function ownerOf(constraint: Constraint): ResourceId | null {
  if (constraint.kind === "location") return constraint.resource;
  if (constraint.kind !== "locationRules" || constraint.target.kind !== "resource") return null;
  return constraint.target.resource;
}

/** The effect of deleting a constraint, which was made for a purpose. */
function describeDeletion(constraint: Constraint, node: NodeName): string {
  switch (constraint.kind) {
    case "colocation": {
      const { resource, withResource, score } = constraint;
      return score < 0
        ? `lets ${resource} and ${withResource} run on the same node`
        : `lets ${resource} run on a different node from ${withResource}`;
    }
    case "colocationSets":
      return "stops keeping its resources together, or apart";
    case "order":
      return `lets ${constraint.then} start without ${constraint.first}`;
    case "orderSets":
      return "lets its resources start and stop in any order";
    case "locationRules":
      if (constraint.nodes.kind === "rules") return "removes the rule";
  }
  return node === "" ? "removes the constraint" : `treats ${node} like every other node`;
}

function remediesOfNode(input: SchedulerInput, node: NodeName): readonly Remedy[] {
  const state = input.nodes.find(({ name }) => name === node);
  if (state?.presence !== "online") {
    return [remedy(`lbctl cluster start (on ${node})`, `brings ${node} back into the cluster`)];
  }
  const remedies: Remedy[] = [];
  const history = input.histories.find((each) => each.node === node);
  // A node that is shutting down is in standby too, and no command undoes that.
  if (history?.attributes["shutdown"] === undefined && isSwitchedOn(input, node, "standby")) {
    remedies.push(remedy(`lbctl node unstandby ${node}`, `lets ${node} run resources again`));
  }
  if (isSwitchedOn(input, node, "maintenance")) {
    const effect = `lets the cluster manage ${node} again`;
    remedies.push({ command: `lbctl node unmaintenance ${node}`, effect });
  }
  if (remedies.length > 0) return remedies;
  // The only other case is a standby caused by a failure (on-fail).
  const failed = history?.failcounts ?? [];
  return [...new Set(failed.map(({ resource }) => withoutNumber(resource)))].map((id) => ({
    command: `lbctl resource cleanup ${id} node=${node}`,
    effect: `clears the failures of ${id} on ${node}`,
  }));
}

/**
 * Remedies for a resource that follows a leader: those that bring the leader to the node. Deleting
 * the colocation is offered only when there are none, because colocated resources usually belong
 * together.
 */
function remediesOfCompany(cib: Cib, id: string, place: CausePlace): readonly Remedy[] {
  const constraint = findConstraint(cib, id);
  const leader = leaderOf(place, constraint);
  const isPulled = constraint?.kind !== "colocation" || constraint.score > 0;
  const others = leader === null || !isPulled ? [] : remediesOfLeader(leader, place);
  return others.length > 0 ? others : remedyOfConstraint(constraint, place);
}

function remediesOfLeader(leader: ResourceId, place: CausePlace): readonly Remedy[] {
  const { transition, resource, node, followed = [] } = place;
  const found = transition?.explanations?.find(({ baseId }) => baseId === leader);
  const there = found?.places.find((each) => each.node === node);
  // Colocations may lead in a circle.
  if (found === undefined || there === undefined || followed.includes(leader)) return [];
  const at = { ...place, resource: leader, followed: [...followed, leader] };
  const obstacles = [
    ...freeLeader(leader, place),
    ...there.speaksAgainst.flatMap((cause) => remediesOf(cause, at)),
  ];
  if (obstacles.length > 0) return obstacles;
  return there.isPossible && found.isManaged ? moveLeader(place, leader, resource) : [];
}

/** Remedies for a leader that is disabled, unmanaged or blocked, which applies on every node. */
function freeLeader(leader: ResourceId, place: CausePlace): readonly Remedy[] {
  const state = place.transition?.states.find((one) => withoutNumber(one.resource) === leader);
  return state === undefined ? [] : remediesOfHold(place, state, leader);
}

function remedyOfProperty(name: string, { input, resource, node }: CausePlace): readonly Remedy[] {
  const set = (value: string, effect: string) =>
    remedy(`lbctl property set ${name}=${value}`, effect);
  switch (name) {
    case "shutdown-lock": {
      const kept = input.histories.filter(({ resources }) =>
        resources.some((each) => each.resource === resource && each.lockedSinceS !== undefined),
      );
      const effect = "removes the lock: it may start elsewhere at once";
      const release = ({ node }: NodeHistory) =>
        remedy(`lbctl resource refresh ${resource} node=${node}`, effect);
      return [
        ...kept.map(release),
        set("false", "lets resources of a stopped node start elsewhere"),
      ];
    }
    case "symmetric-cluster":
      return [
        {
          command: `lbctl constraint location ${withoutNumber(resource)} prefers ${node}`,
          effect: `allows it to run on ${node}`,
        },
        set("true", "lets every resource run on every node unless it is forbidden"),
      ];
    case "stop-all-resources":
      return [set("false", "lets resources run again")];
    case "no-quorum-policy":
      return [remedy("lbctl cluster start (on the node that is missing)", "brings back its vote")];
    case "stonith-enabled":
      return [set("false", "turns fencing off: safe only if two nodes may run a resource at once")];
    default:
      return [];
  }
}

/** `pingd is 0 there` for each attribute that the rule reads; "" when it reads none. */
function describeFound(input: SchedulerInput, node: NodeName, rule: LocationRule): string {
  return listRuleAttributes(rule)
    .map((name) => {
      const value = findAttribute(input, node, name)?.value;
      return value === undefined ? `${name} is not defined there` : `${name} is ${value} there`;
    })
    .join(", ");
}

/** Remedies that give an attribute of a rule another value on the node. */
function remediesOfAttribute({ input, node }: CausePlace, name: string): readonly Remedy[] {
  const setters = listPings(input.cib).filter(({ attribute }) => attribute === name);
  if (setters.length > 0) {
    return setters.map(({ id, hosts }) => {
      const which = hosts === "" ? "its hosts" : `its hosts (${hosts})`;
      return remedy("", `${id}, which sets ${name}, has to reach ${which} from ${node}`);
    });
  }
  if (findAttribute(input, node, name)?.isPermanent === true) {
    return [remedy(`lbctl node attribute ${node} ${name}=VALUE`, "changes its value on that node")];
  }
  const effect =
    name === PING_ATTRIBUTE
      ? `whatever sets ${name} (an ocf:pacemaker:ping resource) has to reach its hosts from ${node}`
      : `whatever sets ${name} has to set a different value on ${node}`;
  return [{ command: "", effect }];
}

/** An attribute of a node. A transient value overrides a configured one. */
function findAttribute({ cib, histories }: SchedulerInput, node: NodeName, name: string) {
  const transient = histories.find((history) => history.node === node)?.attributes[name];
  if (transient !== undefined) return { value: transient, isPermanent: false };
  const value = cib.nodes.find((one) => one.name === node)?.attributes[name];
  return value === undefined ? null : { value, isPermanent: true };
}

// Remedies that let a resource be tried again where it has failed.

/** The resource and the node whose failures are meant; null: all nodes. */
export interface FailurePlace extends Pick<CausePlace, "input" | "readiness" | "resource"> {
  readonly node: NodeName | null;
}

/**
 * A cleanup for each resource whose failures count on the node: this one, or members of its group.
 * A cleanup helps only once the cause is gone. If the nodes have checked their readiness since the
 * failure, their findings say whether it is.
 */
export function remediesOfFailures(place: FailurePlace, name = "it"): readonly Remedy[] {
  const { input, resource, node } = place;
  const own = withoutNumber(resource);
  const whole = findWhole(input.cib, own);
  const related = whole === null ? [own] : primitivesOf(whole).map(({ id }) => id);
  const ids = new Set(
    input.histories
      .filter((history) => node === null || history.node === node)
      .flatMap(({ failcounts }) => failcounts)
      .filter(({ count }) => count > 0)
      .map((failcount) => withoutNumber(failcount.resource)),
  );
  const meant = ids.has(own) ? [own] : related.filter((id) => ids.has(id));
  return (meant.length === 0 ? [own] : meant).flatMap((id) => remediesOne(place, id, name));
}

function remediesOne(place: FailurePlace, id: ResourceId, name: string): readonly Remedy[] {
  const { readiness, node } = place;
  const where = node === null ? "" : ` on ${node}`;
  const cleanup: Remedy = {
    command: `lbctl resource cleanup ${id}${node === null ? "" : ` node=${node}`}`,
    effect: `tries ${name} again${where}, once the cause is fixed`,
  };
  const found = readiness
    ?.filter((one) => one.node === node)
    .flatMap(({ findings }) => findings)
    .filter(({ resource, severity }) => resource === id && severity === "blocks");
  if (found === undefined || found.length === 0) return [cleanup];
  if (found.some(({ fixKind }) => fixKind === "cleanup")) {
    return [{ ...cleanup, effect: `forgets its failures${where}, so that ${name} is tried again` }];
  }
  const check = `lbctl resource check ${id}`;
  if (found.some(({ fix, lookAt }) => (fix || lookAt) === check)) {
    return [{ command: check, effect: "checks whether the cause is fixed" }];
  }
  // A finding that the resource is forbidden there only repeats the failure, so it is left out.
  return found
    .filter(({ code }) => code !== "forbidden")
    .map(({ text, fix, lookAt }) => ({ command: fix || lookAt, effect: `still wrong: ${text}` }));
}

// Remedies for a disabled, unmanaged or blocked resource, each aimed at the setting's owner.

/** A resource that may be held, and where it is active. */
export type HeldResource = Pick<
  ResourceState,
  "resource" | "activeOn" | "isDisabled" | "isManaged" | "isBlocked"
>;

/** The commands that would free it. Their effects call it `name`. */
export function remediesOfHold(
  facts: Pick<CausePlace, "input" | "readiness">,
  held: HeldResource,
  name = "it",
): readonly Remedy[] {
  const { input } = facts;
  const { resource } = held;
  return [
    ...(held.isDisabled ? enable(input.cib, resource, name) : []),
    ...(held.isManaged ? [] : manage(input, held, name)),
    ...(held.isBlocked ? remediesOfFailures({ ...facts, resource, node: null }, name) : []),
    ...ofCluster(input),
  ];
}

function enable(cib: Cib, resource: ResourceId, name: string): readonly Remedy[] {
  const disables = ({ "target-role": role = "Started" }: NameValues): boolean =>
    !/^(?:started|promoted|master)$/i.test(role);
  return ownersOf(cib, resource)
    .filter(({ meta }) => disables(meta))
    .map(({ id }) => ({
      command:
        id === null ? "lbctl resource defaults update target-role=" : `lbctl resource enable ${id}`,
      effect: `lets the cluster start ${name}`,
    }));
}

function manage(input: SchedulerInput, held: HeldResource, name: string): readonly Remedy[] {
  const { cib } = input;
  const remedies: Remedy[] = [];
  if (readProperty(cib.properties, "maintenance-mode")) {
    const effect = "ends the maintenance of the whole cluster";
    remedies.push({ command: "lbctl property set maintenance-mode=false", effect });
  }
  for (const node of held.activeOn) {
    if (!isSwitchedOn(input, node, "maintenance")) continue;
    const effect = `lets the cluster manage ${node} again`;
    remedies.push({ command: `lbctl node unmaintenance ${node}`, effect });
  }
  const effect = `lets the cluster start, stop and monitor ${name} again`;
  for (const { id, meta } of ownersOf(cib, held.resource)) {
    const owner = id === null ? "lbctl resource defaults update" : `lbctl resource meta ${id}`;
    if (meta["is-managed"] !== undefined && !readBoolean(meta, "is-managed", false)) {
      const command = id === null ? `${owner} is-managed=` : `lbctl resource manage ${id}`;
      remedies.push({ command, effect });
    }
    if (readBoolean(meta, "maintenance", false)) {
      remedies.push({ command: `${owner} maintenance=`, effect });
    }
  }
  return remedies;
}

function ofCluster({ cib }: SchedulerInput): readonly Remedy[] {
  if (!readProperty(cib.properties, "stop-all-resources")) return [];
  return [remedy("lbctl property set stop-all-resources=false", "lets resources run again")];
}

/** Owners of the meta attributes of a primitive, innermost first; id null: the defaults. */
function ownersOf(cib: Cib, resource: ResourceId): { id: ResourceId | null; meta: NameValues }[] {
  const own = withoutNumber(resource);
  const tree = listResources(cib)
    .filter((each) => withContents(each).some(({ id }) => id === own))
    .toReversed();
  const owners = tree.map(({ id, meta, metaSets = [] }) => ({
    id,
    // Every set counts, because only the scheduler can evaluate its rule. The suggested command
    // clears the name.
    meta: { ...Object.assign({}, ...metaSets.map(({ values }) => values)), ...meta },
  }));
  return [...owners, { id: null, meta: cib.resourceDefaults }];
}

// Remedies that bring the leader of a resource to a node: the resource comes along by itself.

/**
 * The leader of a resource: the target of the colocation, or else the first member of its group.
 */
function leaderOf(
  { input, resource }: Pick<CausePlace, "input" | "resource">,
  constraint: Constraint | null,
): ResourceId | null {
  const own = withoutNumber(resource);
  if (constraint?.kind === "colocation") {
    const other = findResource(input.cib, constraint.withResource);
    return other === null ? null : (primitivesOf(other)[0]?.id ?? null);
  }
  if (constraint !== null) return null;
  const [leader] = findGroupOf(input.cib, own)?.members ?? [];
  return leader === undefined || leader.id === own ? null : leader.id;
}

/** The command that moves a resource; none for a clone, which runs on every suitable node. */
export function moveTo(
  input: SchedulerInput,
  resource: ResourceId,
  node: NodeName,
): readonly Remedy[] {
  const whole = findWhole(input.cib, withoutNumber(resource));
  if (whole === null || whole.kind === "clone") return [];
  const command = `lbctl resource move ${whole.id} ${node}`;
  return [{ command, effect: `moves ${whole.kind === "group" ? "the group" : "it"} there` }];
}

/** The command that moves `leader`, and `follower` with it. */
function moveLeader(
  { input, node }: CausePlace,
  leader: ResourceId,
  follower: ResourceId,
): readonly Remedy[] {
  const whole = findWhole(input.cib, leader)?.id ?? leader;
  const isWithin = findWhole(input.cib, withoutNumber(follower))?.id === whole;
  const effect = isWithin
    ? "moves the group there"
    : `moves ${whole} there, and ${follower} with it`;
  return moveTo(input, leader, node).map(({ command }) => ({ command, effect }));
}

// Reasons that keep resources as they are, in clauses: shown when a wait ends without a change.

/** The reasons that keep one resource as it is, and those that keep all of them. */
export interface Keepers {
  /** Reasons that keep a resource where it is, or stopped; "" when there are none. */
  readonly of: (id: ResourceId) => string;
  /** Reasons that keep every resource, such as a property of the cluster; empty: none. */
  readonly ofAll: string;
}

/** Runs the scheduler and collects the reasons of held and blocked decisions. */
export function findKeepers(input: SchedulerInput): Keepers {
  const decisions = describeDecisions(input, scheduleTransition(input)).flatMap((decision) =>
    decision.resource === null ? [] : [{ id: decision.resource, clauses: clausesOf(decision) }],
  );
  const [first, ...rest] = decisions;
  const isShared = (clause: string): boolean =>
    rest.every(({ clauses }) => clauses.includes(clause));
  return {
    of: (id) => {
      const own = decisions.filter((one) => one.id === id || withoutNumber(one.id) === id);
      return [...new Set(own.flatMap(({ clauses }) => clauses))].join("; ");
    },
    ofAll: (first?.clauses ?? []).filter(isShared).join("; "),
  };
}

function clausesOf({ why = [], isHeld, isBlocked }: Decision): readonly string[] {
  return isHeld === true || isBlocked ? why : [];
}
