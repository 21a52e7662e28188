import { type ChildProcess, spawn } from "node:child_process";

/** The output of `ip -json -force -batch -` for one of its lines. */
export type BatchOutputLine =
  /** The answer to a question: questions are answered in the order in which they were asked. */
  | { readonly kind: "shown"; readonly json: string }
  /** `line` counts from 1 among all lines that this `ip` was given. */
  | { readonly kind: "failed"; readonly line: number; readonly reason: string };

const FAILED = /^Command failed .*:(\d+)$/;

/**
 * Lines after which a child is replaced: some releases of `ip` (6.1) leak 4 KiB for each change,
 * which would be gigabytes in a few days.
 */
export const LINES_OF_CHILD_MAX = 4096;

/**
 * Reads the merged stdout and stderr of one `ip -json -force -batch -`. The lag between the two
 * streams differs between releases, so an error belongs to the line whose number it names, wherever
 * it appears. A message without a failure, such as a warning that a list changed while it was read,
 * is ignored.
 */
export class BatchOutput {
  readonly #lengthMax: number;
  #parts: string[] = [];
  #length = 0;
  #said = "";

  /** `lengthMax` bounds one line, in characters. */
  constructor(lengthMax: number) {
    this.#lengthMax = lengthMax;
  }

  /** Returns the answers and errors that this text completes; null: a line is too long. */
  read(text: string): readonly BatchOutputLine[] | null {
    this.#parts.push(text);
    this.#length += text.length;
    if (!text.includes("\n")) return this.#length > this.#lengthMax ? null : [];
    const lines = this.#parts.join("").split("\n");
    const rest = lines.pop() ?? "";
    this.#parts = [rest];
    this.#length = rest.length;
    return lines.flatMap((line) => this.#readLine(line));
  }

  #readLine(line: string): readonly BatchOutputLine[] {
    if (line.startsWith("[")) return [{ kind: "shown", json: line }];
    const number = FAILED.exec(line)?.[1];
    if (number === undefined) {
      if (line.trim() !== "") this.#said = line.trim();
      return [];
    }
    const reason = this.#said || line;
    this.#said = "";
    return [{ kind: "failed", line: Number(number), reason }];
  }
}

/**
 * Starts an `ip -json -force -batch -` behind `prefix`, such as `chrt -r 10`. `onOutput` gets what
 * `BatchOutput.read` makes of each text.
 */
export function spawnIpBatch(
  prefix: readonly string[],
  lengthMax: number,
  onOutput: (lines: readonly BatchOutputLine[] | null) => void,
): ChildProcess {
  // The shell merges stdout and stderr, so that they wake this process once, and then execs ip.
  const words = ["-c", 'exec "$@" 2>&1', "sh", ...prefix, "ip", "-json", "-force", "-batch", "-"];
  const child = spawn("/bin/sh", words, { stdio: ["pipe", "pipe", "ignore"] });
  const output = new BatchOutput(lengthMax);
  child.stdout.setEncoding("utf8").on("data", (text: string) => onOutput(output.read(text)));
  return child;
}
