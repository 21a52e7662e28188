/** Decides which host gets which certificate, and which of certbot's settings. */

import type { CertificateRequest } from "../../agent/core/deployment/index.ts";
import {
  type CertificateChoice,
  compareCertificates,
  compareText,
  type DatedCertificate,
  isValidAt,
} from "../../base/index.ts";

/** A certificate. `about` has its names and dates for people. */
export interface NamedCertificate extends DatedCertificate {
  readonly names: readonly string[];
  readonly about: string;
}

/** A certificate with its key, chain and links, as one host has it. These files move together. */
export interface BundleState {
  /** The certificate's path in the configuration, or the live folder of certbot's lineage. */
  readonly id: string;
  /** Null: it cannot be read. */
  readonly certificate: NamedCertificate | null;
  /** The one that was last deployed here; null: unknown. */
  readonly before: NamedCertificate | null;
  /** Why a server cannot use the files, such as a key of another certificate; "": it can. */
  readonly problem: string;
  readonly digest: string;
  readonly fileCount: number;
  /** True if it may be copied unasked: an adopted renewal, or a deployment that the peer missed. */
  readonly isPublished: boolean;
}

/** The outcome for one bundle. With `send`, an absent peer gets it later. */
export type BundleDecision =
  | { readonly kind: "same" | "leave" | "fetch" }
  | { readonly kind: "send"; readonly over?: NamedCertificate }
  | { readonly kind: "refuse" | "warn"; readonly reason: string };

/** The inputs that all bundles share. `sites` are the names of the virtual hosts. */
export interface ExchangeFacts
  extends Pick<CertificateRequest, "cause" | "allowsOlder" | "isForced"> {
  readonly nowMs: number;
  readonly choices: readonly CertificateChoice[];
  readonly sites: readonly string[];
}

/** Decides on the host that leads the exchange. `there` is null while the peer is away. */
export function decideBundle(
  here: BundleState,
  there: BundleState | null,
  facts: ExchangeFacts,
): BundleDecision {
  if (there?.digest === here.digest) return { kind: "same" };
  if (facts.cause === "command") return decideCommanded(here, there, facts);
  const isFit = (one: BundleState): boolean =>
    one.isPublished && one.problem === "" && !isSetBack(one, facts);
  if (there === null) return { kind: !isFit(here) ? "leave" : isNew(here) ? "send" : "same" };
  // Both hosts may lead at once, so a tie must not depend on the side.
  const wins = (compareBundles(here, there, facts) || compareText(here.digest, there.digest)) > 0;
  const [winner, loser] = wins ? [here, there] : [there, here];
  // An operator may be about to deploy the older one. Only a further renewal overrules that.
  const isHeld =
    isSetBack(loser, facts) && loser.before?.fingerprint === winner.certificate?.fingerprint;
  return { kind: !isFit(winner) || isHeld ? "leave" : wins ? "send" : "fetch" };
}

function decideCommanded(
  here: BundleState,
  there: BundleState | null,
  facts: ExchangeFacts,
): BundleDecision {
  const { certificate, problem } = here;
  const isBehind = there !== null && compareBundles(here, there, facts) < 0 && !facts.allowsOlder;
  if (
    isBehind &&
    there.isPublished &&
    !isSetBack(here, facts) &&
    (here.isPublished || !isNew(here))
  )
    return { kind: "fetch" };
  if (certificate === null || problem !== "") return { kind: "refuse", reason: problem };
  if (isBehind && !isNew(here))
    return { kind: "warn", reason: "the other host has a later one; deploy it from there" };
  const former = (there?.problem === "" ? there.certificate : null) ?? here.before;
  if (former?.fingerprint === certificate.fingerprint) return { kind: "send" };
  const reason = facts.isForced ? "" : explainUnfit(certificate, former, facts);
  if (reason !== "") return { kind: "refuse", reason };
  const order = former === null ? 1 : compareCertificates(certificate, former, facts);
  if (former === null || order > 0) return { kind: "send" };
  if (order === 0 || facts.allowsOlder) return { kind: "send", over: former };
  return {
    kind: "refuse",
    reason: `it would replace a later or chosen one (${former.about}); if intended, add --older`,
  };
}

/** Why clients would refuse a certificate in the place of the former one; "": they would not. */
export function explainUnfit(
  next: NamedCertificate,
  former: NamedCertificate | null,
  { nowMs, sites }: Pick<ExchangeFacts, "nowMs" | "sites">,
): string {
  if (!isValidAt(next, nowMs)) return `it is not valid now (${next.about})`;
  const served = sites.filter((site) => covers(former?.names ?? [], site));
  // HAProxy and default servers name no sites, so each former name may be in use.
  const needed = served.length > 0 ? served : (former?.names ?? []);
  const lost = needed.find((name) => !covers(next.names, name));
  return lost === undefined
    ? ""
    : `it is not for ${lost} (${next.about}); if intended, add --force`;
}

/** A wildcard stands for exactly one label (RFC 9525, section 6.3). */
export function covers(names: readonly string[], site: string): boolean {
  const name = site.toLowerCase();
  return names.includes(name) || names.includes(name.replace(/^[^.]+/, "*"));
}

function compareBundles(a: BundleState, b: BundleState, facts: ExchangeFacts): number {
  const sound = Number(a.problem === "") - Number(b.problem === "");
  if (sound !== 0 || a.certificate === null || b.certificate === null) return sound;
  // A deployment copies only those files of a lineage that the server reads.
  if (a.certificate.fingerprint === b.certificate.fingerprint)
    return a.fileCount - b.fileCount || Number(a.isPublished) - Number(b.isPublished);
  return (
    compareCertificates(a.certificate, b.certificate, facts) || Number(isNew(a)) - Number(isNew(b))
  );
}

/** True if the certificate was replaced since its last deployment. */
export function isNew({ certificate, before }: BundleState): boolean {
  return certificate !== null && certificate.fingerprint !== before?.fingerprint;
}

function isSetBack({ certificate, before }: BundleState, facts: ExchangeFacts): boolean {
  return (
    certificate !== null && before !== null && compareCertificates(certificate, before, facts) < 0
  );
}

/** certbot's settings, accounts and hooks on one host, as digests by path. */
export interface SettingsState {
  readonly now: Readonly<Record<string, string>>;
  /** After the last exchange that copied settings. */
  readonly before: Readonly<Record<string, string>>;
  /** False on a new host, whose packaged files must not replace those of the other. */
  readonly hasRenewals: boolean;
}

/**
 * The paths that go to the peer, and those that come from it. The host that has changed a file
 * wins, and this one if both have. Only the removal of a hook is passed on: a lost account returns.
 */
export function decideSettings(here: SettingsState, there: SettingsState) {
  const winnerOf = (path: string): SettingsState | undefined => {
    const able = [here, there].filter(({ hasRenewals }) => hasRenewals);
    const having = able.filter(({ now }) => now[path] !== undefined);
    const isLost = having.length < 2 && !path.includes("/renewal-hooks/");
    if (able.length < 2 || isLost) return having[0];
    return able.find(({ now, before }) => now[path] !== before[path]);
  };
  const differing = Object.keys({ ...here.now, ...there.now }).filter(
    (path) => here.now[path] !== there.now[path],
  );
  return {
    sent: differing.filter((path) => winnerOf(path) === here),
    fetched: differing.filter((path) => winnerOf(path) === there),
  };
}
