/** Composes a site from a seed: a server, folders with their owners, and what is included. */
import { dirname } from "node:path";
import { isWithin } from "../../../base/index.ts";
import type { Dice } from "../../sim/dice.ts";

/** `dynamic` is the user of `DynamicUser=`, which no host's /etc/passwd has. */
export const USER_IDS = { root: 0, "www-data": 33, shop: 1001, deploy: 1002, dynamic: 61_234 };
export type User = keyof typeof USER_IDS;

export interface Folder {
  readonly path: string;
  readonly owner: User;
  readonly mode: number;
}

export interface Site {
  readonly server: "nginx" | "unit";
  /** The user of the application. A unit runs as this user. */
  readonly user: User;
  /** The files that the server reads as its configuration, the main file first. */
  readonly configs: readonly [string, ...string[]];
  /** The folder of the application, and the document root as the configuration names it. */
  readonly base: string;
  readonly root: string;
  /** True: the root is a link to `releases/N` beside it. */
  readonly hasReleases: boolean;
  /** The owner and mode of the root, or of each release. */
  readonly pages: Omit<Folder, "path">;
  /** Folders of the first host, each after the one around it. */
  readonly folders: readonly Folder[];
  /** Folders that systemd makes on both hosts. */
  readonly systemdFolders: readonly Folder[];
  /** Files of the application that exist from the start. */
  readonly files: readonly [string, ...string[]];
  /** A file that the unit keeps open for writing; "": none. */
  readonly openFile: string;
  /** True: a changed configuration restarts the unit. */
  readonly restarts: boolean;
  /** The words of `deploy_include`. */
  readonly included: readonly string[];
  /** True: the operator closes folders to strangers, and keeps some files in a checkout. */
  readonly hasRules: boolean;
  /** The files that may be in that checkout. */
  readonly tracked: readonly string[];
}

/** A distribution's nginx.conf. It serves the folder that has most of the sites. */
export const STOCK_SITE = "events {}\nhttp { server {\nlisten 80;\nroot /var/www;\n} }\n";
/** The file with the access rules, and the folders of the root that they may close. */
export const RULES_FILE = "/etc/nginx/conf.d/shop.conf";
export const CLOSED_FOLDERS = ["staff", "uploads"] as const;

export const FILE_NAMES = ["orders.jsonl", "photo.jpg", "shop.db", "state", "app.log"] as const;

/**
 * Configuration is the folder of a built-in server, with the files that it reads as such. For a
 * unit it is its main file, and its files below /etc or /usr/local/etc. So is a file of a checkout.
 */
export function isConfiguration({ server, configs, tracked }: Site, path: string): boolean {
  if (tracked.includes(path)) return true;
  if (server === "nginx") return isWithin(path, "/etc/nginx") || configs.includes(path);
  return path === configs[0] || isWithin(path, "/etc") || isWithin(path, "/usr/local/etc");
}

