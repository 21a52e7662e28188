/**
 * Keeps renewed certificates when one list of files replaces another. A certificate moves together
 * with its key, its chain and the links to them. They are found by their contents, because an old
 * revision has no record of which files belong together.
 */

import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { dirname, parse, resolve } from "node:path";
import type { FileScope } from "../../agent/core/deployment/index.ts";
import { byPath, type FileEntry, sortEntries } from "../../agent/core/deployment/index.ts";
import type { CertificateChoice, DatedCertificate } from "../../base/index.ts";
import { listParents } from "../../base/index.ts";
import { parseCertificates } from "../../linux/host-checks/index.ts";
import { scanForPutting } from "../files/put-files.ts";
import { type Files, readText } from "../files/read-changes.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import { ACME_STATE } from "../inventory/index.ts";
import { chooseCertificate } from "../plan/certificate-exchange.ts";
import { diffContent } from "../plan/content-changes.ts";
import { isSameEntry } from "../plan/three-way.ts";
import { readChoices } from "./record.ts";

const LINKS_MAX = 8;

type Choice = ReturnType<typeof chooseCertificate>;

/** A path at which a host has another certificate than the files that are to replace its own. */
export interface Rivalry {
  readonly path: string;
  /** The files that the path leads to. */
  readonly wanted: FileEntry;
  readonly present: FileEntry;
  /**
   * Chooses between them, given the certificate that each side had before. `order` is positive if
   * the present one wins.
   */
  readonly choose: (before?: Record<"present" | "wanted", FileEntry | undefined>) => Choice;
  /** True if it is for the same site, and no self-signed one in place of an authority's. */
  readonly isSuccessor: boolean;
  readonly hasAllNames: boolean;
  readonly isSelfSigned: boolean;
}

/** The two lists. `keeps` decides for each certificate whether the present one stays. */
export interface Renewing {
  readonly wanted: readonly FileEntry[];
  readonly present: readonly FileEntry[];
  readonly keeps: (rivalry: Rivalry) => boolean;
  /** The same for a file of an ACME client; absent: all stay as they are. */
  readonly keepsState?: (path: string) => boolean;
}

/** A renewal: a certificate for the same site that is not older. */
export function isRenewal({ choose, isSuccessor }: Rivalry): boolean {
  return isSuccessor && choose().order >= 0;
}

/** The wanted files with the certificates that stay, and the decisions. */
export function keepRenewals(store: RevisionStore, renewing: Renewing) {
  const [wanted, present] = [byPath(renewing.wanted), byPath(renewing.present)];
  const differing = [...present.keys()].filter(
    (path) =>
      wanted.has(path) && targetOf(wanted, path)?.content !== targetOf(present, path)?.content,
  );
  const choices = readChoices(store);
  const pems = new PemReader(store, present);
  const rivals = differing.flatMap((path) => {
    const rivalry = pems.compare(path, targetOf(wanted, path), choices);
    if (rivalry === null) return [];
    const paths = [path, ...differing.filter((other) => pems.belongsTo(other, path))];
    return [{ rivalry, paths, isKept: renewing.keeps(rivalry) }];
  });
  const next = new Map(wanted);
  const take = (from: Files, path: string): void => {
    for (const one of [...listParents(path).filter((folder) => !next.has(folder)), path]) {
      const entry = from.get(one);
      if (entry !== undefined) next.set(one, entry);
    }
  };
  for (const { path, to } of diffContent(wanted, present)) {
    const isState = to !== null && !to.isSingle && ACME_STATE.test(path);
    const isCovered = listParents(path).some(
      (one) => wanted.has(one) && !wanted.get(one)?.isSingle,
    );
    if (isState && isCovered && (renewing.keepsState?.(path) ?? true)) take(present, path);
  }
  for (const { paths, isKept } of rivals.toSorted((a, b) => Number(a.isKept) - Number(b.isKept))) {
    const from = isKept ? present : wanted;
    for (const entry of paths.flatMap((path) => listWay(from, path))) take(from, entry.path);
  }
  const isSame = [...next].every(([path, entry]) => isSameEntry(entry, wanted.get(path)));
  return { files: isSame ? renewing.wanted : sortEntries(next.values()), rivals };
}

/** The wanted files with the renewals on this host's disk, other than those that `judged` has. */
export function withRenewals(
  store: RevisionStore,
  scope: FileScope,
  wanted: readonly FileEntry[],
  given: Partial<Record<"judged" | "present", readonly FileEntry[]>> = {},
) {
  const { judged = [], present = scanForPutting({ scope, files: wanted, gone: [] }) } = given;
  const keyOf = ({ path, content }: FileEntry): string => `${path}\0${content}`;
  const known = new Set(judged.map(keyOf));
  const fresh = byPath(present.filter((one) => !known.has(keyOf(one))));
  const keeps = (rivalry: Rivalry) => isRenewal(rivalry) && fresh.has(rivalry.present.path);
  return keepRenewals(store, { wanted, present, keeps, keepsState: (path) => fresh.has(path) })
    .files;
}

