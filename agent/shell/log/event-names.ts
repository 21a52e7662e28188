import type { LogEventName } from "../../core/model/index.ts";

/** The closed list of events that the shell logs in addition to the core's. */
export type ShellEventName =
  | "addressAnnounced"
  | "agentFailed"
  | "agentSaid"
  | "agentStarted"
  | "alertFailed"
  | "cibDamaged"
  | "connectionsReset"
  | "connectionsUnkept"
  | "deployerFailed"
  | "deploymentBegun"
  | "deploymentEnded"
  | "diskCleaned"
  | "diskFailed"
  | "ipCommandFailed"
  | "journalFailed"
  | "kernelWatchEnded"
  | "linkChanged"
  | "nodeLeftOff"
  | "linesDropped"
  | "notifyFailed"
  | "operationAbandoned"
  | "orderRefused"
  | "recordingFailed"
  | "rehearsalFailed"
  | "unitBack"
  | "unitStops"
  | "watchRefused";

/** Every name that a line of the log can have. */
export type EventName = LogEventName | ShellEventName;

/** Urgency of a line; the same words as in the core's `log` effect. */
export type LogLevel = "info" | "warning" | "error";

/** The fields of a line beside its event: flat, so that every program can search them. */
export type LogFields = Readonly<Record<string, string | number | boolean>>;

/** One event to be logged. */
export interface LogEvent {
  readonly level: LogLevel;
  readonly event: EventName;
  readonly fields: LogFields;
}

/** Takes an event for the log: returns at once, never throws. */
export type WriteLog = (entry: LogEvent) => void;
