export { putFiles } from "../files/put-files.ts";
export { RevisionStore } from "../files/revision-store.ts";
export { restoreAcls } from "../files/saved-acls.ts";
export { scanFiles } from "../files/scan-files.ts";
export { toStop } from "../files/stopped.ts";
export { openServer } from "./local-server.ts";
export { restoreRevisions, saveRevisions } from "./saved-revisions.ts";
export { serveDeployments } from "./serve-deployments.ts";
export { stageAndTest, testStaged } from "./staged-test.ts";
