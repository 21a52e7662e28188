/** The timeline of both hosts, newest line first. */
import { h, type JSX } from "preact";
import { groupBy } from "../../base/index.ts";
import type { TimelineLine } from "../../ctl/render/history/render-timeline.ts";
import type { HostClock } from "../live/host-clock.ts";

/** Lines that are shown at first; the others are folded away. */
const SHOWN_MAX = 200;
/** Shown in place of a host name, for events that clients noticed. */
const CLIENTS = "clients";

export function renderTimeline(lines: readonly TimelineLine[], clock: HostClock): JSX.Element {
  if (lines.length === 0) return h("p", { class: "quiet" }, "Nothing has happened.");
  const [newest, earlier] = [lines.slice(-SHOWN_MAX), lines.slice(0, -SHOWN_MAX)];
  return h("div", { class: "timeline", tabIndex: 0, role: "region", "aria-label": "Timeline" }, [
    renderDays(newest, clock),
    earlier.length === 0
      ? null
      : h("details", {}, [
          h("summary", {}, `${earlier.length} earlier lines`),
          renderDays(earlier, clock),
        ]),
  ]);
}

function renderDays(lines: readonly TimelineLine[], clock: HostClock) {
  const days = groupBy(lines.toReversed(), ({ atWallMs }) => clock.day(atWallMs));
  return [...days].map(([day, own]) => [
    h("h3", { key: day }, day),
    h(
      "ol",
      { key: `${day} lines` },
      own.map(({ key, atWallMs, who, text }) =>
        h("li", { key, class: who === CLIENTS ? "outage" : "" }, [
          h("time", { dateTime: new Date(atWallMs).toISOString() }, clock.time(atWallMs)),
          h("span", { class: "who" }, who),
          h("span", {}, text),
        ]),
      ),
    ),
  ]);
}
