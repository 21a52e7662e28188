// The text that a run of the queue prints.
import { COUNTS } from "./run-part.mjs";

const EXCERPT_LINES = 80;
const FAILURES_SHOWN_MAX = 5;

/** The whole output of a part that has ended. */
export function renderPart({ name, outcome, seconds, lines }) {
  return [`\n== ${name}: ${outcome} in ${Math.round(seconds)} s`, ...quote(lines)].join("\n");
}

/** A table of the parts, then the failures with their evidence, then `N passed, N failed`. */
export function renderSummary(results, totalSeconds) {
  const column = (seconds) => `${Math.round(seconds)} s`.padStart(8);
  const sum = (member) => results.reduce((total, result) => total + (result[member] ?? 0), 0);
  const failed = results.filter(({ outcome }) => outcome === "FAILED");
  const notRun = results.filter(({ outcome }) => outcome === "not run");
  return [
    "\nresult      time     cpu  part",
    ...results.map(
      ({ outcome, seconds = 0, cpuSeconds = 0, name }) =>
        `${outcome.padEnd(8)}${column(seconds)}${column(cpuSeconds)}  ${name}`,
    ),
    `all     ${column(totalSeconds)}${column(sum("cpuSeconds"))}`,
    // The earliest failure comes last, where the end of a long log shows it.
    ...failed.toReversed().flatMap(({ name, lines }) => [`\n== ${name}`, ...quote(excerpt(lines))]),
    ...failed.flatMap(({ name, why, log, failures }) => [
      `\n== ${name}: FAILED, ${why}${log === undefined ? "" : `; see ${log}`}`,
      ...[...new Set(failures)].slice(0, FAILURES_SHOWN_MAX),
    ]),
    ...(notRun.length > 0 ? [`parts not run: ${notRun.length}`] : []),
    `${sum("passed")} passed, ${sum("failed")} failed`,
  ].join("\n");
}

/** The end of the log, or of its first evidence: later failures often follow from the first. */
function excerpt(lines) {
  let end = lines.findIndex((line) => /^ *evidence: /.test(line)) + 1 || lines.length;
  while (/^ *replay: /.test(lines[end] ?? "")) end += 1;
  return lines.slice(0, end).slice(-EXCERPT_LINES);
}

/** Only the last line of all may look like a closing line. */
function quote(lines) {
  return lines.map((line) => line.replace(COUNTS, "($&)"));
}
