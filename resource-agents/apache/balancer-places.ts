/**
 * The places at which this host reaches a balancer-manager, and the lines for one that only root
 * can use. docs/develop/site.md#backends-take-orders.
 */
import { realpathSync, statSync } from "node:fs";
import { isIP } from "node:net";
import { basename, dirname, resolve } from "node:path";
import { groupBy, type ListedGroups } from "../../base/index.ts";
import { lookUpHosts } from "../../linux/host-checks/index.ts";
import { originOf } from "../../linux/web-checks/index.ts";
import type { Listen } from "./config-facts.ts";
import type { Directive } from "./directives.ts";
import type { RunConfig } from "./run-config.ts";
import { hostOf, OWN_MANAGER_PATH } from "./site-paths.ts";

export const KEY_HEADER = "X-LB-Cluster-Key";
/** The SHA-1 of a key follows this in the name of its file. */
export const KEY_FILE = "lb-cluster-key-";
const SETUP_FILE = "lb-cluster-backends.conf";
const KEY_FOLDER = new RegExp(`^-f '(/[^']*)/${KEY_FILE}'`);
/** Every virtual host shows the main server's balancers, so a few of them are enough to try. */
const PLACES_MAX = 8;
/** Longest wait for the addresses of the names in `<VirtualHost>`. */
const LOOKUP_MAX_MS = 1000;

/** One way to a manager. */
export interface ManagerPlace {
  readonly url: URL;
  /** The `Host` header; null: that of the URL. */
  readonly host: string | null;
  /** The folder in which the manager looks for the file of a key; null: it is the operator's. */
  readonly keyFolder: string | null;
}

/** The folder of the keys if this is the handler of our own manager; otherwise null. */
export function keyFolderOf({ sections }: Directive): string | null {
  const condition = sections.findLast(({ name }) => name === "if")?.args[0] ?? "";
  return KEY_FOLDER.exec(condition)?.[1] ?? null;
}

export function isManager({ name, args }: Directive): boolean {
  return name === "sethandler" && args[0]?.toLowerCase() === "balancer-manager";
}

