/**
 * Leads an exchange of certificates: surveys both hosts, and then gives one host after the other
 * its winners to load. Every step can be repeated, and both hosts reach the same decisions.
 */

import type { CertificateReport } from "../../agent/core/deployment/index.ts";
import { toStop } from "../files/stopped.ts";
import { isNew } from "../plan/certificate-exchange.ts";
import type { Digests } from "./bundles.ts";
import type { Steps } from "./certificate-steps.ts";
import type { Loaded } from "./load-certificates.ts";
import type { Asked } from "./local-certificates.ts";
import { type Exchange, type ExchangePlan, type Move, planExchange } from "./plan-exchange.ts";
import type { Settling } from "./settle-exchange.ts";
import type { CertificateSurvey } from "./survey-certificates.ts";

export const NO_REPORT: CertificateReport = {
  kind: "certificates",
  lines: [],
  warnings: [],
  refusals: [],
  failures: [],
};

/** The two hosts, and the way to run a step on either. */
export interface Parties {
  readonly node: string;
  readonly peer: string;
  readonly hasPeer: boolean;
  readonly run: <Step extends keyof Steps>(
    node: string,
    step: Step,
    input: Steps[Step][0] & Pick<Asked, "paths">,
  ) => Promise<Steps[Step][1]>;
  /** Adds the event `certificatesDeployed` to the timeline. */
  readonly log: (fields: Readonly<Record<string, string | number>>) => void;
}

type Paths = CertificateSurvey["paths"];

/** Throws if a step fails. After a refusal nothing has changed. */
export async function leadExchange(
  parties: Parties,
  request: Exchange,
): Promise<CertificateReport> {
  const { node, peer, run } = parties;
  const other = parties.hasPeer ? await run(peer, "survey", {}) : null;
  const theirs = other && { theirs: digestsOf(other.bundles) };
  const own = await run(node, "survey", { paths: other?.paths ?? {}, ...theirs });
  const plan = planExchange(request, own, other);
  const report = describePlan(parties, plan);
  if (report.refusals.length > 0) return { ...report, lines: [] };
  if (request.shows === "plan") return report;
  const { paths } = own;
  const sides = listSides(parties, plan, own, other);
  await rememberFormer(parties, plan, paths);
  // Settling may change a lineage, so all is packed before.
  const parcels = [];
  for (const side of sides) parcels.push(await packFor(parties, side, plan, paths));
  const outcome = describeOutcome(parties, request, plan);
  const ends: Loaded[] = [];
  for (const [at, { node: to, had, got, bundles, isLeader }] of sides.entries()) {
    const parcel = parcels[at];
    try {
      const input = { digests: digestsOf(had), lineages: plan.adopted, paths };
      if (parcel) await run(to, "install", { ...input, parcel });
    } catch (error) {
      const { code, subject } = toStop(error, to);
      // Only an operator can try other files. A renewal still reaches the server that takes it.
      const isAsked = request.cause === "command" && !got.some((one) => one.isAutomatic);
      if (code !== "testFailed" || at > 0 || !isAsked) throw error;
      const refusal = `${got.map(({ id }) => id).join(", ")}: the server on ${to} refuses it`;
      return { ...NO_REPORT, refusals: [`${refusal}: ${subject}`] };
    }
    const end = await run(to, "settle", {
      ...outcome,
      digests: digestsOf([...bundles, ...got]),
      paths,
      troubles: listTroubles(plan, isLeader),
      deletions: isLeader ? plan.deletions.here : plan.deletions.there,
      doubts: isLeader && !request.isForced ? listDoubts(plan) : {},
    });
    ends.push(end);
    if (end.isDown) break;
  }
  const isCut = ends.some(({ isDown }) => isDown);
  const news = describeNews(request, plan.moves, outcome.changed);
  const hasFailed = String(ends.some(({ failures }) => failures.length > 0));
  if (news !== null) parties.log({ ...news, hasFailed });
  const all = (part: "lines" | "warnings" | "failures") =>
    [...(isCut && part === "lines" ? [] : [report]), ...ends].flatMap((one) => one[part]);
  return { ...report, lines: all("lines"), warnings: all("warnings"), failures: all("failures") };
}

/** A certificate is news once: not for a host that gets it later, or in a copy of its file. */
function describeNews(request: Exchange, moves: readonly Move[], changed: readonly string[]) {
  const sources = moves.flatMap(({ kind, here, there }) =>
    changed.includes(here.id) ? ((kind === "fetch" ? there : here) ?? []) : [],
  );
  const news = sources.flatMap((one) => (isNew(one) && one.certificate ? one.certificate : []));
  const [first] = news;
  if (first === undefined || request.cause === "adoption") return null;
  const count = new Set(news.map(({ fingerprint }) => fingerprint)).size;
  return { by: request.by ?? "", count, about: first.about };
}

type Side = ReturnType<typeof listSides>[number];

/** The hosts in the order of loading. Each gets the bundles `got` in the place of `had`. */
function listSides(
  { node, peer }: Parties,
  { moves, settings, copiesSettings }: ExchangePlan,
  own: CertificateSurvey,
  other: CertificateSurvey | null,
) {
  const describe = (isLeader: boolean, { bundles }: CertificateSurvey) => {
    const gets = moves.filter(({ kind }) => kind === (isLeader ? "fetch" : "send"));
    const [here, there] = [gets.map((one) => one.here), gets.flatMap((one) => one.there ?? [])];
    const { sent, fetched } = copiesSettings ? settings : { sent: [], fetched: [] };
    return isLeader
      ? { isLeader, bundles, node, from: peer, had: here, got: there, settings: fetched }
      : { isLeader, bundles, node: peer, from: node, had: there, got: here, settings: sent };
  };
  const sides = [describe(true, own), ...(other ? [describe(false, other)] : [])];
  return own.first === node ? sides : sides.toReversed();
}

