/** A backup in one file: `cluster.yaml`, the secret, the configuration, revisions, host needs. */

import { existsSync, linkSync, mkdirSync, renameSync, statSync } from "node:fs";
import { join } from "node:path";
import {
  checkCib,
  hasSameContent,
  nextVersion,
  parseCib,
} from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  hasShape,
  listPrimitives,
  NO_NOTES,
  object,
  TEXT,
} from "../../../agent/core/model/index.ts";
import {
  CIB_FILE,
  GENERATIONS_MAX,
  generationName,
  openRecord,
  parseAuthkeys,
  refuseNewerRecord,
  sealCib,
} from "../../../agent/wire/index.ts";
import { shellWord, visibleLine } from "../../../base/index.ts";
import { openBackup, upgradeConfiguration, withoutOldDefaults } from "../../../migrations/index.ts";
import { CtlError, failed, orError, refuseAll, refused, refusedBy } from "../../ctl-error.ts";
import { hasUnit } from "../../host/agent-process.ts";
import {
  hasCluster,
  parseConfigText,
  readClusterTexts,
  replaceFile,
  requireLocalNode,
} from "../../host/cluster-texts.ts";
import { counted } from "../../render/listing-parts.ts";
import { renderPutBack } from "../../render/render-deployment.ts";
import type { Session } from "../../session.ts";
import { withProgress } from "../../terminal/progress.ts";
import { nameOf, readTextFile } from "../asking/read-text-file.ts";
import type { Call } from "../call.ts";
import { refuseUnlessRoot, refuseWhileRunning } from "../cluster/found-cluster.ts";
import { acceptGaps, canAccept, withoutAccepted } from "./accepted-gaps.ts";
import {
  BYTES_MAX,
  KIND,
  renderGaps,
  restoreAcls,
  runDeployer,
  SECRET_MODE,
  sealBackup,
} from "./backup-file.ts";
import { findInForce, readKept } from "./kept-configurations.ts";

const LISTED_MAX = 50;
const FOLDER_MODE = 0o750;
const NO_UNIT =
  '--start: this host has no lb-agent.service; restore, then run "lbctl cluster start"';
const TO_ACCEPT = "To stop these warnings, make one backup with --accept-gaps.";
const ACCEPTED = "These gaps are accepted. Later backups on this host warn only of other ones.";
const TEXTS = object({ config: TEXT, authkey: TEXT });

/** Writes the backup into a file that only its owner can read, or to standard output. */
export async function writeBackup(
  session: Session,
  file: string | undefined,
  { isForced, acceptsGaps }: Readonly<Record<"isForced" | "acceptsGaps", boolean>>,
): Promise<void> {
  const { paths, terminal } = session;
  if (file === "") throw refused("the file name is empty");
  const { config, authkey } = readClusterTexts(paths.etc);
  const [{ cib }] = readKept(paths.lib);
  const { describeSaved, saveHost } = await import("../../init/restore-host.ts");
  const parsed = await parseConfigText(config);
  const [host, sites] = [
    await saveHost(paths, parsed, cib),
    await describeSaved(paths, parsed, cib),
  ];
  const { access } = await (await import("../../init/read-access.ts")).readSiteAccess(paths);
  const seal = (unread: string[]) =>
    sealBackup({ config, authkey }, cib, paths.lib, { host, access, sites, unread });
  // Without an edit, nothing depends on what the servers have loaded.
  const plain = seal(Object.keys(sites));
  const hasEdits = plain.gaps.some(({ why }) => why === "undeployed");
  const { text, gaps } = hasEdits ? seal(await listUnread(session)) : plain;
  const path = file === "-" ? undefined : file;
  const there = path === undefined ? undefined : statSync(path, { throwIfNoEntry: false });
  if (there?.isFile() === false) throw refused(`${file}: is not a file`);
  if (there !== undefined && !isForced) {
    throw refused(`${file}: already exists; --force replaces it`);
  }
  const news = acceptsGaps ? gaps : withoutAccepted(paths.lib, gaps, (line) => terminal.err(line));
  for (const line of renderGaps(news, "saving")) terminal.err(line);
  if (acceptsGaps) acceptGaps(paths.lib, gaps);
  if (news.some(canAccept)) terminal.err(acceptsGaps ? ACCEPTED : TO_ACCEPT);
  if (path === undefined) {
    terminal.data(text.trimEnd());
    return;
  }
  replaceFile(path, text, SECRET_MODE);
  terminal.out(`${file}: written; it holds the shared secret of the cluster: keep it safe`);
}

/** Has the hosts compared now, and lists the servers that have not loaded their files. */
async function listUnread(session: Session): Promise<string[]> {
  const { inspectNodes } = await import("../resources/agent-commands.ts");
  const status = await orError(
    session.withAgent(async (agent) => {
      await inspectNodes(agent, session.terminal);
      return agent.getStatus();
    }),
  );
  // On a stopped pair the last comparison counts, and the next start loads the files.
  if (status instanceof CtlError) return [];
  const findings = status.readiness.flatMap((one) => one.findings);
  return findings.flatMap(({ code, resource }) => (code === "files-unread" ? resource : []));
}

