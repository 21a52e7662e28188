import { createInterface } from "node:readline";

/** Asks on standard error and reads one line: true for `y` or `yes`. Closing the input means no. */
export function askPerson(
  question: string,
  input: NodeJS.ReadableStream,
  output: NodeJS.WritableStream,
): Promise<boolean> {
  const lines = createInterface({ input, output, terminal: false });
  return new Promise((resolve) => {
    lines.once("line", (line) => {
      resolve(/^\s*y(?:es)?\s*$/i.test(line));
      lines.close();
    });
    // After a line was read, this has no effect.
    lines.once("close", () => resolve(false));
    output.write(question);
  });
}
