/** Reads constraints. */
import { attributeNames } from "../../../agent/core/configuration/index.ts";
import {
  CONSTRAINT_OPTIONS,
  type ColocationConstraint,
  type ColocationSets,
  type Constraint,
  type OrderConstraint,
  type OrderSets,
} from "../../../agent/core/model/index.ts";
import { attributeOf, childOf, type XmlElement } from "../xml-document.ts";
import {
  readAction,
  readOptions,
  readRole,
  readScore,
  readSets,
  readStrength,
  readTruth,
} from "./constraint-attributes.ts";
import { readLocation } from "./read-locations.ts";
import { readScoreText } from "./read-scalars.ts";
import {
  idOf,
  noteBesideSets,
  noteChanged,
  noteDropped,
  noteOutOfScope,
  noteUnread,
  type Reading,
} from "./reading.ts";

const COLOCATION = { attributes: ["id", ...attributeNames("colocation")] };
const COLOCATION_OF_SETS = {
  // Pacemaker has no node attribute for colocations of sets.
  attributes: ["id", ...attributeNames("colocationSets")].filter(
    (name) => name !== "node-attribute",
  ),
  children: ["resource_set"],
};
const ORDER = { attributes: ["id", "score", ...attributeNames("order")] };
const ORDER_OF_SETS = { ...ORDER, children: ["resource_set"] };

/** Reads the constraints section in document order. */
export function readConstraints(
  reading: Reading,
  section: XmlElement | null,
): readonly Constraint[] {
  return section?.children.flatMap((element) => readConstraint(reading, element)) ?? [];
}

function readConstraint(reading: Reading, element: XmlElement): readonly Constraint[] {
  if (childOf(element, "lifetime") !== null) {
    const text = "has a lifetime element; write its rule into a location rule instead";
    noteDropped(reading, element, text);
    return [];
  }
  switch (element.name) {
    case "rsc_location":
      return readLocation(reading, element);
    case "rsc_colocation":
      return [readColocation(reading, element)];
    case "rsc_order":
      return [readOrder(reading, element)];
    case "rsc_ticket":
      noteOutOfScope(reading, element, "tickets of multi-site clusters");
      return [];
    default:
      noteDropped(reading, element, "is not a known kind of constraint");
      return [];
  }
}

function readColocation(
  reading: Reading,
  element: XmlElement,
): ColocationConstraint | ColocationSets {
  const hasSets = childOf(element, "resource_set") !== null;
  noteUnread(reading, element, hasSets ? COLOCATION_OF_SETS : COLOCATION);
  const id = idOf(element);
  const score = readScore(reading, element, "score") ?? 0;
  if (hasSets) {
    const sets = readSets(reading, element);
    const given = readOptions(reading, element, CONSTRAINT_OPTIONS.colocationSets);
    const { nodeAttribute: _, ...options } = given;
    return { kind: "colocationSets", id, ...options, score, sets };
  }
  const role = readRole(reading, element, "rsc-role");
  const withRole = readRole(reading, element, "with-rsc-role");
  return {
    kind: "colocation",
    id,
    ...readOptions(reading, element, CONSTRAINT_OPTIONS.colocation),
    resource: attributeOf(element, "rsc") ?? "",
    withResource: attributeOf(element, "with-rsc") ?? "",
    score,
    ...(role === null ? {} : { role }),
    ...(withRole === null ? {} : { withRole }),
  };
}

function readOrder(reading: Reading, element: XmlElement): OrderConstraint | OrderSets {
  const hasSets = childOf(element, "resource_set") !== null;
  noteUnread(reading, element, hasSets ? ORDER_OF_SETS : ORDER);
  const id = idOf(element);
  const strength = readOrderStrength(reading, element);
  // A serializing order does not say which resource comes first, so it has no reverse either.
  const isSymmetrical =
    strength !== "Serialize" && (readTruth(reading, element, "symmetrical") ?? true);
  if (hasSets) {
    noteBesideSets(reading, element, ["first", "then", "first-action", "then-action"]);
    return { kind: "orderSets", id, strength, isSymmetrical, sets: readSets(reading, element) };
  }
  const firstAction = readAction(reading, element, "first-action") ?? "start";
  return {
    kind: "order",
    id,
    first: attributeOf(element, "first") ?? "",
    firstAction,
    // biome-ignore lint/suspicious/noThenProperty: the model names it as Pacemaker does.
    then: attributeOf(element, "then") ?? "",
    thenAction: readAction(reading, element, "then-action") ?? firstAction,
    strength,
    isSymmetrical,
    ...readOptions(reading, element, CONSTRAINT_OPTIONS.order),
  };
}

// Before orders had a kind, the score gave it: 0 is optional, anything else mandatory.
function readOrderStrength(reading: Reading, element: XmlElement): OrderConstraint["strength"] {
  const kind = attributeOf(element, "kind");
  const score = attributeOf(element, "score");
  if (kind !== null) return readStrength(reading, element, kind);
  const strength = score !== null && readScoreText(score) === 0 ? "Optional" : "Mandatory";
  if (score !== null) {
    noteChanged(reading, element, `score="${score}" is kind ${strength}`);
  }
  return strength;
}
