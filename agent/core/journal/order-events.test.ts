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

  test("a clock that is right only since a boot: what was before it comes before it", () => {
    const all = [...eventsOf("ip1", [500, 2]), ...eventsOf("ip1", [100, 1], [200, 1])];
    assert.deepEqual(placesOf(all), [
      `ip1-500 at ${HOUR_MS + 100}`,
      `ip1-100 at ${HOUR_MS + 100}`,
      `ip1-200 at ${HOUR_MS + 200}`,
    ]);
  });
});