/** Restores this host while no agent is running. Everything is checked before it is written. */
export async function restoreBackup(session: Call, file: string): Promise<void> {
  const { paths, terminal } = session;
  if (session.has("start") && session.has("filesOnly")) {
    throw refused("--start and --files-only: expected only one of them");
  }
  // pcs adds this ending to the name of a backup, and its users type it.
  const plain = file.replace(/\.tar\.bz2$/, "");
  const found = !existsSync(file) && existsSync(plain) ? plain : file;
  const { texts, cib, revisions, host, access, gaps, acls } = parseBackup(found);
  const config = await parseConfigText(texts.config);
  const local = requireLocalNode(config);
  const names = config.nodes.map(({ name }) => name);
  const problems = checkCib(cib, names);
  if (problems.length > 0) throw refusedBy(problems);
  await refuseWhileRunning(session);
  refuseUnlessRoot(paths.etc);
  // A configuration in a newer format stops the restore here, before anything is written.
  findInForce(paths.lib);
  const { checkSavedHost, hasDeployedFiles, startRestored } = await import(
    "../../init/restore-host.ts"
  );
  const { obstacles, prepareHost } = checkSavedHost(session, config, host, gaps.length > 0);
  if (session.has("start")) refuseAll([...obstacles, ...(hasUnit() ? [] : [NO_UNIT])]);
  const wasEmpty = !hasCluster(paths.etc);
  const { refuseExposure } = await import("../../init/saved-access.ts");
  if (wasEmpty) await refuseExposure(session, config, cib, access);
  const { nameKeptFolder } = await import("../../init/change-record.ts");
  const keptFolder = nameKeptFolder(paths, "restore");
  const offeredFolder = nameKeptFolder(paths, "backup");
  const { lines, differing } = await restoreFiles(paths.lib, {
    revisions,
    keptFolder,
    offeredFolder,
    names: Object.fromEntries(listPrimitives(cib).map(({ id, agent }) => [id, agent.type])),
    isForced: session.has("force"),
  });
  for (const line of lines) terminal.out(line);
  const left = restoreAcls(paths.lib, { gaps, acls });
  for (const line of renderGaps(left, "restoring")) terminal.err(line);
  const corrected = withoutOldDefaults(cib);
  for (const { text } of corrected.removed) terminal.err(`Warning: ${text}`);
  writeCib(paths.lib, corrected.cib);
  const { restoreTexts } = await import("../../init/restore-texts.ts");
  await restoreTexts(session, { texts, config }, keptFolder);
  if (obstacles.length === 0) await prepareHost(keptFolder);
  if (existsSync(keptFolder))
    terminal.out(`The files that were replaced are ${renderPutBack([keptFolder])}`);
  for (const line of obstacles) terminal.err(`Warning: ${line}; then restore again, with --start`);
  const other = names.find((name) => name !== local.name);
  terminal.out(`This host is node ${local.name} of cluster '${config.clusterName}' again`);
  // Scripts may do more between the restore and the start. So it starts unasked only on an empty
  // host, and only if the backup has brought all that the servers need.
  const isComplete = wasEmpty && obstacles.length === 0 && hasDeployedFiles(paths, cib);
  const starts = session.has("start") || (isComplete && !session.has("filesOnly") && hasUnit());
  if (starts) await startRestored(session, config, cib, access);
  else {
    // A node that is still serving must keep running: only one that lost its files is restored.
    terminal.out(
      `Next: "lbctl cluster start"; if ${other} was lost too, restore it the same way first`,
    );
    if (wasEmpty && hasUnit()) terminal.out('To start at boot too: "lbctl cluster enable"');
  }
  if (differing.length === 0) return;
  terminal.out("These files differ from the backup, and stay, because they may be newer data:");
  for (const path of differing.slice(0, LISTED_MAX)) terminal.out(`  ${visibleLine(path)}`);
  if (differing.length > LISTED_MAX) terminal.out(`  and ${differing.length - LISTED_MAX} more`);
  throw failed(
    `The restore has left ${counted(differing.length, "file")}. ` +
      `To get the backup's versions: lbctl resource put-back ${shellWord(offeredFolder)}`,
  );
}

async function restoreFiles(
  lib: string,
  given: Readonly<Record<"revisions" | "keptFolder" | "offeredFolder", string>> & {
    readonly names: Readonly<Record<string, string>>;
    readonly isForced: boolean;
  },
): Promise<Readonly<Record<"lines" | "differing", readonly string[]>>> {
  if (given.revisions === "") return { lines: [], differing: [] };
  const step = `Restoring the files: ${(given.revisions.length / 1e6).toFixed(1)} MB of the backup`;
  const restore = async () => runDeployer(["restore", lib], JSON.stringify(given));
  return JSON.parse(await withProgress(step, restore));
}

/** The parts of a backup, with its configuration in today's form. Throws `CtlError`. */
export function parseBackup(file: string) {
  const text = readTextFile(file, undefined, BYTES_MAX);
  const opened = openRecord(KIND, text);
  if (opened.kind === "bad") {
    const newer = refuseNewerRecord(nameOf(file), text);
    if (newer !== null) throw refused(newer);
    throw refused(
      `${nameOf(file)}: ${opened.problem}; expected a file written by "lbctl config backup"`,
    );
  }
  const backup = openBackup(nameOf(file), opened.content);
  if (backup.kind !== "opened") throw refused(backup.problem);
  const { texts, cib, revisions, host, access, gaps, acls } = backup.value;
  const parsed = parseCib(cib);
  if (parsed.kind === "damaged") throw refusedBy(parsed.problems);
  if (!hasShape(TEXTS, texts) || parseAuthkeys(texts.authkey) === null) {
    throw refused(`${nameOf(file)}: contains no cluster files`);
  }
  return { texts, cib: upgradeConfiguration(parsed.cib), revisions, host, access, gaps, acls };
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
