import { visibleLine } from "../../../base/index.ts";
import type { ImportLine } from "../../cib-xml/index.ts";

/** Words for the kinds of lines; the widest word sets the width of the column. */
const WORDS: Readonly<Record<ImportLine["kind"], string>> = {
  carried: "carried",
  changed: "changed",
  dropped: "dropped",
  outOfScope: "out of scope",
};

const WORD_WIDTH = WORDS.outOfScope.length;

/** One line for each item: its kind, its name, and a remark if it has one. */
export function renderImportLines(lines: readonly ImportLine[]): readonly string[] {
  return lines.map((line) => `${WORDS[line.kind].padEnd(WORD_WIDTH)}  ${renderImportLine(line)}`);
}

export function renderImportLine({ subject, text }: ImportLine): string {
  return visibleLine(text === "" ? subject : `${subject}: ${text}`);
}

export function renderImportCounts(lines: readonly ImportLine[]): string {
  return Object.entries(WORDS)
    .map(([kind, word]) => `${lines.filter((line) => line.kind === kind).length} ${word}`)
    .join(", ");
}
