/**
 * What a server needs of its host beside the deployed files. The first host describes it in the
 * join secret or in a backup, so that a new host can report every obstacle before it is changed.
 */

import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import {
  isWithin,
  listParents,
  NOT_OF_A_SERVER,
  nameFirst,
  renderRsync,
} from "../../base/index.ts";
import { findEdited, findPackages } from "../../linux/find-packages.ts";
import {
  listFolder,
  openOwnerNames,
  readAccounts,
  readText,
  statOf,
} from "../../linux/host-checks/index.ts";
import { findWays, lstatOf } from "../../site/files/real-paths.ts";
import { walk } from "../../site/files/walk.ts";
import {
  describeLimit,
  isIncludable,
  listOverLimit,
  listOwnFiles,
  listTooLarge,
  withoutPackaged,
} from "../../site/inventory/choose-files.ts";
import { COPIED_MAX, type InventoryItem, SEED_MAX } from "../../site/inventory/index.ts";
import { databaseOf } from "../../site/plan/by-products.ts";
import { commandLine } from "../command-line.ts";
import type { PeerLink } from "../doctor/find-ways.ts";
import type { Paths } from "../paths.ts";
import { describeApplications, listNeeded, noteUncovered } from "./application-needs.ts";
import { describeNames, type OtherHost, planNames } from "./backend-names.ts";
import { readUnit } from "./find-units.ts";
import { type FoundServer, inventoryOf, type NamedServer, readServer } from "./look-at-servers.ts";
import { noteSources } from "./note-sources.ts";
import { findOwnLines, isForClients } from "./own-lines.ts";
import { command, type InitStep, type Note } from "./plan-steps.ts";
import { type HostNeeds, isUnit, listIncluded } from "./recipe.ts";
import { listSubjects, noteUnsavedLabels } from "./selinux-needs.ts";
import { noteUnit } from "./unit-notes.ts";

/** A folder here would be gone after a boot; the server's unit has to create it. */
const VOLATILE = /^\/(?:run|var\/run|dev|proc)(?:\/|$)/;
const SETTING = /^[ \t]*(?:export[ \t]+)?(\w+)=/gm;
const NAMED_MAX = 8;

export const NO_NEEDS: HostNeeds = { folders: [], names: {}, owners: [], variables: {}, notes: [] };

/** Describes this host. `unitFiles` are the drop-ins and environment files of the servers. */
export async function readHostNeeds(
  servers: readonly NamedServer[],
  ips: readonly string[],
  paths: Paths,
  { local, peer }: PeerLink,
) {
  const all = await Promise.all(servers.map((one) => readServer(one, paths)));
  const nameOf = openOwnerNames();
  const written = all
    .flatMap(({ needs }) => needs?.folders ?? [])
    .filter((path) => !VOLATILE.test(path));
  const selinux = Object.fromEntries(all.flatMap((one) => Object.entries(one.selinux)));
  const labelled = listSubjects(selinux, "label");
  const folders = describeFolders([...written, ...labelled]);
  const copied = all.flatMap(listCopied);
  const backends = new Set(
    all.flatMap((one) => one.backends).map(({ host }) => host.toLowerCase()),
  );
  const applications = describeApplications(listNeeded(all));
  const units = await Promise.all(
    servers.flatMap(({ name }) => (isUnit(name) ? readUnit(name) : [])),
  );
  // The number stands for a group that needs no check.
  const users = units.flatMap((one) => (one?.user ? `${one.user}:${one.group || 0}` : []));
  const needs: HostNeeds = {
    folders,
    names: describeNames(backends, { name: hostname(), address: local }),
    owners: [...new Set([...copied.flatMap((path) => statOf(path) ?? []).map(nameOf), ...users])],
    variables: Object.fromEntries(all.flatMap(listVariables)),
    ...(Object.keys(selinux).length > 0 && { selinux }),
    ...(Object.keys(applications).length > 0 && { applications }),
    notes: [
      ...all.flatMap(({ sources, mainFiles, configs }) =>
        noteSources(sources, [...mainFiles, ...configs], ips),
      ),
      ...all.flatMap(noteUdp),
      ...all.flatMap((one) => noteUnit(one, all)),
      ...all.flatMap((one) => noteUncovered(one, copied)),
      ...all.flatMap((one) => [...findOwnLines(one, ips).notes, ...noteLeftOut(one, peer)]),
      ...(await noteUnsavedLabels(labelled)),
    ],
  };
  return {
    needs,
    unitFiles: all.flatMap((one) =>
      withoutIncluded(one, [...listDropIns(one.unit), ...listEnvironmentFiles(one.unit)]),
    ),
  };
}

