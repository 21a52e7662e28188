/** The live view of `lbctl mon`: problems come first, and lines that do not fit are left out. */
import { type ClusterStatus, describeSubject } from "../../agent/core/model/index.ts";
import { groupBy, visibleLine } from "../../base/index.ts";
import { placeLines, renderTime, type TimelineLine } from "./history/render-timeline.ts";
import { bullet, titled } from "./listing-parts.ts";
import { fitText, type ShownLine, type Tone, wrapLine } from "./shown-line.ts";
import { chosenParts, type MonOptions } from "./status/render-mon.ts";
import { hostsSection, listWarnings } from "./status/render-status.ts";
import { judgeStatus } from "./status/render-verdict.ts";
import { failedActions, pendingActions, summaryParts } from "./status/status-sections.ts";

export interface MonFacts {
  readonly status: ClusterStatus;
  readonly options: MonOptions;
  /** By the resource that holds them. */
  readonly addresses?: ReadonlyMap<string, string>;
  /** The last events, oldest first. */
  readonly events: readonly TimelineLine[];
  /** Why the agent does not answer, and since when; null while it answers. */
  readonly lost: { readonly reason: string; readonly sinceWallMs: number } | null;
  /** The lines from `listMonLines` that are new. */
  readonly news: ReadonlySet<string>;
  /** Events from this time on are marked as new. */
  readonly newSinceWallMs: number;
  /** Time of the last change of a line; at first, the time at which the view opened. */
  readonly changedAtWallMs: number;
}

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

/** One line of the screen. A new line is marked and highlighted. */
export interface Row {
  readonly text: string;
  readonly tone?: Tone;
  readonly isNew: boolean;
}

type Rows = readonly Row[];
type Section = readonly ShownLine[];
type Shown = Pick<MonFacts, "status" | "options" | "lost" | "addresses">;

/** The contents of the screen, and how far it can be scrolled. */
export interface Page {
  /** Exactly as many rows as the screen has, none wider than the screen. */
  readonly rows: readonly Row[];
  readonly offsetMax: number;
}

/** Lays out the screen; lines that do not fit are left out. */
export function layOutMon(facts: MonFacts, view: View, { columns, rows }: Size): Page {
  const place = (line: ShownLine, isNew = facts.news.has(line.text)): readonly Row[] =>
    wrapLine({ ...line, text: line.text.replaceAll(/\t ?/g, "  ") }, columns - 1).map((text) => {
      const { tone } = line;
      const whole = `${isNew && text !== "" ? ">" : " "}${visibleLine(text)}`;
      return { text: fitText(whole, columns), isNew, ...(tone === undefined ? {} : { tone }) };
    });
  const foot = place({ text: renderKeys(facts, view) });
  const head = headOf(facts).flatMap((line) => place(line));
  const top = head.slice(0, Math.max(1, Math.floor(rows / 3)));
  const room = Math.max(0, rows - top.length - 1);
  const sections = sectionsOf(facts, view).map((section) => section.flatMap((line) => place(line)));
  const eventRows = (count: number): readonly Row[] =>
    placeEvents(facts.events.filter(matching(view)), count, columns - 1).map((row) => {
      const [first] = place(
        { text: row.text, isWhole: true },
        row.atWallMs >= facts.newSinceWallMs,
      );
      return first ?? { text: "", isNew: false };
    });
  const spare = (view.filter === "" ? [watchSection, hostsSection] : []).map((section) =>
    section(facts.status).flatMap((text) => place({ text })),
  );
  const all = view.isFull
    ? [
        BLANK,
        ...join(withSpare(sections, spare, Infinity), true),
        BLANK,
        ...eventRows(2 * facts.events.length),
      ]
    : share(withSpare(sections, spare, room - eventRows(room).length), eventRows, {
        columns,
        rows: room,
      });
  const offsetMax = Math.max(0, all.length - room);
  const first = Math.min(view.offset, offsetMax);
  const middle = all.slice(first, first + room);
  const blanks = Array.from({ length: room - middle.length }, () => BLANK);
  return { rows: [...top, ...middle, ...blanks, ...foot.slice(0, 1)].slice(0, rows), offsetMax };
}

