/** The file of an agent that runs no process: it is there while the resource is started. */

import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname, isAbsolute, join } from "node:path";
import { OCF_STATUS } from "../agent/core/base/index.ts";
import type { ResourceAgentContext, ResourceAgentResult } from "./contract.ts";
import { failed, SUCCEEDED, textParameter } from "./contract.ts";

/** A state file, and what it holds. */
export interface StateFile {
  readonly path: string;
  /** Its text, or the result of a monitor: not started, or not to be read. */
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
    path,
    read: async () => {
      try {
        return await readFile(path, "utf8");
      } catch (error) {
        const isAbsent = error instanceof Error && "code" in error && error.code === "ENOENT";
        return isAbsent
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

/** Explains what is wrong with the parameter that names the file; null: nothing. */
export function explainStatePath(
  context: Pick<ResourceAgentContext, "parameters">,
  parameter: string,
): string | null {
  const given = textParameter(context, parameter);
  if (given === null || isAbsolute(given)) return null;
  return `${parameter} "${given}": expected an absolute path`;
}

function unusable(path: string, error: unknown): ResourceAgentResult {
  if (!(error instanceof Error)) throw error;
  return failed(OCF_STATUS.error, `state file "${path}": ${error.message}`);
}
