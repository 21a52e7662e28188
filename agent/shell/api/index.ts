export {
  type CatalogueParts,
  openResourceAgentCatalogue,
  type ResourceAgentCatalogue,
} from "./agent-catalogue.ts";
export type { AlertTest, ApiServerParts } from "./api-parts.ts";
export { type ApiServer, openApiServer } from "./api-server.ts";
export { type CheckedChanges, checkResourceChanges, type ResourceCheck } from "./check-resource.ts";
export { StatusWatch } from "./status-watch.ts";
