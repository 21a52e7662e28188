import type { ResourceHistory } from "../../../model/index.ts";
import { instanceOf, onlyOf } from "../../fact-questions.ts";
import type { Copy, Facts, Lock, Node, Resource } from "../../facts.ts";
import type { Draft } from "../../memo.ts";
import { readWhole } from "../../values/scalars.ts";
import { ban, demand, type Reading } from "../reading.ts";
import { renderMs } from "./failure-words.ts";

// With `shutdown-lock` a resource is kept for the node that shuts down cleanly, until that is back
// or the limit is reached: every other node is forbidden. Clones and fence devices are never kept.

/** Reads the lock that a history tells of; one whose time is over is to be deleted. */
export function readLock(facts: Facts, copy: Copy, { lockedSinceS = 0 }: ResourceHistory): void {
  const resource: Draft<Resource> = copy.resource;
  const { node } = copy;
  if (lockedSinceS === 0) return;
  if (limitS(facts) > 0 && (facts.nowS ?? lockedSinceS) > lockedSinceS + limitS(facts)) {
    const reason = "its shutdown lock has expired";
    demand(resource, { task: "lrm_delete", node, reason });
  } else {
    resource.lock = makeLock(facts, node, lockedSinceS);
  }
}

/** Begins or ends the lock of a primitive, and bans the other nodes while it has one. */
export function applyLock(reading: Reading, resource: Draft<Resource>): void {
  const { options, nowS, nodes } = reading;
  if (!options.isShutdownLockEnabled || resource.isFenceDevice || instanceOf(resource)) return;
  const home = onlyOf(resource.runningOn);
  if (resource.lock !== null && resource.runningOn.length > 0) {
    // It is active in spite of the lock, which ends without disturbing it.
    const reason = "it is active already";
    demand(resource, { task: "lrm_delete", node: resource.lock.node, reason });
    resource.lock = null;
  } else if (home?.isLeaving === true && !home.isUnclean) {
    const saidS = readWhole(home.attributes.get("shutdown") ?? "") ?? 0;
    resource.lock = makeLock(reading, home, saidS > 0 ? saidS : (nowS ?? 0));
  }
  const { lock } = resource;
  if (lock === null) return;
  if (limitS(reading) > 0) reading.context.onChangeAt?.(lock.sinceS + limitS(reading) + 1);
  const others = nodes.filter((node) => node !== lock.node);
  ban(resource, others, lock.reason);
}

function makeLock(facts: Facts, node: Node, sinceS: number): Lock {
  const keptS = facts.nowS === null ? null : Math.max(0, facts.nowS - sinceS);
  const ago = keptS === null ? "" : ` ${renderSpan(keptS)} ago`;
  const state = node.isLeaving ? "is being stopped cleanly" : `was stopped cleanly${ago}`;
  const left =
    keptS === null
      ? `for at most ${renderMs(facts.options.shutdownLockLimitMs)}`
      : `for ${renderSpan(Math.max(0, limitS(facts) - keptS))} more`;
  const end = limitS(facts) === 0 ? "" : `, ${left} (shutdown-lock-limit)`;
  const reason = `it is kept for ${node.name}, which ${state} (shutdown-lock)${end}`;
  return { node, sinceS, reason };
}

function limitS({ options }: Facts): number {
  return Math.ceil(options.shutdownLockLimitMs / 1000);
}

/** Seconds as people say them, rounded down. */
function renderSpan(seconds: number): string {
  if (seconds < 120) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  return minutes < 120 ? `${minutes} min` : `${Math.floor(minutes / 60)} h`;
}
