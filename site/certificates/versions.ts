/** The earlier certificates of a bundle, and the way back to one of them. */
import { existsSync, lstatSync, readFileSync, rmSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { byPath, type FileEntry, sortEntries } from "../../agent/core/deployment/index.ts";
import { groupBy } from "../../base/index.ts";
import { listVersions } from "../../linux/certbot/index.ts";
import { listFolder, readText } from "../../linux/host-checks/index.ts";
import { openCertificateHistory } from "../../migrations/index.ts";
import { readBytes } from "../files/read-entry.ts";
import { realOf } from "../files/real-paths.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import { walk } from "../files/walk.ts";
import type { NamedCertificate } from "../plan/fit-certificate.ts";
import { type Bundle, isLineage, nameTexts, type Texts } from "./bundles.ts";
import { type Parcel, packFiles, repack } from "./parcels.ts";

const HISTORY = "certificate-history.json";
/** Versions of each bundle, including the present one. certbot's archive has its own. */
const KEPT_MAX = 4;
/** Copies of replaced files are for mistakes that somebody notices. They have private keys. */
const COPIES_KEPT_MS = 30 * 86_400_000;
const LINKS_MAX = 8;

type History = Readonly<Record<string, readonly Texts[]>>;

export interface Version {
  readonly certificate: NamedCertificate;
  readonly texts: Texts;
}

/** Adds the files of these bundles to the history, if `read` has all of them. */
export function keepVersions(
  store: RevisionStore,
  bundles: readonly Bundle[],
  read: (path: string) => string | null = readOwn,
): void {
  const history = { ...readHistory(store) };
  for (const { id, files } of bundles.filter((one): boolean => !isLineage(one))) {
    if (files.some((path) => read(path) === null)) continue;
    const texts = Object.fromEntries(files.map((path) => [path, read(path) ?? ""]));
    const others = (history[id] ?? []).filter((one) => !isDeepStrictEqual(one, texts));
    history[id] = [texts, ...others].slice(0, KEPT_MAX);
  }
  store.writeNamed(HISTORY, openCertificateHistory, history);
}

/** The last texts of a bundle that differ from the present ones. */
export function findFormerTexts(store: RevisionStore, bundle: Bundle): Texts | undefined {
  return [
    ...(readHistory(store)[bundle.id] ?? []),
    ...readArchive(bundle),
    ...openRevisions(store, "inForce")(bundle.files),
  ].find((texts) => Object.entries(texts).some(([path, text]) => text !== readText(path)));
}

/** Removes old copies of replaced files, and the history of certificates that are gone. */
export function sweepVersions(store: RevisionStore, nowMs = Date.now()): void {
  const folder = store.keptFolder("certificates", 0);
  const copies: { path: string; atMs: number }[] = [];
  walk(realOf(folder), {
    visit: (path, held) => {
      const stat = lstatSync(held, { throwIfNoEntry: false });
      if (stat?.isFile()) copies.push({ path, atMs: stat.ctimeMs });
      return stat?.isDirectory() ? "enter" : "pass";
    },
  });
  copies.sort((a, b) => b.atMs - a.atMs);
  // Further copies of one file end with the start of their digests.
  for (const some of groupBy(copies, ({ path }) => path.replace(/\.[0-9a-f]{8}$/, "")).values()) {
    const old = some.filter(({ atMs }, at) => at >= KEPT_MAX - 1 || nowMs - atMs > COPIES_KEPT_MS);
    for (const { path } of old) rmSync(path);
  }
  const history = Object.entries(readHistory(store));
  const present = history.filter(([id]) => existsSync(id));
  if (present.length < history.length)
    store.writeNamed(HISTORY, openCertificateHistory, Object.fromEntries(present));
}

/** Returns a function that lists the known versions of a bundle, the latest first. */
export function openVersions(store: RevisionStore): (bundle: Bundle) => readonly Version[] {
  const history = readHistory(store);
  const readRevisions = openRevisions(store, "deployed");
  return (bundle) => {
    const all = [
      ...readArchive(bundle),
      ...(history[bundle.id] ?? []),
      ...readRevisions(bundle.files),
    ];
    const versions = all.flatMap((texts) => {
      const certificate = nameTexts(bundle, texts);
      return certificate === null ? [] : [{ certificate, texts }];
    });
    const unique = new Map(versions.toReversed().map((one) => [one.certificate.fingerprint, one]));
    return [...unique.values()].sort(
      (a, b) => b.certificate.validFromMs - a.certificate.validFromMs,
    );
  };
}

/** Returns a function that reads files from each revision that has all of them. */
export function openRevisions(store: RevisionStore, which: "deployed" | "inForce") {
  const revisions = store
    .listResources()
    .map((resource) => store.readList(resource))
    .flatMap(({ revisions, inForce }) =>
      revisions.filter(({ number, state }) =>
        which === "inForce" ? number === inForce : state === which,
      ),
    )
    .filter(({ files }) => store.has(files))
    .map(({ files }) => byPath(store.readFiles(files)));
  return (paths: readonly string[]): readonly Texts[] =>
    revisions.flatMap((files) => {
      const texts = paths.map((path) => [path, readStored(store, files, path)]);
      return texts.some(([, text]) => text === null) ? [] : Object.fromEntries(texts);
    });
}

/** The text that a path leads to in a list of files; null: the store does not have it. */
export function readStored(
  store: RevisionStore,
  files: ReadonlyMap<string, FileEntry>,
  path: string,
  links = 0,
): string | null {
  const entry = files.get(path) ?? files.get(join(realOf(dirname(path)), basename(path)));
  if (entry?.kind === "link" && links < LINKS_MAX)
    return readStored(store, files, resolve(dirname(entry.path), entry.content), links + 1);
  const isStored = entry?.kind === "file" && store.has(entry.content);
  return isStored ? readFileSync(store.pathOf(entry.content), "utf8") : null;
}

/**
 * The parcel that gives a bundle's files these texts. A lineage gets them as a further version,
 * because each run of certbot moves the links to the highest one.
 */
export function packVersion(store: RevisionStore, bundle: Bundle, texts: Texts): Parcel {
  const parcel = packFiles(store, { files: Object.keys(texts), trees: [] });
  const contents = new Map(
    Object.entries(texts).map(([path, text]) => [realOf(path), store.addBytes(text)]),
  );
  const renumber = (path: string): string =>
    path.replace(/\d+(?=\.pem$)/, `${highestOf(bundle) + 1}`);
  const change = (entry: FileEntry): FileEntry => {
    const content = contents.get(entry.path) ?? entry.content;
    if (!isLineage(bundle)) return { ...entry, content };
    if (entry.kind === "file") return { ...entry, path: renumber(entry.path), content };
    const isLive = entry.kind === "link" && dirname(entry.path) === realOf(bundle.id);
    return isLive ? { ...entry, content: renumber(content) } : entry;
  };
  return repack(store, parcel, (files) => sortEntries(files.map(change)));
}

/** For a lineage whose links were moved back: the parcel that keeps certbot from undoing that. */
export function packSetBack(store: RevisionStore, bundle: Bundle): Parcel | null {
  const { certificateFile } = bundle.pair;
  const present = readText(certificateFile);
  const versions = readArchive(bundle);
  const texts = versions.find((one) => one[certificateFile] === present);
  return texts === undefined || texts === versions[0] ? null : packVersion(store, bundle, texts);
}

function readHistory(store: RevisionStore): History {
  return store.readNamed(HISTORY, openCertificateHistory) ?? {};
}

function readArchive(bundle: Bundle): readonly Texts[] {
  if (!isLineage(bundle)) return [];
  const { lineage, files } = bundle;
  const read = (path: string, number: number): string =>
    readOwn(join(lineage.archive, `${basename(path, ".pem")}${number}.pem`)) ?? "";
  return listVersions(lineage)
    .map(({ number }) => Object.fromEntries(files.map((path) => [path, read(path, number)])))
    .filter((texts) => !Object.values(texts).includes(""));
}

function highestOf({ lineage }: Bundle): number {
  const names = listFolder(lineage?.archive ?? "");
  return Math.max(0, ...names.map((name) => Number(/\d+(?=\.pem$)/.exec(name)?.[0] ?? 0)));
}

/** Null for a file that is missing, or that another user's link leads to. A rollback writes it. */
function readOwn(path: string): string | null {
  try {
    return String(readBytes(path));
  } catch {
    return null;
  }
}
