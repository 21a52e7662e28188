/** What an nginx configuration needs and `nginx -t` does not check. */
import { resolve } from "node:path";
import {
  GAP_MAX_MS,
  type NeededFile,
  type PlainBackend,
  type ServerNeeds,
} from "../server-process/server-files.ts";
import { parseMember } from "../web-checks/index.ts";
import type { Directive } from "./parse-config.ts";

/** The configuration with its includes filled in, and the folders of its relative paths. */
export interface NginxTree {
  readonly directives: readonly Directive[];
  readonly files: readonly string[];
  readonly prefix: string;
  readonly folder: string;
}

/** A location with the rate limit and the login that it has or inherits. */
interface Guarded {
  readonly path: string;
  readonly gapMs: number;
  readonly hasLogin: boolean;
}

/** The needs of a configuration, from its directives. */
export function findNginxNeeds(tree: NginxTree): ServerNeeds {
  const [http, stream] = [inside(tree.directives, "http"), inside(tree.directives, "stream")];
  const places = listGuarded(http, readZones(http), { path: "", gapMs: 0, hasLogin: false });
  const gaps = places.map(({ gapMs }) => gapMs).filter((gapMs) => gapMs <= GAP_MAX_MS);
  return {
    undefinedNames: [
      ...new Set([
        ...[http, stream].flatMap(findUndefinedUpstreams),
        ...findUndefinedLocations(http),
      ]),
    ],
    files: listFiles(tree),
    plainBackends: listPlainBackends(stream),
    gapMs: gaps.reduce((most, one) => Math.max(most, one), 0),
    closedPaths: places.flatMap(({ path, gapMs, hasLogin }) => {
      const why = gapMs > GAP_MAX_MS ? "limit" : "login";
      return path.startsWith("/") && (why === "limit" || hasLogin) ? [{ path, why } as const] : [];
    }),
  };
}

function listFiles({ directives, files, prefix, folder }: NginxTree): readonly NeededFile[] {
  const named = flatten(directives).flatMap(({ name, args: [path] }): readonly NeededFile[] => {
    if (path === undefined || path.includes("$")) return [];
    if (name === "auth_basic_user_file") return [{ path: resolve(folder, path), kind: "data" }];
    if (name.endsWith("_by_lua_file")) return [{ path: resolve(prefix, path), kind: "data" }];
    if (name === "load_module") return [{ path: resolve(prefix, path), kind: "module" }];
    return /^(?:root|alias)$/.test(name) ? [{ path: resolve(prefix, path), kind: "content" }] : [];
  });
  return [...files.map((path) => ({ path, kind: "config" }) as const), ...named];
}

/** A target with a variable is looked up for each request, as an upstream or by a resolver. */
function findUndefinedUpstreams(block: readonly Directive[]): readonly string[] {
  const all = flatten(block);
  if (named(all, "resolver").length > 0) return [];
  const defined = new Set(named(all, "upstream").map(({ args }) => args[0]?.toLowerCase()));
  const targets = all.flatMap(({ name, args: [target = ""] }) =>
    name.endsWith("_pass") && target.includes("$") ? expand(target, all) : [],
  );
  return targets
    .flatMap(
      (one) => /^(?:\w+:\/\/)?([a-z][\w.-]*)(?:$|\/|:\d|\$(?:request_)?uri)/i.exec(one)?.[1] ?? [],
    )
    .filter((name) => !defined.has(name.toLowerCase()))
    .map((name) => `upstream ${name}`);
}

/** The targets that a leading variable can stand for, by its `set` lines and its `map`. */
function expand(target: string, all: readonly Directive[]): readonly string[] {
  const [, scheme = "", name, rest = ""] = /^(\w+:\/\/)?\$\{?(\w+)\}?(.*)/.exec(target) ?? [];
  if (name === undefined) return [target];
  const sets = named(all, "set").filter(({ args }) => args[0] === `$${name}`);
  const maps = named(all, "map").filter(({ args }) => args[1] === `$${name}`);
  const lines = [...sets, ...maps.flatMap(({ block }) => block ?? [])];
  return lines.flatMap(({ args }) => args.slice(-1)).map((value) => `${scheme}${value}${rest}`);
}

