/**
 * The plan of a deployment or a rollback: from the surveys of both hosts, the common state and the
 * request to the files of the new revision, the changes of the content, and what stands in the way.
 */
import {
  byPath,
  type DeployRequest,
  type FileChange,
  type FileEntry,
  listChanges,
  listEdits,
  type Revision,
  type StayingFiles,
} from "../../agent/core/deployment/index.ts";
import { compareText, isWithin } from "../../base/index.ts";
import { isByProduct } from "./by-products.ts";
import { chooseUnmet } from "./choose-unmet.ts";
import type { ContentChange } from "./content-changes.ts";
import { listUndoneEdits, type PathHistory } from "./folder-edits.ts";
import {
  type Bases,
  differInComments,
  keepLaterEdits,
  listLostEdits,
  listTouched,
  whoEdited,
} from "./other-edits.ts";
import { type ContentSurvey, NO_CONTENT, planContent } from "./plan-content.ts";
import { listPatch } from "./record-outcome.ts";
import { openNameRemover } from "./same-meaning.ts";
import { chooseReach, chooseWidestReach, type Reach } from "./take-back.ts";
import { isSameButForTime, isSameEntry } from "./three-way.ts";

type Files = ReadonlyMap<string, FileEntry>;

/** The configuration of one host. */
export interface SurveyedHost {
  readonly node: string;
  readonly files: readonly FileEntry[];
  /** True: it has the revision in force, so that all other differences are edits. */
  readonly isCurrent: boolean;
  /** Its server refuses these files, or a deployment has found its edit bad. */
  readonly isBroken: boolean;
  readonly isRefused: boolean;
  /** Its server may not have read them yet. */
  readonly isUnread: boolean;
  /** Its names and addresses. */
  readonly identity: readonly string[];
  /**
   * The files against which its edits count, if the hosts have different revisions. The common
   * state then fits only one of them.
   */
  readonly base?: readonly FileEntry[];
}

/** The changes of the content by one deployment. */
export interface PublishedPages {
  readonly changes: readonly ContentChange[];
  /** True for a rollback that has brought older files. */
  readonly wentBack?: boolean;
  /** Its pages whose former state is not stored. */
  readonly lost: readonly string[];
}

/** All that is known of both hosts. The command was typed `here`. */
export interface PairSurvey {
  readonly here: SurveyedHost;
  readonly there: SurveyedHost;
  readonly revisions: readonly Revision[];
  readonly current: Revision | undefined;
  /** The revision that a rollback wants. */
  readonly restored: Revision | undefined;
  /** The files of the revision in force. */
  readonly deployed: readonly FileEntry[];
  /** This host's files or those of the restored revision, with the certificates that stay. */
  readonly wanted: readonly FileEntry[];
  /** True: a folder has changed `wanted`, so this host gets new files too. */
  readonly isHandedIn?: boolean;
  /** For the paths that a folder changes on either host. */
  readonly histories?: ReadonlyMap<string, PathHistory>;
  /** Paths that were handed in, and that the stored list of the revision in force lacks. */
  readonly untracked?: readonly string[];
  /** The paths that the choice of certificates has settled. */
  readonly renewed: ReadonlySet<string>;
  /** See `Shared`. */
  readonly removed?: ReadonlySet<string>;
  /** Single files that the revision is to remove. */
  readonly gone: readonly string[];
  /** False for a path that stays as each host has it: excluded, written to, or of a package. */
  readonly isDeployed: (path: string) => boolean;
  /** The files that the server reads as text. */
  readonly texts: ReadonlySet<string>;
  /** The text of a file; "" if it is not at hand. */
  readonly readText: Bases["readText"];
  /** Absent if the site has none. */
  readonly content?: ContentSurvey;
  /** For a rollback, the deployments since the restored revision, oldest first. */
  readonly published: readonly PublishedPages[];
}

export type SiteRequest = Pick<
  DeployRequest,
  "revision" | "overwrites" | "overwritesContent" | "withContent" | "contentPaths"
> & { readonly protectsEdits: boolean };

export type SitePlan = ReturnType<typeof planSite>;

