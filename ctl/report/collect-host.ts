/** The parts of a report: those of this host, and the peer's. */
import {
  appendFileSync,
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { release, version } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { isReleasedWord, RELEASE, reportPartName } from "../../agent/core/model/index.ts";
import { asObject, messageOf, shownCommands } from "../../base/index.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { CtlError, orError, systemCode } from "../ctl-error.ts";
import { clusterFilePaths } from "../host/cluster-texts.ts";
import { hideParameterSecrets } from "../parameter-secrets.ts";
import type { Session } from "../session.ts";
import { renderJson } from "../shown-facts.ts";

// Everything that this host knows of the cluster, as files without passwords and keys.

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

/** Longest time for each command; the report is made without those that hang. */
const COMMAND_MAX_MS = 15_000;
const OUTPUT_MAX_BYTES = 32 * 1024 * 1024;

/** Commands by the names of the files that get their output. */
type Outputs = Readonly<Record<string, readonly [string, ...string[]]>>;

/** Runs all commands at once, each into its file. `lbctl` means the running program. */
export async function runForReport(outputs: Outputs, folder: string): Promise<void> {
  const own = [...process.execArgv, process.argv[1] ?? ""];
  const runs = Object.entries(outputs).map(async ([name, [program, ...rest]]) => {
    const isOwn = program === "lbctl";
    const args = isOwn ? [...own, ...rest] : rest;
    const text = await outputOf(isOwn ? process.execPath : program, args);
    writeFileSync(join(folder, name), isOwn ? text : shownCommands(text));
  });
  await Promise.all(runs);
}

/** A command's whole output, and the reason for a failure that it did not report itself. */
async function outputOf(program: string, args: readonly string[]): Promise<string> {
  const { stdout, stderr, failed, timedOut, shortMessage } = await execa(program, args, {
    stdin: "ignore",
    reject: false,
    stripFinalNewline: false,
    timeout: COMMAND_MAX_MS,
    killSignal: "SIGKILL",
    maxBuffer: OUTPUT_MAX_BYTES,
  });
  const isExplained = !failed || (stderr !== "" && !timedOut);
  return `${stdout}${stderr}${isExplained ? "" : `${shortMessage}\n`}`;
}

/** More parts than the largest archive that a node can produce. */
const PARTS_MAX = 4000;

/** Fetches a node's own archive, part by part. Returns "" on success, otherwise the reason. */
export async function fetchReport(
  agent: AgentClient,
  node: string,
  { path, sinceMs, untilMs }: Period & { readonly path: string },
): Promise<string> {
  for (let number = 0; number < PARTS_MAX; number++) {
    const name = reportPartName({ number, sinceMs, untilMs });
    const files = await orError(agent.readFiles(node, [name]));
    if (files instanceof CtlError) {
      return isReleasedWord("unknown-files", files.message)
        ? "its release cannot create reports"
        : files.message;
    }
    const [part] = files;
    if (part === undefined || part.problem !== "") return part?.problem ?? "no answer";
    if (part.text === "") return number === 0 ? "an empty answer" : "";
    appendFileSync(path, Buffer.from(part.text, "base64"));
  }
  return `more than ${PARTS_MAX} parts`;
}
