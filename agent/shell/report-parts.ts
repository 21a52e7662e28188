import { open, rm } from "node:fs/promises";
import { join } from "node:path";
import { ERRORS_AS_JSON, messageOf, parseCommandError } from "../../base/index.ts";
import type { runCommand } from "../../linux/child-process.ts";
import type { CommandResult } from "../../linux/command-result.ts";
import { REPORT_PART_BYTES, type ReportPart, type ShownFile } from "../core/model/index.ts";

/** The requester waits a minute for the first part. */
const MAKE_MAX_MS = 50_000;
const LINE_MAX_CHARACTERS = 300;

/**
 * Reads a part as base64 text, or what `lbctl doctor` finds on this host (null); the name is that
 * of the answer. Never rejects.
 */
export type ReadReportPart = (name: string, part: ReportPart | null) => Promise<ShownFile>;

export interface ReportPorts {
  /** The archive stays there until it was read to its end, or another one is made. */
  readonly runFolder: string;
  /** The folder that has lbctl.cjs. */
  readonly programFolder: string;
  /** Writes to disk what the report should include. */
  readonly flush: () => Promise<void>;
  readonly runCommand: typeof runCommand;
}

/** Serves this node's report to the other node. `lbctl` creates it here, at low priority. */
export function openReportParts(ports: ReportPorts): ReadReportPart {
  const path = join(ports.runFolder, "report.tar.gz");
  return async (name, part) => {
    if (part === null) return examine(name, ports);
    try {
      const problem = part.number === 0 ? await make(path, part, ports) : "";
      const text = problem === "" ? await readPart(path, part.number) : "";
      if (text === "") await rm(path, { force: true });
      return { name, text, problem };
    } catch (error) {
      return { name, text: "", problem: messageOf(error) };
    }
  };
}

async function examine(name: string, ports: ReportPorts): Promise<ShownFile> {
  const words = ["doctor", "--here", "--output-format", "json"];
  const made = await runLbctl(words, ports);
  if (made.kind === "notSpawned") return { name, text: "", problem: made.reason };
  const problem = made.stdout === "" ? made.stderr.slice(0, LINE_MAX_CHARACTERS) || made.kind : "";
  return { name, text: made.stdout, problem };
}

/** Creates the archive. Returns the reason for a failure; "": it succeeded. */
async function make(path: string, part: ReportPart, ports: ReportPorts): Promise<string> {
  await rm(path, { force: true });
  await ports.flush();
  const times = [
    ...(part.sinceMs === 0 ? [] : ["--since", new Date(part.sinceMs).toISOString()]),
    ...(part.untilMs === 0 ? [] : ["--until", new Date(part.untilMs).toISOString()]),
  ];
  const made = await runLbctl(["report", "--here", "--to", path, ...times], ports);
  if (made.kind === "notSpawned") return made.reason;
  if (made.kind === "timedOut") return `not made within ${MAKE_MAX_MS / 1000} s`;
  if (made.status === 0) return "";
  const [line = ""] = parseCommandError(made.stderr)?.lines ?? [];
  return line.slice(0, LINE_MAX_CHARACTERS) || `status ${made.status}`;
}

function runLbctl(words: readonly string[], ports: ReportPorts): Promise<CommandResult> {
  const program = [process.execPath, join(ports.programFolder, "lbctl.cjs")];
  const options = { timeoutMs: MAKE_MAX_MS, environment: { [ERRORS_AS_JSON]: "1" } };
  return ports.runCommand("nice", [...program, ...words], options);
}

async function readPart(path: string, number: number): Promise<string> {
  const file = await open(path, "r");
  try {
    const bytes = Buffer.alloc(REPORT_PART_BYTES);
    const { bytesRead } = await file.read(bytes, 0, bytes.length, number * REPORT_PART_BYTES);
    return bytes.subarray(0, bytesRead).toString("base64");
  } finally {
    await file.close();
  }
}
