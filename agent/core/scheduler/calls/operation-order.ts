import { OCF_STATUS } from "../../base/index.ts";
import {
  type Cib,
  listPrimitives,
  type OperationOrder,
  type Primitive,
  primitivesOf,
  type ResourceId,
  withContents,
} from "../../model/index.ts";
import { readOptions } from "../values/cluster-options.ts";
import { expandTemplate, resolveParameters } from "../values/resource-values.ts";
import { digestCall, digestSettings, type ResourceAgentCall } from "./call-digests.ts";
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
): OperationOrder {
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
export function planOperation(
  cib: Cib,
  id: ResourceId,
  what: PlannedOperation,
): OperationOrder | null {
  const stopAs = typeof what === "object" ? what.stopAs : null;
  const configured = listPrimitives(cib).find((each) => each.id === id);
  const primitive = configured ?? (stopAs && defineOrphan(id, stopAs));
  if (primitive === null) return null;
  const task = typeof what === "object" ? "stop" : what === "probe" ? "monitor" : what;
  const settings = resolveAlone(cib, primitive, { task, intervalMs: 0 });
  return buildOrder(id, settings, stopAs ?? callAlone(cib, primitive));
}

/** The digest that a record of this operation carries when nothing has changed since it ran. */
export function digestOperation(
  cib: Cib,
  primitive: Primitive,
  { name, intervalMs }: { readonly name: string; readonly intervalMs: number },
): string {
  const settings = resolveAlone(cib, primitive, { task: name, intervalMs });
  return buildOrder(primitive.id, settings, callAlone(cib, primitive)).digest;
}

/** A resource that the configuration has lost, as it was last called. */
export function defineOrphan(id: ResourceId, { agent, parameters }: ResourceAgentCall): Primitive {
  return { kind: "primitive", id, agent, parameters, meta: {}, operations: [] };
}

// Outside of a transition, rules that ask for a node or for the time do not hold.

function resolveAlone(cib: Cib, primitive: Primitive, key: OperationKey): OperationSettings {
  const options = readOptions(cib.properties, { isQuorate: true });
  return resolveOperation({ cib, options, nowS: null }, expandTemplate(cib, primitive), key);
}

function callAlone(cib: Cib, primitive: Primitive): ResourceAgentCall {
  const top = cib.resources.find((each) =>
    primitivesOf(each).some(({ id }) => id === primitive.id),
  );
  const parents = top ? withContents(top).filter(({ kind }) => kind !== "primitive") : [];
  const source = { cib, context: { nowS: null } };
  const parameters = resolveParameters(source, [primitive, ...parents.reverse()]);
  return { agent: expandTemplate(cib, primitive).agent, parameters };
}
