/** The parts of a running node, and the way for events into its core. */

import { type AgentStart, type AgentState, isPartOff } from "../core/agent/index.ts";
import type { AgentEvent, OptionalPart } from "../core/model/index.ts";
import type { Driver } from "../driver/index.ts";
import type { ApiServer } from "../shell/api/index.ts";
import type { ClusterDisk } from "../shell/cluster-disk.ts";
import type { Drains } from "../shell/drains/index.ts";
import type { EventLog } from "../shell/event-log.ts";
import type { FaultBoundary, Restartable } from "../shell/fault-boundary.ts";
import type { Heartbeat } from "../shell/heartbeat-process/index.ts";
import type { Hints } from "../shell/hints/index.ts";
import type { Inspector } from "../shell/inspector/index.ts";
import type { Malfunctions } from "../shell/malfunctions.ts";
import type { MessageTransport } from "../shell/message-transport.ts";
import type { OpenRequests } from "../shell/open-requests.ts";
import type { ClusterFiles } from "../shell/read-cluster-files.ts";
import type { RunningProbes } from "../shell/service-probes/index.ts";
import type { SignsOfLife, Supervisor } from "../shell/supervisor.ts";
import type { UnitStops } from "../shell/unit-stops.ts";
import type { OpenWitness } from "../shell/witnesses.ts";
import type { BackendKeeper } from "./backend-keeper.ts";
import type { ConnectionKeeper } from "./connection-keeper.ts";
import type { DeploymentRelay } from "./deployment-relay.ts";
import type { ForwardingTrials } from "./forwarding-trials.ts";
import type { OpenEvents } from "./open-events.ts";
import type { ProcessRecorder } from "./open-recorder.ts";
import type { PathKeeper } from "./path-keeper.ts";
import type { RenewalKeeper } from "./renewal-keeper.ts";
import type { SiteKeeper } from "./site-keeper.ts";

/** Everything that `main.ts` has read. */
export interface NodeSettings {
  readonly start: AgentStart;
  readonly files: ClusterFiles;
  readonly log: EventLog;
  readonly events: OpenEvents;
  readonly malfunctions: Malfunctions;
  readonly boundary: FaultBoundary;
  readonly disk: ClusterDisk;
  readonly release: string;
  /** The folder that has cluster.yaml. */
  readonly configFolder: string;
  readonly runFolder: string;
  /** The folder that the configuration is kept in. */
  readonly stateFolder: string;
  readonly logFolder: string;
  /** The folder that has lb-heartbeat.cjs. */
  readonly programFolder: string;
  readonly environment: NodeJS.ProcessEnv;
}

/** The parts that are opened one after the other; changed in place while the node runs. */
export interface NodeParts {
  readonly settings: NodeSettings;
  readonly requests: OpenRequests;
  driver: Driver | null;
  recorder: ProcessRecorder | null;
  heartbeat: Heartbeat | null;
  transport: MessageTransport | null;
  hints: Hints | null;
  unitStops: UnitStops | null;
  inspector: Restartable<Inspector> | null;
  probes: Restartable<RunningProbes> | null;
  supervisor: Supervisor | null;
  api: ApiServer | null;
  renewals: RenewalKeeper | null;
  deployments: DeploymentRelay | null;
  backends: BackendKeeper | null;
  connections: ConnectionKeeper | null;
  drains: Drains | null;
  trials: ForwardingTrials | null;
  sites: SiteKeeper | null;
  paths: PathKeeper | null;
  witness: OpenWitness | null;
  readonly signs: SignsOfLife;
  /** For clients that watch the status. */
  readonly noteChanges: (state: AgentState) => void;
  /** Ports that are neither open yet nor known to wait for an address. */
  readonly unopened: Set<"tokens" | "messages">;
  /** True once the supervisor was notified that this node has joined, or is alone. */
  isReady: boolean;
  /** Time at which the supervisor's status line was last computed, and its text then. */
  lookedAt: number;
  statusSeen: string;
  /** Number of completed turns of the core's loop. */
  coreTurns: number;
  /** Number of operation reports. A recurring monitor reports only when it has news. */
  operationsEnded: number;
  isEnding: boolean;
}

/** Gives an event to the core, unless there is none yet or the node is ending. */
export function post(parts: NodeParts, event: AgentEvent): void {
  if (!parts.isEnding) parts.settings.boundary.runVital(() => parts.driver?.post(event));
}

/** Runs code of an optional part; undefined: the part is off, or has thrown. */
export function runPart<Result>(
  { driver, settings }: NodeParts,
  part: OptionalPart,
  work: () => Result,
): Result | undefined {
  const isOff = driver !== null && isPartOff(driver.state(), part);
  return isOff ? undefined : settings.boundary.run(part, work);
}

/** True when this process is lb-agent.service, so that servers can have units too. */
export function isUnderSystemd({ settings }: NodeParts): boolean {
  return (settings.environment["LB_AGENT_UNIT"] ?? "") !== "";
}
