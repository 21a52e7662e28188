import {
  describeParameter as parameter,
  type ResourceAgentMetadata,
  type ResourceAgentParameter,
} from "../contract.ts";
import {
  DEPLOY_PARAMETERS,
  describeDeepChecks,
  describeGracefulStop,
  NOT_IN_SHELL_AGENT,
} from "../server-process/server-parameters.ts";

const PARAMETERS: readonly ResourceAgentParameter[] = [
  parameter("configfile", "Main configuration file", {
    isUnique: true,
    longDescription:
      "Full path. By default the first of these that exists: /etc/apache2/httpd.conf, " +
      "/etc/apache2/apache2.conf, /etc/httpd/conf/httpd.conf.",
  }),
  parameter("httpd", "Server binary", {
    longDescription:
      "Full path of the binary itself, not a script. By default the first of these that exists: " +
      "/usr/sbin/httpd, /usr/sbin/apache2, /usr/sbin/httpd-prefork.",
  }),
  parameter("port", "Port of the status page", {
    type: "integer",
    longDescription: "Used when statusurl is left out; by default that of the first Listen.",
  }),
  parameter("statusurl", "Address of the status page", {
    longDescription:
      "When set, the page must answer 200 and match testregex, or the monitor fails. When left " +
      "out, /server-status of the first Listen is tried; a server without that page passes if " +
      "its process runs and it accepts a connection. With localhost, 127.0.0.1 is tried first, " +
      "then ::1.",
  }),
  parameter("testregex", "Expected on the status page", {
    longDescription:
      "Extended regular expression, case ignored. By default a closing html tag, or BusyWorkers " +
      "when the address asks for ?auto.",
  }),
  parameter("client", "Ignored", {
    longDescription: "Accepted and ignored: pages are fetched without another program.",
  }),
  ...describeDeepChecks({
    relativeTo: "the server.",
    hasShellAgent: true,
    testconffile:
      "A file of named checks: test NAME, then lines of url, match, user, password, and here " +
      "also host, status (200, 2xx, 200-206) and tlsname, then end. Without match, any page " +
      "passes.",
    testname: "Name of the check in testconffile to run at check level 10; when left out, all.",
  }),
  parameter("options", "More command line options", {
    longDescription:
      "Given to the server at each start, split at blanks; quotes keep them together. They come " +
      "after OPTIONS of httpd.service on RHEL, and APACHE_ARGUMENTS of envvars on Debian.",
  }),
  parameter("envfiles", "Environment files", {
    defaultValue: "/etc/apache2/envvars",
    longDescription:
      "Shell files, separated by blanks, whose variables the server gets. When they are given, " +
      "the variables of the distribution's unit are ignored.",
  }),
  parameter("use_ipv6", "Try ::1 first for localhost", {
    type: "boolean",
    defaultValue: "false",
    longDescription: "With localhost in an address, ::1 is tried before 127.0.0.1.",
  }),
  ...DEPLOY_PARAMETERS,
  describeGracefulStop(
    "Idle connections do not delay a stop; parked requests do. At most half of the stop's " +
      `timeout. ${NOT_IN_SHELL_AGENT}`,
  ),
];

/** Metadata of ocf:heartbeat:apache; names are those of the resource-agents package. */
export const APACHE_METADATA: ResourceAgentMetadata = {
  standard: "ocf",
  provider: "heartbeat",
  type: "apache",
  version: "1.0",
  shortDescription: "Manages an Apache httpd server",
  longDescription:
    "Starts httpd and waits until it answers, watches its process and its status page, and " +
    "leaves no process behind when it stops it.",
  parameters: PARAMETERS,
  actions: [
    { name: "start", timeoutMs: 40_000, intervalMs: 0 },
    { name: "stop", timeoutMs: 60_000, intervalMs: 0 },
    { name: "reload", timeoutMs: 40_000, intervalMs: 0 },
    { name: "monitor", timeoutMs: 20_000, intervalMs: 10_000, depth: 0 },
    { name: "monitor", timeoutMs: 30_000, intervalMs: 30_000, depth: 10 },
    { name: "meta-data", timeoutMs: 5_000, intervalMs: 0 },
    { name: "validate-all", timeoutMs: 5_000, intervalMs: 0 },
  ],
};
