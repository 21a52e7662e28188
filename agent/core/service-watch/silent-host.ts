/**
 * What it means if no client comes to a host that has just got the address. They may have gone
 * home, or the router may still send them to the other host. No probe can tell.
 */
import type { ClientCounts } from "../model/index.ts";
import { listFaults, type View } from "./compare-hosts.ts";
import { levelOf } from "./table-inputs.ts";
import { DIP, TRICKLE, WINDOW } from "./thresholds.ts";
import { listTelling } from "./traffic.ts";

/** True if a host gives no answers, good or bad, and no fault of it explains that. */
export function isOnlySilent(own: View, other: View): boolean {
  const states = listTelling(own.clients?.counts ?? []).map(({ state }) => state);
  return (
    states.length > 0 &&
    states.every((state) => state === "missing") &&
    listFaults(own, other).every((fault) => levelOf(fault) === "degraded")
  );
}

/** True if a host that has had the address for this long has served more than monitors. */
export function haveClientsCome({ clients }: View, forMs: number): boolean {
  const counts = listTelling(clients?.counts ?? []);
  return counts.some((one) => TRICKLE.oneIn * one.good > expectedOf(one, forMs));
}

/** True if no client has even connected, although too many were expected for an ordinary pause. */
export function isUnreached(view: View, forMs: number): boolean {
  const all = view.clients?.counts ?? [];
  // Streams and uploads connect long before they are logged.
  if (all.some(({ state }) => state === "served")) return false;
  const wereExpected = listTelling(all).some((one) => expectedOf(one, forMs) > DIP.chance);
  return wereExpected && !haveClientsCome(view, forMs);
}

function expectedOf({ usual }: ClientCounts, forMs: number): number {
  return (usual * Math.min(forMs, WINDOW.pastMs)) / 1_000_000;
}
