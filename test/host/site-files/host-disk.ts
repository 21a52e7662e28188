/** The files of one host. This runs in the host's own root, and nowhere else. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { basename, dirname, join } from "node:path";
import {
  type Folder,
  isConfiguration,
  renderConfig,
  type Site,
  STOCK_SITE,
  USER_IDS,
} from "./random-site.ts";
import type { Write } from "./random-steps.ts";

/** Only the root of a host has this file. */
export const HOST_MARK = "/is-a-test-host";
/** The folder that both hosts have in common. */
export const SHARED = "/shared";
export const CHECKOUT = `${SHARED}/checkout`;
export const STATE_FOLDER = "/var/lib/lb-cluster";

const TOPS = ["/etc", "/opt", "/srv", "/usr/local", "/var"];
const NOT_OF_THE_SITE = /\/lb-cluster$|^\/etc\/(?:passwd|group|hosts|systemd)$/;
const SQLITE_HEADER = `SQLite format 3\0${" ".repeat(100)}\n`;

/** `text` is the content of a file or the target of a link. `access` has owner and mode. */
export interface Entry {
  readonly kind: "file" | "link" | "folder";
  readonly text: string;
  readonly access: string;
}

export type Snapshot = Readonly<Record<string, Entry>>;

/** A write that has happened, at its real path. Null: there was or is no such file. */
export interface Written {
  readonly write: Write;
  readonly path: string;
  readonly before: string | null;
  readonly after: string | null;
  /** For a write during a command on a site with rules: the host's files at that moment. */
  readonly files?: Snapshot;
}

/** Makes the host as it is after the installation of its packages. */
export function reinstall(site: Site): void {
  assert.ok(fs.existsSync(HOST_MARK), "this would empty the folders of a real host");
  for (const top of [...TOPS, "/run", "/sys"]) fs.rmSync(top, { recursive: true, force: true });
  for (const path of [...TOPS, "/var/www", "/var/lib", "/usr/local/etc", "/run/lb-cluster"])
    fs.mkdirSync(path, { recursive: true });
  const users = Object.entries(USER_IDS).filter(([name]) => name !== "dynamic");
  put("/etc/passwd", users.map(([name, id]) => `${name}:x:${id}:${id}::/:/bin/sh\n`).join(""));
  put("/etc/group", users.map(([name, id]) => `${name}:x:${id}:\n`).join(""));
  if (site.server === "nginx") put(site.configs[0], site.hasRules ? STOCK_SITE : "events {}\n");
  for (const folder of site.systemdFolders) makeFolder(folder);
  if (site.user === "dynamic") fs.symlinkSync("private/shop", "/var/lib/shop");
}

/** Makes the site of the first host. Each file has version 0. */
export function putSite(site: Site): void {
  fs.rmSync(CHECKOUT, { recursive: true, force: true });
  for (const folder of site.folders) makeFolder(folder);
  if (site.hasReleases) switchRelease(site, 1);
  for (const path of site.configs) put(path, "");
  const pages = ["index.html", "about.html"].map((name) => `${site.root}/${name}`);
  for (const path of new Set([...site.configs, ...site.tracked, ...pages, ...site.files])) {
    const user = site.files.includes(path) ? site.user : site.pages.owner;
    write(site, { host: "ip1", how: "rewrites", path, user, version: 0 });
  }
}

/** Makes a release with a start page, and points the root at it. */
export function switchRelease({ base, root, pages }: Site, number: number): void {
  const path = `${base}/releases/${number}`;
  makeFolder({ path, ...pages });
  put(`${path}/index.html`, `${path}\nv0\n`);
  fs.symlinkSync("../../shared", `${path}/uploads`);
  fs.symlinkSync(`releases/${number}`, `${root}.new`);
  fs.renameSync(`${root}.new`, root);
}

/** Null: nothing was done, because the host lacks the folder. Only one missing folder is made. */
export function write(site: Site, given: Write): Written | null {
  const { how, user, version } = given;
  const folder = dirname(given.path);
  const mayMake = folder !== site.root && fs.existsSync(dirname(folder));
  if (mayMake && fs.lstatSync(folder, { throwIfNoEntry: false }) === undefined)
    makeFolder({ path: folder, owner: user, mode: 0o755 });
  if (!fs.existsSync(folder)) return null;
  const path = join(fs.realpathSync(folder), basename(given.path));
  const before = fs.existsSync(path) ? fs.readFileSync(path, "utf8") : null;
  if (how === "removes") {
    fs.rmSync(path, { force: true });
    return { write: given, path, before, after: null };
  }
  const isConfig = isConfiguration(site, path);
  const head = path.endsWith(".db") ? SQLITE_HEADER : `${path}\n`;
  const start = isConfig ? renderConfig(site, path) + editRules(before ?? "", given) : head;
  const line = isConfig ? `keepalive_requests ${version};\n` : `v${version}\n`;
  const after = `${how === "appends" ? (before ?? start) : start}${line}`;
  if (how === "replaces") fs.rmSync(path, { force: true });
  fs.writeFileSync(path, after);
  if (!isConfig && (before === null || how === "replaces"))
    fs.chownSync(path, USER_IDS[user], USER_IDS[user]);
  return { write: given, path, before, after };
}

/** The access rules of a file, with the one that this write adds or removes. */
export function editRules(text: string, { rule }: Pick<Write, "rule">): string {
  const start = `location /${rule?.folder}/ `;
  const others = (text.match(/^location .*\n/gm) ?? []).filter((line) => !line.startsWith(start));
  return others.join("") + (rule?.lines ? `${start}{ ${rule.lines} }\n` : "");
}

export function put(path: string, text: string): void {
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(path, text);
}

/** All entries below these folders, by their real paths. */
export function takeSnapshot(tops: readonly string[] = TOPS): Snapshot {
  const found: Record<string, Entry> = {};
  const visit = (path: string): void => {
    const stat = fs.lstatSync(path, { throwIfNoEntry: false });
    if (stat === undefined) return;
    const access = `${stat.uid}:${stat.gid} ${(stat.mode & 0o7777).toString(8)}`;
    if (stat.isFile()) found[path] = { kind: "file", text: fs.readFileSync(path, "utf8"), access };
    if (stat.isSymbolicLink()) found[path] = { kind: "link", text: fs.readlinkSync(path), access };
    if (!stat.isDirectory()) return;
    found[path] = { kind: "folder", text: "", access };
    for (const inner of fs.readdirSync(path).map((name) => join(path, name)))
      if (!NOT_OF_THE_SITE.test(inner)) visit(inner);
  };
  for (const top of tops) visit(top);
  return found;
}

function makeFolder({ path, owner, mode }: Folder): void {
  fs.mkdirSync(path, { recursive: true });
  fs.chownSync(path, USER_IDS[owner], USER_IDS[owner]);
  fs.chmodSync(path, mode);
}
