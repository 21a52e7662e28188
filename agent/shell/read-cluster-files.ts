import { readFileSync, statSync } from "node:fs";
import { hostname, networkInterfaces } from "node:os";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { codeOf, digestText, rememberByText } from "../../base/index.ts";
import type { ClusterConfig, Problem } from "../core/model/index.ts";
import {
  type Authkeys,
  CLUSTER_FILE_NAMES,
  findLocalNode,
  type HostIdentity,
  parseAuthkeys,
  parseClusterFile,
  readYaml,
} from "../wire/index.ts";
import { listOwnAddresses } from "./host-lists.ts";

/** A larger file cannot be a cluster.yaml. */
const FILE_MAX_BYTES = 64 * 1024;

const MISSING = "does not exist";

/** The two files of this host, checked. */
export interface ClusterFiles {
  readonly config: ClusterConfig;
  /** Digest of the text of cluster.yaml, which has to be the same on both hosts. */
  readonly configHash: string;
  readonly authkeys: Authkeys;
  /** The name of the node that this host is. */
  readonly localNode: string;
}

/** The files, or all their problems: missing, unreadable, damaged, or meant for other hosts. */
export type ReadClusterFiles =
  | { readonly kind: "files"; readonly files: ClusterFiles }
  | { readonly kind: "refused"; readonly problems: readonly Problem[] };

/** Reads and checks both files of a folder such as /etc/lb-cluster. */
export function readClusterFiles(
  folder: string,
  // A failure here ends the agent, which is started again; a refusal of its files would be final.
  host: HostIdentity = { hostName: hostname(), addresses: listOwnAddresses(networkInterfaces()) },
): ReadClusterFiles {
  const configPath = join(folder, CLUSTER_FILE_NAMES.config);
  const keyPath = join(folder, CLUSTER_FILE_NAMES.authkey);
  const text = readText(configPath);
  const key = readText(keyPath);
  const problems = [
    ...(typeof text === "string" ? [] : [text]),
    ...(typeof key === "string" ? [] : [typeof text === "string" ? withoutKey(key) : key]),
    ...(typeof key === "string" ? checkKeyFile(keyPath) : []),
  ];
  const authkeys = typeof key === "string" ? parseAuthkeys(key) : null;
  if (typeof key === "string" && authkeys === null) {
    const expected =
      "must be a line of 64 or more hexadecimal digits, the same as on the other host, plus a " +
      "second line during a key rotation";
    problems.push({ code: "bad-authkey", path: keyPath, found: "damaged or too short", expected });
  }
  if (typeof text !== "string") return { kind: "refused", problems };
  const parsed = parseClusterText(configPath, text);
  if (parsed.kind === "refused") {
    return { kind: "refused", problems: [...problems, ...parsed.problems] };
  }
  const local = findLocalNode(parsed.config, host);
  if ("code" in local) problems.push(local);
  if (problems.length > 0 || authkeys === null || "code" in local) {
    return { kind: "refused", problems };
  }
  const { config } = parsed;
  const configHash = digestText(text);
  const localNode = local.name;
  return { kind: "files", files: { config, configHash, authkeys, localNode } };
}

function readText(path: string): string | Problem {
  try {
    const { size } = statSync(path);
    if (size > FILE_MAX_BYTES) {
      const expected = `at most ${FILE_MAX_BYTES} bytes`;
      return { code: "bad-cluster-file", path, found: `${size} bytes`, expected };
    }
    return readFileSync(path, "utf8");
  } catch (error) {
    const code = codeOf(error);
    if (code === "") throw error;
    const isMissing = code === "ENOENT";
    const expected = isMissing
      ? 'run "lbctl cluster setup" on one host and "lbctl cluster join" on the other'
      : "must be readable by the agent";
    const found = isMissing ? MISSING : code;
    return { code: "no-cluster-file", path, found, expected };
  }
}

/** A host with a cluster.yaml belongs to a cluster: it needs that cluster's key, not a new one. */
function withoutKey(problem: Problem): Problem {
  if (problem.found !== MISSING) return problem;
  const expected =
    'run "lbctl cluster token" on the other host, "lbctl cluster join - --force" here';
  return { ...problem, expected };
}

/** Whoever can read the key can be a node of the cluster. */
function checkKeyFile(path: string): readonly Problem[] {
  const { mode, uid } = statSync(path);
  const shown = (mode & 0o7777).toString(8).padStart(4, "0");
  const open =
    (mode & 0o077) === 0
      ? []
      : [{ found: `mode ${shown}`, expected: "must be 0400: others can read it" }];
  const isOwn = uid === 0 || uid === process.getuid?.();
  const foreign = isOwn ? [] : [{ found: `owner ${uid}`, expected: "must belong to root" }];
  return [...open, ...foreign].map((each) => ({ code: "exposed-authkey", path, ...each }));
}

/** Checks the text of a cluster.yaml; `path` names it in the problems. */
export function parseClusterText(path: string, text: string): ReturnType<typeof parseClusterFile> {
  const read = readYamlText(text);
  if (read.kind === "bad") {
    const { found } = read;
    const expected = "must be YAML";
    return { kind: "refused", problems: [{ code: "bad-cluster-file", path, found, expected }] };
  }
  const file = parseClusterFile(read.content);
  if (file.kind === "config") return file;
  const problems = file.problems.map((each) => {
    const isWhole = each.path === CLUSTER_FILE_NAMES.config;
    return { ...each, path: isWhole ? path : `${path}: ${each.path}` };
  });
  return { kind: "refused", problems };
}

/** Every inspection reads the file again. */
const readYamlText = rememberByText((text) => readYaml(parseDocument(text)));
