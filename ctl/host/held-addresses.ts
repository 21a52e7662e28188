/** What this host holds while its agent cannot be asked, by the guard's record and the kernel. */

import { existsSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { asObject, isSameAddress, nameFirst, parseJson } from "../../base/index.ts";
import { findGuard, OWNERSHIP_FILE, readRunFile } from "../../proto/guard-files.ts";
import type { Paths } from "../paths.ts";

const NAMED_MAX = 6;

/** A message about a missing agent, followed by what that means for clients. */
export function withHeld(message: string, paths: Paths): string {
  const held = describeHeld(paths);
  return held === null ? message : `${message}. ${held}`;
}

/** Null if there is no record, or the agent has stopped cleanly and left nothing. */
function describeHeld({ run, pidFile }: Paths): string | null {
  const { addresses, unmanaged, decision } = asObject(parseJson(readRunFile(run, OWNERSHIP_FILE)));
  if (!Array.isArray(addresses) || !Array.isArray(unmanaged)) return null;
  const present = Object.values(networkInterfaces()).flatMap((own) => own ?? []);
  const isHere = (ip: string) => present.some(({ address }) => isSameAddress(address, ip));
  const leased = addresses
    .map((one) => String(asObject(asObject(one)["place"])["ip"]))
    .filter(isHere);
  const held = [...leased, ...unmanaged.map(String).filter(isHere)];
  const { action, reason } = asObject(decision);
  if (held.length === 0) {
    const why = action === "release" ? `; lb-heartbeat has released it: ${reason}` : "";
    return existsSync(pidFile) ? `This host holds no virtual IP${why}` : null;
  }
  const names = nameFirst(held, NAMED_MAX);
  const state = `This host still holds ${names}, and the service is unmonitored`;
  if (leased.length === 0 || findGuard(run) === null) return state;
  if (action === "keep") return `${state}; lb-heartbeat keeps it: ${reason}`;
  return `${state}; lb-heartbeat keeps it until the other host can take it`;
}