function noteUdp({ unit, udpListeners, server }: FoundServer): readonly Note[] {
  const listeners = udpListeners.filter(isForClients);
  const kinds = new Set(listeners.map(({ isQuic }) => (isQuic ? "HTTP/3" : "UDP")));
  const text =
    `${unit} serves ${[...kinds].join(" and ")}. A planned move keeps TCP connections only, so ` +
    "these clients have to connect again";
  const source =
    `if ${unit} answers UDP from the host's own address, as some servers do that listen on ` +
    "0.0.0.0, clients of the virtual IP discard its answers. The cluster cannot see that, so try " +
    "a client, and look for a setting that answers from the address that was asked";
  return [
    ...(kinds.size === 0 ? [] : [text]),
    ...(kinds.has("UDP") && isUnit(server.name) ? [source] : []),
  ].map((one) => ({ text: one, command: "" }));
}

/** The access to these folders and to those above them, outermost first. */
export function describeFolders(paths: readonly string[]): HostNeeds["folders"] {
  const nameOf = openOwnerNames();
  return [...new Set(paths.flatMap((path) => [...listParents(path), path]))].flatMap((path) => {
    const stat = statOf(path);
    return stat?.isDirectory()
      ? [{ path, mode: (stat.mode & 0o7777).toString(8), owner: nameOf(stat) }]
      : [];
  });
}

/** The note for the files of the servers' units, which no deployment copies. */
export function noteUnitFiles(files: readonly string[]): readonly Note[] {
  return note(
    withoutStock(files),
    "not copied, as settings of one host; copy what the other needs",
  );
}

/** Leaves out the unedited files of packages, which the other host has too. */
function withoutStock(files: readonly string[]): readonly string[] {
  const owners = findPackages(files);
  const edited = findEdited([...new Set(Object.values(owners))]);
  return files.filter((path) => owners[path] === undefined || edited.includes(path));
}

/** The files of a server that is known only as a unit are deployed with its others. */
function withoutIncluded({ server }: FoundServer, files: readonly string[]): readonly string[] {
  const tops = isUnit(server.name) ? listIncluded(server.parameters) : [];
  return files.filter((path) => !tops.some((top) => isWithin(path, top)));
}

function listDropIns(unit: string): readonly string[] {
  const own = `/etc/systemd/system/${unit}.service`;
  const paths = [own, ...listFolder(`${own}.d`).map((name) => join(`${own}.d`, name))];
  return paths.filter((path) => statOf(path)?.isFile());
}

function listEnvironmentFiles(unit: string): readonly string[] {
  return [`/etc/default/${unit}`, `/etc/sysconfig/${unit}`].filter(
    (path) => listSettings(path).length > 0,
  );
}

function listSettings(file: string): readonly string[] {
  return [...readText(file).matchAll(SETTING)].map(([, name = ""]) => name);
}