/** `conflicts` are edits that the request does not allow it to undo. */
export function planSite(surveyed: PairSurvey, common: Files, request: SiteRequest) {
  const own = (files: readonly FileEntry[]) =>
    files.filter(({ path }) => surveyed.isDeployed(path));
  const { removed, readText } = surveyed;
  const known = { revision: byPath(own(surveyed.deployed)), common, removed, readText };
  const survey = withoutCommentConflicts(
    {
      ...surveyed,
      here: { ...surveyed.here, files: own(surveyed.here.files) },
      there: { ...surveyed.there, files: own(surveyed.there.files) },
    },
    known,
  );
  const { here, there, restored } = survey;
  const { files, later } = chooseFiles(survey, known, request);
  const [next, inForce] = [own(files), own(survey.deployed)];
  const staying = byPath(files);
  const gone = survey.gone.filter((path) => !staying.has(path));
  const sinceRevision = listChanges(inForce, next, gone).filter(({ path }) => !later.has(path));
  const content = planPages(surveyed, common, request);
  const onHost = [there, here]
    .map(({ files }) => ({ files, changes: listChanges(files, next, gone) }))
    .find(({ changes }) => changes.length > 0);
  // An edit that both servers run already is no part of a publication.
  const isPublication =
    restored === undefined && content.patch.length > 0 && !here.isUnread && !there.isUnread;
  const areBothEdited =
    onHost === undefined &&
    survey.current !== undefined &&
    sinceRevision.length > 0 &&
    !isPublication;
  const isProtected = request.protectsEdits && request.overwrites !== true;
  const ofOne = onHost?.changes ?? (areBothEdited ? sinceRevision : []);
  const changes = survey.isHandedIn
    ? joinChanges(ofOne, listChanges(here.files, next, gone))
    : ofOne;
  const edited = areBothEdited ? [] : restored ? [here, there] : [there];
  const basesOf = ({ base }: SurveyedHost): Bases =>
    base === undefined ? known : { revision: byPath(own(base)), common: new Map(), readText };
  const undone = listUndone(survey, next, gone);
  const edits = [
    ...edited.map((one) => ({
      node: one.node,
      ...withUntracked(findEdits(one.files, next, basesOf(one)), survey, changes),
    })),
    // The leader's edits have not served, so a rollback does not return to them.
    ...(survey.isHandedIn ? [here] : []).map((one) => ({
      node: one.node,
      ...{ ...findEdits(one.files, next, basesOf(one)), wasOnBoth: false },
    })),
  ];
  return {
    ...{ files, gone, areBothEdited },
    content: withUnmet(content, surveyed, { ...request, hasChanges: changes.length > 0 }),
    /** The changes of the configuration, and the files that they start from. */
    changes,
    base: onHost?.files ?? (areBothEdited ? inForce : next),
    later: [...later].filter((path) => !isByProduct(path)),
    edits: edits.map((one) => {
      const own = undone.flatMap(({ node, ...change }) => (node === one.node ? change : []));
      return { ...one, lost: joinChanges(one.lost, own) };
    }),
    conflicts: isProtected ? [...listConflicts(survey, next, basesOf), ...undone] : [],
  };
}

/** The edits that a folder would undo. A host that lacks the revision in force is only behind. */
function listUndone(
  { here, there, histories = new Map(), readText }: PairSurvey,
  files: readonly FileEntry[],
  gone: readonly string[],
) {
  return [here, there]
    .filter(({ isCurrent }) => isCurrent)
    .flatMap(({ node, files: present }) =>
      listUndoneEdits(present, { files, gone }, histories, readText).map((one) => ({
        node,
        ...one,
      })),
    );
}

function joinChanges(a: readonly FileChange[], b: readonly FileChange[]): FileChange[] {
  const all = new Map([...b, ...a].map((one) => [one.path, one]));
  return [...all.values()].sort((one, other) => compareText(one.path, other.path));
}

/** A file that no revision has is kept in one before it is replaced, for a rollback. */
function withUntracked(
  found: ReturnType<typeof findEdits>,
  { untracked = [] }: PairSurvey,
  changes: readonly FileChange[],
): ReturnType<typeof findEdits> {
  const paths = new Set(untracked);
  const taken = changes.filter(({ path, how }) => how !== "added" && paths.has(path));
  if (taken.length === 0) return found;
  const added = taken.map(({ path }): FileChange => ({ path, how: "added" }));
  return { ...found, edits: joinChanges(found.edits, added), wasOnBoth: true };
}

