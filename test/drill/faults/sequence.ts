import { type Host, type Lab, monotonicMs, pause } from "../../lab/index.ts";
import type { Watch } from "../../lab/watch/index.ts";
import { runShown } from "../cluster.ts";
import type { Printer } from "../printer.ts";
import type { Protection } from "../protection.ts";
import { untilReady } from "../status.ts";
import { FAULT_KINDS, type Ground, isDone } from "./kinds.ts";
import type { Strike } from "./plan.ts";
import { type Effect, findBroken, findTwoOwners } from "./rules.ts";

/** How long the pair may take to be well again by itself after the last fault. */
const READY_LIMIT_MS = 90_000;
const CHANGE_EVERY_MS = 5_000;
const REVIVE_LIMIT_MS = 60_000;
/** After this time a device has switched on again what it has switched off. */
const FENCING_OVER_MS = 10_000;
const ENDS_AGENT = /^(power-off|reboot-cut-off|agent-killed|heartbeat-killed)$/;

/** Where a sequence runs. */
export interface Stage {
  readonly lab: Lab;
  readonly watch: Watch;
  /** Of an IPv6 address that goes with the first one: only its owners are judged. */
  readonly watch6: Watch;
  readonly address: string;
  readonly revive: Ground["revive"];
  readonly protection: Protection;
  readonly hasHandover: boolean;
  readonly printer: Printer;
}

/** Strikes a pair that is well by a plan, and returns the rules that were broken. */
export async function runSequence(
  stage: Stage,
  plan: readonly Strike[],
): Promise<readonly string[]> {
  const { lab, watch, printer } = stage;
  const effects: Effect[] = [];
  const fromAt = monotonicMs();
  const changes = keepChanging(lab);
  const strikes = plan.map((strike) => perform({ strike, stage, effects, fromAt }));
  await printer.during("faults strike", Promise.all(strikes));
  const acknowledged = await changes.stop();
  await switchOnLeftOff(stage, effects);
  const settling = settle(stage);
  const unsettled = await printer.during("waiting until the pair is well by itself", settling);
  const seen = {
    fromAt,
    toAt: monotonicMs(),
    owners: watch.owners,
    probes: watch.probes,
    effects,
    hosts: lab.hosts.map(({ name }) => name),
    protection: stage.protection,
    hasHandover: stage.hasHandover,
  };
  const ofIpv6 = findTwoOwners({ ...seen, owners: stage.watch6.owners }).map(
    (one) => `IPv6: ${one}`,
  );
  return [...findBroken(seen), ...ofIpv6, ...unsettled, ...(await findLost(lab, acknowledged))];
}

interface Performance {
  readonly strike: Strike;
  readonly stage: Stage;
  readonly effects: Effect[];
  readonly fromAt: number;
}

async function perform({ strike, stage, effects, fromAt }: Performance): Promise<void> {
  await pause(Math.max(0, fromAt + strike.atMs - monotonicMs()));
  const { lab, watch, printer } = stage;
  const kind = FAULT_KINDS[strike.fault];
  if (kind === undefined) throw new Error(`no fault ${strike.fault}`);
  const active = lab.hosts.find(({ name }) => watch.ownersNow().includes(name)) ?? lab.hosts[0];
  const host = strike.host === "active" ? active : lab.peerOf(active);
  const startAt = monotonicMs();
  const { leavesHostWell = false, hidesOwners = false, suspendsFailover = false } = kind;
  const effect = {
    fault: strike.fault,
    host: host.name,
    fromAt: startAt,
    leavesHostWell,
    hidesOwners,
    suspendsFailover,
  };
  const index = effects.push({ ...effect, toAt: Number.POSITIVE_INFINITY }) - 1;
  const at = `+${((startAt - fromAt) / 1000).toFixed(1)} s`;
  printer.say(`  ${at.padEnd(9)} ${strike.fault} on ${host.name} for ${strike.forMs / 1000} s`);
  const end = await kind.begin(stage, host);
  await pause(strike.forMs);
  await end();
  effects[index] = { ...effect, toAt: monotonicMs() };
}

/** Hosts are switched on one after the other fault, and their agents started as systemd would. */
export function makeReviver(): Ground["revive"] {
  const turns = new Map<string, Promise<void>>();
  const revive = async (host: Host): Promise<void> => {
    if (!host.isUp) await host.boot();
    for (let waitedMs = 0; waitedMs < REVIVE_LIMIT_MS; waitedMs += 500) {
      if (!host.isUp || (await isDone(host, "lbctl cluster start"))) return;
      await pause(500);
    }
  };
  return (host) => {
    const turn = (turns.get(host.name) ?? Promise.resolve()).then(() => revive(host));
    turns.set(host.name, turn);
    return turn;
  };
}

/** Changes the configuration on either host in turn; `stop` tells which were acknowledged. */
function keepChanging(lab: Lab) {
  const acknowledged: string[] = [];
  let isOver = false;
  const work = (async () => {
    for (let turn = 0; !isOver; turn++) {
      const host = lab.hosts[turn % 2 === 0 ? 0 : 1];
      const name = `change${turn}`;
      if (await isDone(host, `lbctl node attribute ip1 ${name}=1`)) acknowledged.push(name);
      await pause(CHANGE_EVERY_MS);
    }
  })();
  return {
    stop: async (): Promise<readonly string[]> => {
      isOver = true;
      await work;
      return acknowledged;
    },
  };
}

/** A node that dies between the off and the on of a fencing leaves the other one to a person. */
async function switchOnLeftOff(stage: Stage, effects: readonly Effect[]): Promise<void> {
  const { lab, protection, printer } = stage;
  const hasDied = ({ name }: Host): boolean =>
    effects.some(({ fault, host }) => host === name && ENDS_AGENT.test(fault));
  if (protection !== "fencing" || !lab.hosts.some(hasDied)) return;
  await pause(FENCING_OVER_MS);
  for (const host of lab.hosts.filter((each) => !each.isUp && hasDied(lab.peerOf(each)))) {
    printer.say(`  ${host.name} was left off by a node that died: a person switches it on`);
    await stage.revive(host);
  }
}

async function settle({ lab, watch }: Stage): Promise<readonly string[]> {
  try {
    await untilReady(lab, READY_LIMIT_MS);
  } catch (error) {
    return [`not well by itself: ${error instanceof Error ? error.message : error}`];
  }
  const isServed = await watch.untilHealthy({ forMs: 1_000, limitMs: READY_LIMIT_MS });
  return isServed ? [] : ["not well by itself: the cluster is ready and the client is not served"];
}

/** Acknowledged changes that a node lacks, unless either status says that they were set aside. */
async function findLost(lab: Lab, acknowledged: readonly string[]): Promise<readonly string[]> {
  const up = lab.hosts.filter(({ isUp }) => isUp);
  const ask = (words: readonly string[]) =>
    Promise.all(up.map(async (host) => (await host.run("lbctl", words)).stdout));
  const configs = await ask(["config", "--output-format", "json"]);
  const lost = acknowledged.filter((name) => configs.some((text) => !text.includes(`"${name}"`)));
  if (lost.length === 0) return [];
  const isTold = (await ask(["status"])).some((text) => /set aside/.test(text));
  return isTold ? [] : [`acknowledged and not on both nodes: ${lost.join(", ")}`];
}

/** What both hosts say of themselves, for who looks into a broken rule. */
export async function showStatus(lab: Lab, printer: Printer): Promise<void> {
  for (const host of lab.hosts) {
    if (host.isUp) await runShown(host, "lbctl status --full", { printer }).catch(() => {});
  }
}
