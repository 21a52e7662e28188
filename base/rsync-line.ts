/** The one builder of the `rsync` lines that operators are advised to run. */
import { shellWord } from "./text.ts";

/** A folder that not all users may enter. `owner` is `user:group`. */
export interface ClosedFolder {
  readonly path: string;
  readonly mode: number;
  readonly owner: string;
}

/** A copy to the same paths on the other host. */
export interface RsyncCopy {
  readonly to: string;
  /** Full paths, or the file that has them between NUL bytes. */
  readonly paths: readonly string[] | { readonly list: string };
  /** The closed folders above the paths, outermost first, which the other host may lack. */
  readonly gates?: readonly ClosedFolder[] | undefined;
  /** One host has a link where the other has a folder, and that is to stay so. */
  readonly keepsLinks?: boolean;
  readonly hasLabels?: boolean;
  /** Paths that this host lacks are removed. */
  readonly removes?: boolean;
  /** The folder on the other host that gets the files which the copy replaces. */
  readonly keepsIn?: string;
}

/** The folders above the paths stay as the other host has them, also if they are links. */
export function renderRsync(copy: RsyncCopy): string {
  const { to, paths, gates = [] } = copy;
  const guards = [...new Set(gates.map(renderGuard))];
  // -c: a changed file may have the same size and time. -K keeps a link to a folder.
  const flags = `-acR${copy.keepsLinks ? "K" : ""}${copy.hasLabels ? "X" : ""}`;
  const words = [
    ...["rsync", flags, "--no-implied-dirs"],
    ...(guards.length === 0 ? [] : [`--rsync-path=${[...guards, "rsync"].join(" && ")}`]),
    ...(copy.removes ? ["--delete-missing-args", "--force"] : []),
    ...(copy.keepsIn === undefined ? [] : ["-b", `--backup-dir=${copy.keepsIn}`]),
    ...("list" in paths ? ["--from0", `--files-from=${paths.list}`, "/"] : paths),
    to.includes(":") ? `[${to}]:/` : `${to}:/`,
  ];
  return words.map(shellWord).join(" ");
}

/** rsync would create a missing folder open to all, and would copy into an open one. */
function renderGuard({ path, mode, owner }: ClosedFolder): string {
  const [folder, [user, group]] = [shellWord(path), owner.split(":").map(shellWord)];
  const create = `install -d -m ${mode.toString(8)} -o ${user} -g ${group} ${folder}`;
  const refuse = String.raw`-printf "first close %p to others\n" -exec false {} + >&2`;
  return `{ test -d ${folder} || ${create}; } && find -H ${folder} -prune -perm -o=x ${refuse}`;
}
