/** Sends the probes that the core's trials need, to the servers and to their backends. */

import { isIP } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import {
  CONVICTING,
  type DeployStop,
  joinPages,
  judgeTrials,
  listPages,
  type PageAnswer,
  type PageRequest,
  type ProbedPage,
  sparePages,
  type Trial,
  type Unseen,
} from "../../agent/core/deployment/index.ts";
import { ask, type Host, type Plan, type Survey } from "./deploy-host.ts";
import type { PageEvidence } from "./ejecting-pages.ts";
import { LoginPages } from "./login-pages.ts";
import { RefusingBackends } from "./refusing-backends.ts";

/** Most probes of a page, so that each backend of a group gets its turn. */
const TIMES_MAX = 8;
/** Probes of a page in one round of its trial. */
const ROUND = 4;
/** After a reload a server trusts backends that are down, until its checks have found them. */
const RECHECK_MS = 2000;
const TRIALS_MAX_MS = 120_000;
/** With more pages, the former answers are not sampled in advance. */
const SAMPLED_MAX = 32;
const BACKENDS_MAX = 500;
/** Longest wait for the first results of a server's own checks. */
const CHECKS_MAX_MS = 8000;
const CHECKS_POLL_MS = 200;
const TOO_MANY_REQUESTS = 429;

/** By the host that runs a command, and by the node that sends its requests. */
const refusing = new WeakMap<Host, Map<string, RefusingBackends>>();

/** A configuration, as one host has read it. */
export type Reading = Pick<Survey, "served" | "needs" | "identity">;

/** How the pages of a change are probed. */
export type Probing = ReturnType<typeof planProbes>;

/** The pages of the former configurations and of the new one, and the pace that all allow. */
export function planProbes(
  olds: readonly Reading[],
  next: Reading,
  requests: readonly PageRequest[],
  untouched: readonly string[] = [],
) {
  const needs = [...olds, next].flatMap((one) => one.needs ?? []);
  const named = listPages(next.served.listeners, requests);
  // A listener on a host's own address stays on that host, so the other one has not lost it.
  const former = olds.flatMap(({ served, identity }) =>
    listPages(served.listeners, requests).filter(({ host }) => !identity.includes(host)),
  );
  const closed = needs.flatMap(({ closedPaths }) => closedPaths);
  // The service watch and the monitors come from the same address, and need their share.
  const gapMs = Math.ceil(Math.max(0, ...needs.map((one) => one.gapMs)) * 1.5);
  const sizes = next.served.groups.map(({ members }) => members.length);
  const times = gapMs > 0 ? 1 : Math.min(TIMES_MAX, Math.max(1, ...sizes));
  const skipped = new Set(untouched);
  // Each listener keeps its start page, which shows that the reload has worked.
  const firsts = new Set(next.served.listeners.map(({ pages }) => pages[0]?.site));
  const isDue = ({ site, path }: ProbedPage): boolean =>
    site === "" ||
    !skipped.has(site) ||
    (path === "/" && firsts.has(site)) ||
    requests.some((one) => one.path === path);
  // The server's own login refuses a request before it reaches the backend of the other pages.
  const logins = new Set(closed.flatMap(({ path, why }) => (why === "login" ? path : [])));
  const withoutGroup = ({ group: _, ...page }: ProbedPage): ProbedPage => page;
  const pages = joinPages(former.filter(isDue), named.filter(isDue)).map((page) =>
    logins.has(page.path) ? withoutGroup(page) : page,
  );
  return { ...sparePages(pages, closed, requests), named, gapMs, times };
}

/** One answer of a host for each entry; null where it has none, or the backend has refused. */
export function requestPages(
  host: Host,
  node: string,
  pages: readonly ProbedPage[],
  how: { readonly gapMs: number; readonly masked?: readonly string[] },
): Promise<readonly PageAnswer[]> {
  return findRefusing(host, node).request(pages, (some) =>
    ask(host, node, { kind: "pages", pages: some, ...how }),
  );
}

function findRefusing(host: Host, node: string): RefusingBackends {
  const byNode = refusing.get(host) ?? new Map<string, RefusingBackends>();
  const [other] = byNode.values();
  const known =
    byNode.get(node) ??
    new RefusingBackends(other, other === undefined ? new LoginPages(host.runFolder) : undefined);
  refusing.set(host, byNode.set(node, known));
  return known;
}

