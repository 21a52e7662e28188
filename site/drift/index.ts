export { ComparedSite } from "./compared-site.ts";
export type { Occasion } from "./peer-calls.ts";