/** Gives the places that show the balancers of a virtual host, best first; "": the main server. */
export async function findPlaces(directives: readonly Directive[], listens: readonly Listen[]) {
  const named = directives
    .filter(({ name }) => name === "balancermember" || name === "sethandler")
    .flatMap(addressesOf)
    .map(splitAddress)
    .filter(({ isAny }) => !isAny);
  const ipsOf = await lookUpHosts(
    named.map(({ host }) => host),
    LOOKUP_MAX_MS,
  );
  const scopes = groupBy(directives, hostOf);
  const main = scopes.get("") ?? [];
  const managers = groupBy(directives.filter(isManager), hostOf);
  const placesOf = (id: string): readonly ManagerPlace[] => {
    const own = scopes.get(id) ?? [];
    const lastOf = (wanted: string) => (all: readonly Directive[]) =>
      all.findLast(({ name }) => name === wanted)?.args[0];
    const host = lastOf("servername")(own)?.replace(/^\w+:\/\//, "") ?? null;
    const engine = lastOf("sslengine")(own) ?? lastOf("sslengine")(main);
    const origins = addressesOf(own[0])
      .map(splitAddress)
      .flatMap((one) => ipsOf.get(one.host)?.map((ip) => ({ ...one, host: ip })) ?? one)
      .flatMap((address) => listenersOf(address, listens))
      .map(({ ip, port, isTls }) =>
        originOf(ip, { port, isTls: /^on$/i.test(engine ?? (isTls ? "on" : "")) }),
      );
    return [...new Set(["", id])]
      .flatMap((scope) => managers.get(scope) ?? [])
      .flatMap((line) => {
        const path = line.sections.findLast(({ name }) => name === "location")?.args[0] ?? "";
        if (!/^\/[^*?[]*$/.test(path)) return [];
        const keyFolder = keyFolderOf(line);
        return origins.map((origin) => ({ url: new URL(`${origin}${path}`), host, keyFolder }));
      });
  };
  return (id: string): readonly ManagerPlace[] => {
    const ids = id === "" ? new Set(["", ...scopes.keys()]) : [id];
    const all = [...ids].flatMap(placesOf).toSorted((a, b) => rankOf(a) - rankOf(b));
    // A redirect to HTTPS hides the manager at every plain port, so both kinds are kept.
    const kinds = groupBy(all, rankOf);
    return [...kinds.values()].flatMap((same) => same.slice(0, PLACES_MAX));
  };
}

function rankOf({ url, keyFolder }: ManagerPlace): number {
  return 2 * Number(keyFolder === null) + Number(url.protocol === "https:");
}

function addressesOf(line: Directive | undefined): readonly string[] {
  return line?.sections.find(({ name }) => name === "virtualhost")?.args ?? ["*"];
}

function splitAddress(address: string) {
  const [, six, four, port = "*"] = /^(?:\[([^\]]+)\]|([^:]*))(?::(\d+|\*))?$/.exec(address) ?? [];
  const host = six ?? four ?? "";
  return { host, port, isAny: ["*", "_default_", "0.0.0.0", "::"].includes(host) };
}

/** The listeners that an address of `<VirtualHost>` stands for. */
function listenersOf(address: ReturnType<typeof splitAddress>, listens: readonly Listen[]) {
  const { host: given, port, isAny } = address;
  return listens
    .filter((one) => port === "*" || one.port === Number(port))
    .filter(
      ({ host }) =>
        isAny || host === null || [given, "0.0.0.0", "::"].includes(host) || isIP(host) === 0,
    )
    .map((one) => ({ ...one, ip: isAny ? (one.host ?? "127.0.0.1") : given }))
    .map((one) => (one.ip === "localhost" ? { ...one, ip: "127.0.0.1" } : one))
    .filter(({ ip }) => isIP(ip) !== 0);
}

/** The lines of our own manager, and their file. Undefined: no folder is fit for the keys. */
export function planSetup(
  directives: readonly Directive[],
  { pidFile, serverRoot }: Pick<RunConfig, "pidFile" | "serverRoot">,
): ListedGroups["setup"] {
  const keyFolder = [dirname(pidFile ?? "/run/x"), "/run"].map(realOrNone).find(isOnlyOurs);
  if (keyFolder === undefined) return undefined;
  const folders = directives
    .filter(({ name, sections }) => /^include(?:optional)?$/.test(name) && sections.length === 0)
    .flatMap(({ args: [pattern = ""] }) => /^([^*?[]+)\/\*(?:\.conf)?$/.exec(pattern)?.[1] ?? [])
    .map((folder) => resolve(serverRoot ?? "/", folder))
    .filter((folder) => !/mod(?:ule)?s/.test(basename(folder)) && realOrNone(folder) !== "");
  const folder = folders.find((one) => basename(one).startsWith("conf")) ?? folders[0];
  return { path: folder === undefined ? "" : `${folder}/${SETUP_FILE}`, text: linesFor(keyFolder) };
}

/**
 * The handler is inside the condition: a `<Location />` of a virtual host is merged later, and
 * would replace a `Require` that guarded it. The other lines keep the request from a backend,
 * and its answer out of the cache.
 */
function linesFor(keyFolder: string): string {
  return `# For "lbctl backend". A request needs a key that root has just made on this host.
<Location "${OWN_MANAGER_PATH}">
  ProxyPass "!"
  <If "-f '${keyFolder}/${KEY_FILE}' . sha1(req_novary('${KEY_HEADER}'))">
    SetHandler balancer-manager
    Require all granted
    <IfModule rewrite_module>
      RewriteEngine Off
    </IfModule>
    <IfModule security2_module>
      SecRuleEngine Off
    </IfModule>
  </If>
</Location>
<IfModule setenvif_module>
  SetEnvIf Request_URI "^${OWN_MANAGER_PATH}$" no-proxy no-cache
</IfModule>
`;
}

function realOrNone(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return "";
  }
}

/** Whoever can write in the folder, or replace it, could make a key. */
function isOnlyOurs(folder: string): boolean {
  if (!/^\/[\w./-]*$/.test(folder)) return false;
  for (let path = folder; ; path = dirname(path)) {
    const { uid, mode } = statSync(path);
    const isGuarded = (mode & 0o022) === 0 || (path !== folder && (mode & 0o1000) !== 0);
    if (!isGuarded || (uid !== 0 && uid !== process.geteuid?.())) return false;
    if (path === "/") return true;
  }
}
