export { ComparedSite } from "./compared-site.ts";
export type { Occasion } from "./peer-calls.ts";
export { SiteComparer } from "./site-comparer.ts";
