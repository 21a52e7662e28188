/** Shows a plan of `init` or `join`, asks, and carries it out. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterStatus } from "../../agent/core/model/index.ts";
import { readText } from "../../linux/host-checks/index.ts";
import type { Call } from "../commands/call.ts";
import { CtlError, failed, orError, refused } from "../ctl-error.ts";
import { renderStep } from "../doctor/doctor-finding.ts";
import { makeSharedFolder } from "../host/shared-folder.ts";
import type { Paths } from "../paths.ts";
import type { ShownLine } from "../render/shown-line.ts";
import type { Session, Terminal } from "../session.ts";
import { showProgress, withProgress } from "../terminal/progress.ts";
import { changeRecord, noteBegun, noteEnded, runStep, undoEntry } from "./change-record.ts";
import { explainFailing } from "./look-at-servers.ts";
import type { InitStep, Note, ServerState } from "./plan-steps.ts";

/** The width of a plan in a pipe or a log. */
const PIPE_COLUMNS = 100;
/** A long wait asks less often, because the status of a large site costs the agent time. */
const [POLL_MS, POLL_MAX_MS, POLL_SHARE] = [100, 1000, 0.03];
/** For a condition that asks no other process. */
export const GLANCE_MS = 10;
/** Longest wait for a server that was reloaded, and for what the cluster does by itself. */
const RELOAD_MAX_MS = 20_000;
export const WAIT_MAX_MS = 120_000;

export interface Plan {
  readonly title: string;
  readonly steps: readonly InitStep[];
  /** What is left to the operator. */
  readonly notes: readonly Note[];
  /** Comments that follow the commands of `--print-commands`. */
  readonly sequel: readonly string[];
}

/** Shows the plan, and returns whether to go on. `isAgreed`: there is no need to ask. */
export async function offerPlan(call: Call, plan: Plan, isAgreed: boolean): Promise<boolean> {
  const { terminal } = call;
  const { title, steps, notes, sequel } = plan;
  if (call.has("printCommands")) {
    const commands = steps.flatMap(({ text, run }) => [
      ...(text === "" ? [] : [`# ${text}`]),
      ...run.map(renderStep),
    ]);
    const left = notes.flatMap(({ text, command }) => [text, ...indent(command)]);
    const comments = [...left, ...sequel].map((line) => `# ${line}`);
    terminal.data([`# ${title}`, ...commands, ...comments].join("\n"));
    return false;
  }
  const lines = steps.flatMap(({ text }) => (text === "" ? [] : [{ text: `  ${text}` }]));
  const head = { text: lines.length === 0 ? "Nothing to change here." : `${title}:` };
  showLines(terminal, [head, ...lines]);
  showNotes(call, notes);
  if (call.has("plan")) return false;
  showProgress("Setting up this host");
  if (isAgreed || lines.length === 0 || (await terminal.ask?.("Continue? [y/N] "))) return true;
  throw refused(
    `nothing was changed${terminal.ask ? "" : "; to continue without a prompt, add --yes"}`,
  );
}

export function showNotes({ terminal }: Session, notes: readonly Note[]): void {
  for (const { text, command } of notes) {
    const advice = indent(command).map((line) => ({ text: line, isWhole: true }));
    showLines(terminal, [{ text: `Note: ${text}${command && ":"}` }, ...advice]);
  }
}

function indent(command: string): readonly string[] {
  return command === "" ? [] : command.split("\n").map((line) => `  ${line}`);
}

function showLines(terminal: Terminal, lines: readonly ShownLine[]): void {
  const inPipe = ({ text, isWhole }: ShownLine) => (isWhole ? text : forPipe(terminal, text));
  if (terminal.page === undefined) terminal.out(lines.map(inPipe).join("\n"));
  else terminal.page(lines);
}

/** A long text as a pipe gets it from `init` and `join`. A screen wraps it by itself. */
export function forPipe(terminal: Terminal, text: string): string {
  return terminal.page === undefined ? wrap(text).join("\n") : text;
}

function wrap(text: string): readonly string[] {
  const at = text.lastIndexOf(" ", PIPE_COLUMNS);
  if (text.length <= PIPE_COLUMNS || at <= 4) return [text];
  return [text.slice(0, at), ...wrap(`    ${text.slice(at + 1)}`)];
}

