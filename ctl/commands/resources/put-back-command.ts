/** `lbctl resource put-back`: brings back the files that a command has replaced or removed. */
import { existsSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { REVISIONS_FOLDER } from "../../../agent/core/deployment/index.ts";
import { isWithin, visibleLine } from "../../../base/index.ts";
import { failed, refuseAll, refused, unreachable } from "../../ctl-error.ts";
import { someWords } from "../../parse/parse-values.ts";
import type { Paths } from "../../paths.ts";
import { firstLines } from "../../render/render-changes.ts";
import { renderCause, renderPutBack } from "../../render/render-deployment.ts";
import { type Call, isRoot } from "../call.ts";
import type { CommandSpec } from "../command-kit.ts";

const LISTED_MAX = 20;

export const PUT_BACK_COMMAND: CommandSpec = {
  name: "put-back COPY...",
  summary:
    "bring back files that a deployment, rollback, restore or join has kept on this host; " +
    "COPY is the folder that it has named, or a path in it",
  options: [
    ["--plan", "list the files, and change nothing"],
    ["--full", "list all files"],
  ],
  run: (call, words) => putCopiesBack(call, someWords(words, "resource put-back COPY...")),
};

/** A new folder for the copies of one command on this host. */
export function nameKeptFolder({ lib }: Paths, command: string): string {
  const time = new Date().toISOString().replace(/[-:Z]/g, "");
  return join(lib, REVISIONS_FOLDER, "kept", `${command}-${time}`);
}

async function putCopiesBack(call: Call, words: readonly string[]): Promise<void> {
  const { paths, terminal } = call;
  if (call.file !== undefined) throw refused("-f: put-back changes the files of this host");
  if (!isRoot()) throw unreachable("resource put-back: writes the server's files; run as root");
  const { listDue, listKept, putBack } = await import("../../../site/files/put-back.ts");
  const { toStop } = await import("../../../site/files/stopped.ts");
  // An index says what root writes, and where. So only the cluster's own folder is trusted.
  const isOwn = (word: string): boolean =>
    [word, paths.lib].every((path) => existsSync(path)) &&
    isWithin(realpathSync(word), realpathSync(paths.lib));
  const found = words.map((word) => ({ word, kept: isOwn(word) ? listKept(realpathSync(word)) : [] }));
  refuseAll(
    found.flatMap(({ word, kept }) =>
      kept.length > 0
        ? []
        : `${visibleLine(word)}: expected a folder of copies that a command has named, in ` +
          `${paths.lib}; those of release 0.9.0 and older have to be copied by hand`,
    ),
  );
  const keptFolder = nameKeptFolder(paths, "put-back");
  try {
    const due = listDue(found.flatMap(({ kept }) => kept));
    const lines = due.flatMap(({ entry: { path, kind }, present }) =>
      kind === "folder" ? [] : `${present ? "changed" : "added  "} ${visibleLine(path)}`,
    );
    if (lines.length === 0) return terminal.out("These files are in place already.");
    const isKept = !call.isPlanned() && putBack(due, keptFolder);
    for (const line of call.has("full") ? lines : firstLines(lines, LISTED_MAX)) terminal.out(line);
    if (call.isPlanned()) return;
    terminal.out("They are back on this host. To load and copy them: lbctl resource deploy");
    if (isKept) terminal.out(`The files that they have replaced are ${renderPutBack([keptFolder])}`);
  } catch (error) {
    throw failed(renderCause(toStop(error, "this host"), ""));
  }
}
