/** The certificates that distributions make for each host, so that a stock configuration starts. */
import { hostname } from "node:os";
import { readCertificates } from "./certificates.ts";

const PLACEHOLDERS = [
  ["/etc/pki/tls/certs/localhost.crt", "/etc/pki/tls/private/localhost.key"],
  ["/etc/ssl/certs/ssl-cert-snakeoil.pem", "/etc/ssl/private/ssl-cert-snakeoil.key"],
] as const;

/**
 * For such a certificate or its key: true while it names nothing but this host, false once somebody
 * has put a site's certificate there. Null for any other file.
 */
export function isPlaceholder(path: string): boolean | null {
  const [file] = PLACEHOLDERS.find((pair) => pair.some((one) => one === path)) ?? [];
  const read = file === undefined ? null : readCertificates(file);
  if (read?.kind !== "read") return null;
  const own = ["localhost", hostname().toLowerCase().split(".")[0]];
  const { names, subject, issuer } = read.facts;
  // sscg signs with an authority that it makes for this one certificate.
  const isHomeMade = subject === issuer || /\bOU=ca-\d+/.test(issuer);
  return isHomeMade && names.every((name) => own.includes(name.split(".")[0]));
}
