/** Starts and ends lb-agent on this host: by systemd where it runs, else as a detached process. */

import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  readSync,
  realpathSync,
  statSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseWitnessTrial, type WitnessTrial } from "../../agent/wire/index.ts";
import { v8Settings } from "../../base/index.ts";
import { probeSocket } from "../../proto/sockets.ts";
import { CtlError, EXIT, failed, orError, systemCode, unreachable } from "../ctl-error.ts";
import type { Paths } from "../paths.ts";
import { withProgress } from "../terminal/progress.ts";
import { startNode } from "./own-process.ts";
import { runHost, runHostMeanwhile } from "./run-host.ts";
import { makeSharedFolder } from "./shared-folder.ts";

const UNIT = "lb-agent.service";
/** A slow host needs its time; an agent that has ended is noticed at once. */
const START_LIMIT_MS = 120_000;
const POLL_MS = 20;
const LOG_TAIL_BYTES = 8192;

export function hasUnit(): boolean {
  return hasSystemd() && runHost("systemctl", ["cat", UNIT]).isDone;
}

export function hasSystemd(): boolean {
  return existsSync("/run/systemd/system");
}

/**
 * Runs `systemctl VERB lb-agent`; throws with its last line when it fails. The call must not block,
 * because an exiting agent waits for its clients, this process included, to hang up.
 */
export async function systemctl(verb: string): Promise<void> {
  const { isDone, said } = await runHostMeanwhile("systemctl", [verb, UNIT]);
  if (!isDone) throw failed(`systemctl ${verb} ${UNIT}: ${said}`);
}

/** True when systemd has the agent running, or is about to start it again after its end. */
export function isUnitActive(): boolean {
  if (!hasSystemd()) return false;
  const { said } = runHost("systemctl", ["is-active", UNIT]);
  return ["active", "activating", "deactivating", "reloading"].includes(said);
}

/** As in lb-agent.service. */
const MEMORY_SETTINGS = {
  NODE_OPTIONS: v8Settings(process.versions.v8).agentEnvironment.join(" "),
  MALLOC_ARENA_MAX: "1",
  MALLOC_MMAP_THRESHOLD_: "131072",
};

/** Asks a running agent whether it has finished starting. */
type AskIsUp = () => Promise<boolean>;

/**
 * Starts the agent and waits until it is up: it answers, and has bound its ports. Throws with the
 * agent's messages if it exits before that.
 */
export async function startAgent(paths: Paths, isUp: AskIsUp): Promise<void> {
  if (hasUnit()) return startUnit(paths, isUp);
  const program = findProgram();
  makeSharedFolder(paths.run);
  mkdirSync(paths.log, { recursive: true, mode: 0o750 });
  const from = sizeOf(paths.agentLog);
  const log = openSync(paths.agentLog, "a", 0o640);
  let ended: number | null = null;
  const child = startNode([program], {
    stdio: ["ignore", log, log],
    cwd: "/",
    env: { ...MEMORY_SETTINGS, ...process.env },
  });
  closeSync(log);
  child.once("exit", (status) => {
    ended = status ?? EXIT.failed;
  });
  const findFailure = () => (ended === null ? null : startFailure(ended, paths, from));
  await waitUntilUp({ paths, isUp, findFailure });
}

/** Throws with the agent's messages if the unit's first start fails; systemd may keep trying. */
async function startUnit(paths: Paths, isUp: AskIsUp): Promise<void> {
  // Too many earlier failures must not prevent a start that a person asks for.
  runHost("systemctl", ["reset-failed", UNIT]);
  const since = `@${Math.floor(Date.now() / 1000)}`;
  const { isDone, said } = await runHostMeanwhile("systemctl", ["start", UNIT]);
  if (!isDone) throw unitFailure(since, `systemctl start ${UNIT}: ${said}`);
  const findFailure = () =>
    unitProperty("NRestarts") === "0" && unitProperty("ActiveState") === "active"
      ? null
      : unitFailure(since, `${UNIT} ended right after its start`);
  await waitUntilUp({ paths, isUp, findFailure });
}

function unitFailure(since: string, otherwise: string): CtlError {
  const isRefused = unitProperty("ExecMainStatus") === String(EXIT.refused);
  const words = ["--unit", UNIT, "--since", since, "--output=cat", "--no-pager", "--quiet"];
  const lines = ownLines(runHost("journalctl", words).stdout);
  if (lines.length === 0) return failed(otherwise);
  return new CtlError(isRefused ? EXIT.refused : EXIT.unreachable, ...lines);
}

function unitProperty(name: string): string {
  return runHost("systemctl", ["show", `--property=${name}`, "--value", UNIT]).said;
}

