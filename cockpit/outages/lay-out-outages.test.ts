import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { PastFailover } from "../../ctl/drill/render-drill.ts";
import { hostClock } from "../live/follow-pair.ts";
import { layOutOutages } from "./draw-outages.ts";

const DAY_MS = 86_400_000;
const NOW_MS = Date.UTC(2026, 11, 24, 9, 30);
const clock = hostClock("Europe/Berlin");

function outage(daysAgo: number, outageMs: number | null): PastFailover {
  const fromWallMs = NOW_MS - daysAgo * DAY_MS;
  const rest = { by: "", promisedMs: null, problem: "" };
  return { kind: "real", what: "web", node: "ip1", fromWallMs, outageMs, ...rest };
}

suite("the plot of outages", () => {
  const plot = (past: readonly PastFailover[], width = 600) =>
    layOutOutages(past, { width, nowMs: NOW_MS, clock });

  test("longer ones are higher, one that nobody noticed stands on the baseline", () => {
    const { marks, baseline } = plot([outage(1, 0), outage(2, 300), outage(3, 40_000)]);
    const [none = 0, short = 0, long = 0] = marks.map(({ y }) => y);
    assert.equal(none, baseline);
    assert.ok(long < short && short < none, `${long} ${short} ${none}`);
  });

  test("one that is not over is as high as the plot", () => {
    const { marks } = plot([outage(0.01, null), outage(3, 40_000)]);
    const [open, long] = marks.map(({ y }) => y);
    assert.ok((open ?? 0) < (long ?? 0), `${open} ${long}`);
  });

  test("everything lies between the edges, and dates have room", () => {
    for (const [days, width] of [
      [0, 300],
      [0.5, 1200],
      [6, 300],
      [30, 600],
      [90, 260],
    ] as const) {
      const { marks, columns, left, right } = plot([outage(days, 500)], width);
      assert.ok(
        marks.every(({ x }) => x >= left && x <= right),
        `${days} days`,
      );
      assert.ok(columns.length > 0, `${days} days in ${width}`);
      const steps = columns.slice(1).map(({ at }, index) => at - (columns[index]?.at ?? 0));
      assert.ok(
        steps.every((step) => step >= 60),
        `${days} days in ${width}: ${steps}`,
      );
    }
  });

  test("outages of the last hour are spread over the plot", () => {
    const { marks, left, right } = plot([outage(0.03, 500), outage(0.001, 500)]);
    const [older = 0, newer = 0] = marks.map(({ x }) => x);
    assert.ok(newer - older > (right - left) / 2, `${older} ${newer}`);
  });

  test("days begin at midnight of the host", () => {
    const { columns } = plot([outage(6, 500)], 900);
    assert.equal(columns.at(-1)?.text, "2026-12-24");
    assert.equal(plot([outage(1, 500)]).columns.at(-1)?.text, "06:00");
  });
});
