/** Commands of `cluster` for named nodes: done here, by ssh on the other one, or on both. */

import { readFileSync } from "node:fs";
import type { ClusterNode } from "../../../agent/core/model/index.ts";
import { findLocalNode } from "../../../agent/wire/index.ts";
import { failed, refused } from "../../ctl-error.ts";
import {
  clusterFilePaths,
  hasCluster,
  notInCluster,
  parseConfigText,
  readHost,
} from "../../host/cluster-texts.ts";
import { runHost } from "../../host/run-host.ts";
import type { Session } from "../../session.ts";
import { expectNodes } from "../../unknown-name.ts";
import type { Call } from "../call.ts";

/** Exit status of ssh itself; others are those of the command that it ran. */
const SSH_FAILED = 255;

/** The text of cluster.yaml; throws on a host that is in no cluster. */
export function readConfigText({ paths }: Session): string {
  if (!hasCluster(paths.etc)) throw notInCluster(paths.etc);
  return readFileSync(clusterFilePaths(paths.etc).config, "utf8");
}

/** Runs a command on the named nodes. No name means this one; both names mean `--all`. */
export async function onNodes(
  call: Call,
  names: readonly string[],
  verb: string,
  here: (call: Call) => Promise<void>,
): Promise<void> {
  if (names.length === 0) return here(call);
  const { local, peer } = await readNodes(call);
  for (const name of names) expectNodes([local, peer], name);
  const isForPeer = names.includes(peer.name);
  if (names.includes(local.name)) return here(isForPeer ? call.with({ all: true }) : call);
  if (call.has("plan") || call.has("wait")) {
    throw refused(`use 'lbctl --host ${peer.name} cluster ${verb}', which takes all options`);
  }
  await onPeer(call, verb);
}

/** Runs the command on the other node, using this user's ssh. */
export async function onPeer(session: Session, verb: string): Promise<void> {
  const { peer } = await readNodes(session);
  const [address = peer.name] = peer.addresses;
  const options = ["-o", "BatchMode=yes", "-o", "ConnectTimeout=5"];
  const result = runHost("ssh", [...options, address, "lbctl", "cluster", verb]);
  if (result.isDone) return;
  const said = result.said.replace(/^(?:ssh|Error): /, "");
  // Any other status is that of lbctl, which has failed there and says why.
  if (result.status !== null && result.status !== SSH_FAILED) throw failed(`${peer.name}: ${said}`);
  throw failed(
    `${peer.name}: not done there; run "lbctl cluster ${verb}" on ${peer.name} (ssh: ${said})`,
  );
}

async function readNodes(session: Session): Promise<Record<"local" | "peer", ClusterNode>> {
  const config = await parseConfigText(readConfigText(session));
  const local = findLocalNode(config, readHost());
  const peer = config.nodes.find(({ name }) => !("code" in local) && name !== local.name);
  if ("code" in local || peer === undefined) {
    throw failed("this host is not one of the cluster's nodes");
  }
  return { local, peer };
}
