/** A running `ip -json -force -batch -`: a change or a query takes 0.1 ms and no fork. */
import { Helper } from "../../linux/helper-process.ts";

/** The output of `ip` for one of its lines. */
export type BatchOutputLine =
  /** The answer to a query: queries are answered in the order in which they were asked. */
  | { readonly kind: "shown"; readonly json: string }
  /** `line` counts from 1 among all lines that this `ip` was given. */
  | { readonly kind: "failed"; readonly line: number; readonly reason: string };

/** Time that a new `ip` has for its first answer: on a busy host the next would be no quicker. */
export const START_MAX_MS = 10_000;
/** Some releases of `ip` (6.1) leak 4 KiB for each change, which is gigabytes in a few days. */
const LINES_MAX = 4096;
/** All addresses of the host are one line. */
const LINE_MAX_CHARACTERS = 16 * 1024 * 1024;
const FAILED = /^Command failed .*:(\d+)$/;

interface BatchOptions {
  /** Put in front of `ip`, such as `chrt -r 10`. */
  readonly prefix?: readonly string[];
  readonly isUrgent?: boolean;
  readonly onOutput: (line: BatchOutputLine) => void;
  readonly onEnd: (reason: string) => void;
}

/** One such process. Those who use it decide how long to wait, and what to repeat. */
export class IpBatch extends Helper {
  /** Number of lines that it was given. */
  lines = 0;
  /** True when it is time to replace it, and a new one is known to start. */
  isWorn = false;
  readonly #prefix: readonly string[];
  #triesAtLine = LINES_MAX;

  constructor({ prefix = [], onOutput, ...options }: BatchOptions) {
    // The shell merges stdout and stderr, so that they wake this process once, and then execs ip.
    const shell = ["/bin/sh", "-c", 'exec "$@" 2>&1', "sh", ...prefix];
    const reading = { onLine: readBatchOutput(onOutput), lineMax: LINE_MAX_CHARACTERS };
    super([...shell, "ip", "-json", "-force", "-batch", "-"], { ...options, ...reading });
    this.#prefix = prefix;
  }

  send(lines: readonly string[]): void {
    this.lines += lines.length;
    this.write(`${lines.join("\n")}\n`);
    if (this.lines >= this.#triesAtLine) this.#trySuccessor();
  }

  /** If an update has broken `ip`, this one is the last that can renew the addresses. */
  #trySuccessor(): void {
    this.#triesAtLine = this.lines + LINES_MAX;
    const trial = new IpBatch({
      prefix: this.#prefix,
      onOutput: ({ kind }) => {
        this.isWorn = kind === "shown";
        trial.kill();
      },
      onEnd: () => {}, // The self-test reports it.
    });
    setTimeout(() => trial.kill(), START_MAX_MS).unref();
    trial.send(["addr show dev lo"]);
  }
}

/**
 * Reads the lines of the merged stdout and stderr. The lag between the two streams differs between
 * releases, so an error belongs to the line whose number it names, wherever it appears. A message
 * without a failure, such as a warning that a list changed while it was read, is ignored.
 */
export function readBatchOutput(onOutput: BatchOptions["onOutput"]): (line: string) => void {
  let said = "";
  return (line) => {
    const number = FAILED.exec(line)?.[1];
    if (line.startsWith("[")) onOutput({ kind: "shown", json: line });
    else if (number === undefined) said = line.trim() || said;
    else {
      const reason = said || line;
      said = "";
      onOutput({ kind: "failed", line: Number(number), reason });
    }
  };
}
