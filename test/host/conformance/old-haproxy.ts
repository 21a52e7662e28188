/**
 * A stand-in for HAProxy 1.8, the release of Enterprise Linux 8, of which no package can be had for
 * these tests. It knows what that release says of itself and that it has no `-S`; all else is done
 * by this machine's own haproxy, which is newer.
 */
import { copyFileSync, existsSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import type { CommandResult } from "../../../linux/command-result.ts";

const VERSION = "HA-Proxy version 1.8.27-493ce0b 2020/11/06\nCopyright 2000-2020 Willy Tarreau";

const PLACE = "old-1.8/haproxy";

/** Puts the stand-in below a folder; its path, by which the agents' process knows it. */
export function makeOldHaproxy(folder: string): string {
  const path = join(folder, PLACE);
  mkdirSync(dirname(path), { recursive: true });
  if (!existsSync(path)) copyFileSync("/usr/sbin/haproxy", path);
  return path;
}

/** The answer of 1.8 to these words; null where it would do the same as later releases. */
export function answerOfOldHaproxy(command: string, args: readonly string[]): CommandResult | null {
  if (!command.endsWith(`/${PLACE}`)) return null;
  const exited = { kind: "exited", stderr: "" } as const;
  if (args.some((word) => /^-v+$/.test(word))) return { ...exited, status: 0, stdout: VERSION };
  if (!args.includes("-S")) return null;
  const usage = "Usage : haproxy [-f <cfgfile|cfgdir>]* [ -vdVD ] [ -n <maxconn> ]";
  return { ...exited, status: 1, stdout: `${VERSION}\n\n${usage}\n` };
}
