/** Tries a certificate and its key in a TLS handshake in memory, as a client that verifies. */
import type { X509Certificate } from "node:crypto";
import { duplexPair } from "node:stream";
import {
  connect,
  createSecureContext,
  rootCertificates,
  type SecureContext,
  TLSSocket,
} from "node:tls";
import { codeOf, messageOf } from "../../base/index.ts";
import {
  type CertificatePair,
  parseKey,
  readText,
  splitCertificates,
} from "../../linux/host-checks/index.ts";
import type { Trial } from "../plan/fit-certificate.ts";

/** The authorities that Debian and RHEL trust. Browsers' authorities come with Node.js. */
const SYSTEM_STORES = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"];
/** The policy of current distributions and browsers: RSA of 2048 bits, and no SHA-1. */
const USUAL_POLICY = "DEFAULT:@SECLEVEL=2";
const FAILURES: Readonly<Record<string, string>> = {
  ERR_SSL_EE_KEY_TOO_SMALL: "its key is too weak, expected RSA of 2048 bits or more, or ECDSA",
  ERR_SSL_CA_KEY_TOO_SMALL: "a key in its chain is too weak, expected RSA of 2048 bits or more",
  ERR_SSL_CA_MD_TOO_WEAK: "a signature in it is too weak, expected SHA-256 or better",
};
/** A client certificate is tried as a server's, and the dates of the first have their own rule. */
const NO_DEFECT = /^INVALID_PURPOSE$|^CERT_NOT_YET_VALID$/;

let trusting: SecureContext | undefined;

/** Tries the files of a bundle, as `read` has them. */
export function tryBundle(
  { chain, pair }: { readonly chain: readonly string[]; readonly pair: CertificatePair },
  read: (path: string) => string,
): Promise<Trial> {
  const text = chain.map((path) => read(path).replace(/^\uFEFF/, "")).join("\n");
  return tryCertificate(text, read(pair.keyFile ?? pair.certificateFile));
}

/** `chain` is the text of the certificate with its intermediates. Never rejects. */
export async function tryCertificate(chain: string, key: string): Promise<Trial> {
  const path = traceChain(chain);
  const trial = { failure: "", isTrusted: false, defect: "", issuers: path.map(nameIssuer) };
  const read = parseKey(key);
  // Only the server knows the pass phrase.
  if (read.kind === "read" && read.facts.publicKeyDigest === null) return trial;
  try {
    const server = createSecureContext({ cert: chain, key, ca: [], ciphers: USUAL_POLICY });
    trusting ??= createSecureContext({ ca: [...rootCertificates, ...SYSTEM_STORES.map(readText)] });
    if ((await shakeHands(server, trusting)) === "") return { ...trial, isTrusted: true };
    // Clients may know an authority that this host does not, so the chain's last link is trusted.
    const own = { ca: path.slice(-1).map(String), allowPartialTrustChain: true };
    const defect = path.length > 1 ? await shakeHands(server, createSecureContext(own)) : "";
    return { ...trial, defect: NO_DEFECT.test(defect) ? "" : defect };
  } catch (error) {
    const words = messageOf(error).replace(/.*routines:\w*:|:.*/gs, "");
    return { ...trial, failure: FAILURES[codeOf(error)] ?? `a TLS handshake fails (${words})` };
  }
}

/** The authority that a client has to know for this chain; "": the certificate is self-signed. */
export function findAuthority(chain: string): string {
  const [last, ...below] = traceChain(chain).toReversed();
  const isSelfSigned = below.length === 0 && last?.issuer === last?.subject;
  return last === undefined || isSelfSigned ? "" : nameIssuer(last);
}

/** The first certificate, and those that sign it one after the other, in any order in the text. */
function traceChain(chain: string): readonly X509Certificate[] {
  // OpenSSL skips a block that is indented.
  const all = splitCertificates(chain.replace(/[^\n\uFEFF]-----BEGIN/g, ""));
  const path = all.slice(0, 1);
  for (const last of path) {
    const issuers = all.filter(
      (one) => !path.includes(one) && one.subject === last.issuer && last.verify(one.publicKey),
    );
    if (last.issuer !== last.subject) path.push(...issuers.slice(0, 1));
  }
  return path;
}

function nameIssuer({ issuer = "" }: X509Certificate): string {
  return issuer.replaceAll("\n", ", ");
}

/** Returns OpenSSL's code for the failed verification; "": it has passed. */
function shakeHands(server: SecureContext, client: SecureContext): Promise<string> {
  const [near, far] = duplexPair();
  const serving = new TLSSocket(Object(far), { isServer: true, secureContext: server });
  const asking = connect({
    socket: near,
    secureContext: client,
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  });
  return new Promise<string>((resolve, reject) => {
    serving.on("error", reject);
    asking.on("error", reject);
    asking.once("secureConnect", () => resolve(String(asking.authorizationError ?? "")));
  }).finally(() => {
    asking.destroy();
    serving.destroy();
  });
}
