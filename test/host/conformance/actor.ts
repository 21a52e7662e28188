/**
 * Runs actions inside a network namespace, in one process as the daemon does: one request a line on
 * standard input, one result a line on standard output. Started by host.ts.
 */
import { createInterface } from "node:readline";
import type { Obstacle } from "../../../base/index.ts";
import { runCommand, waitMs } from "../../../linux/child-process.ts";
import { ipCommandTable } from "../../../linux/network/ip-command.ts";
import type {
  ComparedItem,
  ResourceAgentContext,
  ResourceAgentResult,
} from "../../../resource-agents/contract.ts";
import {
  findBuiltInResourceAgent,
  loadExternalResourceAgent,
} from "../../../resource-agents/index.ts";
import { answerOfOldHaproxy } from "./old-haproxy.ts";

/** One action to run. Every field is given. */
export interface ActorRequest {
  readonly agent: string;
  readonly action: string;
  readonly parameters: Record<string, string>;
  readonly isProbe: boolean;
  readonly checkLevel: number;
  readonly timeoutMs: number;
  readonly runFolder: string;
  readonly meta?: Record<string, string>;
  readonly toolsFolder?: string;
  readonly comingAddresses?: readonly string[];
  readonly followsHang?: boolean;
  readonly isRoutine?: boolean;
  /** True: the host's addresses count as the cluster's, so it is the one that serves. */
  readonly isServing?: boolean;
  /** True: the agent of this host's packages, also where there is a built-in one of its name. */
  readonly isExternal: boolean;
}

/**
 * The result of an action. `watches`: after the pseudo-actions `watches`, `readiness`, `compared`.
 */
export interface ActorReply extends ResourceAgentResult {
  readonly tookMs: number;
  readonly log: readonly string[];
  readonly watches: readonly unknown[];
  /** Only after the pseudo-action `readiness`. */
  readonly findings: readonly Obstacle[];
  /** Only after the pseudo-action `compared`. */
  readonly compared: readonly ComparedItem[];
  /** Number of commands that the agent has run. */
  readonly commands: number;
}

async function act(request: ActorRequest): Promise<ActorReply> {
  const log: string[] = [];
  let commands = 0;
  const signal = AbortSignal.timeout(request.timeoutMs);
  const context: ResourceAgentContext = {
    resource: "conformance",
    parameters: request.parameters,
    isProbe: request.isProbe,
    checkLevel: request.checkLevel,
    timeoutMs: request.timeoutMs,
    isSupervised: false,
    signal,
    addresses: {
      ...ipCommandTable({ log: (line) => log.push(line), signal }),
      ...(request.isServing && { isLeased: () => true }),
    },
    ...(request.isRoutine && { isRoutine: true }),
    run: (command, args, options) => {
      commands += 1;
      const answer = answerOfOldHaproxy(command, args);
      return answer === null
        ? runCommand(command, args, { ...options, signal })
        : Promise.resolve(answer);
    },
    wait: (ms) => waitMs(ms, signal),
    log: (line) => log.push(line),
    runFolder: request.runFolder,
    ...(request.meta === undefined ? {} : { meta: request.meta }),
    ...(request.toolsFolder === undefined ? {} : { toolsFolder: request.toolsFolder }),
    ...(request.comingAddresses === undefined ? {} : { comingAddresses: request.comingAddresses }),
    ...(request.followsHang === undefined ? {} : { followsHang: request.followsHang }),
  };
  const startedAt = performance.now();
  const { result, ...found } = await perform(request, context);
  const tookMs = performance.now() - startedAt;
  return { ...NOTHING_FOUND, ...result, ...found, tookMs, log, commands };
}

const NOTHING_FOUND = { watches: [], findings: [], compared: [] } as const;
const DONE: ResourceAgentResult = { status: 0, reason: "" };

type Performed = { readonly result: ResourceAgentResult } & Partial<
  Pick<ActorReply, "watches" | "findings" | "compared">
>;

async function perform(
  { agent: name, action, isExternal }: ActorRequest,
  context: ResourceAgentContext,
): Promise<Performed> {
  const loaded = (isExternal ? null : findBuiltInResourceAgent(name)) ?? (await loadExternal(name));
  if (typeof loaded === "string") return { result: { status: 5, reason: loaded } };
  switch (action) {
    case "start":
    case "stop":
    case "monitor":
    case "validate":
      return { result: await loaded[action](context) };
    case "repair":
    case "migrateFrom":
    case "reload": {
      const act = action === "reload" ? (loaded.reloadService ?? loaded.reload) : loaded[action];
      const result = await act?.(context);
      if (result !== undefined) return { result };
      break;
    }
    case "watches":
      return { result: DONE, watches: (await loaded.watches?.(context)) ?? [] };
    case "readiness":
      return { result: DONE, findings: (await loaded.checkReadiness?.(context)) ?? [] };
    case "compared":
      return { result: DONE, compared: (await loaded.listCompared?.(context)) ?? [] };
  }
  return { result: { status: 3, reason: `no action ${action}` } };
}

async function loadExternal(name: string) {
  const result = await loadExternalResourceAgent(name, runCommand);
  return result.kind === "loaded" ? result.agent : result.reason;
}

createInterface({ input: process.stdin }).on("line", (line) => {
  const request: ActorRequest = JSON.parse(line);
  act(request)
    .then((reply) => process.stdout.write(`${JSON.stringify(reply)}\n`))
    .catch((error: unknown) => {
      process.stderr.write(`${error instanceof Error ? error.stack : error}\n`);
      process.exit(1);
    });
});
