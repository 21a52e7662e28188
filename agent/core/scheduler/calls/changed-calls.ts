import {
  assert,
  canonicalJson,
  compareText,
  digestText,
  escapeXml,
  md5,
  sortedText,
} from "../../../../base/index.ts";
import {
  type NameValues,
  type OperationRecord,
  type OperationRequest,
  type ResourceAgentName,
  type ResourceHistory,
  renderResourceAgentName,
} from "../../model/index.ts";
import type { Copy, Entry, Facts, Resource } from "../facts.ts";
import { parametersOn } from "../values/resource-values.ts";
import { compareVersions } from "../values/scalars.ts";
import {
  findOperation,
  type OperationKey,
  type OperationSettings,
  settleOperation,
  toOnFail,
} from "./operation-settings.ts";

// Comparisons of the way in which an operation was called with the way in which it would be now.

/**
 * Consequence of the parameters with which a result was obtained. `unknown`: they are not recorded.
 * `reload`: the agent can take the new ones while it runs. `reschedule`: a recurring operation is
 * issued again. `restart`: only a restart will do.
 */
export type CallChange = "unknown" | "match" | "reload" | "restart" | "reschedule";

/** One failure, as a record or a failcount tells it. */
export type KnownFailure = Pick<OperationRecord, "operation" | "intervalMs" | "definition">;

/** Compares the parameters with which a result was obtained to those that are configured now. */
export function compareCall(facts: Facts, resource: Resource, entry: Entry): CallChange {
  const { record, node, intervalMs } = entry;
  if (entry.isExpiredFailure) return "restart";
  if (record.pacemaker !== undefined) {
    const { digest, restartDigest, forceRestart } = record.pacemaker;
    const parameters = foreignParameters(facts, resource, entry);
    if (restartDigest !== null) {
      const names = forceRestart?.split(" ");
      const kept = onlyNamed(parameters, (name) => names?.includes(name) ?? true);
      if (digestAsPacemaker(kept) !== restartDigest) return "restart";
    }
    if (digest === null) return "unknown";
    if (digest === digestAsPacemaker(parameters)) return "match";
    if (intervalMs > 0) return "reschedule";
    // Parameters of the operation itself reach the agent only when the operation runs again.
    const hasOwn = Object.keys(operationParameters(resource, entry)).length > 0;
    return restartDigest === null || hasOwn ? "restart" : "reload";
  }
  if (record.digest === "") return "unknown";
  const call = callOn(facts, { resource, node });
  if (intervalMs > 0) {
    const settings = settleOperation(facts, { resource, node }, entry);
    return digestSettings(call, settings) === record.digest ? "match" : "reschedule";
  }
  if (digestCall(call) === record.digest) return "match";
  const { restart } = record;
  if (restart === undefined || isAgentChanged(resource, entry.source)) return "restart";
  const isKept = digestRestart(call.parameters, restart.parameters) === restart.digest;
  return isKept ? "reload" : "restart";
}

/**
 * True when only parameters that a report would hide have changed. Pacemaker treats those as
 * unchanged when it reads a document as a simulation.
 */
export function hasOnlySecretsChanged(facts: Facts, resource: Resource, entry: Entry): boolean {
  const { pacemaker } = entry.record;
  if (pacemaker === undefined || pacemaker.secureDigest === null) return false;
  const secret = (pacemaker.secureParameters ?? "").split(" ");
  const isOld = compareVersions(pacemaker.featureSet ?? "3.20.0", "3.16.0") < 0;
  const all = isOld
    ? parametersOn(facts, resource, entry.node)
    : foreignParameters(facts, resource, entry);
  const isOfFencer = (name: string): boolean =>
    isOld && resource.isFenceDevice && (name.startsWith("pcmk_") || name === "provides");
  const shown = onlyNamed(all, (name) => !secret.includes(name) && !isOfFencer(name));
  return digestAsPacemaker(shown) === pacemaker.secureDigest;
}

/** True when the resource was started with another agent than it has now. */
export function isAgentChanged({ primitive }: Resource, { lastCall }: ResourceHistory): boolean {
  if (lastCall === undefined || primitive === null) return false;
  return renderResourceAgentName(lastCall.agent) !== renderResourceAgentName(primitive.agent);
}

