import { existsSync } from "node:fs";
import { readText } from "../../linux/host-checks/index.ts";
import { type Answer, askSocket, failureOf } from "../../linux/web-checks/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import {
  describeHaproxy,
  explainOutput,
  findMaster,
  type HaproxyServer,
  masterSocket,
} from "./server.ts";
import { readHaproxySettings } from "./settings.ts";

const ANSWER_TIMEOUT_MAX_MS = 5000;
/**
 * After loading its configuration a master re-executes itself, and refuses connections meanwhile.
 */
const REFUSES_MAX_MS = 1000;
const ASK_AGAIN_MS = 5;
/** Commands in one line, which has to fit a buffer of the server. */
const COMMANDS_AT_ONCE = 20;

export interface ProcessList {
  readonly workers: readonly number[];

  readonly failedReloads: number;
}

/** Asks the running worker by whatever socket there is; null when there is none. */
export async function askWorker(
  server: HaproxyServer,
  ...commands: readonly string[]
): Promise<Answer | null> {
  const command = commands.join(";");
  const { statsSocket } = server.settings;
  if (statsSocket !== null) return ask(server, statsSocket, command);
  const socket = masterSocket(server);
  if (socket !== null) return askThroughMaster(server, socket, commands);
  const [first] = server.config.statsSockets;
  return first === undefined ? null : ask(server, first, command);
}

/**
 * The same for a command that needs level admin. Monitors keep to the usual socket, because one
 * that was just added to the files does not exist before the next reload.
 */
export async function askAsAdmin(server: HaproxyServer, command: string): Promise<Answer | null> {
  const usual = await askWorker(server, command);
  if (!isDenied(usual)) return usual;
  const master = masterSocket(server);
  if (master !== null) return askThroughMaster(server, master, [command]);
  const admin = server.config.adminSockets.find((path) => existsSync(path));
  return admin === undefined ? usual : ask(server, admin, command);
}

/** Gives a command to the workers that still finish connections from before a reload. */
export async function tellFormerWorkers(server: HaproxyServer, command: string): Promise<void> {
  const socket = masterSocket(server);
  const answer = socket === null ? null : await ask(server, socket, "show proc");
  if (socket === null || answer?.kind !== "answered") return;
  const [, former = ""] = answer.text.split("# old workers");
  const pids = [...former.matchAll(/^([0-9]+)\s+worker\s/gm)].map(([, pid]) => pid);
  // One that has ended meanwhile needs no order, and the kernel shows what the others still have.
  await Promise.all(pids.map((pid) => ask(server, socket, `@!${pid} ${command}`)));
}

/** Asks the worker several questions. Gives the lines of each answer, or null for a missing one. */
export async function askEach(
  server: HaproxyServer,
  commands: readonly string[],
): Promise<readonly (readonly string[] | null)[]> {
  const answers: (readonly string[] | null)[] = [];
  for (let at = 0; at < commands.length; at += COMMANDS_AT_ONCE) {
    const some = commands.slice(at, at + COMMANDS_AT_ONCE);
    const answer = await askWorker(server, ...some);
    if (answer?.kind !== "answered") return commands.map(() => null);
    const parts = splitAnswers(answer.text);
    if (parts.length === some.length) answers.push(...parts);
    else if (some.length === 1) answers.push(null);
    // The text was cut, or an error message has empty lines of its own.
    else for (const one of some) answers.push(...(await askEach(server, [one])));
  }
  return answers;
}

/** Each answer ends with an empty line. An unfinished one is left out. */
function splitAnswers(text: string): string[][] {
  const parts: string[][] = [[]];
  for (const line of text.split("\n").slice(0, -1)) {
    if (line === "") parts.push([]);
    else parts.at(-1)?.push(line);
  }
  return parts.slice(0, -1);
}

function isDenied(answer: Answer | null): boolean {
  return answer?.kind === "answered" && answer.text.startsWith("Permission denied");
}

/** True if the running server would refuse to set a backend's state. Changes nothing. */
export async function refusesOrders(server: HaproxyServer): Promise<boolean> {
  if (findMaster(server.settings) === null) return false;
  // HAProxy checks the level before it misses the arguments.
  const answer = await askAsAdmin(server, "set server");
  return answer === null || isDenied(answer);
}

