/**
 * Keeps certbot from renewing some lineages on this host. Its own setting `autorenew` does that for
 * a timer, cron and a typed command, and leaves all other lineages alone.
 */
import { rename, rm, writeFile } from "node:fs/promises";
import { readText, statOf } from "../host-checks/index.ts";
import { CERTBOT_FOLDER, listRenewed, renewalFileOf } from "./lineages.ts";

/** certbot keeps the comment when it rewrites the file, but may change the blanks before it. */
const PAUSE = "autorenew = False # lb-cluster: the host with the address renews\n";
const PAUSED = /^autorenew = False *# *lb-cluster:.*\n?/m;
const SWITCHED_ON = /^[ \t]*autorenew[ \t]*=[ \t]*(?:true|yes|on|1)\b.*\n?/im;
const SETTING = /^[ \t]*autorenew[ \t]*=/m;

/** A renewal file as it is on a host that renews. */
export function withoutPause(text: string): string {
  return text.replace(PAUSED, "").replace(SWITCHED_ON, "");
}

/**
 * The text by which a file of certbot's settings is compared. From 5.0 on each run of the timer
 * notes in a renewal file when to ask the authority again, and thereby formats an operator's lines.
 */
export function readSettingFile(path: string): string {
  const text = withoutPause(readText(path));
  if (!/\/renewal\/[^/]+\.conf$/.test(path)) return text;
  return text
    .replace(/^\[acme_renewal_info\].*\n?(?:[^[\n].*\n?|\n)*/m, "")
    .replace(/^[ \t]*([\w.*-]+)[ \t]*=[ \t]*(.*)$/gm, (_, name: string, value: string) => {
      const [, , quoted, rest = ""] = /^(["'])([^"',#]*)\1(.*)/.exec(value) ?? [];
      const plain = quoted && quoted === quoted.trim() ? quoted + rest : value;
      return `${name} = ${plain
        .trimEnd()
        .replace(/[ \t]+#/, "#")
        .replace(/#[ \t]+/, "#")}`;
    })
    .replace(/(?<!\n)\n*$/, "\n");
}

/** True if the operator has switched automatic renewal off. */
export function isSwitchedOff(text: string): boolean {
  return SETTING.test(withoutPause(text));
}

/** Pauses these lineages, and ends the pause of all others. */
export async function pauseRenewals(
  names: readonly string[],
  home = CERTBOT_FOLDER,
): Promise<void> {
  const paused = new Set(names);
  for (const name of listRenewed(home)) {
    const path = renewalFileOf(name, home);
    const text = readText(path);
    const next = paused.has(name) ? withPause(text) : text.replace(PAUSED, "");
    if (next === text) continue;
    const temporary = `${path}.lb-${process.pid}`;
    try {
      await writeFile(temporary, next, { mode: statOf(path)?.mode ?? 0o600, flush: true });
      // If certbot has rewritten the file meanwhile, the next call repeats the change.
      if (readText(path) === text) await rename(temporary, path);
    } finally {
      await rm(temporary, { force: true });
    }
  }
}

/** certbot refuses a file that has a setting twice. */
function withPause(text: string): string {
  if (isSwitchedOff(text)) return withoutPause(text);
  return withoutPause(text).replace(/^\[renewalparams\][^\n]*\n/m, `$&${PAUSE}`);
}
