/** Groups the certificates and keys of the site into bundles: files that only work together. */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { groupBy } from "../../base/index.ts";
import {
  CERTBOT_FOLDER,
  type Lineage,
  listLineages,
  openLineageFinder,
  readLineage,
} from "../../linux/certbot/index.ts";
import {
  type CertificatePair,
  checkCertificatePair,
  describeCertificate,
  listFolder,
  parseCertificates,
  readCertificates,
  readKey,
  readLink,
  readText,
} from "../../linux/host-checks/index.ts";
import { expandGlob } from "../../resource-agents/server-process/expand-glob.ts";
import type { SitePath } from "../../resource-agents/server-process/site-path.ts";
import { openResolver, realOf } from "../files/real-paths.ts";
import type { BundleState } from "../plan/certificate-exchange.ts";
import type { NamedCertificate } from "../plan/fit-certificate.ts";
import { findAuthority } from "./handshake.ts";

/** The folders in which dehydrated and acme.sh keep the state of one certificate. */
const ACME_FOLDER = /\/(?:dehydrated\/certs|\.?acme\.sh)\/[^/]+$/;
/** The folder of mod_md also has notes that belong to its host. */
const MOD_MD_FILE = /\/domains\/[^/]+\/pubcert(?:\.\w+)?\.pem$/;

/** The digests of bundles by id, as the leader has seen them. A host refuses a stale decision. */
export type Digests = Readonly<Record<string, string>>;
/** The texts of a bundle's files, by path. */
export type Texts = Readonly<Record<string, string>>;

/** The authority of each chain by the digests of its files, because finding it takes a while. */
const authorities = new Map<string, string>();

export interface Bundle {
  readonly id: string;
  readonly pair: CertificatePair;
  /** The certificate first, then its key and chain. They may be links. */
  readonly files: readonly string[];
  /** Those of them whose certificates the server sends to clients. */
  readonly chain: readonly string[];
  /** True if an ACME client renews it. */
  readonly isAutomatic: boolean;
  /** Folders of an ACME client, which are copied as a whole. */
  readonly trees: readonly string[];
  /** The lineage that it is, or from which a hook has made it. */
  readonly lineage?: Lineage;
}

/** True for the lineage itself, and false for a copy of its certificate. */
export function isLineage(bundle: Bundle): bundle is Bundle & { readonly lineage: Lineage } {
  return bundle.id === bundle.lineage?.live;
}

/** The bundles of these paths, with the lineages that they come from. */
export function listBundles(paths: readonly SitePath[]): readonly Bundle[] {
  const { pairs, others } = findPairs(paths);
  const findLineage = openLineageFinder(listLineages());
  const follow = openResolver(() => false);
  const live = realOf(join(CERTBOT_FOLDER, "live"));
  const inFolder = groupBy(pairs, ({ certificateFile }) => dirname(certificateFile));
  const all = pairs.flatMap((pair): readonly Bundle[] => {
    const { certificateFile: id, keyFile, chainFile } = pair;
    // The links of a deleted lineage are gone.
    const way = [...follow(id).links, ...(existsSync(id) ? [] : [id])];
    const link = way.find((path) => dirname(dirname(path)) === live);
    if (link !== undefined) return [ofLineage(readLineage(dirname(link).slice(live.length + 1)))];
    const chain = chainFile === undefined ? [id] : [id, chainFile];
    const issuers = others.filter((one) => hasIssued(one, id));
    const files = [...new Set([id, keyFile ?? id, ...chain, ...issuers])];
    const isAlone = inFolder.get(dirname(id))?.every((one) => one.certificateFile === id);
    const trees = isAlone && ACME_FOLDER.test(dirname(id)) ? [dirname(id)] : [];
    const isAutomatic = ACME_FOLDER.test(dirname(id)) || MOD_MD_FILE.test(id);
    const bundle = { id, pair, files, chain, trees, isAutomatic };
    const lineage = findLineage(id);
    if (lineage === undefined) return [bundle];
    return [{ ...bundle, isAutomatic: true, lineage }, ofLineage(lineage)];
  });
  return [...new Map(all.map((one) => [one.id, one])).values()];
}