const BLANK: Row = { text: "", isNew: false };

/** All lines that any view could show. Callers compare two such lists to find the new lines. */
export function listMonLines(facts: Shown): readonly string[] {
  const views = [false, true].map((isFull) => ({ isFull, filter: "" }));
  const lines = views.flatMap((view) => sectionsOf(facts, view).flat());
  return [...headOf(facts), ...lines].map(({ text }) => text);
}

function headOf({ status, lost }: Shown): Section {
  // Past interruptions are left to the events below, whose times do not go stale.
  const { state, ongoing, tone } = judgeStatus(status);
  const more = ongoing === "" ? [] : [{ text: ongoing, tone }];
  if (lost === null) return [{ text: state, tone }, ...more];
  const since = renderTime(new Date(lost.sinceWallMs));
  const text = `NO ANSWER from the agent of ${status.localNode} since ${since}: ${lost.reason}`;
  return [{ text, tone: "bad" }, { text: `Until then: ${state}` }];
}

function sectionsOf(
  { status, options, addresses }: Shown,
  view: Pick<View, "isFull" | "filter">,
): readonly Section[] {
  const all = { withInactive: true, withOperations: true, withAttributes: true };
  // "Last updated" changes all the time; the footer says when anything else last changed.
  const { updated: _, ...summary } = summaryParts(status, false);
  const parts = [
    pendingActions(status),
    addressSection(status, addresses),
    ...Object.values(chosenParts(status, view.isFull ? { ...options, ...all } : options)),
    view.isFull ? ["Cluster Summary:", ...Object.values(summary).flat()] : [],
  ];
  const matches = matching(view);
  const chosen = parts
    .map((part) => part.map((text) => ({ text })))
    .map((part) => part.filter((line, index) => index === 0 || matches(line)))
    .filter((part) => part.length > (view.filter === "" ? 0 : 1));
  const failures = failedActions(status, false).map((text): ShownLine => ({ text, tone: "bad" }));
  const warnings = listWarnings(status);
  const wrong = warnings.length === 0 ? [] : [{ text: "WARNINGS:" }, ...warnings];
  // The filter never hides problems.
  return [wrong, failures, ...chosen].filter((section) => section.length > 0);
}

function addressSection({ resources }: ClusterStatus, addresses: Shown["addresses"]) {
  const held = resources.filter(({ id }) => addresses?.has(id));
  const places = [...groupBy(held, ({ nodes }) => nodes.join(" and ") || "nowhere")];
  return titled(
    "Addresses:",
    places.map(([place, ones]) =>
      bullet(`${place}: ${ones.map(({ id }) => addresses?.get(id)).join(" ")}`),
    ),
  );
}

/** The paths that work; the warnings have the others. */
function watchSection({ watched = [] }: ClusterStatus): readonly string[] {
  const good = groupBy(
    watched.filter(({ outcome }) => outcome === "ok"),
    ({ node }) => node,
  );
  const lines = [...good].map(([node, paths]) => {
    const names = new Set(paths.map(({ subject }) => describeSubject(subject)));
    return bullet(`${node}: ${[...names].join(", ")}`);
  });
  return titled("Working, as the service watch sees it:", lines.sort());
}

/** Adds the spare sections that fit into `room` beside the others. */
function withSpare(
  sections: readonly Rows[],
  spare: readonly Rows[],
  room: number,
): readonly Rows[] {
  const all = [...sections];
  for (const one of spare) {
    if (one.length > 0 && join([...all, one], true).length + 2 <= room) all.push(one);
  }
  return all;
}

function matching({ filter }: Pick<View, "filter">) {
  const wanted = filter.toLowerCase();
  return ({ text, who = "" }: { readonly text: string; readonly who?: string }): boolean =>
    `${who} ${text}`.toLowerCase().includes(wanted);
}

