/** Chooses the files of a unit that the other host gets, by asking systemd and the packages. */
import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { basename } from "node:path";
import { isLiteralWord, isWithin, NOT_OF_A_SERVER } from "../../base/index.ts";
import { findEdited, findPackages, listPackaged } from "../../linux/find-packages.ts";
import { listFolder, readInterfaces, readText, statOf } from "../../linux/host-checks/index.ts";
import { listTexts } from "../../resource-agents/external/unit-server/search-files.ts";
import type { UnitSettings } from "../../resource-agents/external/unit-server/settings.ts";
import type { UnitFacts } from "../../resource-agents/external/unit-server/unit-facts.ts";
import {
  isInOwnFolder,
  listSitePaths,
  listUnitFiles,
} from "../../resource-agents/external/unit-server/unit-paths.ts";
import { readWriter } from "../../resource-agents/external/unit-server/unit-writes.ts";
import type { ServerWriter } from "../../resource-agents/server-process/server-files.ts";
import { pathsOf } from "../../resource-agents/server-process/site-path.ts";
import { openUserTest } from "../../resource-agents/server-process/written-folders.ts";
import { isTooLargeToCopy } from "../../site/files/former-files.ts";
import { withoutPackaged } from "../../site/inventory/choose-files.ts";
import { findTree } from "../../site/inventory/index.ts";

/** Files of the host, and those that servers write, which a command line may name too. */
export const NOT_CONFIGURATION = [
  /^\/(?:run|tmp|dev|proc|sys|s?bin|lib|usr(?!\/local\/etc)|var(?!\/www))\//,
  /^\/etc\/(?:hosts|hostname|passwd|group|resolv\.conf|localtime|timezone|machine-id)$/,
  /^\/etc\/(?:ssl\/certs|pki\/ca-trust)(?:\/ca-|\/extracted|$)/,
  /\.(?:log|pid|lock|sock|db|sqlite3?)$|\/acme[^/]*\.json$/,
];
/** Places that belong to the host or to its users. They are never copied without `--include`. */
const OF_THE_HOST = [
  /^\/(?:home|root|boot|run|tmp|dev|proc|sys|s?bin|lib\w*|var(?!\/www\/))(?:\/|$)/,
  /^\/usr\/(?!local\/|share\/)/,
  /^\/etc\/(?:g?shadow|aliases|mailname|fstab|mtab|krb5|sudoers|nsswitch|os-release|hosts\.)/,
  /^\/etc\/(?:ssh|ssl|pki|letsencrypt|systemd|network|netplan|pam\.d|lb-cluster)(?:\/|$)/,
  ...NOT_CONFIGURATION.slice(1),
];
const KEY = /-----BEGIN [A-Z ]*(?:PRIVATE KEY|CERTIFICATE)-----/;
const TEXT_BYTES_MAX = 1_000_000;
/** A copied file may name a file that names another one. */
const ROUNDS_MAX = 4;
const ADDED_MAX = 20;

/** The words for `deploy_include`. `includes`: the operator's; null: only the unit's own files. */
export async function chooseUnitFiles(
  facts: UnitFacts,
  settings: UnitSettings,
  includes: readonly string[] | null,
): Promise<readonly string[]> {
  const chosen = [...listOwnUnitFiles(facts)];
  if (includes === null) return chosen;
  const trees = [...settings.config.filter(isInOwnFolder).map(findTree), ...includes];
  const isNew = (path: string): boolean =>
    ![...trees, ...chosen].some((top) => isWithin(path, top));
  const mayCopy = openCopyTest(await readWriter(facts, settings));
  const { workingFolder } = facts;
  const isWhole =
    mayCopyPlace(workingFolder) && findOwners([workingFolder])[workingFolder] === undefined;
  if (isWhole && isNew(workingFolder) && !isTooLargeToCopy(workingFolder))
    chosen.push(workingFolder);
  const edited = findEdited(listOwnPackages(facts)).filter((path) => path.startsWith("/etc/"));
  chosen.push(...edited.filter((path) => isNew(path) && mayCopy(path)));
  const limit = chosen.length + ADDED_MAX;
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const paths = listSitePaths(facts, { ...settings, included: [...chosen, ...includes] });
    const named = pathsOf(paths, "guessed").filter(
      (path) => isNew(path) && path !== facts.program && mayCopyPlace(path),
    );
    const added = withoutPackaged(named).filter((path) => isNew(path) && mayCopy(path));
    // The rest is named in the plan.
    if (added.length === 0 || chosen.length + added.length > limit) break;
    chosen.push(...added);
  }
  return chosen.filter((path) => !chosen.some((top) => top !== path && isWithin(path, top)));
}

