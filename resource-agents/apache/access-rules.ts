/** What the directives that apply to one file of httpd do to a stranger. */
import {
  chooseStrictest,
  IS_SCRIPT,
  matchesPattern,
  type Way,
} from "../server-process/file-access.ts";
import type { Directive, Section } from "./directives.ts";

/** The directives that are judged here. */
export const ACCESS_DIRECTIVES = new RegExp(
  "^(?:require|authmerging|order|allow|deny|satisfy|sslverifyclient|sslrequire|sethandler|" +
    "addhandler|rewrite(?:engine|cond|rule)|redirect\\w*|proxypass(?:match)?)$",
);

const CONDITIONAL = /^(?:if|elseif|else)$/;
const DIVERTING_FLAG = /[[,]\s*(?:f|forbidden|g|gone|p|proxy|r|redirect)(?:=[34]\w*)?\s*[,\]]/i;
/** Variables that a stranger chooses, and those that tell a few known clients from the others. */
const CHOSEN =
  /^%\{(?:HTTPS|HTTP_HOST|SERVER_(?:NAME|PORT)|REQUEST_(?:SCHEME|METHOD)|.*-Proto)\}$/i;
const TELLING = /^%\{(?:HTTP_USER_AGENT|HTTP_REFERER|REMOTE_ADDR)\}$/i;
const OPEN: Way = { keepsOut: "nobody", conditions: [] };
const DENIED: Way = { keepsOut: "all", conditions: [] };

/** The directives of one section or `.htaccess` file. */
export interface Layer {
  readonly directives: readonly Directive[];
  /** What its rewrite rules match: the URL, or the path below its folder. */
  readonly subject: string;
}

/** A request for a file. `url` is null where it is not known. */
export interface FileRequest {
  readonly path: string;
  readonly url: string | null;
  readonly hasTls: boolean;
}

/** `layers` are in the order in which httpd merges them. */
export function judgeLayers(layers: readonly Layer[], request: FileRequest): Way {
  const all = layers.flatMap(({ directives }) => directives);
  const isPlain = ({ sections }: Directive) => !sections.some(({ name }) => CONDITIONAL.test(name));
  const plain = layers.map(({ directives }) => directives.filter(isPlain));
  const last = (wanted: string): string =>
    plain
      .flat()
      .findLast(({ name }) => name === wanted)
      ?.args[0]?.toLowerCase() ?? "";
  const [required, listed] = [judgeRequirements(plain), judgeHostLists(plain)];
  const isRewriting = last("rewriteengine") === "on";
  const doubtful = all.filter(
    (one) => one.name === "sslrequire" || (!isPlain(one) && mayRefuse(one, request)),
  );
  return allOf([
    ...(last("satisfy") === "any" ? [anyOf([required, listed])] : [required, listed]),
    { ...OPEN, keepsOut: last("sslverifyclient") === "require" ? "some" : "nobody" },
    isDiverted(plain.flat(), request.url) ? DENIED : OPEN,
    ...layers.flatMap(({ subject }, at) =>
      isRewriting ? judgeRewrites({ directives: plain[at] ?? [], subject }, request) : [],
    ),
    { ...OPEN, conditions: doubtful.map(describe) },
    { ...OPEN, conditions: isScript(all, request) ? [IS_SCRIPT] : [] },
  ]);
}

/** The last layer with a `Require` counts, unless `AuthMerging` joins it with those before. */
function judgeRequirements(layers: readonly (readonly Directive[])[]): Way {
  let found = OPEN;
  for (const directives of layers) {
    const own = directives.filter(({ name }) => name === "require");
    if (own.length === 0) continue;
    const way = anyOf(listRequired(own, 0));
    const merging = directives.findLast(({ name }) => name === "authmerging")?.args[0] ?? "";
    if (/^(?:and|or)$/i.test(merging)) found = (/and/i.test(merging) ? allOf : anyOf)([found, way]);
    else found = way;
  }
  return found;
}

