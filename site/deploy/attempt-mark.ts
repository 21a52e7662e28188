/**
 * Remembers that a deployment was typed on this host, and that no revision has come of it. A
 * rollback without a number would then undo an earlier, good one. The mark is in the run folder,
 * because a deployment also fails when the disk is full.
 */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ATTEMPT_MARK } from "../../agent/core/deployment/index.ts";
import type { HostPlaces } from "./local-server.ts";

type Places = Pick<HostPlaces, "runFolder">;

/** Narrows the mark of `lbctl`, which stands for every server, to this one. */
export function noteAttempt(host: Places, resource: string): void {
  const [ofAny, own] = listMarks(host, resource);
  writeFileSync(own, "", { mode: 0o600 });
  rmSync(ofAny, { force: true });
}

export function hasAttempt(host: Places, resource: string): boolean {
  return listMarks(host, resource).some((path) => existsSync(path));
}

/** For a revision that has come into force, whichever host has led it. */
export function forgetAttempt(host: Places, resource: string): void {
  for (const path of listMarks(host, resource)) rmSync(path, { force: true });
}

function listMarks({ runFolder }: Places, resource: string) {
  return [join(runFolder, ATTEMPT_MARK), join(runFolder, `${ATTEMPT_MARK}-${resource}`)] as const;
}
