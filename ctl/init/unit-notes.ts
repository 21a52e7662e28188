/** What the other host does not get of a unit that is a server, in words for the operator. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Cib } from "../../agent/core/model/index.ts";
import { isLiteralWord, isWithin, NOT_OF_A_SERVER, nameFirst } from "../../base/index.ts";
import { listFolder, statOf } from "../../linux/host-checks/index.ts";
import {
  listTexts,
  readStatements,
} from "../../resource-agents/external/unit-server/search-files.ts";
import { pathsOf } from "../../resource-agents/server-process/site-path.ts";
import { STOCK_ROOT } from "../../resource-agents/server-process/written-folders.ts";
import { withoutPackaged } from "../../site/inventory/choose-files.ts";
import { listHomes } from "../../site/inventory/find-stores.ts";
import { findTree, restartsInPlace, type SiteSource } from "../../site/inventory/index.ts";
import { commandLine } from "../command-line.ts";
import type { Paths } from "../paths.ts";
import { NOT_CONFIGURATION, namesThisHost } from "./choose-unit-files.ts";
import { type FoundServer, type NamedServer, readServer } from "./look-at-servers.ts";
import type { Note } from "./plan-steps.ts";
import { listServers } from "./read-pair.ts";
import { isUnit } from "./recipe.ts";

const NAMED_MAX = 8;
/** The folders of packages and of the system. */
const OF_THE_SYSTEM = /^\/(?:usr\/(?!local\/)|lib|var\/(?!www\/)|etc\/(?:ssl\/certs|pki)$)/;

/** The notes for the plan of `init`. `all`: the servers of this run, whose files are copied too. */
export function noteUnit({ source, unit }: FoundServer, all: readonly FoundServer[]): Note[] {
  const { writer } = source;
  if (writer === undefined) return [];
  const isLeft = (path: string) => all.every((one) => isUncopied(one.source, path));
  const note = (paths: readonly string[], what: string): readonly Note[] =>
    paths.length === 0 ? [] : [{ text: `${nameFirst(paths, NAMED_MAX)}: ${what}`, command: "" }];
  const folders = listUncopied(source).filter((path) => statOf(path)?.isDirectory());
  const sites = ["/srv", "/var/www"]
    .flatMap((top) => listFolder(top).map((name) => join(top, name)))
    .filter(
      (path) => path !== STOCK_ROOT && listFolder(path).length > 0 && !folders.includes(path),
    );
  const homes = listHomes(writer.users).filter((home) => listFolder(home).length > 0);
  const own = listTexts(source.configs.map(findTree), () => true).filter((path) =>
    namesThisHost(readStatements([path])),
  );
  return [
    ...note(
      [...folders, ...sites].filter(isLeft),
      `not copied; if ${unit} needs it, add --include PATH`,
    ),
    ...note(
      [...new Set([...(writer.stores ?? []), ...homes])].filter(isLeft),
      `${unit} may keep data or its own certificates there, and each host has its own. To ` +
        "give the other host a first copy, add --include PATH",
    ),
    ...note(
      own,
      "has this host's own name or address, and is copied. If such a line is for this host " +
        "alone, remove it, or move it to a file that drift-ignore names",
    ),
  ];
}

/** The way to copy what a unit names, for a join that has failed; "": all of that is copied. */
export async function adviseInclude(server: NamedServer, paths: Paths): Promise<string> {
  const left = listUncopied((await readServer(server, paths)).source)
    .filter((path) => isLiteralWord(path) && !path.includes(","))
    .slice(0, NAMED_MAX);
  const init = `lbctl init --server ${server.name}`;
  const isUnknown = isUnit(server.name) && server.parameters["config"] === undefined;
  if (left.length === 0) return isUnknown ? `If it has a main file: ${init} --config FILE` : "";
  const line = commandLine(["lbctl", "init", "--server", server.name, "--include", left.join(",")]);
  return `Its files name paths that are not copied; to add them: ${line}`;
}

/** The paths that its files name, that exist, and that no deployment or package brings. */
function listUncopied(source: SiteSource): readonly string[] {
  if (source.writer === undefined) return [];
  const named = pathsOf(source.paths ?? [], "guessed", "folder").filter(
    (path) =>
      existsSync(path) &&
      isUncopied(source, path) &&
      ![NOT_OF_A_SERVER, OF_THE_SYSTEM, ...NOT_CONFIGURATION.slice(1)].some((one) =>
        one.test(path),
      ),
  );
  const own = withoutPackaged(named);
  return named.filter((path) => own.includes(path));
}

function isUncopied({ configs, included }: SiteSource, path: string): boolean {
  const tops = [...configs.map(findTree), ...included.map((word) => word.replace(/\/$/, ""))];
  return !tops.some((top) => isWithin(path, top));
}

/** True if one of these servers is restarted in place, because it has data. */
export async function hasDataInPlace(cib: Cib, ids: readonly string[], paths: Paths) {
  for (const server of listServers(cib).filter(({ id }) => ids.includes(id))) {
    if (restartsInPlace((await readServer(server, paths)).source)) return true;
  }
  return false;
}
