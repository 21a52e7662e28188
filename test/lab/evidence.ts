/** Evidence of a failure: the hosts' logs, journals and recordings, and what the client saw. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { RunResult } from "./run-command.ts";
import type { OwnerRecord, ProbeRecord } from "./watch/records.ts";

/** A host, and the folder where this machine sees its `/`. */
export interface HostRoot {
  readonly name: string;
  readonly root: string;
}

/** File contents by relative path. */
export type Evidence = ReadonlyMap<string, Buffer>;

/** The recent events of one kind. An event that repeats is counted. */
export class Transcript {
  readonly #entries: { readonly time: string; readonly text: string; count: number }[] = [];

  note(text: string): void {
    const last = this.#entries.at(-1);
    if (last?.text === text) last.count += 1;
    else this.#entries.push({ time: new Date().toISOString(), text, count: 1 });
    if (this.#entries.length > ENTRIES_MAX) this.#entries.shift();
  }

  /** One line for each event. */
  toString(): string {
    return this.#entries
      .map(({ time, text, count }) => `${time} ${count > 1 ? `(${count} times) ` : ""}${text}\n`)
      .join("");
  }
}

const ENTRIES_MAX = 5000;
const OUTPUT_LENGTH_MAX = 4000;
const SHOWN_LENGTH_MAX = 320;
const WARNINGS_SHOWN = 3;
const KEPT_FOLDERS = ["var/log", "var/lib/lb-cluster"];
const AGENT_LOG = /\/agent\.log$/;
/** The files whose end is shown, and how many lines of each. */
const SHOWN = [
  [/^steps\.log$/, 8],
  [/^client\.log$/, 6],
  [AGENT_LOG, 10],
  [/^([^/]+)\/.*\/journal\/\1\/.*\.jsonl$/, 2],
  [/\/error[._]log$/, 2],
] as const;

/** For a host's shell. An agent writes its recording up to a minute late, or for a report. */
export const FLUSH_RECORDING = 'timeout -s KILL 20 lbctl report --to "/tmp/flush-$$.tar.gz"';

/** Commands and faults that this process applied to hosts. */
export const STEPS = new Transcript();
/** Answers that the clients of this process got. */
export const CLIENT = new Transcript();

/** A finished command as one line. */
export function describeCommand(argv: readonly string[], result: RunResult): string {
  const line = argv.join(" ").replace(/^sh -c /, "");
  const end = result.timedOut ? "timed out" : `exit ${result.status ?? result.signal}`;
  const output = `${result.stderr}${result.stdout}`.slice(0, OUTPUT_LENGTH_MAX).trim();
  return `${line} -> ${end} ${output}`.trimEnd().replaceAll("\n", " | ");
}

/** Returns a function that notes each change in the records of a polling client. */
export function followClient(address: string): (record: ProbeRecord | OwnerRecord) => void {
  let lastAnswer = "";
  return (record) => {
    if ("owners" in record) {
      CLIENT.note(`${address} is held by ${record.owners.join(" and ") || "no host"}`);
      return;
    }
    const answer = record.ok ? `are answered by ${record.host}` : "fail";
    if (answer !== lastAnswer) CLIENT.note(`requests to ${address} ${answer}`);
    lastAnswer = answer;
  };
}

/** Reads the evidence at once, before a teardown can change it. */
export function collectEvidence(hosts: readonly HostRoot[]): Evidence {
  const files = new Map([
    ["steps.log", Buffer.from(STEPS.toString())],
    ["client.log", Buffer.from(CLIENT.toString())],
  ]);
  const add = (host: HostRoot, folder: string): void => {
    const list = () => readdirSync(join(host.root, folder), { withFileTypes: true });
    for (const entry of unlessGone(list) ?? []) {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) add(host, path);
      const content = entry.isFile() && unlessGone(() => readFileSync(join(host.root, path)));
      if (content) files.set(join(host.name, path), content);
    }
  };
  for (const host of hosts) for (const folder of KEPT_FOLDERS) add(host, folder);
  return files;
}

/**
 * Writes the evidence to a new folder below `LB_EVIDENCE` or /var/tmp. Returns the last lines of
 * the logs, the name of the folder, and the commands that replay the latest recordings.
 */
export function keepEvidence(
  files: Evidence,
  parent = process.env["LB_EVIDENCE"] ?? "/var/tmp",
): string {
  mkdirSync(parent, { recursive: true });
  const folder = mkdtempSync(join(parent, "lb-evidence-"));
  for (const [path, content] of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  const latestInEachFolder = (pattern: RegExp): string[] => {
    const paths = [...files.keys()].filter((path) => pattern.test(path)).sort();
    return [...new Map(paths.map((path) => [dirname(path), path])).values()];
  };
  const linesOf = (path: string) => String(files.get(path)).split("\n").filter(Boolean);
  const ends = SHOWN.flatMap(([pattern, count]) =>
    latestInEachFolder(pattern).flatMap((path) => section(path, linesOf(path).slice(-count))),
  );
  // These usually name the cause, so they come last, where a shortened output still has them.
  const warnings = latestInEachFolder(AGENT_LOG).flatMap((path) =>
    section(`warnings of ${path}`, linesOf(path).filter(isWarning).slice(-WARNINGS_SHOWN)),
  );
  const replays = latestInEachFolder(/\.rec$/).map(
    (path) => `replay: bin/lb-agent replay ${join(folder, path)}`,
  );
  return [...ends, ...warnings, `evidence: ${folder}`, ...replays].join("\n");
}

function section(title: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [`--- ${title}`, ...lines.map(shorten)];
}

function isWarning(line: string): boolean {
  return /"level":"(warning|error)"/.test(line);
}

/** Leaves out the punctuation of JSON, so that more of the reason fits. */
function shorten(line: string): string {
  const plain = line.startsWith("{")
    ? line.replace(/"(?:at|level|event)":|(?<!\\)"|^\{|\}$/g, "").replaceAll(",", " ")
    : line;
  return plain.slice(0, SHOWN_LENGTH_MAX);
}

/** The hosts still run, or were broken on purpose: a file may vanish or be unreadable. */
function unlessGone<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
