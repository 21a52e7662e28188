/** The witnesses: a gateway that answers pings, and etcd. */

import { keepHelper } from "../../linux/helper-process.ts";
import type {
  ClusterConfig,
  NodeName,
  WitnessAnswer,
  WitnessConfig,
  WitnessFault,
  WitnessRecord,
} from "../core/model/index.ts";
import type { WitnessStore } from "../ports/index.ts";
import { type WitnessKeys, witnessKeys, witnessPair } from "../wire/index.ts";
import { EtcdWitness } from "./etcd/index.ts";

interface ThisNode {
  readonly config: ClusterConfig;
  readonly localNode: NodeName;
}

export interface OpenWitness extends WitnessStore {
  /** What the periodic check has found. Absent: this kind of witness has no such check. */
  listFaults?(): readonly WitnessFault[];
}

/** Opens the witness that is configured. Without one nothing is ever asked. */
export function openWitness(
  node: ThisNode & { readonly stateFolder?: string },
  onAnswered: (askId: number, answer: WitnessAnswer) => void,
): OpenWitness {
  const { witness } = node.config;
  if (witness === undefined) return { ask: () => {} };
  if (witness.model === "gateway") {
    return openGatewayWitness({ hosts: witness.hosts, peer: peerOf(node), onAnswered });
  }
  const stateFolder = node.stateFolder ?? null;
  return new EtcdWitness({ config: witness, keys: keysOf(node), stateFolder, onAnswered });
}

/** The keys of both nodes' records in etcd. */
export function keysOf(node: ThisNode): WitnessKeys {
  return witnessKeys(witnessPair(node.config), { own: node.localNode, peer: peerOf(node) });
}

function peerOf({ config, localNode }: ThisNode): NodeName {
  return config.nodes.find(({ name }) => name !== localNode)?.name ?? "";
}

/** Between two pings, in seconds: two of them fit into the limit of a query. */
const PING_EVERY_SEC = "0.3";
/** Without a route `ping` ends at once. It is started again within this time. */
const PING_AGAIN_MS = 1000;
const REPLY = / bytes from /;

export interface GatewayPorts {
  readonly hosts: WitnessConfig["hosts"];
  readonly peer: string;
  readonly onAnswered: (askId: number, answer: WitnessAnswer) => void;
  /** The command that pings a host. */
  readonly ping?: (host: string) => readonly string[];
}

/**
 * A gateway keeps no records: it answers, or does not. So an answer counts as a successful write,
 * and the peer is assumed to hold a lease until its time to release it has passed. One `ping` keeps
 * running for each host, which is cheaper than a process for each query.
 */
export function openGatewayWitness(ports: GatewayPorts): WitnessStore {
  const { hosts, peer, onAnswered, ping = pingOf } = ports;
  const waiting = new Set<() => void>();
  const onLine = (line: string): void => {
    if (REPLY.test(line)) for (const answer of [...waiting]) answer();
  };
  for (const host of hosts) keepHelper(ping(host), { onLine, backoffMaxMs: PING_AGAIN_MS });
  const unknown: WitnessRecord = { by: peer, life: "", count: 0, ring: 0, right: "lease" };
  return {
    ask: ({ askId, query, limitMs }) => {
      const end = (answer: WitnessAnswer): void => {
        clearTimeout(timer);
        waiting.delete(answered);
        onAnswered(askId, answer);
      };
      const answered = (): void => {
        const records = { own: query.write.own ?? null, peer: unknown };
        end({ kind: "answered", wasWritten: true, records });
      };
      const problem = `${hosts.join(", ")}: no answer to a ping within ${limitMs} ms`;
      const timer = setTimeout(() => end({ kind: "failed", problem }), limitMs);
      waiting.add(answered);
    },
  };
}

/** With `-O` ping also writes while no answer comes, so it ends soon after its reader does. */
function pingOf(host: string): readonly string[] {
  return ["ping", "-n", "-O", "-i", PING_EVERY_SEC, host];
}
