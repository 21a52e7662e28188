// Safety decisions learn what a host holds from the ownership record. The history of operations
// would say "nothing" after a cleanup, so they see it only through queries/recent-results.ts.

import { type Finding, findInCode, isTest, type SourceFile } from "./source.ts";

const AGENT = "agent/core/agent";

/** Folders and files of the agent that decide who may start, keep or give up a resource. */
const SAFETY = [
  "drains/",
  "fencing/",
  "ring/",
  "takeover/",
  "operations/drop-resources.ts",
  "operations/kept-resources.ts",
  "queries/acting-alone.ts",
  "queries/addresses-elsewhere.ts",
  "queries/claim.ts",
  "queries/fencing-due.ts",
  "queries/left-at-loss.ts",
  "queries/moving-resources.ts",
  "queries/promise-timeout.ts",
  "queries/takeover-evidence.ts",
  "queries/watchdog-wait.ts",
  "updates/takeover-updates.ts",
];

/** These use the history, and decide nothing by it. */
const EXCEPTIONS = [
  "operations/drop-resources.ts", // Takes the parameters of a stop from the last call.
  "queries/left-at-loss.ts", // Writes the mark into it, for the scheduler.
  "ring/meet.ts", // Sends it to the peer.
  "takeover/announce-again.ts", // Repeats the announcements of a move.
];

/** The queries that answer "is it active there?" from the history. */
const QUERIES =
  "isActive|isPromoted|findPromoted|listActive(?:Ids)?|holdsAddress|isStoppedHere|historyOf";
const FROM_HISTORY = new RegExp(`\\bimport\\s*\\{[^}]*\\b(?:${QUERIES})\\b`, "g");
/** A cleanup leaves the attributes of a node alone. */
const HISTORY = /\b(?:local|peer)History\b(?!\.attributes)/g;

export function checkOwnershipReaders(files: readonly SourceFile[]): readonly Finding[] {
  const message = "a safety decision reads the history: use queries/ownership.ts";
  const isAmong = (file: SourceFile, paths: readonly string[]): boolean =>
    paths.some((one) => file.path.startsWith(`${AGENT}/${one}`));
  return files
    .filter((file) => !isTest(file) && isAmong(file, SAFETY))
    .flatMap((file) =>
      (isAmong(file, EXCEPTIONS) ? [FROM_HISTORY] : [FROM_HISTORY, HISTORY]).flatMap((pattern) =>
        findInCode(file, pattern, { rule: "ownership", message }),
      ),
    );
}
