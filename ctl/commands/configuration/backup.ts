/** A backup in one file: `cluster.yaml`, the secret, the configuration, revisions. */

import { existsSync, linkSync, mkdirSync, realpathSync, renameSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { execaSync } from "execa";
import {
  checkCib,
  hasSameContent,
  nextVersion,
  parseCib,
} from "../../../agent/core/configuration/index.ts";
import { REVISIONS_FOLDER } from "../../../agent/core/deployment/index.ts";
import { type Cib, hasShape, NO_NOTES, object, TEXT } from "../../../agent/core/model/index.ts";
import {
  CIB_FILE,
  type ClusterTexts,
  GENERATIONS_MAX,
  generationName,
  openRecord,
  parseAuthkeys,
  sealCib,
  sealRecord,
} from "../../../agent/wire/index.ts";
import { isObject, parseJson } from "../../../base/index.ts";
import { failed, refused, refusedBy } from "../../ctl-error.ts";
import {
  parseConfigText,
  readClusterTexts,
  replaceFile,
  requireLocalNode,
} from "../../host/cluster-texts.ts";
import { renderStop } from "../../render/render-deployment.ts";
import type { Session } from "../../session.ts";
import { nameOf, readTextFile } from "../asking/read-text-file.ts";
import { refuseUnlessRoot, refuseWhileRunning, writeTexts } from "../cluster/found-cluster.ts";
import { findInForce, readKept } from "./kept-configurations.ts";

const KIND = "lb-cluster-backup";
const SECRET_MODE = 0o600;
const FOLDER_MODE = 0o750;
/** Room for the largest revision in base64, three times. */
const BYTES_MAX = 256 * 1024 * 1024;
const TEXTS = object({ config: TEXT, authkey: TEXT });

/** Writes the backup into a file that only its owner can read, or to standard output. */
export function writeBackup(
  { paths, terminal }: Session,
  file: string | undefined,
  isForced: boolean,
): void {
  if (file === "") throw refused("the file name is empty");
  const { config, authkey } = readClusterTexts(paths.etc);
  const [{ cib }] = readKept(paths.lib);
  const text = sealBackup({ config, authkey }, cib, paths.lib);
  if (file === undefined || file === "-") {
    terminal.data(text.trimEnd());
    return;
  }
  const there = statSync(file, { throwIfNoEntry: false });
  if (there?.isFile() === false) throw refused(`${file}: is not a file`);
  if (there !== undefined && !isForced) {
    throw refused(`${file}: already exists; --force replaces it`);
  }
  replaceFile(file, text, SECRET_MODE);
  terminal.out(`${file}: written; it holds the shared secret of the cluster: keep it safe`);
}

/** Writes the backup of a cluster that this host leaves, into its state folder. */
export function saveBackup(file: string, texts: ClusterTexts, cib: Cib): void {
  replaceFile(file, sealBackup(texts, cib, dirname(file)), SECRET_MODE);
}

function sealBackup(texts: ClusterTexts, cib: Cib, lib: string): string {
  const hasRevisions = existsSync(join(lib, REVISIONS_FOLDER));
  const more = hasRevisions ? { revisions: runDeployer(["save", lib], "") } : {};
  return sealRecord(KIND, { texts, cib, ...more });
}

/** `lb-deploy` alone knows the store of revisions. */
function runDeployer(words: readonly string[], input: string): string {
  const program = join(dirname(realpathSync(process.argv[1] ?? ".")), "lb-deploy.cjs");
  const options = { input, reject: false, stripFinalNewline: false, maxBuffer: BYTES_MAX } as const;
  const ended = execaSync(process.execPath, [program, ...words], options);
  if (!ended.failed) return ended.stdout;
  const stop = parseJson(ended.stderr ?? "");
  const why = isObject(stop)
    ? renderStop(Object(stop), "")
    : ended.stderr?.trim() || ended.shortMessage;
  throw failed(`revisions of the servers: ${why}`);
}

/** Restores this host while no agent is running. Everything is checked before it is written. */
export async function restoreBackup(session: Session, file: string): Promise<void> {
  const { paths, terminal } = session;
  // pcs adds this ending to the name of a backup, and its users type it.
  const plain = file.replace(/\.tar\.bz2$/, "");
  const found = !existsSync(file) && existsSync(plain) ? plain : file;
  const { texts, cib, revisions } = parseBackup(found);
  const config = await parseConfigText(texts.config);
  const local = requireLocalNode(config);
  const names = config.nodes.map(({ name }) => name);
  const problems = checkCib(cib, names);
  if (problems.length > 0) throw refusedBy(problems);
  await refuseWhileRunning(session);
  refuseUnlessRoot(paths.etc);
  const restored = revisions === "" ? "" : runDeployer(["restore", paths.lib], revisions);
  if (restored !== "") terminal.out(restored.trimEnd());
  writeCib(paths.lib, cib);
  writeTexts(paths.etc, texts);
  const other = names.find((name) => name !== local.name);
  terminal.out(`This host is node ${local.name} of cluster '${config.clusterName}' again`);
  // A node that is still serving must keep running: only one that lost its files is restored.
  terminal.out(
    `Next: "lbctl cluster start"; if ${other} was lost too, restore it the same way first`,
  );
}

function parseBackup(file: string) {
  const opened = openRecord(KIND, readTextFile(file, undefined, BYTES_MAX));
  if (opened.kind === "bad") {
    throw refused(
      `${nameOf(file)}: ${opened.problem}; expected a file written by "lbctl config backup"`,
    );
  }
  const { texts, cib, revisions } = {
    texts: null,
    cib: null,
    revisions: "",
    ...Object(opened.content),
  };
  const parsed = parseCib(cib);
  if (parsed.kind === "damaged") throw refusedBy(parsed.problems);
  if (!hasShape(TEXTS, texts) || parseAuthkeys(texts.authkey) === null) {
    throw refused(`${nameOf(file)}: contains no cluster files`);
  }
  return { texts, cib: parsed.cib, revisions: String(revisions) };
}

/** The existing file, even a damaged one, becomes an older generation, so that nothing is lost. */
function writeCib(folder: string, cib: Cib): void {
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  const path = (name: string): string => join(folder, name);
  const present = findInForce(folder)?.cib;
  if (present !== undefined && hasSameContent(present, cib)) return;
  const next = present === undefined ? cib : nextVersion(cib, present, cib.lastChange);
  if (existsSync(path(CIB_FILE))) {
    for (let number = GENERATIONS_MAX - 1; number >= 1; number--) {
      const name = path(generationName(number));
      if (existsSync(name)) renameSync(name, path(generationName(number + 1)));
    }
    linkSync(path(CIB_FILE), path(generationName(1)));
  }
  const notes = { ...NO_NOTES, command: "lbctl config restore" };
  replaceFile(path(CIB_FILE), sealCib(next, notes), SECRET_MODE);
}
