/** Decides which host gets which certificate, and which of certbot's settings. */

import type { CertificateRequest } from "../../agent/core/deployment/index.ts";
import {
  type CertificateChoice,
  compareCertificates,
  compareText,
  type DatedCertificate,
  isValidAt,
} from "../../base/index.ts";
import {
  explainInvalid,
  explainLostName,
  explainUnfit,
  explainUnverified,
  IF_INTENDED,
  type NamedCertificate,
  type Trial,
} from "./fit-certificate.ts";
import { whoChanged } from "./three-way.ts";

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
  /** True if an ACME client renews it. */
  readonly isAutomatic?: boolean;
  /** Only files that are about to be copied or loaded are tried. */
  readonly trial?: Trial;
  /** True if it is new, and a running server has not loaded it yet. */
  readonly isUnread?: boolean;
}

/**
 * The outcome for one bundle. With `send`, an absent peer gets it later. `doubt` is a warning
 * that stays in the status, and `remark` one that only the command prints.
 */
export type BundleDecision =
  | { readonly kind: "same" | "leave" | "fetch"; readonly doubt?: string; readonly remark?: string }
  | { readonly kind: "send"; readonly over?: NamedCertificate; readonly doubt?: string }
  | { readonly kind: "refuse" | "warn"; readonly reason: string };

/** The inputs that all bundles share. `sites` are the names of the virtual hosts. */
export interface ExchangeFacts
  extends Pick<CertificateRequest, "cause" | "allowsOlder" | "isForced"> {
  readonly nowMs: number;
  readonly choices: readonly CertificateChoice[];
  readonly sites: readonly string[];
}

/** One of two rival certificates, and the one that its host had when the hosts last agreed. */
export interface Rival {
  readonly certificate: DatedCertificate;
  readonly before: Pick<DatedCertificate, "fingerprint"> | null;
}

/**
 * The one rule between two certificates, for exchanges and for deployments. `order` is positive if
 * `a` wins. `isPutBack`: the loser was put in the winner's place, which an operator may intend.
 */
export function chooseCertificate(a: Rival, b: Rival, choices: readonly CertificateChoice[]) {
  const order =
    compareCertificates(a.certificate, b.certificate, choices) ||
    Number(isNew(a)) - Number(isNew(b));
  const [winner, loser] = order > 0 ? [a, b] : [b, a];
  const isPutBack = isNew(loser) && loser.before?.fingerprint === winner.certificate.fingerprint;
  return { order, isPutBack };
}

/** Decides on the host that leads the exchange. `there` is null while the peer is away. */
export function decideBundle(
  here: BundleState,
  there: BundleState | null,
  facts: ExchangeFacts,
): BundleDecision {
  const decision = decideWay(here, there, facts);
  if (decision.kind !== "send" && decision.kind !== "same" && decision.kind !== "fetch")
    return decision;
  const [source, target] = decision.kind === "fetch" && there ? [there, here] : [here, there];
  const doubt = explainUnverified(source.trial, findFormer(source, target));
  if (doubt === "") return decision;
  // A renewal that is held back expires, and a single server would have loaded it.
  const isChecked = facts.cause === "command" && decision.kind !== "fetch" && !source.isAutomatic;
  const isRefused = isChecked && !facts.isForced;
  return isRefused ? { kind: "refuse", reason: doubt + IF_INTENDED } : { ...decision, doubt };
}

/** The certificate that clients have got so far in the place of that of `source`. */
export function findFormer(source: BundleState, target: BundleState | null) {
  const isOther = target?.problem === "" && target.digest !== source.digest;
  return (isOther ? target.certificate : null) ?? source.before;
}

function decideWay(
  here: BundleState,
  there: BundleState | null,
  facts: ExchangeFacts,
): BundleDecision {
  if (there?.digest === here.digest) {
    if (facts.cause !== "command") return { kind: "same" };
    if (here.problem === "") return decideShared(here, facts);
    // Another tool has brought bad files to both hosts. Old ones may be unused, and stop nothing.
    const isReplaced = here.before !== null && (here.certificate === null || isNew(here));
    return { kind: isReplaced ? "refuse" : "warn", reason: here.problem };
  }
  if (facts.cause === "command") return decideCommanded(here, there, facts);
  const isFit = (one: BundleState): boolean =>
    one.isPublished && one.problem === "" && !isSetBack(one, facts);
  if (there === null) return { kind: !isFit(here) ? "leave" : isNew(here) ? "send" : "same" };
  const { order, isPutBack } = compareBundles(here, there, facts);
  // Both hosts may lead at once, so a tie must not depend on the side.
  const wins = (order || compareText(here.digest, there.digest)) > 0;
  const [winner, loser] = wins ? [here, there] : [there, here];
  // An operator may be about to deploy the older one. Only a further renewal overrules that.
  const isHeld = isPutBack || isRefusedByClock(winner, loser, facts);
  return { kind: !isFit(winner) || isHeld ? "leave" : wins ? "send" : "fetch" };
}

