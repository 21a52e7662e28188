/** The options of `lbctl resource deploy` that hand in a folder. */
import { existsSync, realpathSync } from "node:fs";
import { resolve } from "node:path";
import type { DeployRequest } from "../../../agent/core/deployment/index.ts";
import { visibleLine } from "../../../base/index.ts";
import { refused } from "../../ctl-error.ts";
import type { Call } from "../call.ts";

export type FolderChoice = Pick<DeployRequest, "from" | "to" | "prunes">;

export const FOLDER_OPTIONS = [
  [
    "--from <folder>",
    "deploy this folder or Git checkout, which has the files under their full paths, as in " +
      "FOLDER/etc/httpd/conf.d/shop.conf. They are tested before they reach the live folders",
  ],
  ["--to <path>", "with --from, the place where that folder belongs, such as /etc/nginx"],
  ["--prune", "with --from, remove the files that an earlier --from brought and the folder lacks"],
] as const;

export function parseFolderChoice(call: Call): FolderChoice {
  const [given, place, prunes] = [call.text("from"), call.text("to"), call.has("prune")];
  if (given === undefined) {
    if (prunes) throw refused("--prune: expected --from FOLDER too");
    if (place !== undefined) throw refused("--to: expected --from FOLDER too");
    return {};
  }
  // An empty variable in a script must not stand for the working folder.
  if (given === "") throw refused("--from: the path is empty");
  if (place?.startsWith("/") === false)
    throw refused(`--to "${visibleLine(place)}": expected a full path, such as /etc/nginx`);
  const from = existsSync(given) ? realpathSync.native(given) : resolve(given);
  const to = resolve(place ?? "/");
  return { from, prunes, ...(to !== "/" && { to }) };
}
