/** Looks for other programs that use a lineage of certbot, such as a mail server. */
import { join, relative } from "node:path";
import { isWithin } from "../../base/index.ts";
import { runCommand } from "../../linux/child-process.ts";
import { openResolver } from "../files/real-paths.ts";
import { listSharedMounts } from "../inventory/shared-mounts.ts";

const UNKNOWN = "other programs may use it";
/** The list of all links below /etc can be longer than the output that a command usually keeps. */
const SEARCH = { timeoutMs: 20_000, outputBytesMax: 16 * 1024 * 1024 };

export interface SearchedPlaces {
  /** The folder that is searched, and certbot's folder. */
  readonly top: string;
  readonly certbot: string;
  /** The folders whose files do not count. */
  readonly own: readonly string[];
}

/** Says why the lineage has to stay; "": no file or link refers to it. */
export async function findOtherUse(name: string, places: SearchedPlaces): Promise<string> {
  const { top, certbot, own } = places;
  const isOther = (path: string): boolean =>
    path !== "" && ![certbot, ...own].some((folder) => isWithin(path, folder));
  const listed = await runCommand("find", ["-H", top, "-type", "l", "-print0"], SEARCH);
  if (listed.kind !== "exited") return UNKNOWN;
  const mounts = listSharedMounts();
  const follow = openResolver((path) => mounts.some((mount) => isWithin(path, mount)));
  const endOf = (path: string): string => {
    const { real, end = real } = follow(path);
    return end;
  };
  const links = listed.stdout
    .split("\0")
    .filter(isOther)
    .map((path) => ({ path, end: endOf(path) }));
  const live = join(certbot, "live", name);
  const [liveEnd, archiveEnd] = [endOf(live), endOf(join(certbot, "archive", name))];
  const link = links.find(({ end }) => isWithin(end, liveEnd) || isWithin(end, archiveEnd));
  if (link !== undefined) return `${link.path} uses it`;
  // A link to a folder above the lineage gives it another name.
  const aliases = links.flatMap(({ path, end }) =>
    isWithin(liveEnd, end) ? join(path, relative(end, liveEnd)) : [],
  );
  const patterns = [live, ...aliases].flatMap((folder) => ["-e", `${folder}/`]);
  const found = await runCommand("grep", ["-rlsIF", "--devices=skip", ...patterns, top], SEARCH);
  if (found.kind !== "exited") return UNKNOWN;
  const path = found.stdout.split("\n").find(isOther);
  return path === undefined ? "" : `${path} uses it`;
}
