/** Returns a function that takes a text in pieces and calls `use` for each non-empty line. */
export function splitLines(use: (line: string) => void): (piece: string) => void {
  let rest = "";
  return (piece) => {
    const lines = `${rest}${piece}`.split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) if (line !== "") use(line);
  };
}
