/**
 * The last host of a pair keeps the site. On a host that got the site from a join or a backup, a
 * full undo would bring back the welcome page, so the steps that the site needs are not undone.
 */
import type { ChangeRecord } from "../../migrations/index.ts";
import type { Call } from "../commands/call.ts";
import { findInForce } from "../commands/configuration/kept-configurations.ts";
import { CtlError, orError } from "../ctl-error.ts";
import { hasCluster } from "../host/cluster-texts.ts";
import { isHeldOff, listHolds } from "./await-join.ts";
import { isAlone } from "./carry-out.ts";
import { BROUGHT, changeRecord, readRecord } from "./change-record.ts";
import { findPid, findStartingUnit } from "./look-at-servers.ts";
import { listServers, readPair } from "./read-pair.ts";

/** Keys of the steps that let the server listen and reach its backends. */
const NEEDED_BY_SITE = /^(?:backend names$|boolean |switch )/;
const CLOSES_CLIENT_PORT = /^--remove-(?:service=https?|port=\d+\/tcp)$/;

/** Shown where `planLeaving` has left steps out. */
export const SITE_KEPT = "This host keeps the site, because no other host is known to serve it.";

/** The record by which this host leaves the cluster now. */
export async function planLeaving(call: Call) {
  const { paths } = call;
  const record = readRecord(paths);
  const servers = listServers(findInForce(paths.lib)?.cib ?? null);
  const hasCopy = servers.length > 0 && record?.entries.some(({ key }) => key === BROUGHT);
  if (record === null || !hasCopy || !(await mayBeLast(call))) return { record, keepsSite: false };
  const running: Record<string, string> = {};
  for (const server of servers) {
    const pid = await findPid(server, paths);
    if (pid !== 0) running[server.id] = findStartingUnit(server.name, pid);
  }
  return { record: withoutSiteSteps(record, running), keepsSite: true };
}

/** Records the decision while the peer can still be asked, so that a repeated run follows it. */
export async function keepSiteIfLast(call: Call): Promise<void> {
  const { record, keepsSite } = await planLeaving(call);
  if (record === null || !keepsSite) return;
  changeRecord(call.paths, () => record);
  call.terminal.out(SITE_KEPT);
}

/** A record whose undo leaves the site served. `running`: the units of the servers, by resource. */
export function withoutSiteSteps(
  record: ChangeRecord,
  running: ChangeRecord["running"],
): ChangeRecord {
  const kept = record.entries.flatMap((entry) => {
    if (entry.key === BROUGHT || NEEDED_BY_SITE.test(entry.key)) return [];
    if (!entry.key.startsWith("zone ")) return entry;
    const undo = entry.undo
      .map((words) => words.filter((word) => !CLOSES_CLIENT_PORT.test(word)))
      .filter((words) => words.some((word) => word.startsWith("--remove-")));
    return { ...entry, undo, files: [] };
  });
  const enabling = Object.values(running)
    .filter((unit) => unit !== "" && kept.every(({ key }) => key !== `unit ${unit}`))
    .map((unit) => {
      const undo = [["systemctl", "enable", unit]];
      return { key: `unit ${unit}`, undo, reload: [], files: [], after: "" };
    });
  return { ...record, entries: [...kept, ...enabling], running: { ...record.running, ...running } };
}

/** Without an agent nothing is known of the peer, and a site too many does the smaller harm. */
async function mayBeLast(call: Call): Promise<boolean> {
  const { paths } = call;
  const cib = findInForce(paths.lib)?.cib;
  if (cib === undefined || !hasCluster(paths.etc)) return false;
  if (listHolds(cib).length > 0) {
    // During a join only one host has the site.
    const pair = await orError(readPair(paths));
    return pair instanceof CtlError || !isHeldOff(cib, pair.local.name);
  }
  const status = await orError(call.getStatus());
  return status instanceof CtlError || isAlone(status) || call.has("all");
}
