/**
 * lb-deploy: all work of deployments, in a process that lives only while there is some. `serve` is
 * for the agent, and `stage` for its own tests of files. `save`, `restore` and `acls` are for
 * backups, as JSON on standard output and input.
 * A failure is a `DeployStop` on standard error.
 */
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { REVISIONS_FOLDER } from "../agent/core/deployment/index.ts";
import {
  checkRestore,
  RevisionStore,
  restoreAcls,
  restoreRevisions,
  saveRevisions,
  serveDeployments,
  stageAndSurvey,
  stageAndTest,
  testStaged,
  toStop,
} from "./deploy/index.ts";

const [mode, stateFolder = "", configFolder = "", runFolder = "", node = "", peer = ""] =
  process.argv.slice(2);

async function run(): Promise<void> {
  const store = new RevisionStore(join(stateFolder, REVISIONS_FOLDER));
  const closed = [stateFolder, configFolder, runFolder].filter((folder) => folder !== "");
  const host = { node, runFolder, stateFolder, closed };
  if (mode === "serve") return serveDeployments({ ...host, store, peer, testStaged });
  // A synchronous read fails with EAGAIN once a library has made the descriptor non-blocking.
  const input = await text(process.stdin);
  if (mode === "stage") {
    const staging = JSON.parse(input);
    const stage = staging.isSurvey ? stageAndSurvey : stageAndTest;
    process.stdout.write(await stage(store, host, staging));
  } else if (mode === "acls") process.stdout.write(JSON.stringify(restoreAcls(JSON.parse(input))));
  else if (mode === "restore") {
    const { revisions, isForced, ...folders } = JSON.parse(input);
    if (!isForced) await checkRestore(store, revisions, { ...host, ...folders });
    process.stdout.write(
      JSON.stringify(restoreRevisions(store, revisions, { ...host, ...folders })),
    );
  } else
    process.stdout.write(JSON.stringify(saveRevisions(store, { ...host, ...JSON.parse(input) })));
}

run().catch((error: unknown) => {
  process.stderr.write(`${JSON.stringify(toStop(error, node || "this host"))}\n`);
  process.exitCode = 1;
});
