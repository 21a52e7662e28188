export { renderLocalTime } from "./local-time.ts";
export { openClock, untilBeatMs } from "./monotonic-clock.ts";
export { untilAborted, withinMs, withTimeLimit } from "./time-limits.ts";
