/**
 * Says which files are the configuration of a server. Only those are made equal to a revision, or
 * taken back by a plain rollback: any other file may be an application's data, whoever owns it.
 */
import { basename } from "node:path";
import { findInnermost, listParents } from "../../base/index.ts";
import { LOADED_ROLES, pathsOf } from "../../resource-agents/server-process/site-path.ts";
import { openResolver, type RealPath } from "../files/real-paths.ts";
import { findTree, type SiteSource } from "./site-source.ts";

const CONFIGURATION_FOLDERS = ["/etc", "/usr/local/etc"];
/** The folders of ACME clients. */
export const ACME_STATE = /\/(?:letsencrypt|\.?acme\.sh|dehydrated|\.?lego)(?:\/|$)/;
/** A unit's main file comes from its command line, which may name a file of data as well. */
const SETTINGS_OR_SCRIPT =
  /conf|cfg|settings|file$|\.(?:ini|toml|ya?ml|vcl|py|[cm]?js|ts|rb|pl|php|sh|lua|jar)$/i;

/** A test for a path, by its configured name or its real one. */
export type ConfigurationTest = (path: string) => boolean;

/**
 * Configuration is the server's own folder, the files that it reads as configuration, and all below
 * /etc and /usr/local/etc. A document root is none, wherever it lies.
 */
export function openConfigurationTest(
  source: Pick<SiteSource, "configs" | "paths" | "writer">,
  follow: (path: string) => RealPath = openResolver(),
): ConfigurationTest {
  const paths = source.paths ?? [];
  const withReal = (names: readonly string[]) => names.flatMap((name) => [name, follow(name).real]);
  const mainFile = pathsOf(paths, "config")
    .slice(0, 1)
    .filter((path) => SETTINGS_OR_SCRIPT.test(basename(path)));
  const read =
    source.writer === undefined
      ? pathsOf(paths, ...LOADED_ROLES, "data")
      : [...mainFile, ...pathsOf(paths, "unit")];
  // An ACME client's state has to stay in step with the certificates that it has issued.
  const acmeFolders = withReal(pathsOf(paths, "certificate")).flatMap(
    (path) => listParents(path).find((folder) => ACME_STATE.test(folder)) ?? [],
  );
  const own = [...CONFIGURATION_FOLDERS, ...source.configs.map(findTree), ...acmeFolders, ...read];
  const places = new Map<string, boolean>([
    ...withReal(pathsOf(paths, "root")).map((path) => [path, false] as const),
    ...withReal(own).map((path) => [path, true] as const),
  ]);
  return (path) => findInnermost(places, path) === true;
}
