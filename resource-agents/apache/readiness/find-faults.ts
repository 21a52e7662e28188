/**
 * Faults that would still make a start fail when the configuration passes `httpd -t`. They are
 * found from files and /proc alone; each was seen with httpd 2.4.
 */

import { isIP } from "node:net";
import { blocks, type Obstacle } from "../../contract.ts";
import {
  type CertificatePair,
  checkCertificatePair,
  checkListenAddress,
  checkPorts,
  explainAbsentAddress,
  isAddressHere,
  isInTheWay,
  type ListeningSocket,
  plainAddress,
  readKey,
  readListening,
} from "../../host-checks/index.ts";
import { portOf } from "../../web-checks/index.ts";
import { type Listen, toWantedPort } from "../config-facts.ts";
import { readServerProcess } from "../processes.ts";
import type { RunConfig } from "../run-config.ts";
import type { ApacheSettings } from "../settings.ts";

const METHOD_DEFAULT = "lbmethod_byrequests_module";

/** Faults of the configuration itself: certificates, modules, ports that exclude each other. */
export function findConfigFaults(config: RunConfig, nowMs: number): Obstacle[] {
  const { facts } = config;
  return [
    ...facts.loadedPairs.flatMap((pair) => checkCertificatePair(pair, nowMs)),
    ...(facts.asksForPassPhrase ? facts.loadedPairs.flatMap(findLockedKey) : []),
    ...facts.withoutCertificate.map((place) =>
      blocks(`SSLEngine at ${place}: no certificate, expected SSLCertificateFile`),
    ),
    ...findModuleFaults(config),
    ...findOverlaps(facts.listens),
  ];
}

function findLockedKey({ certificateFile, keyFile }: CertificatePair): Obstacle[] {
  const path = keyFile ?? certificateFile;
  const key = readKey(path);
  if (key.kind !== "read" || key.facts.publicKeyDigest !== null) return [];
  const summary = `key "${path}": has a pass phrase, and httpd would ask a person for it`;
  return [
    blocks(`${summary}; remove it, or set SSLPassPhraseDialog exec:PROGRAM`, "", { summary }),
  ];
}

/** Faults of this host: addresses that are not here, ports that other processes hold. */
export function findListenFaults(
  config: RunConfig,
  settings: ApacheSettings,
  comingAddresses: readonly string[] | null,
): Obstacle[] {
  const absent = config.facts.listens.flatMap(({ host, port }) =>
    host === null ? [] : (checkListenAddress({ ip: host, port, comingAddresses }) ?? []),
  );
  return [...absent, ...findTakenPorts(config, settings)];
}

/** Reasons why the server cannot listen now, with ways to fix them; null: there are none. */
export function explainListenFaults(config: RunConfig, settings: ApacheSettings): string | null {
  const absent = config.facts.listens.flatMap(({ host, port }) =>
    host === null ? [] : (explainAbsentAddress(host, port) ?? []),
  );
  const taken = findTakenPorts(config, settings).map(({ problem }) => problem);
  return [...absent, ...taken].join("; ") || null;
}

function findTakenPorts({ facts: { listens } }: RunConfig, settings: ApacheSettings): Obstacle[] {
  const isOwn = (pid: number): boolean => readServerProcess(pid, settings) !== null;
  return checkPorts(listens.map(toWantedPort), isOwn);
}

/**
 * Finds a `statusurl` that points to an address and port of this host where nothing listens. A
 * start would wait for that page until its timeout.
 */
export function findPageFault(config: RunConfig, settings: ApacheSettings): Obstacle[] {
  const { statusUrl } = settings;
  if (statusUrl === null) return [];
  const { hostname } = statusUrl;
  const port = portOf(statusUrl);
  const ips = hostname === "localhost" ? ["127.0.0.1", "::1"] : [plainAddress(hostname)];
  const own = config.facts.listens.map((each) => {
    const ip = plainAddress(each.host ?? "");
    // The server resolves a name itself, so it may stand for any address.
    return { ip: isIP(ip) === 0 ? "::" : ip, port: each.port, inode: "" };
  });
  const serves = (socket: ListeningSocket): boolean =>
    ips.some((ip) => isInTheWay(socket, { ip, port }));
  if (own.some(serves) || !ips.some(isAddressHere) || readListening().some(serves)) return [];
  const place = hostname === "localhost" ? `127.0.0.1:${port}` : `${hostname}:${port}`;
  return [blocks(`statusurl "${statusUrl.href}": no Listen for it, expected Listen ${place}`)];
}

/** The problems that keep a server from starting, as one line; null when there are none. */
export function problemsOf(findings: readonly Obstacle[]): string | null {
  const problems = findings.flatMap(({ severity, problem }) =>
    severity === "blocks" ? [problem] : [],
  );
  return problems.length === 0 ? null : problems.join("; ");
}

/** Finds missing modules that pass the test, but end the server at its start: AH01177, AH01183. */
function findModuleFaults({ modules, facts }: RunConfig): Obstacle[] {
  if (!modules.has("proxy_balancer_module")) return [];
  const missing = (name: string, why: string): Obstacle[] =>
    modules.has(name)
      ? []
      : [blocks(`module ${name}: not loaded, expected by ${why}`, debianRemedy(name))];
  return [
    ...missing("slotmem_shm_module", "proxy_balancer_module"),
    ...(facts.usesDefaultMethod ? missing(METHOD_DEFAULT, "a balancer without lbmethod") : []),
  ];
}

/** A port cannot be opened both on all addresses and on a single one: AH00072. */
function findOverlaps(listens: readonly Listen[]): Obstacle[] {
  const all = listens.filter(({ host }) => host === null);
  return listens.flatMap(({ host, port }) => {
    if (host === null) return [];
    const isIpv6 = host.includes(":");
    const hasAll = all.some((each) => each.port === port && !(isIpv6 && each.isIpv4Only === true));
    if (!hasAll) return [];
    const place = isIpv6 ? `[${plainAddress(host)}]` : host;
    const found = `Listen ${place}:${port}: already covered by Listen ${port}`;
    return [blocks(`${found}, expected only one of them`)];
  });
}

function debianRemedy(module: string): string {
  return `a2enmod ${module.replace(/_module$/, "")}`;
}
