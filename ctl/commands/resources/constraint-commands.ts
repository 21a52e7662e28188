/** `lbctl constraint …`: where and in which order resources run. */

import type { Command } from "commander";
import { resourcesNamedIn } from "../../../agent/core/configuration/index.ts";
import type { Change, Constraint } from "../../../agent/core/model/index.ts";
import { badUsage, refuseAll, refused } from "../../ctl-error.ts";
import {
  parseColocation,
  parseLocation,
  parseOrder,
  parseRuleAdd,
} from "../../parse/parse-constraint.ts";
import { parseColocationSets, parseOrderSets } from "../../parse/parse-constraint-set.ts";
import { someWords } from "../../parse/parse-values.ts";
import {
  listReferences,
  renderColocations,
  renderConstraints,
  renderLocations,
  renderOrders,
  renderReferences,
} from "../../render/configuration/render-constraints.ts";
import type { Session } from "../../session.ts";
import { inLines } from "../../shown-facts.ts";
import {
  addCommand,
  addFamily,
  applyAndReport,
  change,
  FORMAT,
  IGNORED_FORCE,
  isGiven,
  type Options,
  show,
  WAIT,
} from "../command-kit.ts";

const FULL = ["--full", "also show ids"] as const;
const ALL = [
  "--all",
  "accepted for pcs compatibility; expired constraints are always shown",
] as const;
const LISTING = ["config", "show", "list"];

/** A listing: the function that renders it, and the test for the constraints that it shows. */
interface Listing {
  readonly render: (constraints: readonly Constraint[], withIds: boolean) => readonly string[];
  readonly isShown: (constraint: Constraint) => boolean;
}

const EVERY: Listing = { render: renderConstraints, isShown: () => true };
const LOCATIONS = listingOf(renderLocations, ["location", "locationRules"]);
const COLOCATIONS = listingOf(renderColocations, ["colocation", "colocationSets"]);
const ORDERS = listingOf(renderOrders, ["order", "orderSets"]);

function listingOf(render: Listing["render"], kinds: readonly Constraint["kind"][]): Listing {
  return { render, isShown: ({ kind }) => kinds.includes(kind) };
}

export function addConstraintCommands(program: Command, session: Session): void {
  const showAll = (_words: readonly string[], options: Options) =>
    showConstraints(session, options, EVERY);
  const constraint = addFamily(program, {
    name: "constraint",
    summary: "decide where resources run, and in which order",
    options: [FULL, ALL, FORMAT],
    run: showAll,
  });
  addCommand(constraint, {
    name: "config",
    summary: "show all constraints",
    aliases: ["list", "show"],
    options: [FULL, ALL, FORMAT],
    run: showAll,
  });
  addLocationCommand(constraint, session);
  addColocationCommand(constraint, session);
  addOrderCommand(constraint, session);
  addCommand(constraint, {
    name: "delete ID...",
    summary: "remove constraints, or rules of location constraints, by id",
    aliases: ["remove"],
    options: [IGNORED_FORCE, WAIT],
    run: (words, options) => remove(session, someWords(words, "constraint delete ID..."), options),
  });
  addRuleCommands(constraint, session);
  addCommand(constraint, {
    name: "ref ID...",
    summary: "show the constraints that name a resource",
    options: [FORMAT],
    run: (words, options) => showReferences(session, words, options),
  });
}

function addLocationCommand(constraint: Command, session: Session): void {
  addCommand(constraint, {
    name:
      "location ID|regexp%PATTERN prefers|avoids NODE[=SCORE]... | rule [OPTIONS] EXPRESSION | " +
      "add CONSTRAINT-ID ID NODE SCORE",
    summary:
      "set which nodes a resource prefers or avoids; with no arguments, list these constraints",
    options: [FULL, ALL, FORMAT, IGNORED_FORCE, WAIT],
    run: (words, options) => {
      if (isListing(words)) return showConstraints(session, options, LOCATIONS);
      const isShown = chooseLocations(words);
      if (isShown !== null) return showConstraints(session, options, { ...LOCATIONS, isShown });
      if (isRemoval(words)) {
        const ids = someWords(words.slice(1), "constraint location remove CONSTRAINT-ID...");
        return remove(session, ids, options);
      }
      return change(session, parseLocation(words), options);
    },
  });
}

function addColocationCommand(constraint: Command, session: Session): void {
  addCommand(constraint, {
    name:
      "colocation add [ROLE] ID with [ROLE] ID [SCORE] [OPTIONS] | " +
      "set ID... [OPTIONS] [set ...] [setoptions ...] | remove ID ID",
    summary: "keep resources on the same node, or apart; with no arguments, list these constraints",
    options: [FULL, ALL, FORMAT, IGNORED_FORCE, WAIT],
    run: (words, options) => {
      if (isListing(words)) return showConstraints(session, options, COLOCATIONS);
      if (isRemoval(words)) return removeColocations(session, words.slice(1), options);
      if (words[0] === "set") {
        return change(session, [parseColocationSets(words.slice(1))], options);
      }
      if (words[0] !== "add") {
        throw badUsage("constraint colocation add ID with ID [SCORE] [OPTIONS]");
      }
      return change(session, [parseColocation(words.slice(1))], options);
    },
  });
}

