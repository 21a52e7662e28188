/** The part of `lbctl resource rollback` that concerns files outside the configuration. */
import { resolve } from "node:path";
import type { DeployRequest, StayingFiles } from "../../../agent/core/deployment/index.ts";
import { visibleLine } from "../../../base/index.ts";
import { firstLines } from "../../render/render-changes.ts";
import type { Call } from "../call.ts";

/** Files that are listed before one question. */
const LISTED_MAX = 20;

/** How far a rollback reaches into the content. */
export type ContentChoice = Pick<DeployRequest, "withContent" | "contentPaths">;

export const WITH_CONTENT = [
  "--with-content [path...]",
  "also take back pages and code. Without paths it removes nothing, and keeps what was written " +
    "since; in a named folder it also removes added files, and a named file always goes back",
] as const;

/** The option may stand before the id and the revision, so only words with a slash are paths. */
export function parseContentChoice(call: Call, words: readonly string[]) {
  const given = call.options["withContent"] === true ? [] : call.texts("withContent");
  const isPath = (word: string): boolean => word.includes("/") || /^\.\.?$/.test(word);
  const contentPaths = given.filter(isPath).map((word) => resolve(word));
  const choice: ContentChoice = {
    withContent: call.has("withContent") && contentPaths.length === 0,
    contentPaths,
  };
  const others = given.filter((word) => !isPath(word));
  const isRevision = (word: string): boolean => /^\d/.test(word);
  const all = [...words, ...others];
  const sorted = [...all.filter((word) => !isRevision(word)), ...all.filter(isRevision)];
  return { choice, words: others.length === 0 ? words : sorted };
}

/** Asks at a terminal whether the staying files are to go back too. Null: none is. */
export async function askForContent(
  call: Call,
  staying: readonly StayingFiles[],
): Promise<ContentChoice | null> {
  const { ask, out } = call.terminal;
  // Whoever types --yes wants no question, and has not agreed to lose a file.
  if (ask === undefined || call.has("yes") || call.isPlanned()) return null;
  const agrees = async (why: StayingFiles["why"], head: string, question: string) => {
    const paths = staying.flatMap((one) => (one.why === why ? one.paths : []));
    if (paths.length === 0) return [];
    const listed = call.has("full") ? paths : firstLines(paths, LISTED_MAX);
    out([head, ...listed.map((path) => `  ${visibleLine(path)}`)].join("\n"));
    return (await ask(`${question} [y/N] `)) ? paths : [];
  };
  const changed = await agrees(
    "changed",
    "The deployment has also changed these files, which may be an application's data:",
    "Take them back too?",
  );
  const added = await agrees(
    "added",
    "The deployment has added these files, which may be uploads:",
    "Remove them?",
  );
  if (changed.length + added.length === 0) return null;
  return { withContent: changed.length > 0, contentPaths: added };
}
