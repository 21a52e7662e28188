/**
 * The server's test on files that are not in place yet. A child puts them on overlays in a mount
 * namespace of its own, so they have their true paths, and no other process ever sees them.
 */

import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { execa, execaSync } from "execa";
import { type DeployedServer, type FileScope, findTop } from "../../agent/core/deployment/index.ts";
import { isWithin } from "../../base/index.ts";
import { openKnownDigests } from "../drift/known-digests.ts";
import { putFiles, scanForPutting } from "../files/put-files.ts";
import { placeOf } from "../files/real-paths.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import type { ContentLayout } from "../plan/content-layout.ts";
import { type HostPlaces, openServer } from "./local-server.ts";

const STAGING_MAX_MS = 90_000;

/** A change of this host's files: the digests of its list now, and of the new one. */
export interface Staged {
  readonly from: string;
  readonly to: string;
  readonly gone: readonly string[];
  readonly layout?: ContentLayout;
}

/** What the child reads on its standard input. */
export interface Staging extends Staged {
  readonly described: DeployedServer;
  /** The mount namespace of the host, which the child must have left. */
  readonly namespace: string;
  /** That of this host's present files. Without it, the child has to read them first. */
  readonly scope?: FileScope | undefined;
  readonly isSurvey?: boolean;
}

/**
 * The complaint of the server; "": none. With `isSurvey`, a `StagedSurvey` as JSON.
 * Null: this host cannot stage files.
 */
export async function testStaged(
  described: DeployedServer,
  staged: Staged,
  how: Pick<Staging, "scope" | "isSurvey"> = {},
): Promise<string | null> {
  const [program = "", , ...places] = process.argv.slice(1);
  const node = [process.execPath, ...process.execArgv];
  const words = ["--mount", "--propagation=private", ...node, program, "stage", ...places];
  const input: Staging = { ...staged, ...how, described, namespace: readNamespace() };
  const options = { input: JSON.stringify(input), timeout: STAGING_MAX_MS, reject: false };
  const { failed, stdout } = await execa("unshare", words, { ...options, cleanup: false });
  return failed ? null : stdout;
}

/** The child's part. It throws wherever the result could differ from that of files in place. */
export async function stageAndTest(store: RevisionStore, host: HostPlaces, input: Staging) {
  const readScope = async () => (await openServer(input.described, host)).readScope(input.layout);
  stageFiles(store, host, { ...input, scope: input.scope ?? (await readScope()) });
  return (await openServer(input.described, host, true)).test();
}

/** Puts the files on overlays, for this process alone. */
export function stageFiles(
  store: RevisionStore,
  host: HostPlaces,
  input: Staging & { readonly scope: FileScope },
): void {
  if (readNamespace() === input.namespace) throw new Error("no mount namespace of its own");
  const { scope } = input;
  const [known, files] = [store.readFiles(input.from), store.readFiles(input.to)];
  // All of them, because somebody may edit another file at this moment.
  const tops = [...known, ...files].flatMap(({ path }) => findTop(scope, path) ?? []);
  const folders = [...new Set([...new Set([...scope.trees, ...tops])].map(findFolder))];
  const mounted = fs.readFileSync("/proc/self/mounts", "utf8").match(/(?<=^\S+ )\S+/gm) ?? [];
  const scratch = join(host.runFolder, "stage");
  fs.mkdirSync(scratch, { recursive: true, mode: 0o700 });
  mount("tmpfs", "mode=700", scratch);
  for (const [at, folder] of folders.entries()) {
    if (folders.some((one) => one !== folder && isWithin(folder, one))) continue;
    const hides = folder === "/" || mounted.some((one) => one.startsWith(`${folder}/`));
    if (hides || /[,:\\"\s]/.test(folder + scratch)) throw new Error(`${folder} cannot be staged`);
    const [upper, work] = [join(scratch, `upper-${at}`), join(scratch, `work-${at}`)];
    const { mode, uid, gid } = fs.statSync(folder);
    for (const one of [upper, work]) fs.mkdirSync(one, mode & 0o777);
    fs.chownSync(upper, uid, gid);
    mount("overlay", `lowerdir=${folder},upperdir=${upper},workdir=${work}`, folder);
  }
  const keptFolder = join(scratch, "kept");
  const change = { scope, files, gone: input.gone };
  const digest = openKnownDigests(host.stateFolder, input.described.order.resource);
  const present = scanForPutting(change, digest);
  putFiles(store, { ...change, present, known, keptFolder, mayExpose: true });
}

/** The true place of a folder, or of the nearest one above a file or a path that is not there. */
function findFolder(path: string): string {
  const stat = fs.statSync(path, { throwIfNoEntry: false });
  if (stat === undefined) return findFolder(dirname(path));
  return stat.isDirectory() ? placeOf(path) : dirname(placeOf(path));
}

function mount(type: string, options: string, place: string): void {
  execaSync("mount", ["--no-mtab", "-t", type, "-o", options, type, place]);
}

function readNamespace(): string {
  return fs.readlinkSync("/proc/self/ns/mnt");
}