/** The state of a bundle's files now. */
export function readBundle(bundle: Bundle): Omit<BundleState, "before" | "isPublished"> {
  const { id, pair, files, trees } = bundle;
  const listed = trees.flatMap((tree) => listFolder(tree).sort());
  const contents = files.map((path) => [readLink(path), readText(path)]);
  const found = checkCertificatePair(pair, Date.now());
  const isMixed = isLineage(bundle) && new Set(files.flatMap(leafOf)).size > 1;
  return {
    id,
    certificate: nameCertificate(
      readCertificates(pair.certificateFile),
      bundle.chain.map(readText),
    ),
    problem: found.find(({ severity }) => severity === "blocks")?.problem ?? "",
    digest: sha256(JSON.stringify([contents, listed])),
    fileCount: isMixed ? 0 : listed.length,
  };
}

/** The certificate that a bundle has with these texts; null: they have none. */
export function nameTexts({ chain }: Pick<Bundle, "chain">, texts: Texts): NamedCertificate | null {
  const all = chain.map((path) => texts[path] ?? "");
  return nameCertificate(parseCertificates(all[0] ?? ""), all);
}

export function sha256(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

function nameCertificate(
  read: ReturnType<typeof readCertificates>,
  chain: readonly string[],
): NamedCertificate | null {
  if (read.kind !== "read") return null;
  const { fingerprint, names, validFromMs, validToMs } = read.facts;
  const key = chain.map(sha256).join();
  const authority = authorities.get(key) ?? findAuthority(chain.join("\n"));
  authorities.set(key, authority);
  const about = describeCertificate(read.facts);
  return { fingerprint, names, validFromMs, validToMs, about, authority };
}

/** A deployment moves only the links that the server reads, so cert.pem may lag behind. */
function leafOf(path: string): readonly string[] {
  const read = /\/(?:cert|fullchain)\.pem$/.test(path) ? readCertificates(path) : null;
  return read?.kind === "read" ? [read.facts.fingerprint] : [];
}

function ofLineage(lineage: Lineage): Bundle {
  const { live, archive } = lineage;
  const pathOf = (kind: string): string => join(live, `${kind}.pem`);
  const files = ["fullchain", "cert", "privkey", "chain"].map(pathOf).filter(existsSync);
  const pair = { certificateFile: files[0] ?? pathOf("fullchain"), keyFile: pathOf("privkey") };
  const chain = [pair.certificateFile];
  return { id: live, pair, files, chain, isAutomatic: true, trees: [live, archive], lineage };
}

/** `others` have no key: chains and authorities. */
function findPairs(paths: readonly SitePath[]) {
  const all = paths.flatMap((one) =>
    one.isPattern ? expandGlob(one.path).paths.map((path) => ({ ...one, path })) : one,
  );
  const keys = new Set(all.flatMap(({ role, path }) => (role === "key" ? path : [])));
  const pairs: CertificatePair[] = [];
  const others = new Set<string>();
  for (const { path, role, keyFile, chainFile, isPattern } of all) {
    if (role !== "certificate") continue;
    const key = keyFile ?? (keys.has(path) ? path : isPattern && findKey(path, [...keys]));
    if (key) pairs.push({ certificateFile: path, keyFile: key, ...(chainFile && { chainFile }) });
    else others.add(path);
  }
  return { pairs, others: [...others] };
}

/** Paths with variables do not say which key belongs to which certificate. */
function findKey(certificate: string, keys: readonly string[]): string | undefined {
  const digestOf = (read: ReturnType<typeof readKey>) =>
    read.kind === "read" && read.facts.publicKeyDigest;
  const wanted = digestOf(readCertificates(certificate));
  return keys.find((key) => wanted && digestOf(readKey(key)) === wanted);
}

function hasIssued(chain: string, leaf: string): boolean {
  const [issuer, issued] = [readCertificates(chain), readCertificates(leaf)];
  return (
    issuer.kind === "read" && issued.kind === "read" && issuer.facts.subject === issued.facts.issuer
  );
}
