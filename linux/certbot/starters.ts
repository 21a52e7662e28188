/** Finds the timers and cron jobs that run `certbot renew`. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { RUNTIME_UNITS } from "../../base/index.ts";
import { listFolder, readText, readUnitState, UNIT_FOLDERS } from "../host-checks/index.ts";
import { isExecutable, withoutComments, withScripts } from "./scripts.ts";

/** The timers of Debian's package, of EPEL's and of the snap. */
const PACKAGED_TIMERS = ["certbot.timer", "certbot-renew.timer", "snap.certbot.renew.timer"];
const CRON_TABLES = ["/etc/cron.d", "/var/spool/cron", "/var/spool/cron/crontabs"];
const CRON_SCRIPTS = ["hourly", "daily", "weekly", "monthly"].map((often) => `/etc/cron.${often}`);
const RENEWS = /(?:certbot|letsencrypt)\b.*\b(?:renew|certonly)\b/i;

/** An enabled timer or a cron job. */
export interface Starter {
  /** The timer's name, or the path of the job. */
  readonly name: string;
  /** Its commands, with their scripts and environment files. */
  readonly text: string;
  /** True if it comes with certbot's package. */
  readonly isPackaged: boolean;
}

/** All that starts renewals on this host. */
export function listStarters(root = "/"): readonly Starter[] {
  const hasSystemd = existsSync(join(root, RUNTIME_UNITS));
  const jobs = listCronJobs(root).filter(
    // Debian's job leaves the work to the timer.
    ({ text }) => !(hasSystemd && text.includes(`! -d ${RUNTIME_UNITS}`)),
  );
  return [...(hasSystemd ? listTimers(root) : []), ...jobs].filter(({ text }) => RENEWS.test(text));
}

/** A packaged timer that could be enabled. */
export function findIdleTimer(root = "/"): string | undefined {
  if (!existsSync(join(root, RUNTIME_UNITS))) return undefined;
  return PACKAGED_TIMERS.find((unit) => readUnitState(unit, root) === "disabled");
}

function listTimers(root: string): readonly Starter[] {
  const names = UNIT_FOLDERS.flatMap((folder) => listFolder(join(root, folder)));
  return [...new Set(names)]
    .filter((name) => name.endsWith(".timer") && readUnitState(name, root) === "enabled")
    .map((name) => {
      const named = /^Unit=(.+)/m.exec(readUnit(name, root))?.[1];
      const service = readUnit(named ?? name.replace(/timer$/, "service"), root);
      const commands = service.match(/(?<=^Exec\w+=[-+]?)[^-+\n].*/gm) ?? [];
      const settings = (service.match(/(?<=^EnvironmentFile=-?)\/.*/gm) ?? []).map(readText);
      const text = withScripts([...commands, ...settings.map(withoutComments)].join("\n"));
      return { name, text, isPackaged: PACKAGED_TIMERS.includes(name) };
    });
}

function readUnit(unit: string, root: string): string {
  const places = UNIT_FOLDERS.map((folder) => join(root, folder, unit));
  const dropIns = places.flatMap((place) => listPaths(`${place}.d`));
  const files = [...places.filter(existsSync).slice(0, 1), ...dropIns];
  return withoutComments(files.map(readText).join("\n"));
}

function listCronJobs(root: string): readonly Starter[] {
  const within = (folders: readonly string[]) =>
    folders
      .flatMap((folder) => listPaths(join(root, folder)))
      .filter((path) => !/~$|\.(?:dpkg-\w+|rpm\w+|bak|disabled)$/.test(path));
  const lines = [join(root, "/etc/crontab"), ...within(CRON_TABLES)].flatMap((name) => {
    const commands = withoutComments(readText(name)).matchAll(
      /^[ \t]*(?:@\w+|[\d*]\S*(?:[ \t]+\S+){4})[ \t]+(?:root[ \t]+)?(.*)/gm,
    );
    return [...commands].map(([, command = ""]) => ({ name, command }));
  });
  const scripts = within(CRON_SCRIPTS)
    .filter(isExecutable)
    .map((name) => ({ name, command: withoutComments(readText(name)) }));
  return [...lines, ...scripts].map(({ name, command }) => ({
    name,
    text: withScripts(command),
    isPackaged: name.endsWith("/cron.d/certbot"),
  }));
}

function listPaths(folder: string): readonly string[] {
  return listFolder(folder).map((name) => join(folder, name));
}
