/** Tells a later rollback that a deployment was typed, however early that deployment fails. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ATTEMPT_MARK } from "../../../agent/core/deployment/index.ts";
import { codeOf } from "../../../base/index.ts";
import type { Call } from "../call.ts";

/** Options with which the command only shows something. */
const SHOWING = ["--plan", "--help", "-h"];
/** Without root or without a cluster, a rollback is refused too. */
const CANNOT_DEPLOY = ["EACCES", "ENOENT"];

export function markAttempt({ paths }: Call, words: readonly string[]): void {
  if (words.some((word) => SHOWING.includes(word))) return;
  try {
    writeFileSync(join(paths.run, ATTEMPT_MARK), "", { mode: 0o600 });
  } catch (error) {
    if (!CANNOT_DEPLOY.includes(codeOf(error))) throw error;
  }
}
