/** The refusals of the folder of `deploy --from`, and the parts of it that are left out. */
import {
  type DeployStop,
  type FolderFault,
  type LeftOutPath,
  REVISION_BYTES_MAX,
  REVISION_FILES_MAX,
} from "../../agent/core/deployment/index.ts";
import { groupBy } from "../../base/index.ts";

/** The most that a deployment takes. */
export const LIMITS = `${REVISION_FILES_MAX} files or ${REVISION_BYTES_MAX / 1e6} MB`;
/** Names in a line of paths that are left out. */
const NAMES_SHOWN = 8;

const LEFT_OUT: Readonly<Record<LeftOutPath["why"], string>> = {
  beside: "Left out as no part of the site",
  ignored: "Left out because Git ignores it",
  stray: "Left out because Git does not track it",
  sparse: "Left as it is on the hosts, because the checkout is sparse",
};

/** The end of a sentence about a path, and what to do. */
const FOLDER_FAULTS: Readonly<
  Record<FolderFault, (id: string, layout: string) => readonly string[]>
> = {
  noFolder: (_, layout) => ["is not a folder with a site.", layout],
  empty: (_, layout) => ["has no file of the site.", layout],
  large: () => [`has more than ${LIMITS}.`, "Publish large content with another tool."],
  special: () => ["cannot be copied.", "Expected a file, link or folder with a name in UTF-8."],
  linkAtTop: () => [
    "is a link, and no link is followed.",
    "Put the folder itself there, or give its target with --from and its place with --to.",
  ],
  outside: (id, layout) => [
    "is neither in the server's folder nor in deploy_include.",
    layout,
    `For the site's paths, see: lbctl resource files ${id}`,
  ],
  badPlace: (id) => [
    "is outside of the site.",
    `Expected a path in the server's folder or in deploy_include; see: lbctl resource files ${id}`,
  ],
  nested: () => [
    "repeats the path of --to, so its files would end up too deep.",
    "Give --from the folder that has the files of that place directly.",
  ],
  submodule: () => [
    "is a submodule that is not checked out.",
    "Run there: git submodule update --init --recursive",
  ],
  unmerged: () => ["has a merge conflict.", "Resolve it, or abort the merge."],
  unfiltered: () => [
    "is still as Git stores it, because its filter has not run.",
    "Set the filter up and check the file out again, as git lfs pull or git-crypt unlock do.",
  ],
  unread: () => [
    "is outside of the site, because the configuration does not refer to it.",
    "Take it out of the folder, or add it to deploy_include.",
  ],
  excluded: () => [
    "is never deployed, as by deploy_exclude or drift-ignore.",
    "Take it out of the folder.",
  ],
  data: () => ["lies where the server writes, or on shared storage.", "Take it out of the folder."],
  release: () => [
    "lies behind the link that selects a release.",
    "Take it out of the folder, and publish it with the release.",
  ],
  kind: () => [
    "is a folder in one place, and a file or link in the other.",
    "If an earlier --from has brought it, add --prune. Otherwise remove it from this host first.",
  ],
  behindLink: () => ["is a link on this host.", "Put the files under the path that it leads to."],
  foreignLink: () => [
    "is a link that leads out of the site.",
    "Expected a target in the site, by the path that it has on the host, or a file that root owns.",
  ],
};

/** The cause of a `badSource`, and what to do. */
export function renderFolderFault({ subject, detail, example }: DeployStop, id: string) {
  const [folder, file] = example ?? ["/etc/httpd", "/etc/httpd/conf/httpd.conf"];
  const layout =
    `Expected files under their full paths, as in FOLDER${file}, ` +
    `or the place where the folder belongs, as in --to ${folder}.`;
  const words = Object.entries(FOLDER_FAULTS).find(([fault]) => fault === detail)?.[1];
  const [cause = "is refused.", ...advice] = words?.(id, layout) ?? [];
  return [`${detail === "badPlace" ? "--to" : "--from"}: "${subject}" ${cause}`, ...advice];
}

/** One line for each reason. */
export function renderLeftOut(all: readonly LeftOutPath[], isFull: boolean): readonly string[] {
  return [...groupBy(all, ({ why }) => LEFT_OUT[why])].map(([reason, paths]) => {
    const names = paths.slice(0, isFull ? paths.length : NAMES_SHOWN).map(({ name }) => name);
    return `${reason}: ${names.join(", ")}${names.length < paths.length ? ", and more" : ""}`;
  });
}
