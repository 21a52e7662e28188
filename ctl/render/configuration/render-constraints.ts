/** Constraints as `pcs constraint` prints them; `withIds` as with `--full`. */

import { optionWords, resourcesNamedIn, rulesOf } from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  type ColocationConstraint,
  type Constraint,
  isExpired,
  type LocationConstraint,
  type LocationRule,
  type LocationRules,
  type OrderConstraint,
  type ResourceSet,
  renderScore,
} from "../../../agent/core/model/index.ts";
import { groupBy } from "../../../base/index.ts";
import { titled } from "../listing-parts.ts";
import { idMark, indent, renderLocationRule } from "./config-lines.ts";

export function renderConstraints(
  constraints: readonly Constraint[],
  withIds: boolean,
): readonly string[] {
  return [
    ...renderLocations(constraints, withIds),
    ...renderOrders(constraints, withIds),
    ...renderColocations(constraints, withIds),
    "Ticket Constraints:",
  ];
}

/** Location constraints of patterns, then of sets, then of resources, each with its nodes. */
export function renderLocations(
  constraints: readonly Constraint[],
  withIds: boolean,
): readonly string[] {
  const locations = constraints.filter(
    (each) => each.kind === "location" || each.kind === "locationRules",
  );
  const byTitle = groupBy(locations, (location) => titleOf(location, withIds));
  const titles = [...byTitle].sort((a, b) => (rankOf(...a) < rankOf(...b) ? -1 : 1));
  return [
    "Location Constraints:",
    ...titles.flatMap(([title, own]) => indent(renderLocated(title, own, withIds))),
  ];
}

type Location = LocationConstraint | LocationRules;

function titleOf(location: Location, withIds: boolean): string {
  if (location.kind === "location") return `Resource: ${location.resource}`;
  const { target } = location;
  switch (target.kind) {
    case "resource":
      return `Resource: ${target.resource}`;
    case "pattern":
      return `Resource pattern: ${target.isInverted ? "!" : ""}${target.pattern}`;
    case "sets":
      return `Resource Sets: ${renderSets(target.sets, withIds)}`;
  }
}

// As in pcs, patterns come before resources.
function rankOf(title: string, [first]: readonly Location[]): string {
  return `${first?.kind === "location" || first?.target.kind === "resource" ? 1 : 0}${title}`;
}

function renderLocated(
  title: string,
  locations: readonly Location[],
  withIds: boolean,
): readonly string[] {
  const onNodes = locations.flatMap((each) => scoredNodeOf(each) ?? []);
  const lines = (scored: readonly ScoredNode[]) =>
    scored.map((each) => renderScoredNode(each, withIds));
  const enabled = lines(onNodes.filter(({ score }) => score >= 0));
  const disabled = lines(onNodes.filter(({ score }) => score < 0));
  return [
    title,
    ...titled("  Enabled on:", enabled),
    ...titled("  Disabled on:", disabled),
    ...locations.flatMap((location) => {
      const rules = rulesOf(location);
      if (scoredNodeOf(location) !== null) return [];
      const expired = areExpired(rules) ? " (expired)" : "";
      return [
        `  Constraint${expired}: ${location.id}${renderPlacement(location)}`,
        ...rules.flatMap((rule) => renderLocationRule(rule, withIds).map((line) => `    ${line}`)),
      ];
    }),
  ];
}

/** True when there are rules and all of them have expired. */
export function areExpired(rules: readonly LocationRule[]): boolean {
  return rules.length > 0 && rules.every(({ rule }) => isExpired(rule, Date.now()));
}

interface ScoredNode extends Pick<Location, "kind" | "id" | "role"> {
  readonly node: string;
  readonly score: number;
}

function scoredNodeOf(location: Location): ScoredNode | null {
  if (location.kind === "location") return location;
  const { nodes, ...rest } = location;
  return nodes.kind === "node" ? { ...rest, node: nodes.node, score: nodes.score } : null;
}

function renderScoredNode(location: ScoredNode, withIds: boolean): string {
  const { id, node, score, role } = location;
  const shown: Pick<Location, "role"> = id.startsWith("cli-") ? { role: role ?? "Started" } : {};
  const placement = renderPlacement({ ...location, ...shown });
  return `    Node: ${node} (score:${renderScore(score)})${placement}${idMark(id, withIds)}`;
}

function renderPlacement(location: Pick<Location, "kind" | "role">): string {
  const { role } = location;
  const options = optionWords(location).map((word) => ` (${word})`);
  return `${role === undefined ? "" : ` (role:${role})`}${options.join("")}`;
}

