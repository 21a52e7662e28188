/**
 * Keeps the results of this host's self-test current. The test runs at the start, when other
 * mechanisms are needed, when one of their programs has changed, and with a backoff while it fails.
 */
import { stat } from "node:fs/promises";
import { MECHANISMS, type Mechanism, type MechanismResult } from "../../../base/index.ts";
import { runCommand } from "../../../linux/child-process.ts";
import { findProgram } from "../../../linux/find-program.ts";

/** With two runs that time out, a program that begins to hang is still reported within a minute. */
const CHECK_EVERY_MS = 20_000;
const START_MAX_MS = 3000;
const RETRY_MAX_MS = 600_000;
/** The finding outlasts a passing fault by about a fifth of its length. */
const BACKOFF = 1.2;
/** Programs with libraries of their own: an update can break them without touching their file. */
const WITH_LIBRARIES: readonly string[] = ["ip", "nft", "arping", "ndptool"];
/** Prints the exit status of each. A shell forks more cheaply than the agent. */
const START_EACH = 'for program; do "$program" -V >/dev/null 2>&1; echo $?; done';

interface TesterPorts {
  readonly needed: () => readonly Mechanism[];
  readonly run: (mechanisms: readonly Mechanism[]) => Promise<readonly MechanismResult[]>;
  readonly onResults: (results: readonly MechanismResult[]) => void;
  /** A text that changes when a program does. */
  readonly stampOf?: (programs: readonly string[]) => Promise<string>;
  readonly nowMs?: () => number;
}

/** The self-test of one agent. */
export class SelfTester {
  readonly #ports: Required<TesterPorts>;
  #work: Promise<void> = Promise.resolve();
  #waiting = 0;
  #needed = "";
  #stamp = "";
  #checkAtMs = 0;
  /** Null while everything works. */
  #retry: { readonly atMs: number; readonly gapMs: number } | null = null;

  constructor(ports: TesterPorts) {
    this.#ports = { stampOf, nowMs: () => performance.now(), ...ports };
  }

  /** Call it regularly while the node is not busy. `isAsked`: somebody waits for fresh results. */
  refresh(isAsked: boolean): Promise<void> {
    const needed = this.#ports.needed();
    const isDue = needed.join() !== this.#needed || this.#ports.nowMs() >= this.#checkAtMs;
    if (!isAsked && (!isDue || this.#waiting > 0)) return this.#work;
    // The run that is under way counts as the retry.
    const retriesNow = isAsked && this.#waiting === 0;
    this.#waiting += 1;
    this.#work = this.#work.then(async () => {
      await this.#check(needed, retriesNow);
      this.#waiting -= 1;
    });
    return this.#work;
  }

  async #check(needed: readonly Mechanism[], retriesNow: boolean): Promise<void> {
    const { nowMs, run, onResults } = this.#ports;
    [this.#needed, this.#checkAtMs] = [needed.join(), nowMs() + CHECK_EVERY_MS];
    const programs = [...new Set(needed.map((one) => MECHANISMS[one].program))];
    const stamp = this.#needed + (await this.#ports.stampOf(programs));
    const retry = stamp === this.#stamp ? this.#retry : { atMs: 0, gapMs: 0 };
    if (retry === null || (nowMs() < retry.atMs && !retriesNow)) return;
    this.#stamp = stamp;
    const first = needed.length === 0 ? [] : await run(needed);
    // A pause of the whole host looks like a failure, so each one has to happen twice.
    const results = first.every(works) ? first : await run(needed);
    const gapMs = Math.min(RETRY_MAX_MS, Math.max(CHECK_EVERY_MS, BACKOFF * retry.gapMs));
    this.#retry = results.every(works) ? null : { atMs: nowMs() + gapMs, gapMs };
    onResults(results);
  }
}

function works({ outcome }: MechanismResult): boolean {
  return outcome === "works";
}

async function stampOf(programs: readonly string[]): Promise<string> {
  const files = await Promise.all(
    programs.map((one) => stat(findProgram(one) ?? "").catch(() => null)),
  );
  const stamp = files.map((file) => (file === null ? "missing" : `${file.ino} ${file.ctimeMs}`));
  const tried = programs.filter((one) => WITH_LIBRARIES.includes(one));
  if (tried.length === 0) return stamp.join();
  const started = await runCommand("sh", ["-c", START_EACH, "sh", ...tried], {
    timeoutMs: START_MAX_MS,
    isQuery: true,
  });
  return [...stamp, started.kind === "exited" ? started.stdout : started.kind].join();
}
