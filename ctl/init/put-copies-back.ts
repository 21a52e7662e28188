/** Carries out `lbctl resource put-back` on this host. It needs no agent. */
import { existsSync, realpathSync } from "node:fs";
import { isWithin, visibleLine } from "../../base/index.ts";
import { listDue, listKept, putBack } from "../../site/files/put-back.ts";
import { toStop } from "../../site/files/stopped.ts";
import { type Call, isRoot } from "../commands/call.ts";
import { type CtlError, failed, refuseAll, refused, unreachable } from "../ctl-error.ts";
import { firstLines } from "../render/render-changes.ts";
import { renderCause, renderPutBack } from "../render/render-deployment.ts";
import { nameKeptFolder } from "./change-record.ts";

const LISTED_MAX = 20;

export function putCopiesBack(call: Call, words: readonly string[]): void {
  const { paths, terminal } = call;
  if (call.file !== undefined) throw refused("-f: put-back changes the files of this host");
  if (!isRoot()) throw unreachable("resource put-back: writes the server's files; run as root");
  // An index says what root writes, and where. So only the cluster's own folder is trusted.
  const isOwn = (word: string): boolean =>
    [word, paths.lib].every((path) => existsSync(path)) &&
    isWithin(realpathSync(word), realpathSync(paths.lib));
  const found = words.map((word) => ({
    word,
    kept: isOwn(word) ? readKept(word) : [],
  }));
  refuseAll(
    found.flatMap(({ word, kept }) =>
      kept.length > 0
        ? []
        : `${visibleLine(word)}: expected a folder of copies that a command has named, in ` +
          `${paths.lib}; other copies have to be copied by hand`,
    ),
  );
  const keptFolder = nameKeptFolder(paths, "put-back");
  try {
    const due = listDue(found.flatMap(({ kept }) => kept));
    const lines = due.flatMap(({ entry: { path, kind }, present }) =>
      kind === "folder" ? [] : `${present ? "changed" : "added  "} ${visibleLine(path)}`,
    );
    if (lines.length === 0) return void terminal.out("These files are in place already.");
    const isKept = !call.isPlanned() && putBack(due, keptFolder);
    for (const line of call.has("full") ? lines : firstLines(lines, LISTED_MAX)) terminal.out(line);
    if (call.isPlanned()) return;
    terminal.out("They are back on this host. To load and copy them: lbctl resource deploy");
    if (isKept)
      terminal.out(`The files that they have replaced are ${renderPutBack([keptFolder])}`);
  } catch (error) {
    throw toFailure(error);
  }
}

function readKept(folder: string): ReturnType<typeof listKept> {
  try {
    return listKept(realpathSync(folder));
  } catch (error) {
    throw toFailure(error);
  }
}

function toFailure(error: unknown): CtlError {
  return failed(renderCause(toStop(error, "this host"), ""));
}
