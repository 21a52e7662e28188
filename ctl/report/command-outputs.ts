/** The files of a report that hold the output of a command. One that fails says so in its file. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { execa } from "execa";
import { hideSecrets, shownCommands } from "../../base/index.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import type { Session } from "../session.ts";
import type { ReportTexts } from "./report-texts.ts";

/** Commands of `lbctl`. They run in this process, and get only public texts from the agent. */
const OWN_COMMANDS = {
  "status.txt": ["status", "--full"],
  "status.json": ["status", "--output-format", "json"],
  "configuration.txt": ["config"],
  "drift.txt": ["drift", "--names-only"],
  "timeline.txt": ["timeline", "--full", "--since", "31d"],
} as const;

/** The words for `ip`, which shows only what the kernel has. */
export const KERNEL_TABLES = {
  "addresses.txt": ["-details", "address"],
  "routes.txt": ["route", "show", "table", "all"],
} as const;

const JOURNAL_WORDS = ["--unit=lb-agent", "--lines=5000", "--no-pager", "--output=short-iso"];
/** Time, host, program and process id of a line in the journal. */
const JOURNAL_PREFIX = /^\d{4}-\S+ \S+ [\w.-]+\[(\d+)\]: /;

/** Longest time for each program; the report is made without those that hang. */
const COMMAND_MAX_MS = 15_000;
const OUTPUT_MAX_BYTES = 32 * 1024 * 1024;

/** Runs all commands at once, each into its file. */
export async function writeOutputs(
  session: Session,
  folder: string,
  texts: ReportTexts,
): Promise<void> {
  const write = async (name: string, output: Promise<string>): Promise<void> =>
    writeFileSync(join(folder, name), await output);
  const journal = outputOf("journalctl", JOURNAL_WORDS).then((all) => showJournal(all, texts));
  await Promise.all([
    ...Object.entries(OWN_COMMANDS).map(([name, words]) =>
      write(name, runOwn(session, words, texts)),
    ),
    ...Object.entries(KERNEL_TABLES).map(([name, words]) => write(name, outputOf("ip", words))),
    write("journal.txt", journal),
  ]);
}

/** The agent's lines quote other programs, and a server that it has started may write there too. */
export function showJournal(journal: string, texts: ReportTexts): string {
  const lines = journal.split("\n").map((line) => {
    const [prefix = "", pid] = JOURNAL_PREFIX.exec(line) ?? [];
    const isOfSystemd = pid === "1";
    return isOfSystemd ? line : `${prefix}${texts.show(shownCommands(line.slice(prefix.length)))}`;
  });
  return lines.join("\n");
}

async function runOwn(session: Session, words: readonly string[], texts: ReportTexts) {
  const [out, err]: [string[], string[]] = [[], []];
  const into = (lines: string[]) => (text: string) => void lines.push(`${text}\n`);
  await session.runProgram?.(words, {
    paths: session.paths,
    terminal: { out: into(out), data: into(out), err: into(err) },
    withAgent: (use) => session.withAgent((agent) => use(withPublicTexts(agent, texts))),
  });
  return [...out, ...err].join("");
}

function withPublicTexts(agent: AgentClient, texts: ReportTexts): AgentClient {
  return {
    ...agent,
    getStatus: async () => {
      const status = hideSecrets(await agent.getStatus());
      const { clusterName, lastChangeBy, nodes, coverage, resources } = status;
      const names = resources.map((one) => [one.id, one.agent]);
      // These members are made of the configuration alone.
      texts.known.learn({ config: [clusterName, lastChangeBy, nodes, coverage, names] });
      return texts.show(status);
    },
    listEvents: async (...query) => {
      const { events, hasMore } = hideSecrets(await agent.listEvents(...query));
      texts.known.learn(events);
      const shown = events.map((event) => ({ ...event, fields: texts.show(event.fields) }));
      return { events: shown, hasMore };
    },
    readFiles: async () => [],
    query: async () => "[]",
  };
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
