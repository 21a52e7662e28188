import { describeParameter, type ResourceAgentParameter } from "../contract.ts";

/**
 * Parameters of the load balancers that only monitors, stops, reloads and deployments read. A
 * running server need not notice a new value, so a change of these alone interrupts no client.
 */
export const MONITOR_PARAMETERS: readonly string[] = [
  "client",
  "deep_checks",
  "deploy_exclude",
  "deploy_include",
  "external_monitor30_cmd",
  "graceful_stop_timeout",
  "peers_wait",
  "status10regex",
  "status10url",
  "statusurl",
  "test20conffile",
  "test20name",
  "test20regex",
  "test20url",
  "testclient",
  "testconffile",
  "testname",
  "testregex",
  "testregex10",
  "testurl",
];

/** Default of `graceful_stop_timeout`: the longest that parked requests hold up a planned move. */
export const GRACEFUL_STOP_DEFAULT_MS = 100;

/** Description of a parameter that a page has to match. */
export const ABOUT_REGEX =
  "Extended regular expression, case ignored; by default any page with status 200.";

/** Sentence for a parameter that only this project's agent has. */
export const NOT_IN_SHELL_AGENT = "The agent in the resource-agents package has no such parameter.";

/** The parts of these descriptions that differ between the agents. */
interface DeepCheckWords {
  /** End of the sentence "it is relative to …" about `testurl`. */
  readonly relativeTo: string;
  /** True: the resource-agents package has an agent for this server. */
  readonly hasShellAgent: boolean;
  readonly testconffile?: string;
  readonly testname?: string;
}

export function describeDeepChecks({
  relativeTo,
  hasShellAgent,
  testconffile = "A file of named checks as for the apache agent. A monitor with check level 10 " +
    "runs all of them, or the one named by testname.",
  testname = "Name of the check in testconffile to run at check level 10.",
}: DeepCheckWords): ResourceAgentParameter[] {
  return [
    describeParameter("testurl", "Address of the deep check", {
      longDescription:
        "Fetched by a monitor with check level 10. Unless it begins with http, it is relative to " +
        relativeTo,
    }),
    describeParameter("testregex10", "Expected at testurl", { longDescription: ABOUT_REGEX }),
    describeParameter("deep_checks", "Addresses of deep checks", {
      longDescription:
        "Addresses separated by blanks, absolute or relative to the server. A monitor with check " +
        "level 10 fetches all at once, and each must answer 200." +
        (hasShellAgent ? ` ${NOT_IN_SHELL_AGENT}` : ""),
    }),
    describeParameter("testconffile", "File of deep checks", { longDescription: testconffile }),
    describeParameter("testname", "Name in testconffile", { longDescription: testname }),
  ];
}

/** The metadata of `graceful_stop_timeout`; `more` says what delays a stop, and for how long. */
export function describeGracefulStop(more: string): ResourceAgentParameter {
  return describeParameter("graceful_stop_timeout", "Time for requests at a stop", {
    defaultValue: `${GRACEFUL_STOP_DEFAULT_MS}ms`,
    longDescription:
      "How long requests under way may take to end when the server is stopped, such as 500ms or " +
      `5s; 0 cuts them off at once. ${more}`,
  });
}

/** The parameters that only `lbctl resource deploy` reads. */
export const DEPLOY_PARAMETERS: readonly ResourceAgentParameter[] = [
  describeParameter("deploy_include", "More files to deploy", {
    longDescription:
      "Files and folders, separated by blanks, that a deployment takes beside the folder of the " +
      "configuration and the certificates that it names.",
  }),
  describeParameter("deploy_exclude", "Files that belong to one host", {
    longDescription:
      "Files and folders, separated by blanks, that a deployment leaves alone; * stands for any " +
      "characters.",
  }),
];