function findUndefinedLocations(http: readonly Directive[]): readonly string[] {
  return named(http, "server").flatMap(({ block }) => {
    const all = flatten(block ?? []);
    const defined = new Set(named(all, "location").map(({ args }) => args[0]));
    return [...named(all, "try_files"), ...named(all, "error_page")]
      .flatMap(({ args }) => args.slice(-1))
      .filter((name) => /^@[^$]+$/.test(name) && !defined.has(name))
      .map((name) => `location ${name}`);
  });
}

/** The backends of `stream`. One that a TCP listener uses too counts as TCP. */
function listPlainBackends(stream: readonly Directive[]): readonly PlainBackend[] {
  const all = flatten(stream);
  const upstreams = new Map(named(stream, "upstream").map(({ args, block }) => [args[0], block]));
  const placesOf = (target: string): readonly string[] =>
    named(upstreams.get(target) ?? [{ name: "server", args: [target], block: null }], "server").map(
      ({ args }) => args[0] ?? "",
    );
  const usedBy = (isUdp: boolean): ReadonlySet<string> => {
    const own = named(stream, "server")
      .map(({ block }) => block ?? [])
      .filter((one) => named(one, "listen").some(({ args }) => args.includes("udp") === isUdp));
    const passes = own.flatMap((one) => named(one, "proxy_pass"));
    return new Set(passes.flatMap(({ args }) => expand(args[0] ?? "", all)).flatMap(placesOf));
  };
  const [udp, tcp] = [usedBy(true), usedBy(false)];
  const places = new Set([
    ...udp,
    ...tcp,
    ...[...upstreams.keys()].flatMap((one = "") => placesOf(one)),
  ]);
  return [...places].flatMap((place) => {
    const member = parseMember(place, null);
    return member === null ? [] : [{ ...member, isUdp: udp.has(place) && !tcp.has(place) }];
  });
}

/** The time between two requests that each zone allows. */
function readZones(http: readonly Directive[]): ReadonlyMap<string, number> {
  return new Map(
    named(http, "limit_req_zone").map(({ args }) => {
      const [, rate, unit] = /\brate=(\d+)(?:r\/([sm]))?/.exec(args.join(" ")) ?? [];
      return [zoneOf(args), Math.ceil((unit === "m" ? 60_000 : 1000) / (Number(rate) || 1))];
    }),
  );
}

function listGuarded(
  block: readonly Directive[],
  zones: ReadonlyMap<string, number>,
  above: Guarded,
): readonly Guarded[] {
  const limits = named(block, "limit_req").map(({ args }) => zones.get(zoneOf(args)) ?? 0);
  const [login] = named(block, "auth_basic");
  const own = {
    path: above.path,
    gapMs: limits.length > 0 ? Math.max(...limits) : above.gapMs,
    hasLogin: login === undefined ? above.hasLogin : login.args[0] !== "off",
  };
  const inner = [...named(block, "server"), ...named(block, "location")].flatMap((one) => {
    const path = one.name === "server" ? "/" : (one.args.at(-1) ?? "");
    return listGuarded(one.block ?? [], zones, { ...own, path });
  });
  // The server's own settings hold for its root only if no location has it.
  return inner.some(({ path }) => path === own.path) ? inner : [own, ...inner];
}

function zoneOf(args: readonly string[]): string {
  return /\bzone=([^\s:]+)/.exec(args.join(" "))?.[1] ?? "";
}

function named(directives: readonly Directive[], wanted: string): readonly Directive[] {
  return directives.filter(({ name }) => name === wanted);
}

function inside(directives: readonly Directive[], wanted: string): readonly Directive[] {
  return named(directives, wanted).flatMap(({ block }) => block ?? []);
}

/** All directives, but not the lines of a `map`, whose keys are no directives. */
function flatten(directives: readonly Directive[]): readonly Directive[] {
  return directives.flatMap((one) => [
    one,
    ...(one.name === "map" ? [] : flatten(one.block ?? [])),
  ]);
}