/** The last events, with their dates, in at most `count` rows. */
function placeEvents(events: readonly TimelineLine[], count: number, columns: number) {
  for (let first = Math.max(0, events.length - count); first < events.length; first += 1) {
    const { rows } = placeLines(events.slice(first), { isFull: false, columns });
    if (rows.length <= count) return rows;
  }
  return [];
}

/** Divides the rows: events get those that the sections leave, and at least a third. */
function share(
  sections: readonly Rows[],
  eventRows: (count: number) => readonly Row[],
  { columns, rows: room }: Size,
): readonly Row[] {
  const least = eventRows(Math.floor(room / 3)).length;
  const bodyRoom = room - (least === 0 ? 0 : least + 1);
  const spaced = [BLANK, ...join(sections, true)];
  const body = spaced.length <= bodyRoom ? spaced : join(sections, false);
  const hidden = body.length - bodyRoom + 1;
  const more = { text: fitText(` … ${hidden} more lines: f shows them`, columns), isNew: false };
  const shown =
    body.length <= bodyRoom ? body : [...body.slice(0, Math.max(0, bodyRoom - 1)), more];
  const events = eventRows(room - shown.length - 1);
  return events.length === 0 ? shown : [...shown, BLANK, ...events];
}

function join(sections: readonly Rows[], isSpaced: boolean): readonly Row[] {
  return sections.flatMap((section, index) =>
    isSpaced && index > 0 ? [BLANK, ...section] : section,
  );
}

function renderKeys(
  { changedAtWallMs, lost }: MonFacts,
  { isFull, filter, isTyping }: View,
): string {
  if (isTyping) return `Show only lines containing: ${filter}_   Enter: done   Esc: all lines`;
  const keys = [
    "q quit",
    isFull ? "f less   arrows scroll" : "f full",
    filter === "" ? "/ filter" : `/ filter: ${filter}   Esc all lines`,
    ...(lost === null ? [`unchanged since ${renderTime(new Date(changedAtWallMs))}`] : []),
  ];
  return keys.join("   ");
}

export interface View {
  /** Shows all parts in full, with scrolling, instead of only what fits. */
  readonly isFull: boolean;
  /** Lines above the first one that is shown; only with `isFull`. */
  readonly offset: number;
  /** Only lines with this text are shown; "": all. */
  readonly filter: string;
  /** True while the filter is being typed. */
  readonly isTyping: boolean;
}

/** A key: its name in Node.js, and the text that it types. */
export interface Key {
  readonly name: string;
  readonly text: string;
}

/** The character that the terminal sends for Ctrl-C in raw mode. */
export const CTRL_C = "\u0003";
export const FIRST_VIEW: View = { isFull: false, offset: 0, filter: "", isTyping: false };

/** The limits of scrolling. */
export interface Reach {
  readonly pageRows: number;
  readonly offsetMax: number;
}

/** The next view; null: the user has quit. Keys without a meaning change nothing. */
export function pressKey(view: View, key: Key, { pageRows, offsetMax }: Reach): View | null {
  if (key.text === CTRL_C) return null;
  if (view.isTyping) return typeFilter(view, key);
  const move = (rows: number): View => ({
    ...view,
    offset: Math.max(0, Math.min(offsetMax, view.offset + rows)),
  });
  switch (key.name) {
    case "q":
      return null;
    case "f":
      return { ...view, isFull: !view.isFull, offset: 0 };
    case "escape":
      return { ...view, filter: "", offset: 0 };
    case "up":
      return move(-1);
    case "down":
      return move(1);
    case "pageup":
      return move(-pageRows);
    case "pagedown":
    case "space":
      return move(pageRows);
    default:
      return key.text === "/" ? { ...view, isTyping: true, offset: 0 } : view;
  }
}

function typeFilter(view: View, { name, text }: Key): View {
  const { filter } = view;
  if (name === "return" || name === "enter") return { ...view, isTyping: false };
  if (name === "escape") return { ...view, filter: "", isTyping: false };
  if (name === "backspace") return { ...view, filter: [...filter].slice(0, -1).join("") };
  return /^\P{Cc}+$/u.test(text) ? { ...view, filter: filter + text } : view;
}
