/** Checks the words of `lbctl init` against this host and its network. Nothing is changed. */

import { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { hostname, networkInterfaces } from "node:os";
import { join, resolve } from "node:path";
import type { FixStep } from "../../agent/core/model/index.ts";
import { checkDevice, isClusterName } from "../../agent/wire/index.ts";
import {
  addressFamily,
  findBuiltInServer,
  isHostAddress,
  isMulticast,
  isSameAddress,
  mayBeServerUnit,
  NOT_OF_A_SERVER,
  PATHS,
  type PathName,
} from "../../base/index.ts";
import { adviseCloudPath, readHostsLines, readText } from "../../linux/host-checks/index.ts";
import { ipCommandTable } from "../../linux/network/ip-command.ts";
import { isUnitName } from "../../resource-agents/external/systemd-unit.ts";
import type { Call } from "../commands/call.ts";
import { readSettings } from "../commands/cluster/found-cluster.ts";
import { refuseAll, refused, refusedBy } from "../ctl-error.ts";
import { askRoute, explainCloud, explainRouter } from "../doctor/check-network.ts";
import { askTool } from "../doctor/doctor-facts.ts";
import { linksTo, type PeerLink } from "../doctor/find-ways.ts";
import { makeClusterConfig } from "../parse/parse-setup.ts";
import { parseWhole } from "../parse/parse-values.ts";
import { EXPECTED_SERVER } from "./find-units.ts";
import { provisionalName } from "./greet-peer.ts";
import type { ServerRequest } from "./look-at-servers.ts";
import { command } from "./plan-steps.ts";
import { type Pair, pairOf } from "./read-pair.ts";
import { isUnit } from "./recipe.ts";

export const WITNESS_CA = "witness-ca.pem";
/** A machine that has the address gets this long to say so. */
const OWNER_WAIT_MS = 1000;

/** The addresses, and the prefix lengths that were typed. Throws a line for each bad word. */
export function parseAddresses(typed: readonly string[]) {
  const parts = typed.map((word) => word.split(/\/(?=[1-9]\d{0,2}$)/));
  const words = parts.map(([ip = ""]) => ip);
  refuseAll(
    words.flatMap((word, at) => {
      const family = addressFamily(word);
      if (family === null || Number(parts[at]?.[1] ?? 0) > (family === 4 ? 32 : 128)) {
        return `'${typed[at]}': expected an IP address, such as 192.0.2.20 or 192.0.2.20/24`;
      }
      if (!isHostAddress(word) || isMulticast(word))
        return `${word}: no host can have this address`;
      const isTwice = words.slice(0, at).some((other) => isSameAddress(other, word));
      return isTwice ? `${word}: given twice` : [];
    }),
  );
  const lengths: Record<string, string> = Object.fromEntries(
    parts.filter(({ length }) => length > 1),
  );
  return { ips: words, lengths };
}

/** The interface for an address that is to be added. Throws unless the address is free there. */
export async function placeAddress(
  ip: string,
  pair: Pair,
  wanted: string | undefined,
  path: PathName,
) {
  const expected = "expected an unused address in a network of this host";
  const refuse = (why: string): Error => refused(`${ip}: ${why}; ${expected}`);
  if (wanted !== undefined && !existsSync(join("/sys/class/net", wanted, "address"))) {
    if (networkInterfaces()[wanted] === undefined)
      throw refused(`--nic ${wanted}: no such interface`);
  }
  if (pair.peer.addresses.some((one) => isSameAddress(one, ip)))
    throw refuse("is the peer's address");
  const route = await askRoute(ip);
  if (route.type === "broadcast" || isNetwork(ip)) throw refuse("stands for a whole network");
  const nic = wanted ?? route.nic;
  const { isArpEvidence, isOnLoopback } = PATHS[path];
  if (!isArpEvidence) return wanted ?? (isOnLoopback ? null : nic) ?? "lo";
  if (nic === "lo") throw refused("--nic lo: no client reaches it; expected the link of clients");
  if (nic === null) {
    const router = await explainRouter(pair.peer.addresses, "--network ");
    throw router
      ? refused(`${ip}: is in no network of this host, and ${router}`)
      : refuse("is in no network of this host");
  }
  const signal = AbortSignal.timeout(30 * OWNER_WAIT_MS);
  const mac = await ipCommandTable({ log: () => {}, signal }).whoHas(ip, nic, OWNER_WAIT_MS);
  const cloud = mac === null ? null : await explainCloud(ip, nic);
  if (cloud !== null) throw refused(`${ip}: ${cloud}; ${adviseCloudPath("--network ")}`);
  if (mac !== null) throw refuse(`is in use, by ${mac} on ${nic}`);
  return nic;
}

/** True for the first address of one of this host's IPv4 networks. */
function isNetwork(ip: string): boolean {
  const numberOf = (text: string) =>
    text.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
  return Object.values(networkInterfaces())
    .flatMap((all = []) => all)
    .some(({ family, address, netmask }) => {
      const size = 2 ** 32 - numberOf(netmask);
      const first = numberOf(address) - (numberOf(address) % size);
      return family === "IPv4" && size > 2 && first === numberOf(ip);
    });
}

/** The servers that `--server` names, none for `none`; undefined: it was not given. */
export function parseServers(call: Call): readonly string[] | undefined {
  const given = call.text("server");
  if (given?.toLowerCase() === "none") return [];
  const names = given?.split(",").map((word) => {
    const name = findBuiltInServer(word.toLowerCase())?.name ?? word.replace(/\.service$/, "");
    const isService = isUnitName(word) && mayBeServerUnit({ standard: "systemd", type: name });
    if (!isUnit(name) || (isService && !/^-|:/.test(word))) return name;
    throw refused(`--server '${word}': ${EXPECTED_SERVER}`);
  });
  return names && [...new Set(names)];
}

export function parseServerRequest(call: Call, addresses: readonly string[]): ServerRequest {
  const [port, include] = [call.text("statusPort"), call.text("include")];
  const includes = include === "none" ? null : (include?.split(",") ?? []);
  const bad = includes?.find((path) => !/^(?:\/[^/\s]+){2,}\/?$/.test(path) || !existsSync(path));
  if (bad !== undefined) {
    throw refused(`--include '${bad}': expected a full path without blanks that exists, or none`);
  }
  const shared = includes?.find((path) => NOT_OF_A_SERVER.test(resolve(path)));
  if (shared) throw refused(`--include ${shared}: others use it too; expected a path below it`);
  return {
    config: call.text("config"),
    statusPort: port === undefined ? undefined : parseWhole("--status-port", port, [1, 65_535]),
    includes: includes?.map((path) => resolve(path)) ?? null,
    addresses,
  };
}

/** The short host name, as a node is called. Throws for one that tells no two hosts apart. */
export function ownName(): string {
  const [name = ""] = hostname().split(".");
  if (isClusterName(name) && name !== "localhost") return name;
  throw refused(
    `this host is called '${hostname()}'; give it a name: hostnamectl set-hostname NAME`,
  );
}

export async function parsePeer(call: Call): Promise<readonly PeerLink[]> {
  const peers = call.text("peer")?.split(",");
  if (peers === undefined) return [];
  if (peers.includes("")) throw refused("--peer: is empty; expected the other host's address");
  if (peers.some((one) => [hostname(), ownName()].includes(one))) {
    throw refused(`--peer ${call.text("peer")}: is this host; expected the other one`);
  }
  const network = peers.find(isNetwork);
  if (network) throw refused(`--peer ${network}: stands for a whole network; expected one host`);
  return linksTo(peers);
}

/** A new cluster, the command that writes its files, and the reason for its timing. */
export async function describeCluster(call: Call, links: readonly PeerLink[]) {
  const [first = ""] = call.text("peer")?.split(",") ?? [];
  const address = links[0]?.peer ?? "";
  const known = addressFamily(first) === null ? first : nameInHosts(address);
  const peerName = call.text("peerName") ?? known?.split(".")[0] ?? provisionalName(address);
  const nodes = [
    { name: ownName(), addresses: links.map(({ local }) => local) },
    { name: peerName, addresses: links.map(({ peer }) => peer) },
  ];
  const isChosen = call.has("profile") || call.has("token");
  const isVirtual = !isChosen && (await askTool("systemd-detect-virt", ["--vm"])) !== null;
  const { waitsForAll, ...given } = readSettings(call);
  const settings = { ...given, ...(isVirtual && { profile: "guest" }) };
  const name = call.text("name") ?? "webcluster";
  const config = makeClusterConfig(name, nodes, { ...settings, waitsForAll });
  const setup = command(
    "lbctl",
    ...["cluster", "setup", name],
    ...nodes.flatMap((node) => [node.name, ...node.addresses.map((one) => `addr=${one}`)]),
    ...Object.entries(settings).flatMap(([option, value]) => [`--${option}`, String(value)]),
  );
  return { pair: pairOf(config), setup, isVirtual };
}

function nameInHosts(address: string): string | undefined {
  return readHostsLines().find(({ ip }) => isSameAddress(ip, address))?.names[0];
}

/** The command that adds the witness, and the certificate that both hosts need for it. */
export function parseWitness(call: Call): { readonly add: FixStep; readonly ca: string } | null {
  const [urls, file] = [call.text("witness")?.split(","), call.text("witnessCa")];
  if (urls === undefined && file !== undefined) throw refused("--witness-ca: needs --witness");
  if (urls === undefined) return null;
  const cafile = file === undefined ? {} : { cafile: join(call.paths.etc, WITNESS_CA) };
  const found = checkDevice({ model: "etcd", host: urls, ...cafile });
  if (!("hosts" in found)) throw refusedBy(found.map((one) => ({ ...one, path: "--witness" })));
  // Only certificates go into the line, even if the file has a key too.
  const blocks = readText(file ?? "").match(
    /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g,
  );
  if (file !== undefined && !blocks?.every(isCertificate)) {
    throw refused(`--witness-ca ${file}: expected a file with a certificate in PEM`);
  }
  const options = [
    ...urls.map((url) => `host=${url}`),
    ...Object.entries(cafile).map((pair) => pair.join("=")),
  ];
  const add = command("lbctl", "quorum", "device", "add", "model", "etcd", ...options);
  return { add, ca: blocks ? `${blocks.join("\n")}\n` : "" };
}

function isCertificate(text: string): boolean {
  try {
    return new X509Certificate(text).raw.length > 0;
  } catch {
    return false;
  }
}
