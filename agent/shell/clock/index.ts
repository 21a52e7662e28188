export { untilBeatMs } from "./beat.ts";
export { openClock } from "./monotonic-clock.ts";
export { untilAborted, withTimeLimit } from "./time-limits.ts";