/** The results of the lines and of the containers at one depth of `<RequireAll>` and the like. */
function listRequired(lines: readonly Directive[], depth: number): readonly Way[] {
  const containerOf = ({ sections }: Directive): Section | undefined =>
    sections.filter(({ name }) => name.startsWith("require"))[depth];
  const containers = new Map(lines.map(containerOf).map((one) => [one?.id, one?.name]));
  return [...containers].flatMap(([id, name]) => {
    const own = lines.filter((one) => containerOf(one)?.id === id);
    if (name === undefined) return own.map(judgeRequire);
    // A list of those who are kept out does not name a stranger.
    if (name === "requirenone") return OPEN;
    return (name === "requireall" ? allOf : anyOf)(listRequired(own, depth + 1));
  });
}

function judgeRequire(line: Directive): Way {
  const [provider = "", ...words] = line.args.map((word) => word.toLowerCase());
  if (provider === "all") return words[0] === "granted" ? OPEN : DENIED;
  if (provider === "method") return words.includes("get") ? OPEN : DENIED;
  if (provider === "not" || provider === "ssl") return OPEN;
  if (provider === "env" || provider === "expr") return { ...OPEN, conditions: [describe(line)] };
  return { ...OPEN, keepsOut: "some" };
}

/** `Order`, `Allow` and `Deny` of the last layer that has one of them. */
function judgeHostLists(layers: readonly (readonly Directive[])[]): Way {
  const isOfList = ({ name }: Directive): boolean => /^(?:order|allow|deny)$/.test(name);
  const own = layers.map((all) => all.filter(isOfList)).findLast((all) => all.length > 0) ?? [];
  const listOf = (wanted: string): readonly string[] =>
    own.flatMap(({ name, args }) => (name === wanted ? args.map((one) => one.toLowerCase()) : []));
  const [allowed, denied] = [listOf("allow"), listOf("deny")];
  const isOpen =
    (listOf("order").at(-1) ?? "deny,allow") === "deny,allow"
      ? allowed.includes("all") || !denied.includes("all")
      : allowed.includes("all") && !denied.includes("all");
  return isOpen ? OPEN : { ...OPEN, keepsOut: allowed.length > 0 ? "some" : "all" };
}

/** True if a redirect or a proxy takes the URL, so that no file is read. */
function isDiverted(directives: readonly Directive[], url: string | null): boolean {
  const proxy = directives.find(
    (one) => one.name.startsWith("proxypass") && appliesTo(one, url) === true,
  );
  const isProxied = proxy !== undefined && !proxy.args.includes("!") && !isGateway(proxy);
  return isProxied || directives.some((one) => isRedirect(one) && appliesTo(one, url) === true);
}

/** A page for maintenance is no access rule. */
function isRedirect({ name, args: [status = ""] }: Directive): boolean {
  return name.startsWith("redirect") && !/^5\d\d$/.test(status);
}

function isGateway({ args }: Directive): boolean {
  return args.some((word) => /(?:^|\|)(?:fcgi|scgi|uwsgi):/.test(word));
}

/** Whether a redirect or a `ProxyPass` is for this URL. Within a location it may name none. */
function appliesTo({ name, args, sections }: Directive, url: string | null): boolean | null {
  const hasStatus = /^(?:\d{3}|permanent|temp|seeother|gone)$/i.test(args[0] ?? "");
  const [path = ""] = args.slice(hasStatus ? 1 : 0);
  if (url === null) return null;
  if (name.endsWith("match")) return matchesPattern(path, url);
  if (path.startsWith("/")) return isBelow(url, path);
  return sections.some((one) => one.name.startsWith("location"));
}

/** Whether a URL has a prefix, which ends at a slash. */
export function isBelow(url: string, prefix: string): boolean {
  return url === prefix || url.startsWith(prefix.endsWith("/") ? prefix : `${prefix}/`);
}

