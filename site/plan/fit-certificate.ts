/** Whether clients would accept a certificate in the place of the former one. */
import { type DatedCertificate, isValidAt } from "../../base/index.ts";

/** A certificate. `about` has its names and dates for people. */
export interface NamedCertificate extends DatedCertificate {
  readonly names: readonly string[];
  readonly about: string;
  /** The authority at which its chain ends; "": it is self-signed. Absent: not known. */
  readonly authority?: string;
}

/** The result of a TLS handshake with a certificate, its chain and its key. */
export interface Trial {
  /** Why there was no handshake, such as a weak key; "": there was one. */
  readonly failure: string;
  /** True if a client with the usual authorities has verified the chain. */
  readonly isTrusted: boolean;
  /** OpenSSL's code for a fault within the chain, such as an expired intermediate; "": none. */
  readonly defect: string;
  /** The issuer of the certificate, then that of each intermediate that signs the one before. */
  readonly issuers: readonly string[];
}

/** Ends a refusal that `--force` overrules. */
export const IF_INTENDED = "; if intended, add --force";

/** Why clients would refuse the dates or names of a certificate; "": they would not. */
export function explainUnfit(
  next: NamedCertificate,
  former: NamedCertificate | null,
  { nowMs, sites }: { readonly nowMs: number; readonly sites: readonly string[] },
): string {
  if (!isValidAt(next, nowMs)) return explainInvalid(next);
  const lost = explainLostName(next, former, sites);
  return lost === "" ? "" : lost + IF_INTENDED;
}

/** Says which name in use only the former certificate has; "": there is none. */
export function explainLostName(
  next: NamedCertificate,
  former: NamedCertificate | null,
  sites: readonly string[],
): string {
  const served = sites.filter((site) => covers(former?.names ?? [], site));
  // HAProxy and default servers name no sites, so each former name may be in use.
  const needed = served.length > 0 ? served : (former?.names ?? []);
  const lost = needed.find((name) => !covers(next.names, name));
  return lost === undefined ? "" : `it is not for ${lost} (${next.about})`;
}

/** The reason for refusing a certificate that has expired, or is not valid yet. */
export function explainInvalid({ about }: NamedCertificate): string {
  return `it is not valid now (${about})`;
}

/**
 * Why clients that have verified the former chain would fail with the tried one; "": they would
 * not. Of a private authority we know only that clients have trusted the end of the former chain.
 */
export function explainUnverified(trial: Trial | undefined, former: NamedCertificate | null) {
  if (trial === undefined || trial.isTrusted) return "";
  if (trial.failure !== "") return trial.failure;
  const { authority = "" } = former ?? {};
  if (authority === "") return "";
  if (!trial.issuers.includes(authority)) {
    const ends = `its chain ends at "${trial.issuers.at(-1)}", expected "${authority}" as before`;
    return `${ends}: an intermediate certificate is missing or outdated, or the authority is new`;
  }
  const defect = trial.defect.toLowerCase().replaceAll("_", " ");
  return defect === "" ? "" : `clients cannot verify its chain (${defect})`;
}

/** A wildcard stands for exactly one label (RFC 9525, section 6.3). */
export function covers(names: readonly string[], site: string): boolean {
  const name = site.toLowerCase();
  return names.includes(name) || names.includes(name.replace(/^[^.]+/, "*"));
}