export function renderOrders(
  constraints: readonly Constraint[],
  withIds: boolean,
): readonly string[] {
  const orders = constraints.filter((each) => each.kind === "order");
  const ofSets = constraints.filter((each) => each.kind === "orderSets");
  return [
    "Ordering Constraints:",
    ...orders.map((each) => `  ${renderOrder(each, withIds)}`),
    ...renderSetLines(
      ofSets.map(({ id, strength, isSymmetrical, sets }) => {
        const options = [
          ...(strength === "Mandatory" ? [] : [`kind=${strength}`]),
          ...(isSymmetrical || strength === "Serialize" ? [] : ["symmetrical=false"]),
        ];
        return renderSetConstraint({ id, sets }, options, withIds);
      }),
    ),
  ];
}

/** `start virtual_ip then start webserver (kind:Mandatory)`. */
function renderOrder(order: OrderConstraint, withIds: boolean): string {
  const { id, first, firstAction, then, thenAction, strength, isSymmetrical } = order;
  const oneWay = isSymmetrical ? "" : " (non-symmetrical)";
  const options = optionWords(order);
  const more = options.length === 0 ? "" : ` (Options: ${options.join(" ")})`;
  const kind = ` (kind:${strength})${oneWay}${more}`;
  return `${firstAction} ${first} then ${thenAction} ${then}${kind}${idMark(id, withIds)}`;
}

export function renderColocations(
  constraints: readonly Constraint[],
  withIds: boolean,
): readonly string[] {
  const colocations = constraints.filter((each) => each.kind === "colocation");
  const ofSets = constraints.filter((each) => each.kind === "colocationSets");
  return [
    "Colocation Constraints:",
    ...colocations.map((each) => `  ${renderColocation(each, withIds)}`),
    ...renderSetLines(
      ofSets.map((each) => {
        const options = [...optionWords(each), `score=${renderScore(each.score)}`];
        return renderSetConstraint(each, options, withIds);
      }),
    ),
  ];
}

function renderColocation(colocation: ColocationConstraint, withIds: boolean): string {
  const { id, resource, withResource, score, role, withRole } = colocation;
  const hasRoles = role !== undefined || withRole !== undefined;
  const marks = [
    `(score:${renderScore(score)})`,
    ...(hasRoles ? [`(rsc-role:${role ?? "Started"})`] : []),
    ...(hasRoles ? [`(with-rsc-role:${withRole ?? "Started"})`] : []),
    ...optionWords(colocation).map((word) => `(${word.replace("=", ":")})`),
  ];
  return `${resource} with ${withResource} ${marks.join(" ")}${idMark(id, withIds)}`;
}

function renderSetLines(lines: readonly string[]): readonly string[] {
  return indent(titled("Resource Sets:", indent(lines)));
}

function renderSetConstraint(
  { id, sets }: { readonly id: string; readonly sets: readonly ResourceSet[] },
  options: readonly string[],
  withIds: boolean,
): string {
  const setOptions = options.length === 0 ? "" : ` setoptions ${options.join(" ")}`;
  return `${renderSets(sets, withIds)}${setOptions}${idMark(id, withIds)}`;
}

function renderSets(sets: readonly ResourceSet[], withIds: boolean): string {
  return sets.map((set) => renderSet(set, withIds)).join(" ");
}

function renderSet(set: ResourceSet, withIds: boolean): string {
  const { id, resources, isSequential, needsAll, action, role, score, ordering, strength } = set;
  const words = [
    "set",
    ...resources,
    ...(action === null ? [] : [`action=${action}`]),
    ...(strength === null ? [] : [`kind=${strength}`]),
    ...(ordering === null ? [] : [`ordering=${ordering}`]),
    ...(needsAll ? [] : ["require-all=false"]),
    ...(role === null ? [] : [`role=${role}`]),
    ...(score === null ? [] : [`score=${renderScore(score)}`]),
    ...(isSequential ? [] : ["sequential=false"]),
  ];
  return `${words.join(" ")}${idMark(id, withIds)}`;
}

/** The constraints that name a resource, as `pcs constraint ref` prints them. */
export function renderReferences(cib: Cib, resource: string): readonly string[] {
  const ids = listReferences(cib, resource);
  return [`Resource: ${resource}`, ...indent(ids.length === 0 ? ["No Matches"] : ids)];
}

/** Ids of the constraints that name a resource, sorted. */
export function listReferences({ constraints }: Cib, resource: string): readonly string[] {
  const own = constraints.filter((each) => resourcesNamedIn(each).includes(resource));
  return own.map(({ id }) => id).sort();
}
