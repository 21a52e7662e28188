import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { RunFigures } from "./measure.ts";
import { SCENARIOS } from "./scenarios/index.ts";
import { renderTable, reportOf } from "./table.ts";
import { renderVerdict } from "./verdict.ts";

const RUN: RunFigures = {
  outage_ms: 980,
  gap_ms: 985,
  later_gaps_ms: [],
  double_owner_ms: 0,
  failed: 12,
  requests: 400,
  before: "ip1",
  after: "ip2",
  announced: [],
  prober_pause_ms: 7,
  notes: [],
  events: [],
};
const FAULTS = new Map(
  Object.entries(SCENARIOS).flatMap(([name, scenario]) =>
    scenario.kind === "fault" ? [[name, scenario] as const] : [],
  ),
);
const TITLES = new Map([...FAULTS].map(([name, { title }]) => [name, title]));
const PARTITION: RunFigures = {
  ...RUN,
  outage_ms: 0,
  double_owner_ms: 4118,
  heal_outage_ms: 0,
  heal_single_owner_ms: 93,
};

suite("the results of a drill", () => {
  test("a row has the failure in words, the outage as a number and a bar, and who served", () => {
    const stays = { ...RUN, outage_ms: 20, after: "ip1", failed: 5, waited: 4 };
    const reports = [reportOf("host-crash", 1000, [RUN]), reportOf("httpd-crash", 1000, [stays])];
    const lines = renderTable(reports, { titles: TITLES, hasBlocks: true }).split("\n");
    assert.match(lines[4] ?? "", /^host loses power +980 +█{18} +ip1 > ip2 +0 +12$/);
    assert.match(lines[5] ?? "", /^server killed +20 +▍ +stayed on ip1 +4 +1$/);
  });

  test("every scenario fits into 100 columns, with several runs and without blocks too", () => {
    const slow = { ...RUN, outage_ms: 12_345, failed: 10_000, requests: 123_456 };
    const reports = [...FAULTS.keys()].map((name) => reportOf(name, 5000, [slow, RUN, slow]));
    for (const hasBlocks of [true, false]) {
      const widths = renderTable(reports, { titles: TITLES, hasBlocks })
        .split("\n")
        .map((line) => line.length);
      assert.ok(Math.max(...widths) <= 100, `${Math.max(...widths)} columns`);
    }
  });

  test("the verdict sums up what went well", () => {
    const reports = [reportOf("host-crash", 1000, [RUN])];
    assert.equal(
      renderVerdict(reports, FAULTS),
      "All is well: 1 scenario, and the longest outage was 980 ms.",
    );
  });

  test("a drill that was cut short says so and why, never that all is well", () => {
    const cause = "cluster not ready after 60 s: ip1 offline";
    const said = (run: RunFigures) =>
      renderVerdict([reportOf("host-crash", 1000, [run])], FAULTS, cause);
    assert.equal(said(RUN), `FAILED: the drill was cut short: ${cause}`);
    assert.match(said({ ...RUN, outage_ms: null }), /cut short.*\nFAILED in 1 of 1 scenario:/);
  });

  test("the handover before a restart is no split brain", () => {
    const handover = { ...RUN, outage_ms: 0, double_owner_ms: 300 };
    const said = renderVerdict([reportOf("broken-config", 1000, [handover])], FAULTS);
    assert.match(said, /^All is well.*planned handover/s);
  });

  test("the verdict explains why both hosts held the address in a cut", () => {
    const said = renderVerdict([reportOf("partition", 1000, [PARTITION])], FAULTS);
    assert.match(said, /^All is well: 1 scenario, and no request failed\.$/m);
    assert.match(said, /both hosts held the address for 4\.1 s\.\nThis is split brain/);
  });

  test("two owners that nothing explains are a fault", () => {
    const reports = [reportOf("host-crash", 1000, [{ ...RUN, double_owner_ms: 300 }])];
    assert.equal(
      renderVerdict(reports, FAULTS),
      "FAILED in 1 of 1 scenario:\n" +
        "  * host loses power: two hosts held the address for 300 ms",
    );
  });

  test("a service that stays away is a fault, and its row says so", () => {
    const reports = [reportOf("httpd-crash", 1000, [{ ...RUN, outage_ms: null, after: null }])];
    assert.match(renderVerdict(reports, FAULTS), /server killed: the service did not come back/);
    const table = renderTable(reports, { titles: TITLES, hasBlocks: false });
    assert.match(table, /server killed +permanent +#{18} +ip1 > nobody/);
  });
});
