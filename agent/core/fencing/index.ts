/** Which device gets which command against the other node, and when that node is fenced. */
import { compareText, type Instant } from "../../../base/index.ts";
import {
  type Cib,
  type FencingLevel as ConfiguredLevel,
  type FenceOrder,
  type FenceOutcome,
  type FencingMethod,
  type FencingRecord,
  listPrimitives,
  type NameValues,
  type NodeName,
  type Primitive,
  type ResourceId,
} from "../model/index.ts";

// Fences the other node: which device gets which command, in which order, and what counts as done.
//
//   waiting ──time──▶ running ──a level has done it──▶ confirming ──heard no more──▶ done
//      ▲                 └──no level has──▶ failed, rests ──┐  └──it still runs──▶ next level
//      └────────────────────────────────────────────────────┘
//
// Levels are tried one after the other; all devices of one must succeed. It goes on until it
// succeeds or is no longer needed: without it none of that node's resources may be taken over.

/** Number of records that are kept. */
export const FENCING_RECORDS_MAX = 50;

/** Time before the next attempt after a failed one, while there are few, in milliseconds. */
export const FENCING_REST_MS = 2000;

/** The same after `stonith-max-attempts` of them. */
export const FENCING_LONG_REST_MS = 60_000;

/**
 * Time for each command of a level that is not the last one, in the first attempt, in milliseconds.
 * A management controller that has died with its host answers nothing, and the next level waits.
 */
export const EARLY_LEVEL_MS = 10_000;

/** It waits for the message of a crash kernel, whose dump the next level would destroy. */
const WAITING_AGENT = "fence_kdump";

/** A device with its agent and parameters. */
export type FenceDevice = Pick<FenceOrder, "device" | "agent" | "parameters">;

/** Devices that are tried together. */
export type FencingLevel = readonly FenceDevice[];

/** A request to fence a node: who wants it, and how. */
export interface FencingRequest {
  readonly target: string;
  readonly method: FencingMethod;
  readonly client: string;
  /** Head start for the other node: the node that serves should win against one that does not. */
  readonly delayMs: number;
  /** True when the devices' own delays are kept. */
  readonly isDelayed: boolean;
  /** True when the target may be fencing this node too, and is to win. */
  readonly letsTargetWin: boolean;
}

/** A fencing under way. */
export interface OpenFencing extends FencingRequest {
  readonly beganAt: Instant;
  readonly phase: "waiting" | "running" | "confirming";
  /**
   * In `waiting`: time to go on. In `confirming`: time by which the node must have fallen silent.
   */
  readonly until: Instant;
  readonly levels: readonly FencingLevel[];
  /** The remaining steps of the current level. */
  readonly steps: readonly Step[];
  readonly usedDevices: readonly string[];
  readonly callId: number | null;
  /** The target's incarnation when a device was told to end it; null: it is not known. */
  readonly life: string | null;
  readonly failedAttempts: number;
  /** Reason why the last attempt failed; "": none has. */
  readonly problem: string;
}

interface Step {
  readonly device: FenceDevice;
  readonly method: FencingMethod;
  /** Its failure is the failure of the level. */
  readonly isNeeded: boolean;
}

/** All that is known of fencing on this node. */
export interface Fencing {
  readonly open: OpenFencing | null;
  /** The newest first. */
  readonly records: readonly FencingRecord[];
}

/** Facts that the machine has to know of its surroundings. */
export interface FencingFacts {
  readonly now: Instant;
  readonly wallMs: number;
  /** The target's incarnation if it is a member now; null: it is not. A reboot begins a new one. */
  readonly targetLife: string | null;
  /** The one in which it was last a member; null or absent: it has been none. */
  readonly formerLife?: string | null;
  /** The target is silent, but has to stay so for a while before it counts as dead. */
  readonly isAwaited: boolean;
  /** Longest time in which a dead member is noticed, in milliseconds. */
  readonly noticedWithinMs: number;
  readonly timeoutMs: number;
  readonly attemptsMax: number;
  readonly nextCallId: number;
  /** The devices that may be used now; asked for at the beginning of each attempt. */
  readonly levels: () => readonly FencingLevel[];
}

/** A step of the machine. `ended`: the record of an attempt that has just ended. */
export interface FencingStep {
  readonly fencing: Fencing;
  readonly order: { readonly callId: number; readonly order: FenceOrder } | null;
  readonly ended: FencingRecord | null;
}

/** Nothing was ever fenced. */
export const NO_FENCING: Fencing = { open: null, records: [] };

/** Begins a fencing, or joins one of the same node that is under way and may speed it up. */
export function beginFencing(fencing: Fencing, request: FencingRequest, now: Instant): Fencing {
  const { open } = fencing;
  if (open !== null && open.target === request.target) {
    const isHurried = open.phase === "waiting" && !request.isDelayed;
    return isHurried ? { ...fencing, open: { ...open, until: now, isDelayed: false } } : fencing;
  }
  const fresh = { steps: [], levels: [], usedDevices: [], callId: null, life: null } as const;
  const begun = { beganAt: now, phase: "waiting", until: now + request.delayMs } as const;
  return { ...fencing, open: { ...request, ...begun, ...fresh, failedAttempts: 0, problem: "" } };
}

