/** The file of an agent that runs no process: it is there while the resource is started. */

import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { codeOf, OCF_STATUS } from "../base/index.ts";
import {
  describeParameter,
  failed,
  type ResourceAgentActionMetadata,
  type ResourceAgentContext,
  type ResourceAgentParameter,
  type ResourceAgentResult,
  SUCCEEDED,
  textParameter,
} from "./contract.ts";

export interface StateFile {
  /** Its text, or a monitor's result when the file is missing or unreadable. */
  readonly read: () => Promise<string | ResourceAgentResult>;
  /** Makes or replaces it. */
  readonly write: (text: string) => Promise<ResourceAgentResult>;
  readonly remove: () => Promise<ResourceAgentResult>;
}

/**
 * The file that the parameter names, or one of the resource's own in the run folder: `ownName` with
 * the resource in the place of `*`.
 */
export function stateFile(
  context: ResourceAgentContext,
  parameter: string,
  ownName: string,
): StateFile {
  const given = textParameter(context, parameter);
  const resource = context.resource.replace(/[^A-Za-z0-9_.-]/g, "_");
  const path = given ?? join(context.runFolder, ownName.replace("*", resource));
  const attempt = async (act: () => Promise<unknown>): Promise<ResourceAgentResult> => {
    try {
      await act();
      return SUCCEEDED;
    } catch (error) {
      return unusable(path, error);
    }
  };
  return {
    read: async () => {
      try {
        return await readFile(path, "utf8");
      } catch (error) {
        return codeOf(error) === "ENOENT"
          ? failed(OCF_STATUS.notRunning, `state file "${path}": not there`)
          : unusable(path, error);
      }
    },
    write: (text) =>
      attempt(async () => {
        // Only the agent's own folder is made: a wrong path in a parameter is reported, not
        // created.
        if (given === null) await mkdir(dirname(path), { recursive: true });
        await writeFile(path, text);
      }),
    remove: () => attempt(() => rm(path, { force: true })),
  };
}

/** The metadata of the parameter that names the state file. */
export function describeStateFile(name: string, defaultValue: "" | null): ResourceAgentParameter {
  return describeParameter(name, "State file", {
    isUnique: true,
    defaultValue,
    longDescription:
      "The file that exists while the resource is started; by default one per resource.",
  });
}

/** The actions of an agent that keeps a state file and needs little time for any of them. */
export function describeQuickActions(monitorIntervalMs: number): ResourceAgentActionMetadata[] {
  return [
    { name: "start", timeoutMs: 20_000, intervalMs: 0 },
    { name: "stop", timeoutMs: 20_000, intervalMs: 0 },
    { name: "monitor", timeoutMs: 20_000, intervalMs: monitorIntervalMs, depth: 0 },
    { name: "reload", timeoutMs: 20_000, intervalMs: 0 },
    { name: "meta-data", timeoutMs: 5_000, intervalMs: 0 },
    { name: "validate-all", timeoutMs: 20_000, intervalMs: 0 },
  ];
}

function unusable(path: string, error: unknown): ResourceAgentResult {
  if (!(error instanceof Error)) throw error;
  return failed(OCF_STATUS.error, `state file "${path}": ${error.message}`);
}
