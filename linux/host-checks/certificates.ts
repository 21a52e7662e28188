import { createHash, createPrivateKey, createPublicKey, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { setImmediate as nextTurn } from "node:timers/promises";
import { createSecureContext } from "node:tls";
import {
  codeOf,
  type DatedCertificate,
  expiryWarnedFromMs,
  messageOf,
  type Obstacle,
  shellWord,
} from "../../base/index.ts";
import { blocks, ONLY_SHOWS, warns } from "../obstacles.ts";
import { readText, stampFile } from "./read-files.ts";

const DAY_MS = 86_400_000;
const CACHED_MAX = 20_000;
const PAIRS_PER_TURN = 20;
const NAMES_SHOWN = 3;
/** These patterns only find the blocks. OpenSSL decides whether a server can load a file. */
const CERTIFICATES =
  /-----BEGIN (X509 |TRUSTED |)CERTIFICATE-----[^-]*-----END \1CERTIFICATE-----/g;
const PRIVATE_KEY =
  /-----BEGIN ((?:[A-Z0-9]+ )?PRIVATE KEY)-----[\s\S]*?-----END (?:[A-Z0-9]+ )?PRIVATE KEY-----/;

const JOINED_LINES = /-----END [A-Z0-9 ]+-----[ \t]*-----BEGIN/;

/** A certificate with its key. `keyFile` null: the key is in the file of the certificate. */
export interface CertificatePair {
  readonly certificateFile: string;
  readonly keyFile: string | null;
  /** httpd takes the chain from this file, and then reads only one certificate of the other. */
  readonly chainFile?: string;
}

/** Facts about a file of certificates: about its first one, and a digest of them all. */
export interface CertificateFacts extends DatedCertificate {
  /** The host names and addresses of the first one, in lower case. */
  readonly names: readonly string[];
  /** The distinguished names of the first one, and of the authority that has signed it. */
  readonly subject: string;
  readonly issuer: string;
  /** A name that the first one is for; "": it has none. */
  readonly site: string;
  /** SHA-256 of the public key of the first one. */
  readonly publicKeyDigest: string;
  /** SHA-256 over all certificates of the file, in their order; text between them is left out. */
  readonly digest: string;
}

/** Facts about a key, which is never kept itself. Null digest: it is encrypted. */
export interface KeyFacts {
  readonly publicKeyDigest: string | null;
}

/** Facts, or the reason in a few words why there are none. */
export type Read<Facts> =
  | { readonly kind: "read"; readonly facts: Facts }
  | { readonly kind: "unreadable"; readonly reason: string };

type Cache<Facts> = Map<string, { readonly stamp: string | null; readonly read: Read<Facts> }>;

const certificates: Cache<CertificateFacts> = new Map();
const keys: Cache<KeyFacts> = new Map();
const loaded: Cache<null> = new Map();

/** The names and dates of a certificate in one line. */
export function describeCertificate({ names, validFromMs, validToMs }: CertificateFacts): string {
  const minute = (ms: number): string => new Date(ms).toISOString().slice(0, 16).replace("T", " ");
  const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : "";
  const shown = names.slice(0, NAMES_SHOWN).join(", ") || "no host name";
  return `${shown}${more}, valid from ${minute(validFromMs)} until ${minute(validToMs)} UTC`;
}

/** The files beside a certificate that HAProxy reads with it at a reload, if they exist. */
export function listCompanions(path: string): readonly string[] {
  const stems = new Set([path, path.replace(/\.crt$/, "")]);
  return [...stems].flatMap((stem) => [".ocsp", ".sctl", ".issuer"].map((end) => stem + end));
}

/** Reads the certificates of a PEM file; cached until the file changes. */
export function readCertificates(path: string): Read<CertificateFacts> {
  return remember(certificates, path, parseCertificates);
}

/** Reads the first private key of a PEM file; only the digest of its public part is kept. */
export function readKey(path: string): Read<KeyFacts> {
  return remember(keys, path, parseKey);
}

/**
 * Finds what is wrong with a certificate and its key: missing or unreadable, made for another key,
 * expired or soon to be, not yet valid. Servers start with an expired certificate, so that is only
 * a warning.
 */
export function checkCertificatePair(pair: CertificatePair, nowMs: number): Obstacle[] {
  const { certificateFile, chainFile } = pair;
  const keyFile = pair.keyFile ?? certificateFile;
  const certificate = readCertificates(certificateFile);
  const key = readKey(keyFile);
  const findings: Obstacle[] = [];
  if (certificate.kind === "unreadable") {
    findings.push(unreadable("certificate", certificateFile, certificate.reason));
  } else findings.push(...checkChainFile(chainFile ?? certificateFile));
  if (key.kind === "unreadable") findings.push(unreadable("key", keyFile, key.reason));
  if (certificate.kind === "unreadable") return findings;
  const { publicKeyDigest } = certificate.facts;
  const ofKey = key.kind === "read" ? key.facts.publicKeyDigest : null;
  if (ofKey !== null && ofKey !== publicKeyDigest) {
    const isLater = splitCertificates(readText(certificateFile)).map(digestKey).includes(ofKey);
    const problem = isLater
      ? `certificate "${certificateFile}": wrong order, expected the server's certificate first`
      : `key "${keyFile}": does not belong to certificate "${certificateFile}"`;
    findings.push(
      blocks(problem, `openssl x509 -noout -pubkey -in ${shellWord(certificateFile)}`, ONLY_SHOWS),
    );
  }
  return [...findings, ...checkDates(certificateFile, certificate.facts, nowMs)];
}

/** Has OpenSSL read all certificates of a file, as a server does. */
function checkChainFile(path: string): Obstacle[] {
  const read = remember(loaded, path, (text): Read<null> => {
    try {
      // Which keys and signatures are too weak is the server's own policy.
      createSecureContext({ cert: toBytes(text), ca: [], ciphers: "DEFAULT:@SECLEVEL=0" });
    } catch (error) {
      // A chain file may have no certificate: the server's is then signed by a root.
      if (codeOf(error) !== "ERR_OSSL_PEM_NO_START_LINE") return refusedBy(error, text);
    }
    return { kind: "read", facts: null };
  });
  return read.kind === "read" ? [] : [unreadable("certificate", path, read.reason)];
}

/** Explains why OpenSSL has refused a text. */
function refusedBy(error: unknown, text: string, what = "certificate"): Read<never> {
  const at = text.search(JOINED_LINES);
  const line = text.slice(0, at).split("\n").length;
  const reason =
    at < 0
      ? `not a ${what} in PEM form, or cut short (${messageOf(error).replace(/.*:/, "")})`
      : `two lines are joined in line ${line}, expected a line break before -----BEGIN`;
  return { kind: "unreadable", reason };
}

function toBytes(text: string): Buffer {
  return Buffer.from(text.replace(/^\uFEFF/, ""), "latin1");
}

/** The findings of `checkCertificatePair` for all pairs of a server. */
export async function checkPairs(pairs: readonly CertificatePair[]): Promise<Obstacle[]> {
  return (await mapWithPauses(pairs, (pair) => checkCertificatePair(pair, Date.now()))).flat();
}

/**
 * The same for a server whose own test loads them; `refusals` are the result of that test. What the
 * server has loaded is sound, whatever is found here. Only a key of another type passes nginx.
 */
export async function checkLoadedPairs(
  pairs: readonly CertificatePair[],
  refusals: readonly Obstacle[],
): Promise<Obstacle[]> {
  if (refusals.some(({ severity }) => severity === "blocks")) return checkPairs(pairs);
  const all = await mapWithPauses(pairs, (pair) => {
    const key = readKey(pair.keyFile ?? pair.certificateFile);
    const ofKey = key.kind === "read" ? key.facts.publicKeyDigest : null;
    return { pair, ofKey, read: readCertificates(pair.certificateFile) };
  });
  const known = new Set(all.map(({ ofKey }) => ofKey));
  return all.flatMap(({ pair, ofKey, read }) => {
    if (read.kind !== "read") return [];
    return ofKey !== null && !known.has(read.facts.publicKeyDigest)
      ? checkCertificatePair(pair, Date.now())
      : checkDates(pair.certificateFile, read.facts, Date.now());
  });
}

/** A thousand new files take seconds, in which a silent agent would count as hanging. */
async function mapWithPauses<Result>(
  pairs: readonly CertificatePair[],
  look: (pair: CertificatePair) => Result,
): Promise<Result[]> {
  const results: Result[] = [];
  for (const pair of pairs) if (results.push(look(pair)) % PAIRS_PER_TURN === 0) await nextTurn();
  return results;
}

/**
 * Why a server may have refused a pair; "": no reason is known. Ask only after a refusal, because
 * a server may have the pass phrase of a key.
 */
export function explainRefusedPair(pair: CertificatePair): string {
  const fault = checkCertificatePair(pair, Date.now()).find(
    ({ severity }) => severity === "blocks",
  );
  const path = pair.keyFile ?? pair.certificateFile;
  const key = readKey(path);
  const isLocked = key.kind === "read" && key.facts.publicKeyDigest === null;
  return fault?.problem ?? (isLocked ? `key "${path}": is locked with a pass phrase` : "");
}

/** Warns of a certificate that has expired, will soon, or is not valid yet. */
export function checkDates(
  path: string,
  { validFromMs, validToMs }: Pick<CertificateFacts, "validFromMs" | "validToMs">,
  nowMs: number,
): Obstacle[] {
  const remedy = `openssl x509 -noout -dates -in ${shellWord(path)}`;
  const warning = (problem: string, more: Partial<Obstacle> = {}) => [
    warns(`certificate "${path}": ${problem}`, remedy, { ...ONLY_SHOWS, ...more }),
  ];
  const day = new Date(validToMs).toISOString().slice(0, "2027-01-05".length);
  if (validToMs <= nowMs) {
    return warning(`EXPIRED on ${day}: clients refuse it`, { code: "certificate-expired" });
  }
  const days = Math.floor((validToMs - nowMs) / DAY_MS);
  const left = days === 0 ? "within a day" : `in ${days} ${days === 1 ? "day" : "days"}`;
  if (nowMs > expiryWarnedFromMs({ validFromMs, validToMs }))
    return warning(`expires ${left} (${day})`);
  if (validFromMs <= nowMs) return [];
  return warning(`not valid before ${new Date(validFromMs).toISOString()}: clients refuse it`);
}

function unreadable(what: string, path: string, reason: string): Obstacle {
  return blocks(`${what} "${path}": ${reason}`, `ls -lL ${shellWord(path)}`, ONLY_SHOWS);
}

function remember<Facts>(
  cached: Cache<Facts>,
  path: string,
  parse: (text: string) => Read<Facts>,
): Read<Facts> {
  let text: string;
  const [stamp, known] = [stampFile(path), cached.get(path)];
  if (stamp !== null && known?.stamp === stamp) return known.read;
  try {
    text = readFileSync(path, "latin1");
  } catch (error) {
    return {
      kind: "unreadable",
      reason: codeOf(error) === "ENOENT" ? "not found" : messageOf(error),
    };
  }
  const result = parse(text);
  if (cached.size >= CACHED_MAX) cached.clear();
  cached.set(path, { stamp, read: result });
  return result;
}

/** Reads the certificates of a PEM text. */
export function parseCertificates(text: string): Read<CertificateFacts> {
  if (!text.includes("CERTIFICATE-----"))
    return { kind: "unreadable", reason: "no certificate in it" };
  try {
    const first = new X509Certificate(toBytes(text));
    const hash = createHash("sha256");
    // Each parsed certificate takes time, and memory until the next full collection.
    for (const block of text.match(CERTIFICATES) ?? []) {
      const isFirst = first.raw.equals(Buffer.from(block.split("-----")[2] ?? "", "base64"));
      for (const { raw } of isFirst ? [first] : splitCertificates(block)) hash.update(raw);
    }
    const facts = {
      validFromMs: Date.parse(first.validFrom),
      validToMs: Date.parse(first.validTo),
      fingerprint: sha256(first.raw),
      names: namesOf(first),
      subject: first.subject ?? "",
      issuer: first.issuer,
      site: siteOf(first),
      publicKeyDigest: digestKey(first),
      digest: hash.digest("hex"),
    };
    if (Number.isNaN(facts.validFromMs + facts.validToMs))
      return { kind: "unreadable", reason: "its dates cannot be read" };
    return { kind: "read", facts };
  } catch (error) {
    return refusedBy(error, text);
  }
}

/** The certificates of a PEM text, without damaged ones. */
export function splitCertificates(text: string): readonly X509Certificate[] {
  return (text.match(CERTIFICATES) ?? []).flatMap((block) => {
    try {
      return new X509Certificate(block);
    } catch {
      return []; // `checkCertificatePair` reports the damage.
    }
  });
}

function digestKey({ publicKey }: X509Certificate): string {
  return sha256(publicKey.export({ type: "spki", format: "der" }));
}

function namesOf({ subjectAltName = "", subject = "" }: X509Certificate): readonly string[] {
  const names =
    subjectAltName.match(/(?<=(?:^|, )(?:DNS|IP Address):)[\w*.:-]+/g) ??
    subject.match(/(?<=^CN=)[\w*.-]+$/gm) ??
    [];
  return names.map((name) => name.toLowerCase());
}

function siteOf({ subjectAltName = "", subject = "" }: X509Certificate): string {
  const [, name = ""] = /(?:DNS:|CN=)([\w*.-]+)/.exec(`${subjectAltName} ${subject}`) ?? [];
  return name.replace("*", "www");
}

/** Reads the first private key of a PEM text. */
export function parseKey(text: string): Read<KeyFacts> {
  const [block, label] = PRIVATE_KEY.exec(text) ?? [];
  if (block === undefined) return { kind: "unreadable", reason: "no private key in it" };
  if (label === "ENCRYPTED PRIVATE KEY" || /^Proc-Type: 4,ENCRYPTED/m.test(block)) {
    return { kind: "read", facts: { publicKeyDigest: null } };
  }
  try {
    const publicKey = createPublicKey(createPrivateKey({ key: toBytes(text), passphrase: "" }));
    const digest = sha256(publicKey.export({ type: "spki", format: "der" }));
    return { kind: "read", facts: { publicKeyDigest: digest } };
  } catch (error) {
    return refusedBy(error, text, "private key");
  }
}

function sha256(bytes: Buffer): string {
  return createHash("sha256").update(bytes).digest("hex");
}
