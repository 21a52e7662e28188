import { assert } from "../../../../base/index.ts";
import type { OnFail, OperationDefinition, Primitive } from "../../model/index.ts";
import type { Copy, Facts, Resource } from "../facts.ts";
import { ROLE, readRole } from "../score.ts";
import type { Options } from "../values/resource-settings.ts";
import { parametersOn, resolveValues } from "../values/resource-values.ts";
import { readChoice, readCount, readFlag, readMs } from "../values/scalars.ts";

/** Responses to a failure. Those that only the scheduler knows are restarts to a node. */
export type FailureResponse = OnFail | "ban" | "restartContainer";

/** The name of an operation of a primitive. */
export interface OperationKey {
  readonly task: string;
  readonly intervalMs: number;
}

/** One operation of a primitive, with everything that applies to it filled in. */
export interface OperationSettings extends OperationKey {
  readonly timeoutMs: number;
  readonly onFail: FailureResponse;
  /** True when the configuration names that response. */
  readonly isOnFailSet?: boolean;
  readonly checkLevel: number;
}

/** True for the one-time monitor that finds out the state of a resource. */
export function isProbe({ task, intervalMs }: OperationKey): boolean {
  return task === "monitor" && intervalMs === 0;
}

/** An operation as it is to run: what is configured for it, then the defaults. */
export function resolveOperation(
  { cib, options, nowS }: Pick<Facts, "cib" | "options" | "nowS">,
  { agent, operations }: Primitive,
  key: OperationKey & { readonly isContained?: boolean },
): OperationSettings {
  const { task, intervalMs } = key;
  const definition = findOperation(operations, key);
  const context = { nowS, operation: { name: task, intervalMs }, agent };
  const values = resolveValues([[definition?.options, definition?.optionSets]], context);
  const borrows = isProbe(key) && values["timeout"] === undefined;
  const ownMs = definition?.timeoutMs ?? (borrows ? monitorTimeoutMs(operations) : null);
  resolveValues([[cib.operationDefaults, cib.operationDefaultSets]], context, values);
  const onFail = allowedOnFail(operations, key, values["on-fail"]?.toLowerCase());
  return {
    task,
    intervalMs,
    timeoutMs: (ownMs ?? readMs(values["timeout"], 0)) || options.defaultTimeoutMs,
    onFail: readOnFail(onFail, options) ?? defaultOnFail(key, options),
    isOnFailSet: onFail !== undefined,
    checkLevel: readCount(values["OCF_CHECK_LEVEL"], 0),
  };
}

/** The same on a node. A fence device is started and probed by its monitor, with that timeout. */
export function settleOperation(
  facts: Facts,
  { resource, node }: Copy,
  key: OperationKey,
): OperationSettings {
  const { primitive, container, isFenceDevice } = resource;
  const { task, intervalMs } = key;
  assert(primitive !== null, `${task} of ${resource.id}, which is no primitive`);
  const asked = { task, intervalMs, isContained: container !== null };
  const settings = resolveOperation(facts, primitive, asked);
  if (!isFenceDevice || !(task === "start" || isProbe(key))) return settings;
  const text = parametersOn(facts, resource, node)["pcmk_monitor_timeout"];
  if (text === undefined) return settings;
  return { ...settings, timeoutMs: readMs(text, 0) || facts.options.defaultTimeoutMs };
}

/** The definition of an operation; both halves of a migration may be named `migrate`. */
export function findOperation(
  operations: Primitive["operations"],
  key: OperationKey,
): OperationDefinition | undefined {
  const exact = operations.find((x) => x.name === key.task && x.intervalMs === key.intervalMs);
  if (exact !== undefined || !key.task.startsWith("migrate_")) return exact;
  return operations.find((x) => x.name === "migrate" && x.intervalMs === 0);
}

/** True when the configuration has that operation and it is not switched off. */
export function isConfigured({ primitive }: Resource, { task, intervalMs }: OperationKey): boolean {
  const operations = primitive?.operations ?? [];
  return operations.some((x) => x.name === task && x.intervalMs === intervalMs && isEnabled(x));
}

function isEnabled({ options }: OperationDefinition): boolean {
  return readFlag(options["enabled"], true);
}

function isMonitor({ name, intervalMs }: OperationDefinition): boolean {
  return name === "monitor" && intervalMs > 0;
}

function watchesPromoted(operation: OperationDefinition): boolean {
  return isMonitor(operation) && readRole(operation.options["role"]) === ROLE.promoted;
}

/** A probe that names no timeout has that of the most frequent monitor. */
function monitorTimeoutMs(operations: Primitive["operations"]): number | null {
  const monitors = operations.filter((each) => isMonitor(each) && isEnabled(each));
  return monitors.sort((a, b) => a.intervalMs - b.intervalMs)[0]?.timeoutMs ?? null;
}

/** The value of `on-fail` where it is allowed; undefined: the default. */
function allowedOnFail(
  operations: Primitive["operations"],
  key: OperationKey,
  text?: string,
): string | undefined {
  if (key.task === "stop" && ["standby", "demote", "stop"].includes(text ?? "")) return undefined;
  if (key.task === "demote" && text === undefined) {
    // A demotion has the `on-fail` of a monitor of the promoted role.
    const monitors = operations.filter((each) => watchesPromoted(each) && isEnabled(each));
    const texts = monitors.map(({ options }) => options["on-fail"]?.toLowerCase());
    return texts.findLast((each) => each !== undefined && each !== "demote");
  }
  if (text !== "demote") return text;
  const definition = findOperation(operations, key);
  return definition && (key.task === "promote" || watchesPromoted(definition)) ? text : undefined;
}

function readOnFail(text: string | undefined, options: Options): FailureResponse | null {
  if (text === "fence") return options.isFencingEnabled ? "fence" : "stop";
  if (text === "nothing") return "ignore";
  if (text === "migrate") return "ban";
  return readChoice(text, [
    null,
    "block",
    "standby",
    "ignore",
    "stop",
    "restart",
    "demote",
  ] as const);
}

function defaultOnFail(
  key: { task: string; isContained?: boolean },
  options: Options,
): FailureResponse {
  if (key.isContained === true) return "restartContainer";
  if (key.task !== "stop") return "restart";
  return options.isFencingEnabled ? "fence" : "block";
}

/** The response to a failure as a node is told it. A ban is decided where failures are counted. */
export function toOnFail(response: FailureResponse): OnFail {
  return response === "ban" || response === "restartContainer" ? "restart" : response;
}
