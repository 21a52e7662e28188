/** The part of `cluster destroy` for a host that `init` or `join` has prepared. */
import type { Call } from "../commands/call.ts";
import { whileAside } from "../commands/step-aside.ts";
import { CtlError, orError } from "../ctl-error.ts";
import { STOPPED } from "./carry-out.ts";
import { readRecord, removeRecord, runStep, undoEntry } from "./change-record.ts";
import { command } from "./plan-steps.ts";
import { listServers } from "./read-pair.ts";

export { stopWaiting } from "./await-join.ts";
export { REMOVED_FOLDER } from "./change-record.ts";

/**
 * Stops the agent so that servers which ran before the cluster go on. Where that is not possible,
 * they are stopped with it, and `undoInit` starts them again.
 */
export async function stopKeepingServers(call: Call, stop: () => Promise<void>): Promise<void> {
  const { running } = readRecord(call.paths) ?? {};
  if (running === undefined) return stop();
  const [status, cib] = await Promise.all([call.getStatus(), call.getCib()]);
  const kept = listServers(cib).flatMap(({ id }) =>
    (running[id] ?? STOPPED) === STOPPED ? [] : id,
  );
  if (kept.length === 0) return stop();
  const node = status.localNode;
  const lbctl = (...words: readonly string[]) => orError(runStep(command("lbctl", ...words)));
  const isLast = status.nodes.some(({ isOnline }) => !isOnline);
  // The other host goes on with the configuration, so nothing of this may be written into it.
  const setManaged = (isOn: boolean) =>
    isLast
      ? lbctl("resource", isOn ? "manage" : "unmanage", ...kept)
      : lbctl("node", "attribute", node, `maintenance=${isOn ? "" : "on"}`, "--transient");
  const releaseIfEmpty = async (): Promise<void> => {
    const { resources } = await call.getStatus();
    const isEmpty = resources.every(({ id, nodes }) => kept.includes(id) || !nodes.includes(node));
    if (isEmpty) await setManaged(false);
  };
  const wanted = { node, cause: "standby", drainMs: 0 } as const;
  if (isLast) await setManaged(false);
  else
    await orError(call.withAgent((agent) => whileAside(agent, wanted, () => {}, releaseIfEmpty)));
  const error = await orError(stop());
  if (!(error instanceof CtlError)) return;
  await setManaged(true);
  throw error;
}

/** Undoes the preparation, the last step first. It can be repeated. */
export async function undoInit(call: Call): Promise<void> {
  const { paths, terminal } = call;
  const record = readRecord(paths);
  if (record === null) return;
  const units = Object.values(record.running).filter((unit) => unit.endsWith(".service"));
  for (const { key } of record.entries.toReversed()) await undoEntry(call, key);
  for (const unit of units) {
    const error = await orError(runStep(command("systemctl", "start", unit)));
    if (error instanceof CtlError) terminal.err(`Warning: ${error.message}`);
  }
  removeRecord(paths);
}
