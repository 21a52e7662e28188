/** Reads who reaches the servers of this host's cluster. */

import { hostname } from "node:os";
import type { ClusterConfig } from "../../agent/core/model/index.ts";
import { readInterfaces } from "../../linux/host-checks/index.ts";
import { findInForce } from "../commands/configuration/kept-configurations.ts";
import { failed } from "../ctl-error.ts";
import { checkOpenedPorts } from "../doctor/check-exposure.ts";
import { askRoute } from "../doctor/check-network.ts";
import { checkOpenStatusPage } from "../doctor/check-status-page.ts";
import { toReported } from "../doctor/doctor-finding.ts";
import { readHostFirewall } from "../firewall/host-firewall.ts";
import type { AskFirewall } from "../firewall/read-firewalld.ts";
import {
  describeAccess,
  digestAccess,
  listPartialLimits,
  listPlaces,
  namePorts,
  type SiteAccess,
} from "../firewall/site-access.ts";
import { readClusterConfig } from "../host/cluster-texts.ts";
import type { Paths } from "../paths.ts";
import { readRecord } from "./change-record.ts";
import { type Entrance, listOpened } from "./client-ports.ts";
import { listClientPorts, mayRunHere, readServer } from "./look-at-servers.ts";
import { listAddresses, listServers } from "./read-pair.ts";
import type { AddressRecipe } from "./recipe.ts";

/** In place of a digest: the join is forced and opens no port, so it relies on no description. */
export const ANY_ACCESS = "any";

export async function readEntrance(
  { nodes }: ClusterConfig,
  addresses: readonly AddressRecipe[],
  ask?: AskFirewall,
): Promise<Entrance> {
  const interfaces = readInterfaces();
  // The addresses may come from a host whose interfaces have other names.
  const placing = addresses.map(async ({ ip, nic }) => ({
    ip,
    nic: nic in interfaces ? nic : ((await askRoute(ip)).nic ?? nic),
  }));
  const [firewall, ...placed] = await Promise.all([readHostFirewall(undefined, ask), ...placing]);
  const hosts = nodes.flatMap((node) => node.addresses);
  return { firewall, places: listPlaces(placed, hosts, interfaces) };
}

/** This host's firewall, and its effect on the servers of the stored configuration. */
export async function readSiteAccess(paths: Paths): Promise<Entrance & { access: SiteAccess }> {
  const cib = findInForce(paths.lib)?.cib ?? null;
  const addresses = listAddresses(cib);
  const [entrance, needs] = await Promise.all([
    readEntrance(await readClusterConfig(paths.etc), addresses),
    listClientPorts(
      listServers(cib).filter(mayRunHere),
      addresses.map(({ ip }) => ip),
      paths,
    ),
  ]);
  return { ...entrance, access: describeAccess(entrance.firewall, needs, entrance.places) };
}

/** The doctor's part: who reaches the servers, and the ports and pages that are too open. */
export async function examineAccess(paths: Paths) {
  const { access, ...entrance } = await readSiteAccess(paths);
  const opened = listOpened(readRecord(paths), access.needs);
  const pages = await Promise.all(
    listServers(findInForce(paths.lib)?.cib ?? null).map((server) =>
      checkOpenStatusPage(
        server.id,
        server.parameters["statusurl"] ?? "",
        async () => (await readServer(server, paths)).named,
      ),
    ),
  );
  const findings = [...checkOpenedPorts(hostname(), entrance, opened), ...pages.flat()];
  return { access, findings: findings.map(toReported) };
}

/**
 * Throws if the joining host has an outdated description of this host's firewall. `digest` is
 * that of its join secret; undefined: that secret or its program does not describe firewalls.
 */
export async function confirmAccess(paths: Paths, digest: string | undefined): Promise<void> {
  if (digest === ANY_ACCESS) return;
  const { access } = await readSiteAccess(paths);
  const limits = listPartialLimits(access);
  if (digest === undefined ? limits.length === 0 : digest === digestAccess(access)) return;
  const cause =
    digest === undefined
      ? `the firewall limits ${namePorts(limits)}, so both hosts need the same release`
      : "the firewall has changed since";
  throw failed(`${cause}; "lbctl init" there prints a new join secret`);
}
