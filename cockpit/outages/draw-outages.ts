/** The plot of past outages, and the same as a table. */
import { h, type JSX } from "preact";
import { renderSeconds } from "../../agent/core/journal/index.ts";
import type { PastFailover } from "../../ctl/drill/render-drill.ts";
import type { HostClock } from "../live/host-clock.ts";
import { layOutOutages, type Mark, type OutagePlot } from "./lay-out-outages.ts";

/** The width of the plot, the time at which it ends, and the clock for its labels. */
export interface PlotOptions {
  readonly width: number;
  readonly nowMs: number;
  readonly clock: HostClock;
}

/** Draws drills and real failovers. */
export function drawOutages(past: readonly PastFailover[], options: PlotOptions): JSX.Element {
  if (past.length === 0) {
    return h("p", { class: "quiet" }, "No drills or failovers in the last 90 days.");
  }
  const plot = layOutOutages(past, options);
  const { width, height } = plot;
  const label = `${past.length} outages in the last 90 days; the table below lists them`;
  return h("div", {}, [
    h("svg", { class: "outages", role: "img", "aria-label": label, width, height }, [
      drawGrid(plot),
      plot.marks.map((mark) => drawMark(mark, plot.baseline, options.clock)),
    ]),
    h("p", { class: "legend" }, [
      h("span", { class: "real" }, "● real"),
      h("span", { class: "drill" }, "◆ drill"),
      h("span", { class: "promise" }, "― promised maximum"),
    ]),
    drawTable(past, options.clock),
  ]);
}

function drawGrid({ left, right, baseline, rows, columns, height }: OutagePlot): JSX.Element {
  return h("g", { class: "grid" }, [
    rows.map(({ at, text }) => [
      h("path", { d: `M${left} ${at}H${right}` }),
      h("text", { x: left - 8, y: at + 4, "text-anchor": "end" }, text),
    ]),
    columns.map(({ at, text }) =>
      h("text", { x: at, y: height - 8, "text-anchor": "middle" }, text),
    ),
    h("path", { d: `M${left} ${baseline}H${right}` }),
  ]);
}

function drawMark(
  { x, y, promisedY, outage }: Mark,
  baseline: number,
  clock: HostClock,
): JSX.Element {
  const { kind, what, node } = outage;
  const isDrill = kind === "drill";
  const when = renderWhen(outage, clock);
  return h("g", { class: kind, key: keyOf(outage) }, [
    h("title", {}, `${when}: ${kind}, ${what} on ${node}: ${renderOutage(outage)}`),
    h("path", { d: `M${x} ${baseline}V${y}`, class: "stem" }),
    promisedY === null ? null : h("path", { d: `M${x - 7} ${promisedY}h14`, class: "promise" }),
    isDrill
      ? h("path", { d: `M${x} ${y - 6}l6 6l-6 6l-6 -6z`, class: "mark" })
      : h("circle", { cx: x, cy: y, r: 5, class: "mark" }),
  ]);
}

function drawTable(past: readonly PastFailover[], clock: HostClock): JSX.Element {
  const names = ["When", "Kind", "What", "Host", "Without service"];
  const head = names.map((name) => h("th", { scope: "col" }, name));
  const rows = past.map((one) => {
    const texts = [renderWhen(one, clock), one.kind, one.what, one.node, renderOutage(one)];
    const cells = texts.map((text) => h("td", {}, text));
    return h("tr", { key: keyOf(one) }, cells);
  });
  return h("details", {}, [
    h("summary", {}, "As a table"),
    h("div", { class: "scrolled", tabIndex: 0, role: "region", "aria-label": "Outages" }, [
      h("table", {}, [h("thead", {}, [h("tr", {}, head)]), h("tbody", {}, rows)]),
    ]),
  ]);
}

function keyOf({ kind, fromWallMs, what }: PastFailover): string {
  return `${kind} ${fromWallMs} ${what}`;
}

function renderWhen({ fromWallMs }: PastFailover, clock: HostClock): string {
  return `${clock.day(fromWallMs)} ${clock.time(fromWallMs)}`;
}

/** `0.3 s, promised 1.2 s`. */
function renderOutage({ outageMs, promisedMs, problem }: PastFailover): string {
  const shown = (ms: number): string => (ms === 0 ? "none" : renderSeconds(ms));
  const measured = outageMs === null ? problem : shown(outageMs);
  return promisedMs === null ? measured : `${measured}, promised ${shown(promisedMs)}`;
}