/** Runs the steps in order. One that fails is undone, and ends the run. */
export async function carryOut(session: Session, steps: readonly InitStep[]): Promise<void> {
  for (const step of steps) {
    const { key } = step;
    if (key !== undefined) noteBegun(session.paths, { ...step, key });
    const work = () => perform(session, step);
    const title = step.text.replace(/^./, (first) => first.toUpperCase());
    const error = await orError(title === "" ? work() : withProgress(title, work));
    if (error instanceof CtlError) {
      if (key !== undefined) await undoEntry(session, key);
      throw failed(`${error.message} (repeat the command to resume)`);
    }
    if (key !== undefined) noteEnded(session.paths, key);
  }
}

async function perform(session: Session, { run, awaits }: InitStep): Promise<void> {
  const work = async (): Promise<void> => {
    for (const one of run) await runStep(one, session);
  };
  if (awaits === "agent") {
    // The start of a node that is alone ends only after a wait for its peer.
    const ending = new AbortController();
    const answered = untilStatus(session, ({ isStarting }) => !isStarting, ending.signal);
    await Promise.race([work(), answered]).finally(() => ending.abort());
    return;
  }
  await work();
  if (awaits === undefined) return;
  let problem = "";
  const serves = async (): Promise<boolean> => {
    problem = await explainFailing(awaits, session.paths);
    return problem === "";
  };
  if (!(await until(serves, RELOAD_MAX_MS))) throw failed(problem);
}

/** False if the condition has not held within the time. `pollMs`: the shortest pause. */
export async function until(
  holds: () => boolean | Promise<boolean>,
  limitMs: number,
  pollMs = POLL_MS,
) {
  const beganAtMs = performance.now();
  while (!(await holds())) {
    const waitedMs = performance.now() - beganAtMs;
    if (waitedMs > limitMs) return false;
    await sleep(Math.min(POLL_MAX_MS, Math.max(pollMs, waitedMs * POLL_SHARE)));
  }
  return true;
}

/** The first status that meets the condition; null once `signal` aborts. Waits for an agent. */
export async function untilStatus(
  session: Pick<Session, "withAgent">,
  holds: (status: ClusterStatus) => boolean | Promise<boolean>,
  signal = AbortSignal.timeout(WAIT_MAX_MS),
): Promise<ClusterStatus | null> {
  while (!signal.aborted) {
    const status = await orError(session.withAgent((agent) => agent.getStatus()));
    if (!(status instanceof CtlError) && (await holds(status))) return status;
    await sleep(POLL_MS);
  }
  return null;
}

export function isAlone({ nodes }: ClusterStatus): boolean {
  return nodes.some(({ isOnline }) => !isOnline);
}

export function isQuiet({ pending, operations }: ClusterStatus): boolean {
  return pending.length === 0 && operations.every(({ outcome }) => outcome !== "pending");
}

/** Notes the servers that run before the cluster does: `cluster destroy` leaves them running. */
export function noteRunning(paths: Paths, servers: readonly ServerState[]): void {
  const found = servers.map(({ server, pid, unit }) => [server.id, pid === 0 ? STOPPED : unit]);
  changeRecord(paths, ({ running }) => ({ running: { ...Object.fromEntries(found), ...running } }));
}

/** In the place of a unit in the record: the server did not run. */
export const STOPPED = "-";

/** The process that has claimed a job on this host; null: none. */
export function findClaim(paths: Paths, job: string): number | null {
  const [pid = "", started] = readText(join(paths.run, `${job}.pid`)).split(" ");
  return started !== undefined && started === startOf(pid) ? Number(pid) : null;
}

/** Does the work unless another process does it. */
export async function withClaim(paths: Paths, job: string, work: () => Promise<void>) {
  const other = findClaim(paths, job);
  if (other !== null)
    throw refused(`another lbctl init or join (process ${other}) is at work here`);
  const path = join(paths.run, `${job}.pid`);
  makeSharedFolder(paths.run);
  writeFileSync(path, `${process.pid} ${startOf(String(process.pid))}`);
  await work().finally(() => rmSync(path, { force: true }));
}

/** The start time of a live process, which tells it from a later one with the same id. */
function startOf(pid: string): string | undefined {
  const fields = readText(`/proc/${pid}/stat`)
    .replace(/^.*\) /s, "")
    .split(" ");
  return fields[0] === "Z" ? undefined : fields[19];
}
