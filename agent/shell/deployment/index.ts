export { openServer } from "./local-server.ts";
export { putFiles, restoreRevisions, saveRevisions } from "./put-files.ts";
export { RevisionStore } from "./revision-store.ts";
export { scanFiles } from "./scan-files.ts";
export { serveDeployments } from "./serve-deployments.ts";
export { stageAndTest, testStaged } from "./staged-test.ts";
export { toStop } from "./stopped.ts";
