/** The one builder of the `rsync` lines that operators are advised to run. */
import { shellWord } from "./text.ts";

/** A copy to the same paths on the other host. */
export interface RsyncCopy {
  readonly to: string;
  /** Full paths, or the file that has them between NUL bytes. */
  readonly paths: readonly string[] | { readonly list: string };
  /** A folder above the paths keeps users out on this host. */
  readonly isBehindClosed?: boolean | undefined;
  /** One host has a link where the other has a folder, and that is to stay so. */
  readonly keepsLinks?: boolean;
  readonly hasLabels?: boolean;
  /** Paths that this host lacks are removed. */
  readonly removes?: boolean;
}

/**
 * The folders above the paths stay as the other host has them, also if they are links. Only where
 * one of them protects the files are their modes copied too: rsync would create it open to all.
 */
export function renderRsync(copy: RsyncCopy): string {
  const { to, paths, isBehindClosed } = copy;
  // -c: a changed file may have the same size and time. -K keeps a link to a folder.
  const flags = `-acR${copy.keepsLinks ? "K" : ""}${copy.hasLabels ? "X" : ""}`;
  const words = [
    ...["rsync", flags, ...(isBehindClosed ? [] : ["--no-implied-dirs"])],
    ...(copy.removes ? ["--delete-missing-args", "--force"] : []),
    ...("list" in paths ? ["--from0", `--files-from=${paths.list}`, "/"] : paths),
    to.includes(":") ? `[${to}]:/` : `${to}:/`,
  ];
  return words.map(shellWord).join(" ");
}
