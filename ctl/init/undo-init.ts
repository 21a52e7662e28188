/** The part of `cluster destroy` for a host that `init` or `join` has prepared. */
import type { Call } from "../commands/call.ts";
import { whileAside } from "../commands/step-aside.ts";
import { CtlError, orError } from "../ctl-error.ts";
import { isAlone, isQuiet, STOPPED, untilStatus } from "./carry-out.ts";
import { readRecord, removeRecord, runStep, undoEntry } from "./change-record.ts";
import { command } from "./plan-steps.ts";
import { listServers } from "./read-pair.ts";

export { stopWaiting } from "./await-join.ts";
export { REMOVED_FOLDER } from "./change-record.ts";

/** Longest wait for a peer that may be leaving too. */
const LEAVING_MAX_MS = 5000;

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
  const lbctl = (...words: readonly string[]) => orError(runStep(command("lbctl", ...words), call));
  // The other host goes on with the configuration, so nothing of this may be written into it.
  const setMaintenance = (value: string) =>
    lbctl("node", "attribute", node, `maintenance=${value}`, "--transient");
  if (!isAlone(status)) {
    const wanted = { node, cause: "standby", drainMs: 0 } as const;
    const release = () => setMaintenance("on");
    await orError(call.withAgent((agent) => whileAside(agent, wanted, () => {}, release)));
    // An address comes back if the other host is destroyed at the same time. It must not be left.
    const { resources } = (await untilStatus(call, isQuiet)) ?? status;
    if (resources.some(({ id, nodes }) => !kept.includes(id) && nodes.includes(node))) {
      await setMaintenance("");
      await untilStatus(call, isAlone, AbortSignal.timeout(LEAVING_MAX_MS));
    }
  }
  const isLast = isAlone(await call.getStatus());
  if (isLast) await lbctl("resource", "unmanage", ...kept);
  const error = await orError(stop());
  if (!(error instanceof CtlError)) return;
  await setMaintenance("");
  if (isLast) await lbctl("resource", "manage", ...kept);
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
