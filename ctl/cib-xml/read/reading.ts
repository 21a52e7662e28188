/** State and helpers that all readers of a document share: notes, ids, references. */

import { INFINITY_SCORE } from "../../../agent/core/model/index.ts";
import { isRealDay, oneLine, parseTimeS } from "../../../base/index.ts";
import { attributeOf, type XmlElement } from "../xml-document.ts";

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
interface Reading {
  readonly notes: Note[];
  readonly byId: Map<string, CibElement>;
  /** True when the document was written for a schema before pacemaker-3.0, with its old names. */
  readonly isOldSchema: boolean;
}

/** Starts reading a document: indexes the ids that references may name. */
export function beginReading(document: XmlElement): CibElement {
  const schema = attributeOf(document, "validate-with");
  const root = new CibElement(document, {
    notes: [],
    byId: new Map(),
    isOldSchema: isOldSchema(schema),
  });
  // The ids of the status section are not unique, and nothing refers to them.
  for (const section of root.children) if (section.name !== "status") indexIds(section);
  noteTexts(root);
  return root;
}

/** An element of a document that is being read, with the means to note what becomes of it. */
export class CibElement implements XmlElement {
  readonly name: string;
  readonly attributes: XmlElement["attributes"];
  readonly text: string;
  readonly line: number;
  readonly children: readonly CibElement[];
  readonly reading: Reading;

  constructor({ name, attributes, text, line, children }: XmlElement, reading: Reading) {
    this.name = name;
    this.attributes = attributes;
    this.text = text;
    this.line = line;
    this.children = children.map((child) => new CibElement(child, reading));
    this.reading = reading;
  }

  /** "" when it has none. */
  get id(): string {
    return this.attribute("id") ?? "";
  }

  /** The score of a node or of a set of values; 0 when it is missing or invalid. */
  get score(): number {
    return readScoreText(this.attribute("score") ?? "0") ?? 0;
  }

  /** Element and id, as people find it in the document. */
  get subject(): string {
    const id = this.attribute("id") ?? this.attribute("uname");
    return id === null ? this.name : `${this.name} ${id}`;
  }

  attribute(name: string): string | null {
    return attributeOf(this, name);
  }

  /** The child elements of that name. */
  all(name: string): readonly CibElement[] {
    return this.children.filter((child) => child.name === name);
  }

  /** The child elements of that name, with references followed. */
  resolved(name: string): readonly CibElement[] {
    return this.all(name).flatMap((child) => child.resolve() ?? []);
  }

  /** The first child element of that name. */
  child(name: string): CibElement | null {
    return this.children.find((child) => child.name === name) ?? null;
  }

  /** The same for a child that means nothing but its contents: a missing one is empty. */
  section(name: string): CibElement {
    const empty = { name, attributes: {}, text: "", line: this.line, children: [] };
    return this.child(name) ?? new CibElement(empty, this.reading);
  }

  /**
   * Follows `id-ref`, if the element has one. The result has the attributes of both elements, and
   * those of the referring one win. Null, with a note, when no such element has that id.
   */
  resolve(): CibElement | null {
    const { "id-ref": reference, ...own } = this.attributes;
    if (reference === undefined) return this;
    const target = this.reading.byId.get(reference);
    if (target?.name !== this.name) {
      this.drop(`refers to "${reference}", which is not a known ${this.name}`);
      return null;
    }
    const attributes = { ...target.attributes, ...own };
    return new CibElement({ ...target, attributes }, this.reading);
  }

  /** Adds a note at the line of this element. Returns what a reader makes of a lost element. */
  note(kind: Note["kind"], subject: string, text: string): readonly never[] {
    this.reading.notes.push({ kind, subject, text, line: this.line });
    return [];
  }

  drop(text: string): readonly never[] {
    return this.note("dropped", this.subject, text);
  }

  change(text: string): void {
    this.note("changed", this.subject, text);
  }

  /** Notes that the element belongs to a feature that lb-cluster does not have. */
  outOfScope(text: string): readonly never[] {
    return this.note("outOfScope", this.subject, text);
  }

  /** Notes every attribute and child element that the caller does not read. */
  noteUnread(read: { attributes: readonly string[]; children?: readonly string[] }): void {
    for (const [name, value] of Object.entries(this.attributes)) {
      if (read.attributes.includes(name) || name.startsWith("xmlns")) continue;
      this.drop(`${name}="${value}" has no equivalent in lb-cluster`);
    }
    for (const child of this.children) {
      if (!read.children?.includes(child.name)) child.drop(`does not belong in ${this.subject}`);
    }
  }
}

/** Notes text between elements: a CIB can hold none, so its writer meant something else. */
function noteTexts(element: CibElement): void {
  const shown = oneLine(element.text, TEXT_SHOWN_MAX);
  if (shown !== "") element.drop(`holds the text "${shown}", which does not belong in a CIB`);
  element.children.forEach(noteTexts);
}

/** The same members without the empty lists and records, which the model leaves out. */
export function withoutEmpty<All extends Record<string, object>>(members: All): Partial<All> {
  const kept: Partial<All> = { ...members };
  for (const name in members) if (Object.keys(members[name] ?? {}).length === 0) delete kept[name];
  return kept;
}

