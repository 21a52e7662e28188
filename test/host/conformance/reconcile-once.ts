// `reconcile-once RUN_FOLDER PEER_IP CHANGE`: a new agent changes its drain record, and reconciles.
import { DrainReconciler } from "../../../agent/shell/drains/index.ts";
import { runCommand } from "../../../linux/child-process.ts";
import { DrainStore } from "../../../linux/drain-state/index.ts";

const [, , runFolder = "", peerIp = "", change = "{}"] = process.argv;
const warn = (problem: string): void => console.log(problem);
const store = new DrainStore(runFolder, warn);
const reconciler = new DrainReconciler(store, { run: runCommand, peerIps: () => [peerIp], warn });
store.update(JSON.parse(change));
void reconciler.apply({ repairs: true }).then((failed) => {
  for (const problem of failed?.values() ?? []) warn(problem);
});
