/**
 * The operator's `probe_command` in a deployment. Its exit status is not enough: dig exits with 0
 * for any reply, also for a refusal or an unknown name, and then prints nothing with `+short`.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { DeployRequest, DeployStop } from "../../agent/core/deployment/index.ts";
import { runsProbes } from "../../migrations/index.ts";
import { Stopped } from "../files/stopped.ts";
import { ask, type Host, type Plan } from "./deploy-host.ts";

/** A server may listen before it has loaded its data, so a failed probe is repeated. */
const RETRIES_MAX_MS = 5000;
const RETRY_MS = 500;

/** Runs the command on both hosts before the change. Throws if one of them cannot run it. */
export async function planProbeCommand(
  host: Host,
  { resource, isAlone, isForced }: DeployRequest,
  peerList: object,
): Promise<NonNullable<Plan["probe"]>> {
  if (!runsProbes(peerList)) throw new Stopped("oldPeer", "probe_command", { node: host.peer });
  const run = async (node: string): Promise<boolean> => {
    const result = await ask(host, node, { kind: "probe", resource });
    if (result?.outcome === "notRun" && !isForced)
      throw new Stopped("noProbe", result.text, { node });
    return result?.outcome === "answered";
  };
  const outputs = await Promise.all((isAlone ? [host.node] : [host.node, host.peer]).map(run));
  return { hadOutput: outputs.includes(true) };
}

/** Runs it on a host whose server has the new files. Null: it has passed. */
export async function tryProbeCommand(
  host: Host,
  { resource, probe }: Plan,
  node: string,
  retriesMaxMs = RETRIES_MAX_MS,
): Promise<DeployStop | null> {
  for (const endsAtMs = performance.now() + retriesMaxMs; ; await sleep(RETRY_MS)) {
    const result = await ask(host, node, { kind: "probe", resource });
    if (result === null || result.outcome === "answered") return null;
    const { outcome, text } = result;
    if (outcome === "silent" && !probe?.hadOutput) return null;
    const subject = outcome === "silent" ? `${text} no longer prints an answer` : text;
    if (performance.now() >= endsAtMs) return { code: "probeFailed", node, subject };
  }
}