/** The answers of one host to each page; none where it cannot be probed there. */
export async function probe(
  host: Host,
  node: string | null,
  { pages, times, gapMs }: Pick<Probing, "times" | "gapMs"> & { pages: readonly ProbedPage[] },
): Promise<readonly Trial["after"][]> {
  const all = pages.flatMap((page) => Array.from({ length: times }, () => page));
  const answers = node === null ? [] : await requestPages(host, node, all, { gapMs });
  return pages.map((_page, at) =>
    answers.slice(at * times, (at + 1) * times).filter((one) => one !== null),
  );
}

/**
 * The answers with the former files. Where no host will have these files during the trial, more are
 * taken now: without a second server, and for a listener that only one host has.
 */
export async function probeFormer(
  host: Host,
  node: string | null,
  probing: Probing & { readonly hasTwin: boolean },
): Promise<readonly Trial[]> {
  const { pages, gapMs, hasTwin } = probing;
  const lone = pages.filter(
    (one) => !hasTwin || !/^(?:\*|0\.0\.0\.0|::1?|127\..*)$/.test(one.host),
  );
  const sampled = gapMs === 0 && lone.length <= SAMPLED_MAX ? lone : [];
  const once = await probe(host, node, { pages, times: 1, gapMs });
  const more = await probe(host, node, { pages: sampled, times: CONVICTING, gapMs });
  return pages.map((page, at) => {
    const before = [...(once[at] ?? []), ...(more[sampled.indexOf(page)] ?? [])];
    return { page, before, after: [] };
  });
}

/** The hosts of a comparison; null: no server runs there. */
export interface Sides {
  readonly node: string;
  /** The host to probe with the new files, and one whose answers count as the former ones. */
  readonly fresh: string | null;
  readonly twin: string | null;
  /** True: the twin has the new files too, and answers for listeners that only it has. */
  readonly isTwinFresh: boolean;
  readonly findDownBackend: () => Promise<boolean>;
  readonly mayClosePorts?: boolean;
}

/** Probes the new files, and repeats what looks worse until the core has its verdicts. */
export async function runTrials(
  host: Host,
  former: readonly Trial[],
  probing: Probing,
  sides: Sides,
) {
  const { node, fresh, twin } = sides;
  const trials = new Map(former.map((trial) => [trial.page, trial]));
  const add = async (
    side: "before" | "after",
    at: string | null,
    how: Parameters<typeof probe>[2],
  ) => {
    const answers = await probe(host, at, how);
    for (const [index, page] of how.pages.entries()) {
      const old = trials.get(page) ?? { page, before: [], after: [] };
      // A rate limit says nothing about the files, and its refusal is not repeated.
      const own = (answers[index] ?? []).filter(({ status }) => status !== TOO_MANY_REQUESTS);
      trials.set(page, { ...old, [side]: [...old[side], ...own] });
    }
  };
  const pages = [...trials.keys()];
  const isOfTwin = (page: ProbedPage): boolean => trials.get(page)?.isOwnBefore !== true;
  if (fresh !== null) findRefusing(host, fresh).noteNewFiles();
  await add("after", fresh, { ...probing, pages });
  // A listener at an address of the service can be probed only on the host that has it.
  const away = pages.filter((page) => sides.isTwinFresh && trials.get(page)?.after.length === 0);
  await add("after", twin, { ...probing, pages: away });
  const endsAtMs = performance.now() + TRIALS_MAX_MS;
  const countAnswers = () => [...trials.values()].reduce((sum, one) => sum + one.after.length, 0);
  for (let hasDownBackend: boolean | null = null, counted = -1; ; ) {
    // A round gets no answer if its backends have refused the last one.
    const isLast = performance.now() > endsAtMs || counted === countAnswers();
    counted = countAnswers();
    const facts = {
      ...{ node, named: probing.named, hasDownBackend: hasDownBackend === true, isLast },
      mayClosePorts: sides.mayClosePorts === true,
    };
    const verdicts = judgeTrials([...trials.values()], facts);
    if (verdicts.again.length === 0) return { ...verdicts, trials: [...trials.values()] };
    hasDownBackend ??= await sides.findDownBackend();
    if (hasDownBackend) await sleep(RECHECK_MS);
    const tried = verdicts.again.map(({ page }) => page);
    const round = (isAway: boolean) => {
      const some = tried.filter((page) => away.includes(page) === isAway);
      return { ...probing, times: ROUND, pages: some };
    };
    await Promise.all([
      add("after", fresh, round(false)),
      add("before", twin, { ...round(false), pages: round(false).pages.filter(isOfTwin) }),
      add("after", twin, round(true)),
    ]);
  }
}

