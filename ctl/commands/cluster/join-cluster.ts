/** `cluster join`: writes the cluster files on the second host, and backs up its old state. */

import { existsSync, mkdirSync, mkdtempSync, renameSync } from "node:fs";
import { dirname, join as pathOf } from "node:path";
import { REVISIONS_FOLDER } from "../../../agent/core/deployment/index.ts";
import { type ClusterTexts, encodeJoinToken, parseAuthkeys } from "../../../agent/wire/index.ts";
import { refused } from "../../ctl-error.ts";
import {
  clusterFilePaths,
  findClusterTexts,
  hasCluster,
  parseConfigText,
  readClusterTexts,
  removeState,
  requireAuthkeys,
  requireLocalNode,
} from "../../host/cluster-texts.ts";
import { PROGRAM } from "../../program-name.ts";
import type { Session } from "../../session.ts";
import type { Call } from "../call.ts";
import { saveBackup } from "../configuration/backup-file.ts";
import { findInForce } from "../configuration/kept-configurations.ts";
import { readToken, refuseUnlessRoot, refuseWhileRunning, writeTexts } from "./found-cluster.ts";

/** Names in the state folder that end so outlive a join. */
export const BACKUP_ENDING = ".backup";
/** In the state folder: the files that `cluster destroy` took off the host. They outlive it. */
export const REMOVED_FOLDER = "removed-files";

/** `cluster token`. Invalid files are refused on this host, where they can be fixed. */
export async function printToken({ paths, terminal }: Session): Promise<void> {
  const texts = readClusterTexts(paths.etc);
  await parseConfigText(texts.config);
  requireAuthkeys(texts.authkey, clusterFilePaths(paths.etc).authkey);
  terminal.data(encodeJoinToken(texts));
}

/** `cluster join -`. The token is never taken from the command line, where others could see it. */
export async function join(call: Call, words: readonly string[]): Promise<void> {
  if (words.length > 1 || (words[0] !== undefined && words[0] !== "-")) {
    throw refused(
      "a token on the command line is visible to every user on this host: give it on standard " +
        `input, "${PROGRAM} cluster join -"`,
    );
  }
  await joinWith(call, await readToken(call));
}

/** Writes the files of the other host's cluster. */
export async function joinWith(call: Call, texts: ClusterTexts): Promise<void> {
  const { paths, terminal } = call;
  const config = await parseConfigText(texts.config);
  const local = requireLocalNode(config);
  const present = findClusterTexts(paths.etc);
  if (hasCluster(paths.etc) && !call.has("force")) {
    if (present?.config !== texts.config || present.authkey !== texts.authkey) {
      const { config: file } = clusterFilePaths(paths.etc);
      const found = hasCommonKey(present, texts)
        ? "differs from the one on the other host"
        : "this host is in another cluster";
      throw refused(`${file}: ${found}; --force replaces it`);
    }
    terminal.out(`This host is already node ${local.name} of cluster '${config.clusterName}'`);
    return;
  }
  await refuseWhileRunning(call);
  refuseUnlessRoot(paths.etc);
  if (!hasCommonKey(present, texts)) leaveState(call, present ?? texts);
  writeTexts(paths.etc, texts);
  terminal.out(`This host has joined cluster '${config.clusterName}' as node ${local.name}`);
  const left = [
    ...(call.has("start") ? [] : [`"${PROGRAM} cluster start"`]),
    ...(call.has("enable") ? [] : [`"${PROGRAM} cluster enable" (starts it at each boot)`]),
  ];
  if (left.length > 0) terminal.out(`Next: ${left.join(" and ")}`);
}

/** True if both belong to one cluster. Only the secret shows that: clusters may share names. */
export function hasCommonKey(present: ClusterTexts | null, texts: ClusterTexts): boolean {
  const here = keysOf(present);
  return keysOf(texts).some((key) => here.includes(key));
}

function keysOf(texts: ClusterTexts | null): readonly string[] {
  const keys = texts === null ? null : parseAuthkeys(texts.authkey);
  return keys === null ? [] : [keys.authkeyHex, keys.otherAuthkeyHex ?? keys.authkeyHex];
}

/**
 * Moves this host's configuration into a backup. It belongs to another cluster, and could otherwise
 * win against that of the serving node and end the service.
 */
function leaveState({ paths, terminal }: Session, texts: ClusterTexts): void {
  const kept = findInForce(paths.lib);
  if (kept !== null) {
    const time = new Date().toISOString().replace(/[-:]|\..*/g, "");
    const file = pathOf(paths.lib, `replaced-${time}${BACKUP_ENDING}`);
    saveBackup(file, texts, kept.cib);
    terminal.out(`Previous configuration: ${file}`);
    terminal.out(`  "${PROGRAM} config restore FILE" brings that cluster back`);
  }
  saveKeptFiles({ paths, terminal });
  removeState(paths.lib, (name) => name.endsWith(BACKUP_ENDING) || name === REMOVED_FOLDER);
}

/** Saves the copies that joins and deployments have kept, before the state folder is emptied. */
export function saveKeptFiles({ paths, terminal }: Pick<Session, "paths" | "terminal">): void {
  const kept = pathOf(paths.lib, REVISIONS_FOLDER, "kept");
  if (!existsSync(kept)) return;
  const time = new Date().toISOString().replace(/[-:]|\..*/g, "");
  const start = pathOf(paths.lib, REMOVED_FOLDER, `replaced-${time}-`);
  mkdirSync(dirname(start), { recursive: true, mode: 0o700 });
  // A script may get here twice in one second.
  const folder = mkdtempSync(start);
  renameSync(kept, folder);
  terminal.out(`The files that the join and deployments had replaced here are in ${folder}`);
}
