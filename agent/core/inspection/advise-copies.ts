/** The commands that end differences of files. They start from the host that has changed. */
import {
  COPY_LISTS,
  groupBy,
  type RsyncCopy,
  renderRsync,
  type SiteDifference,
  type SiteReport,
  shellWord,
  visibleLine,
} from "../../../base/index.ts";
import type { Difference, DriftRemedy, NodeName } from "../model/index.ts";

const PATHS_NAMED = 3;
/** More paths than these are passed to rsync in a file. */
const PATHS_TYPED_MAX = 5;

type Side = "here" | "there";

/** The facts about one server that its advice depends on. */
export interface AdviceFacts {
  readonly nodes: Readonly<Record<Side, NodeName>>;
  readonly report: Pick<SiteReport, "resource" | "folder" | "moreCount">;
  /** False for a resource that `lbctl resource deploy` does not take, such as a systemd unit. */
  readonly canDeploy: boolean;
  /** Hosts with a server that cannot start, or an expired certificate: that must not spread. */
  readonly broken: readonly Side[];
}

/** The host that has caused a difference; null: it is not one of files, or that is not known. */
export function findChanged({ files = [] }: Difference): SiteDifference["changedOn"] | null {
  const [first, second] = new Set(files.map(({ changedOn }) => changedOn));
  return second === undefined ? (first ?? null) : "both";
}

/** One remedy for each host that is behind, and one for the paths that both have changed. */
export function adviseCopies(
  found: readonly Difference[],
  facts: AdviceFacts,
): readonly DriftRemedy[] {
  const data = found.filter(({ files = [] }) => files.some(({ isData }) => isData));
  const others = found.filter((one) => !data.includes(one));
  return [...adviseFiles(others, facts), ...(data.length === 0 ? [] : [adviseData(data, facts)])];
}

/** No command is advised, because only the operator knows which host has the data that counts. */
function adviseData(own: readonly Difference[], { report }: AdviceFacts): DriftRemedy {
  const { resource } = report;
  const text =
    `the hosts have different data, which a pair does not replicate: ${namePaths(own, false)} ` +
    `("lbctl resource deploy ${resource}" on the active host copies new files, but no database; ` +
    "to accept the difference, add data:PATH to drift-ignore)";
  return { resource, count: own.length, node: "", text, fix: "", choices: [] };
}

function adviseFiles(
  differences: readonly Difference[],
  facts: AdviceFacts,
): readonly DriftRemedy[] {
  const { nodes, report } = facts;
  const all = filesOf(differences);
  return [...groupBy(differences, findChanged)].flatMap(([changed, own]): DriftRemedy[] => {
    if (changed === null) return [];
    const files = filesOf(own);
    const about = { resource: report.resource, count: own.length };
    const named = namePaths(own, report.moreCount > 0);
    if (changed === "both") {
      const text =
        `${named}: changed on both ${nodes.here} and ${nodes.there}, or never the same ` +
        "(a file that each host makes for itself belongs in drift-ignore)";
      const choices = (["here", "there"] as const).map((from) => ({
        node: nodes[from],
        command: onHost(nodes[from], listRsyncs(files, from, facts)),
      }));
      return [{ ...about, node: "", text, fix: "", choices }];
    }
    const [ahead, behind] = [nodes[changed], nodes[otherOf(changed)]];
    if (facts.broken.includes(changed) && files.some(isOfConfiguration)) {
      const text = `${named} changed on ${ahead}, where ${report.resource} has a problem`;
      return [{ ...about, node: "", text, fix: "", choices: [] }];
    }
    const isAll = (side: Side): boolean => files.every((one) => one[side] === "");
    const how = isAll(otherOf(changed))
      ? `it lacks ${named}`
      : `${ahead} has ${isAll(changed) ? "removed" : "changed"} ${named}`;
    // A deployment would stop at the other host's own edits, or overwrite them.
    const isContested = all.some((one) => one.changedOn !== changed && isOfConfiguration(one));
    const canDeploy = facts.canDeploy && !isContested;
    const copied = files.filter(({ foreignLink }) => foreignLink === undefined);
    const fix =
      copied.length === 0 ? { fix: "" } : adviseFix(copied, changed, { ...facts, canDeploy });
    const [link] = files.flatMap(({ foreignLink }) => foreignLink ?? []);
    const hint =
      link &&
      `. Another user's link ${visibleLine(link)} leads nowhere there; ` +
        `check its target, and copy that by hand`;
    const text = `${behind} is behind ${ahead}: ${how}${hint ?? ""}`;
    return [{ ...about, node: behind, text, ...fix, choices: [] }];
  });
}

