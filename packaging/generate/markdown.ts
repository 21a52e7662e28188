/** Parts of the generated pages. */

/** A page of lines that ends in one line feed. */
export function page(lines: readonly string[]): string {
  return `${lines.join("\n").trimEnd()}\n`;
}

/** The lines of a table, followed by an empty line. */
export function table(
  head: readonly string[],
  rows: readonly (readonly string[])[],
): readonly string[] {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
  return [line(head), `|${"---|".repeat(head.length)}`, ...rows.map(line), ""];
}

/** Names, each set as code. */
export function codeList(names: readonly string[]): string {
  return names.map((name) => `\`${name}\``).join(", ");
}

/** A table of names and their meanings. Names with the same meaning share a row. */
export function meaningsTable(
  noun: string,
  entries: readonly (readonly [string, string])[],
): readonly string[] {
  const rows = [...new Set(entries.map(([, meaning]) => meaning))].map((meaning) => [
    codeList(entries.filter((entry) => entry[1] === meaning).map(([name]) => name)),
    meaning,
  ]);
  return table([noun, "meaning"], rows);
}
