/**
 * lb-deploy: all work of deployments, in a process that lives only while there is some. `serve` is
 * for the agent. `save` and `restore` are for backups, as JSON on standard output and input.
 * A failure is a `DeployStop` on standard error.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { REVISIONS_FOLDER } from "./core/deployment/index.ts";
import {
  RevisionStore,
  restoreRevisions,
  saveRevisions,
  serveDeployments,
  toStop,
} from "./shell/deployment/index.ts";

const STANDARD_INPUT = 0;

const [mode, stateFolder = "", configFolder = "", runFolder = "", node = "", peer = ""] =
  process.argv.slice(2);

try {
  const store = new RevisionStore(join(stateFolder, REVISIONS_FOLDER));
  const closed = [stateFolder, configFolder, runFolder];
  if (mode === "serve") serveDeployments({ store, node, peer, runFolder, closed });
  else if (mode === "save") process.stdout.write(saveRevisions(store));
  else process.stdout.write(restoreRevisions(store, readFileSync(STANDARD_INPUT, "utf8")));
} catch (error) {
  process.stderr.write(`${JSON.stringify(toStop(error, node || "this host"))}\n`);
  process.exitCode = 1;
}
