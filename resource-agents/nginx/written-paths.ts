/** The logs and folders that nginx creates whenever it loads a configuration, also in a test. */
import { resolve } from "node:path";
import { readAccounts, statOf } from "../../linux/host-checks/index.ts";
import type { NginxBuild } from "./build.ts";

const TEMPORARY = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
const NO_FILE = /^(?:off$|stderr$|syslog:|memory:|\/dev\/(?!shm\/))|\$/;
const OWNER_RIGHTS = 0o700;

interface Line {
  readonly name: string;
  readonly args: readonly string[];
  readonly block: readonly Line[] | null;
}

export interface NginxWrittenPaths {
  readonly logs: readonly string[];
  /** Temporary folders and caches. */
  readonly folders: readonly string[];
  /** The workers' user, who becomes the owner of those folders. */
  readonly user: string;
}

/** `all` has the directives of every level. Defaults count unless `http` overrides them. */
export function findWrittenPaths(
  all: readonly Line[],
  build: NginxBuild,
  prefix: string,
): NginxWrittenPaths {
  const valuesOf = (names: RegExp) =>
    all.flatMap(({ name, args }) => (names.test(name) ? args.slice(0, 1) : []));
  const built = (name: string) =>
    build.options.find((word) => word.startsWith(`--${name}=`))?.replace(/^.*?=/, "");
  const http = all.find(({ name, block }) => name === "http" && block !== null)?.block;
  const hasDefault = (directive: string) => http?.every(({ name }) => name !== directive) === true;
  const temporary = TEMPORARY.filter((use) => hasDefault(`${use}_temp_path`)).map(
    (use) => built(`http-${use.replace("_", "-")}-temp-path`) ?? `${use}_temp`,
  );
  const accessLog = hasDefault("access_log")
    ? (built("http-log-path") ?? "logs/access.log")
    : "off";
  const errorLog = built("error-log-path") ?? "logs/error.log";
  const toPaths = (words: readonly string[]) => [
    ...new Set(words.filter((word) => !NO_FILE.test(word)).map((word) => resolve(prefix, word))),
  ];
  return {
    logs: toPaths([errorLog, accessLog, ...valuesOf(/^(?:access|error)_log$/)]),
    folders: toPaths([...temporary, ...valuesOf(/_(?:cache|temp)_path$/)]),
    user: valuesOf(/^user$/)[0] ?? built("user") ?? "nobody",
  };
}

/** The existing folders whose owner or mode nginx would correct. */
export function listAlteredFolders({ folders, user }: NginxWrittenPaths): readonly string[] {
  const users = readAccounts("/etc/passwd");
  return folders.filter((folder) => {
    const stat = statOf(folder);
    if (stat === null) return false;
    return users.get(stat.uid) !== user || (stat.mode & OWNER_RIGHTS) !== OWNER_RIGHTS;
  });
}
