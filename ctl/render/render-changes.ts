/** The changes in the plan of a deployment: the configuration by line, the content by folder. */
import type { FolderChanges, NewRoot, ShownPlan } from "../../agent/core/deployment/index.ts";

/** Files of the configuration, their lines in all, pages that are named singly, and folders. */
const SHOWN_MAX = { files: 12, lines: 30, pages: 5, folders: 8 };

type Change = ShownPlan["changes"][number];

/** Without `isFull` they fit a screen. */
export function renderChanges(plan: ShownPlan, isFull: boolean): readonly string[] {
  const { changes, changeCount, content = [], newRoots = [] } = plan;
  // No limit applies to these.
  const remarks = [...(plan.modes ?? []).map(renderMode), ...newRoots.map(renderRoot)];
  if (isFull) return [...changes.flatMap((one) => renderChange(one, one.lines)), ...remarks];
  const pageCount = content.reduce((sum, one) => sum + countOf(one), 0);
  const files = changes.filter(({ isContent }) => !isContent).slice(0, SHOWN_MAX.files);
  const pages = changes.filter(({ isContent }) => isContent);
  const more = changeCount - pageCount - files.length;
  const share = findShare(files.map(({ lines }) => lines.length));
  const isListed = pageCount <= SHOWN_MAX.pages && pages.length === pageCount;
  return [
    ...files.flatMap((one) => renderChange(one, firstLines(one.lines, share))),
    ...(more > 0 ? [`  and ${more} more; --full shows them`] : []),
    ...(isListed
      ? pages.flatMap((one) => renderChange(one, []))
      : [
          `  Content, ${pageCount} changes; --full shows them:`,
          ...firstLines(content.map(renderFolder), SHOWN_MAX.folders).map((line) => `    ${line}`),
        ]),
    ...remarks,
  ];
}

/** The first lines, and one that counts the others. */
export function firstLines(lines: readonly string[], count: number): readonly string[] {
  if (lines.length <= count + 1) return lines;
  return [...lines.slice(0, count), `(${lines.length - count} more lines; --full shows them)`];
}

/** The lines that each file may take. Short differences leave their room to the long ones. */
function findShare(lengths: readonly number[]): number {
  const total = (share: number) => lengths.reduce((sum, one) => sum + Math.min(one, share), 0);
  let share = SHOWN_MAX.lines;
  while (total(share) > SHOWN_MAX.lines) share -= 1;
  return share;
}

function renderChange({ how, path, node }: Change, lines: readonly string[]): readonly string[] {
  const where = node === undefined ? "" : ` (on ${node})`;
  return [`  ${how.padEnd(8)}${path}${where}`, ...lines.map((line) => `      ${line}`)];
}

function renderFolder({ folder, added, changed, access, removed }: FolderChanges): string {
  const counts = Object.entries({ added, changed, "with another owner or mode": access, removed });
  const words = counts.flatMap(([how, count]) => (count === 0 ? [] : `${count} ${how}`));
  return `${folder}/: ${words.join(", ")}`;
}

function countOf({ added, changed, access, removed }: FolderChanges): number {
  return added + changed + access + removed;
}

function renderMode({ path, before, after }: NonNullable<ShownPlan["modes"]>[number]): string {
  return `Mode and owner of ${path}: ${after}${before ? `, was ${before}` : ""}`;
}

function renderRoot({ word, files, bytes }: NewRoot): string {
  const size = `${files} ${files === 1 ? "file" : "files"}, ${Math.ceil(bytes / 1024)} KiB`;
  return `New root or certificate, added to deploy_include and copied: ${word} (${size})`;
}
