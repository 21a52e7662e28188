/**
 * Runs the commands of the documents for operators, as they are printed, on two real systemd hosts,
 * each group on new ones; run by scripts/systemd-drill.sh --documents, which puts it into
 * namespaces of its own and removes what is left of them.
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { killAllStarted } from "../../../lab/run-command.ts";
import type { Machine } from "../machine.ts";
import { makeMachines, makeNetwork, ROOM_OPTIONS } from "../two-machines.ts";
import { DocumentRun } from "./document-run.ts";
import { makeRhelLike } from "./host-without-cluster.ts";
import { DOCUMENTS, type Documents, INSTALL_PAGE, sectionsOf } from "./stand-ins.ts";

interface Options {
  readonly base: string;
  readonly programs: string;
  readonly work: string;
  readonly group: string;
  readonly documents: readonly Documents[];
}

const say = (line: string) => process.stdout.write(`${line}\n`);

function readOptions(): Options {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: ROOM_OPTIONS,
  });
  const isOf = (path: string, name: string) => name === path || name.startsWith(`${path}#`);
  const all = DOCUMENTS.flatMap(({ pages }) => pages);
  const unknown = positionals.filter((path) => !all.some((name) => isOf(path, name)));
  if (unknown.length > 0) {
    throw new Error(`no document "${unknown.join(" ")}"; there are: ${all.join(" ")}`);
  }
  const isMeant = ({ pages }: Documents) =>
    positionals.some((path) => pages.some((name) => isOf(path, name)));
  const documents = positionals.length === 0 ? DOCUMENTS : DOCUMENTS.filter(isMeant);
  return { ...values, documents };
}

async function main(): Promise<void> {
  const options = readOptions();
  await makeNetwork();
  const lines: string[] = [];
  let isGood = true;
  for (const documents of options.documents) {
    const run = await runDocuments(documents, options);
    lines.push(`${documents.pages.join(", ")}: ${run}`);
    if (!run.startsWith("good")) isGood = false;
  }
  say(`\n${lines.join("\n")}`);
  killAllStarted();
  process.exit(isGood ? 0 : 1);
}

/** What came of the pages, in a line. */
async function runDocuments({ installed, pages }: Documents, options: Options): Promise<string> {
  const { base, programs, group } = options;
  const name = (pages[0] ?? "").toLowerCase().replaceAll(/[^a-z0-9]+/g, "-");
  const work = join(options.work, name);
  mkdirSync(work, { recursive: true });
  const { machines, recorder } = makeMachines({ base, programs, work, groupPrefix: group });
  const run = new DocumentRun({ machines, recorder, say });
  const complaints: string[] = [];
  try {
    await Promise.all(machines.map((machine) => machine.boot()));
    for (const machine of machines) await makeRhelLike(machine);
    const before = sectionsOf(INSTALL_PAGE).slice(0, installed);
    for (const section of [...before, ...pages.flatMap(sectionsOf)]) {
      say(`\n== ${section.title}`);
      await run.section(section);
    }
  } catch (error) {
    const what = error instanceof Error ? (error.stack ?? error.message) : String(error);
    say(what);
    complaints.push(what);
  }
  complaints.push(...run.complaints);
  try {
    if (complaints.length === 0) return `good, ${run.summary()}`;
    for (const machine of machines) await describe(machine);
    return ["NOT GOOD:", ...complaints].join("\n  ");
  } finally {
    await Promise.all(machines.map(shutDown));
    await recorder.close();
  }
}

/** The next document takes the same names. */
async function shutDown(machine: Machine): Promise<void> {
  const { initPid } = machine;
  machine.close();
  if (initPid !== null) await machine.untilGone(initPid);
}

async function describe(machine: Machine): Promise<void> {
  if (machine.initPid === null) return;
  const status = await machine.run(["lbctl", "status", "--full"], { timeoutMs: 10_000 });
  const journal = await machine.run([
    "journalctl",
    "--unit",
    "lb-agent",
    "--no-pager",
    "--lines",
    "30",
  ]);
  say(`--- ${machine.name}: lbctl status\n${status.stdout}${status.stderr}`.trimEnd());
  say(`--- ${machine.name}: journal\n${journal.stdout}`.trimEnd());
}

main().catch((error: unknown) => {
  process.stderr.write(`${error instanceof Error ? error.stack : String(error)}\n`);
  process.exit(2);
});
