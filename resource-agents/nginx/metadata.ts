import {
  describeParameter as parameter,
  type ResourceAgentMetadata,
  type ResourceAgentParameter,
} from "../contract.ts";
import {
  ABOUT_REGEX,
  DEPLOY_PARAMETERS,
  describeDeepChecks,
  describeGracefulStop,
  NOT_IN_SHELL_AGENT,
} from "../server-process/server-parameters.ts";

const PARAMETERS: readonly ResourceAgentParameter[] = [
  parameter("configfile", "Main configuration file", {
    isUnique: true,
    longDescription: "Full path. By default the one that the binary names with -V.",
  }),
  parameter("httpd", "Server binary", {
    longDescription:
      "Full path of the nginx binary itself, not a script. By default the first of these that " +
      "exists: /usr/local/sbin/nginx, /usr/sbin/nginx; the binary of another server is never " +
      "tried.",
  }),
  parameter("port", "Port that the monitor queries", {
    type: "integer",
    longDescription:
      "Used when status10url is left out; by default that of the status page in the " +
      "configuration, or else of the first listen.",
  }),
  parameter("status10url", "Address of the status page", {
    longDescription:
      "When set, the page must answer 200 and match status10regex at every check level, or the " +
      "monitor fails. When left out, the stub_status page of the configuration is fetched; " +
      "without one, any answer from a worker passes.",
  }),
  parameter("status10regex", "Expected on the status page", {
    defaultValue: "Reading: [0-9]+ Writing: [0-9]+ Waiting: [0-9]+",
    longDescription: "Extended regular expression, case ignored.",
  }),
  parameter("testclient", "Ignored", {
    longDescription: "Accepted and ignored: pages are fetched without another program.",
  }),
  parameter("client", "Ignored", {
    longDescription: "Accepted and ignored, like testclient: the shell agent reads this name.",
  }),
  ...describeDeepChecks({ relativeTo: `the server. ${NOT_IN_SHELL_AGENT}`, hasShellAgent: true }),
  parameter("test20url", "Address of the check of level 20", {
    longDescription:
      "Fetched by a monitor with check level 20. Unless it begins with http, it is relative to " +
      "the server.",
  }),
  parameter("test20regex", "Expected at test20url", { longDescription: ABOUT_REGEX }),
  parameter("test20conffile", "File of checks of level 20", {
    longDescription: "A file of named checks, as testconffile.",
  }),
  parameter("test20name", "Name in test20conffile", {
    longDescription: "Name of the check in test20conffile to run at check level 20.",
  }),
  parameter("external_monitor30_cmd", "Command of level 30", {
    longDescription:
      "A shell command that must exit with status 0 in a monitor with check level 30.",
  }),
  parameter("options", "More command line options", {
    longDescription:
      "Given to the server at each start and test, split at blanks; quotes keep them together.",
  }),
  ...DEPLOY_PARAMETERS,
  describeGracefulStop(
    "Idle connections do not delay a stop; parked requests do. At most a third of the stop's " +
      `timeout. ${NOT_IN_SHELL_AGENT}`,
  ),
];

/** Metadata of ocf:heartbeat:nginx; names are those of the resource-agents package. */
export const NGINX_METADATA: ResourceAgentMetadata = {
  standard: "ocf",
  provider: "heartbeat",
  type: "nginx",
  version: "1.0",
  shortDescription: "Manages an nginx server",
  longDescription:
    "Starts nginx and waits until it answers, watches its process and its workers' answers, " +
    "reloads it without losing a request, and leaves no process behind when it stops it.",
  parameters: PARAMETERS,
  actions: [
    { name: "start", timeoutMs: 40_000, intervalMs: 0 },
    { name: "stop", timeoutMs: 60_000, intervalMs: 0 },
    { name: "reload", timeoutMs: 40_000, intervalMs: 0 },
    { name: "monitor", timeoutMs: 30_000, intervalMs: 10_000, depth: 0 },
    { name: "monitor", timeoutMs: 30_000, intervalMs: 30_000, depth: 10 },
    { name: "monitor", timeoutMs: 45_000, intervalMs: 60_000, depth: 20 },
    { name: "monitor", timeoutMs: 60_000, intervalMs: 120_000, depth: 30 },
    { name: "meta-data", timeoutMs: 5_000, intervalMs: 0 },
    { name: "validate-all", timeoutMs: 5_000, intervalMs: 0 },
  ],
};
