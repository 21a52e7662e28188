/** Finds the units that have the ports of clients, and describes one as a server. */
import { existsSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import type { NameValues } from "../../agent/core/model/index.ts";
import { findBuiltInServer, isLiteralWord, NOT_OF_A_SERVER } from "../../base/index.ts";
import { fullUnitName } from "../../resource-agents/external/systemd-unit.ts";
import { locateProgram } from "../../resource-agents/external/unit-server/describe-server.ts";
import {
  askUnit,
  isPublic,
  isRunning,
  listClientSockets,
  type UnitFacts,
} from "../../resource-agents/external/unit-server/unit-facts.ts";
import {
  isInOwnFolder,
  listUnitFiles,
  readStatements,
} from "../../resource-agents/external/unit-server/unit-paths.ts";
import { findEdited, findPackages } from "../../resource-agents/find-packages.ts";
import {
  findSocketOwners,
  listFolder,
  readLink,
  readListening,
  readText,
  statOf,
  unitOfProcess,
} from "../../resource-agents/host-checks/index.ts";
import { runCommand } from "../../resource-agents/index.ts";
import { refused } from "../ctl-error.ts";
import { findPages } from "./find-pages.ts";
import { type Note, WEB_PORTS } from "./plan-steps.ts";
import type { ServerRecipe } from "./recipe.ts";

const RECIPE_PAGE = "docs/recipes/any-server.md";
export const EXPECTED_SERVER = "expected httpd, nginx, haproxy, a systemd service, or none";
const ASK_MAX_MS = 30_000;
/** These hold the published ports of all containers, and are no server themselves. */
const ENGINES = ["docker", "containerd", "podman", "snap.docker.dockerd"];
/** Files of the host, and those that servers write, which a command line may name too. */
const NOT_CONFIGURATION = [
  /^\/(?:run|tmp|dev|proc|sys|s?bin|lib|usr(?!\/local\/etc)|var(?!\/www))\//,
  /^\/etc\/(?:hosts|hostname|passwd|group|resolv\.conf|localtime|timezone|machine-id)$/,
  /^\/etc\/(?:ssl\/certs|pki\/ca-trust)(?:\/ca-|\/extracted|$)/,
  /\.(?:log|pid|lock|sock|db|sqlite3?)$|\/acme[^/]*\.json$/,
];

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
export async function describeUnit(name: string, config: string | undefined) {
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
  const paths = [...(config === undefined ? [] : [resolve(config)]), ...findConfig(facts, words)];
  const pages = await findPages(sockets, paths, words);
  const quoted = [...new Set(paths)].map((path) => (/\s/.test(path) ? `"${path}"` : path));
  const parameters: NameValues = {
    ports: ports.join(" "),
    ...(paths.length > 0 && { config: quoted.join(" ") }),
    ...(pages.length > 0 && { pages: pages.join(" ") }),
  };
  return { parameters, ownFiles: listOwnUnitFiles(facts), notes: noteUnknown(name, facts, pages) };
}

/** The host's ports in options such as `-p 8080:80`. */
export function listPublished(words: readonly string[]): readonly number[] {
  const options = words.join(" ").matchAll(/ (?:-p|--publish)[ =]?(?:\S+:)?(\d+):\d+/g);
  return [...options].map(([, port]) => Number(port));
}

/** The files of its command line, and its folder in /etc. `root` prefixes all paths, for tests. */
export function findConfig(
  facts: Pick<UnitFacts, "id" | "program" | "workingFolder" | "isContainer">,
  words: readonly string[],
  root = "",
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
  const program = hasFile || facts.isContainer ? "" : basename(facts.program);
  const names = [facts.id.replace(/[@.].*/, ""), program];
  const folders = [...new Set(names.filter(Boolean))]
    .map((name) => `/etc/${name}`)
    .filter((path) => isInOwnFolder(path) && statOf(root + path)?.isDirectory());
  // Without an option, programs look for a file of their own name.
  const usual = folders.flatMap((folder) =>
    listFolder(root + folder)
      .filter((file) => /^[^.]+\.(?:conf|cfg|ini|json|toml|ya?ml)$/.test(file))
      .filter((file) => [...names, "config"].includes(file.replace(/\..*/, "")))
      .map((file) => join(folder, file)),
  );
  return [...new Set([...given, ...(hasFile ? [] : usual), ...folders])];
}

/** The folder stands for the drop-ins in it, so that a later one is deployed too. */
function listOwnUnitFiles(facts: UnitFacts): readonly string[] {
  const files = listUnitFiles(facts);
  const owners = findOwners(files);
  const edited = findEdited([...new Set(Object.values(owners))]);
  const folder = `/etc/systemd/system/${facts.id}.d`;
  const own = files
    .filter((path) => owners[path] === undefined || edited.includes(path))
    // A drop-in for all services belongs to the host.
    .filter((path) => !/\/service\.d\//.test(path))
    .map((path) => (path.startsWith(`${folder}/`) ? folder : path));
  return [...new Set(own)].filter((path) => isLiteralWord(path) && !NOT_OF_A_SERVER.test(path));
}

/** dpkg may know a file below /usr by its path from before the merge of /usr, or the reverse. */
function findOwners(paths: readonly string[]): Record<string, string> {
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
function readWords({ mainPid, words }: UnitFacts): readonly string[] {
  return [...words, ...readText(`/proc/${mainPid}/cmdline`).split("\0").slice(1)];
}

function noteUnknown(name: string, facts: UnitFacts, pages: readonly string[]): readonly Note[] {
  const texts = [
    `the backends and the log of ${name} are not known, and the data that it writes, such as ` +
      `its own certificates, is not kept the same on both hosts; see ${RECIPE_PAGE}`,
    ...(pages.length > 0
      ? []
      : [`${name} has answered no page, so a deployment checks only that its ports open`]),
    ...facts.triggers.map((unit) => `${unit} starts ${name}, and is neither copied nor managed`),
  ];
  return texts.map((text) => ({ text, command: "" }));
}
