/** The two files of this host's cluster: reading, and writing them whole or not at all. */

import { randomBytes } from "node:crypto";
import {
  chmodSync,
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { hostname, networkInterfaces } from "node:os";
import { dirname, join, resolve } from "node:path";
import type { ClusterConfig, ClusterNode } from "../../agent/core/model/index.ts";
import {
  AUTHKEY_BYTES,
  type Authkeys,
  CLUSTER_FILE_NAMES,
  type ClusterTexts,
  encodeAuthkeys,
  findLocalNode,
  type HostIdentity,
  parseAuthkeys,
  parseClusterFile,
  readYaml,
} from "../../agent/wire/index.ts";
import { canonicalAddress, isHostAddress, messageOf } from "../../base/index.ts";
import { failed, refused, refusedBy, systemCode, systemFailure } from "../ctl-error.ts";
import { PROGRAM } from "../program-name.ts";

const CONFIG_MODE = 0o644;
const AUTHKEY_MODE = 0o400;
const FOLDER_MODE = 0o755;
/** Hint for getting the secret back. */
const AUTHKEY_WAY =
  `get it from the other host: run "${PROGRAM} cluster token" there and ` +
  `"${PROGRAM} cluster join - --force" here`;
/** Hint for getting a host into a cluster. */
export function adviseWayIn(): string {
  // ccs has described a cluster here, and the first host makes its key.
  if (existsSync("/etc/cluster/cluster.conf")) {
    return (
      'run "service cman start" on the first host of cluster.conf, and join on the second: ' +
      "ssh FIRST pcs cluster token | pcs cluster join -"
    );
  }
  return 'run "lbctl init" on one host and "lbctl join" on the other';
}

export function clusterFilePaths(folder: string): ClusterTexts {
  return {
    config: join(folder, CLUSTER_FILE_NAMES.config),
    authkey: join(folder, CLUSTER_FILE_NAMES.authkey),
  };
}

export function hasCluster(folder: string): boolean {
  return existsSync(clusterFilePaths(folder).config);
}

/** The texts of both files; throws when this host is in no cluster, or has lost the secret. */
export function readClusterTexts(folder: string): ClusterTexts {
  if (!hasCluster(folder)) throw notInCluster(folder);
  const paths = clusterFilePaths(folder);
  if (!existsSync(paths.authkey)) throw refused(`${paths.authkey} does not exist; ${AUTHKEY_WAY}`);
  return {
    config: readFileSync(paths.config, "utf8"),
    authkey: readFileSync(paths.authkey, "utf8"),
  };
}

/** The texts of both files; null if one is missing or the secret is damaged. */
export function findClusterTexts(folder: string): ClusterTexts | null {
  const paths = clusterFilePaths(folder);
  if (!existsSync(paths.config) || !existsSync(paths.authkey)) return null;
  const texts = readClusterTexts(folder);
  return parseAuthkeys(texts.authkey) === null ? null : texts;
}

export function notInCluster(folder: string): Error {
  return refused(
    `this host is not in a cluster: ${clusterFilePaths(folder).config} does not exist; ` +
      adviseWayIn(),
  );
}

/** The configuration of a cluster.yaml text. Throws with every problem in it. */
export async function parseConfigText(text: string): Promise<ClusterConfig> {
  const { parseDocument } = await import("./yaml-reader.ts");
  const read = readYaml(parseDocument(text));
  if (read.kind === "bad") throw refused(`cluster.yaml: ${read.found}`);
  const file = parseClusterFile(read.content);
  if (file.kind === "refused") throw refusedBy(file.problems);
  return file.config;
}

/** The content of cluster.yaml in a folder. Throws if the cluster files are missing or bad. */
export function readClusterConfig(folder: string): Promise<ClusterConfig> {
  return parseConfigText(readClusterTexts(folder).config);
}

/** The keys in the text of an authkey file. Throws if it is damaged; `name` begins that line. */
export function requireAuthkeys(text: string, name = "authkey"): Authkeys {
  const keys = parseAuthkeys(text);
  if (keys === null) throw refused(`${name}: damaged or too short`);
  return keys;
}

/** The node that this host is; throws when it is not a node, or lacks the node's addresses. */
export function requireLocalNode(config: ClusterConfig): ClusterNode {
  const host = readHost();
  const found = findLocalNode(config, host);
  if ("code" in found) throw refusedBy([found]);
  const own = new Set(host.addresses.map(canonicalAddress));
  const missing = found.addresses.filter((address) => !own.has(canonicalAddress(address)));
  if (missing.length > 0) {
    const has = host.addresses.filter(isHostAddress).join(", ");
    const setup = `${PROGRAM} cluster setup`;
    const way = `it has ${has || "none"}; "${setup}" takes addr=ADDRESS after a name`;
    throw refused(
      ...missing.map((each) => `node ${found.name}: this host does not have ${each}; ${way}`),
    );
  }
  return found;
}

/** A new shared secret, as its file holds it. */
export function makeAuthkey(): string {
  return encodeAuthkeys({ authkeyHex: makeAuthkeyHex(), otherAuthkeyHex: null });
}

export function makeAuthkeyHex(): string {
  return randomBytes(AUTHKEY_BYTES).toString("hex");
}

/**
 * Writes both files. Neither is touched before both are on the disk under other names; then the
 * secret comes first, so that a cluster.yaml is never there without it.
 */
export function writeClusterTexts(folder: string, texts: ClusterTexts): void {
  requireAuthkeys(texts.authkey);
  makeFolder(folder);
  const paths = clusterFilePaths(folder);
  const names = [paths.authkey, paths.config];
  try {
    writeNew(paths.authkey, texts.authkey, AUTHKEY_MODE);
    writeNew(paths.config, texts.config, CONFIG_MODE);
    for (const path of names) renameSync(newName(path), path);
  } catch (error) {
    throw notWritten(`${paths.config} and ${paths.authkey}`, error);
  } finally {
    // Removes what an interrupted call has left; after a complete one there is nothing.
    for (const path of names) rmSync(newName(path), { force: true });
  }
  syncFolder(folder);
}

/** Throws when this path, or one above it, exists and is not a folder. */
export function refuseUnlessFolder(folder: string): void {
  const [nearest] = nearestAndMissing(folder);
  if (statSync(nearest).isDirectory()) return;
  // The folder itself is named as it was typed.
  throw refused(`${nearest === resolve(folder) ? folder : nearest} is a file; expected a folder`);
}

/** Makes a folder and those above it, one by one: `recursive` never ends below /proc. */
function makeFolder(folder: string): void {
  refuseUnlessFolder(folder);
  const [nearest, ...missing] = nearestAndMissing(folder);
  for (const path of missing) {
    try {
      mkdirSync(path, { mode: FOLDER_MODE });
      chmodSync(path, FOLDER_MODE); // Regardless of the umask.
    } catch (error) {
      if (systemCode(error) !== "ENOENT") throw error;
      throw failed(`${folder} cannot be created: ${nearest} does not allow new folders`);
    }
  }
}

/** The nearest path that exists, and those below it that do not, from the top. */
function nearestAndMissing(folder: string): readonly [nearest: string, ...missing: string[]] {
  const missing: string[] = [];
  let path = resolve(folder);
  while (!existsSync(path) && dirname(path) !== path) {
    missing.unshift(path);
    path = dirname(path);
  }
  return [path, ...missing];
}

/** Replaces the file of the secret, whole or not at all. */
export function replaceAuthkey(folder: string, text: string): void {
  requireAuthkeys(text);
  replaceFile(clusterFilePaths(folder).authkey, text, AUTHKEY_MODE);
}

/**
 * Writes a file, whole or not at all; an existing file is replaced. Throws one line that names the
 * file and says why it was not written.
 */
export function replaceFile(path: string, text: string, mode: number): void {
  try {
    writeNew(path, text, mode);
    renameSync(newName(path), path);
  } catch (error) {
    throw notWritten(path, error);
  } finally {
    rmSync(newName(path), { force: true });
  }
  syncFolder(dirname(path));
}

/** One line that says why a file was not written; only system errors are converted. */
export function notWritten(path: string, error: unknown): unknown {
  const code = systemCode(error);
  if (code === "") return error;
  // Such as "ENOSPC: no space left on device, write".
  const [, reason = code] = /^\w+: ([^,]+)/.exec(messageOf(error)) ?? [];
  const why = code === "ENOENT" ? "there is no such folder" : reason;
  return systemFailure(code, `${path}: not written: ${why}`);
}

export function removeClusterTexts(folder: string): void {
  const { config, authkey } = clusterFilePaths(folder);
  rmSync(config, { force: true });
  rmSync(authkey, { force: true });
}

/** Removes the state that the agent keeps between runs, except for entries that are to stay. */
export function removeState(folder: string, isKept = (_name: string) => false): void {
  if (!existsSync(folder)) return;
  for (const name of readdirSync(folder).filter((each) => !isKept(each))) {
    rmSync(join(folder, name), { recursive: true, force: true });
  }
}

export function readHost(): HostIdentity {
  const addresses = Object.values(networkInterfaces())
    .flatMap((entries) => entries ?? [])
    .map(({ address }) => address);
  return { hostName: hostname(), addresses };
}

function newName(path: string): string {
  return `${path}.new`;
}

function writeNew(path: string, text: string, mode: number): void {
  const temporary = newName(path);
  rmSync(temporary, { force: true });
  const file = openSync(temporary, "wx", mode);
  try {
    // On a disk that is nearly full, `writeSync` would write a part and report no error.
    writeFileSync(file, text);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
  chmodSync(temporary, mode); // Regardless of the umask.
}

function syncFolder(path: string): void {
  const folder = openSync(path, "r");
  try {
    fsyncSync(folder);
  } finally {
    closeSync(folder);
  }
}
