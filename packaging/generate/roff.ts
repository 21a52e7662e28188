/** Text for manual pages in the macros of man(7). */

/** The facts that are the same for all pages of one build. */
export interface Edition {
  /** Date of the pages, such as 2026-11-21. */
  readonly day: string;
  readonly release: string;
}

interface PageHead extends Edition {
  readonly name: string;
  readonly section: 5 | 7 | 8;
  readonly summary: string;
}

/** The first lines of a page, up to the section NAME. */
export function pageHead({ name, section, summary, day, release }: PageHead): readonly string[] {
  return [
    '.\\" Made from the sources of lb-cluster when its packages are built.',
    `.TH "${name}" "${section}" "${day}" "lb-cluster ${release}" "lb-cluster"`,
    ".SH NAME",
    `${escapeText(name)} \\- ${escapeText(summary)}`,
  ];
}

export function section(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [`.SH ${title}`, ...lines];
}

export function paragraphs(...texts: readonly string[]): readonly string[] {
  return texts.flatMap((text, index) => [...(index === 0 ? [] : [".PP"]), escapeText(text)]);
}

/** An entry of a list: its subject in bold, and texts about it. */
export function entry(term: string, ...texts: readonly string[]): readonly string[] {
  const [first = "", ...more] = texts.filter((text) => text !== "");
  return [
    ".TP",
    `\\fB${escapeText(term)}\\fR`,
    escapeText(first === "" ? "-" : first),
    ...more.flatMap((text) => [".sp", escapeText(text)]),
  ];
}

/** Lines that stay as they are. */
export function verbatim(text: string): readonly string[] {
  return [".nf", ...text.trimEnd().split("\n").map(escapeText), ".fi"];
}

/** The last section: other pages, each in bold. */
export function seeAlso(...pages: readonly (readonly [string, number])[]): readonly string[] {
  const lines = pages.map(([name, number], index) => {
    const comma = index === pages.length - 1 ? "" : ",";
    return `.BR ${escapeText(name)} (${number})${comma}`;
  });
  return section('"SEE ALSO"', lines);
}

/** Escapes a text, so that roff reads nothing in it as a request or an escape. */
export function escapeText(text: string): string {
  return text
    .replaceAll("\\", "\\e")
    .replaceAll("-", "\\-")
    .replace(/^([.'])/gm, "\\&$1")
    .trim();
}

export function textSection(title: string, ...texts: readonly string[]): readonly string[] {
  return section(title, paragraphs(...texts));
}

/** A section of terms, each with its text. */
export function termSection(title: string, texts: Record<string, string>): readonly string[] {
  const entries = Object.entries(texts).flatMap(([term, text]) => entry(term, text));
  return section(title, entries);
}
