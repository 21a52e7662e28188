import { OCF_STATUS } from "../../../../base/index.ts";
import {
  type Cib,
  listPrimitives,
  type OperationRequest,
  type Primitive,
  type ResourceId,
} from "../../model/index.ts";
import { readOptions } from "../values/resource-settings.ts";
import { expandTemplate, type Source } from "../values/resource-values.ts";
import { parametersIn, sourceAt, sourceFor, type Viewpoint } from "../values/single-values.ts";
import { digestCall, digestSettings, type ResourceAgentCall } from "./changed-calls.ts";
import {
  isProbe,
  type OperationKey,
  type OperationSettings,
  resolveOperation,
  toOnFail,
} from "./operation-settings.ts";

/** Operations that `planOperation` can be asked for; a stop can name the call of the start. */
type PlannedOperation =
  | ("start" | "stop" | "probe" | "promote" | "demote" | "reload" | "validate-all")
  | { readonly stopAs: ResourceAgentCall };

/** A complete order for the node that runs the operation. */
export function buildOrder(
  resource: ResourceId,
  settings: OperationSettings,
  call: ResourceAgentCall,
): OperationRequest {
  const { task, intervalMs, timeoutMs, checkLevel } = settings;
  return {
    resource,
    agent: call.agent,
    operation: task,
    intervalMs,
    timeoutMs,
    parameters: call.parameters,
    digest: intervalMs === 0 ? digestCall(call) : digestSettings(call, settings),
    expectedStatus: isProbe(settings) ? null : OCF_STATUS.ok,
    checkLevel,
    onFail: toOnFail(settings.onFail),
  };
}

/**
 * The order for one operation of a primitive outside of any transition: for a node that checks what
 * it runs, drops what it may no longer hold, or does what a person asks for. Null: there is no such
 * primitive.
 */
export function planOperationOn(
  view: Viewpoint,
  id: ResourceId,
  what: PlannedOperation,
): OperationRequest | null {
  return planFrom(sourceFor(view), id, what);
}

/** True when the stop of a primitive has an `on-fail`, of its own or from the defaults. */
export function isOnFailOfStopSet(view: Viewpoint, id: ResourceId): boolean {
  const primitive = listPrimitives(view.cib).find((each) => each.id === id);
  const key = { task: "stop", intervalMs: 0 };
  return (
    primitive !== undefined && resolveAlone(sourceFor(view), primitive, key).isOnFailSet === true
  );
}

/** `planOperationOn` for no particular node or time: rules that ask for either do not hold. */
export function planOperation(
  cib: Cib,
  id: ResourceId,
  what: PlannedOperation,
): OperationRequest | null {
  return planFrom(sourceAt(cib, null), id, what);
}

/** The digest that a record of this operation carries when nothing has changed since it ran. */
export function digestOperation(
  cib: Cib,
  primitive: Primitive,
  { name, intervalMs }: { readonly name: string; readonly intervalMs: number },
): string {
  const source = sourceAt(cib, null);
  const settings = resolveAlone(source, primitive, { task: name, intervalMs });
  return buildOrder(primitive.id, settings, callAlone(source, primitive)).digest;
}

/** A resource that the configuration has lost, as it was last called. */
export function defineOrphan(id: ResourceId, { agent, parameters }: ResourceAgentCall): Primitive {
  return { kind: "primitive", id, agent, parameters, meta: {}, operations: [] };
}

function planFrom(source: Source, id: ResourceId, what: PlannedOperation): OperationRequest | null {
  const stopAs = typeof what === "object" ? what.stopAs : null;
  const configured = listPrimitives(source.cib).find((each) => each.id === id);
  const primitive = configured ?? (stopAs && defineOrphan(id, stopAs));
  if (primitive === null) return null;
  const task = typeof what === "object" ? "stop" : what === "probe" ? "monitor" : what;
  const settings = resolveAlone(source, primitive, { task, intervalMs: 0 });
  return buildOrder(id, settings, stopAs ?? callAlone(source, primitive));
}

function resolveAlone(
  { cib, context: { nowS } }: Source,
  primitive: Primitive,
  key: OperationKey,
): OperationSettings {
  const options = readOptions(cib.properties, { isQuorate: true });
  return resolveOperation({ cib, options, nowS }, expandTemplate(cib, primitive), key);
}

function callAlone(source: Source, primitive: Primitive): ResourceAgentCall {
  const { agent } = expandTemplate(source.cib, primitive);
  return { agent, parameters: parametersIn(source, primitive) };
}
