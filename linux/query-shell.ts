/**
 * Running shells that start the programs of routine checks. A fork of the agent stops its event
 * loop and costs several times as much as such a program, because it copies the page tables and
 * causes page faults afterwards: docs/develop/processes.md#keeping-an-idle-host-quiet.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { Socket } from "node:net";
import { shellWord } from "../base/index.ts";
import type { CommandResult } from "./command-result.ts";

/** More queries than these rarely overlap. Further ones are started by the caller. */
const SHELLS_MAX = 3;
/** From here on a status may be the shell's own: the program is missing, or was killed. */
const STATUS_OF_SHELL = 126;
const STATUS_CHARACTERS = 3;

/** A program that changes nothing and leaves no process behind, so it may run twice. */
export interface Query {
  readonly words: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly input: string;
  readonly timeoutMs: number;
  readonly outputBytesMax: number;
  readonly signal: AbortSignal | undefined;
}

const idle = new Set<QueryShell>();
let busyCount = 0;

/** Null: no shell has a sure result, and the caller has to start the program itself. */
export async function runInShell(query: Query): Promise<CommandResult | null> {
  if (busyCount >= SHELLS_MAX) return null;
  const [waiting] = idle;
  const shell = waiting ?? QueryShell.start();
  if (shell === null) return null;
  idle.delete(shell);
  busyCount += 1;
  const result = await shell.run(query);
  busyCount -= 1;
  if (!shell.hasEnded) idle.add(shell);
  return result;
}

/** One shell. It runs one program at a time, and ends when its input closes. */
class QueryShell {
  hasEnded = false;
  readonly #child: ChildProcess;
  /** Follows the output of each program on both streams, with the exit status. */
  readonly #mark = randomUUID();
  #running: {
    readonly outputs: readonly [Output, Output];
    readonly settle: (result: CommandResult | null) => void;
  } | null = null;

  static start(): QueryShell | null {
    try {
      // Programs complain on the fourth stream, so that the third has the shell's own complaints.
      const stdio = ["pipe", "pipe", "pipe", "pipe"] as const;
      const child = spawn("/bin/sh", ["-s"], { detached: true, stdio: [...stdio], env: {} });
      child.on("error", () => {});
      return child.pid === undefined ? null : new QueryShell(child);
    } catch {
      return null;
    }
  }

  private constructor(child: ChildProcess) {
    this.#child = child;
    const [, stdout, complaints, stderr] = child.stdio;
    child.on("exit", () => this.#end(null)).unref();
    for (const stream of child.stdio) {
      if (stream instanceof Socket) stream.on("error", () => this.#end(null)).unref();
    }
    // bash would try a failed fork again for 15 s.
    complaints?.on("data", () => this.#end(null));
    stdout?.on("data", (bytes: Buffer) => this.#take(0, bytes));
    stderr?.on("data", (bytes: Buffer) => this.#take(1, bytes));
  }

  run(query: Query): Promise<CommandResult | null> {
    const { timeoutMs, outputBytesMax, signal } = query;
    const [stdout, stderr] = [new Output(outputBytesMax), new Output(outputBytesMax)];
    const kill = (): void =>
      this.#end({ kind: "timedOut", stdout: stdout.text(), stderr: stderr.text() });
    const timer = setTimeout(kill, timeoutMs);
    signal?.addEventListener("abort", kill);
    return new Promise((resolve) => {
      const settle = (result: CommandResult | null): void => {
        this.#running = null;
        clearTimeout(timer);
        signal?.removeEventListener("abort", kill);
        resolve(result);
      };
      this.#running = { outputs: [stdout, stderr], settle };
      this.#child.stdin?.write(renderScript(query, this.#mark));
    });
  }

  #take(stream: 0 | 1, bytes: Buffer): void {
    if (this.#running === null) return;
    const { outputs, settle } = this.#running;
    outputs[stream].add(bytes, this.#mark);
    const [stdout, stderr] = outputs;
    const { status } = stdout;
    if (status === null || stderr.status === null) return;
    if (status >= STATUS_OF_SHELL) settle(null);
    else settle({ kind: "exited", status, stdout: stdout.text(), stderr: stderr.text() });
  }

  /** Kills the shell together with its program. */
  #end(result: CommandResult | null): void {
    this.#running?.settle(result);
    if (this.hasEnded) return;
    this.hasEnded = true;
    idle.delete(this);
    for (const stream of this.#child.stdio) stream?.destroy();
    try {
      process.kill(-Number(this.#child.pid), "SIGKILL");
    } catch {
      // All of them have ended already.
    }
  }
}

/** What a program writes to one stream. Bytes beyond the limit are dropped. */
class Output {
  /** Null until the mark has come. */
  status: number | null = null;
  readonly #bytesMax: number;
  #head = "";
  #tail = "";
  #length = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  add(bytes: Buffer, mark: string): void {
    const part = bytes.toString("latin1");
    const endLength = mark.length + STATUS_CHARACTERS;
    if (this.#head.length < this.#bytesMax) this.#head += part;
    this.#tail = (this.#tail + part).slice(-endLength);
    this.#length += part.length;
    if (this.#tail.length < endLength || !this.#tail.startsWith(mark)) return;
    this.status = Number(this.#tail.slice(mark.length));
    this.#length -= endLength;
  }

  text(): string {
    const kept = this.#head.slice(0, Math.min(this.#length, this.#bytesMax));
    return Buffer.from(kept, "latin1").toString("utf8");
  }
}

/** The subshell keeps variables and the paths of programs out of the shell that stays. */
function renderScript({ words, environment, input }: Query, mark: string): string {
  const variables = Object.entries(environment).map(([name, value]) =>
    shellWord(`${name}=${value}`),
  );
  const command = words.map(shellWord).join(" ");
  const program = `(export ${variables.join(" ")}; exec ${command} 2>&3 3>&-)`;
  const fed = input === "" ? `${program} </dev/null` : `printf %s ${shellWord(input)} | ${program}`;
  const printEnd = `printf '${mark}%0${STATUS_CHARACTERS}d'`;
  return `${fed}; ${printEnd} $?; ${printEnd} 0 >&3\n`;
}
