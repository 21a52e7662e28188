/** Finds the lines of a configuration that work only at this host's own address. */
import { realpathSync } from "node:fs";
import { isIP } from "node:net";
import { hostname } from "node:os";
import { isSameAddress, SERVER_UNITS, type ServedGroup } from "../../base/index.ts";
import {
  isAddressHere,
  isLoopback,
  isNamedLike,
  readInterfaces,
  readListening,
  readText,
  showHostPort,
} from "../../linux/host-checks/index.ts";
import type { ServedListener } from "../../resource-agents/contract.ts";
import {
  type AddressesOf,
  listBoundBackends,
} from "../../resource-agents/server-process/local-applications.ts";
import { commandLine } from "../command-line.ts";
import { type Note, WEB_PORTS } from "./plan-steps.ts";

const LISTENER = /(?:^|[\s;{])(?:listen|bind|<virtualhost)[ \t]+([^\s;>]+)/gi;
const VIRTUAL_HOST = /^[ \t]*<virtualhost[ \t]+"?(\[[^\]]+\]|[\d.]+)(?::[\d*]+)?"?[ \t]*>/i;
/** The start of a directive up to its address, for `sed -E`. One line may have several. */
const LISTENING = "(\\b(listen|bind|VirtualHost)\\s[^;]*)";
const PASSING =
  "((_pass|proxy_redirect|\\bserver|Proxy\\w*|BalancerMember)\\s([^;{]*[^-.[:alnum:];{[])?)";
/** Bridges to containers and guests, which have the same address on every host. */
const INNER_NIC = /^(?:docker|br-[0-9a-f]{12}$|podman|cni|virbr|lx[cd]br|incusbr)/;

const KEEP_OR_OPEN =
  "to keep it private, move it to a file that drift-ignore names; to open it on all addresses";

type Backend = ServedGroup["members"][number];

/** Lines that only this host can use, and the expressions of `sed -E` that correct them. */
interface Correction {
  readonly text: string;
  readonly edits: readonly string[];
  /** Empty: the files spell it in another way, as with a variable. */
  readonly files: readonly string[];
  /** The same change in words. */
  readonly byHand: string;
  readonly needsRestart?: true;
}

export interface Configured {
  /** The name of the server's unit. */
  readonly unit: string;
  readonly listeners: readonly ServedListener[];
  readonly groups: readonly ServedGroup[];
  readonly addressesOf: AddressesOf;
  readonly configs: readonly string[];
  readonly mainFiles: readonly string[];
}

export function isForClients({ host }: Pick<ServedListener, "host">): boolean {
  return !/^(?:127\.|::1$|localhost$)/.test(host);
}

/**
 * Tells the listeners on this host's own addresses from the others. Among those, `privates` are
 * for this host alone, such as one for metrics. `shared` are all listeners that the pair needs.
 */
export function sortListeners(
  listeners: readonly ServedListener[],
  ips: readonly string[],
  isHere = isAddressHere,
) {
  const isOwn = (host: string): boolean =>
    isIP(host) !== 0 &&
    !["0.0.0.0", "::"].includes(host) &&
    isForClients({ host }) &&
    !ips.some((ip) => isSameAddress(ip, host)) &&
    isHere(host);
  const open = listeners.filter(isForClients);
  const own = open.filter(({ host }) => isOwn(host));
  const isUnreachable = own.length > 0 && own.length === open.length;
  const privates = own
    .filter(({ port }) => !isUnreachable && !WEB_PORTS.includes(port))
    .map(placeOf);
  const shared = open.filter((one) => !privates.includes(placeOf(one)));
  return { isOwn, own, isUnreachable, privates, shared };
}

/**
 * `files` have only private listeners, such as one for metrics, and can stay on this host. All
 * other lines get a note. `isUnreachable`: no listener would get the clients of the addresses.
 */
export function findOwnLines(found: Configured, ips: readonly string[], isHere = isAddressHere) {
  const { isOwn, own, isUnreachable, privates } = sortListeners(found.listeners, ips, isHere);
  const files = found.configs.filter((path) => {
    const places = [...statementsOf(path).matchAll(LISTENER)].map(([, place = ""]) => place);
    return (
      !found.mainFiles.includes(path) &&
      places.length > 0 &&
      places.every((place) => privates.includes(place))
    );
  });
  const shared = { ...found, configs: found.configs.filter((path) => !files.includes(path)) };
  const isKept = (one: ServedListener): boolean =>
    having(files, placeOf(one)).length > 0 && having(shared.configs, placeOf(one)).length === 0;
  const named = own.filter((one) => !isKept(one));
  const isPrivate = (one: ServedListener): boolean => privates.includes(placeOf(one));
  const backends = listOwnBackends(found, isOwn);
  const isReached = (one: Backend): boolean =>
    isOnLoopback(one) || named.some((its) => its.port === one.port && !isPrivate(its));
  const notes = [
    ...toNotes(found.unit, "to fix", [
      ...named.filter((one) => !isPrivate(one)).map((one) => correctListener(shared, one)),
      ...correctVirtualHosts(shared, isOwn),
      ...backends.filter(isReached).map((one) => correctBackend(shared, one)),
    ]),
    ...named
      .filter(isPrivate)
      .flatMap((one) => toNotes(found.unit, KEEP_OR_OPEN, [correctListener(shared, one)])),
    ...backends
      .filter((one) => !isReached(one))
      .flatMap((one) => {
        const place = `${loopbackOf(one)}:${one.port}`;
        const advice = `first have its application listen on ${place} too, then`;
        return toNotes(found.unit, advice, [correctBackend(shared, one)]);
      }),
  ];
  return {
    files: [...new Set(files.flatMap((path) => [path, realpathSync(path)]))],
    notes,
    isUnreachable,
  };
}

/** One note with one command for all that `sed` can correct, and one for each of the others. */
function toNotes(unit: string, advice: string, all: readonly Correction[]): readonly Note[] {
  const found = all.filter(({ files }) => files.length > 0);
  const edits = [...new Set(found.flatMap((one) => one.edits))].join(";");
  const paths = new Set(found.flatMap(({ files }) => files));
  const sed = commandLine(["sed", "-i", "-E", "--follow-symlinks", edits, ...paths]);
  const verb = found.some(({ needsRestart }) => needsRestart) ? "restart" : "reload";
  const joint = {
    text: `${found.map(({ text }) => text).join(". ")}; ${advice}`,
    command: `${sed} && systemctl ${verb} ${unit}`,
  };
  return [
    ...(found.length > 0 ? [joint] : []),
    ...all
      .filter(({ files }) => files.length === 0)
      .map(({ text, byHand }) => ({ text: `${text}; ${advice}`, command: byHand })),
  ];
}

function correctListener({ unit, configs }: Configured, listener: ServedListener): Correction {
  const place = placeOf(listener);
  const all = `${listener.host.includes(":") ? "[::]" : "*"}:${listener.port}`;
  return {
    text: `${unit} listens on ${place}, which only this host has`,
    edits: [`s/${LISTENING}${quoted(place)}\\b/\\1${all}/gI`],
    files: having(configs, place),
    byHand: SERVER_UNITS.includes(unit)
      ? `listen on ${all}`
      : "listen on all addresses with one socket; a server that only opens one for each address " +
        "cannot be paired",
    needsRestart: true,
  };
}

/** The backends of the groups that the other host could reach only while this one is up. */
function listOwnBackends({ groups, addressesOf }: Configured, isOwn: (ip: string) => boolean) {
  const inner = Object.entries(readInterfaces()).flatMap(([nic, all = []]) =>
    INNER_NIC.test(nic) ? all.map(({ address }) => address) : [],
  );
  return listBoundBackends(groups, (host) => {
    // Debian gives the name of a host the address 127.0.1.1, on that host alone.
    const isOfHost = (ip: string): boolean =>
      isLoopback(ip) ? isNamedLike(host, hostname()) : isOwn(ip) && !inner.includes(ip);
    return (
      addressesOf(host).some(isOfHost) &&
      addressesOf(host).every((ip) => isOfHost(ip) || isLoopback(ip))
    );
  });
}

function correctBackend({ unit, configs }: Configured, backend: Backend): Correction {
  const { host, port } = backend;
  // A URL may leave out its port, and HAProxy the brackets of an IPv6 address.
  const name = host.includes(":") ? `\\[?${quoted(host)}\\]?` : quoted(host);
  const end = WEB_PORTS.includes(port) ? `(:${port}\\b|[/;" ]|$)` : `(:${port}\\b)`;
  const spelled = new RegExp(name + end, "im");
  return {
    text: `${unit} has the backend ${placeOf(backend)}, which is lost with this host`,
    edits: [`s,${PASSING}${name}${end},\\1${loopbackOf(backend)}\\4,gI`],
    files: configs.filter((path) => spelled.test(statementsOf(path))),
    byHand: `use ${loopbackOf(backend)}:${port}`,
  };
}

/** False if the application listens on the host's address alone, so that loopback would fail. */
function isOnLoopback({ host, port }: Backend): boolean {
  const wanted = host.includes(":") ? ["::", "::1"] : ["::", "0.0.0.0", "127.0.0.1"];
  return readListening().some((one) => one.port === port && wanted.includes(one.ip));
}

function loopbackOf({ host }: Backend): string {
  return host.includes(":") ? "[::1]" : "127.0.0.1";
}

/** httpd takes a connection to another address, and answers it with its default site. */
function correctVirtualHosts(
  { configs }: Configured,
  isOwn: (host: string) => boolean,
): readonly Correction[] {
  const lines = configs.flatMap((path) =>
    readText(path)
      .split("\n")
      .flatMap((line, at) => {
        const [tag = "", host = ""] = VIRTUAL_HOST.exec(line) ?? [];
        return isOwn(host.replace(/[[\]]/g, ""))
          ? [{ path, host, shown: `${tag.trim()} (${path}:${at + 1})` }]
          : [];
      }),
  );
  const [first] = lines;
  if (first === undefined) return [];
  const more = lines.length > 1 ? ` and ${lines.length - 1} more` : "";
  return [
    {
      text: `${first.shown}${more}: such a site is not served on the new address`,
      edits: lines.map(({ host }) => `/<VirtualHost/Is/${quoted(host)}([^0-9])/*\\1/`),
      files: lines.map(({ path }) => path),
      byHand: "write *",
    },
  ];
}

function having(paths: readonly string[], place: string): readonly string[] {
  return paths.filter((path) => new RegExp(`${quoted(place)}\\b`).test(statementsOf(path)));
}

function statementsOf(path: string): string {
  return readText(path).replace(/#.*/g, "");
}

function placeOf({ host, port }: Backend): string {
  return showHostPort(host, port);
}

function quoted(text: string): string {
  return text.replace(/[.[\]]/g, "\\$&");
}
