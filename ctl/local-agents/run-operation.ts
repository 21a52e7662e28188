/** One operation of a resource agent on this host, outside of the cluster. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { OperationRequest } from "../../agent/core/model/index.ts";
import { messageOf, OCF_STATUS, secretValues, withoutSecrets } from "../../base/index.ts";
import { runCommand, waitMs } from "../../linux/child-process.ts";
import type { CommandResult } from "../../linux/command-result.ts";
import { ipCommandTable } from "../../linux/network/ip-command.ts";
import type {
  ResourceAgent,
  ResourceAgentContext,
  ResourceAgentResult,
} from "../../resource-agents/contract.ts";

/** Last lines of a trace that are shown: they hold the cause of a failure. */
const TRACE_LINES_MAX = 1000;

/** The operations that can be run by hand. */
export type HandOperation = "start" | "stop" | "monitor" | "promote" | "demote";

/** The result of an operation, with its output and the steps on the way. */
export interface HandResult {
  readonly status: number;
  readonly reason: string;
  readonly hasTimedOut: boolean;
  readonly ranForMs: number;
  readonly lines: readonly string[];
}

type HandOrder = Pick<
  OperationRequest,
  "resource" | "parameters" | "meta" | "checkLevel" | "timeoutMs"
>;

interface HandCall {
  readonly agent: ResourceAgent;
  readonly operation: HandOperation;
  readonly order: HandOrder;
  readonly node: string;
  readonly runFolder: string;
  /** True: each command that the agent runs is listed, and shell agents trace themselves. */
  readonly isFull: boolean;
}

/** Runs the operation to its end or its timeout; never rejects for what an agent does. */
export async function runOperation(call: HandCall): Promise<HandResult> {
  const { agent, operation, order } = call;
  const lines: string[] = [];
  const act = agent[operation];
  if (act === undefined) {
    const reason = `the agent has no action "${operation}"`;
    return { status: OCF_STATUS.unimplemented, reason, hasTimedOut: false, ranForMs: 0, lines };
  }
  const signal = AbortSignal.timeout(order.timeoutMs);
  const traceFolder = isTraceable(call) ? mkdtempSync(join(tmpdir(), "lb-trace-")) : null;
  const beganAtMs = performance.now();
  let result: ResourceAgentResult;
  try {
    result = await act(contextOf(call, { signal, lines, traceFolder }));
  } catch (error) {
    result = { status: OCF_STATUS.error, reason: messageOf(error) };
  }
  const ranForMs = Math.round(performance.now() - beganAtMs);
  if (traceFolder !== null) lines.push(...takeTrace(traceFolder));
  const secrets = secretValues(order.parameters, agent.metadata.parameters);
  return {
    ...result,
    reason: withoutSecrets(result.reason, secrets),
    hasTimedOut: signal.aborted,
    ranForMs,
    lines: lines.map((line) => withoutSecrets(line, secrets)),
  };
}

/** The context for queries to a built-in agent about a resource that need not exist yet. */
export function askingContext(
  order: HandOrder,
  host: Pick<HandCall, "node" | "runFolder">,
): ResourceAgentContext {
  const parts = { signal: AbortSignal.timeout(order.timeoutMs), lines: [], traceFolder: null };
  return contextOf({ ...host, order, operation: "monitor", isFull: false }, parts);
}

function isTraceable({ isFull, agent }: HandCall): boolean {
  return isFull && agent.metadata.parameters.some(({ name }) => name === "trace_dir");
}

/** Reads and removes a trace. Some shells write all of their standard error there as well. */
function takeTrace(folder: string): readonly string[] {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true });
  const lines = files
    .filter((entry) => entry.isFile())
    .flatMap(({ parentPath, name }) => readFileSync(join(parentPath, name), "utf8").split("\n"))
    .filter((line) => line !== "");
  rmSync(folder, { recursive: true, force: true });
  return lines.slice(-TRACE_LINES_MAX).map((line) => `trace: ${line}`);
}

interface ContextParts {
  readonly signal: AbortSignal;
  readonly lines: string[];
  /** Folder in which a shell agent traces itself; null: it does not. */
  readonly traceFolder: string | null;
}

function contextOf(
  { operation, order, node, runFolder, isFull }: Omit<HandCall, "agent">,
  { signal, lines, traceFolder }: ContextParts,
): ResourceAgentContext {
  const log = (line: string): void => void lines.push(line);
  const tools = join(dirname(realpathSync(process.argv[1] ?? ".")), "attribute-tools");
  const trace = traceFolder === null ? {} : { trace_ra: "1", trace_dir: traceFolder };
  return {
    resource: order.resource,
    parameters: { ...order.parameters, ...trace },
    isProbe: operation === "monitor",
    intervalMs: 0,
    meta: order.meta ?? {},
    node,
    ...(existsSync(tools) ? { toolsFolder: tools } : {}),
    checkLevel: order.checkLevel,
    timeoutMs: order.timeoutMs,
    isSupervised: false,
    signal,
    addresses: ipCommandTable({ log, signal }),
    runFolder,
    run: async (command, args, options = {}) => {
      const result = await runCommand(command, args, { ...options, signal });
      if (isFull) log(`ran ${[command, ...args].join(" ")}: ${endOf(result)}`);
      lines.push(...linesOf(result));
      return result;
    },
    wait: (ms) => waitMs(ms, signal),
    log,
  };
}

function endOf(result: CommandResult): string {
  return result.kind === "exited" ? `exit status ${result.status}` : result.kind;
}

function linesOf(result: CommandResult): readonly string[] {
  if (result.kind === "notSpawned") return [result.reason];
  const named = (name: string, text: string) =>
    text.split("\n").flatMap((line) => (line.trim() === "" ? [] : [`${name}: ${line}`]));
  return [...named("stdout", result.stdout), ...named("stderr", result.stderr)];
}
