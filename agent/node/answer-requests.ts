import {
  type ApiReply,
  type ApiRequest,
  type ClusterStatus,
  renderFinding,
} from "../core/model/index.ts";
import { type NodeParts, post } from "./node-parts.ts";
import type { OpenAlerts } from "./open-alerts.ts";

/** Answers requests of the API through the core. A status also gets the facts of the ports. */
export function openAnswers(
  parts: NodeParts,
  alerts: OpenAlerts,
): (request: ApiRequest) => Promise<ApiReply> {
  return async (request) => {
    if (request.kind === "getStatus") {
      // An operator may have removed the file of a configuration that was set aside.
      post(parts, { kind: "setAsideListed", copies: parts.settings.disk.listSetAside() });
    }
    const reply = await parts.requests.handle(request);
    if (reply.kind !== "status") return reply;
    return { kind: "status", status: await stampStatus(reply.status, parts, alerts) };
  };
}

/** Adds what the core does not know: the wall clock, and the state of the ports. */
async function stampStatus(
  status: ClusterStatus,
  parts: NodeParts,
  alerts: OpenAlerts,
): Promise<ClusterStatus> {
  const refused = Object.entries(parts.transport?.refused() ?? {}).map(
    ([cause, count]) => [`messages.${cause}`, count] as const,
  );
  const isStarting = parts.unopened.size > 0;
  const findings = alerts.findings();
  const lastInterruption = await parts.settings.events.lastInterruption(status.resources);
  return {
    ...status,
    nowWallMs: Date.now(),
    isStarting,
    warnings: [...status.warnings, ...findings.map(renderFinding)],
    findings: [...status.findings, ...findings],
    lastInterruption,
    counters: { ...status.counters, ...Object.fromEntries(refused) },
  };
}