async function askThroughMaster(
  server: HaproxyServer,
  socket: string,
  commands: readonly string[],
): Promise<Answer> {
  const answer = await ask(server, socket, "show proc");
  if (answer.kind === "failed") return answer;
  const worker = parseProcesses(answer.text).workers.at(-1);
  if (worker === undefined) return failureOf(new Error("the master names no worker"), true);
  return ask(server, socket, commands.map((command) => `@!${worker} ${command}`).join(";"));
}

/** The master's list of processes; null when it has no socket or gives no answer. */
export async function listProcesses(server: HaproxyServer): Promise<ProcessList | null> {
  const socket = masterSocket(server);
  if (socket === null) return null;
  const answer = await ask(server, socket, "show proc");
  return answer.kind === "answered" ? parseProcesses(answer.text) : null;
}

/** What the master said when it last read its files; "": nothing, as before HAProxy 2.7. */
export async function readAlerts(server: HaproxyServer): Promise<string> {
  const socket = masterSocket(server);
  const answer = socket === null ? null : await ask(server, socket, "show startup-logs");
  if (answer?.kind !== "answered" || !answer.text.includes("[ALERT]")) return "";
  return explainOutput({ kind: "exited", status: 1, stdout: answer.text, stderr: "" });
}

export function parseProcesses(text: string): ProcessList {
  const workers: number[] = [];
  let isCurrent = false;
  for (const line of text.split("\n")) {
    // Old workers follow under a heading of their own.
    if (line.startsWith("#")) isCurrent = line.startsWith("# workers");
    const pid = /^([0-9]+)\s+worker\s/.exec(line)?.[1];
    if (isCurrent && pid !== undefined) workers.push(Number(pid));
  }
  const failedReloads = Number(/\[failed: ([0-9]+)\]/.exec(text)?.[1] ?? 0);
  return { workers, failedReloads };
}

/** Progress of a worker in learning from its peers; see README.md. */
export type PeersState = "none" | "learning" | "learnt";

/**
 * Parses what `show peers` prints. The two lowest flags of a section say that it has finished
 * learning from the previous process and from other nodes.
 */
export function parsePeers(text: string): PeersState {
  const sections = text
    .split(/^(?=0x)/m)
    .filter((part) => /\bid=[^\n]{0,256}\bflags=0x/.test(part));
  const remote = sections.filter((part) => /\(remote,/.test(part));
  if (remote.length === 0) return "none";
  const flags = remote.map((part) => Number(/\bflags=(0x[0-9a-f]+)/i.exec(part)?.[1] ?? 0));
  return flags.every((each) => (each & 3) === 3) ? "learnt" : "learning";
}

async function ask({ context }: HaproxyServer, path: string, command: string): Promise<Answer> {
  const timeoutMs = Math.min(ANSWER_TIMEOUT_MAX_MS, Math.ceil(context.timeoutMs / 2));
  const { signal } = context;
  const refusesUntil = performance.now() + Math.min(REFUSES_MAX_MS, timeoutMs);
  for (;;) {
    const request = { text: `${command}\n`, timeoutMs, signal, until: "closed" } as const;
    const answer = await askSocket({ path }, request);
    const isRefused = answer.kind === "failed" && answer.cause === "refused";
    if (!isRefused || signal.aborted || performance.now() >= refusesUntil) return answer;
    await context.wait(ASK_AGAIN_MS);
  }
}

/** Null if the server does not run here. */
export async function describeRunning(
  context: ResourceAgentContext,
): Promise<HaproxyServer | null> {
  const read = readHaproxySettings(context);
  if (read.kind === "refused" || findMaster(read.settings) === null) return null;
  return describeHaproxy(context, read.settings);
}

/** The pid of the worker with the time of its start, because a pid comes again after a boot. */
export async function findWorker(server: HaproxyServer): Promise<string | null> {
  const answer = await askWorker(server, "show info");
  const text = answer?.kind === "answered" ? answer.text : "";
  const [, pid] = /^Stopping: 1$/m.test(text) ? [] : (/^Pid: (\d+)$/m.exec(text) ?? []);
  if (pid === undefined) return null;
  return `${pid} ${readText(`/proc/${pid}/stat`).replace(/.*\) /, "").split(" ")[19]}`;
}
