/**
 * The calls that a client on the socket for readers may make. All others are refused there, and
 * logged.
 */
import { asList } from "../../../base/index.ts";
import { isForResourceAgents, parseReportPart } from "../../core/model/index.ts";
import { type ApiMessage, decodeChange } from "../../wire/index.ts";

/** Access that a call needs; a function where that depends on the request. */
type Access = "read" | "change" | ((request: ApiMessage) => "read" | "change");

/** Each call by its name in the API. One that is missing here counts as a change. */
export const ACCESS_BY_CALL: Readonly<Record<string, Access>> = {
  GetVersion: "read",
  GetStatus: "read",
  WatchStatus: "read",
  GetCib: "read",
  Apply: ({ isDryRun, changes }) =>
    isDryRun === true && asList(changes).every(asksNoResourceAgent) ? "read" : "change",
  RunCommand: "change",
  // World-readable files only. A report holds logs and state, and is for root.
  ReadFiles: ({ names }) =>
    asList(names).some((name) => parseReportPart(String(name)) !== null) ? "change" : "read",
  // Runs the agents' own checks of what is configured, as the cluster does every half minute.
  InspectNow: "read",
  Drill: "change",
  StepAside: "change",
  Fence: "change",
  ListAgents: "read",
  DescribeAgent: "read",
  ListEvents: "read",
  TestAlerts: "change",
};

/** A dry run of any other change makes agents run, as root, whatever its parameters name. */
function asksNoResourceAgent(message: unknown): boolean {
  const change = decodeChange(message);
  return change !== null && !isForResourceAgents(change);
}

export function isReading(call: string, request: ApiMessage): boolean {
  const access = Object.hasOwn(ACCESS_BY_CALL, call) ? ACCESS_BY_CALL[call] : undefined;
  return (typeof access === "function" ? access(request) : access) === "read";
}
