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
} from "../server-process/server-parameters.ts";

const PARAMETERS: readonly ResourceAgentParameter[] = [
  parameter("binary", "Server binary", {
    longDescription:
      "Full path of the haproxy binary itself, not a script. By default the first of these that " +
      "exists: /usr/local/sbin/haproxy, /usr/sbin/haproxy.",
  }),
  parameter("conffile", "Configuration files", {
    isUnique: true,
    longDescription:
      "Full paths of files or folders, separated by blanks, in the order in which they are read; " +
      "from a folder, all *.cfg files are read in sorted order. By default CONFIG of " +
      "haproxy.service, or /etc/haproxy/haproxy.cfg, and on RHEL the folder /etc/haproxy/conf.d " +
      "too.",
  }),
  parameter("extraconf", "Further configuration files", {
    longDescription: "Read after conffile: full paths, each with or without -f in front.",
  }),
  parameter("pidfile", "PID file", {
    defaultValue: "/run/haproxy.pid",
    longDescription: "Written by the server. This agent does not look for the process there.",
  }),
  parameter("options", "More command line options", {
    longDescription:
      "Given to the server at each start and test, split at blanks; quotes keep them together. " +
      "By default EXTRAOPTS or OPTIONS of haproxy.service. -L with the name of the local peer " +
      "has to differ between the nodes.",
  }),
  parameter("envfiles", "Environment files", {
    longDescription:
      "Files of variables as systemd reads them, separated by blanks; the server gets the " +
      "variables. Missing files are skipped. By default the variables of haproxy.service and its " +
      "drop-ins are used.",
  }),
  parameter("stats_socket", "Stats socket", {
    longDescription:
      "Full path of the socket that a monitor queries. By default the master's socket, which a " +
      "start creates, or else the first stats socket of the configuration.",
  }),
  parameter("statusurl", "Address of the status page", {
    longDescription:
      "When set, the page (such as that of monitor-uri or stats uri) must answer 200 and match " +
      "testregex, or the monitor fails; the socket is then not queried.",
  }),
  parameter("testregex", "Expected on the status page", { longDescription: ABOUT_REGEX }),
  ...describeDeepChecks({ relativeTo: "the first bind.", hasShellAgent: false }),
  ...DEPLOY_PARAMETERS,
  describeGracefulStop(
    "Parked requests delay a stop by that much. At most a third of the stop's timeout.",
  ),
  parameter("peers_wait", "Time for peers before a reload", {
    defaultValue: "12s",
    longDescription:
      "Minimum age of a worker before a reload replaces it while it is still learning from its " +
      "peers; an earlier reload would lose the stick tables. 0 never waits.",
  }),
];

/** Metadata of ocf:lb:haproxy; the resource-agents package has no agent for this server. */
export const HAPROXY_METADATA: ResourceAgentMetadata = {
  standard: "ocf",
  provider: "lb",
  type: "haproxy",
  version: "1.0",
  shortDescription: "Manages an HAProxy server",
  longDescription:
    "Starts HAProxy with a master process and waits until its worker answers, watches both, " +
    "reloads it without losing a request or a stick table, and leaves no process behind when it " +
    "stops it.",
  parameters: PARAMETERS,
  actions: [
    { name: "start", timeoutMs: 40_000, intervalMs: 0 },
    { name: "stop", timeoutMs: 60_000, intervalMs: 0 },
    { name: "reload", timeoutMs: 40_000, intervalMs: 0 },
    { name: "monitor", timeoutMs: 20_000, intervalMs: 10_000, depth: 0 },
    { name: "monitor", timeoutMs: 30_000, intervalMs: 30_000, depth: 10 },
    { name: "meta-data", timeoutMs: 5_000, intervalMs: 0 },
    { name: "validate-all", timeoutMs: 20_000, intervalMs: 0 },
  ],
};
