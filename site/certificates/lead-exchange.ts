/**
 * Leads an exchange of certificates: survey both hosts, copy each winner, then settle and reload.
 * Every step can be repeated, and both hosts reach the same decisions, so there is nothing to undo.
 */
import type { CertificateReport } from "../../agent/core/deployment/index.ts";
import { isNew } from "../plan/certificate-exchange.ts";
import type { Digests, Settling, Steps } from "./certificate-steps.ts";
import { type Exchange, type ExchangePlan, type Move, planExchange } from "./plan-exchange.ts";
import type { Asked } from "./survey-certificates.ts";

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
}

/** Throws if a step fails. After a refusal nothing has changed. */
export async function leadExchange(
  parties: Parties,
  request: Exchange,
): Promise<CertificateReport> {
  const { node, peer, run } = parties;
  const other = parties.hasPeer ? await run(peer, "survey", {}) : null;
  const own = await run(node, "survey", { paths: other?.paths ?? {} });
  const plan = planExchange(request, own, other);
  const report = describePlan(parties, plan);
  if (report.refusals.length > 0) return { ...report, lines: [] };
  if (request.shows === "plan") return report;
  const { paths } = own;
  const copy = async (kind: "send" | "fetch", all: readonly string[]): Promise<void> => {
    const moves = plan.moves.filter((one) => one.kind === kind);
    const settings = plan.copiesSettings ? all : [];
    if (other === null || moves.length + settings.length === 0) return;
    const here = { node, digests: digestsOf(moves.map((one) => one.here)) };
    const there = { node: peer, digests: digestsOf(moves.flatMap((one) => one.there ?? [])) };
    const [from, to] = kind === "send" ? [here, there] : [there, here];
    const parcel = await run(from.node, "pack", { digests: from.digests, settings, paths });
    await run(to.node, "install", { digests: to.digests, parcel, lineages: plan.adopted, paths });
  };
  await copy("send", plan.settings.sent);
  await copy("fetch", plan.settings.fetched);
  const outcome = describeOutcome(parties, request, plan);
  const settle = (at: string, bundles: typeof own.bundles, gets: Move["kind"]) => {
    const got = plan.moves.filter(({ kind }) => kind === gets);
    const digests = digestsOf([
      ...bundles,
      ...got.flatMap((one) => (at === peer ? one.here : (one.there ?? []))),
    ]);
    return run(at, "settle", {
      ...outcome,
      digests,
      paths,
      troubles: listTroubles(plan, at === node),
    });
  };
  const ends = [
    ...(other === null ? [] : [await settle(peer, other.bundles, "send")]),
    await settle(node, own.bundles, "fetch"),
  ];
  const all = (part: "lines" | "warnings" | "failures") =>
    [report, ...ends].flatMap((one) => one[part]);
  return { ...report, lines: all("lines"), warnings: all("warnings"), failures: all("failures") };
}

function digestsOf(bundles: readonly Move["here"][]): Digests {
  return Object.fromEntries(bundles.map(({ id, digest }) => [id, digest]));
}

function describeOutcome(
  { hasPeer }: Parties,
  { cause }: Exchange,
  plan: ExchangePlan,
): Omit<Settling, "digests" | "troubles"> {
  const { moves, choices, adopted, settings, copiesSettings } = plan;
  const deployed = moves.filter(
    ({ kind, here }) =>
      kind === "fetch" || (["same", "send"].includes(kind) && here.problem === ""),
  );
  const loaded = deployed.filter(
    ({ kind, here }) => cause === "command" || kind !== "same" || (here.isPublished && isNew(here)),
  );
  const hasSameSettings = copiesSettings || settings.sent.length + settings.fetched.length === 0;
  return {
    deployed: deployed.map(({ here }) => here.id),
    loaded: loaded.map(({ here }) => here.id),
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

function describePlan(
  { node, peer }: Parties,
  { moves, settings }: ExchangePlan,
): CertificateReport {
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
  const files = [
    ...settings.sent.map((path) => `${path}, from ${node} to ${peer}`),
    ...settings.fetched.map((path) => `${path}, from ${peer} to ${node}`),
  ];
  return {
    ...NO_REPORT,
    lines: [...lines, ...files],
    warnings: reasons("warn"),
    refusals: reasons("refuse"),
  };
}
