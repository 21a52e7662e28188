/** The last step of an exchange on each host: records the outcome, and has the servers load it. */
import { dirname } from "node:path";
import { type CertificateDuties, listPaused } from "../../agent/core/deployment/index.ts";
import type { CertificateChoice } from "../../base/index.ts";
import {
  HOOK_FILE,
  isAdopting,
  isRenewedByDns,
  pauseRenewals,
  RENEWAL_FOLDER,
} from "../../linux/certbot/index.ts";
import { stampFiles } from "../../linux/host-checks/index.ts";
import type { Host } from "../deploy/deploy-host.ts";
import type { Fate } from "../plan/deleted-lineages.ts";
import { type Bundle, type Digests, isLineage, readBundle } from "./bundles.ts";
import { type Loaded, loadCertificates } from "./load-certificates.ts";
import { digestSettings, type LocalSite, listPaths } from "./local-certificates.ts";
import { installParcel } from "./parcels.ts";
import { changeDuties, changeRecord, readDuties, readRecord } from "./record.ts";
import { followDeletions } from "./shared-lineages.ts";
import { keepVersions, packSetBack, sweepVersions } from "./versions.ts";

const DEPLOY = "lbctl certificate deploy";

/** The outcome of an exchange for one host. */
export interface Settling {
  /** The bundles that count as deployed. */
  readonly deployed: readonly string[];
  /** Those of them that the servers are to load, if they have not yet. */
  readonly loaded: readonly string[];
  /** All bundles, as they should be now. */
  readonly digests: Digests;
  readonly choices: readonly CertificateChoice[];
  /** Null: the peer has taken no part. */
  readonly shared: {
    readonly adopted: readonly string[];
    readonly hasSameSettings: boolean;
  } | null;
  /** True: further hooks of certbot may follow. */
  readonly isInHook: boolean;
  readonly troubles: CertificateDuties["troubles"];
  /** The bundles that are new. */
  readonly changed: readonly string[];
  readonly deletions: Readonly<Record<string, Fate>>;
  /** Warnings about bundles, by id. The status repeats them. */
  readonly doubts: Readonly<Record<string, string>>;
  /** True: an operator has given the command, which ends the notices of earlier exchanges. */
  readonly isCommand: boolean;
}

/** `isCaller`: the command or certbot's hook runs on this host. */
export async function settle(
  host: Host,
  site: LocalSite,
  call: Settling & { readonly isCaller: boolean },
): Promise<Loaded> {
  const { store, node } = host;
  const { unloaded } = readRecord(store);
  const steady = site.bundles.filter((one) => readBundle(one).digest === call.digests[one.id]);
  const bundles = steady.filter(({ id }) => call.deployed.includes(id));
  const due = bundles.filter(({ id }) => call.loaded.includes(id) || unloaded.includes(id));
  const changed = due.filter(({ id }) => call.changed.includes(id) || unloaded.includes(id));
  noteIssued(host, bundles);
  const deleting = await followDeletions(host, site, call.deletions);
  recordCertificates(host, site, call, { bundles, changed });
  recordDuties(host, site, call, bundles);
  const clusters = await Promise.all(site.servers.map((one) => host.link.describe(one.resource)));
  await pauseRenewals(listPaused(readDuties(store), node, clusters));
  // The standby may renew through DNS, and clients must not wait for an edit on the other host.
  const hasClients = clusters.some(({ holders }) => holders.includes(node));
  const isUrgent = call.isCaller || (call.isInHook && hasClients);
  const loaded = await loadCertificates(host, site, { due, deployed: bundles, changed, isUrgent });
  const stale = findStaleCopies(site);
  const ended = loaded.isDown && changed[0] && { [changed[0].id]: loaded.failures.at(-1) ?? "" };
  const notices = keepNotices(host, site, call, { ...call.doubts, ...deleting.notices, ...ended });
  const isOpen = steady.length < site.bundles.length || (call.isInHook && stale.length > 0);
  if (loaded.failures.length === 0 || loaded.isDown) changeRecord(store, { unloaded: [] });
  changeDuties(store, {
    troubles: [...call.troubles, ...(call.isInHook ? [] : stale), ...listMissed(call), ...notices],
    isUnfinished: isOpen || loaded.failures.length > 0,
  });
  sweepVersions(store);
  const warnings = [...Object.values(deleting.notices), ...loaded.warnings];
  return { ...loaded, lines: [...deleting.lines, ...loaded.lines], warnings };
}

/** Remembers the lineages that this host has renewed itself. */
function noteIssued({ store }: Host, bundles: readonly Bundle[]): void {
  const { deployed, unloaded, issued } = readRecord(store);
  const renewed = bundles.filter(isLineage).filter((one) => {
    const [now, before] = [readBundle(one).certificate, deployed[one.id]];
    return now && before && now.validFromMs > before.validFromMs && !unloaded.includes(one.id);
  });
  const names = renewed.map(({ lineage }) => lineage.name);
  if (names.length > 0) changeRecord(store, { issued: [...new Set([...issued, ...names])] });
}

