export { untilBeatMs } from "./beat.ts";
export { renderLocalTime } from "./local-time.ts";
export { openClock } from "./monotonic-clock.ts";
export { untilAborted, withinMs, withTimeLimit } from "./time-limits.ts";
