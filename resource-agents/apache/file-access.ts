/** Who gets a file from httpd: which URLs lead to it, and which sections apply. */
import { basename, dirname, resolve } from "node:path";
import { groupBy, listParents } from "../../base/index.ts";
import { matchesGlob } from "../server-process/expand-glob.ts";
import {
  type FileView,
  findRest,
  folderOfRoot,
  IS_SCRIPT,
  listLoopback,
  matchesPattern,
  type SiteAccess,
  type Way,
} from "../server-process/file-access.ts";
import { ACCESS_DIRECTIVES, isBelow, judgeLayers, type Layer } from "./access-rules.ts";
import { type Directive, openViewReader, type Section } from "./directives.ts";
import { hostOf } from "./site-paths.ts";

const OF_PATHS =
  /^(?:\w*documentroot|(?:script)?alias(?:match)?|allowoverride|accessfilename|sslengine)$/;
const PLACE = /^(?:directory|files|location)(?:match)?$/;
/** Of the sections that httpd merges for a file, in that order. */
const KINDS = ["directory", "directorymatch", "files", "location"] as const;

/** The directives of one section that names folders, files or URLs. */
interface Group {
  /** That section, after those that it lies in. */
  readonly places: readonly Section[];
  readonly directives: readonly Directive[];
}

/** A document root, or an alias. `prefix` is null where the URL is not known. */
interface Mapping {
  readonly folder: string;
  readonly prefix: string | null;
  readonly isScript: boolean;
}

export function readApacheAccess(configFile: string, view: FileView): readonly SiteAccess[] {
  const read = openViewReader(view);
  const all = read(configFile);
  const serverRoot = all.findLast(({ name }) => name === "serverroot")?.args[0] ?? "/";
  const byHost = groupBy(all, hostOf);
  const placesOf = (id: string) => byHost.get(id)?.[0]?.sections[0]?.args ?? [];
  const hosts = [...byHost.keys()].filter((id) => id !== "");
  const listens = all.flatMap(({ name, args }) => (name === "listen" ? args.slice(0, 1) : []));
  // The main server answers only where no virtual host does.
  const own = listens.filter((place) => !hosts.flatMap(placesOf).some((one) => covers(one, place)));
  const main = selectRules(byHost.get("") ?? []);
  const files = new Map<string, readonly Directive[]>();
  const readFile = (path: string): readonly Directive[] => {
    if (!files.has(path)) files.set(path, selectRules(read(path)));
    return files.get(path) ?? [];
  };
  const around = { serverRoot, readFile };
  // A virtual host does not inherit the rewrite rules of the main server itself.
  const inherited = main.filter(({ name, sections }) => sections[0] || !name.startsWith("rewrite"));
  return [
    ...(own.length > 0 ? [describeSite([main, []], own, around)] : []),
    ...hosts.map((id) =>
      describeSite([inherited, selectRules(byHost.get(id) ?? [])], placesOf(id), around),
    ),
  ];
}

/** True if a virtual host takes all requests that come to a `Listen`. */
function covers(host: string, listen: string): boolean {
  const [, address = "", port = "*"] = /^(.*?)(?::(\d+|\*))?$/.exec(host) ?? [];
  const isEverywhere = /^(?:\*|_default_)$/.test(address);
  if (port === "*") return isEverywhere;
  return listen === host || (isEverywhere && listen.replace(/^.*:/, "") === port);
}

/** The directives that decide who gets a file with `GET`. */
function selectRules(all: readonly Directive[]): readonly Directive[] {
  const isForFiles = ({ name, args }: Section): boolean =>
    name.startsWith("limit") ? args.includes("GET") === (name === "limit") : !/^proxy/.test(name);
  return all.filter(
    ({ name, sections }) =>
      (OF_PATHS.test(name) || ACCESS_DIRECTIVES.test(name)) && sections.every(isForFiles),
  );
}

function describeSite(
  [main, own]: readonly [readonly Directive[], readonly Directive[]],
  listens: readonly string[],
  {
    serverRoot,
    readFile,
  }: { serverRoot: string; readFile: (path: string) => readonly Directive[] },
): SiteAccess {
  const all = [...main, ...own];
  const mappings = listMappings([...own, ...main], all, serverRoot);
  const groups = toGroups(all);
  const names = all.findLast(({ name }) => name === "accessfilename")?.args ?? [".htaccess"];
  const hasTls = all.some(({ name, args }) => name === "sslengine" && /^on$/i.test(args[0] ?? ""));
  const findWay = (mapping: Mapping, path: string): Way | null => {
    const rest = findRest(mapping.folder, path);
    if (rest === null || !(rest === "" || rest.startsWith("/") || mapping.folder.endsWith("/")))
      return null;
    const url = mapping.prefix === null ? null : mapping.prefix + rest;
    const first = mappings.find(({ prefix }) => url && prefix !== null && isBelow(url, prefix));
    if (first !== undefined && first !== mapping) return { keepsOut: "all", conditions: [] };
    const readOverrides = (folder: string) => names.flatMap((one) => readFile(`${folder}/${one}`));
    const way = judgeLayers(listLayers(groups, { path, url }, readOverrides), {
      path,
      url,
      hasTls,
    });
    const more = [...listLoopback(listens), ...(mapping.isScript ? [IS_SCRIPT] : [])];
    return { ...way, conditions: [...way.conditions, ...more] };
  };
  const lines = all.map(({ name, args, sections }) => [
    ...sections.map((one) => [one.name, one.args]),
    [name, args],
  ]);
  return {
    key: JSON.stringify([listens, serverRoot, lines]),
    roots: [...new Set(mappings.map(({ folder }) => folderOfRoot(folder)))],
    listWays: (path) => mappings.flatMap((mapping) => findWay(mapping, path) ?? []),
  };
}

