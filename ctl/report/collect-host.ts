/** Everything that this host knows of the cluster, as files without passwords and keys. */

import {
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { release, version } from "node:os";
import { join } from "node:path";
import { RELEASE } from "../../agent/core/model/index.ts";
import { asObject, messageOf, shownCommands } from "../../base/index.ts";
import { systemCode } from "../ctl-error.ts";
import { clusterFilePaths } from "../host/cluster-texts.ts";
import { hideParameterSecrets } from "../parameter-secrets.ts";
import type { Session } from "../session.ts";
import { renderJson } from "../shown-facts.ts";
import type { Outputs, runForReport } from "./run-for-report.ts";

/** The period that a report covers, in wall-clock milliseconds. */
export interface Period {
  readonly sinceMs: number;
  readonly untilMs: number;
}

const LOG_NAME = /^agent\d*\.log$/;
const RECORDING_NAME = /^recording-(\d{4}-\d\d-\d\dT\d\d)(\d\d)(\d\d\.\d+Z)\.rec$/;
const LEFT_OUT = "An earlier build made this recording. It may hold an IPMI key or a webhook.\n";
const TIME_OF_LINE = /^\{"at":"([^"]+)"/;

/** Commands of `lbctl` and of the host; if one is missing or fails, its file says so. */
const COMMANDS: Outputs = {
  "status.txt": ["lbctl", "status", "--full"],
  "configuration.txt": ["lbctl", "config"],
  "drift.txt": ["lbctl", "drift"],
  "timeline.txt": ["lbctl", "timeline", "--full", "--since", "31d"],
  "addresses.txt": ["ip", "-details", "address"],
  "routes.txt": ["ip", "route", "show", "table", "all"],
  "journal.txt": ["journalctl", "--unit=lb-agent", "--lines=5000", "--no-pager"],
};

/** Writes the files; the agent may be down. Returns what could not be read, one line each. */
export async function collectHost(
  { paths }: Pick<Session, "paths">,
  folder: string,
  period: Period,
  run: typeof runForReport,
): Promise<readonly string[]> {
  mkdirSync(folder, { recursive: true });
  const kept = [
    () => writeFileSync(join(folder, "versions.txt"), describeVersions()),
    () => copyFileSync(clusterFilePaths(paths.etc).config, join(folder, "cluster.yaml")),
    () => copyLogs(paths.log, folder, period),
    () => writeCib(paths.lib, folder),
  ];
  const problems: string[] = [];
  for (const keep of kept) {
    try {
      await keep();
    } catch (error) {
      // The other files are still useful; if the folder takes no file at all, `run` below fails.
      if (systemCode(error) === "" && !(error instanceof SyntaxError)) throw error;
      problems.push(messageOf(error));
    }
  }
  await run(COMMANDS, folder);
  return problems;
}

function describeVersions(): string {
  const system = readFileSync("/etc/os-release", "utf8");
  const [, name = ""] = /^PRETTY_NAME="?([^"\n]*)/m.exec(system) ?? [];
  return [
    `lbctl ${RELEASE}`,
    `Node.js ${process.version}`,
    `${name}, kernel ${release()}, ${version()}`,
    "",
  ].join("\n");
}

function copyLogs(from: string, folder: string, { sinceMs, untilMs }: Period): void {
  for (const name of readdirSync(from)) {
    const path = join(from, name);
    const isOver = statSync(path).mtimeMs < sinceMs;
    if (LOG_NAME.test(name) && !isOver) {
      const lines = readFileSync(path, "utf8").split("\n");
      const wanted = lines.filter((line) => {
        const at = Date.parse(TIME_OF_LINE.exec(line)?.[1] ?? "");
        return !(at < sinceMs || at > untilMs);
      });
      writeFileSync(join(folder, name), shownCommands(wanted.join("\n")));
    }
    const [, hour, minute, second] = RECORDING_NAME.exec(name) ?? [];
    if (hour === undefined || isOver) continue;
    if (Date.parse(`${hour}:${minute}:${second}`) > untilMs) continue;
    if (mayHoldSecrets(readFileSync(path, "utf8"))) {
      writeFileSync(join(folder, `${name}.left-out`), LEFT_OUT);
    } else copyFileSync(path, join(folder, name));
  }
}

/** A recording cannot be cleaned afterwards: its digests are made of the secrets. */
function mayHoldSecrets(recording: string): boolean {
  if (/^.*"hidesWebhooks":true/.test(recording)) return false;
  const hasWebhook = /recipient/i.test(recording) && /https?:\/\//.test(recording);
  return hasWebhook || /hexadecimal[_-]kg/.test(recording);
}

/** The configuration on this disk, without its digests: they would allow guessing passwords. */
async function writeCib(lib: string, folder: string): Promise<void> {
  const record: unknown = JSON.parse(readFileSync(join(lib, "cib.json"), "utf8"));
  const content = { ...asObject(asObject(record)["content"]), lineage: undefined };
  const shown = await hideParameterSecrets(content);
  writeFileSync(join(folder, "cib.json"), `${renderJson(shown)}\n`);
}
