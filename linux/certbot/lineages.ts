/** certbot's lineages. Each is one certificate with its earlier versions and renewal settings. */
import { basename, dirname, join } from "node:path";
import { groupBy } from "../../base/index.ts";
import { listFolder, readCertificates, readText } from "../host-checks/index.ts";

/** certbot's default `--config-dir`. */
export const CERTBOT_FOLDER = "/etc/letsencrypt";
/** The folder with one file of renewal settings for each lineage. */
export const RENEWAL_FOLDER = join(CERTBOT_FOLDER, "renewal");

/** One lineage, as its renewal file describes it. */
export interface Lineage {
  readonly name: string;
  /** certbot's folder. */
  readonly home: string;
  /** The folder of links to the present version, and the folder of all versions. */
  readonly live: string;
  readonly archive: string;
  /** The renewal settings, overridden by those of cli.ini. Names have underscores. */
  readonly settings: ReadonlyMap<string, string>;
  readonly webroots: readonly string[];
  /** The plugins that a renewal loads. */
  readonly plugins: readonly string[];
}

/** The path of a lineage's renewal settings. */
export function renewalFileOf(name: string, home = CERTBOT_FOLDER): string {
  return join(home, "renewal", `${name}.conf`);
}

/** The names of the lineages that have renewal settings. */
export function listRenewed(home: string): readonly string[] {
  const files = listFolder(join(home, "renewal")).filter((name) => name.endsWith(".conf"));
  return files.map((name) => basename(name, ".conf"));
}

/** All lineages that have renewal settings. */
export function listLineages(home = CERTBOT_FOLDER): readonly Lineage[] {
  return listRenewed(home).map((name) => readLineage(name, home));
}

/** A lineage without a renewal file has certbot's default folders. */
export function readLineage(name: string, home = CERTBOT_FOLDER): Lineage {
  const [own = "", map = ""] = readText(renewalFileOf(name, home)).split("[[webroot_map]]");
  const settings = new Map([
    ...parseSettings(own),
    ...parseSettings(readText(join(home, "cli.ini"))),
  ]);
  const mapped = parseSettings(map.split(/^\[/m)[0] ?? "").map(([, path]) => path);
  const roots = mapped.length > 0 ? mapped : (settings.get("webroot_path") ?? "").split(/, */);
  const isWebroot = settings.get("authenticator") === "webroot";
  const plugins = ["authenticator", "installer"].flatMap((role) => settings.get(role) ?? []);
  return {
    name,
    home,
    live: dirname(settings.get("fullchain") ?? join(home, "live", name, "fullchain.pem")),
    archive: settings.get("archive_dir") ?? join(home, "archive", name),
    settings,
    webroots: isWebroot ? [...new Set(roots.filter((path) => path.startsWith("/")))] : [],
    plugins: [...new Set(plugins.filter((plugin) => plugin !== "None"))],
  };
}

/** True if the authority checks a record in DNS, so that the host needs no address of the site. */
export function isRenewedByDns({ settings }: Lineage): boolean {
  const authenticator = settings.get("authenticator") ?? "";
  if (authenticator !== "manual") return /(?:^|[:-])dns(?:-|$)/.test(authenticator);
  return /^dns/.test(settings.get("pref_challs") ?? settings.get("preferred_challenges") ?? "");
}

/** The readable versions in a lineage's archive, the highest number first. */
export function listVersions({ archive }: Lineage) {
  const versions = listFolder(archive).flatMap((name) => {
    const [, digits] = /^fullchain(\d+)\.pem$/.exec(name) ?? [];
    const read = digits === undefined ? null : readCertificates(join(archive, name));
    return read?.kind === "read" ? [{ number: Number(digits), facts: read.facts }] : [];
  });
  return versions.sort((a, b) => b.number - a.number);
}

/**
 * Returns a function that finds the lineage of a certificate file by its content, because a hook
 * may have copied it or joined it with its key.
 */
export function openLineageFinder(lineages: readonly Lineage[]) {
  const present = lineages.flatMap((lineage) => {
    const read = readCertificates(join(lineage.live, "fullchain.pem"));
    return read.kind === "read" ? read.facts.names.map((name) => ({ name, lineage, ...read })) : [];
  });
  const byName = groupBy(present, ({ name }) => name);
  return (file: string): Lineage | undefined => {
    const read = readCertificates(file);
    if (read.kind !== "read") return undefined;
    const { names, fingerprint } = read.facts;
    const isSame = ({ facts }: Pick<typeof read, "facts">) => facts.fingerprint === fingerprint;
    const near = names.flatMap((name) => byName.get(name) ?? []);
    return (near.find(isSame) ?? near.find((one) => listVersions(one.lineage).some(isSame)))
      ?.lineage;
  };
}

/** The `name = value` lines of a ConfigObj file, without quotes and comments. */
function parseSettings(text: string): readonly (readonly [string, string])[] {
  const lines = text.matchAll(/^[ \t]*([\w.*:-]+)[ \t]*=[ \t]*(?:('''|""")([\s\S]*?)\2|(.*))/gm);
  return [...lines].map(([, name = "", , long, line = ""]) => {
    const quoted = /^(["'])(.*?)\1[\s,]*(?:#.*)?$/.exec(line)?.[2];
    return [name.replaceAll("-", "_"), long ?? quoted ?? line.replace(/#.*/, "").trim()];
  });
}
