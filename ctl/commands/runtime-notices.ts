/** Says beforehand which runtime changes a stop or a reload of a server will drop. */
import type { ShownPlan } from "../../agent/core/deployment/index.ts";
import { compareRuntime } from "../../agent/core/inspection/index.ts";
import { type ClusterStatus, withoutNumber } from "../../agent/core/model/index.ts";
import { findBuiltInServer, groupBy, type RuntimeItem, visibleLine } from "../../base/index.ts";
import { askNode } from "../agent-client/ask-node.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { CtlError, orError } from "../ctl-error.ts";

/** The runtime state of one server on one node. */
export interface NodeRuntime {
  readonly node: string;
  readonly resource: string;
  readonly items: readonly RuntimeItem[];
}

/** Asks the online nodes. One that cannot tell is left out. */
export async function readRuntime(
  agent: Pick<AgentClient, "query">,
  { nodes }: Pick<ClusterStatus, "nodes">,
): Promise<readonly NodeRuntime[]> {
  const asked = nodes
    .filter(({ isOnline }) => isOnline)
    .map(async ({ name: node }) => {
      const servers = await orError(askNode(agent, node, { kind: "runtime" }));
      return servers instanceof CtlError ? [] : servers.map((server) => ({ ...server, node }));
    });
  return (await Promise.all(asked)).flat();
}

/** The warnings before the servers of these nodes stop. */
export async function warnOfStop(agent: AgentClient, nodes: readonly string[]) {
  const status = await agent.getStatus();
  const hasRuntime = status.resources.some(
    (one) => findBuiltInServer(one.agent.split(":").at(-1) ?? "")?.hasRuntimeApi,
  );
  return hasRuntime ? describeStopLosses(await readRuntime(agent, status), nodes) : [];
}

/** The warnings before a server is reloaded or restarted on both nodes. */
export async function warnOfReload(
  agent: AgentClient,
  plan: Pick<ShownPlan, "resource" | "needsRestart" | "isOfCertificates" | "move">,
) {
  const status = await agent.getStatus();
  const ofData = status.findings
    .filter(({ code }) => code === "data-missing" && plan.move !== "none")
    .map(({ summary }) => visibleLine(`Warning: the virtual IP moves, and ${summary}`));
  return [...ofData, ...describeLosses(await readRuntime(agent, status), plan)];
}

function describeLosses(
  all: readonly NodeRuntime[],
  plan: Pick<ShownPlan, "resource" | "needsRestart" | "isOfCertificates">,
) {
  const { resource, needsRestart, isOfCertificates } = plan;
  const own = all.filter((one) => one.resource === withoutNumber(resource));
  if (needsRestart || !isOfCertificates) return describeReloadLosses(own, needsRestart);
  // After a reload for a certificate, the changes that can be copied are restored.
  const lines = describeReloadLosses(
    own.map((one) => ({ ...one, items: one.items.filter(({ isCopyable }) => !isCopyable) })),
    false,
  );
  return lines.length === 0 ? [] : ["Only if a reload is needed:", ...lines];
}

/** One line for each server with changes that no remaining node has. */
export function describeStopLosses(all: readonly NodeRuntime[], stopping: readonly string[]) {
  return all.flatMap(({ node, resource, items }) => {
    if (!stopping.includes(node)) return [];
    const other = all.find((one) => one.resource === resource && !stopping.includes(one.node));
    const there = other?.items.filter(({ digest }) => digest !== "") ?? [];
    const labels = compareRuntime({ here: items, there }).flatMap(({ here, cause }) =>
      here !== undefined && isLostAtStop(here) && cause !== "there" ? here.label : [],
    );
    if (labels.length === 0) return [];
    const which =
      other === undefined ? "its runtime changes" : `runtime changes that ${other.node} lacks`;
    return visibleLine(
      `Warning: stopping ${resource} on ${node} drops ${which}: ${labels.join("; ")}`,
    );
  });
}

/** Health checks set their weights again, but nothing brings back what traffic has written. */
function isLostAtStop({ state, survivesReload }: RuntimeItem): boolean {
  return state === "changed" || (state === "automatic" && !survivesReload);
}

/** One line for each item, with the nodes that lose it. */
export function describeReloadLosses(all: readonly NodeRuntime[], isRestart: boolean) {
  const lost = all.flatMap(({ node, items }) =>
    items
      .filter(({ state, survivesReload }) => state !== "saved" && (isRestart || !survivesReload))
      .map(({ state, label }) => {
        if (state === "changed") return { node, text: `drops runtime changes to ${label}` };
        return { node, text: `${state === "unknown" ? "may reset" : "resets"} ${label}` };
      }),
  );
  return [...groupBy(lost, ({ text }) => text)].map(([text, same]) => {
    const nodes = same.map(({ node }) => node).join(" and ");
    return visibleLine(`Warning: on ${nodes}, the ${isRestart ? "restart" : "reload"} ${text}`);
  });
}
