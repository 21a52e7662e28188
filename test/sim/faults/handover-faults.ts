// Planned moves of an address that is handed over, most of them with a fault in their middle.

import { firstCib } from "../../../agent/core/configuration/index.ts";
import { type Change, readPropertyText } from "../../../agent/core/model/index.ts";
import { startDrainTraffic } from "../world/drain-traffic.ts";
import type { Host } from "../world/host.ts";
import { otherSide } from "../world/network.ts";
import { type FaultContext, type FaultKind, type Lasting, pickFault } from "./faults.ts";
import { PROCESS_FAULTS } from "./process-faults.ts";
import { ask, randomRequest } from "./workload.ts";

/** The host of the address steps aside or goes to standby, or it is moved; later that ends. */
export const HANDOVER: FaultKind = { name: "handover", weight: 0, begin: beginHandover };

function beginHandover(context: FaultContext): Lasting | null {
  const { sim, dice } = context;
  const source = sim.hosts.find(({ active }) => active.has("ip"));
  const apply = (...changes: Change[]): boolean => {
    const request = { kind: "apply", changes, isDryRun: false, by: "mover", atWallMs: 0 } as const;
    return ask(sim, dice.pick(sim.hosts).side, request);
  };
  const standby = (name: string, value: string): Change => {
    return { kind: "setNodeAttributes", node: name, values: { standby: value } };
  };
  const free: Change[] = [
    ...sim.hosts.map(({ name }) => standby(name, "")),
    ...context.resources.map((id): Change => ({ kind: "clearResource", id, node: null })),
    { kind: "setResourceMeta", ids: context.resources, values: { "target-role": "" } },
    { kind: "setProperties", values: { "maintenance-mode": "" } },
  ];
  // Failures of earlier moves would soon leave no host to move to.
  const cleanUp = (): void => {
    apply(...free);
    const command = { kind: "cleanup", resource: null, node: null } as const;
    ask(sim, dice.pick(sim.hosts).side, { kind: "command", command, by: "mover", atWallMs: 0 });
  };
  if (source === undefined) {
    cleanUp();
    return null;
  }
  const node = source.name;
  const target = sim.hosts[otherSide(source.side)].name;
  const move: Change = { kind: "moveResource", id: "ip", node: target, activeOn: [node] };
  const way = dice.pick([standby(node, "on"), move, null]);
  // The drain of a new pair outlasts the fault, so only the short ones reach their limit.
  const limit = dice.pick([readPropertyText(firstCib([]).properties, "drain-timeout"), "2s", "8s"]);
  const drain: Change = { kind: "setProperties", values: { "drain-timeout": limit ?? "" } };
  if (!apply(...free, drain, ...(way === null ? [] : [way]))) return null;
  if (way === null) rollRestart(context, [target, node]);
  const endClients = addClients(context, source);
  let struck: Lasting | null = null;
  // The first two steps take some 50 ms, the last one 250 ms, and then connections drain.
  const strikeMs = dice.below(dice.pick([30, 100, 100, 2000]));
  const strike = sim.timeline.after(strikeMs, () => {
    struck = disturb(context, () => apply(...free));
    sim.timeline.after(struck?.forMs ?? 0, endFault);
  });
  const endFault = (): void => {
    struck?.end();
    struck = null;
  };
  const end = (): void => {
    sim.timeline.cancel(strike);
    endFault();
    endClients();
    cleanUp();
  };
  return { forMs: strikeMs + dice.between(3000, 20_000), end };
}

/** Clients of some kind in the drain, and at times a filter or a failure. Returns their end. */
function addClients({ sim, dice: shared }: FaultContext, source: Host): () => void {
  const dice = shared.split(`clients ${sim.timeline.nowMs}`);
  const [old, next] = [source.drains, sim.hosts[otherSide(source.side)].drains];
  const start = sim.timeline.after(dice.between(500, 1500), () => {
    if (old !== source.drains || [...old.draining.values()].every((one) => one.limitMs < 5000))
      return;
    const clients = dice.pick(["download", "retransmit", "vanish", "send seldom"]);
    const fault = dice.pick(["works", "works", "works", "works", "is filtered", "fails"]);
    sim.write(source.name, `clients ${clients}, and the drain ${fault}`);
    old.isFiltered = fault === "is filtered";
    old.problem = fault === "fails" ? "its interface was removed" : "";
    startDrainTraffic(sim.timeline, { old, next, clients });
  });
  return () => {
    sim.timeline.cancel(start);
    [old.isFiltered, old.problem] = [false, ""];
  };
}

/** A rolling restart whose asker keeps no order: it never renews, and may find anything. */
function rollRestart({ sim, dice }: FaultContext, nodes: readonly string[]): void {
  const { side } = dice.pick(sim.hosts);
  const by = "mover";
  for (const node of nodes) {
    const times = { forMs: dice.between(1, 1500), waitMs: 5000, drainMs: dice.pick([0, 0, 3000]) };
    const id = `${node}-${sim.timeline.nowMs}`;
    ask(sim, side, {
      kind: "stepAside",
      order: { id, node, cause: "rolling-restart", by, ...times },
    });
  }
  const command = { kind: "restartResource", resource: "copy", node: nodes[0] ?? "" } as const;
  ask(sim, side, { kind: "command", command, by, atWallMs: 0 });
}

/** A fault, a change of mind, any other request, or nothing. */
function disturb(context: FaultContext, takeBack: () => void): Lasting | null {
  const { sim, dice, resources } = context;
  const choice = dice.below(10);
  if (choice < 5) return pickFault(dice).begin(context);
  if (choice === 5)
    return PROCESS_FAULTS[dice.below(PROCESS_FAULTS.length)]?.begin(context) ?? null;
  if (choice === 6) takeBack();
  if (choice === 7) {
    ask(sim, dice.pick(sim.hosts).side, randomRequest(dice, resources, sim.timeline.nowMs));
  }
  if (choice !== 8) return null;
  const host = dice.pick(sim.hosts);
  const key = `ip ${dice.pick(["migrate_to", "migrate_from", "migrate_from", "stop"])}`;
  if (host.troubles.has(key)) return null;
  host.troubles.set(key, dice.pick(["fails", "hangs"]));
  sim.write(host.name, `${key} ${host.troubles.get(key)}`);
  return { forMs: dice.between(500, 10_000), end: () => host.troubles.delete(key) };
}
