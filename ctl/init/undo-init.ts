/** The part of `cluster destroy` and `leave` for a host that `init` or `join` has prepared. */

import { withoutAdvice } from "../../agent/core/model/index.ts";
import { isAddressHere } from "../../linux/host-checks/index.ts";
import type { ChangeRecord } from "../../migrations/index.ts";
import { forgetAwaitedFiles } from "../../resource-agents/external/unit-server/awaited-files.ts";
import { commandLine } from "../command-line.ts";
import type { Call } from "../commands/call.ts";
import { findInForce } from "../commands/configuration/kept-configurations.ts";
import { whileAside } from "../commands/step-aside.ts";
import { CtlError, failed, orError } from "../ctl-error.ts";
import { MoveDeclined } from "../forecast/forecasting-agent.ts";
import { describeReturn, resumeCertbot, returnCertbot } from "./adopt-certbot.ts";
import { isAlone, isQuiet, STOPPED, untilStatus } from "./carry-out.ts";
import { readRecord, removeRecord, runStep, tryEach, undoEntry } from "./change-record.ts";
import { planLeaving, SITE_KEPT } from "./last-host.ts";
import { listAdopted } from "./live-address.ts";
import { packageOf } from "./look-at-servers.ts";
import { command } from "./plan-steps.ts";
import { listAddresses, listServers } from "./read-pair.ts";

export { REMOVED_FOLDER, saveKeptFiles } from "../commands/cluster/join-cluster.ts";
export { stopWaiting } from "./await-join.ts";
export { checkLeaving } from "./check-leaving.ts";
export { keepSiteIfLast } from "./last-host.ts";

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
    const end = await orError(call.withAgent((one) => whileAside(one, wanted, () => {}, release)));
    if (end instanceof MoveDeclined) throw end;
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
  const record = readRecord(call.paths);
  for (const { key } of record?.entries.toReversed() ?? []) await undoEntry(call, key);
  await returnCertbot();
  forgetAwaitedFiles(call.paths.run);
  if (record === null) return;
  await tryEach(call, listStarts(record));
  removeRecord(call.paths);
}

/** Gives the servers back to systemd, and keeps all that a later start of the cluster needs. */
export async function returnServers(call: Call): Promise<void> {
  await resumeCertbot();
  const record = readRecord(call.paths);
  if (record === null) return;
  const enabling = record.entries.flatMap(({ key, undo }) => (key.startsWith("unit ") ? undo : []));
  if (await tryEach(call, [...enabling, ...listStarts(record)])) return;
  throw failed("a server is not enabled or running as before; see the warning above");
}

/** The effects of leaving on servers and addresses. `kept`: addresses that stay on this host. */
export async function foreseeLeaving(call: Call) {
  const { paths } = call;
  const cib = findInForce(paths.lib)?.cib ?? null;
  const { record, keepsSite } = await planLeaving(call);
  const { running = {}, entries = [] } = record ?? {};
  const boot = (id: string): string =>
    entries.some(({ key }) => key === `unit ${running[id]}`) ? "" : " if it did before the cluster";
  const status = await orError(call.getStatus());
  const heir =
    status instanceof CtlError || call.has("all")
      ? undefined
      : status.readiness
          .map(withoutAdvice)
          .find(
            ({ node, state }) =>
              node !== status.localNode && state !== "notReady" && !isAlone(status),
          )?.node;
  const isLast = !(status instanceof CtlError) && (isAlone(status) || call.has("all"));
  const kept = listAdopted(paths).filter(
    ({ ip }) => isLast && (call.has("all") || isAddressHere(ip)),
  );
  const servers = listServers(cib).map(({ id, name }) =>
    (running[id] ?? STOPPED) === STOPPED
      ? `${name} stops on this host. To run it alone: systemctl enable --now ${packageOf(name)}`
      : `${name} keeps running on this host, and starts at boot${boot(id)}.`,
  );
  const addresses = listAddresses(cib).map(({ ip }) => {
    if (heir !== undefined) return `${ip} is served by ${heir}, without failover.`;
    if (kept.some((one) => one.ip === ip)) return describeKept(ip);
    return `${ip} is not served by this host, and no other is known to be ready for it.`;
  });
  return { lines: [...(keepsSite ? [SITE_KEPT] : []), ...servers, ...addresses], kept };
}

export function describeKept(ip: string): string {
  return `${ip} stays on this host until a reboot; add it to the network configuration again.`;
}

/** Puts back adopted addresses, which the agent has removed with its stop. */
export async function returnAddresses(
  call: Call,
  kept: ReturnType<typeof listAdopted>,
): Promise<void> {
  await tryEach(
    call,
    kept.map(({ ip, length, nic }) => ["ip", "address", "replace", `${ip}/${length}`, "dev", nic]),
  );
}

/** The lines of `cluster destroy --plan` for what `undoInit` does. */
export async function describeUndo(call: Call): Promise<readonly string[]> {
  return ((await planLeaving(call)).record?.entries ?? [])
    .toReversed()
    .flatMap(({ undo, files }) => [
      ...undo.map((words) => `run ${commandLine(words)}`),
      ...(files.length === 0 ? [] : [`restore, unless changed since: ${files.join(", ")}`]),
    ])
    .concat(describeReturn());
}

function listStarts({ running }: ChangeRecord): readonly (readonly string[])[] {
  const units = Object.values(running).filter((unit) => unit.endsWith(".service"));
  return units.map((unit) => ["systemctl", "start", unit]);
}