function adviseFix(
  files: readonly SiteDifference[],
  from: Side,
  facts: AdviceFacts,
): Pick<DriftRemedy, "fix" | "fixKind"> {
  const { nodes, report, canDeploy } = facts;
  const mounts = files.flatMap(({ mount }) => (mount ? `mount ${shellWord(mount)}` : []));
  if (mounts.length > 0) return { fix: onHost(nodes[otherOf(from)], mounts), fixKind: "command" };
  const byHand = files.filter(({ isCopied }) => !isCopied || !canDeploy);
  const deploys = files.some((one) => canDeploy && one.isCopied);
  const deploy = deploys ? [`lbctl resource deploy ${report.resource}`] : [];
  const fix = onHost(nodes[from], [...listRsyncs(byHand, from, facts), ...deploy]);
  return { fix, fixKind: deploys ? "deploy" : "copy" };
}

/**
 * Copies these paths and no others, so that the other host keeps its uploads and its own changes.
 * The links to roots come last, after their targets.
 */
function listRsyncs(files: readonly SiteDifference[], from: Side, facts: AdviceFacts): string[] {
  const { nodes, report } = facts;
  const to = nodes[otherOf(from)];
  const rsync = (paths: RsyncCopy["paths"], copied: readonly SiteDifference[]): string[] => {
    if ("length" in paths && paths.length === 0) return [];
    const line = renderRsync({
      ...{ to, paths },
      gates: files.flatMap(({ gates }) => gates?.[from] ?? []),
      keepsLinks: copied.some(({ isThroughLink }) => isThroughLink),
      hasLabels: copied.some(({ hasOtherLabel }) => hasOtherLabel),
      removes: copied.some(
        (one) => (one.isOtherKind && one[otherOf(from)] !== "") || report.moreCount > 0,
      ),
    });
    return [line];
  };
  const links = files.filter(({ targets }) => targets !== undefined);
  const plain = files.filter(({ targets }) => targets === undefined);
  // On the command line, a folder that both hosts have would be copied with all that is in it.
  const needsList = ({ kind, isAccess, path }: SiteDifference): boolean =>
    (kind === "folder" && isAccess === true) || visibleLine(path) !== path;
  const list = COPY_LISTS[plain[0]?.changedOn === "both" ? "both" : "here"];
  const isListed = plain.length > PATHS_TYPED_MAX || plain.some(needsList);
  const words = isListed ? [] : plain.map(({ path }) => path);
  const targets = new Set(links.flatMap((one) => one.targets?.[from] ?? []));
  return [
    ...rsync(isListed ? { list: `${report.folder}/${list}` } : words, plain),
    ...rsync(
      [...targets].filter((path) => !words.includes(path)),
      [],
    ),
    ...rsync(
      links.map(({ path }) => path),
      links,
    ),
  ];
}

function namePaths(differences: readonly Difference[], hasMore: boolean): string {
  const names = [...new Set(differences.map(({ name }) => visibleLine(name)))];
  const named = names.slice(0, PATHS_NAMED).join(", ");
  if (names.length <= PATHS_NAMED) return named;
  return `${named} and ${hasMore ? "many" : names.length - PATHS_NAMED} more`;
}

function filesOf(differences: readonly Difference[]): readonly SiteDifference[] {
  return [...new Set(differences.flatMap(({ files = [] }) => files))];
}

function isOfConfiguration({ siteKind }: SiteDifference): boolean {
  return siteKind === "configuration" || siteKind === "certificates";
}

function onHost(node: NodeName, commands: readonly string[]): string {
  return `on ${node}: ${commands.join(" && ")}`;
}

function otherOf(side: Side): Side {
  return side === "here" ? "there" : "here";
}
