/** Checks by files alone whether certbot could renew here. Running it would take its lock. */
import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { shellWord } from "../../base/index.ts";
import { findProgram } from "../find-program.ts";
import { listFolder, readText, statOf } from "../host-checks/index.ts";
import { isDebian } from "../host-checks/read-files.ts";
import { type AdoptionHost, explainStop, listAccountFiles, listHooks } from "./adoption.ts";
import { CERTBOT_FOLDER, type Lineage, renewalFileOf } from "./lineages.ts";
import { findIdleTimer } from "./starters.ts";

const OUTSIDE_OF_PATH = ["/snap/bin/certbot", "/opt/certbot/bin/certbot"];
const SNAP_PLUGINS = ["manual", "null", "standalone", "webroot", "apache", "nginx"];
const COPY = "lbctl certificate deploy";

/** A reason why renewals fail on this host, and the command that fixes it; "": none does. */
export interface RenewalProblem {
  readonly text: string;
  readonly fix: string;
}

/** The path of the program; null: it is not installed. */
export function findCertbot(): string | null {
  return findProgram("certbot") ?? OUTSIDE_OF_PATH.find(existsSync) ?? null;
}

/** True while certbot holds its lock. The file alone may be left from a crash. */
export function isCertbotRunning(): boolean {
  const lock = statOf(join(CERTBOT_FOLDER, ".certbot.lock"));
  return lock !== null && readText("/proc/locks").includes(`:${lock.ino} `);
}

/** The command that installs certbot with these plugins. */
export function installCommand(plugins: readonly string[]): string {
  const extra = plugins.filter((name) => !/^(?:manual|null|standalone|webroot)$/.test(name));
  if (existsSync("/snap/certbot"))
    return `snap install ${extra.map((name) => shellWord(`certbot-${name}`)).join(" ")}`;
  const packages = ["certbot", ...extra.map((name) => shellWord(`python3-certbot-${name}`))];
  return `${isDebian() ? "apt-get" : "dnf"} install ${packages.join(" ")}`;
}

/** Those of the plugins that the program lacks. Empty for an installation of an unknown layout. */
export function listMissingPlugins(program: string, plugins: readonly string[]): readonly string[] {
  const real = realpathSync(program);
  const present = real.endsWith("/snap")
    ? [...SNAP_PLUGINS, ...listFolder("/snap").map((name) => name.replace(/^certbot-/, ""))]
    : listEntryPoints(dirname(dirname(real)));
  if (!present.includes("webroot")) return [];
  // Older settings name a plugin after its distribution, as in `certbot-dns-x:dns-x`.
  return plugins.filter((name) => !present.includes(name.replace(/^.*:/, "")));
}

/** All that keeps these lineages from being renewed on this host, each cause once. */
export function checkRenewals(
  lineages: readonly Lineage[],
  host: AdoptionHost & { readonly program: string | null },
): readonly RenewalProblem[] {
  const plugins = [...new Set(lineages.flatMap((one) => one.plugins))];
  if (host.program === null)
    return [{ text: "certbot is not installed", fix: installCommand(plugins) }];
  const problems = [
    ...listMissingPlugins(host.program, plugins).map((name) => ({
      text: `certbot lacks the plugin ${name}`,
      fix: installCommand([name]),
    })),
    ...lineages.flatMap(checkFiles),
    ...listDistinct(lineages).flatMap((one) => checkAccountAndHooks(one, host)),
  ];
  if (host.starters.length === 0) {
    const timer = findIdleTimer();
    const fix = timer === undefined ? "" : `systemctl enable --now ${timer}`;
    problems.push({ text: 'no timer or cron job runs "certbot renew"', fix });
  }
  return [...new Map(problems.map((one) => [one.text, one])).values()];
}

function checkFiles(lineage: Lineage): readonly RenewalProblem[] {
  const { name, home, settings, webroots } = lineage;
  const files = [
    renewalFileOf(name, home),
    ...listHooks(lineage).flatMap(([, line]) => /^\/[^\s;&|<>]+/.exec(line) ?? []),
    ...[...settings].flatMap(([key, path]) => (key.endsWith("credentials") ? path : [])),
  ];
  const isMissing = (path: string): boolean => path.startsWith("/") && !existsSync(path);
  return [
    ...files.filter(isMissing).map((path) => ({ text: `${path} is missing`, fix: COPY })),
    ...webroots.filter(isMissing).map((path) => ({
      text: `the webroot ${path} is missing`,
      fix: `mkdir -p ${shellWord(path)}`,
    })),
  ];
}

/** One lineage for each combination of account and hooks, which hundreds may share. */
function listDistinct(lineages: readonly Lineage[]): readonly Lineage[] {
  const keyOf = (one: Lineage) => JSON.stringify([one.settings.get("account"), listHooks(one)]);
  return [...new Map(lineages.map((one) => [keyOf(one), one])).values()];
}

function checkAccountAndHooks(lineage: Lineage, host: AdoptionHost): readonly RenewalProblem[] {
  const account = listAccountFiles(lineage).map((path) => basename(path, ".json"));
  const hasAccount = lineage.settings.has("account")
    ? ["private_key", "regr", "meta"].every((part) => account.includes(part))
    : account.length > 0;
  const stop = explainStop(lineage, host);
  const text = `for ${lineage.name}, ${stop}. Use a webroot or DNS instead`;
  return [
    ...(hasAccount ? [] : [{ text: "certbot's account is missing", fix: COPY }]),
    ...(stop === "" ? [] : [{ text, fix: "" }]),
  ];
}

/** The plugins that the Python packages below a prefix register. */
function listEntryPoints(prefix: string): readonly string[] {
  const within = (pattern: RegExp) => (folder: string) =>
    listFolder(folder).flatMap((name) => (pattern.test(name) ? join(folder, name) : []));
  const prefixes = /^\/usr(?:\/local)?$/.test(prefix)
    ? ["/usr", "/usr/local", "/root/.local"]
    : [prefix];
  return prefixes
    .flatMap(within(/^lib(?:64)?$/))
    .flatMap(within(/^python3/))
    .flatMap(within(/^(?:dist|site)-packages$/))
    .flatMap(within(/(?:certbot|letsencrypt).*-info$/i))
    .flatMap(
      (folder) => readText(join(folder, "entry_points.txt")).match(/^[\w-]+(?= *=)/gm) ?? [],
    );
}