/**
 * True when the definition of a failed operation has changed since: other parameters of its
 * resource, another agent, another timeout. The former definition is recorded with the failure;
 * without that record (in a history from Pacemaker) it counts as unchanged.
 */
export function isRedefined(facts: Facts, copy: Copy, failure: KnownFailure): boolean {
  const { operation: task, intervalMs, definition } = failure;
  if (definition === undefined) return false;
  const settings = settleOperation(facts, copy, { task, intervalMs });
  return digestSettings(callOn(facts, copy), settings) !== definition;
}

/** The agent of a primitive, and the parameters that it gets on a node. */
export function callOn(facts: Facts, { resource, node }: Copy): ResourceAgentCall {
  assert(resource.primitive !== null, `call of ${resource.id}, which is no primitive`);
  return { agent: resource.primitive.agent, parameters: parametersOn(facts, resource, node) };
}

/** Names that never take part in a digest of Pacemaker. */
const LEFT_OUT = /^(CRM_meta_.*|id|crm_feature_set|op-digest|on_node(_uuid)?|pcmk_external_ip)$/;

function foreignParameters(facts: Facts, resource: Resource, entry: Entry): NameValues {
  const { node, intervalMs } = entry;
  const all = { ...parametersOn(facts, resource, node), ...operationParameters(resource, entry) };
  const kept = onlyNamed(all, (name) => !LEFT_OUT.test(name));
  if (intervalMs === 0) return kept;
  const { timeoutMs } = settleOperation(facts, { resource, node }, entry);
  return { ...kept, CRM_meta_timeout: String(timeoutMs) };
}

/** Parameters for this operation alone; Pacemaker keeps the check level among them. */
function operationParameters({ primitive }: Resource, key: OperationKey): NameValues {
  const definition = findOperation(primitive?.operations ?? [], key);
  const level = definition?.options["OCF_CHECK_LEVEL"];
  return { ...definition?.parameters, ...(level === undefined ? {} : { OCF_CHECK_LEVEL: level }) };
}

export interface ResourceAgentCall {
  readonly agent: ResourceAgentName;
  readonly parameters: NameValues;
}

/** Digest of agent name and parameters: another one means that the resource must restart. */
export function digestCall({ agent, parameters }: ResourceAgentCall): string {
  return digestText(
    JSON.stringify({ agent: renderResourceAgentName(agent), parameters: sorted(parameters) }),
  );
}

/**
 * Digest of all settings of an operation. A change of its timeout, check level or on-fail alone
 * issues a recurring operation again without a restart, and ends a failure.
 */
export function digestSettings(
  call: ResourceAgentCall,
  settings: Omit<OperationSettings, "task">,
): string {
  const { timeoutMs, checkLevel } = settings;
  const parameters = sorted(call.parameters);
  const [agent, onFail] = [renderResourceAgentName(call.agent), toOnFail(settings.onFail)];
  return digestText(JSON.stringify({ agent, checkLevel, onFail, parameters, timeoutMs }));
}

/** The same digest of a complete order. */
export function digestOrder(order: OperationRequest): string {
  return digestSettings(order, order);
}

/** Digest of the parameters for which a change needs a restart. */
export function digestRestart(parameters: NameValues, names: readonly string[]): string {
  return digestText(canonicalJson(onlyNamed(parameters, (name) => names.includes(name))));
}

/** The values whose names pass a test. */
function onlyNamed(values: NameValues, keeps: (name: string) => boolean): NameValues {
  return Object.fromEntries(Object.entries(values).filter(([name]) => keeps(name)));
}

/** Pacemaker's digest: that of an XML element with the parameters as its sorted attributes. */
function digestAsPacemaker(parameters: NameValues): string {
  const names = sortedText(Object.keys(parameters));
  const attributes = names.map((name) => ` ${name}="${escapeXml(parameters[name] ?? "")}"`);
  return md5(` <parameters${attributes.join("")}/>\n`);
}

/** Digests are stored, so names are always in code-unit order, here and in the objects above. */
function sorted(values: NameValues): NameValues {
  return Object.fromEntries(Object.entries(values).sort(([a], [b]) => compareText(a, b)));
}