/** The file that a path leads to in a list. */
export function targetOf(files: Files, path: string): FileEntry | undefined {
  const last = listWay(files, path).at(-1);
  return last?.kind === "file" ? last : undefined;
}

/** The entry of a path and, if that is a link, those that it leads to. */
export function listWay(files: Files, path: string, links = 0): readonly FileEntry[] {
  const entry = files.get(path);
  if (entry?.kind !== "link" || links === LINKS_MAX) return entry === undefined ? [] : [entry];
  return [entry, ...listWay(files, resolve(dirname(path), entry.content), links + 1)];
}

interface Pem {
  readonly certificate: X509Certificate | null;
  /** `locked`: it has a passphrase. */
  readonly key: KeyObject | "locked" | null;
}

/** Parses each of the present files once. */
class PemReader {
  readonly #store: RevisionStore;
  readonly #files: Files;
  readonly #parsed = new Map<string, Pem>();

  constructor(store: RevisionStore, files: Files) {
    this.#store = store;
    this.#files = files;
  }

  /** Null unless both are certificates of a server, and not the same one. */
  compare(
    path: string,
    wanted: FileEntry | undefined,
    choices: readonly CertificateChoice[],
  ): Rivalry | null {
    const present = targetOf(this.#files, path);
    const [own, other] = [this.#read(present).certificate, this.#read(wanted).certificate];
    if (!present || !wanted || !own || !other || own.raw.equals(other.raw)) return null;
    // Trusted authorities are configuration. A self-signed certificate looks like one, with a key.
    if (own.ca && ![...this.#files.keys()].some((one) => this.#isKeyOf(one, own))) return null;
    const [a, b] = [parseCertificates(own.toString()), parseCertificates(other.toString())];
    if (a.kind !== "read" || b.kind !== "read") return null;
    const shared = b.facts.names.filter(
      (name) => a.facts.names.includes(name) || own.checkHost(name),
    );
    const isSameSite = shared.length > 0 || own.subject === other.subject;
    const known = new Map([
      [present.content, a.facts],
      [wanted.content, b.facts],
    ]);
    const rivalOf = (certificate: DatedCertificate, before: FileEntry | undefined) => {
      return { certificate, before: known.get(before?.content ?? "") ?? null };
    };
    // Clients refuse an expired certificate, so it succeeds none that they accept.
    const isExpired = a.facts.validToMs <= Date.now() && b.facts.validToMs > Date.now();
    const isDemoted = own.issuer === own.subject && other.issuer !== other.subject;
    return {
      ...{ path, wanted, present },
      choose: (before) =>
        chooseCertificate(
          rivalOf(a.facts, before?.present),
          rivalOf(b.facts, before?.wanted),
          choices,
        ),
      isSuccessor: isSameSite && !isDemoted && !isExpired,
      isSelfSigned: own.issuer === own.subject,
      hasAllNames: shared.length === b.facts.names.length,
    };
  }

  /** True for the key, the chain or the OCSP response of the certificate at `path`. */
  belongsTo(other: string, path: string): boolean {
    const { certificate } = this.#read(targetOf(this.#files, path));
    const { certificate: issuer, key } = this.#read(targetOf(this.#files, other));
    if (certificate === null || other === path) return false;
    if (issuer !== null)
      return certificate.issuer !== certificate.subject && certificate.checkIssued(issuer);
    if (key === "locked") return parse(other).name === parse(path).name;
    return other === `${path}.ocsp` || this.#isKeyOf(other, certificate);
  }

  #isKeyOf(path: string, certificate: X509Certificate): boolean {
    const { key } = this.#read(targetOf(this.#files, path));
    return key !== null && key !== "locked" && certificate.checkPrivateKey(key);
  }

  #read(entry: FileEntry | undefined): Pem {
    const digest = entry?.content ?? "";
    const pem = this.#parsed.get(digest) ?? parsePem(readText(this.#store, entry));
    this.#parsed.set(digest, pem);
    return pem;
  }
}

function parsePem(text: string): Pem {
  try {
    const certificate = text.includes("CERTIFICATE-----") ? new X509Certificate(text) : null;
    if (!text.includes("PRIVATE KEY-----")) return { certificate, key: null };
    return { certificate, key: text.includes("ENCRYPTED") ? "locked" : createPrivateKey(text) };
  } catch {
    return { certificate: null, key: null }; // The server's own test says what is wrong with it.
  }
}
