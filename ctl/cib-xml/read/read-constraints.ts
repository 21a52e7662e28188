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
import { note, noteBesideSets, noteUnread, type Reading } from "./reading.ts";

const COLOCATION = new Set(["id", ...attributeNames("colocation")]);
// Pacemaker has no node attribute for colocations of sets.
const COLOCATION_OF_SETS = new Set(
  ["id", ...attributeNames("colocationSets")].filter((name) => name !== "node-attribute"),
);
const ORDER = new Set(["id", "score", ...attributeNames("order")]);
const SETS = new Set(["resource_set"]);
const NONE = new Set<string>();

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
    note(reading, element, { kind: "dropped", text });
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
      note(reading, element, { kind: "outOfScope", text: "tickets of multi-site clusters" });
      return [];
    default:
      note(reading, element, { kind: "dropped", text: "is not a known kind of constraint" });
      return [];
  }
}

function readColocation(
  reading: Reading,
  element: XmlElement,
): ColocationConstraint | ColocationSets {
  const hasSets = childOf(element, "resource_set") !== null;
  noteUnread(
    reading,
    element,
    hasSets
      ? { attributes: COLOCATION_OF_SETS, children: SETS }
      : { attributes: COLOCATION, children: NONE },
  );
  const id = attributeOf(element, "id") ?? "";
  const score = readScore(reading, element, "score");
  if (hasSets) {
    const sets = readSets(reading, element);
    const { nodeAttribute: _, ...options } = readOptions(
      reading,
      element,
      CONSTRAINT_OPTIONS.colocationSets,
    );
    return { kind: "colocationSets", id, ...options, score: score ?? 0, sets };
  }
  const role = readRole(reading, element, "rsc-role");
  const withRole = readRole(reading, element, "with-rsc-role");
  return {
    kind: "colocation",
    id,
    ...readOptions(reading, element, CONSTRAINT_OPTIONS.colocation),
    resource: attributeOf(element, "rsc") ?? "",
    withResource: attributeOf(element, "with-rsc") ?? "",
    score: score ?? 0,
    ...(role === null ? {} : { role }),
    ...(withRole === null ? {} : { withRole }),
  };
}

function readOrder(reading: Reading, element: XmlElement): OrderConstraint | OrderSets {
  const hasSets = childOf(element, "resource_set") !== null;
  noteUnread(reading, element, { attributes: ORDER, children: hasSets ? SETS : NONE });
  const id = attributeOf(element, "id") ?? "";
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
    const text = `score="${score}" is kind ${strength}`;
    note(reading, element, { kind: "changed", text });
  }
  return strength;
}