/** Copies certbot's settings at once, because no server reads them. Null: it gets no bundle. */
async function packFor({ run }: Parties, side: Side, plan: ExchangePlan, paths: Paths) {
  const { node, from, got, settings } = side;
  if (settings.length > 0) {
    const parcel = await run(from, "pack", { digests: {}, settings, paths });
    await run(node, "install", { digests: {}, parcel, lineages: plan.adopted, paths });
  }
  if (got.length === 0) return null;
  return run(from, "pack", { digests: digestsOf(got), settings: [], paths });
}

/** The operator has overwritten the former files here, and only exchanges keep copies. */
async function rememberFormer({ node, peer, run }: Parties, { moves }: ExchangePlan, paths: Paths) {
  const former = moves.flatMap(({ kind, here, there }) =>
    kind === "send" && here.before === null && there?.problem === "" ? there : [],
  );
  if (former.length === 0) return;
  const parcel = await run(peer, "pack", { digests: digestsOf(former), settings: [], paths });
  await run(node, "remember", { parcel, paths });
}

function listDoubts({ moves }: ExchangePlan): Readonly<Record<string, string>> {
  // A file that a hook has built repeats the doubt about its lineage.
  const doubted = moves.flatMap((one) => ("doubt" in one && one.doubt ? { ...one } : []));
  const single = new Map(doubted.map((one) => [one.here.certificate?.fingerprint, one]));
  return Object.fromEntries(
    [...single.values()].map(({ here: { id }, doubt }) => [id, `${id}: ${doubt}`]),
  );
}

function digestsOf(bundles: readonly Move["here"][]): Digests {
  return Object.fromEntries(bundles.map(({ id, digest }) => [id, digest]));
}

function describeOutcome(
  { hasPeer }: Parties,
  { cause }: Exchange,
  plan: ExchangePlan,
): Omit<Settling, "digests" | "troubles" | "deletions" | "doubts"> {
  const { moves, choices, adopted, settings, copiesSettings } = plan;
  const deployed = moves.filter(
    ({ kind, here }) =>
      kind === "fetch" || (["same", "send"].includes(kind) && here.problem === ""),
  );
  // One host may have settled before the exchange was interrupted.
  const sidesOf = ({ here, there }: Move) => (there === null ? [here] : [here, there]);
  const loaded = deployed.filter(
    (one) =>
      cause === "command" ||
      one.kind !== "same" ||
      sidesOf(one).some((side) => side.isPublished && isNew(side)),
  );
  const changed = loaded.filter((one) => one.kind !== "same" || sidesOf(one).some(isNew));
  const hasSameSettings = copiesSettings || settings.sent.length + settings.fetched.length === 0;
  return {
    deployed: deployed.map(({ here }) => here.id),
    loaded: loaded.map(({ here }) => here.id),
    changed: changed.map(({ here }) => here.id),
    isCommand: cause === "command",
    choices,
    shared: hasPeer ? { adopted, hasSameSettings } : null,
    isInHook: cause === "renewal",
  };
}

/** The host whose settings would win reports them, so that the advice starts from there. */
function listTroubles({ settings, copiesSettings }: ExchangePlan, isLeader: boolean) {
  const [path, ...others] = isLeader ? settings.sent : settings.fetched;
  if (copiesSettings || path === undefined) return [];
  const more = others.length > 0 ? ` and ${others.length} more` : "";
  const text = `certbot's settings differ on the other host: ${path}${more}`;
  return [{ text, fix: "lbctl certificate deploy" }];
}

function describePlan({ node, peer }: Parties, plan: ExchangePlan): CertificateReport {
  const { moves, settings } = plan;
  const reasons = (kind: "refuse" | "warn") =>
    moves.flatMap((one) => {
      if (one.kind !== kind) return [];
      return one.reason === one.here.problem ? one.reason : `${one.here.id}: ${one.reason}`;
    });
  const lines = moves.flatMap(({ kind, here, there }) => {
    if (kind !== "fetch" && (kind !== "send" || (there === null && !isNew(here)))) return [];
    const [next, former] =
      kind === "send"
        ? [here.certificate, there ? there.certificate : here.before]
        : [there?.certificate, here.certificate];
    const way = kind === "send" ? `${node} to ${peer}` : `${peer} to ${node}`;
    const old = former && former.fingerprint !== next?.fingerprint ? [`  -${former.about}`] : [];
    return [`${here.id}, from ${way}:`, ...old, `  +${next?.about}`];
  });
  const remarks = moves.flatMap((one) => ("remark" in one ? `${one.here.id}: ${one.remark}` : []));
  const files = [
    ...settings.sent.map((path) => `${path}, from ${node} to ${peer}`),
    ...settings.fetched.map((path) => `${path}, from ${peer} to ${node}`),
  ];
  return {
    ...NO_REPORT,
    lines: [...lines, ...files],
    warnings: [...reasons("warn"), ...remarks, ...Object.values(listDoubts(plan))],
    refusals: reasons("refuse"),
  };
}
