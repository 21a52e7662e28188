import { readFile, stat } from "node:fs/promises";
import { codeOf } from "../../../base/index.ts";
import {
  DOCTOR_FILE,
  parseEventsFile,
  parseReportPart,
  type ShownFile,
} from "../../core/model/index.ts";
import type { FileReader } from "../../ports/index.ts";
import type { ReadReportPart } from "../report-parts.ts";

const SHOWN_MAX_BYTES = 64 * 1024;
const READABLE_BY_ALL = 0o004;

/**
 * Reads text files for people; only world-readable files are shown. `readReport` reads the parts of
 * reports and what `lbctl doctor` finds, `tellEvents` the events of this node, which are asked for
 * like files.
 */
export function openFileReader(
  onRead: (askId: number, files: readonly ShownFile[]) => void,
  readReport: ReadReportPart,
  tellEvents: (name: string, after: number) => Promise<ShownFile>,
): FileReader {
  const read = (name: string): Promise<ShownFile> => {
    const part = parseReportPart(name);
    if (part !== null || name === DOCTOR_FILE) return readReport(name, part);
    const after = parseEventsFile(name);
    return after === null ? readShown(name) : tellEvents(name, after);
  };
  return {
    read: (askId, names) => {
      void Promise.all(names.map(read)).then((files) => onRead(askId, files));
    },
  };
}

/** Never rejects. */
async function readShown(name: string): Promise<ShownFile> {
  const without = (problem: string): ShownFile => ({ name, text: "", problem });
  try {
    const { size, mode } = await stat(name);
    if ((mode & READABLE_BY_ALL) === 0) {
      return without("it is not world-readable, so it is not shown");
    }
    if (size > SHOWN_MAX_BYTES)
      return without(`${size} bytes, at most ${SHOWN_MAX_BYTES} are shown`);
    const text = await readFile(name, "utf8");
    return text.includes("\0") ? without("not a text file") : { name, text, problem: "" };
  } catch (error) {
    return without(codeOf(error) === "ENOENT" ? "is not there" : String(error));
  }
}
