/** What the agent uses of the site. `lb-deploy` and `lb-site` do the rest in their processes. */
export type { ScanInput } from "./drift/scan-site.ts";
export { SiteComparer } from "./drift/site-comparer.ts";
export { withNamedFile } from "./files/read-named.ts";
export { openResolver } from "./files/real-paths.ts";
export { listRemoteMounts, listSharedMounts, type Mount } from "./inventory/shared-mounts.ts";
export { describeSite } from "./inventory/site-source.ts";
