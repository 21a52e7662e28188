/** Reads the certificates of this host's servers, and certbot's settings for them. */
import { isExcluded } from "../../agent/core/deployment/index.ts";
import { findBuiltInServer } from "../../base/index.ts";
import {
  explainNotAdopted,
  isAdopting,
  type Lineage,
  listSettingFiles,
  listStarters,
  readSettingFile,
} from "../../linux/certbot/index.ts";
import { type Host, serverOf } from "../deploy/deploy-host.ts";
import { realOf } from "../files/real-paths.ts";
import { Stopped } from "../files/stopped.ts";
import type { SettingsState } from "../plan/certificate-exchange.ts";
import { isLineage, listBundles, sha256 } from "./bundles.ts";
import { type CertificateRecord, readDuties, readRecord } from "./record.ts";

/** The servers to look at. `paths` are the peer's, for a server that refuses its files here. */
export interface Asked {
  readonly resources: readonly string[];
  readonly paths?: CertificateRecord["paths"];
}

export type LocalSite = Awaited<ReturnType<typeof readSite>>;

/** The servers and their bundles, without those that the operator has declared as one host's. */
export async function readSite(host: Host, asked: Asked) {
  const known = { ...readRecord(host.store).paths, ...asked.paths };
  const open = async (resource: string) => {
    const [server, cluster] = [await serverOf(host, resource), await host.link.describe(resource)];
    const all = (await server.listPaths()) ?? known[resource];
    if (all === undefined) throw new Stopped("testFailed", await server.test());
    const scope = await server.readScope();
    const paths = all
      .filter(({ role }) => role === "certificate" || role === "key")
      .filter(
        ({ path, keyFile = path }) =>
          ![path, realOf(path), keyFile].some((one) => isExcluded(scope, one)),
      );
    return { resource, server, cluster, paths };
  };
  const servers = await Promise.all(asked.resources.map(open));
  const bundles = listBundles(servers.flatMap(({ paths }) => paths));
  const { adopted } = readDuties(host.store);
  const isOn = isAdopting() || adopted.length > 0;
  const adoption = {
    servers: servers.flatMap(
      ({ cluster }) => findBuiltInServer(cluster.order.agent.type)?.name ?? [],
    ),
    starters: isOn ? listStarters() : [],
  };
  // Both hosts have the settings of an adopted lineage, so they must go on taking turns.
  const explain = (lineage: Lineage): string => {
    if (!isOn) return 'run "lbctl init"';
    return adopted.includes(lineage.name) ? "" : explainNotAdopted(lineage, adoption);
  };
  const lineages = bundles.filter(isLineage).map(({ lineage }) => lineage);
  /** Why a lineage is not adopted, by its name; "": it is, or can be. */
  const reasons = new Map(lineages.map((one) => [one.name, explain(one)]));
  const adoptable = lineages.filter(({ name }) => reasons.get(name) === "");
  return { servers, bundles, reasons, adoptable };
}

export function listPaths({ servers }: LocalSite): CertificateRecord["paths"] {
  return Object.fromEntries(servers.map(({ resource, paths }) => [resource, paths]));
}

export function digestSettings({ adoptable }: LocalSite): SettingsState["now"] {
  const paths = [...new Set(adoptable.flatMap(listSettingFiles))];
  return Object.fromEntries(paths.map((path) => [path, sha256(readSettingFile(path))]));
}
