/** Picks a server's complaint out of its output, whose format is not known. */
import { stripVTControlCharacters } from "node:util";
import { isDone } from "../../../linux/command-result.ts";
import type { ResourceAgentContext } from "../../contract.ts";

const JOURNAL_MAX_MS = 5000;
const LINES_READ = 200;
/** Leaves room in a reason for the words around it. */
const COMPLAINT_MAX = 340;
const LINE_MAX = 2000;
/** A level is among the first words of a line. */
const LEVEL_WITHIN = 80;
const HARMLESS = /\b(?:info|inf|debug|dbg|trace|notice|warn|warning|wrn)\b/i;
const SEVERE = /\b(?:err|error|fatal|ftl|emerg|crit|critical|panic|failed)\b/i;
/** Some servers print their environment, which may have secrets. */
const VARIABLE = /^[A-Za-z_][\w.]*=\S*$|^[A-Z_][A-Z\d_]*=/;

/**
 * The end of the output without its routine lines; "": nothing is left. Long output ends with its
 * last error, because a server may say much more while it shuts down.
 */
export function pickComplaint(output: string): string {
  const all = [...new Set(listUnusual(output))];
  const isLong = all.join("; ").length > COMPLAINT_MAX && all.some(isSevere);
  const lines = isLong ? all.slice(0, all.findLastIndex(isSevere) + 1) : all;
  const kept: string[] = [];
  for (const line of lines.toReversed()) {
    if (kept.length > 0 && [line, ...kept].join("; ").length > COMPLAINT_MAX) break;
    kept.unshift(line);
  }
  return kept.join("; ").slice(0, COMPLAINT_MAX);
}

/** The same for a server that goes on running: only the lines that call themselves errors. */
export function pickErrors(output: string): string {
  return pickComplaint(listUnusual(output).filter(isSevere).join("\n"));
}

function isSevere(line: string): boolean {
  return SEVERE.test(line.slice(0, LEVEL_WITHIN));
}

function listUnusual(output: string): readonly string[] {
  return output
    .split("\n")
    .map((line) => stripVTControlCharacters(line.slice(0, LINE_MAX)).replace(/\s+/g, " ").trim())
    .filter((line) => /[a-z]/i.test(line) && !VARIABLE.test(line))
    .filter((line) => {
      const start = line.slice(0, LEVEL_WITHIN);
      const [harmlessAt, severeAt] = [start.search(HARMLESS), start.search(SEVERE)];
      return harmlessAt < 0 || (severeAt >= 0 && severeAt < harmlessAt);
    });
}

/** The last lines that the processes of a unit have logged since a time. */
export async function readJournal(
  { run }: Pick<ResourceAgentContext, "run">,
  unit: string,
  sinceWallMs: number,
): Promise<string> {
  const options = { timeoutMs: JOURNAL_MAX_MS, outputBytesMax: LINES_READ * LINE_MAX };
  // The last words of a process may still be on their way to the journal.
  await run("journalctl", ["--sync"], options);
  const words = ["--quiet", "--no-pager", "--all", "--output=cat", `--lines=${LINES_READ}`];
  const since = `--since=@${(sinceWallMs / 1000).toFixed(3)}`;
  const said = await run("journalctl", [...words, since, `_SYSTEMD_UNIT=${unit}`], options);
  return isDone(said) ? said.stdout : "";
}