function listVariables(found: FoundServer) {
  const { unit, configs } = found;
  const used = new Set(
    configs.flatMap(
      (path) =>
        readText(path)
          .replace(/#.*/g, "")
          .match(/(?<=\$\{?)\w+/g) ?? [],
    ),
  );
  return withoutIncluded(found, listEnvironmentFiles(unit)).flatMap((file) =>
    listSettings(file).flatMap((name) => (used.has(name) ? [[name, file] as const] : [])),
  );
}

/** The files and folders that a new host gets, for their owners. */
function listCopied({ source }: FoundServer): readonly string[] {
  const { items, scope } = inventoryOf(source);
  const tops = items.filter(
    (one) => one.notCopied === null || (scope.data.includes(one.path) && isSeeded(one)),
  );
  const others = new Set(items.map(({ path }) => path));
  const found: string[] = [];
  for (const { path: top } of tops) {
    const visit = (path: string, held: string) => {
      if (path !== top && others.has(path)) return "pass";
      found.push(path);
      return lstatOf(held)?.isDirectory() ? "enter" : "pass";
    };
    walk(top, { visit, onUnread: () => "pass" });
  }
  return found;
}

function isSeeded({ files, bytes, isPastLimit, data }: InventoryItem): boolean {
  const limit = data === undefined ? SEED_MAX : COPIED_MAX;
  return !isPastLimit && files <= limit.files && bytes <= limit.bytes;
}

function noteLeftOut({ source }: FoundServer, peer: string): readonly Note[] {
  const { items, scope } = inventoryOf(source);
  const having = (holds: (item: InventoryItem) => boolean): readonly string[] =>
    items
      .filter((one) => !one.isMissing && one.form !== "link" && holds(one))
      .map(({ path }) => path);
  const isData = ({ path, compared }: InventoryItem) =>
    scope.data.includes(path) && compared !== "no";
  const left = listOwnFiles(source);
  const large = [
    ...listTooLarge(source, left.filter(isIncludable)),
    ...having((one) => one.notCopied === "too-large" || (isData(one) && !isSeeded(one))),
  ];
  const leftOf = (role: InventoryItem["role"]) =>
    having(
      (one) => one.role === role && one.notCopied === "not-included" && one.compared === "yes",
    );
  const copy = (paths: readonly string[], why: string): readonly Note[] => {
    const command = renderRsync({ ...findWays(paths), to: peer });
    return note(paths, `${why}; to copy it`).map((one) => ({ ...one, command }));
  };
  return [
    ...note(
      listOverLimit(items),
      `too large: ${describeLimit()}, so the join will fail. Leave it out of deploy_include, or ` +
        "name its large parts in deploy_exclude, and copy them by hand",
    ),
    ...copy(large, "too large for a deployment"),
    ...copy(
      [...left.filter((path) => isIncludable(path) && !large.includes(path)), ...leftOf("linked")],
      "not in deploy_include",
    ),
    ...copy(
      left.filter((path) => !isIncludable(path) && !NOT_OF_A_SERVER.test(path)),
      "deploy_include cannot name a path with a blank or a *",
    ),
    ...note(
      left.filter((path) => NOT_OF_A_SERVER.test(path)),
      "other programs use this folder too, so it is not copied; copy what the server needs",
    ),
    ...note(
      leftOf("variable-root"),
      "a root with a variable is not copied; add its folder to deploy_include",
    ),
    ...note(
      withoutStock(withoutPackaged(having(({ notCopied }) => notCopied === "guessed"))),
      "named in the configuration, and not copied; if it is needed, add it to deploy_include",
    ),
    ...note(
      having(({ kind }) => kind === "shared"),
      "on shared storage; mount it on both hosts",
    ),
    ...note(
      having((one) => isData(one) && one.data === undefined),
      "the server can write there, so deployments leave it alone; keep it in sync",
    ),
    ...note(
      having(({ data, path }) => data !== undefined && databaseOf(path) === path),
      "data of the server. The other host gets it when it joins, but a pair does not replicate " +
        "data: after a move, clients miss what was written since",
    ),
  ];
}

/** The first paths, and the number of the others. */
export function namePaths(paths: readonly string[]): string {
  return nameFirst(paths, NAMED_MAX);
}

function note(paths: readonly string[], what: string): readonly Note[] {
  const all = [...new Set(paths)];
  return all.length === 0 ? [] : [{ text: `${namePaths(all)}: ${what}`, command: "" }];
}

/** One line for each need that only the operator can meet on this host. */
export function listUnmet(
  { folders, owners, variables }: HostNeeds,
  source: string,
): readonly string[] {
  const wanted = [
    ...owners,
    ...folders.flatMap(({ path, owner }) => (existsSync(path) ? [] : owner)),
  ];
  const lacking = (file: string, at: number): readonly string[] => {
    const known = new Set(readAccounts(file).values());
    const names = new Set(wanted.map((owner) => owner.split(":")[at] ?? ""));
    return [...names].filter((name) => !known.has(name) && !/^\d+$/.test(name));
  };
  const adding = [
    ...lacking("/etc/group", 1).map((name) => commandLine(["groupadd", "-f", "--system", name])),
    ...lacking("/etc/passwd", 0).map((name) => commandLine(["useradd", "-N", "--system", name])),
  ];
  const unset = Object.entries(variables).filter(
    ([name, file]) => !listSettings(file).includes(name),
  );
  return [
    ...(adding.length === 0
      ? []
      : [`this host lacks owners of the files of ${source}; first: ${adding.join("; ")}`]),
    ...unset.map(
      ([name, file]) =>
        `the configuration uses ${name}, which ${file} sets on ${source}; first set it here too`,
    ),
  ];
}

/** Creates the missing folders and names. An undo keeps the folders, which have logs by then. */
export async function planNeeds(
  { folders, names }: HostNeeds,
  other: OtherHost,
): Promise<readonly InitStep[]> {
  const missing = folders.filter(({ path }) => !existsSync(path));
  const creating = missing.map(({ path, mode, owner }) => {
    const [user = "", group = ""] = owner.split(":");
    return command("install", "-d", "-m", mode, "-o", user, "-g", group, "--", path);
  });
  const text = `create ${missing.map(({ path }) => path).join(", ")}`;
  return [
    ...(missing.length === 0 ? [] : [{ text, run: creating }]),
    ...(await planNames(names, other)),
  ];
}