/** The fencing is no longer needed. What a device has already begun cannot be undone. */
export function cancelFencing(fencing: Fencing): Fencing {
  return fencing.open === null ? fencing : { ...fencing, open: null };
}

/** A person has made sure that the node can touch nothing. */
export function confirmFencing(
  fencing: Fencing,
  about: Pick<FencingRecord, "target" | "client" | "endedAtWallMs">,
): Fencing {
  const method: FencingMethod = "off";
  const record = { ...about, method, isOk: true, by: ["a person"], tookMs: 0, reason: "" };
  return { open: null, records: keep(record, fencing.records) };
}

/** Goes on as far as time and the membership let it. */
export function stepFencing(fencing: Fencing, facts: FencingFacts): FencingStep {
  const { open } = fencing;
  if (open === null) return idle(fencing);
  const { now } = facts;
  if (open.phase === "confirming") {
    if (facts.targetLife !== open.life) return succeed(fencing, open, facts);
    if (now < open.until) return idle(fencing);
    if (facts.isAwaited)
      return idle({ ...fencing, open: { ...open, until: now + facts.noticedWithinMs } });
    const devices = open.usedDevices.join(", ");
    const reason = `${devices} reported success, but ${open.target} is still running`;
    return tryNextLevel(fencing, { ...open, problem: reason }, facts);
  }
  if (open.phase === "running" || now < open.until) return idle(fencing);
  const levels = facts.levels();
  const attempt = { ...open, phase: "running", levels, problem: "" } as const;
  return tryNextLevel(fencing, attempt, facts);
}

/** A device call has ended; null: the call is no longer awaited. */
export function noteFenceEnd(
  fencing: Fencing,
  ended: { readonly callId: number; readonly outcome: FenceOutcome },
  facts: FencingFacts,
): FencingStep | null {
  const { open } = fencing;
  if (open === null || open.callId !== ended.callId) return null;
  const [step, ...steps] = open.steps;
  const { outcome } = ended;
  if (step === undefined) return null;
  const after = { ...open, callId: null, steps };
  if (outcome.kind !== "done" && step.isNeeded) {
    const { device } = step.device;
    const isForOthers = outcome.kind === "otherNodes";
    const problem = isForOthers ? open.problem : `${device}: ${outcome.reason}`;
    return tryNextLevel(fencing, { ...after, problem }, facts);
  }
  const usedDevices = [...new Set([...open.usedDevices, step.device.device])];
  const used = { ...after, usedDevices };
  if (steps.length > 0) return runStep(fencing, used, facts);
  const { targetLife } = facts;
  const isOver = open.method === "on" || targetLife === null || targetLife !== open.life;
  if (isOver) return succeed(fencing, used, facts);
  // A device may report success wrongly, so wait until the node is no longer heard.
  const until = facts.now + facts.noticedWithinMs;
  return idle({ ...fencing, open: { ...used, phase: "confirming", until } });
}

/** Next time at which the machine acts by itself; null: none. */
export function fencingDeadline({ open }: Fencing): Instant | null {
  return open === null || open.phase === "running" ? null : open.until;
}

function idle(fencing: Fencing): FencingStep {
  return { fencing, order: null, ended: null };
}

function tryNextLevel(fencing: Fencing, open: OpenFencing, facts: FencingFacts): FencingStep {
  const [level, ...levels] = open.levels;
  if (level === undefined) return fail(fencing, open, facts);
  const next = { ...open, phase: "running", levels, usedDevices: [] } as const;
  return runStep(fencing, { ...next, steps: stepsOf(level, open.method) }, facts);
}

/** Several devices, such as two power supplies, are all off before one of them goes on again. */
function stepsOf(level: FencingLevel, method: FencingMethod): readonly Step[] {
  const each = (one: FencingMethod, isNeeded: boolean): readonly Step[] =>
    level.map((device) => ({ device, method: one, isNeeded }));
  if (method !== "reboot" || level.length < 2) return each(method, true);
  return [...each("off", true), ...each("on", false)];
}

function runStep(fencing: Fencing, open: OpenFencing, facts: FencingFacts): FencingStep {
  const [step] = open.steps;
  if (step === undefined) return tryNextLevel(fencing, open, facts);
  const callId = facts.nextCallId;
  const { target, isDelayed, letsTargetWin } = open;
  const { method, device } = step;
  const isFirst = open.usedDevices.length === 0 && open.failedAttempts === 0;
  const order = {
    ...device,
    target,
    method,
    ...(method === "on" && open.method === "reboot" ? ({ endsReboot: true } as const) : {}),
    timeoutMs: hasShortTime(open, step)
      ? Math.min(facts.timeoutMs, EARLY_LEVEL_MS)
      : facts.timeoutMs,
    onTimeoutMs: facts.timeoutMs,
    isDelayed: isDelayed && isFirst,
    letsTargetWin: letsTargetWin && isDelayed && isFirst,
  };
  // Power supplies that go on again may bring the node back: that new incarnation need not end.
  const life = step.isNeeded ? (facts.targetLife ?? facts.formerLife ?? null) : open.life;
  return {
    fencing: { ...fencing, open: { ...open, callId, life } },
    order: { callId, order },
    ended: null,
  };
}

