/** The gaps of a backup that an operator has accepted on this host, so that cron stays silent. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { asList, type BackupGap, isObject, parseJson } from "../../../base/index.ts";
import { replaceFile } from "../../host/cluster-texts.ts";
import { SECRET_MODE } from "./backup-file.ts";

const FILE = "accepted-backup-gaps.json";

/** An edit that is not deployed ends with the next deployment, and a later one is news again. */
export function canAccept({ why }: BackupGap): boolean {
  return why !== "undeployed";
}

/** Replaces the former list. */
export function acceptGaps(lib: string, gaps: readonly BackupGap[]): void {
  replaceFile(join(lib, FILE), `${JSON.stringify(gaps.filter(canAccept))}\n`, SECRET_MODE);
}

/** A damaged list accepts nothing. */
export function withoutAccepted(lib: string, gaps: readonly BackupGap[]): readonly BackupGap[] {
  const file = join(lib, FILE);
  const text = existsSync(file) ? readFileSync(file, "utf8") : "";
  const accepted = asList(parseJson(text)).filter(isObject);
  return gaps.filter(
    ({ path, why }) => !accepted.some((one) => one["path"] === path && one["why"] === why),
  );
}
