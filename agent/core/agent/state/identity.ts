/** What the agent is told at its start. */

import type { Instant } from "../../../../base/index.ts";
import type {
  Cib,
  CibNotes,
  ClusterConfig,
  ClusterNode,
  NodeName,
  PeerExemptions,
  ResourceId,
  SetAsideCopy,
  StoredPromises,
  UnsharedChange,
} from "../../model/index.ts";

/** The agent's identity, as it was told at its start; never changes. */
export interface Identity {
  readonly config: ClusterConfig;
  readonly local: ClusterNode;
  readonly peer: ClusterNode;
  readonly release: string;
  readonly configHash: string;
  readonly startedAt: Instant;
  /** True when the agent is started again if it dies. */
  readonly isSupervised: boolean;
}

/** Facts that main.ts knows when it starts the agent. */
export interface AgentStart {
  readonly config: ClusterConfig;
  readonly localNode: NodeName;
  readonly release: string;
  readonly configHash: string;
  readonly cib: Cib;
  /** Left out: nothing more is known of it. */
  readonly cibNotes?: CibNotes;
  /** Configurations that were set aside and are not resolved yet. */
  readonly setAside: readonly SetAsideCopy[];
  /** Changes that only this disk had; left out: none. */
  readonly unshared?: readonly UnsharedChange[];
  /** Problem of the configuration on disk; null: none. */
  readonly diskProblem: string | null;
  /** True under a supervisor that starts the agent again; absent: there is none. */
  readonly isSupervised?: boolean;
  /** True when the agent that this one replaces knew the peer to be fenced or confirmed off. */
  readonly isPeerFenced?: boolean;
  /** True when `quorum unblock` was in force for the agent that this one replaces. */
  readonly wasUnblocked?: boolean;
  /** The `unmanagedOnBoth` of the previous agent since the boot; null or absent: unknown. */
  readonly unmanagedOnBoth?: readonly ResourceId[] | null;
  /** Absent: none is stored. */
  readonly peerMark?: PeerExemptions;
  /** The last `findLeftRing` of an agent on this host; null or absent: there was none. */
  readonly leftRing?: number | null;
  /** Absent: the disk has none. */
  readonly promises?: StoredPromises;
}