/** A device that is only slow gets its full time in the second attempt. */
function hasShortTime(open: OpenFencing, { device, method }: Step): boolean {
  const isForTarget = ({ parameters }: FenceDevice): boolean => mayFence(parameters, open.target);
  const hasNext = open.failedAttempts === 0 && open.levels.some((one) => one.every(isForTarget));
  return hasNext && method !== "on" && device.agent.type !== WAITING_AGENT;
}

function succeed(fencing: Fencing, open: OpenFencing, facts: FencingFacts): FencingStep {
  const ended = recordOf(open, { isOk: true, reason: "" }, facts);
  return { fencing: { open: null, records: keep(ended, fencing.records) }, order: null, ended };
}

function fail(fencing: Fencing, open: OpenFencing, facts: FencingFacts): FencingStep {
  const none = `no fence device covers ${open.target}`;
  const problem = open.problem === "" ? none : open.problem;
  const failedAttempts = open.failedAttempts + 1;
  const restMs = failedAttempts < facts.attemptsMax ? FENCING_REST_MS : FENCING_LONG_REST_MS;
  const resting = { phase: "waiting", until: facts.now + restMs, callId: null, steps: [] } as const;
  const ended = recordOf(open, { isOk: false, reason: problem }, facts);
  return {
    fencing: {
      open: { ...open, ...resting, failedAttempts, problem },
      records: keep(ended, fencing.records),
    },
    order: null,
    ended,
  };
}

function recordOf(
  open: OpenFencing,
  end: Pick<FencingRecord, "isOk" | "reason">,
  { now, wallMs }: FencingFacts,
): FencingRecord {
  const { target, method, client, usedDevices, beganAt } = open;
  const times = { endedAtWallMs: wallMs, tookMs: now - beganAt };
  return { target, method, client, by: usedDevices, ...end, ...times };
}

/** Merges the records of two nodes, each record once; the newest first. */
export function mergeRecords(
  here: readonly FencingRecord[],
  there: readonly FencingRecord[],
): readonly FencingRecord[] {
  const isSame = (a: FencingRecord, b: FencingRecord): boolean =>
    a.target === b.target && a.endedAtWallMs === b.endedAtWallMs;
  const more = there.filter((one) => !here.some((known) => isSame(known, one)));
  if (more.length === 0) return here;
  return [...here, ...more]
    .toSorted((a, b) => b.endedAtWallMs - a.endedAtWallMs)
    .slice(0, FENCING_RECORDS_MAX);
}

/** Adds a record; a failure that repeats itself is kept once, with its last time. */
function keep(record: FencingRecord, records: readonly FencingRecord[]): readonly FencingRecord[] {
  const [last, ...older] = records;
  const isSame = last !== undefined && !record.isOk && !last.isOk && last.reason === record.reason;
  return [record, ...(isSame ? older : records)].slice(0, FENCING_RECORDS_MAX);
}

// Lists the devices of the configuration that are tried for a node, in their order.

/** The node to fence, and what limits the choice of devices. */
export interface DeviceQuery {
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
export function listLevels(cib: Cib, query: DeviceQuery): readonly FencingLevel[] {
  return listAllLevels(cib, query).filter((level) => !level.every(isCondition));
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

function listAllLevels(cib: Cib, query: DeviceQuery): readonly FencingLevel[] {
  const usable = listDevices(cib).filter(({ id }) => query.isAllowedHere(id));
  const own = (cib.fencingLevels ?? [])
    .filter(({ target }) => isFor(target, query))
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
  { target: node, attributes }: DeviceQuery,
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

/** Values of `pcmk_host_check` with which the lists of the configuration do not count. */
const ASKED: ReadonlySet<string> = new Set(["dynamic-list", "status", "none"]);

/**
 * False for a device whose configuration leaves this node out. Where it has no list, only the
 * device knows, and it may be for every node.
 */
export function mayFence(parameters: NameValues, node: NodeName): boolean {
  const {
    pcmk_host_check: check = "",
    pcmk_host_list: list = "",
    pcmk_host_map: map = "",
  } = parameters;
  if (ASKED.has(check)) return true;
  const mapped = map.split(/[;\s]+/).filter((entry) => /^[^:=]+[:=]./.test(entry));
  const names = [...list.split(/[\s,;]+/), ...mapped.map((entry) => entry.split(/[:=]/)[0] ?? "")];
  const listed = names.filter((name) => name !== "").map((name) => name.toLowerCase());
  if (check !== "static-list" && list + map === "") return true;
  return listed.includes(node.toLowerCase());
}
