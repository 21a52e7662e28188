/** Tells the folders that a server or its application can write to, such as those of uploads. */
import type { Stats } from "node:fs";
import { dirname, join } from "node:path";
import { listFolder, readText, statOf } from "../../linux/host-checks/index.ts";

/** The users under which distributions run servers and PHP. */
const USUAL_USERS = ["www-data", "apache", "nginx", "haproxy", "nobody"];
const USER_LINE = /^[ \t]*(?:user[ \t]+|export APACHE_RUN_USER=)"?([\w.-]+)/gim;
/** Files of a folder whose owners are looked at. */
const SAMPLED_MAX = 50;

/** The document root of Debian and of httpd on Enterprise Linux. */
export const STOCK_ROOT = "/var/www/html";

/** A test for folders. A caller that has looked at the folder already passes the result. */
export type WriteTest = (folder: string, stat?: Stats | null) => boolean;

/** `configs` are the server's main files, which may name its user. */
export function openWriteTest(configs: readonly string[]): WriteTest {
  const texts = configs.flatMap((path) => [path, join(dirname(path), "envvars")]).map(readText);
  const named = [...texts.join("\n").matchAll(USER_LINE)].map(([, name]) => name);
  const mayWrite = openUserTest([...USUAL_USERS, ...named].filter((name) => name !== "root"));
  return (folder, stat = statOf(folder)) => stat?.isDirectory() === true && mayWrite(folder, stat);
}

/** A test for the files and folders that one of these users, by name or number, can write to. */
export function openUserTest(given: readonly (string | undefined)[]): WriteTest {
  const users = readTable("/etc/passwd").filter(
    ([name, , uid]) => name !== "" && (given.includes(name) || given.includes(uid)),
  );
  const names = new Set(users.map(([name]) => name));
  const groups = readTable("/etc/group").filter(([, , , members = ""]) =>
    members.split(",").some((name) => names.has(name)),
  );
  const uids = [...users.map(([, , uid]) => uid), ...given].map(Number);
  const gids = [...users.map(([, , , gid]) => gid), ...groups.map(([, , gid]) => gid)].map(Number);
  const isOwn = (stat: Stats | null): boolean => stat !== null && uids.includes(stat.uid);
  return (folder, stat = statOf(folder)) => {
    if (stat === null || !(stat.isDirectory() || stat.isFile())) return false;
    if (stat.mode & 0o002 || (stat.mode & 0o200 && isOwn(stat))) return true;
    if ((stat.mode & 0o020) === 0) return false;
    // An ACL shows only as the group's right, and in the files that the server has created.
    // A folder of uploads in a root that editors share is no such sign.
    const isCreated = (name: string): boolean => {
      const inner = statOf(join(folder, name));
      return isOwn(inner) && inner?.isFile() === true;
    };
    return gids.includes(stat.gid) || listFolder(folder).slice(0, SAMPLED_MAX).some(isCreated);
  };
}

function readTable(file: string): readonly (readonly string[])[] {
  return readText(file)
    .split("\n")
    .map((line) => line.split(":"));
}
