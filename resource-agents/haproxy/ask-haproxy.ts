import { type Answer, askSocket, failureOf } from "../web-checks/index.ts";
import { explainOutput, type HaproxyServer, masterSocket } from "./server.ts";

const ANSWER_TIMEOUT_MAX_MS = 5000;
/**
 * After loading its configuration a master re-executes itself, and refuses connections meanwhile.
 */
const REFUSES_MAX_MS = 1000;
const ASK_AGAIN_MS = 5;

export interface ProcessList {
  readonly workers: readonly number[];

  readonly failedReloads: number;
}

/** Asks the running worker by whatever socket there is; null when there is none. */
export async function askWorker(server: HaproxyServer, command: string): Promise<Answer | null> {
  const { statsSocket } = server.settings;
  if (statsSocket !== null) return ask(server, statsSocket, command);
  const socket = masterSocket(server);
  if (socket !== null) return askThroughMaster(server, socket, command);
  const [first] = server.config.statsSockets;
  return first === undefined ? null : ask(server, first, command);
}

async function askThroughMaster(
  server: HaproxyServer,
  socket: string,
  command: string,
): Promise<Answer> {
  const answer = await ask(server, socket, "show proc");
  if (answer.kind === "failed") return answer;
  const worker = parseProcesses(answer.text).workers.at(-1);
  if (worker === undefined) return failureOf(new Error("the master names no worker"), true);
  return ask(server, socket, `@!${worker} ${command}`);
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
  const sections = text.split(/^(?=0x)/m).filter((part) => /\bid=[^\n]*\bflags=0x/.test(part));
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
    const question = { text: `${command}\n`, timeoutMs, signal, until: "closed" } as const;
    const answer = await askSocket({ path }, question);
    const isRefused = answer.kind === "failed" && answer.cause === "refused";
    if (!isRefused || signal.aborted || performance.now() >= refusesUntil) return answer;
    await context.wait(ASK_AGAIN_MS);
  }
}