/** The aliases in the order in which httpd tries them, and then the document root. */
function listMappings(ownFirst: readonly Directive[], all: readonly Directive[], top: string) {
  const aliases = ownFirst.flatMap(({ name, args, sections }): Mapping | [] => {
    if (!name.includes("alias")) return [];
    const [path, location] = [args.at(-1) ?? "", sections.at(-1)];
    const isPlain = args.length > 1 ? !name.endsWith("match") : location?.name === "location";
    const prefix = (args.length > 1 ? args[0] : location?.args[0]) ?? "";
    const folder = isPlain ? resolve(top, path) : folderOfRoot(path);
    const isScript = name.startsWith("script");
    return { folder, prefix: isPlain ? prefix.replace(/\/$/, "") : null, isScript };
  });
  const root =
    all.findLast(({ name }) => name === "virtualdocumentroot") ??
    all.findLast(({ name }) => name === "documentroot");
  const folder = resolve(top, root?.args[0] ?? "");
  return [...aliases, ...(root === undefined ? [] : [{ folder, prefix: "", isScript: false }])];
}

function toGroups(directives: readonly Directive[]): readonly Group[] {
  const placesOf = ({ sections }: Directive) => sections.filter(({ name }) => PLACE.test(name));
  return [...groupBy(directives, (one) => placesOf(one).at(-1)?.id ?? "").values()].map((own) => ({
    places: own.slice(0, 1).flatMap(placesOf),
    directives: own,
  }));
}

/** All that applies to a file: the server, its folders from the top, its name, and its URL. */
function listLayers(
  groups: readonly Group[],
  file: { readonly path: string; readonly url: string | null },
  readOverrides: (folder: string) => readonly Directive[],
): readonly Layer[] {
  const { path, url } = file;
  const select = (some: readonly Group[], kind: (typeof KINDS)[number] | "") =>
    some.filter(
      ({ places }) => kindOf(places.at(-1)) === kind && places.every((one) => applies(one, file)),
    );
  const toLayers = (some: readonly Group[], subject: string): readonly Layer[] =>
    some.map(({ directives }) => ({ directives, subject }));
  const ofFolders = select(groups, "directory");
  const overriding: Group[] = [];
  let mayOverride = false;
  const folders = ["", ...listParents(path).filter((one) => one !== "/")].flatMap((folder) => {
    const depth = folder.split("/").length;
    const own = ofFolders.filter(({ places }) => splitFolder(places.at(-1)).length === depth);
    for (const { name, args } of own.flatMap(({ directives }) => directives))
      if (name === "allowoverride") mayOverride = args[0]?.toLowerCase() !== "none";
    const overrides = mayOverride ? toGroups(readOverrides(folder)) : [];
    overriding.push(...overrides);
    return toLayers([...own, ...select(overrides, "")], path.slice(folder.length + 1));
  });
  const named = [...groups, ...overriding];
  return [
    ...toLayers(select(groups, ""), url ?? ""),
    ...folders,
    ...KINDS.slice(1).flatMap((kind) => toLayers(select(named, kind), path)),
  ];
}

function kindOf(section: Section | undefined): string {
  if (section === undefined) return "";
  const kind = section.name.replace("match", "");
  return kind === "directory" && patternOf(section) !== null ? "directorymatch" : kind;
}

/** The expression of a section; null: it names a path. */
function patternOf({ name, args: [first = "", second = ""] }: Section): string | null {
  return name.endsWith("match") ? first : first === "~" ? second : null;
}

function splitFolder(section: Section | undefined): readonly string[] {
  return (section?.args[0] ?? "").replace(/\/+$/, "").split("/");
}

function applies(section: Section, { path, url }: { path: string; url: string | null }): boolean {
  const [kind, pattern, [given = ""]] = [kindOf(section), patternOf(section), section.args];
  const subject = kind === "files" ? basename(path) : kind === "location" ? url : path;
  if (subject === null) return given === "/";
  if (pattern !== null) {
    const matches = (text: string): boolean => matchesPattern(pattern, text) === true;
    return matches(subject) || (kind === "directorymatch" && matches(dirname(path)));
  }
  if (kind === "location" && !/[*?[]/.test(given)) return isBelow(subject, given);
  const [parts, names] = [splitFolder(section), subject.split("/")];
  const fits = kind === "directory" ? parts.length < names.length : parts.length === names.length;
  return fits && parts.every((part, at) => matchesGlob(part, names[at] ?? ""));
}
