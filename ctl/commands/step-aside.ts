/** Has a host step aside while a command works on it, and shows how far the handover has got. */
import { randomUUID } from "node:crypto";
import { parseDuration } from "../../agent/core/configuration/index.ts";
import {
  type AsideOrder,
  type AsideProgress,
  DRAIN_MAX_MS,
  isAsideSettled,
  KEPT_BY,
} from "../../agent/core/model/index.ts";
import { visibleLine } from "../../base/index.ts";
import { holdAside } from "../../proto/hold-aside.ts";
import type { AgentClient, AsideRequest } from "../agent-client/connect.ts";
import { CtlError, EXIT, refused } from "../ctl-error.ts";
import type { Session } from "../session.ts";
import type { Keepers } from "../what-if/index.ts";

/** Longest wait for a peer that has stepped aside first. */
const WAIT_MS = 60_000;

/** The option of commands that hand the addresses over. */
export const DRAIN = [
  "--drain <time>",
  "wait for open connections on the old host, for at most this time, such as 10m",
] as const;

/** A node could not step aside. */
export class AsideRefusal extends CtlError {
  readonly reason: AsideProgress["reason"];

  constructor(node: string, { reason, text }: AsideProgress) {
    super(EXIT.failed, `${node} cannot step aside: ${text || "the order has expired"}`);
    this.reason = reason;
  }
}

/** Milliseconds of `--drain TIME`; 0 when it was not given. */
export function parseDrain(text: string | undefined): number {
  const ms = text === undefined ? 0 : parseDuration(text);
  if (ms !== null && ms <= DRAIN_MAX_MS) return ms;
  throw refused(`--drain ${visibleLine(text ?? "")}: expected a time up to 1h, such as 90s or 10m`);
}

/** Repeats an order until the node is aside, or that is refused. `show` gets each answer. */
export async function stepAside(
  agent: AgentClient,
  order: AsideRequest,
  show: (progress: AsideProgress) => void = () => {},
): Promise<AsideProgress> {
  for (;;) {
    const progress = await agent.stepAside(order);
    show(progress);
    if (isAsideSettled(progress)) return progress;
  }
}

/** Does `work` while the node is aside. Throws, without the work, if it cannot step aside. */
export async function whileAside<Result>(
  agent: AgentClient,
  wanted: Pick<AsideOrder, "node" | "cause" | "drainMs">,
  print: (line: string) => void,
  work: () => Promise<Result>,
): Promise<Result> {
  if (wanted.drainMs > 0) await testHosts(agent);
  const order = { ...wanted, id: randomUUID(), waitMs: WAIT_MS };
  const held = holdAside((forMs) => agent.stepAside({ ...order, forMs }));
  try {
    for (let shown = ""; ; ) {
      const progress = await held.ask();
      const line = describeProgress(order.node, progress);
      if (line !== "" && line !== shown) print(line);
      shown = line;
      if (progress.phase === "aside") {
        const result = await work().finally(held.release);
        if (progress.reason !== "cannot-drain") return result;
        const cut = `${order.node} has handed over, but its open connections were cut`;
        throw new CtlError(EXIT.failed, `${cut}: ${visibleLine(progress.text)}`);
      }
      if (isAsideSettled(progress)) throw new AsideRefusal(order.node, progress);
    }
  } finally {
    held.forget();
  }
}

/** Brings the self-tests up to date, by which the DC refuses a drain that would cut connections. */
async function testHosts(agent: AgentClient): Promise<void> {
  const { nodes } = await agent.getStatus();
  const online = nodes.filter(({ isOnline }) => isOnline);
  // If a host cannot be checked now, its last results decide.
  await Promise.allSettled(online.map(({ name }) => agent.inspectNow(name)));
}

function describeProgress(node: string, { phase, text, connections }: AsideProgress): string {
  if (phase === "waiting") return text === "" ? "" : `Waiting: ${visibleLine(text)}`;
  if (connections === 0 || phase === "refused") return "";
  const count = connections === 1 ? "1 connection" : `${connections} connections`;
  return phase === "draining" ? `${count} left on ${node}` : `${count} cut on ${node}`;
}

/** Asks the agent why resources are kept as they are. */
export async function askKeepers(agent: AgentClient): Promise<Keepers> {
  const { input } = await agent.apply([], { isDryRun: true });
  if (input === null) return { of: () => "", ofAll: "" };
  const { findKeepers } = await import("../what-if/index.ts");
  return findKeepers(input);
}

/**
 * Warns after a change of fencing that has left the cluster without a device. Running resources
 * keep running, so this would otherwise go unnoticed until the first failure.
 */
export function warnOfNoDevice({ terminal }: Session, { ofAll }: Keepers): void {
  const what = KEPT_BY.noFenceDevice;
  if (!ofAll.includes(what)) return;
  terminal.err(
    `Warning: ${what}: nothing is started or taken over; create one with "lbctl stonith create", ` +
      'or turn fencing off with "lbctl property set stonith-enabled=false"',
  );
}
