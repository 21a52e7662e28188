/** Who gets a file from nginx, by its configuration alone. */
import { dirname, resolve } from "node:path";
import {
  chooseStrictest,
  type FileView,
  findRest,
  folderOfRoot,
  IS_SCRIPT,
  listLoopback,
  matchesPattern,
  type SiteAccess,
  type Way,
} from "../server-process/file-access.ts";
import { type Directive, readNginxFiles } from "./read-config.ts";

/** The prefix of the distributions' builds. Others have it at or above the main file. */
const USUAL_PREFIX = "/usr/share/nginx";
const LOGINS = /^auth_(?:basic|request|jwt|pam|ldap|digest|gss)$/;
const SCRIPTS = /^(?:fastcgi|uwsgi|scgi)_pass$/;
const PROXIES = /^(?:(?:proxy|grpc|memcached)_pass|stub_status)$/;
const PROGRAMS = /^(?:access_by_lua|js_access|secure_link$)/;
const RULES: ReadonlySet<string> = new Set([
  ...["listen", "location", "root", "alias", "try_files", "if", "return", "rewrite"],
  ...["allow", "deny", "satisfy", "internal", "ssl_verify_client"],
]);
const EVERYBODY = /^(?:all|0\.0\.0\.0\/0)$/;
/** Variables that a stranger chooses, and those that tell a few known clients from the others. */
const CHOSEN = /^\$(?:scheme|https|(?:http_)?host|server_port|request_method|.*forwarded_proto)$/;
const TELLING = /^\$(?:http_user_agent|http_referer|invalid_referer|remote_addr)$/;

type Block = readonly Directive[];

/** The `http` block, a server, or a location, with those around it. */
interface Scope {
  readonly args: readonly string[];
  readonly own: Block;
  readonly outer: Scope | null;
  readonly inner: Scope[];
}

/** A `root` or an `alias`. Locations without their own inherit it. */
interface Mapping {
  readonly scope: Scope;
  readonly folder: string;
  readonly isAlias: boolean;
}

export function readNginxAccess(configFile: string, view: FileView): readonly SiteAccess[] {
  const http = readNginxFiles(configFile, view).flatMap(({ name, block }) =>
    name === "http" ? (block ?? []) : [],
  );
  const prefixes = [USUAL_PREFIX, dirname(configFile), dirname(dirname(configFile))];
  const root = { name: "root", args: ["html"], block: null };
  const shared = [root, ...selectRules(http)];
  const outer = toScope([], shared, null);
  return named(http, "server").map(({ block }) => {
    const own = selectRules(block ?? []);
    const server = toScope([], own, outer);
    const mappings = [findMapper(server), ...listLocations(server)].flatMap((scope) =>
      listMappings(scope, prefixes),
    );
    return {
      key: JSON.stringify([shared, own]),
      roots: [...new Set(mappings.map(({ folder }) => folderOfRoot(folder)))],
      listWays: (path) => mappings.flatMap((mapping) => findWay(server, mapping, path) ?? []),
    };
  });
}

/** The directives that decide who gets a file. The target of a pass is none of them. */
function selectRules(block: Block): Block {
  return block.flatMap(({ name, args, block: inner }): Block => {
    if (SCRIPTS.test(name) || PROXIES.test(name)) return [{ name, args: [], block: null }];
    const isRule = RULES.has(name) || LOGINS.test(name) || PROGRAMS.test(name);
    return isRule ? [{ name, args, block: inner && selectRules(inner) }] : [];
  });
}

function toScope(args: readonly string[], own: Block, outer: Scope | null): Scope {
  const scope: Scope = { args, own, outer, inner: [] };
  for (const one of named(own, "location")) {
    // nginx needs no blank after a modifier.
    const words = one.args.length === 1 ? (one.args[0] ?? "").split(/(?<=^(?:=|~\*|~(?!\*)))/) : [];
    scope.inner.push(toScope(words.length > 0 ? words : one.args, one.block ?? [], scope));
  }
  return scope;
}

function listLocations({ inner }: Scope): readonly Scope[] {
  return inner.flatMap((one) => [one, ...listLocations(one)]);
}

/** The scope whose `root` or `alias` applies. */
function findMapper(scope: Scope): Scope {
  const hasOwn = scope.own.some(({ name }) => name === "root" || name === "alias");
  return hasOwn || scope.outer === null ? scope : findMapper(scope.outer);
}

function listMappings(scope: Scope, prefixes: readonly string[]): readonly Mapping[] {
  const given = scope.own.findLast(({ name }) => name === "root" || name === "alias");
  const [path] = given?.args ?? [];
  if (path === undefined || path.startsWith("$")) return [];
  const isAlias = given?.name === "alias";
  const end = isAlias && path.endsWith("/") ? "/" : "";
  const folders = new Set(prefixes.map((prefix) => resolve(prefix, path) + end));
  return [...folders].map((folder) => ({ scope, folder, isAlias }));
}

/** Null: no URL leads to the file through this mapping. */
function findWay(server: Scope, { scope, folder, isAlias }: Mapping, path: string): Way | null {
  // The URL behind an expression is not known, so the location's own rules decide.
  if (isAlias && scope.args[0]?.startsWith("~"))
    return path.startsWith(folderOfRoot(folder)) ? judge(server, scope, null) : null;
  const rest = findRest(folder, path);
  if (rest === null || (!isAlias && !rest.startsWith("/"))) return null;
  const url = isAlias ? `${scope.args.at(-1)}${rest}` : rest;
  const location = chooseLocation(server, url)?.scope ?? server;
  const isShadowed = findMapper(location) !== scope;
  return isShadowed ? { keepsOut: "all", conditions: [] } : judge(server, location, url);
}

