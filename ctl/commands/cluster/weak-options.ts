/** Warnings about weak protection, for the commands whose change the agent does not answer. */

import {
  type ProtectionOptions,
  warnOfWeakProtection,
} from "../../../agent/core/arbitration/index.ts";
import {
  type Cib,
  type ClusterConfig,
  isAddressAgent,
  listPrimitives,
  type Primitive,
  readProperty,
} from "../../../agent/core/model/index.ts";
import { findAgentPath, findNamedPath, PATHS } from "../../../base/index.ts";
import { CtlError, orError } from "../../ctl-error.ts";
import { readClusterConfig } from "../../host/cluster-texts.ts";
import type { Call } from "../call.ts";

/** Runs a change of `cluster.yaml`. Without an agent, only that file can be judged. */
export async function warnAfter(call: Call, change: () => Promise<void>): Promise<void> {
  const found = await orError(call.getCib());
  const cib = found instanceof CtlError ? null : found;
  const before = readOptions(await readClusterConfig(call.paths.etc), cib);
  await change();
  const after = readOptions(await readClusterConfig(call.paths.etc), cib);
  for (const line of warnOfWeakProtection({ before, after })) call.terminal.err(line);
}

/** The warnings about the addresses that `init` has made. */
export async function listAddressWarnings(call: Call, cib: Cib): Promise<readonly string[]> {
  const after = readOptions(await readClusterConfig(call.paths.etc), cib);
  return warnOfWeakProtection({ before: { ...after, offSegment: [] }, after });
}

function readOptions({ watchdog, witness }: ClusterConfig, cib: Cib | null): ProtectionOptions {
  const primitives = cib === null ? [] : listPrimitives(cib);
  const isFencingOn = readProperty(cib?.properties ?? {}, "stonith-enabled");
  return {
    usesWatchdog: watchdog !== undefined,
    hasFenceDevice: isFencingOn && primitives.some(({ agent }) => agent.standard === "stonith"),
    hasEtcd: witness?.model === "etcd",
    offSegment: primitives.filter(isOffSegment).map(({ id }) => id),
  };
}

function isOffSegment({ agent, parameters }: Primitive): boolean {
  if (!isAddressAgent(agent)) return !PATHS[findAgentPath(agent.type) ?? "segment"].isArpEvidence;
  return parameters["nic"] === "lo" || !PATHS[findNamedPath(parameters) ?? "segment"].isArpEvidence;
}
