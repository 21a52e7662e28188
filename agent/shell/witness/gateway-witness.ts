import { type ChildProcess, spawn } from "node:child_process";
import type { WitnessAnswer, WitnessConfig, WitnessRecord } from "../../core/model/index.ts";
import type { WitnessStore } from "../../ports/index.ts";
import { splitLines } from "../heartbeat/index.ts";

/** Between two pings, in seconds: two of them fit into the limit of a question. */
const PING_EVERY_SEC = "0.3";
/** Time after which a `ping` that has ended is started again, in milliseconds. */
const PING_AGAIN_MS = 1000;
const LINE_MAX = 4096;
const REPLY = / bytes from /;

export interface GatewayPorts {
  readonly hosts: WitnessConfig["hosts"];
  readonly peer: string;
  readonly onAnswered: (askId: number, answer: WitnessAnswer) => void;
  /** Starts `ping`; a child whose output is read. */
  readonly ping?: (host: string) => ChildProcess;
}

/**
 * A gateway keeps no records: it answers, or does not. So an answer counts as a successful write,
 * and the peer is assumed to hold a lease until its time to release it has passed. One `ping` keeps
 * running for each host, which is cheaper than a process for each question.
 */
export function openGatewayWitness(ports: GatewayPorts): WitnessStore {
  const { hosts, peer, onAnswered, ping = startPing } = ports;
  const waiting = new Set<() => void>();
  const reply = (): void => {
    for (const answer of [...waiting]) answer();
  };
  for (const host of hosts) keepPinging(() => ping(host), reply);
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

function keepPinging(start: () => ChildProcess, onReply: () => void): void {
  const child = start();
  // A program that is missing ends like one that was killed.
  child.on("error", () => {});
  child.once("close", () => {
    setTimeout(() => keepPinging(start, onReply), PING_AGAIN_MS).unref();
  });
  if (child.stdout === null) return;
  splitLines(child.stdout, LINE_MAX, {
    onLine: (line) => {
      if (REPLY.test(line)) onReply();
    },
    onTooLong: () => child.kill(),
  });
}

/** With `-O` ping also writes while no answer comes, so it ends soon after its reader does. */
function startPing(host: string): ChildProcess {
  const args = ["-n", "-O", "-i", PING_EVERY_SEC, host];
  return spawn("ping", args, { stdio: ["ignore", "pipe", "ignore"] });
}
