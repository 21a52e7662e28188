import type { NodeName } from "../names.ts";

/** The closed list of events that the core logs. */
const LOG_EVENT_NAMES = [
  "ringChanged",
  "dcChanged",
  "peerHeld",
  "takeoverAllowed",
  "takeoverWithheld",
  "takeoverHeard",
  "failuresForgotten",
  "quorumChanged",
  "commandGiven",
  "commandRefused",
  "attributeChanged",
  "cibCommitted",
  "cibAdopted",
  "cibSetAside",
  "changeMadeAgain",
  "changeSetAside",
  "cibWriteFailed",
  "transitionStarted",
  "transitionFinished",
  "transitionAborted",
  "operationFinished",
  "operationRepaired",
  "deepCheckJudged",
  "serverSlow",
  "serverTakesConnections",
  "clientsUnserved",
  "clientsServed",
  "clientsInDoubt",
  "clientConditionChanged",
  "serviceLeaves",
  "moveChecked",
  "stepsAside",
  "asideEnded",
  "asideRefused",
  "drainBegun",
  "drainEnded",
  "resourcesDropped",
  "partFailed",
  "partRestarted",
  "resourcesCeded",
  "resourcesLeftActive",
  "leaseLost",
  "guardDecided",
  "paused",
  "heartbeatWarning",
  "meetingStalled",
  "versionRefused",
  "messageRefused",
  "messageMalformed",
  "channelBroken",
  "readinessChanged",
  "readinessWarned",
  "driftChanged",
  "stopping",
  "strayAddress",
  "fencingBegun",
  "fencingEnded",
  "witnessChanged",
  "watchdogChanged",
  "hostResets",
  "restarting",
  "drillBegun",
  "drillEnded",
] as const;

/** Name of an event that the core logs. */
export type LogEventName = (typeof LOG_EVENT_NAMES)[number];

/** Names of the shell's own events that are kept beside those of the core. */
const HOST_EVENT_NAMES = [
  "agentStarted",
  "agentFailed",
  "addressAnnounced",
  "certificatesDeployed",
  "connectionsReset",
  "deploymentBegun",
  "deploymentEnded",
  "findingMailed",
  "heartbeatExited",
  "linkChanged",
  "operationAbandoned",
  "standbyJudged",
  "unitBack",
  "unitStops",
] as const;

/** Codes of all events that a node keeps; the closed list. */
export type EventCode = (typeof LOG_EVENT_NAMES | typeof HOST_EVENT_NAMES)[number];

const EVENT_CODES: ReadonlySet<string> = new Set([...LOG_EVENT_NAMES, ...HOST_EVENT_NAMES]);

/** True for the name of an event that is kept. */
export function isEventCode(name: string): name is EventCode {
  return EVENT_CODES.has(name);
}

/** Something that has happened on a node, as it is kept there and on the other one. */
export interface ClusterEvent {
  /** The node and a number that only grows: `ip1-1766546262123`. */
  readonly id: string;
  readonly node: NodeName;
  /** An event of a newer release may have a code that is unknown here. */
  readonly code: EventCode;
  /** Wall-clock milliseconds on the clock of the node that reports it. */
  readonly atWallMs: number;
  /** Milliseconds on the monotonic clock of `node`. */
  readonly atMonotonicMs: number;
  /** How far the clock of `node` is ahead of the clock of `atWallMs`; absent: they are the same. */
  readonly clockAheadMs?: number;
  readonly fields: Readonly<Record<string, string>>;
}

/** The number in the id of an event. */
export function eventNumber({ id }: Pick<ClusterEvent, "id">): number {
  return Number(id.slice(id.lastIndexOf("-") + 1));
}

/** The id of a node's event with this number. */
export function eventId(node: NodeName, number: number): string {
  return `${node}-${number}`;
}
