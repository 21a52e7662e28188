/** The facts that decide whether a server could start and where it shows its status. */

import { dirname, isAbsolute, join } from "node:path";
import { groupBy, type ServedListener, type ServedLog } from "../../base/index.ts";
import type { CertificatePair, WantedPort } from "../host-checks/index.ts";
import { type FoundMember, gatherGroups, type MemberGroup } from "../web-checks/index.ts";
import type { Directive, Section } from "./directives.ts";
import { findServed, firstMember } from "./served-listeners.ts";

/** One Listen directive. `host` is null when it listens on all addresses. */
export interface Listen {
  readonly host: string | null;
  readonly port: number;
  readonly isTls: boolean;
  /** True: it listens on all IPv4 addresses, but not on IPv6. False by default. */
  readonly isIpv4Only?: boolean;
}

/** The place where the server shows its status. `vhost` is null when every virtual host does. */
export interface StatusPage {
  readonly path: string;
  readonly vhost: {
    readonly address: string;
    readonly serverName: string | null;
    readonly isTls: boolean;
  } | null;
}

/** The facts in the directives, in their order. Paths are absolute. */
export interface ConfigFacts {
  readonly listens: readonly Listen[];
  /** The same places, with the pages that are passed on there. */
  readonly served: readonly ServedListener[];
  readonly accessLogs: readonly ServedLog[];
  readonly statusPages: readonly StatusPage[];
  readonly certificatePairs: readonly CertificatePair[];
  /** Those that a start loads: TLS is on where they apply. */
  readonly loadedPairs: readonly CertificatePair[];
  /** True: a person is asked for the pass phrase of a key, on a terminal or through systemd. */
  readonly asksForPassPhrase: boolean;
  /** Other certificate files: chains, authorities, and a proxy's client certificates. */
  readonly otherCertificates: readonly string[];
  readonly ticketKeys: readonly string[];
  /** `file:line` of each virtual host that has TLS but no certificate. */
  readonly withoutCertificate: readonly string[];
  /** Hosts that are proxied to. */
  readonly members: readonly string[];
  /** The members of each balancer, and places that are proxied to without one. */
  readonly memberGroups: readonly MemberGroup[];
  /** Folders whose files are included by a pattern, even if nothing matches yet. */
  readonly includedFolders: readonly string[];
  /** True when a balancer is used that names no method of its own. */
  readonly usesDefaultMethod: boolean;
}

const OTHER_CERTIFICATES: ReadonlySet<string> = new Set([
  "sslcertificatechainfile",
  "sslcacertificatefile",
  "sslcadnrequestfile",
  "sslproxycacertificatefile",
  "sslproxymachinecertificatefile",
  "sslproxymachinecertificatechainfile",
]);
/** The default, and the programs that Debian and RHEL configure. */
const ASKING_DIALOG = /^builtin$|\/ask-for-passphrase$|\/httpd-ssl-pass-dialog$/i;
const MEMBER_DIRECTIVES: ReadonlySet<string> = new Set([
  "balancermember",
  "proxypass",
  "proxypassmatch",
]);
const MEMBER_URL = /^(?:https?|wss?|h2c?|ajp|s?cgi|fcgi|uwsgi):\/\/(\[[^\]]+\]|[^/:[\]$%]+)/i;

const BALANCER = /^balancer:\/\/([^/]+)/i;

