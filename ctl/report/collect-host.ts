/**
 * One host's part of a report. Only the cluster's own configuration and the kernel's tables are
 * copied; every text of an agent passes through `ReportTexts`.
 */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from "node:fs";
import { release, version } from "node:os";
import { dirname, join } from "node:path";
import { RELEASE } from "../../agent/core/model/index.ts";
import { asObject, messageOf } from "../../base/index.ts";
import { systemCode } from "../ctl-error.ts";
import { clusterFilePaths } from "../host/cluster-texts.ts";
import { hideParameterSecrets } from "../parameter-secrets.ts";
import type { Session } from "../session.ts";
import { renderJson } from "../shown-facts.ts";
import { KERNEL_TABLES, writeOutputs } from "./command-outputs.ts";
import { copyLogs, type Period } from "./copy-logs.ts";
import { openReportTexts, type ReportTexts } from "./report-texts.ts";

/** A part without this file comes from a release that copied all texts. */
const ABOUT_NAME = "README.txt";
const ABOUT = `Texts that may come from the site's files, from clients or from other programs are
replaced: by "(withheld N)", and in recordings by tildes. Equal texts have the same number.
"lbctl status", "lbctl timeline" and "lbctl drift" show them on the host.
status.json has the code of each warning.
`;
const OLDER_RELEASE = "its release is older, so its status, timeline and journal are left out";
const ALL_TIME: Period = { sinceMs: 0, untilMs: Number.POSITIVE_INFINITY };

/** Writes the files; the agent may be down. Returns what could not be read, one line each. */
export async function collectHost(
  session: Session,
  folder: string,
  period: Period,
  texts = openReportTexts(),
): Promise<readonly string[]> {
  const { paths } = session;
  const problems = await writeFiles(folder, [
    () => writeFileSync(join(folder, "versions.txt"), describeVersions()),
    () => copyFileSync(clusterFilePaths(paths.etc).config, join(folder, "cluster.yaml")),
    async () => writeCib(readJson(join(paths.lib, "cib.json"))["content"], folder, texts),
    () => copyLogs({ from: paths.log, to: folder }, period, texts),
  ]);
  await writeOutputs(session, folder, texts);
  return problems;
}

/** Takes the part that a node has sent into the report. Returns warnings, one line each. */
export async function takePart(
  from: string,
  folder: string,
  openTexts: () => ReportTexts = openReportTexts,
): Promise<readonly string[]> {
  if (existsSync(join(from, ABOUT_NAME))) {
    mkdirSync(dirname(folder), { recursive: true });
    renameSync(from, folder);
    return [];
  }
  // Its rendered outputs mix our words with quoted ones, and cannot be filtered afterwards.
  const texts = openTexts();
  const copied = ["versions.txt", "cluster.yaml", ...Object.keys(KERNEL_TABLES)];
  const problems = await writeFiles(folder, [
    ...copied.map((name) => () => copyFileSync(join(from, name), join(folder, name))),
    async () => writeCib(readJson(join(from, "cib.json")), folder, texts),
    () => copyLogs({ from, to: folder }, ALL_TIME, texts),
  ]);
  return [OLDER_RELEASE, ...problems];
}

/** Runs each writer, and describes the part. Returns the problems of those that failed. */
async function writeFiles(
  folder: string,
  writers: readonly (() => void | Promise<void>)[],
): Promise<readonly string[]> {
  mkdirSync(folder, { recursive: true });
  const problems: string[] = [];
  for (const write of writers) {
    try {
      await write();
    } catch (error) {
      // The other files are still useful.
      if (systemCode(error) === "" && !(error instanceof SyntaxError)) throw error;
      // A parser's message quotes the damaged text.
      problems.push(error instanceof SyntaxError ? "cib.json: not valid JSON" : messageOf(error));
    }
  }
  const missing = problems.map((problem) => `Missing: ${problem}\n`);
  writeFileSync(join(folder, ABOUT_NAME), [ABOUT, ...missing].join(""));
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

function readJson(path: string) {
  return asObject(JSON.parse(readFileSync(path, "utf8")));
}

/** The configuration without its digests, which would allow guessing passwords. */
async function writeCib(content: unknown, folder: string, texts: ReportTexts): Promise<void> {
  const cib = await hideParameterSecrets({ ...asObject(content), lineage: undefined });
  texts.known.learn({ cib });
  writeFileSync(join(folder, "cib.json"), `${renderJson(cib)}\n`);
}
