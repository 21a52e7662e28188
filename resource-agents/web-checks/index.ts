/** Pages of a web server: fetched and judged without a child process, for the balancers' agents. */
export {
  type Answer,
  askSocket,
  failureOf,
  readServedCertificate,
} from "./ask-socket.ts";
export {
  type Backend,
  type BackendGroup,
  type FoundBackend,
  type GatheredGroups,
  gatherGroups,
  parseBackend,
  showBackend,
} from "./backend-groups.ts";
export {
  checkPage,
  explainPage,
  type FetchOptions,
  fetchOptions,
  fetchPage,
  originOf,
  portOf,
  REQUEST_TIMEOUT_MAX_MS,
  tryConnect,
} from "./page.ts";
export {
  type DeepChecks,
  hasDeepChecks,
  parseExtendedRegex,
  readWebChecks,
  type WebChecksResult,
  withoutCredentials,
} from "./read-web-checks.ts";
export { findDeepHere, joinResults, runChecksUntil, withGroups } from "./run-web-checks.ts";
export { answerOrStill } from "./standing-still.ts";