function recordCertificates(
  host: Host,
  site: LocalSite,
  { choices, shared }: Settling,
  { bundles, changed }: Record<"bundles" | "changed", readonly Bundle[]>,
): void {
  const { store } = host;
  const record = readRecord(store);
  for (const bundle of bundles.filter(isLineage)) {
    const isMoved =
      readBundle(bundle).certificate?.fingerprint !== record.deployed[bundle.id]?.fingerprint;
    const parcel = isMoved ? packSetBack(store, bundle) : null;
    if (parcel !== null) installParcel(host, parcel);
  }
  const deployed = bundles
    .map(readBundle)
    .flatMap(({ id, certificate }) => (certificate ? [[id, certificate]] : []));
  keepVersions(store, bundles);
  changeRecord(store, {
    choices,
    deployed: { ...record.deployed, ...Object.fromEntries(deployed) },
    paths: listPaths(site),
    unloaded: changed.map(({ id }) => id),
    ...(shared?.hasSameSettings && { settings: digestSettings(site) }),
  });
}

function recordDuties(host: Host, site: LocalSite, call: Settling, bundles: readonly Bundle[]) {
  const { store } = host;
  const { shared, deletions } = call;
  const [{ issued }, { adopted, brought }] = [readRecord(store), readDuties(store)];
  // A deletion on the other host does not switch this host's renewal back on.
  const waiting = Object.keys(deletions).filter((name) => deletions[name] === "waiting");
  const withPeer = isAdopting() ? [...new Set([...(shared?.adopted ?? []), ...waiting])] : [];
  const hasWorked = (name: string): boolean => issued.includes(name) || !brought.includes(name);
  const owed = bundles.map(readBundle).map(({ id, digest }) => [id, digest]);
  changeDuties(store, {
    adopted: shared === null ? adopted.filter((name) => site.reasons.has(name)) : withPeer,
    unused: brought.filter((name) => !site.reasons.has(name)),
    renewedByDns: site.adoptable
      .filter((one) => isRenewedByDns(one) && hasWorked(one.name) && !waiting.includes(one.name))
      .map(({ name }) => name),
    owed: shared === null ? Object.fromEntries(owed) : {},
    watched: Object.fromEntries(stampFiles(listWatched(host, site))),
    isUnfinished: true,
  });
}

/** A notice lasts until its bundle changes, or until an operator's next command. */
function keepNotices(
  { store }: Host,
  { bundles }: LocalSite,
  { isCommand }: Settling,
  added: Readonly<Record<string, string>>,
): CertificateDuties["troubles"] {
  const digestOf = (key: string): string =>
    bundles.flatMap((one) => (one.id === key ? readBundle(one).digest : [])).join();
  const notices = Object.fromEntries([
    ...Object.entries(isCommand ? {} : readRecord(store).notices).filter(
      ([key, { digest }]) => digest === digestOf(key),
    ),
    ...Object.entries(added).map(([key, text]) => [key, { text, digest: digestOf(key) }] as const),
  ]);
  changeRecord(store, { notices });
  return Object.values(notices).map(({ text }) => ({ text, fix: "", isNotice: true }));
}

function listMissed({ deletions }: Settling): CertificateDuties["troubles"] {
  return Object.keys(deletions)
    .filter((name) => deletions[name] === "missed")
    .map((name) => {
      const text = `${name} was deleted here, but the server still uses it`;
      return { text: `${text}. Remove it from the configuration, or bring it back`, fix: DEPLOY };
    });
}

/** A deployment may add a lineage, and a hook that runs after ours may build a server's file. */
function listWatched({ store }: Host, site: LocalSite): readonly string[] {
  if (!isAdopting()) return [];
  const files = site.bundles.flatMap(({ lineage, pair }) =>
    lineage ? [pair.certificateFile, pair.keyFile ?? pair.certificateFile] : [],
  );
  const hooks = ["pre", "deploy", "post"].map((when) => `${dirname(dirname(HOOK_FILE))}/${when}`);
  return [
    ...files,
    ...Object.keys(digestSettings(site)),
    ...hooks,
    HOOK_FILE,
    RENEWAL_FOLDER,
    store.listsFolder,
  ];
}

/** Files that a hook should have rebuilt. */
function findStaleCopies(site: LocalSite): CertificateDuties["troubles"] {
  const leaves = new Map(site.bundles.map((one) => [one.id, readBundle(one).certificate]));
  const issuedAtMs = (id: string): number => leaves.get(id)?.validFromMs ?? 0;
  return site.bundles.flatMap(({ id, lineage }) => {
    const isStale =
      lineage && site.reasons.get(lineage.name) === "" && issuedAtMs(id) < issuedAtMs(lineage.live);
    const text = `${id} is older than certbot's certificate. Rebuild it in a deploy hook`;
    return isStale ? [{ text, fix: "" }] : [];
  });
}
