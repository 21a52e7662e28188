import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type ClusterStatus, findingOf } from "../../agent/core/model/index.ts";
import { EXAMPLE_NOW_MS, EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import type { TimelineLine } from "./history/render-timeline.ts";
import { FIRST_VIEW, layOutMon, type MonFacts, type View } from "./lay-out-mon.ts";

const OPTIONS = {
  withInactive: false,
  withOperations: false,
  withFailcounts: false,
  isByNode: false,
  withAttributes: false,
  withTiming: false,
  thresholds: new Map(),
};

/** An event a second, the last one a second ago. */
const EVENTS = Array.from({ length: 40 }, (_, index): TimelineLine => {
  const atWallMs = EXAMPLE_NOW_MS - 1000 * (40 - index);
  return { key: `p1-${index}`, atWallMs, who: "p1", text: `event ${index + 1}` };
});

function factsOf(status: Partial<ClusterStatus>, given: Partial<MonFacts> = {}): MonFacts {
  return {
    status: { ...EXAMPLE_STATUS, ...status },
    options: OPTIONS,
    events: EVENTS,
    lost: null,
    news: new Set(),
    newSinceWallMs: EXAMPLE_NOW_MS - 1000,
    changedAtWallMs: EXAMPLE_NOW_MS,
    ...given,
  };
}

function pageOf(facts: MonFacts, size: readonly [number, number], view: Partial<View> = {}) {
  const [columns, rows] = size;
  const page = layOutMon(facts, { ...FIRST_VIEW, ...view }, { columns, rows });
  const texts = page.rows.map(({ text }) => text);
  assert.equal(texts.length, rows);
  assert.deepEqual(
    texts.filter((text) => text.length > columns),
    [],
  );
  return texts;
}

const STANDBY = findingOf("node-standby", {
  text: "node p2 is in standby",
  fix: "lbctl node unstandby p2",
});
const STOPPED = findingOf("stopped-resource", { text: "resource webserver is stopped" });
const VERDICT = " Serving on p1.";
const KEYS = " q quit   f full   / filter   unchanged since 20:24:59";

suite("the screen of lbctl mon", () => {
  test("80 by 24: the state, and the last events in what is left", () => {
    assert.deepEqual(pageOf(factsOf({}), [80, 24]), [
      VERDICT,
      "",
      " Node List:",
      "   * Online: [ p1 p2 ]",
      "",
      " Active Resources:",
      "   * virtual_ip  (ocf:heartbeat:IPaddr2):  Started p1",
      "   * webserver  (ocf:heartbeat:apache):  Started p1",
      "",
      " Fri 2026-11-20",
      ...Array.from({ length: 12 }, (_, index) => {
        return ` 20:24:${index + 46}  p1       event ${index + 28}`;
      }),
      ">20:24:58  p1       event 40",
      KEYS,
    ]);
  });

  test("the addresses are shown, and what the watch sees if events leave the room", () => {
    const subject = { kind: "page", resource: "webserver", name: "/", port: 80 } as const;
    const watched = [{ node: "p1", subject, outcome: "ok", detail: "", isFault: false } as const];
    const addresses = new Map([["virtual_ip", "192.0.2.10"]]);
    const shown = [[], EVENTS].map((events) =>
      pageOf(factsOf({ watched }, { addresses, events }), [80, 24]).filter((x) =>
        x.includes("* p1"),
      ),
    );
    const address = "   * p1: 192.0.2.10";
    assert.deepEqual(shown, [[address, "   * p1: / on port 80"], [address]]);
  });

  test("80 by 10: what is wrong comes first, with its command", () => {
    const status = { findings: [STOPPED, STANDBY], warnings: [] };
    assert.deepEqual(pageOf(factsOf(status), [80, 10]).slice(1), [
      " WARNINGS:",
      " resource webserver is stopped",
      " node p2 is in standby",
      "     to fix: lbctl node unstandby p2",
      " … 5 more lines: f shows them",
      "",
      " Fri 2026-11-20",
      ">20:24:58  p1       event 40",
      KEYS,
    ]);
  });

  test("200 by 60: all events that are known, and room for long lines", () => {
    const long = `${"long ".repeat(30)}end`;
    const events = EVENTS.map((event) => ({ ...event, text: long }));
    const texts = pageOf(factsOf({}, { events }), [200, 60]);
    assert.equal(texts.filter((text) => text.endsWith("end")).length, EVENTS.length);
  });

  test("one row has the verdict, and none is wider than the screen, whatever the names", () => {
    const id = "n".repeat(150);
    const resources = EXAMPLE_STATUS.resources.map((one) => ({ ...one, id }));
    for (const rows of [1, 2, 3, 5, 24]) {
      for (const columns of [1, 20, 80]) pageOf(factsOf({ resources }), [columns, rows]);
    }
    assert.deepEqual(pageOf(factsOf({}), [80, 1]), [VERDICT]);
  });

  test("wide characters take two columns", () => {
    const events = EVENTS.map((event) => ({ ...event, text: "漢".repeat(60) }));
    const last = pageOf(factsOf({}, { events }), [80, 24]).at(-2);
    assert.equal(last, `>20:24:58  p1       ${"漢".repeat(29)}…`);
  });

  test("what is new has a mark, with colours and without", () => {
    const news = new Set(["  * Online: [ p1 p2 ]"]);
    const { rows } = layOutMon(factsOf({}, { news }), FIRST_VIEW, { columns: 80, rows: 24 });
    assert.deepEqual(rows[3], { text: ">  * Online: [ p1 p2 ]", isNew: true });
  });

  test("without an agent: since when, and what was known then", () => {
    const lost = { reason: "it has ended", sinceWallMs: EXAMPLE_NOW_MS };
    assert.deepEqual(pageOf(factsOf({}, { lost }), [80, 24]).slice(0, 2), [
      " NO ANSWER from the agent of p1 since 20:24:59: it has ended",
      " Until then: Serving on p1.",
    ]);
  });

  test("a filter leaves what is wrong", () => {
    const status = { findings: [STANDBY], warnings: [] };
    const texts = pageOf(factsOf(status), [80, 24], { filter: "WEB" });
    assert.deepEqual(
      texts.slice(1).filter((text) => text !== ""),
      [
        " WARNINGS:",
        " node p2 is in standby",
        "     to fix: lbctl node unstandby p2",
        " Active Resources:",
        "   * webserver  (ocf:heartbeat:apache):  Started p1",
        " q quit   f full   / filter: WEB   Esc all lines   unchanged since 20:24:59",
      ],
    );
  });

  test("full: all parts and events, as far as they are scrolled to", () => {
    const [first] = pageOf(factsOf({}), [80, 24], { isFull: true }).slice(2);
    assert.equal(first, " Node List:");
    const end = pageOf(factsOf({}), [80, 24], { isFull: true, offset: 1000 });
    assert.equal(end.at(-2), ">20:24:58  p1       event 40");
    assert.match(end.at(-1) ?? "", /f less {3}arrows scroll/);
  });
});