/** Adds what the command is about, and leaves. `hasChanges`: it changes the configuration. */
function withUnmet(
  { uncopied, ...content }: ReturnType<typeof planPages>,
  survey: PairSurvey,
  request: SiteRequest & { readonly hasChanges: boolean },
) {
  if (survey.content === undefined) return content;
  const { layout, isRecent } = survey.content;
  const isAlone = !request.hasChanges && content.patch.length === 0;
  const overwritesContent = request.overwritesContent === true;
  const published = layout.tops.filter(
    (top) => uncopied.length > 0 && content.patch.some(({ path }) => isWithin(path, top)),
  );
  const left = chooseUnmet(uncopied, { isAlone, overwritesContent, published, isRecent });
  const unread = isAlone || overwritesContent ? content.unread : [];
  return { ...content, unmet: [...new Set([...content.unmet, ...left])], unread };
}

/** Where both hosts have rewritten a file and only comments or times differ, ours counts. */
function withoutCommentConflicts(survey: PairSurvey, known: Bases): PairSurvey {
  const hosts = { here: byPath(survey.here.files), there: byPath(survey.there.files) };
  const files = survey.there.files.map((theirs) => {
    const ours = hosts.here.get(theirs.path);
    const who = whoEdited(theirs.path, hosts, known);
    const isRival = survey.texts.has(theirs.path) && who === "both";
    const isAlike = isRival
      ? differInComments(ours, theirs, known.readText)
      : who === "neither" && isSameButForTime(ours, theirs);
    return ours && isAlike ? ours : theirs;
  });
  return { ...survey, there: { ...survey.there, files } };
}

/** The files of the revision. A rollback changes only what the undone deployments have changed. */
function chooseFiles(survey: PairSurvey, known: Bases, request: SiteRequest) {
  const { here, there, wanted, restored, current } = survey;
  const isStepBack = restored !== undefined && restored.number !== current?.number;
  const touched =
    isStepBack && here.isCurrent && there.isCurrent && request.overwrites !== true
      ? listTouched(survey.revisions, restored, request.revision !== 0)
      : null;
  if (touched === null) return { files: wanted, later: new Set<string>() };
  const paths = [here, there]
    .flatMap(({ files }) => listChanges(files, wanted, survey.gone))
    .map(({ path }) => path)
    .filter((path) => survey.isDeployed(path) && !touched.has(path) && !survey.renewed.has(path));
  const hosts = { here: byPath(here.files), there: byPath(there.files) };
  const files = keepLaterEdits(wanted, paths, hosts, known);
  const [before, after] = [byPath(wanted), byPath(files)];
  const later = paths.filter((path) => !isSameEntry(before.get(path), after.get(path)));
  return { files: later.length === 0 ? wanted : files, later: new Set(later) };
}

/** A deployment protects the other host's edits; a rollback all that came after the revision. */
function listConflicts(
  survey: PairSurvey,
  next: readonly FileEntry[],
  basesOf: (host: SurveyedHost) => Bases,
) {
  const { here, there, restored, current } = survey;
  const states = { here: byPath(here.files), there: byPath(there.files) };
  // Whoever asks for the revision that this host has, or has files that cannot serve, wants to be
  // rid of them.
  const isOther =
    restored !== undefined && (restored.number !== current?.number || !here.isCurrent);
  const isOwnKept = (survey.isHandedIn || isOther) && !here.isBroken && !here.isRefused;
  const hosts = [there, ...(isOwnKept ? [here] : [])].filter((one) => one.isCurrent || one.base);
  const isHarmless = (path: string, known: Bases): boolean => {
    if (restored === undefined) return false;
    const [own, other] = [states.here.get(path), states.there.get(path)];
    const isDated =
      survey.texts.has(path) && differInComments(own, known.revision.get(path), known.readText);
    return isSameEntry(own, other) && isDated;
  };
  return hosts.flatMap((host) => {
    const [{ node, files, isBroken }, known] = [host, basesOf(host)];
    // To a rollback, a change that both hosts have got since the revision is an edit too.
    const { revision, readText } = known;
    const records = restored ? [known, { revision, readText, common: new Map() }] : [known];
    const present = byPath(files);
    return (
      [...new Set(records.flatMap((one) => listLostEdits(files, next, one)))]
        .filter((path) => !survey.renewed.has(path))
        // A file without which a server cannot start was lost, and not removed on purpose.
        .filter((path) => (!isBroken || present.has(path)) && !isHarmless(path, known))
        .map((path) => ({ node, path }))
    );
  });
}

