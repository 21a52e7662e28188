/** Formats times in the host's time zone, so that they agree with its logs and with `lbctl`. */
export interface HostClock {
  /** `Thu 2026-12-24`. */
  day(wallMs: number): string;
  /** `10:41:07`. */
  time(wallMs: number): string;
}

/** The clock of a time zone, such as `Europe/Berlin`. */
export function hostClock(timeZone: string): HostClock {
  // Swedish writes dates as ISO 8601 does.
  const date = new Intl.DateTimeFormat("sv-SE", { timeZone, dateStyle: "short" });
  const weekday = new Intl.DateTimeFormat("en-GB", { timeZone, weekday: "short" });
  const time = new Intl.DateTimeFormat("sv-SE", { timeZone, timeStyle: "medium" });
  return {
    day: (wallMs) => `${weekday.format(wallMs)} ${date.format(wallMs)}`,
    time: (wallMs) => time.format(wallMs),
  };
}