/** True for a directive inside of an `<If>` that may keep a stranger out. */
function mayRefuse(one: Directive, { url, hasTls }: FileRequest): boolean {
  const tests = one.sections.flatMap(({ name, args }) => (CONDITIONAL.test(name) ? args : []));
  const variables = tests.join(" ").match(/%\{[^}]*\}/g) ?? [];
  if (hasTls && variables.length > 0 && variables.every((each) => CHOSEN.test(each))) return false;
  if (one.name === "require") return judgeRequire(one) !== OPEN;
  return one.name === "deny" || (isRedirect(one) && appliesTo(one, url) !== false);
}

/** Each rule that refuses, redirects or proxies the request, with the conditions before it. */
function judgeRewrites({ directives, subject }: Layer, request: FileRequest): readonly Way[] {
  const found: Way[] = [];
  let tests: Directive[] = [];
  for (const one of directives) {
    if (one.name === "rewritecond") tests.push(one);
    if (one.name !== "rewriterule") continue;
    const [pattern = "", target = "", flags = ""] = one.args;
    const isMatch = matchesNegatable(pattern, subject, flags);
    const isRefusal = DIVERTING_FLAG.test(flags) || /^https?:/.test(target);
    const isUpgrade = !request.hasTls && target.startsWith("https:");
    const results = tests.map((test) => judgeTest(test, request.url, isUpgrade));
    const hasAlternatives = tests.some(({ args }) => /\bor(?:next)?\b/i.test(args[2] ?? ""));
    const fails = hasAlternatives
      ? results.every((each) => each === false)
      : results.includes(false);
    const conditions = [[...tests, one].map(describe).join("; ")];
    if (isRefusal && isMatch !== false && !fails)
      found.push(isMatch && !results.includes(null) ? DENIED : { ...OPEN, conditions });
    tests = [];
  }
  return found;
}

/** Whether a `RewriteCond` holds for a stranger who asks for an existing file. Null: not known. */
function judgeTest({ args }: Directive, url: string | null, isUpgrade: boolean): boolean | null {
  const [variable = "", pattern = "", flags = ""] = args;
  if (/^%\{REQUEST_URI\}$/i.test(variable) && url !== null && !/^!?[=<>-]/.test(pattern))
    return matchesNegatable(pattern, url, flags);
  if (/^%\{(?:REQUEST|SCRIPT)_FILENAME\}$/i.test(variable) && /^!?-[fd]$/.test(pattern))
    return pattern === "-f" || pattern === "!-d";
  // A host without TLS that redirects to it may serve nothing at all.
  if (CHOSEN.test(variable)) return isUpgrade ? null : false;
  return TELLING.test(variable) && !pattern.startsWith("!") ? false : null;
}

function matchesNegatable(pattern: string, text: string, flags: string): boolean | null {
  const isMatch = matchesPattern(pattern.replace(/^!/, ""), text, /\b(?:nc|nocase)\b/i.test(flags));
  return isMatch === null ? null : isMatch !== pattern.startsWith("!");
}

function isScript(all: readonly Directive[], { path, url }: FileRequest): boolean {
  const handler = all.findLast(({ name }) => name === "sethandler")?.args[0] ?? "none";
  const hasEnding = (ending: string): boolean => path.endsWith(`.${ending.replace(/^\./, "")}`);
  return (
    !/^(?:none|default-handler)$/i.test(handler) ||
    all.some(({ name, args }) => name === "addhandler" && args.slice(1).some(hasEnding)) ||
    all.some((one) => one.name.startsWith("proxypass") && isGateway(one) && appliesTo(one, url))
  );
}

function allOf(ways: readonly Way[]): Way {
  return {
    keepsOut: chooseStrictest(ways.map(({ keepsOut }) => keepsOut)),
    conditions: ways.flatMap(({ conditions }) => conditions),
  };
}

function anyOf(ways: readonly Way[]): Way {
  const [widest] = ways
    .filter(({ keepsOut }) => keepsOut === "nobody")
    .sort((a, b) => a.conditions.length - b.conditions.length);
  return widest ?? ways.find(({ keepsOut }) => keepsOut === "some") ?? DENIED;
}

function describe({ name, args, sections }: Directive): string {
  const tests = sections.flatMap((one) => (CONDITIONAL.test(one.name) ? one.args : []));
  return [...tests, name, ...args].join(" ");
}
