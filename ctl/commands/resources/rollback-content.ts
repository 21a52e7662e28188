/** The part of `lbctl resource rollback` that concerns files outside the configuration. */
import { resolve } from "node:path";
import type { DeployRequest, StayingFiles } from "../../../agent/core/deployment/index.ts";
import { visibleLine } from "../../../base/index.ts";
import { refused } from "../../ctl-error.ts";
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

export function parseContentChoice(call: Call): ContentChoice {
  const withContent = call.options["withContent"] === true;
  const given = withContent ? [] : call.texts("withContent");
  // An empty variable in a script must not stand for the working folder.
  if (given.includes("")) throw refused("--with-content: the path is empty");
  return { withContent, contentPaths: given.map((word) => resolve(word)) };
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
