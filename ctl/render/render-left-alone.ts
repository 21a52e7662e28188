/** What a deployment leaves as each host has it, with the command that would copy it. */

import {
  isOfOneHost,
  type KeptContent,
  type LeftAlone,
  type SkippedContent,
  type StayingFiles,
} from "../../agent/core/deployment/index.ts";
import {
  coversPath,
  groupBy,
  isLiteralWord,
  nameFirst,
  renderRsync,
  shellWord,
  visibleLine,
} from "../../base/index.ts";

const PATHS_SHOWN = 5;

/** The reason, and the way to end the difference. */
const KEPT: Readonly<Record<KeptContent["why"], (node: string, id: string) => readonly string[]>> =
  {
    theirs: (node, id) => [
      `only ${node} has changed it`,
      `To get it, run on ${node}: lbctl resource deploy ${id}`,
    ],
    both: (_node, id) => [
      "both hosts have changed it",
      `On the host with the right content: lbctl resource deploy ${id} --overwrite-content`,
    ],
    "no-target": () => ["a document root or its link would be lost otherwise"],
    emptied: (node, id) => [
      "its document root is empty or missing on this host",
      `If that is intended, remove it on ${node} too. ` +
        `To get it back, run there: lbctl resource deploy ${id}`,
    ],
    later: () => ["it has changed since that deployment"],
  };

/** True if content is known to differ afterwards. */
export function hasLeftDifferences(left: LeftAlone | undefined): boolean {
  return (
    left !== undefined &&
    (left.keptCount > 0 || left.skipped.some((one) => isWorthALine(one) && one.differing?.length))
  );
}

/** The lines of a plan. An `lb-deploy` that has outlived an upgrade sends no `left`. */
export function renderLeft(
  left: LeftAlone | undefined,
  id: string,
  isFull = false,
  isRollback = false,
): readonly string[] {
  if (left === undefined) return [];
  const { kept, keptCount, renewals, edits = [], pages = [], unfollowed = [] } = left;
  const shared = (left.ofReleases ?? []).filter(isLiteralWord);
  const renderPaths = (paths: readonly string[]) => (isFull ? paths.join(", ") : namePaths(paths));
  const skipped = left.skipped.filter(
    (one) => (!one.isData && (isFull || isWorthALine(one))) || left.unmet?.includes(one.path),
  );
  const groups = [...groupBy(kept, ({ node, why }) => `${node} ${why}`).values()];
  const keptLines = groups.flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    const [reason, advice] = KEPT[first.why](first.node, id);
    const paths = renderPaths(group.map(({ path }) => path));
    return [
      `Kept on ${first.node}, because ${reason}: ${paths}`,
      ...(advice ? [`  ${advice}`] : []),
    ];
  });
  const renewalLines = [
    `Keeps the renewed certificate: ${renderPaths(renewals)}`,
    "  To go back to an older one: lbctl certificate rollback NAME",
  ];
  return [
    ...(renewals.length > 0 ? renewalLines : []),
    ...(edits.length === 0
      ? []
      : [`Keeps later edits: ${renderPaths(edits)}`, "  To discard them, add --overwrite"]),
    ...renderStaying(pages, id, renderPaths),
    ...keptLines,
    ...renderData(left, isRollback, renderPaths),
    ...(unfollowed.length === 0
      ? []
      : [`Another user's link is copied without its target: ${renderPaths(unfollowed)}`]),
    ...(shared.length === 0
      ? []
      : [
          `The release links to this, which is not copied: ${renderPaths(shared)}`,
          `  To deploy it too: ${renderInclude(id, [...left.included, ...shared].join(" "))}`,
        ]),
    ...renderUncopied(left, id, renderPaths),
    ...(keptCount > kept.length ? [`More paths that are kept: ${keptCount - kept.length}`] : []),
    ...skipped.flatMap((one) => renderSkipped(one, left, id)),
  ].map(visibleLine);
}

/** The files that a rollback leaves, with the command that takes them back. One line, or none. */
export function renderStaying(
  staying: readonly StayingFiles[],
  id: string,
  renderPaths: (paths: readonly string[]) => string = namePaths,
): readonly string[] {
  const [lost = [], others = []] = [true, false].map((isLost) =>
    staying.filter((one) => one.isLost === isLost),
  );
  const pathsOf = (groups: readonly StayingFiles[]) =>
    renderPaths(groups.flatMap(({ paths }) => paths));
  const command = `lbctl resource rollback ${id} ${staying[0]?.revision} --with-content`;
  const advice = others.every(({ why }) => why === "changed")
    ? `To take them back too: ${command}`
    : others.some(({ why }) => why === "changed")
      ? `To take back those that were changed, and not written since: ${command}`
      : `They are new, or were written since. To take one back: ${command} PATH`;
  const sentences = [
    ...(lost.length === 0 ? [] : [`No earlier copy was kept of these pages: ${pathsOf(lost)}.`]),
    ...(others.length === 0
      ? []
      : [`These files of the deployment stay: ${pathsOf(others)}. ${advice}`]),
  ];
  return sentences.length === 0 ? [] : [visibleLine(sentences.join(" "))];
}

