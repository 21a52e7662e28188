/** Building blocks that all listings share. A section is a list of lines, title first. */

/** A section with this title; empty when there are no lines. */
export function titled(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [title, ...lines];
}

export function bullet(text: string): string {
  return `  * ${text}`;
}

/** Joins sections with an empty line between them, leaving empty ones out. */
export function joinSections(sections: readonly (readonly string[])[]): string {
  return sections
    .filter((section) => section.length > 0)
    .map((section) => section.join("\n"))
    .join("\n\n");
}

/** ` (blocked, disabled)`; "" for no words. */
export function inParentheses(words: readonly string[]): string {
  return words.length === 0 ? "" : ` (${words.join(", ")})`;
}

/** `1 node`, `2 nodes`. */
export function counted(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}