export function findConfigFacts(
  directives: readonly Directive[],
  serverRoot: string,
  modules: ReadonlySet<string>,
): ConfigFacts {
  const absolute = (path: string): string => (isAbsolute(path) ? path : join(serverRoot, path));
  const isFile = (word: string): boolean => word !== "" && !/^(?:-|[a-z0-9]+:)/i.test(word);
  const byVhost = groupBy(directives, (each) => vhostOf(each)?.id ?? "");
  const scopes = [...byVhost.values()];
  const certificates = modules.has("ssl_module") ? scopes.map(tlsOf(directives)) : [];
  const pairsOf = (hosts: typeof certificates): CertificatePair[] =>
    uniquePairs(
      hosts
        .flatMap(({ pairs }) => pairs)
        .filter(({ certificateFile, keyFile }) => isFile(certificateFile) && isFile(keyFile ?? "/"))
        .map(({ certificateFile, keyFile }) => ({
          certificateFile: absolute(certificateFile),
          keyFile: keyFile === null ? null : absolute(keyFile),
        })),
    );
  const dialog = directives.findLast(({ name }) => name === "sslpassphrasedialog")?.args[0];
  const listens = directives.flatMap(({ name, args }) =>
    name === "listen" ? (parseListen(args.join(" ")) ?? []) : [],
  );
  return {
    listens,
    ...findServed(listens, byVhost, absolute),
    statusPages: findStatusPages(directives),
    certificatePairs: pairsOf(certificates),
    loadedPairs: pairsOf(certificates.filter(({ isLoaded }) => isLoaded)),
    asksForPassPhrase: ASKING_DIALOG.test(dialog ?? "builtin"),
    otherCertificates: unique(
      directives
        .filter(({ name, args }) => OTHER_CERTIFICATES.has(name) && isFile(args[0] ?? ""))
        .map(({ args }) => absolute(args[0] ?? "")),
    ),
    ticketKeys: directives.flatMap(({ name, args }) =>
      name === "sslsessionticketkeyfile" ? args.map(absolute) : [],
    ),
    // A server that fetches its certificates itself has none in its files.
    withoutCertificate: modules.has("md_module")
      ? []
      : certificates.flatMap(({ place }) => (place === null ? [] : [place])),
    members: unique(directives.flatMap(memberOf)),
    memberGroups: findMemberGroups(directives),
    includedFolders: unique(
      directives
        .filter(({ name }) => name === "include" || name === "includeoptional")
        .map(({ args }) => absolute(folderOf(args[0] ?? ""))),
    ),
    usesDefaultMethod: usesDefaultMethod(directives),
  };
}

/** Parses the words after `Listen`: `80`, `10.0.0.1:80`, `[::1]:80`, with a protocol or not. */
export function parseListen(words: string): Listen | null {
  const match = /^(?:\[([^\]]+)\]:|([^\s:]+):)?([0-9]{1,5})(?:\s+(\S+))?\s*$/.exec(words.trim());
  if (match === null) return null;
  const host = match[1] ?? match[2] ?? null;
  const port = Number(match[3]);
  const isAny = host === "*" || host === "0.0.0.0" || host === "::";
  const isTls = match[4]?.toLowerCase() === "https" || (match[4] === undefined && port === 443);
  const family = host === "0.0.0.0" ? { isIpv4Only: true } : {};
  return { host: isAny ? null : host, port, isTls, ...family };
}

/** A Listen directive in the form that the checks of ports take. */
export function toWantedPort({ host, port, isIpv4Only }: Listen): WantedPort {
  return { ip: isIpv4Only === true ? "0.0.0.0" : host, port };
}

