/** This host's copies of configurations that lost to the other side's after a split. */
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { listMissing, parseCib, suggestNames } from "../agent/core/configuration/index.ts";
import type { Cib, UnsharedChange } from "../agent/core/model/index.ts";
import { readCopiedCib, readLost, SET_ASIDE_NAME } from "../agent/wire/index.ts";
import { refused, systemCode, unreachable } from "./ctl-error.ts";

/** One copy, and the changes for which it still matters. */
export interface SetAsideCopy {
  readonly name: string;
  /** Null: the file is damaged. */
  readonly cib: Cib | null;
  /** Changes that this copy contains and the configuration in force lacks. */
  readonly missing: readonly UnsharedChange[];
}

/** The named copies, or all copies of this host if `words` is empty. Throws `CtlError`. */
export function readCopies(
  folder: string,
  inForce: Cib,
  words: readonly string[],
): readonly SetAsideCopy[] {
  const names = listNames(folder);
  const unknown = words.find((word) => !names.includes(word));
  if (unknown !== undefined) {
    const kind = { one: "copy", many: "copies", listedBy: "lbctl config conflicts" };
    throw refused(
      `"${unknown}" is not set aside on this host; ${suggestNames(unknown, names, kind)}`,
    );
  }
  const nodes = inForce.nodes.map(({ name }) => name);
  return (words.length === 0 ? names : words).map((name) => {
    const text = readFileSync(join(folder, name), "utf8");
    const parsed = parseCib(readCopiedCib(text));
    const cib = parsed.kind === "cib" ? parsed.cib : null;
    return { name, cib, missing: listMissing(inForce, readLost(text), nodes) };
  });
}

export function removeCopy(folder: string, { name }: SetAsideCopy): void {
  rmSync(join(folder, name), { force: true });
}

function listNames(folder: string): readonly string[] {
  try {
    return readdirSync(folder)
      .filter((name) => SET_ASIDE_NAME.test(name))
      .sort();
  } catch (error) {
    const code = systemCode(error);
    if (code === "ENOENT") return [];
    if (code === "EACCES") throw unreachable(`${folder}: not readable; run as root`);
    throw error;
  }
}
