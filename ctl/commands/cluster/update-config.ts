/**
 * `lbctl cluster config update`: other timing on both hosts. Each agent writes the file and
 * restarts while its resources stay. The passive one goes first: a failure there costs no request.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { AGENT_RESTARTS, type ClusterStatus } from "../../../agent/core/model/index.ts";
import { quorumTimeoutDefaultMs } from "../../../agent/wire/index.ts";
import { CtlError, failed, orError, refused } from "../../ctl-error.ts";
import { parseConfigText } from "../../host/cluster-texts.ts";
import { readSections, type SetupOptions } from "../../parse/parse-setup.ts";
import { renderTiming } from "../../render/status/render-coverage.ts";
import type { Call } from "../call.ts";
import { listPassiveFirst } from "../resources/rolling-restart.ts";
import { waitUntilStable } from "../wait-until-stable.ts";
import { readSettings } from "./found-cluster.ts";
import { readConfigText } from "./on-nodes.ts";

const RETURN_MAX_MS = 120_000;
const POLL_MS = 200;

export async function updateConfig(call: Call, words: readonly string[]): Promise<void> {
  const wait = call.has("waitForAll");
  const { waitsForAll, ...others } = readSettings(call);
  const wanted = { ...others, ...(wait && { waitsForAll }), ...readSections(words) };
  const text = await editTiming(readConfigText(call), wanted);
  const config = await parseConfigText(text);
  const status = await call.withAgent((agent) => waitUntilStable(agent, RETURN_MAX_MS));
  const nodes = listPassiveFirst(status);
  const use = (node: string, isTrial: boolean) =>
    call.withAgent((agent) => agent.runCommand({ kind: "useClusterFile", node, text, isTrial }));
  for (const node of nodes) await use(node, true);
  for (const node of nodes) {
    const { ring } = await call.getStatus();
    const restarts = (await use(node, false)).includes(AGENT_RESTARTS);
    if (restarts) await untilBack(call, { node, ring });
    call.terminal.out(`${node}: ${restarts ? "uses the new cluster.yaml" : "is up to date"}`);
  }
  call.terminal.out(`Timing: ${renderTiming(config)}`);
}

/** The text with these settings; comments stay. No line is left that overrules another. */
export async function editTiming(text: string, wanted: Partial<SetupOptions>): Promise<string> {
  const { transport, profile, token, quorumTimeout, waitsForAll } = wanted;
  if (transport !== undefined) throw refused("transport: cannot change while the cluster runs");
  if (profile !== undefined && token !== undefined) throw refused("use --profile or --token");
  if (Object.keys(wanted).length === 0) return text;
  const { quorum, tokenTimeoutMs } = await parseConfigText(text);
  const { parseDocument } = await import("../../host/yaml-reader.ts");
  const file = parseDocument(text);
  const set = (path: readonly string[], value: string | undefined): void => {
    if (value !== undefined) file.setIn(path, /^\d+$/.test(value) ? Number(value) : value);
    else if (file.hasIn(path)) file.deleteIn(path);
  };
  if ((profile ?? token) !== undefined) {
    set(["profile"], profile);
    set(["token_timeout_ms"], token);
  }
  if (waitsForAll !== undefined) set(["quorum", "wait_for_all"], waitsForAll ? "1" : "0");
  // A wait that only repeats the default has to follow the token timeout.
  const isDefault = quorum.aloneAfterMs === quorumTimeoutDefaultMs(tokenTimeoutMs);
  if (quorumTimeout !== undefined || isDefault || waitsForAll === true) {
    set(["quorum", "quorum_timeout_ms"], quorumTimeout);
  }
  return file.toString({ flowCollectionPadding: false });
}

/** Waits for a ring after `ring` in which both nodes have come to rest. */
async function untilBack(call: Call, { node, ring }: Record<"node" | "ring", string>) {
  const isBack = ({ nodes, isStarting, ...status }: ClusterStatus): boolean =>
    status.ring !== ring && !isStarting && nodes.every(({ isOnline }) => isOnline);
  for (const end = Date.now() + RETURN_MAX_MS; Date.now() < end; await sleep(POLL_MS)) {
    // This host's own agent is away for a moment.
    const status = await orError(call.getStatus());
    if (status instanceof CtlError || !isBack(status)) continue;
    await call.withAgent((agent) => waitUntilStable(agent, RETURN_MAX_MS));
    return;
  }
  throw failed(`lb-agent on ${node} has not come back; start it there, and repeat this command`);
}
