/** Asks the host's package manager which files it owns. */

import { createHash } from "node:crypto";
import { lstatSync, readFileSync } from "node:fs";
import { execaSync } from "execa";
import { isDebian } from "./host-checks/read-files.ts";
import { keptForLook } from "./in-rounds.ts";

const ARGUMENTS_MAX = 500;
const QUERY_MAX_MS = 60_000;
const OUTPUT_BYTES_MAX = 64_000_000;

/** Each query reads the whole database of dpkg. "": the path has no package. */
const knownOwners = keptForLook<string>();
const knownEdits = keptForLook<readonly string[]>();

/** The package of each path that has one. */
export function findPackages(paths: readonly string[]): Record<string, string> {
  const known = knownOwners();
  const unknown = paths.filter((path) => !known.has(path));
  const found = queryPackages(unknown);
  for (const path of unknown) known.set(path, found[path] ?? "");
  const owners = paths.map((path) => [path, known.get(path) ?? ""] as const);
  return Object.fromEntries(owners.filter(([, name]) => name !== ""));
}

function queryPackages(paths: readonly string[]): Record<string, string> {
  const options = {
    env: { LC_ALL: "C" },
    reject: false,
    maxBuffer: OUTPUT_BYTES_MAX,
    timeout: QUERY_MAX_MS,
  };
  const wanted = new Set(paths);
  const found: Record<string, string> = {};
  for (let at = 0; at < paths.length; at += ARGUMENTS_MAX) {
    const some = paths.slice(at, at + ARGUMENTS_MAX);
    const [command = "", ...words] = isDebian()
      ? ["dpkg-query", "--search", "--", ...some.map((path) => path.replace(/[*?[\\]/g, "\\$&"))]
      : ["rpm", "--query", "--queryformat", "[%{=NAME}: %{FILENAMES}\\n]", "--file", "--", ...some];
    // Both end with an error as soon as one path has no package, and list the others all the same.
    const { stdout, exitCode, code, signal } = execaSync(command, words, options);
    // An empty answer would let a deployment remove the files of packages.
    const isBroken = exitCode === undefined ? code !== "ENOENT" : isDebian() && exitCode > 1;
    if (isBroken) throw new Error(`${command} ended with ${exitCode ?? signal ?? code}`);
    for (const [, name = "", path = ""] of (stdout ?? "").matchAll(
      /^([^\s:,]+)[^\s]*(?: \S+)*?: (\/.*)$/gm,
    )) {
      if (wanted.has(path) && name !== "diversion") found[path] = name;
    }
  }
  return found;
}

/** The files of these packages whose content is no longer the packaged one. */
export function findEdited(packages: readonly string[]): readonly string[] {
  if (packages.length === 0) return [];
  const edited = knownEdits().get(packages.join()) ?? verifyPackages(packages);
  knownEdits().set(packages.join(), edited);
  return edited;
}

function verifyPackages(packages: readonly string[]): readonly string[] {
  const options = { env: { LC_ALL: "C" }, reject: false, timeout: QUERY_MAX_MS };
  const words = ["--verify", ...(isDebian() ? [] : ["--nodeps", "--noscripts"]), ...packages];
  // rpm fails for any edit. A missed one shows when the sites of both hosts are compared.
  const { stdout = "" } = execaSync(isDebian() ? "dpkg" : "rpm", words, options);
  const edited = [...stdout.matchAll(/^..5[^/\n]*(\/.*)$/gm)].map(([, path = ""]) => path);
  return isDebian() ? edited : [...edited, ...findUnverifiedEdits(packages)];
}

/** Edited files that `rpm --verify` skips, because their package says `%verify(not md5)`. */
export function findUnverifiedEdits(query: readonly string[]): readonly string[] {
  const format = "[%{FILEVERIFYFLAGS} %{FILEDIGESTS} %{FILENAMES}\\n]";
  const options = { reject: false, maxBuffer: OUTPUT_BYTES_MAX, timeout: QUERY_MAX_MS };
  const { stdout = "" } = execaSync("rpm", ["--query", "--queryformat", format, ...query], options);
  return [...stdout.matchAll(/^(\d+) ([\da-f]{64}) (\/.*)$/gm)].flatMap(
    ([, flags, packaged, path = ""]) => {
      // The lowest flag asks for the digest.
      if (Number(flags) % 2 === 1) return [];
      try {
        if (!lstatSync(path).isFile()) return [];
        return createHash("sha256").update(readFileSync(path)).digest("hex") === packaged
          ? []
          : path;
      } catch {
        return []; // Like rpm, this takes a missing or unreadable file for no edit.
      }
    },
  );
}

/** The files and folders of a package. */
export function listPackaged(name: string): readonly string[] {
  const options = { reject: false, maxBuffer: OUTPUT_BYTES_MAX, timeout: QUERY_MAX_MS };
  const [command, ...words] = isDebian()
    ? (["dpkg-query", "--listfiles"] as const)
    : (["rpm", "--query", "--list"] as const);
  const { stdout = "" } = execaSync(command, [...words, "--", name], options);
  return stdout.split("\n").filter((line) => line.startsWith("/"));
}
