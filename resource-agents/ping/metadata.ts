import {
  describeParameter,
  type ResourceAgentMetadata,
  type ResourceAgentParameter,
} from "../contract.ts";
import { describeStateFile } from "../state-file.ts";

/** Parameters whose new value takes effect at the next monitor. */
export const PING_RELOADABLE: readonly string[] = ["dampen", "attempts", "timeout", "debug"];

const PARAMETERS: readonly ResourceAgentParameter[] = [
  describeParameter("host_list", "Hosts to ping", {
    isRequired: true,
    defaultValue: "",
    longDescription: "Names, IPv4 or IPv6 addresses with spaces between them, such as a gateway.",
  }),
  describeParameter("name", "Attribute name", {
    isUnique: true,
    defaultValue: "pingd",
    longDescription: "The node attribute that location rules refer to.",
  }),
  describeParameter("multiplier", "Value of each host", {
    type: "integer",
    defaultValue: "1",
    longDescription: "The attribute is the number of hosts that answered, times this.",
  }),
  describeParameter("dampen", "Delay of a change", {
    defaultValue: "5s",
    longDescription:
      "A changed value is recorded only if it is still the same after this time, so that the " +
      "other node has noticed the change too. A number of seconds, or one with ms, s, min or h.",
  }),
  describeParameter("attempts", "Attempts for each host", {
    type: "integer",
    defaultValue: "3",
    longDescription: "A host counts as unreachable after this many unanswered pings in a row.",
  }),
  describeParameter("timeout", "Wait for each answer", {
    defaultValue: "2",
    longDescription: "How long one ping waits, in seconds or with a unit, 1 to 300 s.",
  }),
  describeParameter("options", "More options of ping", {
    defaultValue: "",
    longDescription:
      "Arguments that are passed to ping before the host; they do not go through a shell.",
  }),
  describeParameter("failure_score", "Minimum value", {
    type: "integer",
    defaultValue: "",
    longDescription: "The monitor fails when the value is below it; by default never.",
  }),
  describeStateFile("pidfile", ""),
  describeParameter("debug", "Log more", {
    defaultValue: "false",
    longDescription: "false, true (hosts without an answer are logged) or verbose (all hosts).",
  }),
  describeParameter("use_fping", "Ignored", {
    defaultValue: "1",
    longDescription: "Accepted and ignored: all hosts are pinged at once.",
  }),
];

/** Metadata of ocf:pacemaker:ping; names and defaults are those of Pacemaker. */
export const PING_METADATA: ResourceAgentMetadata = {
  standard: "ocf",
  provider: "pacemaker",
  type: "ping",
  version: "1.0",
  shortDescription: "Records how many hosts this node can reach",
  longDescription:
    "Each monitor pings all hosts at once and sets a node attribute from the number that answer, " +
    "for rules such as: pingd lt 1 or not_defined pingd.",
  parameters: PARAMETERS,
  actions: [
    { name: "start", timeoutMs: 60_000, intervalMs: 0 },
    { name: "stop", timeoutMs: 20_000, intervalMs: 0 },
    { name: "monitor", timeoutMs: 60_000, intervalMs: 10_000, depth: 0 },
    { name: "reload", timeoutMs: 20_000, intervalMs: 0 },
    { name: "meta-data", timeoutMs: 5_000, intervalMs: 0 },
    { name: "validate-all", timeoutMs: 30_000, intervalMs: 0 },
  ],
};
