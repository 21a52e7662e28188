/** Which of two certificates both hosts should have, and when one is about to expire. */

const DAY_MS = 86_400_000;
const EXPIRY_WARNED_MAX_MS = 14 * DAY_MS;

/** The validity of a certificate, in wall-clock milliseconds. */
export interface Validity {
  readonly validFromMs: number;
  readonly validToMs: number;
}

/** A certificate without its chain. `fingerprint` is its SHA-256. */
export interface DatedCertificate extends Validity {
  readonly fingerprint: string;
}

/** An operator's decision for a certificate that would lose by its dates. */
export interface CertificateChoice {
  /** The fingerprint of the chosen certificate. */
  readonly chosen: string;
  /** The chosen one wins against this one, and against all that were issued before it. */
  readonly over: DatedCertificate;
  /** Later choices have higher numbers. */
  readonly number: number;
}

/**
 * Positive if `a` wins, negative if `b` wins, and 0 if their dates are the same. An operator's
 * latest choice wins first, and then the one that was issued later. The expiry comes last, because
 * a renewal may have a shorter life than its predecessor has left. No clock has a say: with a slow
 * one, the older certificate would win.
 */
export function compareCertificates(
  a: DatedCertificate,
  b: DatedCertificate,
  choices: readonly CertificateChoice[],
): number {
  return (
    findChoice(choices, a, b) - findChoice(choices, b, a) ||
    a.validFromMs - b.validFromMs ||
    a.validToMs - b.validToMs
  );
}

/** The authority's clock may be ahead of this host's by this much. */
const CLOCK_SKEW_MS = 600_000;

/** True if clients accept the dates of a certificate at this time. */
export function isValidAt({ validFromMs, validToMs }: Validity, nowMs: number): boolean {
  return validFromMs <= nowMs + CLOCK_SKEW_MS && nowMs < validToMs;
}

/**
 * The time from which the expiry is a warning: the last quarter of the lifetime, and at most 14
 * days. ACME clients renew with a third or more left, so a working renewal never warns.
 */
export function expiryWarnedFromMs({ validFromMs, validToMs }: Validity): number {
  return validToMs - Math.min(EXPIRY_WARNED_MAX_MS, Math.floor((validToMs - validFromMs) / 4));
}

function findChoice(
  choices: readonly CertificateChoice[],
  winner: DatedCertificate,
  loser: DatedCertificate,
): number {
  const fitting = choices.filter(
    ({ chosen, over }) =>
      chosen === winner.fingerprint &&
      (over.fingerprint === loser.fingerprint || loser.validFromMs < over.validFromMs),
  );
  return Math.max(0, ...fitting.map(({ number }) => number));
}
