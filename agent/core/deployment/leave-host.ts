/** Whether clients are moved off a host before it loads files, and whether they may stay. */
import type { AsideProgress } from "../model/index.ts";

/** A host that is about to load files. */
export interface Leaving {
  /** It has an address of the service. */
  readonly isHolder: boolean;
  /** It is the first to get the files, so they are untried. */
  readonly isFirst: boolean;
  /** False: the deployment is being taken back. */
  readonly isForward: boolean;
  /** The server runs on both hosts. */
  readonly hasTwin: boolean;
  /** All addresses move without losing a request. */
  readonly handsOver: boolean;
  readonly needsRestart: boolean;
  readonly isForced: boolean;
}

/** A host steps aside where that costs its clients less than a reload in place. */
export function decideLeave(host: Leaving): "nothing" | "stays" | "stepAside" {
  if (!host.hasTwin || (!host.isHolder && !host.isFirst)) return "nothing";
  const isHarmless = !host.needsRestart && !(host.isFirst && host.isForward);
  return host.isHolder && !host.handsOver && isHarmless ? "stays" : "stepAside";
}

/** The cluster has refused to let the host step aside. `isRepeat`: for the second time. */
export function decideAfterRefusal(
  host: Leaving,
  reason: AsideProgress["reason"],
  isRepeat: boolean,
): "inspectAgain" | "busy" | "nothing" | "cannotLeave" | "stays" {
  // The last inspection of the other host may be one of its former files.
  if (reason === "peer-not-ready" && host.isHolder && !isRepeat) return "inspectAgain";
  if (reason === "peer-aside") return "busy";
  if (!host.isHolder) return "nothing";
  // Its clients would meet untried files, or a restart. Continue if a constraint pins the address.
  const isHarmful = host.isForward && (host.isFirst || host.needsRestart);
  return isHarmful && reason !== "address-stays" && !host.isForced ? "cannotLeave" : "stays";
}