/** The deepest folder of a pattern that has no wildcard. */
function folderOf(pattern: string): string {
  return dirname(pattern.replace(/[*?[].*$/, "x"));
}

function vhostOf({ sections }: Directive): Section | null {
  return sections.find(({ name }) => name === "virtualhost") ?? null;
}

/** Certificates and keys are inherited from the main server, independently of each other. */
function tlsOf(all: readonly Directive[]) {
  const main = all.filter((directive) => vhostOf(directive) === null);
  return (scope: readonly Directive[]) => {
    const own = (name: string, group: readonly Directive[]): string[] =>
      group.flatMap((each) => (each.name === name ? [each.args[0] ?? ""] : []));
    const inherited = (name: string): string[] => {
      const ofScope = own(name, scope);
      return ofScope.length > 0 ? ofScope : own(name, main);
    };
    const keys = inherited("sslcertificatekeyfile");
    const pairs = inherited("sslcertificatefile").map((certificateFile, at) => ({
      certificateFile,
      keyFile: keys[at] ?? null,
    }));
    const engine = scope.filter(({ name }) => name === "sslengine").at(-1);
    const isOn = /^(?:on|optional)$/i.test(engine?.args[0] ?? "");
    // Without SSLEngine a host has TLS if the main server has, or by its port.
    const isHttps = scope.some((each) => vhostOf(each)?.args.some((arg) => arg.endsWith(":443")));
    const isLoaded =
      (inherited("sslengine").at(-1) ?? (isHttps ? "on" : "off")).toLowerCase() !== "off";
    return { pairs, isLoaded, place: isOn && pairs.length === 0 ? (engine?.place ?? "") : null };
  };
}

function findStatusPages(directives: readonly Directive[]): StatusPage[] {
  return directives.flatMap((directive): StatusPage[] => {
    const { name, args, sections } = directive;
    if (name !== "sethandler" || args[0] !== "server-status") return [];
    const path = sections.findLast((section) => section.name === "location")?.args[0];
    if (path === undefined || !path.startsWith("/")) return [];
    const vhost = vhostOf(directive);
    if (vhost === null) return [{ path, vhost: null }];
    const inside = directives.filter((each) => vhostOf(each)?.id === vhost.id);
    const argument = (wanted: string) => inside.find((each) => each.name === wanted)?.args[0];
    const isTls = /^(?:on|optional)$/i.test(argument("sslengine") ?? "");
    const address = vhost.args[0] ?? "*";
    return [{ path, vhost: { address, serverName: argument("servername") ?? null, isTls } }];
  });
}

function memberOf({ name, args }: Directive): string[] {
  if (!MEMBER_DIRECTIVES.has(name)) return [];
  const host = args.map((arg) => MEMBER_URL.exec(arg)?.[1]).find((each) => each !== undefined);
  return host === undefined ? [] : [host.toLowerCase()];
}

function usesDefaultMethod(directives: readonly Directive[]): boolean {
  const balancers = new Set<string>();
  const withMethod = new Set<string>();
  for (const { args, sections } of directives) {
    const proxy = sections.findLast(({ name }) => name === "proxy")?.args[0] ?? "";
    for (const word of [proxy, ...args]) {
      const balancer = /^balancer:\/\/([^/]+)/i.exec(word)?.[1]?.toLowerCase();
      if (balancer === undefined) continue;
      balancers.add(balancer);
      if (args.some((arg) => /^lbmethod=/i.test(arg))) withMethod.add(balancer);
    }
  }
  return [...balancers].some((balancer) => !withMethod.has(balancer));
}

function unique(values: readonly string[]): string[] {
  return [...new Set(values)];
}

function uniquePairs(pairs: readonly CertificatePair[]): CertificatePair[] {
  return [...new Map(pairs.map((pair) => [JSON.stringify(pair), pair])).values()];
}

/**
 * The members of each balancer, and proxy targets outside of balancers. Targets in variables and
 * unix sockets are left out.
 */
function findMemberGroups(directives: readonly Directive[]): readonly MemberGroup[] {
  return gatherGroups(directives.flatMap(membersOf));
}

function membersOf(directive: Directive): FoundMember[] {
  const { name, args, sections } = directive;
  if (name !== "balancermember" && name !== "proxypass") return [];
  const member = firstMember(args);
  if (member === null) return [];
  if (name === "proxypass") return [{ ...member, group: null }];
  const section = sections.findLast((each) => each.name === "proxy")?.args[0] ?? "";
  const balancer = [...args, section].map((word) => BALANCER.exec(word)?.[1]).find(Boolean);
  return balancer === undefined ? [] : [{ ...member, group: balancer.toLowerCase() }];
}