export function drawSite(dice: Dice, hasRules: boolean): Site {
  const server = hasRules ? "nginx" : dice.pick<Site["server"]>(["nginx", "unit"]);
  const user = dice.pick<User>([
    "root",
    "shop",
    "www-data",
    server === "unit" ? "dynamic" : "shop",
  ]);
  const base = dice.pick(["/var/www/shop", "/srv/shop"]);
  const hasReleases = dice.happens(250);
  const root = hasReleases
    ? `${base}/current`
    : dice.pick([`${base}/public`, base, "/var/www/html"]);
  const named = user === "dynamic" ? "shop" : user;
  const drawAccess = (): Omit<Folder, "path"> => ({
    owner: dice.pick<User>(["root", "root", "deploy", "www-data", named, named]),
    mode: dice.pick([0o755, 0o755, 0o755, 0o755, 0o775, 0o777]),
  });
  const pages = dice.happens(500) ? { owner: "root" as const, mode: 0o755 } : drawAccess();
  const uploads = hasReleases ? `${base}/shared` : `${root}/uploads`;
  const others = [uploads, `${uploads}/new`, `${base}/data`, `${base}/lib`, "/opt/shop"];
  const configs = drawConfigs(dice, server, base);
  const folders = [
    ...(root === base ? [] : [{ path: base, ...drawAccess() }]),
    { path: hasReleases ? `${base}/releases` : root, ...pages },
    ...others.map((path) => ({ path, ...drawAccess() })),
  ];
  const state = user === "dynamic" ? "/var/lib/private/shop" : "/var/lib/shop";
  const systemdFolders = (server === "unit" ? [state, "/var/cache/shop", "/var/log/shop"] : []).map(
    (path) => ({ path, owner: user, mode: 0o755 }),
  );
  const places = [...others, ...systemdFolders.map(({ path }) => path)];
  const inPlaces = places.map((place) => `${place}/${dice.pick(FILE_NAMES)}`);
  const files: Site["files"] = [`${root}/${dice.pick(FILE_NAMES)}`, ...inPlaces];
  const slashed = (path: string): string => (dice.happens(400) ? `${path}/` : path);
  const included = [
    slashed(isWithin(root, base) && dice.happens(400) ? base : root),
    ...places
      .filter(() => dice.happens(400))
      .map((path) => slashed(path.replace("/private/", "/"))),
    ...inPlaces.filter(() => dice.happens(100)),
    ...configs
      .filter((path) => !/^\/etc\/(?:nginx|shop)\//.test(path))
      .map((path) => (dice.happens(500) && dirname(path) !== base ? dirname(path) : path)),
  ];
  const isStatic = !hasReleases && pages.owner === "root" && pages.mode === 0o755;
  const tracked = [RULES_FILE, "/etc/nginx/users", ...(isStatic ? [`${root}/orders.csv`] : [])];
  return {
    ...{ hasRules, tracked: hasRules ? tracked : [] },
    ...{ server, user, configs, base, root, hasReleases, pages, folders, systemdFolders, files },
    openFile: server === "unit" && dice.happens(300) ? dice.pick(files) : "",
    restarts: server === "unit" && dice.happens(500),
    included: [...new Map(included.map((word) => [word.replace(/\/$/, ""), word])).values()],
  };
}

function drawConfigs(dice: Dice, server: Site["server"], base: string): Site["configs"] {
  const hasMore = dice.happens(400);
  if (server === "nginx") {
    const more = hasMore ? [`${base}/lib/locations.conf`] : [];
    return ["/etc/nginx/nginx.conf", "/etc/nginx/conf.d/shop.conf", ...more];
  }
  const main = dice.pick(["/etc/shop/shop.conf", "/etc/shop/shop.conf", "/opt/shop/shop.conf"]);
  return [main, ...(hasMore ? ["/usr/local/etc/shop/more.conf"] : [])];
}

/** The text of a file of the configuration, without the line that tells its versions apart. */
export function renderConfig({ server, configs, root }: Site, path: string): string {
  if (path !== configs[0]) return "";
  const includes = configs.slice(1).map((one) => `include ${one};\n`);
  if (server === "unit") return `root ${root}\n${includes.join("").replaceAll(";", "")}`;
  const site = `listen 8080;\nroot ${root};\n${includes.join("")}`;
  return `user www-data;\nevents {}\nhttp { server {\n${site}} }\n`;
}

export function renderSite(site: Site): readonly string[] {
  const folders = site.folders.map(({ path, owner, mode }) => {
    return `${path} ${owner} ${mode.toString(8)}`;
  });
  const open = site.openFile === "" ? "" : `, keeps ${site.openFile} open`;
  return [
    `${site.server}, application of ${site.user}${open}${site.restarts ? ", deploy_restart" : ""}`,
    `root ${site.root}, configuration ${site.configs.join(" ")}`,
    `deploy_include=${site.included.join(" ")}`,
    `folders: ${folders.join(", ")}`,
  ];
}
