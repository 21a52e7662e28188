/** State and helpers that all readers of a document share: notes, ids, references. */
import { oneLine } from "../../../base/index.ts";
import { attributeOf, childrenOf, type XmlElement } from "../xml-document.ts";
import { readScoreText } from "./read-scalars.ts";

/** Most characters of stray text that a note shows. */
const TEXT_SHOWN_MAX = 40;

/**
 * A note on something that is not imported as written. `changed`: it gets another form with the
 * same meaning. `dropped`: lb-cluster has no equivalent. `outOfScope`: lb-cluster lacks the whole
 * feature (remote nodes, bundles, tickets, access lists).
 */
export interface Note {
  readonly kind: "changed" | "dropped" | "outOfScope";
  /** Element and id, such as `rsc_location loc-1`. */
  readonly subject: string;
  readonly text: string;
  /** Line of the element in the document. */
  readonly line: number;
}

/** The state of one reading. Notes are added in the order in which elements are read. */
export interface Reading {
  readonly notes: Note[];
  readonly byId: ReadonlyMap<string, XmlElement>;
  /** True when the document was written for a schema before pacemaker-3.0, with its old names. */
  readonly isOldSchema: boolean;
}

/** Starts reading a document: indexes the ids that references may name. */
export function beginReading(root: XmlElement): Reading {
  const byId = new Map<string, XmlElement>();
  for (const section of root.children) {
    // The ids of the status section are not unique, and nothing refers to them.
    if (section.name !== "status") indexIds(section, byId);
  }
  const schema = attributeOf(root, "validate-with");
  const reading: Reading = { notes: [], byId, isOldSchema: isOldSchema(schema) };
  noteTexts(reading, root);
  return reading;
}

/** Notes text between elements: a CIB can hold none, so its writer meant something else. */
function noteTexts(reading: Reading, element: XmlElement): void {
  const shown = oneLine(element.text, TEXT_SHOWN_MAX);
  if (shown !== "") {
    noteDropped(reading, element, `holds the text "${shown}", which does not belong in a CIB`);
  }
  for (const child of element.children) noteTexts(reading, child);
}

/** Adds a note with a subject other than the element itself. */
export function note(reading: Reading, element: XmlElement, what: Omit<Note, "line">): void {
  const { kind, subject, text } = what;
  reading.notes.push({ kind, subject, text, line: element.line });
}

export function noteDropped(reading: Reading, element: XmlElement, text: string): void {
  note(reading, element, { kind: "dropped", subject: subjectOf(element), text });
}

export function noteChanged(reading: Reading, element: XmlElement, text: string): void {
  note(reading, element, { kind: "changed", subject: subjectOf(element), text });
}

/** Notes that the element belongs to a feature that lb-cluster does not have. */
export function noteOutOfScope(reading: Reading, element: XmlElement, text: string): void {
  note(reading, element, { kind: "outOfScope", subject: subjectOf(element), text });
}

/** The id of an element; "" when it has none. */
export function idOf(element: XmlElement): string {
  return attributeOf(element, "id") ?? "";
}

/** The score of a node or of a set of values; 0 when it is missing or invalid. */
export function scoreOf(element: XmlElement): number {
  return readScoreText(attributeOf(element, "score") ?? "0") ?? 0;
}

/** The same members without the empty lists and records, which the model leaves out. */
export function withoutEmpty<All extends Record<string, object>>(members: All): Partial<All> {
  const kept: Partial<All> = { ...members };
  for (const name in members) if (Object.keys(members[name] ?? {}).length === 0) delete kept[name];
  return kept;
}

/** Element and id, as people find it in the document. */
export function subjectOf(element: XmlElement): string {
  const id = attributeOf(element, "id") ?? attributeOf(element, "uname");
  return id === null ? element.name : `${element.name} ${id}`;
}

/**
 * Follows `id-ref`, if the element has one. The result has the attributes of both elements, and
 * those of the referring one win. Null, with a note, when no such element has that id.
 */
export function resolve(reading: Reading, element: XmlElement): XmlElement | null {
  const reference = attributeOf(element, "id-ref");
  if (reference === null) return element;
  const target = reading.byId.get(reference);
  if (target === undefined || target.name !== element.name) {
    noteDropped(reading, element, `refers to "${reference}", which is not a known ${element.name}`);
    return null;
  }
  const { "id-ref": _, ...own } = element.attributes;
  return { ...target, attributes: { ...target.attributes, ...own } };
}

/** The child elements of that name, with references followed. */
export function resolvedChildren(
  reading: Reading,
  element: XmlElement,
  name: string,
): readonly XmlElement[] {
  return childrenOf(element, name).flatMap((child) => resolve(reading, child) ?? []);
}

/** Notes every attribute and child element that the caller does not read. */
export function noteUnread(
  reading: Reading,
  element: XmlElement,
  read: { readonly attributes: readonly string[]; readonly children?: readonly string[] },
): void {
  for (const [name, value] of Object.entries(element.attributes)) {
    if (read.attributes.includes(name) || name.startsWith("xmlns")) continue;
    noteDropped(reading, element, `${name}="${value}" has no equivalent in lb-cluster`);
  }
  for (const child of element.children) {
    if (read.children?.includes(child.name)) continue;
    noteDropped(reading, child, `does not belong in ${subjectOf(element)}`);
  }
}

/** Notes attributes that name single resources in a constraint with sets: only the sets count. */
export function noteBesideSets(
  reading: Reading,
  element: XmlElement,
  names: readonly string[],
): void {
  for (const name of names) {
    const value = attributeOf(element, name);
    if (value === null) continue;
    noteDropped(reading, element, `${name}="${value}" is overridden by the resource sets`);
  }
}

function indexIds(element: XmlElement, byId: Map<string, XmlElement>): void {
  const id = attributeOf(element, "id");
  if (id !== null && !byId.has(id)) byId.set(id, element);
  for (const child of element.children) indexIds(child, byId);
}

// Schemas are named pacemaker-MAJOR.MINOR; `none` or a missing name counts as a current schema.
function isOldSchema(name: string | null): boolean {
  const [, major] = /^pacemaker-(\d+)\./.exec(name ?? "") ?? [];
  return major !== undefined && Number(major) < 3;
}
