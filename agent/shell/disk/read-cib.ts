import { linkSync, readdirSync, readFileSync, statSync, unlinkSync } from "node:fs";
import { join } from "node:path";
import { codeOf, messageOf } from "../../../base/index.ts";
import { CIB_FILE, GENERATIONS_MAX, generationName, openCib } from "../../wire/index.ts";

const DAMAGED_MAX = 1000;

/** The CIB on disk. `cib` is unchecked JSON of the right checksum; the configuration checks it. */
export type CibOnDisk =
  | { readonly kind: "absent" }
  | { readonly kind: "found"; readonly cib: unknown }
  | {
      readonly kind: "damaged";
      /** The damage, in one line for people, with what was done about it. */
      readonly problem: string;
      /** The newest older generation that is good; null when there is none. */
      readonly recovered: unknown;
      /** The file that `recovered` is from, "" when there is none. */
      readonly from: string;
    };

/**
 * Reads the CIB at the start. A damaged file is never used and never deleted: it is moved aside as
 * `cib.damaged-N.json`, and the newest good generation is read instead. Throws only when the folder
 * itself cannot be read.
 */
export function readCibFiles(folder: string): CibOnDisk {
  const names = new Set(readdirSync(folder));
  const current = readOne(folder, CIB_FILE);
  if (current.kind === "good") return { kind: "found", cib: current.content };
  const generations = Array.from({ length: GENERATIONS_MAX }, (_, index) =>
    generationName(index + 1),
  ).filter((name) => names.has(name));
  const wasThere = names.has(CIB_FILE);
  if (!wasThere && generations.length === 0) return { kind: "absent" };
  const problems = [
    wasThere
      ? `${CIB_FILE}: ${current.problem}; ${moveAside(folder, CIB_FILE)}`
      : `${CIB_FILE}: missing, but older generations exist`,
  ];
  for (const name of generations) {
    const opened = readOne(folder, name);
    if (opened.kind === "good") {
      problems.push(`${name} is used instead`);
      const problem = problems.join("; ");
      return { kind: "damaged", problem, recovered: opened.content, from: name };
    }
    problems.push(`${name}: ${opened.problem}; ${moveAside(folder, name)}`);
  }
  problems.push("no good generation is left");
  return { kind: "damaged", problem: problems.join("; "), recovered: null, from: "" };
}

/**
 * Returns a function that says what is wrong with the CIB's file while an agent runs; "": nothing,
 * or there is none. A good file is not read again until it changes: a long one holds up the agent.
 */
export function openCibCheck(folder: string): () => string {
  let goodFile: string | null = null;
  return () => {
    const file = identify(join(folder, CIB_FILE));
    if (file === null || file === goodFile) return "";
    const found = readOne(folder, CIB_FILE);
    goodFile = found.kind === "good" ? file : null;
    return found.kind === "good" ? "" : `${CIB_FILE}: ${found.problem}`;
  };
}

/** A stamp that changes whenever the file does; null: the file does not exist. */
function identify(path: string): string | null {
  try {
    const found = statSync(path, { throwIfNoEntry: false });
    return found === undefined ? null : [found.ino, found.size, found.ctimeMs].join(" ");
  } catch {
    return ""; // The attempt to read it will report the error.
  }
}

/** Moves a damaged file to the first free `cib.damaged-N.json`; returns the outcome in words. */
export function moveAside(folder: string, name: string): string {
  for (let number = 1; number <= DAMAGED_MAX; number++) {
    const aside = `cib.damaged-${number}.json`;
    try {
      // A link refuses an existing name, a rename would replace another damaged file.
      linkSync(join(folder, name), join(folder, aside));
      unlinkSync(join(folder, name));
      return `kept as ${aside}`;
    } catch (error) {
      if (codeOf(error) === "EEXIST") continue;
      return `not moved aside: ${messageOf(error)}`;
    }
  }
  return `not moved aside: ${DAMAGED_MAX} damaged files are already kept`;
}

function readOne(folder: string, name: string): ReturnType<typeof openCib> {
  try {
    return openCib(readFileSync(join(folder, name), "utf8"));
  } catch (error) {
    const problem = `cannot be read: ${messageOf(error)}`;
    return { kind: "bad", problem };
  }
}
