import { type Host, killQuietly, type Lab, pause } from "../../lab/index.ts";

/** What a fault works on. */
export interface Ground {
  readonly lab: Lab;
  readonly address: string;
  /** Switches a host on and starts its agent, unless another fault has done so. */
  revive(host: Host): Promise<void>;
}

/** A kind of fault. */
export interface FaultKind {
  readonly durationsMs: readonly number[];
  /** The host itself stays able to serve: with the other one in trouble, it has to. */
  readonly leavesHostWell?: true;
  /** Both hosts may hold the address meanwhile: neither can know of the other. */
  readonly hidesOwners?: true;
  /** Nothing is taken over meanwhile, so no host has to serve. */
  readonly suspendsFailover?: true;
  /** Does it; the returned function ends it. */
  begin(ground: Ground, host: Host): Promise<() => Promise<void>>;
}

/** The agents' ports: tokens, and messages beside them. */
const AGENT_PORTS = [5405, 5406];
const SERVER_PROGRAMS = ["apache2", "httpd"];
const NOTHING = async () => {};

const isAgent = (command: string) => /lb-agent/.test(command);
const isHeartbeat = (command: string) => /lb-heartbeat/.test(command);

/** All kinds of faults by name. A seed means the same sequence as long as this list is the same. */
export const FAULT_KINDS: Readonly<Record<string, FaultKind>> = {
  "power-off": {
    durationsMs: [0, 5_000],
    begin: async ({ revive }, host) => {
      if (host.isUp) await host.crash();
      return () => revive(host);
    },
  },
  "agent-killed": {
    durationsMs: [0, 3_000],
    begin: async ({ revive }, host) => {
      killAll(host, isAgent);
      return () => revive(host);
    },
  },
  "agent-stopped": { durationsMs: [500, 3_000, 10_000], begin: stopping(isAgent) },
  "heartbeat-killed": {
    durationsMs: [0],
    begin: async ({ revive }, host) => {
      killAll(host, isHeartbeat);
      return () => revive(host);
    },
  },
  "heartbeat-stopped": { durationsMs: [2_000, 10_000], begin: stopping(isHeartbeat) },
  "host-paused": { durationsMs: [500, 3_000, 10_000], begin: stopping(() => true) },
  "heartbeat-cut": {
    durationsMs: [3_000, 10_000],
    leavesHostWell: true,
    begin: ({ lab }) => lab.strike({ cutUdpPorts: AGENT_PORTS }),
  },
  "one-way": {
    durationsMs: [3_000, 10_000],
    leavesHostWell: true,
    begin: ({ lab }, host) => lab.strike({ silentPorts: host.ports }),
  },
  "all-cut": {
    durationsMs: [3_000, 8_000],
    leavesHostWell: true,
    hidesOwners: true,
    begin: ({ lab }) => lab.strike({ cutHosts: true }),
  },
  "loss-30": {
    durationsMs: [15_000],
    leavesHostWell: true,
    begin: ({ lab }) => lab.strike({ lossPercent: 30 }),
  },
  "cable-out": {
    durationsMs: [2_000, 8_000],
    hidesOwners: true,
    begin: async ({ lab }, host) => {
      if (host.isUp) await lab.setCable(host, "down");
      return async () => {
        if (host.isUp) await lab.setCable(host, "up");
      };
    },
  },
  "server-killed": {
    durationsMs: [0],
    begin: async (_ground, host) => {
      for (const { pid } of host.processes().filter(isServer)) killQuietly(pid);
      return NOTHING;
    },
  },
  "server-stopped": {
    durationsMs: [20_000],
    begin: async (_ground, host) => {
      const pids = host.processes().filter(isServer);
      return halt(pids.map(({ pid }) => pid));
    },
  },
  "address-deleted": {
    durationsMs: [0],
    begin: ({ address }, host) => change(host, `ip addr del ${address}/32 dev eth0`),
  },
  "address-added": {
    durationsMs: [0],
    begin: ({ address }, host) => change(host, `ip addr add ${address}/32 dev eth0`),
  },
  standby: {
    durationsMs: [3_000],
    begin: async ({ lab }, host) => {
      await insist(lab, `lbctl node standby ${host.name}`);
      return () => insist(lab, `lbctl node unstandby ${host.name}`);
    },
  },
  maintenance: {
    durationsMs: [3_000, 8_000],
    suspendsFailover: true,
    begin: async ({ lab }) => {
      await insist(lab, "lbctl property set maintenance-mode=true");
      return () => insist(lab, "lbctl property set maintenance-mode=false");
    },
  },
  // The host boots while its switch port passes nothing to the other one.
  "reboot-cut-off": {
    durationsMs: [8_000],
    hidesOwners: true,
    begin: async ({ lab, revive }, host) => {
      if (host.isUp) await host.crash();
      const heal = await lab.strike({ cutHosts: true });
      await revive(host);
      return heal;
    },
  },
};

const INSIST_FOR_MS = 60_000;
const INSIST_EVERY_MS = 500;

/** A person's order, repeated on either host until it is taken. */
async function insist(lab: Lab, line: string): Promise<void> {
  for (let waitedMs = 0; waitedMs < INSIST_FOR_MS; waitedMs += INSIST_EVERY_MS) {
    for (const host of lab.hosts) if (await isDone(host, line)) return;
    await pause(INSIST_EVERY_MS);
  }
}

/** Runs a line on a host that may go down meanwhile. */
export async function isDone(host: Host, line: string): Promise<boolean> {
  if (!host.isUp) return false;
  const result = await host.run("sh", ["-c", line], { timeoutMs: 30_000 }).catch(() => null);
  return result?.status === 0;
}

async function change(host: Host, line: string): Promise<() => Promise<void>> {
  await isDone(host, line);
  return NOTHING;
}

function isServer({ name }: { readonly name: string }): boolean {
  return SERVER_PROGRAMS.includes(name);
}

function killAll(host: Host, isMeant: (command: string) => boolean): void {
  for (const pid of pidsOf(host, isMeant)) killQuietly(pid);
}

function stopping(isMeant: (command: string) => boolean): FaultKind["begin"] {
  return async (_ground, host) => halt(pidsOf(host, isMeant));
}

function pidsOf(host: Host, isMeant: (command: string) => boolean): number[] {
  const found = host.processes().filter(({ command }) => isMeant(command.join(" ")));
  return found.map(({ pid }) => pid);
}

/** Processes stand still until the returned function lets them go on. */
function halt(pids: readonly number[]): () => Promise<void> {
  for (const pid of pids) killQuietly(pid, "SIGSTOP");
  return async () => {
    for (const pid of pids) killQuietly(pid, "SIGCONT");
  };
}
