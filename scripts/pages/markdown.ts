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

/** A table of names and their meanings. Each name has its own row: programs look for it there. */
export function meaningsTable(
  noun: string,
  entries: readonly (readonly [string, string])[],
): readonly string[] {
  const rows = entries.map(([name, meaning]) => [`\`${name}\``, meaning]);
  return table([noun, "meaning"], rows);
}
