import {
  canonicalJson,
  compareText,
  digestText,
  escapeXml,
  md5,
  sortedText,
} from "../../../../base/index.ts";
import {
  type NameValues,
  type OperationRequest,
  type ResourceAgentName,
  renderResourceAgentName,
} from "../../model/index.ts";
import { type OperationSettings, toOnFail } from "./operation-settings.ts";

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
export function onlyNamed(values: NameValues, keeps: (name: string) => boolean): NameValues {
  return Object.fromEntries(Object.entries(values).filter(([name]) => keeps(name)));
}

/** Pacemaker's digest: that of an XML element with the parameters as its sorted attributes. */
export function digestAsPacemaker(parameters: NameValues): string {
  const names = sortedText(Object.keys(parameters));
  const attributes = names.map((name) => ` ${name}="${escapeXml(parameters[name] ?? "")}"`);
  return md5(` <parameters${attributes.join("")}/>\n`);
}

/** Digests are stored, so names are always in code-unit order, here and in the objects above. */
function sorted(values: NameValues): NameValues {
  return Object.fromEntries(Object.entries(values).sort(([a], [b]) => compareText(a, b)));
}
