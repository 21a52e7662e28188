/** The texts that a report of this host may have. `PublicTexts` has the rule. */
import { lstatSync, readdirSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join, normalize } from "node:path";
import { mapTexts, PublicTexts } from "../../agent/recording/index.ts";
import { systemCode } from "../ctl-error.ts";

/** The programs whose messages are in logs, recordings and the status. */
const PROGRAM_NAME = /^lb-[a-z-]+\.cjs$/;
const SYSTEM_FILE = /^(?:\/usr\/local)?\/etc\/[\w./@+-]+$/;

export interface ReportTexts {
  readonly known: PublicTexts;
  /** The value with a number in the place of each text that is not public: `(withheld 7)`. */
  readonly show: <Value>(value: Value) => Value;
}

/** By default the programs are those beside the running one. */
export function openReportTexts(program = readPrograms()): ReportTexts {
  const known = new PublicTexts(program, isSystemFile);
  const numbers = new Map<string, number>();
  const show = known.filter((text) => {
    if (!numbers.has(text)) numbers.set(text, numbers.size + 1);
    return `(withheld ${numbers.get(text)})`;
  });
  return { known, show: (value) => mapTexts(value, show) };
}

function readPrograms(): string {
  const folder = dirname(realpathSync(process.argv[1] ?? "."));
  const names = readdirSync(folder).filter((name) => PROGRAM_NAME.test(name));
  return names.map((name) => readFileSync(join(folder, name), "utf8")).join("\n");
}

/** True for a file below /etc that has its owner. A client may have named any other file. */
function isSystemFile(path: string): boolean {
  if (!SYSTEM_FILE.test(path) || normalize(path) !== path) return false;
  try {
    return lstatSync(path).uid === lstatSync("/etc").uid;
  } catch (error) {
    if (systemCode(error) === "") throw error;
    return false;
  }
}
