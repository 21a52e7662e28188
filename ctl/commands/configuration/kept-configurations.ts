/** The last configurations of the cluster, as this host's disk keeps them. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { descendsFrom, parseCib, stampOf } from "../../../agent/core/configuration/index.ts";
import type { Cib } from "../../../agent/core/model/index.ts";
import {
  CIB_FILE,
  GENERATIONS_MAX,
  generationName,
  openCib,
  readCibNotes,
  refuseNewerRecord,
} from "../../../agent/wire/index.ts";
import { failed, refused, systemCode, unreachable } from "../../ctl-error.ts";

export interface KeptConfiguration {
  /** Its epoch: the same on both nodes, and never used again. */
  readonly number: number;
  readonly cib: Cib;
  /** The command that was typed; "": it is not known. */
  readonly command: string;
}

/** The configuration in force and its ancestors, newest first. Throws `CtlError`. */
export function readKept(
  folder: string,
): readonly [inForce: KeptConfiguration, ...before: KeptConfiguration[]] {
  const inForce = findInForce(folder);
  if (inForce === null) {
    const path = join(folder, CIB_FILE);
    if (!existsSync(path)) throw failed(`nothing is configured yet: ${path} does not exist`);
    throw failed(`${path}: no readable configuration`);
  }
  // Configurations displaced by the other side of a split are listed by `config conflicts`.
  const before = new Map(
    listGenerations()
      .flatMap((name) => readOne(folder, name) ?? [])
      .filter(({ cib, number }) => {
        return number < inForce.number && descendsFrom(inForce.cib, stampOf(cib));
      })
      .map((one) => [one.number, one]),
  );
  return [inForce, ...[...before.values()].toSorted((a, b) => b.number - a.number)];
}

/** The configuration in force; null if its file is missing or damaged. Throws if it is newer. */
export function findInForce(folder: string): KeptConfiguration | null {
  refuseNewer(folder, CIB_FILE);
  return readOne(folder, CIB_FILE);
}

/** The configuration that a person names by its number, or by `live`. */
export function findKept(folder: string, word: string): KeptConfiguration {
  const kept = readKept(folder);
  if (word === "live") return kept[0];
  const found = kept.find(({ number }) => String(number) === word);
  if (found !== undefined) return found;
  // The number of a generation in a newer format is unknown, so it may be the one.
  for (const name of listGenerations()) refuseNewer(folder, name);
  const last = kept.at(-1)?.number ?? 0;
  throw refused(
    `configuration '${word}': not kept on this host; expected a number from "lbctl config ` +
      `history", which has ${last} to ${kept[0].number}, or 'live'`,
  );
}

function listGenerations(): readonly string[] {
  return Array.from({ length: GENERATIONS_MAX }, (_, index) => generationName(index + 1));
}

function refuseNewer(folder: string, name: string): void {
  const newer = refuseNewerRecord(join(folder, name), readKeptText(folder, name) ?? "");
  if (newer !== null) throw refused(newer);
}

function readOne(folder: string, name: string): KeptConfiguration | null {
  const text = readKeptText(folder, name);
  if (text === null) return null;
  const opened = openCib(text);
  if (opened.kind !== "good") return null;
  const parsed = parseCib(opened.content);
  if (parsed.kind !== "cib") return null;
  const { cib } = parsed;
  return { number: cib.version.epoch, cib, command: readCibNotes(text).command };
}

function readKeptText(folder: string, name: string): string | null {
  try {
    return readFileSync(join(folder, name), "utf8");
  } catch (error) {
    const code = systemCode(error);
    if (code === "ENOENT") return null;
    if (code === "EACCES") throw unreachable(`${folder}: not readable; run as root`);
    throw error;
  }
}