/** A host's edits since the revision in force, and those that the new files replace. */
function findEdits(present: readonly FileEntry[], next: readonly FileEntry[], known: Bases) {
  const edits = listEdits([...known.revision.values()], present);
  const differing = new Set(listChanges(present, next).map(({ path }) => path));
  const entries = byPath(present);
  // If the deployment changes the same file again, only the common state shows that both had it.
  const isCommon = (path: string) =>
    known.common.has(path) && isSameEntry(entries.get(path), known.common.get(path));
  const wasOnBoth = edits.some(({ path }) => !differing.has(path) || isCommon(path));
  return { edits, lost: edits.filter(({ path }) => differing.has(path)), wasOnBoth };
}

/** The plan of the content. `pages`: the files of the undone deployments that a rollback leaves. */
function planPages(survey: PairSurvey, common: Files, request: SiteRequest) {
  const { content, restored, published, here, there } = survey;
  const pages: readonly StayingFiles[] = [];
  if (content === undefined)
    return { plan: NO_CONTENT, unmet: [], uncopied: [], unread: [], rivals: [], patch: [], pages };
  const withoutNames = openNameRemover([...here.identity, ...there.identity]);
  const configured = new Set(
    [...here.files, ...there.files, ...survey.wanted].flatMap(({ path, kind }) =>
      kind === "folder" ? [] : path,
    ),
  );
  const patches = published.map(({ changes }) => changes);
  const updated = new Set(
    published.flatMap((one) => (one.wentBack ? [] : one.changes.map(({ path }) => path))),
  );
  const plan = (reach?: Reach) => {
    const made = planContent(content, {
      ...{ common, configured },
      overwrites: request.overwritesContent
        ? "all"
        : request.protectsEdits
          ? "nothing"
          : "conflicts",
      isOwnPage: (a, b) => {
        const [one = "", other = ""] = [a, b].map(survey.readText);
        return (
          one !== "" && other !== "" && one !== other && withoutNames(one) === withoutNames(other)
        );
      },
      ...(reach && { undone: { patches, updated, reach } }),
    });
    return { ...made, patch: listPatch(made.plan) };
  };
  // A new host fetches the site with a rollback.
  if (restored === undefined || content.list.inForce === 0) return { ...plan(), pages };
  const reach = chooseReach(request, patches, content.layout);
  const made = plan(reach);
  const lost = [...new Set(published.flatMap((one) => one.lost))].filter(
    (path) => !configured.has(path),
  );
  const widest = chooseWidestReach(patches, content.layout);
  const harmless = plan({ ...widest, replaces: () => false });
  const staying = listStaying(made, { harmless, all: plan(widest) });
  const groups = [...staying, { why: "lost", paths: lost } as const].flatMap(({ why, paths }) =>
    paths.length === 0 ? [] : { paths, revision: restored.number, why, isLost: why === "lost" },
  );
  const asked = lost.filter((path) => request.withContent === true || reach.removes(path));
  return { ...made, unmet: [...made.unmet, ...asked], pages: groups };
}

interface Outcome {
  readonly patch: readonly ContentChange[];
  readonly unmet: readonly string[];
}

/** The files that a wider rollback would change. `harmless` spares those written since. */
function listStaying(made: Outcome, { harmless, all }: Record<"harmless" | "all", Outcome>) {
  const pathsOf = ({ patch }: Outcome) => new Set(patch.map(({ path }) => path));
  const [taken, unwritten] = [pathsOf(made), pathsOf(harmless)];
  const left = all.patch.filter(
    ({ path, from, to }) => !taken.has(path) && (from ?? to)?.kind !== "folder",
  );
  const whyOf = ({ path, to }: ContentChange) =>
    !unwritten.has(path) ? "later" : to === null ? "added" : "changed";
  const having = (why: StayingFiles["why"]) =>
    left.flatMap((one) => (whyOf(one) === why ? one.path : []));
  const unread = all.unmet.filter((path) => !made.unmet.includes(path));
  return [
    { why: "changed", paths: [...having("changed"), ...unread] },
    { why: "added", paths: having("added") },
    { why: "later", paths: having("later") },
  ] as const;
}
