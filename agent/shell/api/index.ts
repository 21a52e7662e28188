export { openResourceAgentCatalogue, type ResourceAgentCatalogue } from "./agent-catalogue.ts";

export { type ApiServer, openApiServer } from "./api-server.ts";
export { CallTally } from "./call-tally.ts";
export { StatusWatch } from "./status-watch.ts";
