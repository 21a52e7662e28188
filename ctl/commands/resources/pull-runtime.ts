/** `lbctl resource pull-runtime`: repeats the other host's runtime changes on this host. */
import {
  compareRuntime,
  labelOfRuntime,
  type RuntimeDifference,
} from "../../../agent/core/inspection/index.ts";
import {
  type Cib,
  type ClusterStatus,
  fitsDriftEntry,
  readProperty,
  renderResourceAgentName,
  splitDriftEntries,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { type RuntimeEntry, visibleLine } from "../../../base/index.ts";
import { askNode } from "../../agent-client/ask-node.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { CtlError, failed, orError, refused, unreachable } from "../../ctl-error.ts";
import { optionalWord } from "../../parse/parse-values.ts";
import { expectResources, resourcesOf } from "../../unknown-name.ts";
import { type Call, isRoot } from "../call.ts";
import type { CommandSpec } from "../command-kit.ts";
import { readRuntime } from "../runtime-notices.ts";
import { findOnlyServer } from "./only-server.ts";

const COPY_MAX_MS = 300_000;

export const PULL_RUNTIME_COMMAND: CommandSpec = {
  name: "pull-runtime [ID]",
  summary: "copy the other host's runtime changes of HAProxy's maps, ACLs and weights to this host",
  options: [["--overwrite", "also replace the runtime changes of this host"]],
  run: async (call, words) => {
    const given = optionalWord(words, "resource pull-runtime [ID] [--overwrite]");
    if (call.file !== undefined) throw refused("-f: runtime changes need the running cluster");
    const id = given ?? (await findOnlyServer(call));
    if (!isRoot()) throw unreachable("only root may copy runtime changes");
    return call.withAgent((agent) => pull(call, agent, id));
  },
};

async function pull(call: Call, agent: AgentClient, id: string): Promise<void> {
  const [status, cib] = [await agent.getStatus(), await agent.getCib()];
  expectResources(status, [id]);
  const resource = withoutNumber(resourcesOf(status, id)[0]?.id ?? id);
  const write = await openWriter(call, { status, cib }, resource);
  const peer = status.nodes.find(({ name }) => name !== status.localNode)?.name ?? "";
  const all = await readRuntime(agent, status);
  const itemsOn = (node: string) => {
    const { items = [] } = all.find((one) => one.node === node && one.resource === resource) ?? {};
    if (items.some(({ isCopyable }) => isCopyable)) return items;
    throw failed(`${resource} on ${node}: not running, or its runtime state cannot be read`);
  };
  const differences = compareRuntime({ here: itemsOn(status.localNode), there: itemsOn(peer) });
  const chosen = choose(differences, cib, call.has("overwrite"));
  const copies = [];
  for (const one of chosen) {
    const label = visibleLine(labelOfRuntime(one));
    const query = { kind: "runtimeEntries", resource, item: one.name } as const;
    const entries = await orError(askNode(agent, peer, query));
    if (entries instanceof CtlError) throw failed(`${label} on ${peer}: ${entries.message}`);
    if (entries === null) throw failed(`${label} on ${peer}: cannot be read`);
    copies.push({ name: one.name, label, entries });
  }
  for (const { name, label, entries } of copies) {
    const problem = await write(name, entries);
    if (problem !== null) throw failed(`${label}: not copied: ${visibleLine(problem)}`);
    call.terminal.out(`Copied from ${peer}: ${label}`);
  }
  if (copies.length === 0) call.terminal.out(`No map, ACL or weight to copy from ${peer}.`);
  // Without this the warning would stay until the next inspection.
  await Promise.all(status.nodes.map(({ name }) => orError(agent.inspectNow(name))));
}

/** The items to copy. Throws if all that differ were changed on both hosts. */
function choose(differences: readonly RuntimeDifference[], cib: Cib, overwrites: boolean) {
  const ignored = splitDriftEntries(readProperty(cib.properties, "drift-ignore"));
  const copyable = differences
    .filter(({ here, there }) => here?.isCopyable && there?.isCopyable)
    .filter(
      ({ name }) => !ignored.some((entry) => fitsDriftEntry(entry, { kind: "runtime", name })),
    );
  const causes = overwrites ? ["there", "here", "both"] : ["there"];
  const chosen = copyable.filter(({ cause }) => causes.includes(cause));
  const conflict = copyable.find(({ cause }) => cause === "both");
  if (chosen.length > 0 || conflict === undefined) return chosen;
  const label = visibleLine(labelOfRuntime(conflict));
  throw refused(`${label}: changed on both hosts; to drop this host's changes, add --overwrite`);
}

async function openWriter(
  call: Call,
  { status, cib }: { readonly status: ClusterStatus; readonly cib: Cib },
  resource: string,
) {
  const { planOperationOn, viewFromStatus } = await import(
    "../../../agent/core/scheduler/index.ts"
  );
  const { askingContext, knownResourceAgents } = await import("../../local-agents/index.ts");
  const order = planOperationOn(viewFromStatus(cib, status, status.localNode), resource, "probe");
  const found = order && (await knownResourceAgents().find(renderResourceAgentName(order.agent)));
  const write = typeof found === "string" ? undefined : found?.runtime?.writeEntries;
  if (order === null || write === undefined) {
    throw refused(`resource '${resource}': has no runtime state, expected an ocf:lb:haproxy`);
  }
  const host = { node: status.localNode, runFolder: call.paths.run };
  return (name: string, entries: readonly RuntimeEntry[]) =>
    write(askingContext({ ...order, timeoutMs: COPY_MAX_MS }, host), name, entries);
}
