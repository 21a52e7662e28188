/** Finds out all that can be known of a change on both hosts before a file is replaced. */

import {
  byPath,
  type DeployStop,
  type FileEntry,
  findOwnLine,
  findUnmet,
  judgeTrials,
  listChanges,
  listUnseen,
  type Unseen,
} from "../../agent/core/deployment/index.ts";
import { isLiteralWord, renderRsync } from "../../base/index.ts";
import { findPackages } from "../../linux/find-packages.ts";
import { readText } from "../files/read-changes.ts";
import { findWays, realOf } from "../files/real-paths.ts";
import { Stopped } from "../files/stopped.ts";
import { ask, type Host, type Plan, type PlannedHost } from "./deploy-host.ts";
import { findNewlyDoubled } from "./doubled-names.ts";
import { listWithheld, mayRequest } from "./ejecting-pages.ts";
import type { BegunTest } from "./from-folder.ts";
import {
  chooseBackends,
  findDown,
  gatherEvidence,
  listUntried,
  planProbes,
  probe,
} from "./probes.ts";
import { refuseUnstaged } from "./staged-survey.ts";

/** What the files say against the plan. `former`: the undefined names of the revision in force. */
export function listObjections(
  host: Host,
  { hosts, revision }: Plan,
  given: {
    readonly former: readonly string[];
    readonly isFirstCopy: boolean;
    readonly isUnchecked: boolean;
    readonly read: (digest: string) => readonly FileEntry[];
  },
): readonly DeployStop[] {
  const [here, there] = hosts;
  const next = given.read(revision.files);
  const ownLines = hosts.flatMap((one) => {
    const old = given.read(one.files);
    const [from, to] = [byPath(old), byPath(next)];
    const texts = listChanges(old, next).map(({ path }) => {
      return {
        path,
        old: readText(host.store, from.get(path)),
        next: readText(host.store, to.get(path)),
      };
    });
    const [own, other] = [one, one === here ? there : here].map((each) => each.identity);
    return findOwnLine(texts, { node: one.node, own: own ?? [], other: other ?? [] }) ?? [];
  });
  if (revision.restores !== 0) return ownLines;
  // Where both hosts were edited, the follower's files are no longer those that have served.
  const served = listChanges(given.read(there.files), next).length > 0 ? there.needs : null;
  const unmet = findUnmet({
    leader: here.node,
    follower: there.node,
    undefinedNames: here.needs?.undefinedNames ?? [],
    wanted: here.wanted,
    isFirstCopy: given.isFirstCopy,
    isUnchecked: given.isUnchecked,
    absent: there.absent,
    former: [
      ...given.former,
      ...(served?.undefinedNames ?? []),
      ...(there.needs?.files ?? []).map(({ path }) => path),
    ],
  });
  // All is new to the follower of a first copy, so the leader tells what has served.
  const changes = listChanges(given.read((given.isFirstCopy ? here : there).files), next);
  const doubled = findNewlyDoubled({
    node: here.node,
    found: here.needs?.doubledNames ?? [],
    former: given.former,
    served: given.isFirstCopy ? undefined : served?.doubledNames,
    changed: [...changes.map(({ path }) => path), ...here.unread.paths],
  });
  return [...ownLines, ...doubled, ...nameWays(here, unmet)];
}

/** Adds the way to bring a file over: its package, the new value of `deploy_include`, or rsync. */
export function nameWays(here: Pick<PlannedHost, "included">, stops: readonly DeployStop[]) {
  const isLacking = ({ code }: DeployStop) => /^(?:lacks(?:File|Module)|leftOut)$/.test(code);
  const paths = stops.filter(isLacking).map(({ subject }) => subject);
  if (paths.length === 0) return stops;
  const found = findPackages([...paths, ...paths.map(realOf)]);
  const packages = Object.fromEntries(
    paths.map((path) => [path, found[path] ?? found[realOf(path)]]),
  );
  const loose = stops.filter((one) => isLacking(one) && one.code !== "lacksModule");
  const added = loose
    .map(({ subject }) => subject)
    .filter((path) => packages[path] === undefined && isLiteralWord(path));
  const include = [...new Set([...here.included, ...added])].join(" ");
  return stops.map((stop): DeployStop => {
    const owner = packages[stop.subject];
    if (!isLacking(stop) || (owner === undefined && stop.code === "lacksModule")) return stop;
    if (owner !== undefined && stop.code !== "leftOut")
      return { ...stop, code: "lacksModule", detail: owner };
    if (isLiteralWord(stop.subject)) return { ...stop, detail: include };
    // Such a file may have changed on the other host, whose folders are not known here.
    if (stop.code === "leftOut") return stop;
    return { ...stop, copy: renderRsync({ ...findWays([stop.subject]), to: stop.node }) };
  });
}

