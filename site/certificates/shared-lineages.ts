/** Follows the lineages that both hosts have had, and removes those that the peer has deleted. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { shellWord } from "../../base/index.ts";
import {
  CERTBOT_FOLDER,
  isAdopting,
  readLineage,
  renewalFileOf,
} from "../../linux/certbot/index.ts";
import { readCertificates } from "../../linux/host-checks/index.ts";
import type { Host } from "../deploy/deploy-host.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import { findTree } from "../inventory/index.ts";
import type { Fate, SharedLineages } from "../plan/deleted-lineages.ts";
import type { LocalSite } from "./local-certificates.ts";
import { findOtherUse } from "./other-users.ts";
import { installParcel, packRemoval } from "./parcels.ts";
import { changeDuties, changeRecord, readDuties, readRecord } from "./record.ts";

/** The lineages that are adopted or have been. */
export function listShared(store: RevisionStore, site: LocalSite): SharedLineages {
  const [record, { adopted, brought }] = [readRecord(store), readDuties(store)];
  const names = new Set([...Object.keys(record.lineages), ...adopted, ...brought]);
  const entries = [...names].flatMap((name) => {
    const { live } = readLineage(name);
    const read = readCertificates(join(live, "fullchain.pem"));
    const last = record.lineages[name] ?? record.deployed[live]?.fingerprint;
    const fingerprint = read.kind === "read" ? read.facts.fingerprint : last;
    const isDeleted = !existsSync(live) && !existsSync(renewalFileOf(name));
    // Without our hook, the whole folder of certbot may be lost.
    if (fingerprint === undefined || (isDeleted && !isAdopting())) return [];
    const isUsed =
      site.reasons.has(name) ||
      site.bundles.some(({ id }) => record.deployed[id]?.fingerprint === fingerprint);
    return [[name, { fingerprint, isDeleted, isUsed, isCopy: brought.includes(name) }] as const];
  });
  return Object.fromEntries(entries);
}

/** Carries out deletions. Returns lines for people, and a notice for each lineage that stays. */
export async function followDeletions(
  host: Host,
  site: LocalSite,
  fates: Readonly<Record<string, Fate>>,
) {
  const { store, node, peer } = host;
  const own = site.servers.flatMap(({ server }) => server.configs.map(findTree));
  const places = { top: "/etc", certbot: CERTBOT_FOLDER, own };
  const lines: string[] = [];
  const notices: Record<string, string> = {};
  const ended = Object.keys(fates).filter((name) => !/missed|waiting/.test(fates[name] ?? ""));
  for (const name of ended.filter((one) => fates[one] !== "forgotten")) {
    const reason =
      fates[name] === "kept" ? "it was renewed here since" : await findOtherUse(name, places);
    if (reason === "") {
      const trees = ["live", "archive"].map((folder) => join(CERTBOT_FOLDER, folder, name));
      installParcel(host, packRemoval(store, { trees, files: [renewalFileOf(name)] }));
      lines.push(`${node}: removed ${name}, which was deleted on ${peer}`);
      continue;
    }
    const remove = `certbot delete --cert-name ${shellWord(name)}`;
    notices[name] = `${name} was deleted on ${peer}, and still renews here: ${reason} (${remove})`;
  }
  const without = (names: readonly string[]) => names.filter((name) => !ended.includes(name));
  const { adopted, brought } = readDuties(store);
  changeDuties(store, { adopted: without(adopted), brought: without(brought) });
  const shared = Object.entries(listShared(store, site)).filter(([name]) => !ended.includes(name));
  const lineages = Object.fromEntries(shared.map(([name, one]) => [name, one.fingerprint]));
  changeRecord(store, { lineages });
  return { lines, notices };
}
