/** The timeline of both hosts, newest line first. */
import { h, type JSX } from "preact";
import type { TimelineLine } from "../../ctl/render/history/render-timeline.ts";
import type { HostClock } from "../live/host-clock.ts";

/** Most lines shown; `lbctl timeline` shows all of them. */
const SHOWN_MAX = 200;
/** Shown in place of a host name, for events that clients noticed. */
const CLIENTS = "clients";

export function renderTimeline(lines: readonly TimelineLine[], clock: HostClock): JSX.Element {
  if (lines.length === 0) return h("p", { class: "quiet" }, "Nothing has happened.");
  const shown = lines.slice(-SHOWN_MAX).toReversed();
  const days = new Set(shown.map(({ atWallMs }) => clock.day(atWallMs)));
  const linesOf = (day: string) => shown.filter(({ atWallMs }) => clock.day(atWallMs) === day);
  const left = lines.length - SHOWN_MAX;
  return h("div", { class: "timeline", tabIndex: 0, role: "region", "aria-label": "Timeline" }, [
    [...days].map((day) => [
      h("h3", { key: day }, day),
      h(
        "ol",
        { key: `${day} lines` },
        linesOf(day).map(({ key, atWallMs, who, text }) =>
          h("li", { key, class: who === CLIENTS ? "outage" : "" }, [
            h("time", { dateTime: new Date(atWallMs).toISOString() }, clock.time(atWallMs)),
            h("span", { class: "who" }, who),
            h("span", {}, text),
          ]),
        ),
      ),
    ]),
    left <= 0 ? null : h("p", { class: "quiet" }, `${left} earlier lines: lbctl timeline`),
  ]);
}
