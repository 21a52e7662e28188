/** The jobs of `lb-site`, which keep their large results in the site's folder. */
import { createHash, randomUUID } from "node:crypto";
import { dirname, join } from "node:path";
import { COPY_LISTS, type SiteReport } from "../../base/index.ts";
import { readText } from "../../linux/host-checks/read-files.ts";
import {
  openCommonState,
  openDifferences,
  openDigests,
  openManifest,
} from "../../migrations/index.ts";
import { listAdoptedRoots } from "../inventory/adopted-roots.ts";
import { restartsInPlace } from "../inventory/stateful-servers.ts";
import { fromStored, readCommonState, toStored, writeCommonState } from "./baseline.ts";
import { compareManifests } from "./compare-manifests.ts";
import { HostView } from "./host-view.ts";
import { remarkOnHtaccess } from "./htaccess-files.ts";
import type { Manifest } from "./manifest.ts";
import { ASKED_FILE, findMissingData } from "./missing-stores.ts";
import { reportSite } from "./report-site.ts";
import { markManifest, writePeerMark } from "./reverted-host.ts";
import { hasKnownData } from "./sample-stores.ts";
import { type ScanInput, scanSite } from "./scan-site.ts";
import {
  DIGESTS_FILE,
  MANIFESTS,
  RECORDS,
  readStored,
  replaceFile,
  siteFolder,
  writeStored,
} from "./site-store.ts";
import { type Watch, writeWatch } from "./watch-paths.ts";

interface Job {
  readonly stateFolder: string;
  readonly resource: string;
}

export interface ScanJob extends Job, ScanInput {
  readonly kind: "scan";
}

/** Says which manifest a host has. */
export interface ManifestVersion {
  /** Random, and new when the host has lost its state folder. */
  readonly hostId: string;
  readonly digest: string;
  /** True: it was read during a deployment, which may yet be undone. */
  readonly isProvisional?: boolean;
  /** See `HostHistory`. */
  readonly marks: readonly number[];
}

export interface ScanResult extends ManifestVersion {
  readonly watches: { readonly site: Watch | null; readonly writable: Watch | null };
}

export interface CompareJob extends Job {
  readonly kind: "compare";
  readonly peerId: string;
  /** True: both manifests have the same digest, so the peer's was not fetched. */
  readonly isSame: boolean;
  /** True: one of the manifests is provisional, so the common state stays as it is. */
  readonly isProvisional: boolean;
  /** The patches of the common state that are older than both scans. */
  readonly patches: readonly string[];
  /** The mark of the peer's manifest; 0: it has none. */
  readonly peerMark: number;
  /** True: the peer has gone back in time, and its common state was fetched to replace this one. */
  readonly isPeerReverted: boolean;
  /** The hosts that have a virtual IP. */
  readonly serving: readonly ("here" | "there")[];
}

/** Writes the common state into one file, which the peer then fetches. */
export interface RecordJob extends Job {
  readonly kind: "record";
  readonly peerId: string;
}

/** Tells whether the server keeps the virtual IP while it restarts. */
export interface RestartJob extends ScanInput {
  readonly kind: "restart";
}

export type SiteJob = ScanJob | CompareJob | RecordJob | RestartJob;

/** Gives the result of any job. */
export function runJob(job: SiteJob, nowWallMs: number): ScanResult | SiteReport | boolean | null {
  if (job.kind === "restart") return restartsInPlace(job.source, job.mounts);
  if (job.kind === "scan") return runScan(job);
  if (job.kind === "compare") return runCompare(job, nowWallMs);
  const { stateFolder, resource, peerId } = job;
  const state = toStored(readCommonState(stateFolder, resource, peerId));
  writeStored(join(siteFolder(stateFolder, resource), RECORDS.here), state);
  return null;
}

/** Writes this host's manifest. */
function runScan(job: ScanJob): ScanResult {
  const folder = siteFolder(job.stateFolder, job.resource);
  const [idFile, cacheFile] = [join(folder, "host-id"), join(folder, DIGESTS_FILE)];
  if (readText(idFile) === "") replaceFile(idFile, randomUUID());
  const source = { ...job.source, contentRoots: listAdoptedRoots(job.stateFolder, job.resource) };
  const { manifest, cache, watched } = scanSite(
    { ...job, source, askedFile: join(folder, ASKED_FILE) },
    readStored(cacheFile, openDigests) ?? [],
  );
  writeStored(cacheFile, cache);
  const stored = writeStored(join(folder, MANIFESTS.here), manifest);
  const digest = createHash("sha256").update(stored).digest("hex");
  return {
    hostId: readText(idFile),
    digest,
    marks: markManifest(folder, digest),
    watches: {
      site: writeWatch(folder, watched, "site"),
      writable: writeWatch(folder, watched, "writable"),
    },
  };
}

/** Compares the stored manifests, and brings the common state up to date. */
function runCompare(job: CompareJob, nowWallMs: number): SiteReport {
  const { stateFolder, resource, peerId } = job;
  const folder = siteFolder(stateFolder, resource);
  const own = readManifest(join(folder, MANIFESTS.here));
  const other = job.isSame ? own : readManifest(join(folder, MANIFESTS.there));
  const here = new HostView(own);
  const hosts = { here, there: job.isSame ? here : new HostView(other) };
  // It is read in any case, because one with a newer format must not be replaced.
  const recorded = readCommonState(stateFolder, resource, peerId);
  const shared = job.isPeerReverted
    ? fromStored(readStored(join(folder, RECORDS.there), openCommonState))
    : recorded;
  const comparison = compareManifests(hosts, shared);
  if (!job.isProvisional) {
    writeCommonState(folder, { peerId, ...toStored(comparison) }, job.patches);
    writePeerMark(folder, job.peerMark);
  }
  const isFolder = (path: string): boolean => here.entries.get(path)?.kind === "folder";
  for (const side of ["here", "both"] as const) {
    // The links to roots are copied last, by a command of their own.
    const paths = comparison.differences
      .filter((one) => one.excuse === null && one.changedOn === side)
      // rsync removes a folder as a whole, and fails on the paths that were in it.
      .filter(
        ({ here: { entry, path, item } }) => entry || path === item.path || isFolder(dirname(path)),
      )
      .flatMap((one) => (one.here.item.form === "link" ? [] : `${one.path}\0`));
    replaceFile(join(folder, COPY_LISTS[side]), paths.join(""));
  }
  const lastFile = join(folder, "differences");
  const before = readStored(lastFile, openDifferences) ?? [];
  const report = reportSite(hosts, comparison, { before, nowWallMs });
  writeStored(lastFile, report.differences);
  const refusal = { name: `the files of ${resource}`, reason: "refused", count: 1 } as const;
  const uncompared = [
    ...(own.isRefused || other.isRefused ? [refusal] : []),
    ...report.uncompared,
    ...remarkOnHtaccess([...here.entries.keys()]),
  ];
  const { common } = comparison;
  const missingData = findMissingData({ ...job, folder, hosts, common }, nowWallMs);
  return {
    ...{ ...report, uncompared, resource, folder },
    ...(missingData.length > 0 && { missingData }),
    restartsInPlace: [own, other].some(({ data }) => data?.restartsInPlace),
    ...([own, other].some(({ data }) => data?.places.some(hasKnownData)) && { hasData: true }),
  };
}

function readManifest(path: string): Manifest {
  const manifest = readStored(path, openManifest);
  if (manifest === null) throw new Error(`${path}: is missing or damaged`);
  return manifest;
}