function addOrderCommand(constraint: Command, session: Session): void {
  addCommand(constraint, {
    name:
      "order [ACTION] ID then [ACTION] ID [OPTIONS] | " +
      "set ID... [OPTIONS] [set ...] [setoptions ...] | remove ID...",
    summary: "set which resource starts first; with no arguments, list these constraints",
    options: [FULL, ALL, FORMAT, IGNORED_FORCE, WAIT],
    run: (words, options) => {
      if (isListing(words)) return showConstraints(session, options, ORDERS);
      if (isRemoval(words)) {
        const resources = words.slice(1);
        return change(session, [{ kind: "removeFromOrders", resources }], options);
      }
      if (words[0] === "set") return change(session, [parseOrderSets(words.slice(1))], options);
      const order = parseOrder(words[0] === "add" ? words.slice(1) : words);
      return change(session, [order], options);
    },
  });
}

function addRuleCommands(constraint: Command, session: Session): void {
  const rule = addFamily(constraint, {
    name: "rule",
    summary: "add and remove rules of location constraints",
  });
  addCommand(rule, {
    name: "add CONSTRAINT-ID [OPTIONS] EXPRESSION",
    summary: "add a rule to a location constraint that has rules",
    options: [IGNORED_FORCE, WAIT],
    run: (words, options) => change(session, [parseRuleAdd(words)], options),
  });
  addCommand(rule, {
    name: "delete RULE-ID...",
    summary: "remove rules; a constraint without rules is removed too",
    aliases: ["remove"],
    options: [WAIT],
    run: (words, options) => removeRules(session, words, options),
  });
}

function removeRules(session: Session, ids: readonly string[], options: Options): Promise<void> {
  if (ids.length === 0) throw badUsage("constraint rule delete RULE-ID...");
  return session.withAgent(async (agent) => {
    const { constraints } = await agent.getCib();
    const known = constraints.flatMap((each) =>
      each.kind === "locationRules" && each.nodes.kind === "rules"
        ? each.nodes.rules.map(({ rule }) => rule.id)
        : [],
    );
    // A constraint or a resource of the same name would go as well.
    const missing = ids.filter((id) => !known.includes(id));
    refuseAll(missing.map((id) => `unable to find rule: ${id}`));
    const changes: readonly Change[] = [{ kind: "deleteConstraints", ids }];
    await applyAndReport(session, agent, { changes, options });
  });
}

function isListing(words: readonly string[]): boolean {
  return words.length === 0 || (words.length === 1 && LISTING.includes(words[0] ?? ""));
}

function isRemoval(words: readonly string[]): boolean {
  return words[0] === "remove" || words[0] === "delete";
}

/**
 * `location config resources|nodes NAME...`: a test for the constraints to list; null for other
 * words.
 */
function chooseLocations(words: readonly string[]): ((each: Constraint) => boolean) | null {
  const [verb = "", by, ...names] = words;
  if (!LISTING.includes(verb) || (by !== "resources" && by !== "nodes")) return null;
  return (each) => {
    if (!LOCATIONS.isShown(each)) return false;
    if (names.length === 0) return true;
    if (by === "resources") return resourcesNamedIn(each).some((id) => names.includes(id));
    if (each.kind === "location") return names.includes(each.node);
    // Rules may apply to any node, so they are shown for each.
    if (each.kind !== "locationRules") return false;
    return each.nodes.kind === "rules" || names.includes(each.nodes.node);
  };
}

function remove(session: Session, ids: readonly string[], options: Options): Promise<void> {
  return change(session, [{ kind: "deleteConstraints", ids }], options);
}

function removeColocations(
  session: Session,
  [first, second]: readonly string[],
  options: Options,
): Promise<void> {
  return session.withAgent(async (agent) => {
    const { constraints } = await agent.getCib();
    const ids = constraints
      .filter((each) => each.kind === "colocation")
      .filter(({ resource, withResource }) => resource === first && withResource === second)
      .map(({ id }) => id);
    if (ids.length === 0) throw refused("no matching constraint found");
    const changes: readonly Change[] = [{ kind: "deleteConstraints", ids }];
    await applyAndReport(session, agent, { changes, options });
  });
}

function showConstraints(session: Session, options: Options, listing: Listing): Promise<void> {
  return session.withAgent(async (agent) => {
    const { constraints } = await agent.getCib();
    show(session, options, {
      facts: constraints.filter(listing.isShown),
      render: (facts) => listing.render(facts, isGiven(options, "full")).join("\n"),
    });
  });
}

function showReferences(
  session: Session,
  words: readonly string[],
  options: Options,
): Promise<void> {
  if (words.length === 0) throw badUsage("constraint ref ID...");
  return session.withAgent(async (agent) => {
    const cib = await agent.getCib();
    show(session, options, {
      facts: words.map((resource) => ({ resource, constraints: listReferences(cib, resource) })),
      render: () => words.flatMap((word) => renderReferences(inLines(cib), word)).join("\n"),
    });
  });
}
