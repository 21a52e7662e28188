/** Numbers a new revision, and keeps the edits that it replaces as revisions of their own. */
import {
  type Commit,
  type DeployRequest,
  findStepBack,
  isBeforePairing,
  joinRevisions,
  type Revision,
  type RevisionList,
} from "../../agent/core/deployment/index.ts";
import type { SitePlan } from "./plan-site.ts";

/** Changes that a revision or a plan names. */
export const NAMED_MAX = 200;

interface Numbering
  extends Required<Pick<Revision, "files" | "changes" | "configCount" | "undefinedNames">> {
  readonly current: Revision | undefined;
  readonly restored: Revision | undefined;
  readonly lists: readonly RevisionList[];
  readonly request: Pick<DeployRequest, "by" | "isAlone" | "from">;
  /** The digest of its `BroughtFiles`. */
  readonly brought?: string | undefined;
  readonly folder?: { readonly commit: Commit | null } | null;
  /** True: it only brings the other host a revision that this one has deployed alone. */
  readonly isCatchingUp?: boolean;
  /** The hosts with edits, each with the digest of its files. */
  readonly edited: readonly (SitePlan["edits"][number] & Pick<Revision, "files">)[];
  readonly carried: readonly string[];
  readonly editedAtMs: number | undefined;
  /** The hosts that have never had the site. */
  readonly joining: readonly string[];
  /** The digest of the changes of the content, or "". Absent: the revision has the content. */
  readonly patch: string | undefined;
}

/** The new revision, after one for the files of each host that no revision has. */
export function listRevisions(
  given: Numbering,
  { node, id, atWallMs }: Pick<Revision, "node" | "id" | "atWallMs">,
): { readonly revision: Revision; readonly revisions: readonly Revision[] } {
  const { current, restored, lists, request, files, changes, edited, patch, configCount } = given;
  const { joining } = given;
  const all = joinRevisions(lists);
  const common = { id, atWallMs, replaces: 0, restores: 0 };
  const format = patch === undefined ? {} : { content: "" };
  let number = all.at(-1)?.number ?? 0;
  const known = new Set(all.map((one) => one.files));
  const found = edited.flatMap(({ edits, ...one }): readonly Revision[] => {
    if (edits.length === 0 || known.has(one.files)) return [];
    known.add(one.files);
    const isOfSite = !joining.includes(one.node);
    const changes = isOfSite ? edits.slice(0, NAMED_MAX) : [];
    const made = { state: "found", files: one.files, node: one.node, by: "" } as const;
    return [
      {
        ...common,
        ...format,
        ...made,
        ...{ changes, changeCount: edits.length },
        ...(isOfSite && current && { replaces: current.number }),
        ...(isOfSite && current?.brought && { brought: current.brought }),
        number: ++number,
      },
    ];
  });
  // An edit that was made on both hosts has served before this deployment, and is no part of it.
  const served = restored ? undefined : edited.find(({ wasOnBoth }) => wasOnBoth);
  const ofSite = [...all, ...found].filter((one) => !isBeforePairing(one));
  const before =
    ofSite.findLast((one) => one.files === served?.files) ??
    current ??
    ofSite.findLast(({ state }) => state === "found");
  // The next rollback undoes the change itself, and not its copy.
  const undone = given.isCatchingUp && before === current && findStepBack(all, before?.number ?? 0);
  const revision: Revision = {
    ...common,
    ...{ number: number + 1, state: "stopped", files, node, by: request.by },
    ...{ replaces: undone || (before?.number ?? 0), restores: restored?.number ?? 0 },
    ...{ changes: changes.slice(0, NAMED_MAX), changeCount: changes.length },
    ...(patch !== undefined &&
      (configCount === 0 ? { content: patch } : { content: "", pages: patch })),
    ...(given.brought && { brought: given.brought }),
    ...(request.from !== undefined && { isFromFolder: true }),
    ...(given.editedAtMs !== undefined && { editedAtMs: given.editedAtMs }),
    ...(given.carried.length > 0 && { carried: given.carried.slice(0, NAMED_MAX) }),
    ...(given.folder?.commit && { commit: given.folder.commit }),
    ...(request.isAlone && { isAlone: true }),
    ...(changes.length > NAMED_MAX && { configCount }),
    ...(given.undefinedNames.length === 0 ? {} : { undefinedNames: given.undefinedNames }),
  };
  return { revision, revisions: joinRevisions(lists, [...found, revision]) };
}
