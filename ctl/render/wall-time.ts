const SECOND_MS = 1000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

/**
 * Wall-clock milliseconds since 1970 in local time, as `ctime` writes: `Fri Nov 20 20:24:59 2026`.
 */
export function renderWallTime(wallMs: number): string {
  const date = new Date(wallMs);
  const [weekday, month] = date.toDateString().split(" ");
  const [time] = date.toTimeString().split(" ");
  return `${weekday} ${month} ${String(date.getDate()).padStart(2)} ${time} ${date.getFullYear()}`;
}

/** A duration as Pacemaker shows it: `77ms`, `2s`, `1m30s`, `2.072s`; `0s` for none. */
export function renderReadable(durationMs: number): string {
  const parts = [
    [Math.floor(durationMs / DAY_MS), "d"],
    [Math.floor((durationMs % DAY_MS) / HOUR_MS), "h"],
    [Math.floor((durationMs % HOUR_MS) / MINUTE_MS), "m"],
  ] as const;
  const seconds = Math.floor((durationMs % MINUTE_MS) / SECOND_MS);
  const rest = durationMs % SECOND_MS;
  const long = parts.filter(([count]) => count > 0).map(([count, unit]) => `${count}${unit}`);
  const fraction = rest === 0 ? "" : `.${String(rest).padStart(3, "0")}`;
  if (seconds > 0) return [...long, `${seconds}${fraction}s`].join("");
  if (rest > 0) return [...long, `${rest}ms`].join("");
  return long.length === 0 ? "0s" : long.join("");
}

/** The time since `atWallMs`, in whole seconds: `12 s ago`, `1 min 30 s ago`. */
export function renderAge(atWallMs: number, nowWallMs: number): string {
  return `${renderDuration(Math.max(0, nowWallMs - atWallMs))} ago`;
}

/** A duration in whole seconds: `12 s`, `1 min 30 s`. */
export function renderDuration(durationMs: number): string {
  const readable = renderReadable(Math.round(durationMs / 1000) * 1000);
  return readable.replace(/[dhms]/g, (unit) => (unit === "m" ? " min " : ` ${unit} `)).trimEnd();
}