/** False for a place that is the host's, or that `deploy_include` cannot name. */
export function mayCopyPlace(path: string): boolean {
  const isOfHost = NOT_OF_A_SERVER.test(path) || OF_THE_HOST.some((one) => one.test(path));
  return !isOfHost && isLiteralWord(path) && existsSync(path);
}

/** Returns a test that refuses keys, files with this host's name or address, and possible data. */
function openCopyTest({ users, open }: ServerWriter): (path: string) => boolean {
  const mayWrite = openUserTest(users);
  return (path) => {
    const stat = statOf(path);
    if (!mayCopyPlace(path) || open.includes(path) || isTooLargeToCopy(path)) return false;
    const isOfRoot = users.length === 0 && !path.startsWith("/usr/") && stat?.isFile();
    if (!path.startsWith("/etc/") && (isOfRoot || mayWrite(path))) return false;
    if (stat?.isFile()) return !KEY.test(readSmall(path)) && !namesThisHost(readSmall(path));
    const inner = [
      ...listFolder(path).map((name) => `${path}/${name}`),
      ...listTexts([path], () => true),
    ];
    return stat?.isDirectory() === true && !inner.some((one) => KEY.test(readSmall(one)));
  };
}

function readSmall(path: string): string {
  const stat = statOf(path);
  return stat?.isFile() && stat.size <= TEXT_BYTES_MAX ? readText(path) : "";
}

/** True if a text has this host's own name or one of its addresses, outside of comments. */
export function namesThisHost(text: string): boolean {
  const ips = Object.values(readInterfaces())
    .flatMap((all = []) => all)
    .flatMap(({ address, internal }) => (internal ? [] : address));
  const [name = ""] = hostname().split(".");
  const words = text.replace(/#.*/g, "").split(/[^\w.:-]+/);
  return words.some((word) => {
    const [host = ""] = word.split(":");
    return ips.includes(word) || ips.includes(host) || host.split(".", 1)[0] === name;
  });
}

/** The folder stands for the drop-ins in it, so that a later one is deployed too. */
function listOwnUnitFiles(facts: UnitFacts): readonly string[] {
  const sockets = facts.triggers
    .filter((name) => name.endsWith(".socket"))
    .flatMap((name) => [`/etc/systemd/system/${name}`, `/etc/systemd/system/${name}.d`])
    .filter((path) => existsSync(path));
  const files = listUnitFiles(facts);
  const owners = findOwners(files);
  const edited = findEdited([...new Set(Object.values(owners))]);
  const folder = `/etc/systemd/system/${facts.id}.d`;
  const own = files
    .filter((path) => owners[path] === undefined || edited.includes(path))
    // A drop-in for all services belongs to the host.
    .filter((path) => !/\/service\.d\//.test(path) && !isWithin(path, folder));
  return [...new Set([...own, ...sockets, folder])].filter(
    (path) => isLiteralWord(path) && !NOT_OF_A_SERVER.test(path),
  );
}

/** The package of its unit, or that of its program if the unit has the program's name. */
function listOwnPackages({ id, mainFile, program }: UnitFacts): readonly string[] {
  const isNamesake = id.replace(/[@.].*/, "") === basename(program);
  return [...new Set(Object.values(findOwners([mainFile, ...(isNamesake ? [program] : [])])))];
}

/** The folders in /etc that its package has under a name like its own: /etc/bind of bind9. */
export function listPackageFolders(facts: UnitFacts): readonly string[] {
  return listOwnPackages(facts).flatMap((name) =>
    listPackaged(name).filter((path) => {
      const [, folder] = /^\/etc\/([^/.]{3,})(?:\.d)?$/.exec(path) ?? [];
      return folder !== undefined && name.startsWith(folder) && statOf(path)?.isDirectory();
    }),
  );
}

/** dpkg may know a file below /usr by its path from before the merge of /usr, or the reverse. */
export function findOwners(paths: readonly string[]): Record<string, string> {
  const twinOf = (path: string) => (path.startsWith("/usr/") ? path.slice(4) : `/usr${path}`);
  const isMerged = (path: string): boolean => /^(?:\/usr)?\/(?:lib|s?bin)\//.test(path);
  const found = findPackages([...paths, ...paths.filter(isMerged).map(twinOf)]);
  return Object.fromEntries(
    paths.flatMap((path) => {
      const owner = found[path] ?? found[twinOf(path)];
      return owner === undefined ? [] : [[path, owner]];
    }),
  );
}