function indexIds(element: CibElement): void {
  const [id, { byId }] = [element.attribute("id"), element.reading];
  if (id !== null && !byId.has(id)) byId.set(id, element);
  element.children.forEach(indexIds);
}

// Schemas are named pacemaker-MAJOR.MINOR; `none` or a missing name counts as a current schema.
function isOldSchema(name: string | null): boolean {
  const [, major] = /^pacemaker-(\d+)\./.exec(name ?? "") ?? [];
  return major !== undefined && Number(major) < 3;
}

// Numbers and times as Pacemaker writes them.

const UNITS_MS: readonly (readonly [prefix: string, factor: number])[] = [
  ["ms", 1],
  ["us", 0.001],
  ["s", 1000],
  ["m", 60_000],
  ["h", 3_600_000],
];

// Units of an ISO 8601 duration. Like Pacemaker, this accepts hours and seconds without the T.
const ISO_UNITS_MS: Readonly<Record<string, number>> = {
  W: 604_800_000,
  D: 86_400_000,
  H: 3_600_000,
  M: 60_000,
  S: 1000,
};

// Calendar, ordinal or week date; a time of day; an offset.
const DATE = new RegExp(
  [
    /^(\d{4}-?(?:\d{2}-?\d{2}|\d{3}|W\d{2}-?\d))/,
    /(?:[T ]+(\d{2}):?(\d{2})(?::?(\d{2}))?(?:[.,]\d+)?)?/,
    /\s*(Z|[+-]\d{2}(?::?\d{2})?)?$/,
  ]
    .map(({ source }) => source)
    .join(""),
);

/** The end of the year 9999, the last that ISO 8601 writes with four digits. */
const TIME_MAX_MS = Date.UTC(10_000, 0, 1) - 1;

/**
 * A score, saturated at ±INFINITY; null when the text does not begin with one. Like Pacemaker, it
 * ignores whatever follows the number: `2.0` is 2.
 */
export function readScoreText(text: string): number | null {
  const [, sign, digits] = /^\s*([+-]?)(INFINITY(?=\s*$)|\d+)/i.exec(text) ?? [];
  if (digits === undefined) return null;
  const size = /^\d/.test(digits) ? Math.min(Number(digits), INFINITY_SCORE) : INFINITY_SCORE;
  return sign === "-" && size !== 0 ? -size : size;
}

/** Milliseconds of an interval or timeout; a bare number is in seconds. Null when invalid. */
export function readIntervalText(text: string): number | null {
  const [, digits, unit = ""] = /^\s*\+?(\d{1,15})\s*([a-z]*)\s*$/i.exec(text) ?? [];
  if (digits === undefined) return readIsoDuration(text.trim());
  if (unit === "") return Number(digits) * 1000;
  const found = UNITS_MS.find(([prefix]) => unit.toLowerCase().startsWith(prefix));
  return found === undefined ? null : Math.floor(Number(digits) * found[1]);
}

/**
 * Parses a time into milliseconds since 1970. Accepts seconds since 1970, or ISO 8601: a calendar
 * (2026-07-01), ordinal (2026-182) or week date (2026-W27-3) with an optional time of day, in UTC
 * unless it has an offset. Null when the text is invalid, or the day or hour does not exist.
 */
export function readTimeText(text: string): number | null {
  if (/^\d{9,}$/.test(text)) return asTime(Number(text) * 1000);
  const [, day = "", hours = "00", minutes = "00", seconds = "00", zone = ""] =
    DATE.exec(text.trim()) ?? [];
  const clock = `${hours}:${minutes}:${seconds}`;
  // 24:00 is the end of the day.
  if (!isRealDay(day) || minutes > "59" || seconds > "59" || clock > "24:00:00") return null;
  return asTime((parseTimeS(`${day}T${clock}${zone}`) ?? Number.NaN) * 1000);
}

/** The same number when it is a valid time, from 1970 to 9999; otherwise null. */
export function asTime(ms: number): number | null {
  return Number.isFinite(ms) && ms >= 0 && ms <= TIME_MAX_MS ? ms : null;
}

/** Seconds since 1970 as milliseconds; 0 when they are missing or not a valid time. */
export function readSecondsAsMs(text: string | null): number {
  return asTime(readWholeNumber(text) * 1000) ?? 0;
}

/** A whole number; 0 when the text is missing or not a whole number. */
export function readWholeNumber(text: string | null): number {
  return text !== null && /^-?\d{1,15}$/.test(text) ? Number(text) : 0;
}

// Years and months are refused: how long they are depends on the calendar.
function readIsoDuration(text: string): number | null {
  if (!/^P(?:\d+[WDHS])*(?:T(?:\d+[HMS])+)?$/.test(text) || text === "P") return null;
  const parts = [...text.matchAll(/(\d+)([WDHMS])/g)];
  return parts.reduce(
    (sum, [, count, unit = ""]) => sum + Number(count) * (ISO_UNITS_MS[unit] ?? 0),
    0,
  );
}
