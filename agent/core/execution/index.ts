export * from "./job.ts";
export * from "./ordered-starts.ts";