/**
 * A certificate that another tool has put on both hosts is checked before it is loaded. One that
 * clients get already must not hold up the renewal of another. A dropped name is only reported,
 * because that is how a domain is retired.
 */
function decideShared(here: BundleState, facts: ExchangeFacts): BundleDecision {
  const { certificate, before, isAutomatic, isUnread } = here;
  if (certificate === null || before === null || !isUnread || isAutomatic || facts.isForced)
    return { kind: "same" };
  if (!isValidAt(certificate, facts.nowMs) && isValidAt(before, facts.nowMs))
    return { kind: "refuse", reason: explainInvalid(certificate) + IF_INTENDED };
  const remark = explainLostName(certificate, before, facts.sites);
  return remark === "" ? { kind: "same" } : { kind: "same", remark };
}

function decideCommanded(
  here: BundleState,
  there: BundleState | null,
  facts: ExchangeFacts,
): BundleDecision {
  const { certificate, problem } = here;
  const isBehind =
    there !== null && compareBundles(here, there, facts).order < 0 && !facts.allowsOlder;
  if (
    isBehind &&
    there.isPublished &&
    !isSetBack(here, facts) &&
    !isRefusedByClock(there, here, facts) &&
    (here.isPublished || !isNew(here))
  )
    return { kind: "fetch" };
  if (certificate === null || problem !== "") return { kind: "refuse", reason: problem };
  if (isBehind && !isNew(here))
    return { kind: "warn", reason: "the other host has a later one; deploy it from there" };
  const former = findFormer(here, there);
  if (former?.fingerprint === certificate.fingerprint) return { kind: "send" };
  const reason = facts.isForced ? "" : explainUnfit(certificate, former, facts);
  if (reason !== "") return { kind: "refuse", reason };
  const order = former === null ? 1 : compareCertificates(certificate, former, facts.choices);
  if (former === null || order > 0) return { kind: "send" };
  // Replacing one that clients refuse needs no option.
  if (order === 0 || facts.allowsOlder || !isValidAt(former, facts.nowMs))
    return { kind: "send", over: former };
  return {
    kind: "refuse",
    reason: `it would replace a later or chosen one (${former.about}); if intended, add --older`,
  };
}

function compareBundles(a: BundleState, b: BundleState, { choices }: ExchangeFacts) {
  const sound = Number(a.problem === "") - Number(b.problem === "");
  if (sound !== 0 || a.certificate === null || b.certificate === null)
    return { order: sound, isPutBack: false };
  // A deployment copies only those files of a lineage that the server reads.
  if (a.certificate.fingerprint === b.certificate.fingerprint) {
    const order = a.fileCount - b.fileCount || Number(a.isPublished) - Number(b.isPublished);
    return { order, isPutBack: false };
  }
  return chooseCertificate(
    { certificate: a.certificate, before: a.before },
    { certificate: b.certificate, before: b.before },
    choices,
  );
}

/** Then neither is copied. This host's clock may be wrong, so the other decides for itself. */
function isRefusedByClock(winner: BundleState, loser: BundleState, { nowMs }: ExchangeFacts) {
  const isValid = ({ certificate, problem }: BundleState): boolean =>
    certificate !== null && problem === "" && isValidAt(certificate, nowMs);
  return !isValid(winner) && isValid(loser);
}

/** True if the certificate was replaced since its last deployment. */
export function isNew(one: Pick<Rival, "before"> & { certificate: DatedCertificate | null }) {
  return one.certificate !== null && one.certificate.fingerprint !== one.before?.fingerprint;
}

function isSetBack({ certificate, before }: BundleState, { choices }: ExchangeFacts): boolean {
  return (
    certificate !== null && before !== null && compareCertificates(certificate, before, choices) < 0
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
    // Each host has its own record, which may be older than the other's.
    const unchanged = able.filter(({ now, before }) => now[path] === before[path]);
    if (unchanged.length === 2) return undefined;
    const bases = unchanged.map(({ now }) => now[path]);
    const states = { here: here.now[path], there: there.now[path], bases };
    return whoChanged(states, Object.is) === "there" ? there : here;
  };
  const differing = Object.keys({ ...here.now, ...there.now }).filter(
    (path) => here.now[path] !== there.now[path],
  );
  return {
    sent: differing.filter((path) => winnerOf(path) === here),
    fetched: differing.filter((path) => winnerOf(path) === there),
  };
}
