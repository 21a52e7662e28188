import { keepHelper } from "../../../resource-agents/helper-process.ts";
import type { WitnessAnswer, WitnessConfig, WitnessRecord } from "../../core/model/index.ts";
import type { WitnessStore } from "../../ports/index.ts";

/** Between two pings, in seconds: two of them fit into the limit of a question. */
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
 * running for each host, which is cheaper than a process for each question.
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
    ask: ({ askId, question, limitMs }) => {
      const end = (answer: WitnessAnswer): void => {
        clearTimeout(timer);
        waiting.delete(answered);
        onAnswered(askId, answer);
      };
      const answered = (): void => {
        const records = { own: question.write.own ?? null, peer: unknown };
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
