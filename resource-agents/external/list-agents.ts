/** The agents of this host, by names of files and units: nothing is run but systemctl. */

import { type Dirent, existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { isDone } from "../../linux/command-result.ts";
import type { ResourceAgentStandard } from "../contract.ts";
import { FENCE_FOLDER_DEFAULT } from "./fence/describe-agent.ts";
import {
  OCF_ROOT_DEFAULT,
  type ResourceAgentFolders,
  type RunResourceAgentCommand,
} from "./load-result.ts";
import { INIT_FOLDER_DEFAULT, isScriptName } from "./lsb-script.ts";
import { SYSTEMD_RUNS } from "./systemd-unit.ts";

const NAMES_MAX = 5000;
const SYSTEMCTL_TIMEOUT_MS = 10_000;
/** Programs in the packages of fence agents that are not fence agents. */
const NOT_FENCE_AGENTS: ReadonlySet<string> = new Set(["fence_ack_manual", "fence_check"]);
/** Init scripts that boot and shut down the host, and helper files beside them. */
const NOT_SCRIPTS: ReadonlySet<string> = new Set([
  "functions",
  "halt",
  "killall",
  "netconsole",
  "network",
  "rc",
  "rcS",
  "README",
  "reboot",
  "sendsigs",
  "single",
  "skeleton",
  "umountfs",
  "umountnfs.sh",
  "umountroot",
]);

/** Full names of this host's agents of one standard, sorted. */
export async function listExternalResourceAgents(
  standard: ResourceAgentStandard,
  run: RunResourceAgentCommand,
  folders: ResourceAgentFolders = {},
): Promise<readonly string[]> {
  switch (standard) {
    case "ocf":
      return sorted(ocfNames(folders.ocfRoot ?? OCF_ROOT_DEFAULT));
    case "lsb":
      return sorted(scriptNames(folders).map((name) => `lsb:${name}`));
    case "systemd":
      return sorted((await unitNames(run)).map((name) => `systemd:${name}`));
    case "service": {
      const names = [...scriptNames(folders), ...(await unitNames(run))];
      return sorted([...new Set(names)].map((name) => `service:${name}`));
    }
    case "stonith":
      return sorted(fenceNames(folders).map((name) => `stonith:${name}`));
  }
}

/** The OCF agents below `root`. A folder that cannot be read counts as empty. */
function ocfNames(root: string): readonly string[] {
  const folder = join(root, "resource.d");
  return entriesOf(folder)
    .filter((entry) => !entry.isFile() && !entry.name.startsWith("."))
    .flatMap(({ name: provider }) =>
      entriesOf(join(folder, provider))
        .filter((entry) => !entry.isDirectory() && !/^\.|\.sh$|-lib$/.test(entry.name))
        .map((entry) => `ocf:${provider}:${entry.name}`),
    );
}

function scriptNames({
  initFolder = INIT_FOLDER_DEFAULT,
}: ResourceAgentFolders): readonly string[] {
  return entriesOf(initFolder)
    .filter((entry) => !entry.isDirectory() && isScriptName(entry.name))
    .map(({ name }) => name)
    .filter((name) => !NOT_SCRIPTS.has(name));
}

function fenceNames({
  fenceFolder = FENCE_FOLDER_DEFAULT,
}: ResourceAgentFolders): readonly string[] {
  return entriesOf(fenceFolder)
    .filter((entry) => !entry.isDirectory())
    .map(({ name }) => name)
    .filter((name) => /^fence_[A-Za-z0-9_-]+$/.test(name) && !NOT_FENCE_AGENTS.has(name));
}

/** Services that systemd has a file of; templates too, with an `@` at the end. */
async function unitNames(run: RunResourceAgentCommand): Promise<readonly string[]> {
  if (!existsSync(SYSTEMD_RUNS)) return [];
  const words = ["list-unit-files", "--type=service", "--no-legend", "--no-pager", "--plain"];
  const result = await run("systemctl", words, { timeoutMs: SYSTEMCTL_TIMEOUT_MS });
  if (!isDone(result)) return [];
  return result.stdout
    .split("\n")
    .map((line) => line.split(/\s+/)[0] ?? "")
    .filter((name) => name.endsWith(".service"))
    .map((name) => name.slice(0, -".service".length));
}

function sorted(names: readonly string[]): readonly string[] {
  return names.toSorted().slice(0, NAMES_MAX);
}

function entriesOf(folder: string): readonly Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch (error) {
    if (error instanceof Error && "code" in error) return [];
    throw error;
  }
}
