/** Finds the units that have the ports of clients, and describes one as a server. */
import { existsSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import type { NameValues } from "../../agent/core/model/index.ts";
import { findBuiltInServer } from "../../base/index.ts";
import { runCommand } from "../../linux/child-process.ts";
import {
  findSocketOwners,
  listFolder,
  readLink,
  readListening,
  readText,
  statOf,
  unitOfProcess,
} from "../../linux/host-checks/index.ts";
import { fullUnitName } from "../../resource-agents/external/systemd-unit.ts";
import { locateProgram } from "../../resource-agents/external/unit-server/describe-server.ts";
import { readStatements } from "../../resource-agents/external/unit-server/search-files.ts";
import { readSettings } from "../../resource-agents/external/unit-server/settings.ts";
import {
  askUnit,
  isPublic,
  isRunning,
  listClientSockets,
  listProcesses,
  type UnitFacts,
} from "../../resource-agents/external/unit-server/unit-facts.ts";
import {
  isInOwnFolder,
  listSearched,
  listUnitFiles,
} from "../../resource-agents/external/unit-server/unit-paths.ts";
import { refused } from "../ctl-error.ts";
import {
  chooseUnitFiles,
  findOwners,
  listPackageFolders,
  NOT_CONFIGURATION,
} from "./choose-unit-files.ts";
import { findPages } from "./find-pages.ts";
import { type Note, WEB_PORTS } from "./plan-steps.ts";
import type { ServerRecipe } from "./recipe.ts";

type Pages = Awaited<ReturnType<typeof findPages>>;

const RECIPE_PAGE = "docs/recipes/any-server.md";
export const EXPECTED_SERVER = "expected httpd, nginx, haproxy, a systemd service, or none";
const ASK_MAX_MS = 30_000;
/** These hold the published ports of all containers, and are no server themselves. */
const ENGINES = ["docker", "containerd", "podman", "snap.docker.dockerd"];
/** Programs that run the code of others. Their folders in /etc are not the server's. */
const INTERPRETER =
  /^(?:python|perl|ruby|php|node|nodejs|java|lua|dotnet|mono|(?:ba|da)?sh|env)[\d.]*$/;
/** A unit without a main process, as one with an init script, may have several servers. */
const PROCESSES_MAX = 8;

/** A service without a built-in agent, by its name without `.service`. */
export interface ListeningUnit {
  readonly name: string;
  readonly ports: readonly number[];
}

/** The service without a built-in agent that has this socket, if there is one. */
export function findUnitAt(inode: string): string | undefined {
  // systemd holds the socket of a socket unit too.
  const pid = findSocketOwners(inode).find((owner) => owner.pid !== 1)?.pid ?? 0;
  const name = unitOfProcess(pid)?.replace(/\.service$/, "");
  const program = basename(readLink(`/proc/${pid}/exe`) ?? "");
  const isOther = name === undefined || findBuiltInServer(name) || findBuiltInServer(program);
  return isOther || ENGINES.includes(name) ? undefined : name;
}

/** The services that listen beyond loopback, except the built-in servers. */
export function listListeningUnits(): readonly ListeningUnit[] {
  const ports = new Map<string, Set<number>>();
  for (const { inode, port } of readListening().filter(isPublic)) {
    const name = findUnitAt(inode);
    if (name !== undefined) ports.set(name, (ports.get(name) ?? new Set()).add(port));
  }
  return [...ports].map(([name, all]) => ({ name, ports: [...all].sort((a, b) => a - b) }));
}

/** Null: systemd does not run, or has no such service. */
export async function readUnit(name: string): Promise<UnitFacts | null> {
  const run: typeof runCommand = (command, words) =>
    runCommand(command, words, { timeoutMs: ASK_MAX_MS });
  const facts = await askUnit({ run }, fullUnitName(name));
  return facts?.load === "loaded" ? facts : null;
}

/**
 * The parameters of a unit that is to become a server, and the files of the unit that no package
 * brings. Throws unless it serves clients now: nothing else tells its ports.
 */
export async function describeUnit(
  name: string,
  { config, includes }: { config: string | undefined; includes: readonly string[] | null },
) {
  const facts = await readUnit(name);
  const refuse = (why: string): Error => refused(`--server ${name}: ${why}`);
  if (facts === null) throw refuse(`is no unit of this host; ${EXPECTED_SERVER}`);
  if (ENGINES.includes(name)) {
    throw refuse(`runs all containers; expected the unit of one, see ${RECIPE_PAGE}`);
  }
  if (!isRunning(facts)) throw refuse(`is ${facts.active}; first: systemctl start ${facts.id}`);
  if (facts.mainFile.startsWith("/run/")) {
    throw refuse("is gone after a boot; expected a unit with a file in /etc/systemd/system");
  }
  const words = readWords(facts);
  const published = facts.isContainer ? [...WEB_PORTS, ...listPublished(words)] : [];
  const sockets = listClientSockets(facts, published);
  const ports = [...new Set(sockets.map(({ port }) => port))].sort((a, b) => a - b);
  if (ports.length === 0) throw refuse("listens on no TCP port that clients could reach");
  if (config !== undefined && !existsSync(config))
    throw refused(`--config ${config}: no such file`);
  const given = config === undefined ? [] : [resolve(config)];
  const named = [...words, ...listRequired(readStatements(listUnitFiles(facts)))];
  const paths = [
    ...new Set([...given, ...findConfig(facts, named, "", listPackageFolders(facts))]),
  ];
  const known = { ...readSettings({ parameters: {} }), config: paths };
  const ownFiles = await chooseUnitFiles(facts, known, includes);
  const included = [...ownFiles, ...(includes ?? [])];
  const found = await findPages(sockets, listSearched(facts, { ...known, included }), words);
  const { pages } = found;
  const quoted = paths.map((path) => (/\s/.test(path) ? `"${path}"` : path));
  const parameters: NameValues = {
    ports: ports.join(" "),
    ...(paths.length > 0 && { config: quoted.join(" ") }),
    ...(pages.length > 0 && { pages: pages.join(" ") }),
    deploy_restart: "true",
  };
  return { parameters, ownFiles, notes: noteUnknown(name, paths, found) };
}

/** The paths in /etc without which systemd does not start a unit that has this text. */
export function listRequired(text: string): readonly string[] {
  return text.match(/(?<=^(?:Condition|Assert)(?:Path|File|Directory)\w+=\|?)\/etc\/\S+/gm) ?? [];
}

/** The host's ports in options such as `-p 8080:80`. */
export function listPublished(words: readonly string[]): readonly number[] {
  const options = words.join(" ").matchAll(/ (?:-p|--publish)[ =]?(?:\S+:)?(\d+):\d+/g);
  return [...options].map(([, port]) => Number(port));
}

/**
 * The files of its command line, and those in /etc that have its name. `root` prefixes all paths,
 * for tests. `packaged`: the folders in /etc that its package has for it.
 */
export function findConfig(
  facts: Pick<UnitFacts, "id" | "program" | "workingFolder" | "isContainer">,
  words: readonly string[],
  root = "",
  packaged: readonly string[] = [],
): readonly string[] {
  const given = words
    .slice(1)
    // The second path of a container's volume is inside of the container.
    .map((word) => (facts.isContainer ? word.replace(/:\/.*/, "") : word))
    .flatMap((word) => word.split(/[=,:]/))
    .filter((word) => /^[^-].*[./]|^\//.test(word))
    .map((word) => resolve(facts.workingFolder, word))
    .filter((path) => path !== facts.program && !NOT_CONFIGURATION.some((one) => one.test(path)))
    .filter((path) => {
      const stat = statOf(root + path);
      return stat?.isFile() || (stat?.isDirectory() && isInOwnFolder(path));
    });
  const hasFile = given.some((path) => statOf(root + path)?.isFile());
  // The program may be an interpreter or a container engine, whose folder is not the server's.
  const isOwn = !hasFile && !facts.isContainer && !INTERPRETER.test(basename(facts.program));
  const own = [facts.id.replace(/[@.].*/, ""), isOwn ? basename(facts.program) : ""].filter(
    Boolean,
  );
  const folders = [
    ...own.flatMap((name) => [`/etc/${name}`, `/etc/${name}.d`]),
    ...packaged,
  ].filter((path) => isInOwnFolder(path) && statOf(root + path)?.isDirectory());
  const names = [...own, ...packaged.map((path) => basename(path))];
  // Without an option, programs look for a file of their own name.
  const usual = ["/etc", ...folders].flatMap((folder) =>
    listFolder(root + folder)
      .filter((file) => /^[^.]+\.(?:conf|cfg|ini|json|toml|ya?ml)$/.test(file))
      .filter((file) =>
        (folder === "/etc"
          ? [...own, ...own.map((name) => `${name}d`)]
          : [...names, "config"]
        ).includes(file.replace(/\..*/, "")),
      )
      .map((file) => join(folder, file)),
  );
  return [...new Set([...given, ...(hasFile ? [] : usual), ...folders])];
}

/** What another host has to install: the programs, and the unit if a package has it. */
export function listUnitNeeds(facts: UnitFacts | null): ServerRecipe["needs"] {
  if (facts === null) return [];
  const programs = [facts.program, ...facts.reloaders].flatMap((one) => locateProgram(one) ?? []);
  const owners = findOwners([...programs, facts.mainFile]);
  const files = new Set([...programs, ...(facts.mainFile in owners ? [facts.mainFile] : [])]);
  return [...files].map((file) => ({ file, package: owners[file] ?? "" }));
}

/** True if the command line or the files of a unit name one of these ports, as for a backend. */
export async function namesPort(name: string, ports: readonly number[]): Promise<boolean> {
  const facts = ports.length === 0 ? null : await readUnit(name);
  if (facts === null) return false;
  const words = readWords(facts);
  const text = `${readStatements(findConfig(facts, words))} ${words.join(" ")}`;
  const numbers = new Set(text.match(/\b\d+\b/g));
  return ports.some((port) => numbers.has(String(port)));
}

/** The process has the values of the variables, but may have overwritten its command line. */
function readWords(facts: UnitFacts): readonly string[] {
  const pids = facts.mainPid === 0 ? listProcesses(facts).slice(0, PROCESSES_MAX) : [facts.mainPid];
  const lines = pids.map((pid) => readText(`/proc/${pid}/cmdline`).split("\0"));
  return [...facts.words, ...lines.flatMap((words) => words.slice(1))];
}

function noteUnknown(name: string, config: readonly string[], found: Pages): readonly Note[] {
  const texts = [
    `a pair does not replicate the data that ${name} writes, and its backends and its log are ` +
      `not known; see ${RECIPE_PAGE}`,
    config.length === 0 &&
      `no configuration of ${name} was found; if it has any, name it with --config FILE`,
    found.pages.length === 0 &&
      `${name} has answered no page, so no answer of the two hosts can be compared. "Ready" ` +
        "will only mean that it has started with these files, and listens",
    found.isCut &&
      `${name} may have more sites than the ${found.pages.length} that are compared; keep the ` +
        "important ones in the parameter pages",
  ];
  return texts.flatMap((text) => (text ? { text, command: "" } : []));
}
