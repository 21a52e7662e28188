import type { ResourceId } from "../names.ts";

/**
 * Deep checks of a server that fail, as one node sees it; names mean the same on both nodes. The
 * server itself works: the members that it passes requests on to may not.
 */
export interface DeepFinding {
  /** Checks that fail when this node's server makes them; null: no server here can make them. */
  readonly checks: readonly string[] | null;
  /** Groups in which no member accepts a connection from this node; null: not known. */
  readonly groups: readonly string[] | null;
}

/** A question to a node: which deep checks of this resource fail, seen from there? */
export interface DeepQuestion {
  readonly resource: ResourceId;
  readonly checkLevel: number;
  /** An answer that comes later is of no use. */
  readonly withinMs: number;
}