/** The code that a failed deployment leaves on this host, and the way back. */
export function renderLeftCode(paths: readonly string[], revision: number, id: string): string {
  return (
    `This host keeps its changes of ${namePaths(paths)}. To take one back: ` +
    `lbctl resource rollback ${id} ${revision} --with-content PATH`
  );
}

/** The command that sets `deploy_include`. */
export function renderInclude(id: string, value: string): string {
  return `lbctl resource update ${id} deploy_include=${shellWord(value)}`;
}

/** The paths that a new value of `deploy_include` no longer has; "" if there are none. */
export function renderDropped(id: string, former: string, value: string): string {
  const [before = [], after = []] = [former, value].map((text) =>
    text.split(/\s+/).filter(Boolean),
  );
  const plain = (word: string): string => word.replace(/(?<=.)\/$/, "");
  const dropped = before.filter(
    (word) => !after.some((one) => coversPath(plain(one), plain(word))),
  );
  if (dropped.length === 0) return "";
  const whole = renderInclude(id, [...dropped, ...after].join(" "));
  return visibleLine(`deployments no longer copy ${dropped.join(", ")}; to keep that: ${whole}`);
}

function renderData(
  { skipped }: LeftAlone,
  isRollback: boolean,
  renderPaths: (paths: readonly string[]) => string,
): readonly string[] {
  const data = skipped.filter(({ isData }) => isData);
  const differing = data.filter((one) => one.differing?.length !== 0 && !isOfOneHost(one.path));
  const paths = (isRollback ? data : differing).map(({ path }) => path);
  const text = isRollback
    ? "Data is not rolled back"
    : "A pair does not replicate data, and each host keeps its own";
  return paths.length === 0 ? [] : [`${text}: ${renderPaths(paths)}`];
}

function renderUncopied(
  { uncopied = [], included, peer }: LeftAlone,
  id: string,
  renderPaths: (paths: readonly string[]) => string,
): readonly string[] {
  if (uncopied.length === 0) return [];
  const words = uncopied.flatMap(({ path, canInclude }) => (canInclude ? path : []));
  const others = uncopied.filter(({ canInclude }) => !canInclude);
  const rsync = renderRsync({
    to: peer,
    paths: others.map(({ path }) => path),
    gates: others.flatMap(({ gates = [] }) => gates),
  });
  const include = renderInclude(id, [...included, ...words].join(" "));
  const paths = renderPaths(uncopied.map(({ path }) => path));
  return [
    `Not copied, because it is not in deploy_include: ${paths}`,
    ...(words.length === 0 ? [] : [`  To deploy it too: ${include}`]),
    ...(others.length === 0 ? [] : [`  If this host has the newer files: ${rsync}`]),
  ];
}

function renderSkipped(
  { path, why, differing, gates, isRoot }: SkippedContent,
  { peer, included, unmet }: LeftAlone,
  id: string,
) {
  const line = renderRsync({ to: peer, paths: [path], gates });
  const copy = `  If this host has the newer files: ${line}`;
  switch (why) {
    case "changing":
      return [`Not copied, because it was being written: ${path}`];
    case "too-large":
      return [`Not copied, because it is too large: ${path}`, copy];
    case "unsafe":
      return path.includes("\ufffd")
        ? [`Not copied until you rename it, because its name is not UTF-8: ${path}`]
        : [`Not copied, because of a link that must not be followed: ${path}`];
    case "writable": {
      if (unmet?.includes(path)) {
        return [
          `Not copied, because the server can write there on ${peer}: ${path}`,
          "  If it has no uploads, give it this host's owner and mode there, and deploy again",
        ];
      }
      const head = `Left alone, because the server can write there: ${path}`;
      const value = [...included.filter((word) => word !== path), `${path}/`].join(" ");
      const mayOffer = isRoot === true && isLiteralWord(path) && !isOfOneHost(path);
      return [
        head,
        ...(differing?.length ? [`  Differs between the hosts: ${namePaths(differing)}`] : []),
        ...(mayOffer ? [`  To deploy it, if it has no uploads: ${renderInclude(id, value)}`] : []),
      ];
    }
  }
}

/** A writable folder is, if it is a root that may differ, or if uploads differ. */
function isWorthALine({ path, why, differing, isRoot }: SkippedContent): boolean {
  if (why !== "writable") return true;
  return !isOfOneHost(path) && (isRoot ? differing?.length !== 0 : Boolean(differing?.length));
}

/** The error of a command that has left something that it was about. */
export function renderUnmet(paths: readonly string[]): string {
  return visibleLine(
    `The hosts do not have what was asked for at ${namePaths(paths)}. The reason is given above.`,
  );
}

/** Ends a deployment that cannot tell whether these paths, which it has not read, are the same. */
export function renderUncompared(paths: readonly string[]): string {
  return visibleLine(
    `The hosts may differ at ${namePaths(paths)}: the comparison did not finish. See: lbctl drift`,
  );
}

function namePaths(paths: readonly string[]): string {
  return nameFirst(paths, PATHS_SHOWN);
}
