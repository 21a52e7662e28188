/** Lists the devices of the configuration that are tried for a node, in their order. */
import { compareText } from "../../../base/index.ts";
import {
  type Cib,
  type FencingLevel as ConfiguredLevel,
  listPrimitives,
  type NameValues,
  type NodeName,
  type Primitive,
  type ResourceId,
} from "../model/index.ts";
import type { FenceDevice, FencingLevel } from "./fencing-steps.ts";

/** The node to fence, and what limits the choice of devices. */
export interface DeviceQuestion {
  readonly target: NodeName;
  /** Attributes of the target. */
  readonly attributes: NameValues;
  /** False for a device that may not be used on this node. */
  readonly isAllowedHere: (device: ResourceId) => boolean;
}

/** All fence devices of the configuration that are not switched off. */
export function listDevices(cib: Cib): readonly Primitive[] {
  return listPrimitives(cib).filter(
    ({ agent, meta }) =>
      agent.standard === "stonith" && (meta["target-role"] ?? "").toLowerCase() !== "stopped",
  );
}

/**
 * The levels for a node: those that the configuration has for it, else each device by itself, the
 * one with the highest priority first. A level needs a device that fences.
 */
export function listLevels(cib: Cib, question: DeviceQuestion): readonly FencingLevel[] {
  return listAllLevels(cib, question).filter((level) => !level.every(isCondition));
}

/** True for a level that can fence a node whatever has happened to it. */
export function coversEveryLoss(level: FencingLevel): boolean {
  // fence_kdump switches nothing: it waits for a message from a kernel that has crashed.
  return level.every(({ agent }) => agent.type !== "fence_kdump");
}

/** Such an agent only decides whether the rest of its level is used, but reports a fencing. */
function isCondition({ agent }: FenceDevice): boolean {
  return agent.type.startsWith("fence_heuristics_");
}

function listAllLevels(cib: Cib, question: DeviceQuestion): readonly FencingLevel[] {
  const usable = listDevices(cib).filter(({ id }) => question.isAllowedHere(id));
  const own = (cib.fencingLevels ?? [])
    .filter(({ target }) => isFor(target, question))
    .toSorted((a, b) => a.index - b.index);
  if (own.length === 0) {
    return usable.toSorted(byPriority).map((device) => [deviceOf(device)]);
  }
  return own.flatMap(({ devices }): readonly FencingLevel[] => {
    const found = devices.map((id) => usable.find((device) => device.id === id));
    const known = found.filter((device) => device !== undefined);
    // One power supply that stays on keeps the node running.
    return known.length < devices.length ? [] : [known.map(deviceOf)];
  });
}

function isFor(
  target: ConfiguredLevel["target"],
  { target: node, attributes }: DeviceQuestion,
): boolean {
  switch (target.kind) {
    case "node":
      return target.node === node;
    case "pattern":
      return new RegExp(`^(?:${target.pattern})$`).test(node);
    case "attribute":
      return attributes[target.attribute] === target.value;
  }
}

function byPriority(a: Primitive, b: Primitive): number {
  return priorityOf(b) - priorityOf(a) || compareText(a.id, b.id);
}

function priorityOf({ parameters }: Primitive): number {
  const priority = Number(parameters["priority"] ?? 0);
  return Number.isInteger(priority) ? priority : 0;
}

function deviceOf({ id, agent, parameters }: Primitive): FenceDevice {
  return { device: id, agent, parameters };
}
