/** Holds the certificates of a `resource deploy` to the rules of an exchange. */
import {
  byPath,
  type DeployStop,
  type FileEntry,
  listChanges,
} from "../../agent/core/deployment/index.ts";
import { isValidAt } from "../../base/index.ts";
import { listCompanions, readText } from "../../linux/host-checks/index.ts";
import type { SitePath } from "../../resource-agents/server-process/site-path.ts";
import type { Host } from "../deploy/deploy-host.ts";
import type { Files } from "../files/read-changes.ts";
import { realOf } from "../files/real-paths.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import {
  covers,
  explainInvalid,
  explainUnverified,
  type NamedCertificate,
} from "../plan/fit-certificate.ts";
import { type Bundle, listBundles, nameTexts } from "./bundles.ts";
import { tryBundle } from "./handshake.ts";
import { readStored } from "./versions.ts";

/** A deployment, as far as certificates are concerned. */
export interface Reviewed {
  /** The paths that the leader's configuration names. */
  readonly paths: readonly SitePath[];
  readonly next: readonly FileEntry[];
  /** The files of the two hosts and of the revision in force. */
  readonly bases: readonly (readonly FileEntry[])[];
  /** The files that a running server has not read. */
  readonly unread: readonly string[];
}

/** The changed files of certificates if nothing else changes, so that no reload may be needed. */
export function listLoneCertificates(reviewed: Reviewed): readonly string[] {
  const { changed, certificates } = findChanged(reviewed);
  const known = new Set(
    [...certificates, ...certificates.flatMap(listCompanions)].flatMap(namesOf),
  );
  return [...changed].every((path) => known.has(path)) ? certificates : [];
}

/** The new certificates that clients would refuse. */
export async function reviewCertificates(
  { store, node }: Host,
  reviewed: Reviewed,
): Promise<readonly DeployStop[]> {
  const { next, bases } = reviewed;
  const { paths, certificates, isChanged } = findChanged(reviewed);
  const bundles = certificates.length > 0 ? listBundles(paths) : [];
  const [planned, findFormer] = [byPath(next), openFormers(store, bases)];
  const read = (path: string): string => readStored(store, planned, path) ?? readText(path);
  const stops: DeployStop[] = [];
  for (const bundle of bundles.filter((one) => !one.isAutomatic && one.files.some(isChanged))) {
    const next = nameTexts(bundle, Object.fromEntries(bundle.chain.map((one) => [one, read(one)])));
    const former = findFormer(bundle, next);
    if (former === null) continue;
    const isInvalid = next && !isValidAt(next, Date.now()) && isValidAt(former, Date.now());
    const detail = isInvalid
      ? explainInvalid(next)
      : explainUnverified(await tryBundle(bundle, read), former);
    if (detail) stops.push({ code: "badCertificate", node, subject: bundle.id, detail });
  }
  return stops;
}

function findChanged({ paths: all, next, bases, unread }: Reviewed) {
  const paths = all.filter(({ role }) => role === "certificate" || role === "key");
  const changes = paths.length === 0 ? [] : bases.flatMap((base) => listChanges(base, next));
  const changed = new Set([...changes.map(({ path }) => path), ...unread]);
  const isChanged = (path: string): boolean => namesOf(path).some((one) => changed.has(one));
  const certificates = [...new Set(paths.map(({ path }) => path).filter(isChanged))];
  return { paths, changed, certificates, isChanged };
}

function namesOf(path: string): readonly string[] {
  return [path, realOf(path)];
}

/** Returns a function that finds the certificate that a bundle replaces, under any file name. */
function openFormers(store: RevisionStore, bases: Reviewed["bases"]) {
  const lists = bases.map(byPath);
  const name = (files: Files, chain: readonly string[]): NamedCertificate | null => {
    const texts = chain.map((path) => [path, readStored(store, files, path) ?? ""]);
    return nameTexts({ chain }, Object.fromEntries(texts));
  };
  let all: readonly NamedCertificate[] | undefined;
  const listAll = () =>
    lists.flatMap((files) =>
      [...files.keys()].flatMap((path) =>
        /\.(?:pem|ce?rt|cer)$/.test(path) ? (name(files, [path]) ?? []) : [],
      ),
    );
  return ({ chain }: Bundle, next: NamedCertificate | null): NamedCertificate | null => {
    const isOther = (one: NamedCertificate | null): boolean =>
      one !== null && (one.fingerprint !== next?.fingerprint || one.authority !== next.authority);
    const inPlace = lists.map((files) => name(files, chain));
    if (next === null || inPlace.some(isOther) || !inPlace.includes(null))
      return inPlace.find(isOther) ?? null;
    all ??= listAll();
    const namesakes = all.filter(
      (one) =>
        one.fingerprint !== next.fingerprint && next.names.some((site) => covers(one.names, site)),
    );
    // A new name has no former certificate, so only its own faults count.
    const latest = namesakes.sort((a, b) => b.validFromMs - a.validFromMs)[0];
    return latest ?? { ...next, authority: "" };
  };
}
