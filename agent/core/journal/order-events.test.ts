import assert from "node:assert/strict";
import { suite, test } from "mocha";

import { exampleEvents } from "../../../test/support/agent/example-events.ts";
import { orderEvents } from "./index.ts";

suite("events of both nodes in one order", () => {
  const HOUR_MS = 3_600_000;

  /** Events of these times on the monotonic clock; the other clock is ahead by so many hours. */
  function eventsOf(node: string, ...rows: readonly (readonly [number, number])[]) {
    return rows.map(([atMonotonicMs, hoursAhead]) => {
      const [event] = exampleEvents(`${atMonotonicMs} ${node} dcChanged`);
      assert.ok(event !== undefined);
      return { ...event, atMonotonicMs, atWallMs: atMonotonicMs + hoursAhead * HOUR_MS };
    });
  }

  const placesOf = (...byNode: Parameters<typeof orderEvents>[0]): readonly string[] =>
    orderEvents(byNode).map(({ id, atWallMs }) => `${id} at ${atWallMs}`);

  test("by time", () => {
    const ip1 = exampleEvents("100 ip1 restarting", "400 ip1 stopping");
    const ip2 = exampleEvents("90 ip2 agentStarted", "300 ip2 dcChanged");
    const ordered = ["ip2-90 at 90", "ip1-100 at 100", "ip2-300 at 300", "ip1-400 at 400"];
    assert.deepEqual(placesOf(ip1, ip2), ordered);
  });

  for (const hours of [2, -2]) {
    test(`a clock that was wrong by ${hours} hours holds back no later events`, () => {
      const ip1 = eventsOf("ip1", [100, 0], [300, 0]);
      const ip2 = eventsOf("ip2", [50, 0], [200, hours], [400, 0]);
      const ordered = [
        "ip2-50 at 50",
        "ip1-100 at 100",
        "ip2-200 at 200",
        "ip1-300 at 300",
        "ip2-400 at 400",
      ];
      assert.deepEqual(placesOf(ip1, ip2), ordered);
    });
  }

  test("a clock that is set forward after a boot moves nothing from before the boot", () => {
    const before = eventsOf("ip1", [HOUR_MS, 0]);
    const after = eventsOf("ip1", [100, 0], [200, 2]);
    const twoHoursMs = 2 * HOUR_MS;
    assert.deepEqual(placesOf([...before, ...after]), [
      `ip1-${HOUR_MS} at ${HOUR_MS}`,
      `ip1-100 at ${twoHoursMs + 100}`,
      `ip1-200 at ${twoHoursMs + 200}`,
    ]);
  });

  /** The time from the first node's event to the second node's, by their monotonic times. */
  function gapOf(byNode: Parameters<typeof orderEvents>[0], from: string, to: string): number {
    const times = new Map(orderEvents(byNode).map(({ id, atWallMs }) => [id, atWallMs]));
    return (times.get(to) ?? Number.NaN) - (times.get(from) ?? Number.NaN);
  }

  for (const hours of [2, -2]) {
    test(`a move while the clock was wrong by ${hours} hours keeps its length`, () => {
      const seen = (node: string, at: number) =>
        eventsOf(node, [at, 0], [at + 9000, hours], [9 * HOUR_MS, 0]);
      const unseen = (node: string, at: number) => seen(node, at).slice(0, 2);
      for (const own of [seen, unseen]) {
        for (const other of [seen, unseen]) {
          assert.equal(gapOf([own("ip1", 0), other("ip2", 5)], "ip1-9000", "ip2-9005"), 5);
        }
      }
    });

    test(`a step of ${hours} hours between two events of a node adds nothing`, () => {
      const ip2 = eventsOf("ip2", [1000, 0], [16_000, hours]);
      assert.equal(gapOf([eventsOf("ip1", [990, 0]), ip2], "ip2-1000", "ip2-16000"), 15_000);
      assert.equal(gapOf([ip2, []], "ip2-1000", "ip2-16000"), 15_000);
    });
  }

  test("events that 0.10.0 fetched during a pause get their time back", () => {
    const theirs = eventsOf("ip2", [1000, 0], [9000, 0], [20_000, 0]).map((event, at) => {
      const clockAheadMs = at === 1 ? 1785 : 0;
      return { ...event, clockAheadMs, atWallMs: event.atWallMs - clockAheadMs };
    });
    const times = orderEvents([eventsOf("ip1", [8000, 0]), theirs]).map((one) => one.atWallMs);
    assert.deepEqual(times, [1000, 8000, 9000, 20_000]);
  });

  test("a host that was suspended keeps the times of its earlier events", () => {
    const [before, after] = eventsOf("ip1", [100, 0], [200, 1]);
    assert.ok(before !== undefined && after !== undefined);
    assert.equal(placesOf([before, { ...after, code: "ringChanged" }])[0], "ip1-100 at 100");
  });

  test("a clock that is right only since a boot: what was before it comes before it", () => {
    const all = [...eventsOf("ip1", [500, 2]), ...eventsOf("ip1", [100, 1], [200, 1])];
    assert.deepEqual(placesOf(all), [
      `ip1-500 at ${HOUR_MS + 100}`,
      `ip1-100 at ${HOUR_MS + 100}`,
      `ip1-200 at ${HOUR_MS + 200}`,
    ]);
  });
});
