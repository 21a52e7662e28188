/** The files of a server whose language is not known. */
import { existsSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { isWithin, SERVER_UNITS } from "../../../base/index.ts";
import { statOf } from "../../../linux/host-checks/index.ts";
import { type SitePath, uniquePaths, withRole } from "../../server-process/site-path.ts";
import {
  expandPattern,
  findNamedPaths,
  listTexts,
  readStatements,
  searchFiles,
} from "./search-files.ts";
import type { UnitSettings } from "./settings.ts";
import type { UnitFacts } from "./unit-facts.ts";

/** Folders in /etc that many programs use. Only single files in them can be a server's. */
const SHARED_IN_ETC =
  /^\/etc\/(?:ssl|pki|letsencrypt|default|sysconfig|systemd|containers|opt|lb-cluster)(?:\/|$)/;
const DOCUMENT_ROOT = /^\/(?:srv|var\/www)\/./;
const WRITTEN = /^\/var\/(?:log|lib|cache)\/[^/]/;

/** True for a path in a folder of /etc that a deployment may take as a whole. */
export function isInOwnFolder(path: string): boolean {
  // The folder of a built-in server is deployed with that server.
  const isOfBuiltIn = SERVER_UNITS.some((name) => isWithin(path, `/etc/${name}`));
  return path.startsWith("/etc/") && !SHARED_IN_ETC.test(path) && !isOfBuiltIn;
}

/** The files that systemd reads for a start: the unit's own, and its environment. */
export function listUnitFiles(facts: UnitFacts | null): readonly string[] {
  if (facts === null) return [];
  const { mainFile, dropIns, environmentFiles } = facts;
  return [mainFile, ...dropIns, ...environmentFiles.filter((path) => existsSync(path))].filter(
    (path) => path !== "" && !path.startsWith("/run/"),
  );
}

/** True if a deployment has brought the unit's file, which systemd may not have read yet. */
export function hasDeployedUnit(unit: string, { included }: UnitSettings): boolean {
  const stemOf = (name: string): string => name.replace(/(?<=@).*|\.\w+$/, "");
  return included.some((path) => stemOf(basename(path)) === stemOf(unit) && statOf(path)?.isFile());
}

/** The entries of `config` that are not folders. */
export function listConfigFiles({ config }: Pick<UnitSettings, "config">): readonly string[] {
  return config.filter((path) => statOf(path)?.isDirectory() !== true);
}

/** The socket units that start it, also those that systemd has not read yet. */
export function listSocketUnits(facts: UnitFacts | null, { included }: UnitSettings) {
  const deployed = included.filter((path) => path.startsWith("/etc/systemd/") && existsSync(path));
  const all = [...(facts?.triggers ?? []), ...deployed.map((path) => basename(path))];
  return [...new Set(all)].filter((name) => name.endsWith(".socket"));
}

/** The paths that its main files and its command line name. */
function listMainNamed(facts: UnitFacts | null, settings: UnitSettings): readonly string[] {
  const words = facts?.words.slice(1).join(" ") ?? "";
  return findNamedPaths(`${readStatements(listConfigFiles(settings))}\n${words}`);
}

/** The copied files that may be configuration, and name further paths. */
export function listSearched(facts: UnitFacts | null, settings: UnitSettings): readonly string[] {
  const folders = settings.config.filter(isInOwnFolder).map((path) => path.split("/", 3).join("/"));
  const included = settings.included.flatMap(expandPattern).map((path) => resolve(path));
  const isRead = (path: string) =>
    !DOCUMENT_ROOT.test(path) || path === facts?.workingFolder || statOf(path)?.isFile();
  const tops = [...settings.config, ...folders, ...included.filter(isRead)];
  // What a server of root has written looks like the operator's own files.
  const mayEnter = (top: string) => Boolean(facts?.user) || settings.config.includes(top);
  return [...new Set([...listConfigFiles(settings), ...listTexts(tops, mayEnter)])];
}

export function listSitePaths(facts: UnitFacts | null, settings: UnitSettings): SitePath[] {
  const workingFolder = facts?.workingFolder ?? "/";
  const searched = [...listSearched(facts, settings), ...(facts?.environmentFiles ?? [])];
  const further = [
    ...searchFiles(searched.filter((path) => !path.endsWith(".service"))),
    ...findNamedPaths(facts?.assignments.join("\n") ?? ""),
  ];
  const named = [
    ...listMainNamed(facts, settings),
    // An application's own folder is no document root.
    ...further.filter((path) => !isWithin(workingFolder, path)),
  ].filter((path) => !settings.config.includes(path));
  return [
    ...uniquePaths([
      ...withRole("config", listConfigFiles(settings)),
      ...withRole("unit", listUnitFiles(facts)),
      ...[...new Set(named)].flatMap(guessRole),
      ...withRole("folder", workingFolder === "/" ? [] : [workingFolder]),
    ]),
  ];
}

/** The folders in /var/lib that the unit or its main files name as a whole, for its state. */
export function listStateFolders(facts: UnitFacts | null, settings: UnitSettings) {
  const named = [facts?.workingFolder ?? "", ...listMainNamed(facts, settings)];
  return [...new Set([...named, ...(facts?.stateFolders ?? [])])].filter(
    (path) => path.startsWith("/var/lib/") && statOf(path)?.isDirectory(),
  );
}

function guessRole(path: string): readonly SitePath[] {
  const stat = statOf(path);
  if (WRITTEN.test(path)) {
    const folder = stat?.isDirectory() ? path : dirname(path);
    return WRITTEN.test(folder) ? withRole("folder", [folder]) : [];
  }
  // A root may be missing because this is the host that lacks it.
  const isRoot = DOCUMENT_ROOT.test(path) && (stat?.isDirectory() ?? !/\.\w+$/.test(path));
  return [{ path, role: isRoot ? "root" : "guessed" }];
}

/** The named paths that each resource was seen to have on this host. */
const seen = new Map<string, ReadonlySet<string>>();

/**
 * The paths that a start would miss. A path that the configuration merely names may be optional, so
 * it counts only if it is deployed and was here before.
 */
export function listMissing(resource: string, facts: UnitFacts, settings: UnitSettings) {
  const tops = [
    ...settings.config.filter(isInOwnFolder).map((path) => path.split("/", 3).join("/")),
    ...settings.included,
  ];
  // A match of a pattern may go at any time.
  const text = `${readStatements(listConfigFiles(settings))} ${facts.words.join(" ")}`;
  const named = listMainNamed(facts, settings)
    .filter((path) => text.includes(path))
    .flatMap(guessRole)
    .filter(({ role }) => role === "guessed" || role === "root")
    .map(({ path }) => path)
    .filter((path) => tops.some((top) => isWithin(path, resolve(top))));
  const before = seen.get(resource);
  const expected = named.filter((path) => existsSync(path) || before?.has(path));
  seen.set(resource, new Set(expected));
  return [...settings.config, ...expected].filter((path) => !existsSync(path));
}