/** An exact match wins, then the first expression, unless the longest prefix has `^~`. */
function chooseLocation({ inner }: Scope, url: string): { scope: Scope; isFinal: boolean } | null {
  const exact = inner.find(({ args }) => args[0] === "=" && args[1] === url);
  if (exact !== undefined) return { scope: exact, isFinal: true };
  const prefixOf = ({ args }: Scope): string => args.at(-1) ?? "";
  const [longest] = inner
    .filter((one) => !/^[=~]/.test(one.args[0] ?? "") && url.startsWith(prefixOf(one)))
    .sort((a, b) => prefixOf(b).length - prefixOf(a).length);
  const byPrefix = longest && (chooseLocation(longest, url) ?? { scope: longest, isFinal: false });
  if (byPrefix?.isFinal || longest?.args[0] === "^~") return byPrefix ?? null;
  const matching = inner.find((one) => matchesLocation(one, url) === true);
  if (matching === undefined) return byPrefix ?? null;
  return { scope: chooseLocation(matching, url)?.scope ?? matching, isFinal: true };
}

function matchesLocation({ args: [modifier = "", pattern = ""] }: Scope, url: string) {
  return modifier.startsWith("~") && matchesPattern(pattern, url, modifier === "~*");
}

/** `url` is null where it is not known. */
function judge(server: Scope, location: Scope, url: string | null): Way {
  const listens = named(server.own, "listen").map(({ args }) => args);
  const hasTls = listens.some((args) => args.includes("ssl"));
  const has = (names: RegExp): boolean => location.own.some(({ name }) => names.test(name));
  // These are not inherited: those of the server run first, and then those of one location.
  const steps = [...new Set([...server.own, ...location.own])].filter(({ name }) =>
    /^(?:if|return|rewrite)$/.test(name),
  );
  const [tries] = named(location.own, "try_files");
  const unknown = [
    ...steps.filter((one) => mayDivert(one, url, hasTls)),
    ...(tries && !tries.args.some((word) => word.includes("uri")) ? [tries] : []),
    ...listOutwards(location).flatMap(({ own }) => own.filter(({ name }) => PROGRAMS.test(name))),
  ];
  const unread = listLocations(server).filter((one) => matchesLocation(one, "") === null);
  const isEnded = has(PROXIES) || steps.some(isFinalAnswer);
  return {
    keepsOut: chooseStrictest([isEnded ? "all" : "nobody", judgeAccess(location)]),
    conditions: [
      ...[...unknown, ...unread.map(({ args }) => args)].map((one) => JSON.stringify(one)),
      ...listLoopback(listens.map(([place = ""]) => place)),
      ...(has(SCRIPTS) ? [IS_SCRIPT] : []),
    ],
  };
}

/** A page for maintenance is no access rule. */
function isFinalAnswer({ name, args: [status = ""] }: Directive): boolean {
  return name === "return" && !/^5\d\d$/.test(status);
}

/** True for a `rewrite` or an `if` that may keep a stranger from this URL. */
function mayDivert({ name, args, block }: Directive, url: string | null, hasTls: boolean): boolean {
  if (name === "rewrite") return url === null || matchesPattern(args[0] ?? "", url) !== false;
  const actions = (block ?? []).filter((one) => isFinalAnswer(one) || mayDivert(one, url, hasTls));
  if (actions.length === 0) return false;
  const [variable = "", operator = "", ...rest] = args
    .join(" ")
    .replace(/^\(\s*|\s*\)$/g, "")
    .split(" ");
  const isNegated = operator.startsWith("!");
  if (/^\$(?:request_|document_)?uri$/.test(variable) && operator.includes("~") && url !== null)
    return matchesPattern(rest.join(" "), url, operator.endsWith("*")) !== isNegated;
  if (TELLING.test(variable)) return isNegated;
  // A server without TLS that redirects to it may serve nothing at all.
  const isUpgrade = !hasTls && JSON.stringify(actions).includes("https:");
  return !CHOSEN.test(variable) || isUpgrade;
}

function judgeAccess(location: Scope): Way["keepsOut"] {
  const scopes = listOutwards(location);
  const inherit = (isWanted: (name: string) => boolean): Block =>
    scopes.map(({ own }) => own.filter(({ name }) => isWanted(name))).find((all) => all[0]) ?? [];
  const settingOf = (wanted: string) => inherit((name) => name === wanted)[0]?.args[0];
  const rules = inherit((name) => name === "allow" || name === "deny");
  const at = rules.findIndex(({ args }) => EVERYBODY.test(args[0] ?? ""));
  const logins = scopes.flatMap(({ own }) => own.filter(({ name }) => LOGINS.test(name)));
  const hasLogin = logins.some(({ name }) => settingOf(name) !== "off");
  const isInternal = scopes.some(({ own }) => named(own, "internal").length > 0);
  if (isInternal || settingOf("ssl_verify_client") === "on") return "some";
  const isAnyEnough = settingOf("satisfy") === "any";
  if (rules[at]?.name !== "deny") return hasLogin && !(isAnyEnough && at >= 0) ? "some" : "nobody";
  const hasException = rules.slice(0, at).some(({ name }) => name === "allow");
  return hasException || (isAnyEnough && hasLogin) ? "some" : "all";
}

/** A scope, and those around it. */
function listOutwards(scope: Scope): readonly Scope[] {
  return scope.outer === null ? [scope] : [scope, ...listOutwards(scope.outer)];
}

function named(block: Block, wanted: string): Block {
  return block.filter(({ name }) => name === wanted);
}
