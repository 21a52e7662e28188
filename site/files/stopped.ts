import { dirname } from "node:path";
import type { DeployStop, StopCode } from "../../agent/core/deployment/index.ts";
import { codeOf, messageOf, oneLine } from "../../base/index.ts";

/** Ends the work under way with a reason. Without a node, it concerns the host that throws. */
export class Stopped extends Error {
  readonly stop: DeployStop;

  constructor(code: StopCode, subject = "", more: Partial<DeployStop> = {}) {
    super(`${code} ${subject}`);
    this.stop = { code, subject, node: "", ...more };
  }
}

/** The reason for any error on this node. */
export function toStop(error: unknown, node: string): DeployStop {
  if (error instanceof Stopped) return { ...error.stop, node: error.stop.node || node };
  if (!isFull(error)) {
    return { code: "failed", node, subject: oneLine(messageOf(error), 300) };
  }
  // An error of the system names a file, which is mostly a temporary one.
  const { path = "", syscall } = Object(error);
  return { code: "diskFull", node, subject: syscall && path ? dirname(path) : path };
}

/** A full disk must not hold up an undo or a commit. */
export function unlessFull(write: () => void): void {
  try {
    write();
  } catch (error) {
    if (!isFull(error)) throw error;
  }
}

function isFull(error: unknown): boolean {
  return ["ENOSPC", "EDQUOT"].includes(codeOf(error));
}
