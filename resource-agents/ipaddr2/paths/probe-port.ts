/**
 * Behind a cloud's balancer: a port that answers its health probe while this host has the address.
 * The kernel of a process that hangs still accepts connections, so a rule ties the port to the
 * address: once the lease has ended, it refuses them.
 */
import { createServer, type Server, type Socket } from "node:net";
import { codeOf, messageOf } from "../../../base/index.ts";
import {
  loadTable,
  nftOf,
  probeTable,
  readProbeCount,
  removeTable,
  renderProbeGate,
} from "../../../linux/nft/index.ts";
import type { ClientPath, PathLook, ResourceAgentContext } from "../../contract.ts";
import type { PathSettings } from "./path-settings.ts";

const ANSWER = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
const CONNECTIONS_MAX = 256;
const CONNECTION_MAX_MS = 2000;
/** Fewer connections may be those of a person who tries the port. */
const PROBES_LEAST = 3;
/** Probes count as missing after twice the balancer's time, and after this at the earliest. */
const MISSED_LEAST_MS = 5000;
/** The rule is loaded again this often: the host's addresses change, and rulesets are flushed. */
const RULE_KEPT_MS = 30_000;

interface Listener {
  readonly server: Server;
  probes: number;
  /** Time of the last probe, or of the opening. */
  probedAtMs: number;
  ruledAtMs: number;
  /** Why the rule could not be loaded. */
  ruleProblem?: string | null;
  /** The last reading of the rule's counter. */
  counted: number;
}

/** The ports of this process, and when each was closed. */
const listeners = new Map<number, Listener>();
const closedAtMs = new Map<number, number>();

/** The path of one address. */
export function openProbePath(
  context: ResourceAgentContext,
  ip: string,
  { probePort: port, settleMs }: PathSettings,
): ClientPath {
  const rule = async (listener: Listener): Promise<void> => {
    [listener.ruledAtMs, listener.counted] = [performance.now(), 0];
    const own = (await context.addresses.list()).map((one) => one.ip);
    listener.ruleProblem = await loadTable(nftOf(context), renderProbeGate(ip, port, own));
  };
  return {
    everyMs: { owner: 1000, standby: 10_000 },
    isLocal: true,
    attract: async () => {
      if (!context.isSupervised) return `probe_port ${port}: only lb-agent can keep it open`;
      const listener = listeners.get(port) ?? (await listen(port));
      if (typeof listener === "string") return listener;
      listeners.set(port, listener);
      await rule(listener);
      return null;
    },
    release: async () => {
      const listener = listeners.get(port);
      if (listener === undefined) return;
      listeners.delete(port);
      listener.server.close();
      closedAtMs.set(port, performance.now());
      // A rule that stays does no harm: it guards a port that is closed.
      await removeTable(nftOf(context), probeTable(port));
    },
    whereTo: async () => {
      const listener = listeners.get(port);
      if (listener === undefined) return { to: "elsewhere", problem: `probe_port ${port}: closed` };
      const missedMs = Math.max(MISSED_LEAST_MS, 2 * settleMs);
      const isOld = performance.now() - listener.ruledAtMs > RULE_KEPT_MS;
      if (isOld || performance.now() - listener.probedAtMs > missedMs / 3)
        await count(context, port);
      if (isOld && listeners.has(port)) await rule(listener);
      return judge(listener, port, missedMs);
    },
    check: async () => {
      // Opening it for a moment would draw clients here, so it is tried on loopback.
      const tried = listeners.has(port) ? null : await listen(port, "127.0.0.1");
      if (typeof tried === "string") return tried;
      tried?.server.close();
      return null;
    },
  };
}

/** True once a probe has come to the open port. */
export async function wasProbed(context: ResourceAgentContext, port: number): Promise<boolean> {
  if (listeners.get(port)?.probes === 0) await count(context, port);
  return (listeners.get(port)?.probes ?? 0) > 0;
}

/** Notes probes that only the kernel has seen: some balancers never complete the handshake. */
async function count(context: ResourceAgentContext, port: number): Promise<void> {
  const counted = await readProbeCount({ run: context.run, callMaxMs: CONNECTION_MAX_MS }, port);
  const listener = listeners.get(port);
  // A table that cannot be read is loaded again, and a failure of that is reported.
  if (listener === undefined || typeof counted === "string" || counted <= listener.counted) return;
  listener.probes = Math.max(listener.probes, counted);
  [listener.counted, listener.probedAtMs] = [counted, performance.now()];
}

/** Time since the port was closed; 0: it never was. */
export function closedForMs(port: number): number {
  return performance.now() - (closedAtMs.get(port) ?? performance.now());
}

function judge(
  { probes, probedAtMs, ruleProblem }: Listener,
  port: number,
  missedMs: number,
): PathLook {
  if (performance.now() - probedAtMs < missedMs) {
    const problem = `port ${port} would pass TCP probes even without the address (${ruleProblem})`;
    return ruleProblem ? { to: "unknown", problem } : { to: "here" };
  }
  return probes < PROBES_LEAST
    ? { to: "unknown", problem: `no balancer probes port ${port}` }
    : { to: "blocked", problem: `the balancer's probes of port ${port} have stopped` };
}

function listen(port: number, host?: string): Promise<Listener | string> {
  const answer = (socket: Socket): void => {
    listener.probes += 1;
    listener.probedAtMs = performance.now();
    socket.on("error", () => {}); // Balancers end their probes with a reset.
    socket.once("data", () => socket.end(ANSWER));
    setTimeout(() => socket.destroy(), CONNECTION_MAX_MS).unref();
  };
  const server = createServer(answer).unref();
  const listener = { server, probes: 0, probedAtMs: performance.now(), ruledAtMs: 0, counted: 0 };
  server.maxConnections = CONNECTIONS_MAX;
  return new Promise((resolve) => {
    server.on("error", (error) => {
      const isTaken = codeOf(error) === "EADDRINUSE";
      resolve(`probe_port ${port}: ${isTaken ? "in use, expected free" : messageOf(error)}`);
    });
    server.listen(host === undefined ? { port } : { port, host }, () => resolve(listener));
  });
}
