/** What this host holds while its agent cannot be asked, by the guard's record and the kernel. */

import { existsSync } from "node:fs";
import { networkInterfaces } from "node:os";
import type { GuardDecision } from "../../agent/core/model/index.ts";
import { isSameAddress, nameFirst, parseJson } from "../../base/index.ts";
import { openOwnership } from "../../migrations/index.ts";
import { findGuard, OWNERSHIP_FILE, readRunFile } from "../../proto/guard-files.ts";
import type { Paths } from "../paths.ts";

const NAMED_MAX = 6;

/** The guard's ownership record. An address in it may be missing from the kernel. */
export interface Holdings {
  readonly leased: readonly string[];
  /** These, and the unmanaged addresses, which belong to whichever host has them. */
  readonly owned: readonly string[];
  /** The addresses that both hosts may have. */
  readonly cloned: readonly string[];
  /** True after a takeover, for as long as no machine answers this host. */
  readonly isIsolated: boolean;
  readonly decision: GuardDecision | null;
}

/** Every user may read the record. Null: there is none, it is damaged, or its format is newer. */
export function readHoldings(runFolder: string): Holdings | null {
  const opened = openOwnership(OWNERSHIP_FILE, parseJson(readRunFile(runFolder, OWNERSHIP_FILE)));
  if (opened.kind !== "opened") return null;
  const { addresses, unmanaged, restoring, unheard, decision = null } = opened.value;
  const leased = addresses.map(({ place }) => place.ip);
  return {
    leased,
    owned: [...leased, ...unmanaged],
    cloned: restoring.cloned,
    isIsolated: unheard === "isolated",
    decision,
  };
}

/** The addresses on interfaces that are up and have a carrier. That leaves out those that drain. */
export function listPresent(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((own = []) => own.map((one) => one.address));
}

/** A message about a missing agent, followed by what that means for clients. */
export function withHeld(message: string, paths: Paths): string {
  const held = describeHeld(paths);
  return held === null ? message : `${message}. ${held}`;
}

/** Null if there is no record, or the agent has stopped cleanly and left nothing. */
function describeHeld({ run, pidFile }: Paths): string | null {
  const record = readHoldings(run);
  if (record === null) return null;
  const present = listPresent();
  const isHere = (ip: string) => present.some((address) => isSameAddress(address, ip));
  const [leased, held] = [record.leased.filter(isHere), record.owned.filter(isHere)];
  const { action, reason } = record.decision ?? {};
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