/** The agent's own messages from one or more starts, without repeats. */
function ownLines(text: string): readonly string[] {
  const own = text.split("\n").filter((line) => line.startsWith("lb-agent: "));
  return [...new Set(own.map((line) => line.replace(/^lb-agent: /, "").trim()))];
}

/** The id of the agent's process; null if there is no pid file or the process is gone. */
export function readAgentPid({ pidFile }: Paths): number | null {
  if (!existsSync(pidFile)) return null;
  const pid = Number(readFileSync(pidFile, "utf8").trim());
  return Number.isInteger(pid) && pid > 1 && isAlive(pid) ? pid : null;
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return systemCode(error) === "EPERM";
  }
}

/** Waits until a process has ended. Throws after the limit. */
export async function waitForEnd(pid: number, limitMs: number): Promise<void> {
  const end = Date.now() + limitMs;
  while (isAlive(pid)) {
    if (Date.now() > end) throw failed(`lb-agent (process ${pid}) is still running`);
    await sleep(POLL_MS);
  }
}

interface StartWatch {
  readonly paths: Pick<Paths, "socket" | "agentLog">;
  readonly isUp: AskIsUp;
  /** Reason why the start has failed; null: it has not. */
  readonly findFailure: () => CtlError | null;
  readonly limitMs?: number;
}

/** An agent may answer and then find that a port is taken: it is up when it says so itself. */
export async function waitUntilUp(watch: StartWatch): Promise<void> {
  const { paths, isUp, findFailure, limitMs = START_LIMIT_MS } = watch;
  const end = Date.now() + limitMs;
  for (;;) {
    // Failure is checked last: an agent that has just ended must not count as up.
    const isThere = (await probeSocket(paths.socket)) === "answers" && (await isUp());
    const failure = findFailure();
    if (failure !== null) throw failure;
    if (isThere) return;
    if (Date.now() > end) {
      throw unreachable(
        `lb-agent has started but is not ready after ${limitMs / 1000} s; see ${paths.agentLog}`,
      );
    }
    await sleep(POLL_MS);
  }
}

/** Reason why an agent has ended: its own messages, or else the error that Node.js printed. */
export function lastWords(text: string): readonly string[] {
  const lines = text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "");
  const own = lines.filter((line) => line.startsWith("lb-agent: "));
  if (own.length > 0) return own.map((line) => line.replace(/^lb-agent: /, ""));
  const error = lines.findLast((line) => /^\w*Error(?: \[\w+\])?: /.test(line));
  return error === undefined ? lines.slice(-1) : [error];
}

/** The agent's last words as an error; refused files have their own exit code. */
function startFailure(status: number, { agentLog }: Paths, from: number): CtlError {
  const shown = lastWords(readFrom(agentLog, from));
  // Whatever the cause, there is no agent now.
  const exitCode = status === EXIT.refused ? EXIT.refused : EXIT.unreachable;
  if (shown.length > 0) return new CtlError(exitCode, ...shown);
  return new CtlError(exitCode, `lb-agent ended with status ${status}; see ${agentLog}`);
}

function readFrom(path: string, from: number): string {
  const size = sizeOf(path);
  const start = Math.max(from, size - LOG_TAIL_BYTES);
  if (size <= start) return "";
  const buffer = Buffer.alloc(size - start);
  const file = openSync(path, "r");
  readSync(file, buffer, 0, buffer.length, start);
  closeSync(file);
  return buffer.toString();
}

/** Tests from this host the witness of this cluster.yaml. */
export async function tryWitness(input: string): Promise<WitnessTrial> {
  const { execa } = await import("execa");
  const options = { input, reject: false, timeout: START_LIMIT_MS };
  const ask = async () => execa(process.execPath, [findProgram(), "try-witness"], options);
  const ended = await orError(withProgress("Testing the witness", ask));
  if (ended instanceof CtlError) return parseWitnessTrial(undefined, ended.message);
  return parseWitnessTrial(ended.exitCode, ended.stderr);
}

/** The problem that a test of a new witness has found. */
export function renderWitnessTrial({ outcome, text }: WitnessTrial): string {
  if (outcome === "separate") return text;
  const what = outcome === "works" ? "a member of the witness" : "the witness";
  return `${what} does not answer this host: ${text}`;
}

/** The built agent lies beside the built lbctl; in a checkout it is in dist/. */
function findProgram(): string {
  const folder = dirname(realpathSync(process.argv[1] ?? "/"));
  const candidates = [join(folder, "lb-agent.cjs"), join(folder, "../dist/lb-agent.cjs")];
  const found = candidates.find((path) => existsSync(path));
  if (found === undefined) throw failed(`no lb-agent.cjs in ${folder}; build it: npm run build`);
  return found;
}

function sizeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}
