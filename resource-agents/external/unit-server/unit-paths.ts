/**
 * The files of a server whose language is not known. Its configuration is searched only for full
 * paths, as a person would do with grep.
 */
import { existsSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { isWithin, SERVER_UNITS } from "../../../base/index.ts";
import { readText, statOf } from "../../host-checks/index.ts";
import { type SitePath, uniquePaths, withRole } from "../../server-process/site-path.ts";
import type { UnitSettings } from "./settings.ts";
import type { UnitFacts } from "./unit-facts.ts";

/** Folders in /etc that many programs use. Only single files in them can be a server's. */
const SHARED_IN_ETC =
  /^\/etc\/(?:ssl|pki|letsencrypt|default|sysconfig|systemd|containers|opt|lb-cluster)(?:\/|$)/;
const DOCUMENT_ROOT = /^\/(?:srv|var\/www)\/./;
const WRITTEN = /^\/var\/(?:log|lib|cache)\/[^/]/;
const OF_THE_SYSTEM = /^\/(?:run|tmp|dev|proc|sys|s?bin|usr\/s?bin|var\/(?:run|lock|tmp))\//;
const TEXT_BYTES_MAX = 1_000_000;
const NAMED_MAX = 2000;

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

/** The text of configuration files without their comments. */
export function readStatements(files: readonly string[]): string {
  const small = files.filter((path) => {
    const stat = statOf(path);
    return stat?.isFile() && stat.size <= TEXT_BYTES_MAX;
  });
  return small
    .map(readText)
    .join("\n")
    .replace(/(?<!\S)(?:#|\/\/).*/g, "");
}

/** The full paths in a text whose first folder exists. Those of URLs mostly have none. */
export function findNamedPaths(text: string): readonly string[] {
  const words = new Set(text.split(/[\s=:,;|(){}[\]<>@"'`]+/));
  return [...words]
    .filter((word) => /^\/[^/]+\/[^$%*?\\\0]+$/.test(word))
    .slice(0, NAMED_MAX)
    .filter((word) => existsSync(word.slice(0, word.indexOf("/", 1))))
    .map((word) => resolve(word))
    .filter((path) => !OF_THE_SYSTEM.test(path));
}

export function listSitePaths(facts: UnitFacts | null, settings: UnitSettings): SitePath[] {
  const files = listConfigFiles(settings);
  const text = `${readStatements(files)}\n${facts?.words.slice(1).join(" ") ?? ""}`;
  const named = findNamedPaths(text).filter((path) => !settings.config.includes(path));
  const workingFolder = facts?.workingFolder ?? "/";
  return [
    ...uniquePaths([
      ...withRole("config", files),
      ...withRole("unit", listUnitFiles(facts)),
      ...named.flatMap(guessRole),
      ...withRole("folder", workingFolder === "/" ? [] : [workingFolder]),
    ]),
  ];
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
  const named = listSitePaths(facts, settings)
    .filter(({ role }) => role === "guessed" || role === "root")
    .map(({ path }) => path)
    .filter((path) => tops.some((top) => isWithin(path, resolve(top))));
  const before = seen.get(resource);
  const expected = named.filter((path) => existsSync(path) || before?.has(path));
  seen.set(resource, new Set(expected));
  return [...settings.config, ...expected].filter((path) => !existsSync(path));
}
