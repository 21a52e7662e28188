/** Resource agents as `pcs resource list` and `describe` print them. */
import { renderDuration } from "../../agent/core/configuration/index.ts";
import { oneLine } from "../../base/index.ts";
import type {
  ResourceAgentMetadata,
  ResourceAgentParameter,
  ResourceAgentSummary,
} from "../local-agents/index.ts";
import { joinSections, titled } from "./listing-parts.ts";

const NOT_OPERATIONS: ReadonlySet<string> = new Set(["meta-data", "validate-all", "repair"]);

export function renderResourceAgentLine({ name, shortDescription }: ResourceAgentSummary): string {
  return shortDescription === "" ? name : `${name} - ${oneLine(shortDescription)}`;
}

export function renderResourceAgentDescription(
  name: string,
  metadata: ResourceAgentMetadata,
  { isFull }: { readonly isFull: boolean },
): string {
  const { shortDescription, longDescription, parameters, standard } = metadata;
  const shown = parameters.filter((each) => isFull || !isHidden(each));
  const title = standard === "stonith" ? "Stonith options:" : "Resource options:";
  return joinSections([
    [renderResourceAgentLine({ name, shortDescription })],
    longDescription === "" ? [] : [oneLine(longDescription)],
    titled(title, shown.map(renderParameter)),
    ["Default operations:", ...metadata.actions.flatMap(renderOperation)],
  ]);
}

function isHidden({ isAdvanced, isDeprecated }: ResourceAgentParameter): boolean {
  return isAdvanced === true || isDeprecated === true;
}

function renderParameter(parameter: ResourceAgentParameter): string {
  const { name, isRequired, isUnique, uniqueGroup, isDeprecated, defaultValue } = parameter;
  const unique = uniqueGroup === undefined ? " (unique)" : ` (unique group: ${uniqueGroup})`;
  const marks = [
    ...(isDeprecated === true ? [" (deprecated)"] : []),
    ...(isRequired ? [" (required)"] : []),
    ...(isUnique ? [unique] : []),
  ].join("");
  const hasDefault = defaultValue !== null && defaultValue !== "";
  const fallback = hasDefault ? ` Default: ${oneLine(defaultValue)}.` : "";
  const text = oneLine(parameter.longDescription || parameter.shortDescription);
  return `  ${name}${marks}: ${text || "No description available"}${fallback}`;
}

function renderOperation(action: ResourceAgentMetadata["actions"][number]): readonly string[] {
  const { name, intervalMs, timeoutMs, depth = 0, role } = action;
  if (NOT_OPERATIONS.has(name)) return [];
  return [
    `  ${name}:`,
    `    interval=${renderDuration(intervalMs)}`,
    `    timeout=${renderDuration(timeoutMs)}`,
    ...(role === undefined ? [] : [`    role=${role}`]),
    ...(depth === 0 ? [] : [`    OCF_CHECK_LEVEL=${depth}`]),
  ];
}
