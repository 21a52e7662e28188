/**
 * Makes keep-alive and HTTP/2 clients leave a host that drains. In a graceful reload each server
 * closes such a connection between two requests, and its client connects to the new host. A reload
 * has side effects, so it is done only when it is known to lose nothing.
 */
import { canonicalAddress, OCF_STATUS } from "../../../base/index.ts";
import { statOf } from "../../../linux/host-checks/index.ts";
import type { ResourceAgent, ResourceAgentContext } from "../../../resource-agents/contract.ts";
import { findReloadLosses } from "../../../resource-agents/reload-losses.ts";
import type { ResourceInspection } from "../../core/model/index.ts";
import { findOtherSessions } from "./other-sessions.ts";

/** Time until the next look, while the obstacle may end by itself. */
const AGAIN_MS = 5000;

/** The drain for whose sake a server would be reloaded. */
export interface PoolsRequest {
  /** True if the server stops after the drain, and loses its state and sessions then. */
  readonly endsAnyway: boolean;
  /** True if a restart or a deployment waits for the drain, and will load the files as they are. */
  readonly isRestarting: boolean;
  readonly leavingIps: readonly string[];
  /** Time until the drain's deadline. */
  readonly leftMs: number;
  /** The fixed addresses of both nodes. */
  readonly nodeIps: readonly string[];
  /** The server's last inspection, which still lists a file that was removed since. */
  readonly inspected: ResourceInspection | undefined;
}

/** `kept` holds for the rest of the drain. `later` asks for another call. */
export type PoolsOutcome =
  | { readonly kind: "reloaded" }
  | { readonly kind: "kept"; readonly reason: string }
  | { readonly kind: "later"; readonly reason: string; readonly inMs: number };

/** Reloads a server if that loses nothing, and otherwise says why not. */
export async function closePools(
  agent: ResourceAgent,
  context: ResourceAgentContext,
  request: PoolsRequest,
): Promise<PoolsOutcome> {
  const id = context.resource.replace(/:\d+$/, "");
  const loaded = (await agent.describeLoaded?.(context)) ?? null;
  if (loaded === null || agent.reloadService === undefined) {
    return { kind: "later", reason: `${id} cannot be reloaded now`, inMs: AGAIN_MS };
  }
  // Also for a server that is to stop: the address may come back before it does.
  const harm = (await agent.runtime?.findReloadHarm?.(context)) ?? null;
  if (harm !== null) return { kind: "kept", reason: `a reload of ${id} ${harm}` };
  const wait = await findWait(agent, context, request);
  if (wait !== null)
    return { kind: "later", reason: `a reload of ${id} ${wait.text}`, inMs: wait.inMs };
  const losses = await findReloadLosses(agent, context);
  const edit = losses.find(({ kind }) => kind === "edit")?.text ?? findRemoval(request.inspected);
  // Before a standby an edit still counts: the operator may end the standby during the drain.
  const unfinished = request.isRestarting ? undefined : edit;
  const loss = request.endsAnyway ? unfinished : (edit ?? losses[0]?.text);
  if (loss !== undefined) return { kind: "kept", reason: `a reload of ${id} ${loss}` };
  const { status, reason } = await agent.reloadService({ ...context, reloadsBySignal: true });
  if (status === OCF_STATUS.ok) return { kind: "reloaded" };
  // Edited files have a finding of their own, and may need a restart.
  context.log(`pooled connections stay: ${reason}`, edit === undefined ? "warning" : undefined);
  return { kind: "kept", reason: `the reload of ${id} failed: ${reason}` };
}

/** The open connections that a reload would harm now. */
async function findWait(
  agent: ResourceAgent,
  context: ResourceAgentContext,
  { endsAnyway, leavingIps, nodeIps, leftMs }: PoolsRequest,
): Promise<{ readonly text: string; readonly inMs: number } | null> {
  const timeout = (await agent.runtime?.findShutdownTimeout?.(context)) ?? null;
  if (timeout !== null && leftMs > timeout.ms) {
    const seconds = Math.ceil(timeout.ms / 1000);
    const text = `waits for the drain's last ${seconds} s (${timeout.directive})`;
    return { text, inMs: leftMs - timeout.ms };
  }
  if (endsAnyway) return null;
  const [ip] = await findOtherSessions(context, {
    listeners: (await agent.describeServed?.(context))?.listeners ?? [],
    leavingIps: leavingIps.map(canonicalAddress),
    nodeIps: nodeIps.map(canonicalAddress),
    cutsSessions: timeout !== null,
  });
  return ip === undefined ? null : { text: `would close connections to ${ip}`, inMs: AGAIN_MS };
}

/** A removed site is an edit too, but the configuration no longer names its file. */
function findRemoval(inspected: ResourceInspection | undefined): string | undefined {
  const gone = inspected?.facts.find(
    ({ kind, name, value }) => kind === "file" && value !== "" && statOf(name) === null,
  );
  if (gone !== undefined) return `would apply the removal of ${gone.name}`;
  const isUnread = inspected?.findings.some(({ code }) => code === "files-unread");
  return isUnread ? "would load edited files" : undefined;
}
