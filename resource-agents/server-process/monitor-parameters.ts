/**
 * Parameters of the load balancers that only monitors, stops and reloads read. A server that runs
 * need not notice a new value, so a change of these alone interrupts no client.
 */
export const MONITOR_PARAMETERS: readonly string[] = [
  "client",
  "deep_checks",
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
