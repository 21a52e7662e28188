/** The restart of a server on both nodes: the passive copy, a handover, the other copy. */

import { describeAbsence } from "../../../agent/core/inspection/index.ts";
import {
  type ClusterStatus,
  type ResourceStatus,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { identifyServer, isAddressName } from "../../../base/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { failed } from "../../ctl-error.ts";
import { resourcesOf } from "../../unknown-name.ts";
import type { Effect, PlannedEffects } from "../../what-if/index.ts";
import { type Call, isRoot } from "../call.ts";
import { AsideRefusal, parseDrain, whileAside } from "../step-aside.ts";

/** Refusals that waiting does not help against. The copy is restarted where it is. */
const LASTING = ["address-stays"];

interface Restart {
  readonly resource: string;
  /** Absent: wherever it runs. */
  readonly node?: string;
}

/** The nodes in the order of their restarts; none: this restart does not roll. */
export function listTurns(status: ClusterStatus, { resource, node }: Restart): readonly string[] {
  const own = resourcesOf(status, resource);
  const isOnBoth = ({ nodes, isManaged, isPromotable }: ResourceStatus): boolean =>
    nodes.length === 2 && isManaged && !isPromotable;
  // Other clones, such as ping, need no handover.
  const isServer = own.some(identifyServer);
  if (!isServer || !own.every(isOnBoth) || listAddresses(status).length === 0) return [];
  return listPassiveFirst(status).filter((name) => name === (node ?? name));
}

/** True for a unit with data, which keeps the virtual IP, unless the operator asks for a drain. */
export async function isInPlace(call: Call, status: ClusterStatus, resource: string) {
  const units = resourcesOf(status, resource).filter((one) => identifyServer(one)?.kind === "unit");
  if (units.length === 0 || parseDrain(call.text("drain")) > 0) return false;
  // The status knows both hosts, and the files of this one may have newer data.
  if (units.some(({ hasData }) => hasData)) return true;
  if (!isRoot()) return false;
  const { hasDataInPlace } = await import("../../init/unit-notes.ts");
  return hasDataInPlace(
    await call.getCib(),
    units.map(({ id }) => withoutNumber(id)),
    call.paths,
  );
}

/** Both nodes; one without an address comes first. */
export function listPassiveFirst(status: ClusterStatus): readonly string[] {
  const serving = listAddresses(status).flatMap(({ nodes }) => nodes);
  return status.nodes
    .map(({ name }) => name)
    .toSorted((a, b) => Number(serving.includes(a)) - Number(serving.includes(b)));
}

/** Calls `restartOn` for each node while it is aside. The first failure ends it. */
export async function roll(
  call: Call,
  agent: AgentClient,
  turns: readonly string[],
  restartOn: (node: string) => Promise<void>,
): Promise<void> {
  const drainMs = parseDrain(call.text("drain"));
  for (const node of turns) {
    const wanted = { node, cause: "rolling-restart", drainMs } as const;
    try {
      await whileAside(agent, wanted, call.terminal.out, () => restartOn(node));
    } catch (error) {
      if (!(error instanceof AsideRefusal)) throw error;
      const goesOn = drainMs === 0 && (call.has("yes") || LASTING.includes(error.reason));
      const way = drainMs === 0 ? " (--yes does it anyway)" : "";
      if (!goesOn) throw failed(error.message, `not restarted on ${node}${way}`);
      call.terminal.err(`Warning: ${error.message}`);
      await restartOn(node);
    }
  }
}

/** Does `work` while the host without addresses is aside, so that a slow start moves nothing. */
export async function whileStandbyAside(
  call: Call,
  agent: AgentClient,
  status: ClusterStatus,
  work: () => Promise<void>,
): Promise<void> {
  const serving = listAddresses(status).flatMap(({ nodes }) => nodes);
  const standby = status.nodes.find(({ name }) => !serving.includes(name));
  if (standby === undefined) return work();
  const wanted = { node: standby.name, cause: "rolling-restart", drainMs: 0 } as const;
  try {
    await whileAside(agent, wanted, call.terminal.out, work);
  } catch (error) {
    if (!(error instanceof AsideRefusal)) throw error;
    call.terminal.err(`Warning: ${error.message}`);
    await work();
  }
}

/** The plan of a restart that rolls: the scheduler alone would restart everything at once. */
export function rollPlan(
  plan: PlannedEffects,
  status: ClusterStatus,
  restart: Restart,
): PlannedEffects {
  const turns = listTurns(status, restart);
  const addresses = listAddresses(status);
  const others = plan.effects.filter((one) => addresses.every(({ id }) => id !== one.resource));
  const effects = turns.flatMap((from) => {
    const to = status.nodes.find(({ name }) => name !== from)?.name ?? null;
    const reason = `${from} steps aside for the restart`;
    const moves = addresses
      .filter(({ nodes }) => nodes.includes(from))
      .map(
        ({ id }): Effect => ({
          what: "move",
          resource: id,
          from,
          to,
          usual: [],
          reason,
          why: [reason],
        }),
      );
    return [...moves, ...others.filter((one) => (one.from ?? one.to) === from)];
  });
  return { ...plan, effects, usualTotalMs: null };
}

/** The warning for a restart without a handover, if it takes a server or address from clients. */
export function warnOfGap({ effects }: PlannedEffects, status: ClusterStatus): readonly string[] {
  const serving = listAddresses(status).flatMap(({ nodes }) => nodes);
  const isNeeded = (one: ResourceStatus) => identifyServer(one) || isAddressName(one.agent);
  const hit = effects.find(
    ({ what, resource, from }) =>
      what === "restart" &&
      serving.includes(from ?? "") &&
      resourcesOf(status, withoutNumber(resource ?? "")).some(isNeeded),
  );
  if (hit === undefined) return [];
  const other = status.nodes.find(({ name }) => name !== hit.from);
  const absence = other && describeAbsence(other);
  const why = absence ? `, because ${other.name} is ${absence}` : "";
  return [`clients are without service during the restart on ${hit.from}${why}`];
}

function listAddresses({ resources }: ClusterStatus): readonly ResourceStatus[] {
  return resources.filter(
    ({ agent, clone, nodes }) => clone === "" && nodes.length > 0 && isAddressName(agent),
  );
}
