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
  findTargets,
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
