/** Replaces this host's cluster.yaml by one with other timing, and restarts the agent with it. */
import { chmod, rm } from "node:fs/promises";
import { join } from "node:path";
import { canonicalJson, digestText, messageOf } from "../../base/index.ts";
import { type AgentEffect, type ClusterConfig, renderProblem } from "../core/model/index.ts";
import { replaceFile, TEMPORARY_SUFFIX } from "../shell/disk/index.ts";
import { parseClusterText } from "../shell/read-cluster-files.ts";
import { isSupervised } from "../shell/supervisor/index.ts";
import { CLUSTER_FILE_NAMES } from "../wire/index.ts";
import { restartItself } from "./end-node.ts";
import { type NodeParts, post } from "./node-parts.ts";

const FILE_MODE = 0o644;
/** Time for the answer to reach the client, who may be on the other host. */
const ANSWER_MS = 300;

type Order = AgentEffect & { readonly kind: "useClusterFile" };

/** Ends in one `clusterFileUsed` event. A trial only finds out whether it could be done. */
export async function useClusterFile(parts: NodeParts, order: Order): Promise<void> {
  const { askId, text, isTrial } = order;
  const problem = findProblem(parts, text) || (await write(parts, order));
  const restarts = problem === "" && digestText(text) !== parts.settings.files.configHash;
  post(parts, { kind: "clusterFileUsed", askId, problem, restarts });
  if (restarts && !isTrial) setTimeout(() => void restartItself(parts), ANSWER_MS);
}

function findProblem({ settings: { files, environment } }: NodeParts, text: string): string {
  const read = parseClusterText(CLUSTER_FILE_NAMES.config, text);
  if (read.kind === "refused") return read.problems.map(renderProblem).join("; ");
  if (withoutTiming(read.config) !== withoutTiming(files.config)) {
    return "cluster.yaml changes more than the timing; copy it, and restart lb-agent on both hosts";
  }
  const isUnknownUnit = isSupervised(environment) && !environment["LB_AGENT_UNIT"];
  return isUnknownUnit ? "lb-agent cannot restart itself: its unit sets no LB_AGENT_UNIT" : "";
}

/** Nodes that differ in anything else may not hear each other, or count votes differently. */
function withoutTiming(config: ClusterConfig): string {
  const quorum = { ...config.quorum, waitsForAll: false, aloneAfterMs: 0 };
  const timing = { profile: "", isProfileOverruled: false, tokenTimeoutMs: 0, quorum };
  return canonicalJson({ ...config, ...timing });
}

async function write({ settings }: NodeParts, { text, isTrial }: Order): Promise<string> {
  const path = join(settings.configFolder, `${CLUSTER_FILE_NAMES.config}${isTrial ? ".new" : ""}`);
  try {
    await replaceFile(path, text, () => chmod(`${path}${TEMPORARY_SUFFIX}`, FILE_MODE));
    if (isTrial) await rm(path);
    return "";
  } catch (error) {
    return `cluster.yaml is not written: ${messageOf(error)}`;
  }
}
