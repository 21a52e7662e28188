/** Attributes of the node that agents keep for rules; they last until the node leaves. */

import { join } from "node:path";
import { PATH_DEFAULT } from "../linux/child-process.ts";
import { type CommandResult, describeResult, isDone } from "../linux/command-result.ts";
import type { ResourceAgentContext } from "./contract.ts";

/** The tool that keeps attributes of a node. */
const TOOL = "attrd_updater";
/** Longest time for a call of the tool; then it is ended. */
export const TOOL_TIMEOUT_MS = 10_000;

/**
 * Sets several attributes, or removes those with an empty value. The daemon takes all at once and
 * starts no program for it; elsewhere the tool is called for each. Null on success, else the
 * reason.
 */
export async function writeAttributes(
  context: ResourceAgentContext,
  values: Readonly<Record<string, string>>,
): Promise<string | null> {
  if (context.writeAttributes !== undefined) return await context.writeAttributes(values);
  for (const [name, value] of Object.entries(values)) {
    const change = value === "" ? ["-D"] : ["-U", value, "-d", "0"];
    const result = await callAttributeTool(context, ["-n", name, ...change]);
    if (!isDone(result)) return `attribute ${name}: not changed, ${describeResult(result)}`;
  }
  return null;
}

/** Calls `attrd_updater`: from the cluster's tools folder if there is one, else from PATH. */
export function callAttributeTool(
  context: ResourceAgentContext,
  args: readonly string[],
): Promise<CommandResult> {
  const { toolsFolder, node } = context;
  const environment: Record<string, string> = {};
  if (node !== undefined) environment["OCF_RESKEY_CRM_meta_on_node"] = node;
  if (toolsFolder === undefined) return context.run(TOOL, args, { timeoutMs: TOOL_TIMEOUT_MS });
  environment["PATH"] = pathWith(toolsFolder);
  const tool = join(toolsFolder, TOOL);
  return context.run(tool, args, { timeoutMs: TOOL_TIMEOUT_MS, environment });
}

/** A PATH in which the tools of this folder are found first. */
export function pathWith(toolsFolder: string): string {
  return `${toolsFolder}:${process.env["PATH"] ?? PATH_DEFAULT}`;
}
