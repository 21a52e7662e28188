/** Refuses an import from keepalived that would stop what serves. */
import type { Cib, ClusterStatus, Problem } from "../../../agent/core/model/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { readLiveInput } from "../asking/read-facts.ts";

/** Agents whose stop no client notices. */
const BESIDE = /^(?:ocf:lb:(?:track|notify)$|stonith:)/;
const ANSWER_MAX_MS = 1000;

/** All that the running cluster would stop, and that it could take from keepalived too early. */
export async function findStops(agent: AgentClient, cib: Cib): Promise<readonly Problem[]> {
  const [{ planEffects }, status, present, { input }] = await Promise.all([
    import("../../what-if/index.ts"),
    agent.getStatus(),
    readLiveInput(agent),
    agent.apply([{ kind: "replaceConfiguration", cib }], { isDryRun: true, isForced: true }),
  ]);
  const stopped = planEffects(present, input ?? present).effects.flatMap(({ what, resource }) => {
    const running = status.resources.find(({ id }) => id === resource);
    const isStopped = what === "stop" || what === "restart";
    return isStopped && resource !== null && !BESIDE.test(running?.agent ?? "") ? [resource] : [];
  });
  const expected = "would be stopped, because the import replaces all resources; --force allows it";
  return [
    ...[...new Set(stopped)].map((found) => problem("resource", found, expected)),
    ...(await findEarlyMoves(status, cib)),
  ];
}

/** While keepalived has an address, the other node must neither get it nor have it. */
async function findEarlyMoves(status: ClusterStatus, cib: Cib): Promise<readonly Problem[]> {
  const peer = status.nodes.find(({ name, isOnline }) => isOnline && name !== status.localNode);
  if (peer === undefined) return [];
  const [{ listAddresses, preferredNode }, { ipCommandTable }] = await Promise.all([
    import("../../cluster-import/index.ts"),
    import("../../local-agents/index.ts"),
  ]);
  const link = ipCommandTable({ log: () => {}, signal: new AbortController().signal });
  const found = listAddresses(cib).map(async ({ id, ip, whole, wantedNic, nic }) => {
    if (status.resources.some((one) => one.id === id && one.nodes.length > 0)) return [];
    if (nic !== null) {
      const fix = `run "lbctl cluster stop" there until keepalived has ended`;
      const isMoved = preferredNode(cib, whole) === peer.name;
      return isMoved ? [problem("address", ip, `would move to ${peer.name}; ${fix}`)] : [];
    }
    const owner = wantedNic === undefined ? null : await link.whoHas(ip, wantedNic, ANSWER_MAX_MS);
    const expected = "serves on another host, which cannot be checked from here; import there";
    return owner === null ? [] : [problem("address", ip, expected)];
  });
  return (await Promise.all(found)).flat();
}

function problem(path: string, found: string, expected: string): Problem {
  return { code: "bad-old-config", path, found, expected };
}