/** The backends of a configuration by their names. `plain`: the protocol of one without HTTP. */
export function listBackends({ served, needs }: Reading) {
  // A backend may admit only the server's source address, so it is left to the server's checks.
  const http = served.groups.flatMap(({ members, source = "" }) =>
    members.map((one) => ({ ...one, plain: isIP(source) === 0 ? null : ("tcp" as const) })),
  );
  const others = (needs?.plainBackends ?? []).map(
    ({ host, port, isUdp }) => ({ host, port, plain: isUdp ? "udp" : "tcp" }) as const,
  );
  return new Map([...http, ...others].map((one) => [`${one.host}:${one.port}`, one]));
}

/** The backends of `next` that the former configurations have too, or those that they lack. */
export function chooseBackends(olds: readonly Reading[], next: Reading, which: "old" | "new") {
  const known = new Set(olds.flatMap((one) => [...listBackends(one).keys()]));
  const all = [...listBackends(next)].filter(([name]) => known.has(name) === (which === "old"));
  const ofServer = new Set(
    next.served.groups
      .flatMap((one) => (one.hasOwnResolver ? one.members : []))
      .map(({ host }) => host),
  );
  return all
    .slice(0, BACKENDS_MAX)
    .map(([subject, one]) => ({ subject, ...one, isServersName: ofServer.has(one.host) }));
}

type Backends = ReturnType<typeof chooseBackends>;

/** The backends that a host cannot use. Of those without HTTP only the name is looked up. */
export async function findDown(
  host: Host,
  { node }: { readonly node: string },
  backends: Backends,
): Promise<readonly DeployStop[]> {
  const named = backends.filter((one) => isIP(one.host) === 0);
  const names = [...new Set(named.map((one) => one.host))];
  const found = names.length === 0 ? [] : await ask(host, node, { kind: "names", names });
  const unknown = names.filter((_name, at) => !found[at]);
  const members = backends.filter((one) => one.plain === null && !unknown.includes(one.host));
  const outcomes = members.length === 0 ? [] : await ask(host, node, { kind: "members", members });
  return [
    ...unknown
      .filter((name) => !backends.some((one) => one.host === name && one.isServersName))
      .map((subject): DeployStop => ({ code: "noName", node, subject })),
    ...members.flatMap(({ subject }, at): readonly DeployStop[] => {
      const answers = ["", outcomes[at] ?? "ok"] as const;
      return answers[1] === "ok" ? [] : [{ code: "memberDown", node, subject, answers }];
    }),
  ];
}

/** The verdicts of a server that has loaded the files, for the TCP backends that it checks. */
export async function awaitChecks(host: Host, node: string, resource: string, backends: Backends) {
  const names = backends.flatMap(({ subject, plain }) => (plain === "tcp" ? subject : []));
  for (let waitedMs = 0; ; waitedMs += CHECKS_POLL_MS) {
    const checks = names.length === 0 ? {} : await ask(host, node, { kind: "checks", resource });
    const having = (verdict: string) => names.filter((name) => checks[name] === verdict);
    if (having("pending").length === 0 || waitedMs >= CHECKS_MAX_MS) {
      const stop = { code: "memberDown", node, answers: ["", "checkFailed"] } as const;
      return { up: having("up"), down: having("down").map((subject) => ({ ...stop, subject })) };
    }
    await sleep(CHECKS_POLL_MS);
  }
}

/** The backends that `findDown` does not connect to. */
export function listUntried(backends: Backends): readonly Unseen[] {
  return backends.flatMap(({ subject, plain }) =>
    plain === null ? [] : [{ subject, why: plain }],
  );
}

/** What the plan knows about the pages of these configurations. */
export function gatherEvidence(
  { hosts, wishes, first }: Plan,
  readings: readonly Reading[],
): PageEvidence {
  const used = hosts.find(({ node }) => node !== first)?.used ?? [];
  return { configs: readings.map(({ served }) => served), requests: wishes, used };
}
