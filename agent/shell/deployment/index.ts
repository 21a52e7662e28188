export { restoreRevisions, saveRevisions } from "./put-files.ts";
export { RevisionStore } from "./revision-store.ts";
export { serveDeployments } from "./serve-deployments.ts";
export { stageAndTest } from "./staged-test.ts";
export { toStop } from "./stopped.ts";
