/** The gaps of a backup that an operator has accepted on this host, so that cron stays silent. */
import { join } from "node:path";
import type { BackupGap } from "../../../base/index.ts";
import { openJsonFile } from "../../../linux/json-file.ts";
import { openAcceptedGaps } from "../../../migrations/index.ts";
import { failed } from "../../ctl-error.ts";
import { replaceFile } from "../../host/cluster-texts.ts";
import { SECRET_MODE } from "./backup-file.ts";

const FILE = "accepted-backup-gaps.json";

/** An edit that is not deployed ends with the next deployment, and a later one is news again. */
export function canAccept({ why }: BackupGap): boolean {
  return why !== "undeployed";
}

/** Replaces the former list, unless that has a newer format. */
export function acceptGaps(lib: string, gaps: readonly BackupGap[]): void {
  const former = openJsonFile(join(lib, FILE), openAcceptedGaps);
  if (former?.kind === "newer") throw failed(former.problem);
  replaceFile(join(lib, FILE), `${JSON.stringify(gaps.filter(canAccept))}\n`, SECRET_MODE);
}

/** A list that cannot be used accepts nothing, and does not keep a backup from being made. */
export function withoutAccepted(
  lib: string,
  gaps: readonly BackupGap[],
  warn: (line: string) => void,
): readonly BackupGap[] {
  const opened = openJsonFile(join(lib, FILE), openAcceptedGaps);
  if (opened?.kind === "newer") warn(`Warning: ${opened.problem}`);
  const accepted = opened?.kind === "opened" ? opened.value : [];
  return gaps.filter(
    ({ path, why }) => !accepted.some((one) => one.path === path && one.why === why),
  );
}
