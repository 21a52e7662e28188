/** The paths that an nginx configuration names. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { ResourceAgentContext } from "../contract.ts";
import {
  guessPaths,
  pairPaths,
  type SitePath,
  uniquePaths,
  withRole,
  writtenPaths,
} from "../server-process/site-path.ts";
import { readBuild } from "./build.ts";
import { openFixedVariables } from "./fixed-variables.ts";
import { type Directive, type NginxConfig, readNginxConfig } from "./read-config.ts";
import type { NginxSettings } from "./settings.ts";

const WRITTEN = /^(?:access_log|error_log|\w+_(?:cache|temp)_path)$/;
const NO_FILE = /^(?:off$|stderr$|(?:syslog|memory|data|engine|store):)/;
/** Directives whose last word is a file, relative to the folder of the configuration. */
const DATA = /^(?:js_import|geoip2|(?:auth_basic_user|modsecurity_rules|\w*ssl_password)_file)$/;
const CERTIFICATE = /ssl_certificate(?:_key)?$/;
/** Directives whose words are parts of URLs. */
const OF_URLS = /^(?:location|server_name|rewrite|return|try_files|error_page|index|if)$/;

/** The configuration with its includes filled in, and the folders of its relative paths. */
export interface NginxTree {
  readonly directives: readonly Directive[];
  readonly files: readonly string[];
  readonly prefix: string;
  readonly folder: string;
}

const namedBy = new WeakMap<NginxConfig, readonly SitePath[]>();

/** All paths. The directives are read again only after a change. */
export async function listNginxPaths(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<readonly SitePath[]> {
  const build = await readBuild(context, settings.binary);
  const config = readNginxConfig(settings, build);
  const named = namedBy.get(config) ?? findNginxPaths(config.readTree());
  namedBy.set(config, named);
  return [...listLoadedPaths(config, settings), ...named];
}

/** The files that a start reads. */
export function listLoadedPaths(config: NginxConfig, settings: NginxSettings): SitePath[] {
  return [
    ...withRole("config", config.files),
    ...withRole("loaded", config.namedFiles),
    ...withRole("unit", settings.unitFiles.filter(existsSync)),
    ...pairPaths(config.certificates),
    ...withRole("ticket-key", config.ticketKeys),
  ];
}

/** The other paths in the directives. */
export function findNginxPaths(tree: NginxTree): readonly SitePath[] {
  const visit = (
    block: readonly Directive[],
    expand: (word: string) => string,
    parent?: Directive,
  ): readonly SitePath[] =>
    block.flatMap((one) => {
      // The keys of a map are not directives.
      if (parent?.name === "map") return guessPaths("", one.args, tree.folder);
      const inner = one.name === "server" && one.block ? openFixedVariables(one.block) : expand;
      const own = pathsIn({ ...one, args: one.args.map(expand) }, tree, parent);
      return [...own, ...visit(one.block ?? [], inner, one)];
    });
  const implied = usesDefaultRoot(tree.directives) ? [resolve(tree.prefix, "html")] : [];
  return uniquePaths([
    ...visit(tree.directives, (word) => word),
    ...withRole("root", implied.filter(existsSync)),
  ]);
}

function pathsIn(
  { name, args }: Directive,
  { prefix, folder }: NginxTree,
  parent: Directive | undefined,
): readonly SitePath[] {
  const [first] = args;
  if (first === undefined || OF_URLS.test(name) || NO_FILE.test(first)) return [];
  const path = resolve(prefix, first);
  const isVariable = first.includes("$");
  if (WRITTEN.test(name)) return writtenPaths(path);
  if (name === "root" || name === "alias") {
    if (isVariable) return withRole("variable-root", [first.startsWith("$") ? first : path]);
    const part = name === "root" ? findServedPart(parent) : "";
    return [{ path, role: "root", ...(part !== "" && { served: path + part }) }];
  }
  if (isVariable && !first.startsWith("$") && (DATA.test(name) || CERTIFICATE.test(name))) {
    const pattern = resolve(folder, first.replace(/\$(?:\{\w+\}|\w+)/g, "*"));
    const ofPair = name.endsWith("_key") ? "key" : "certificate";
    return [{ path: pattern, role: DATA.test(name) ? "data" : ofPair, isPattern: true }];
  }
  // Nothing of its place is known: see `listUnresolved`.
  if (first.startsWith("$") && (DATA.test(name) || CERTIFICATE.test(name)))
    return withRole("guessed", [first]);
  if (CERTIFICATE.test(name)) return [];
  if (isVariable) return guessPaths(name, args, folder);
  if (name === "load_module") return [{ path, role: "module" }];
  if (name.endsWith("_by_lua_file")) return [{ path, role: "data" }];
  if (!DATA.test(name)) return guessPaths(name, args, folder);
  // Modules have search paths of their own, so the file may be elsewhere.
  const isSure = name === "auth_basic_user_file";
  const file = resolve(folder, args.at(-1) ?? "");
  return [{ path: file, role: "data", ...(!isSure && { isPattern: true }) }];
}

/** The start of the paths that a location serves; "": it may serve any path. */
function findServedPart(parent: Directive | undefined): string {
  if (parent?.name === "server") return proxiesAll(parent.block ?? []) ? "/.well-known/" : "";
  if (parent?.name !== "location" || parent.args[0]?.startsWith("~")) return "";
  const leavesPrefix = ({ name, args }: Directive): boolean =>
    /^(?:rewrite|location|if|\w+_pass)$/.test(name) ||
    (name === "try_files" && args.slice(0, -1).some((word) => !word.startsWith("$uri")));
  const part = parent.args.at(-1) ?? "";
  return /^\/./.test(part) && !parent.block?.some(leavesPrefix) ? part : "";
}

function proxiesAll(server: readonly Directive[]): boolean {
  const locations = server.filter(({ name }) => name === "location");
  const isProxied = ({ block }: Directive) =>
    block?.some(({ name }) => /^(?:proxy_pass|return|stub_status)$/.test(name)) &&
    !block.some(({ name }) => name === "try_files" || name === "location");
  return locations.some(({ args }) => args[0] === "/") && locations.every(isProxied);
}

/** True if a virtual host has neither a root nor any other way to answer. */
function usesDefaultRoot(directives: readonly Directive[]): boolean {
  const answers = ({ name, block }: Directive): boolean =>
    /^(?:root|alias|return|rewrite|stub_status)$|_pass$|^content_by/.test(name) ||
    (block ?? []).some(answers);
  const http = directives.flatMap(({ name, block }) => (name === "http" ? (block ?? []) : []));
  if (http.some(({ name }) => name === "root")) return false;
  return http.some((one) => one.name === "server" && !answers(one));
}
