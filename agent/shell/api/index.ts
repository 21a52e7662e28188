export { openResourceAgentCatalogue, type ResourceAgentCatalogue } from "./agent-catalogue.ts";
export { CallTally, StatusWatch } from "./api-parts.ts";
export { type ApiServer, openApiServer } from "./api-server.ts";
