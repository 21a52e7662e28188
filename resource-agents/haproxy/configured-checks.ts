/** The health check of a server, as a request that the agent can send while HAProxy does not. */
import type { BackendCheck } from "../../base/index.ts";
import { hasFlag, optionOf, type ServerLine } from "./server-lines.ts";

type Words = readonly string[];
type Request = BackendCheck & { readonly kind: "request" };

/** Checks that speak a protocol. Without one, HAProxy only connects. */
const CHECK_OPTION = /^(?:httpchk|smtpchk|(?:tcp|mysql|pgsql|redis|ldap|spop|external)-check)$/;
/** Options of a server with which its check is more than a plain request. */
const UNREPEATABLE =
  /^(?:(?:check-)?send-proxy.*|(?:check-)?proto|crt|check-via-socks4|namespace)$/;
const STATUSES = Array.from({ length: 500 }, (_, at) => 100 + at);
const USUAL = { statuses: STATUSES.slice(100, 300), shownStatuses: "2xx or 3xx" };

/** Null: it has no check, or one that only connects. */
export function findCheck(server: ServerLine): BackendCheck | null {
  const { inherited, own, options } = server;
  const [, kind, ...words] =
    [...inherited, ...own].findLast(
      ([first, second = ""]) => first === "option" && CHECK_OPTION.test(second),
    ) ?? [];
  if (kind === undefined || !hasFlag(server, "check")) return null;
  if (kind !== "httpchk") return { kind: "resting", setting: `option ${kind}` };
  const unusual = options.find((word) => UNREPEATABLE.test(word));
  if (unusual !== undefined) return { kind: "resting", setting: unusual };
  const rulesOf = (lines: readonly Words[]) => lines.filter(([first]) => first === "http-check");
  const rules = rulesOf(own).length > 0 ? rulesOf(own) : rulesOf(inherited);
  let request = readOption(server, words);
  const seen = new Set<string>();
  for (const [, verb = "", ...rest] of rules) {
    // A second request or connection would be a dialogue.
    const isAgain = seen.has(verb) && (verb === "send" || verb === "connect");
    const isFirstExpect = verb === "expect" && !seen.has(verb);
    const before = isFirstExpect ? { ...request, statuses: STATUSES, shownStatuses: "" } : request;
    const next = isAgain ? null : applyRule(before, verb, rest);
    if (next === null) return { kind: "resting", setting: `http-check ${verb} ${rest.join(" ")}` };
    request = next;
    seen.add(verb);
  }
  return request.path.startsWith("/") ? request : { kind: "resting", setting: "option httpchk" };
}

/** Reads `option httpchk [[METHOD] PATH [VERSION]]`. Old files append headers to the version. */
function readOption(server: ServerLine, words: Words): Request {
  const [method = "OPTIONS", path = "/", ...rest] =
    words.length === 1 ? [undefined, ...words] : words;
  const [port, host] = [optionOf(server, "port"), optionOf(server, "addr")];
  const name = /host: ?([\w.:-]+?)(?:rn[\w-]+:|\\|\s|$)/i.exec(rest.join(" "))?.[1];
  // A check at another address or port does not take on the server's TLS.
  const inheritsTls = port === undefined && host === undefined && hasFlag(server, "ssl");
  return {
    ...{ kind: "request", method, path, host, ...USUAL, text: null },
    port: port === undefined ? undefined : Number(port),
    headers: name === undefined ? {} : { host: name },
    isTls:
      hasFlag(server, "check-ssl") || (inheritsTls && !server.options.includes("no-check-ssl")),
  };
}

/** Null: the rule cannot be repeated. */
function applyRule(request: Request, verb: string, words: Words): Request | null {
  if (verb === "expect") return applyExpect(request, words);
  if (["comment", "send-state", "disable-on-404"].includes(verb)) return request;
  if (verb !== "send" && verb !== "connect") return null;
  if (words.some((word) => word.includes("%["))) return null;
  // Such a connection takes on nothing of the server's options.
  const isOwn = verb === "connect" && !words.includes("default");
  let next = isOwn ? { ...request, isTls: false } : request;
  const left = [...words];
  const take = () => left.shift() ?? "";
  while (left.length > 0) {
    const word = take();
    if (word === "meth") next = { ...next, method: take() };
    else if (word === "uri") next = { ...next, path: take() };
    else if (word === "hdr") {
      next = { ...next, headers: { ...next.headers, [take().toLowerCase()]: take() } };
    } else if (word === "port") next = { ...next, port: Number(take()) };
    else if (word === "ssl") next = { ...next, isTls: true };
    else if (["ver", "sni", "alpn", "comment"].includes(word)) take();
    else if (word !== "default" && word !== "linger") return null;
  }
  return next;
}

function applyExpect(request: Request, words: Words): Request | null {
  const isNegated = words[0] === "!";
  const [match, pattern = ""] = words.slice(Number(isNegated));
  const source = match === "string" ? pattern.replace(/\W/g, "\\$&") : pattern;
  if (!isExpression(source)) return null;
  if (match === "string" || match === "rstring") {
    return { ...request, text: `${request.text ?? "^"}(?${isNegated ? "!" : "="}.*(?:${source}))` };
  }
  if (match !== "status" && match !== "rstatus") return null;
  const ranges = pattern.split(",").map((range) => range.split("-").map(Number));
  const fits = (status: number): boolean =>
    match === "rstatus"
      ? new RegExp(source).test(String(status))
      : ranges.some(([first = 0, last = first]) => status >= first && status <= last);
  return {
    ...request,
    statuses: request.statuses.filter((status) => fits(status) !== isNegated),
    shownStatuses: `${request.shownStatuses} ${isNegated ? "not " : ""}${pattern}`.trim(),
  };
}

function isExpression(source: string): boolean {
  try {
    return new RegExp(source) instanceof RegExp;
  } catch {
    return false;
  }
}