/**
 * Runs the server's test on each host that gets other files, tries the new backends from both, and
 * finds the pages that no comparison will see.
 */
export async function tryAhead(host: Host, plan: Plan, begun: readonly BegunTest[] = []) {
  const { revision, resource, gone, content, wish } = plan;
  const [here, there] = plan.hosts;
  const hosts = wish.isAlone ? [here] : plan.hosts;
  // The files of a folder reach no live folder untested.
  const isStrict = wish.from !== undefined;
  const isNew = revision.restores === 0 && revision.files !== plan.inForce;
  const added = isNew ? chooseBackends([there], here, "new") : [];
  const tested: string[] = [];
  const test = async ({ node, files: from, problem, isUntested, pid }: PlannedHost) => {
    // The leader has tested these files, and the first step repeats that on a host without clients.
    const isRepeated = isUntested && isNew && node === plan.first && plan.wish.isAgreed;
    if (isRepeated && !isStrict) return [];
    const staged = {
      kind: "stage",
      resource,
      from,
      to: revision.files,
      gone,
      layout: content.layout,
    } as const;
    const early = begun.find(
      (one) => one.node === node && one.from === from && one.to === staged.to,
    );
    const found =
      from === staged.to ? problem : ((await early?.problem) ?? (await ask(host, node, staged)));
    if (found === null && isStrict) return [refuseUnstaged(node)];
    // The test may miss content that is yet to come. It is repeated with all files in place.
    if (!isStrict && content.nodes.includes(node)) return [];
    const hasRun = from !== staged.to || !isUntested;
    if (found === "" && hasRun && pid !== 0 && wish.isAgreed) tested.push(node);
    return found ? [new Stopped("testFailed", found, { node })] : [];
  };
  // The steps repeat the probes and the test, and a first copy changes no host that has clients.
  const isBrief = plan.sparesLeader === true && wish.isAgreed === true && !isStrict;
  const [unseen, down, failed] = await Promise.all([
    isBrief ? [] : findUnseen(host, plan),
    Promise.all(hosts.map((one) => findDown(host, one, added))),
    isBrief ? [] : Promise.all(hosts.map(test)),
  ]);
  // A backend is not new to a server that runs these files: what it lacks too is no objection.
  const known = new Set(plan.sparesLeader ? down[0]?.map(({ subject }) => subject) : []);
  return {
    unseen: [...unseen, ...listUntried(added)],
    down: down.flat().filter(({ subject }) => !known.has(subject)),
    failed: failed.flat()[0],
    tested,
  };
}

async function findUnseen(host: Host, plan: Plan): Promise<readonly Unseen[]> {
  const { hosts, wishes, first } = plan;
  const [here, there] = hosts;
  const { pages: all, spared, named, gapMs } = planProbes([there], here, wishes, plan.untouched);
  const evidence = gatherEvidence(plan, hosts);
  const pages = all.filter((page) => mayRequest(evidence, page, "none"));
  const hasStandby = hosts.every(({ pid }) => pid !== 0);
  const withheld = hasStandby ? [] : listWithheld(all, pages);
  const serving = hosts.find(({ node, pid }) => node !== first && pid !== 0)?.node ?? null;
  // These requests only inform the operator's decision. The steps make them again, and report.
  const asked = plan.wish.isAgreed ? null : serving;
  const answers = await probe(host, asked, { pages, times: 1, gapMs });
  const trials = pages.map((page, at) => ({
    page,
    before: answers[at] ?? [],
    after: answers[at] ?? [],
  }));
  const facts = { node: first, named, hasDownBackend: false, isLast: true };
  const refused = judgeTrials(trials, facts).unseen.filter(({ why }) => why === "login");
  const logins = (here.needs?.closedPaths ?? []).filter(({ why }) => why === "login");
  // A path that answers so far may be behind a login with the new files.
  const former = new Set(there.needs?.closedPaths.map(({ path }) => path));
  const guarded = named.flatMap((page) =>
    logins
      .filter(({ path }) => path === page.path && !former.has(path))
      .map(({ why }) => ({ page, why })),
  );
  return listUnseen([...refused, ...guarded, ...spared, ...withheld]);
}
