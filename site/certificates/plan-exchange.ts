/** Works out an exchange from the surveys of both hosts. It changes nothing. */

import type { CertificateRequest } from "../../agent/core/deployment/index.ts";
import type { CertificateChoice } from "../../base/index.ts";
import { HOOK_FILE, renewalFileOf } from "../../linux/certbot/index.ts";
import { type BundleDecision, decideBundle, decideSettings } from "../plan/certificate-exchange.ts";
import { decideDeletions } from "../plan/deleted-lineages.ts";
import type { CertificateSurvey, SurveyedBundle } from "./survey-certificates.ts";

/** A request. With `only`, the command concerns no other bundles. */
export type Exchange = CertificateRequest & { readonly only?: readonly string[] };

/** One bundle on both hosts. `there` is null if the peer is away or does not use it. */
export type Move = BundleDecision & {
  readonly here: SurveyedBundle;
  readonly there: SurveyedBundle | null;
};

export type ExchangePlan = ReturnType<typeof planExchange>;

/** `other` is null if the peer takes no part. */
export function planExchange(
  request: Exchange,
  own: CertificateSurvey,
  other: CertificateSurvey | null,
) {
  const nowMs = Date.now();
  const known = joinChoices([...own.choices, ...(other?.choices ?? [])], nowMs);
  const facts = { ...request, nowMs, choices: known, sites: own.sites };
  // A deleted lineage comes back only by an operator's command.
  const deleted = [own, other].flatMap(listDeleted);
  const isLeft = (one: SurveyedBundle | null): boolean =>
    request.cause !== "command" && one?.isLineage === true && deleted.includes(one.lineage);
  const theirs = new Map((other ? withLineages(other, own) : []).map((one) => [one.id, one]));
  const moves = (other ? withLineages(own, other) : own.bundles).map((here): Move => {
    const there = theirs.get(here.id) ?? null;
    if (isLeft(here) || isLeft(there)) return { here, there: null, kind: "leave" };
    if (request.only?.includes(here.id) === false)
      return {
        here,
        there,
        ...(other && !there
          ? { kind: "leave" }
          : decideBundle(here, there, { ...facts, cause: "background" })),
      };
    if (other === null || there !== null)
      return { here, there, ...decideBundle(here, there, facts) };
    const reason = "the other host does not use it; deploy the configuration first";
    const isTold = request.cause === "command" && (!here.isLineage || here.isPublished);
    return { here, there, ...(isTold ? { kind: "warn", reason } : { kind: "leave" }) };
  });
  const number = Math.max(0, ...known.map((one) => one.number)) + 1;
  const made = moves.flatMap((move) => {
    const chosen = move.here.certificate?.fingerprint;
    return move.kind === "send" && move.over && chosen ? [{ chosen, over: move.over, number }] : [];
  });
  const names = moves.flatMap(
    ({ here, there }) => (here.isLineage && there && (here.lineage || there.lineage)) || [],
  );
  const settings = planSettings(names, own, other);
  // An edit of a hook waits for the operator, or for the next renewal.
  const copiesSettings =
    request.cause !== "background" ||
    moves.some(({ kind }) => kind === "send" || kind === "fetch") ||
    names.some((name) => !own.adopted.includes(name) || !other?.adopted.includes(name)) ||
    [...settings.sent, ...settings.fetched].includes(HOOK_FILE);
  return {
    moves,
    choices: joinChoices([...known, ...made], nowMs),
    adopted: names,
    settings,
    copiesSettings,
    deletions: { here: planDeletions(own, other, names), there: planDeletions(other, own, names) },
  };
}

function listDeleted(host: CertificateSurvey | null): readonly string[] {
  return Object.entries(host?.lineages ?? {}).flatMap(([name, one]) => (one.isDeleted ? name : []));
}

/** A deletion waits for a peer that is away. An adopted lineage is restored. */
function planDeletions(
  host: CertificateSurvey | null,
  peer: CertificateSurvey | null,
  adopted: readonly string[],
) {
  if (host === null || peer === null) return {};
  const fates = Object.entries(decideDeletions(host.lineages, peer.lineages));
  return Object.fromEntries(fates.filter(([name]) => !adopted.includes(name)));
}

/** A host that has only the file that a hook has built gets the lineage too. */
function withLineages(
  host: CertificateSurvey,
  source: CertificateSurvey,
): readonly SurveyedBundle[] {
  const ids = new Set(host.bundles.map(({ id }) => id));
  const used = new Set(source.bundles.flatMap(({ id, lineage }) => (ids.has(id) && lineage) || []));
  const absent = { certificate: null, before: null, digest: "", fileCount: 0, isPublished: false };
  const missing = source.bundles.filter(
    (one) => one.isLineage && used.has(one.lineage) && !ids.has(one.id),
  );
  return [
    ...host.bundles,
    ...missing.map(({ trial: _, ...one }) => ({ ...one, ...absent, problem: "it is missing" })),
  ];
}

function planSettings(
  adopted: readonly string[],
  own: CertificateSurvey,
  other: CertificateSurvey | null,
) {
  if (other === null || adopted.length === 0) return { sent: [], fetched: [] };
  const lone = [...own.bundles, ...other.bundles].filter(
    ({ lineage }) => !adopted.includes(lineage),
  );
  const left = new Set(lone.map(({ lineage }) => renewalFileOf(lineage)));
  const { sent, fetched } = decideSettings(own.settings, other.settings);
  return {
    sent: sent.filter((one) => !left.has(one)),
    fetched: fetched.filter((one) => !left.has(one)),
  };
}

/** Each choice once. It has no effect after the withdrawn certificate has expired. */
function joinChoices(
  all: readonly CertificateChoice[],
  nowMs: number,
): readonly CertificateChoice[] {
  const open = all.filter(({ over }) => over.validToMs > nowMs);
  return [
    ...new Map(
      open.map((one) => [`${one.chosen} ${one.over.fingerprint} ${one.number}`, one]),
    ).values(),
  ];
}
