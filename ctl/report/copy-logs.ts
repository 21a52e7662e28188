/** Copies the logs and the recordings of a host into a report, with only their public texts. */
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { copyForReport } from "../../agent/recording/index.ts";
import { asObject, hideSecrets, parseJson } from "../../base/index.ts";
import { renderJson } from "../shown-facts.ts";
import type { ReportTexts } from "./report-texts.ts";

/** The period that a report covers, in wall-clock milliseconds. */
export interface Period {
  readonly sinceMs: number;
  readonly untilMs: number;
}

const LOG_NAME = /^agent\d*\.log$/;
const RECORDING_NAME = /^recording-(\d{4}-\d\d-\d\dT\d\d)(\d\d)(\d\d\.\d+Z)\.rec$/;
const LEFT_OUT = "This recording was made without a filter. It may hold a password or a webhook.\n";
/** A place in one of our programs, as a stack trace gives it. */
const STACK_FRAME = /\blb-[a-z-]+\.cjs:\d+:\d+/g;

/** Copies the files of the period from one folder to the other. */
export function copyLogs(
  { from, to }: { readonly from: string; readonly to: string },
  period: Period,
  texts: ReportTexts,
): void {
  for (const name of readdirSync(from)) {
    const path = join(from, name);
    if (statSync(path).mtimeMs < period.sinceMs) continue;
    if (LOG_NAME.test(name)) {
      writeFileSync(join(to, name), copyLog(readFileSync(path, "utf8"), period, texts));
    }
    const [, hour, minute, second] = RECORDING_NAME.exec(name) ?? [];
    if (hour === undefined || Date.parse(`${hour}:${minute}:${second}`) > period.untilMs) continue;
    const copy = copyForReport(readFileSync(path, "utf8"), texts.known);
    writeFileSync(join(to, copy === null ? `${name}.left-out` : name), copy ?? LEFT_OUT);
  }
}

/** Leaves out a damaged line, whose texts cannot be told apart. */
function copyLog(log: string, { sinceMs, untilMs }: Period, texts: ReportTexts): string {
  const lines = log.split("\n").map((line) => {
    const entry = hideSecrets(asObject(parseJson(line)));
    const at = Date.parse(String(entry["at"]));
    if (!(at >= sinceMs && at <= untilMs)) return "";
    texts.known.learn(entry);
    const frames = String(entry["stack"]).match(STACK_FRAME);
    const stack = frames === null ? {} : { stack: frames.join(" ") };
    return `${renderJson({ ...texts.show(entry), ...stack }, 0)}\n`;
  });
  return lines.join("");
}
