import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { parseMoment } from "./timeline-commands.ts";

const NOON_MS = new Date(2026, 11, 24, 12).getTime();

suite("moments as people write them", () => {
  const before = process.env["TZ"];
  suiteSetup(() => {
    process.env["TZ"] = "Asia/Tokyo";
  });
  suiteTeardown(() => {
    if (before === undefined) delete process.env["TZ"];
    else process.env["TZ"] = before;
  });

  for (const [text, expected] of [
    ["2026-12-23", "2026-12-22T15:00:00.000Z"],
    ["2026-12-23 10:41", "2026-12-23T01:41:00.000Z"],
    ["2026-12-23T10:41:00Z", "2026-12-23T10:41:00.000Z"],
  ] as const) {
    test(`${text} is a time of this host's zone, unless it names another`, () => {
      assert.equal(new Date(parseMoment("--since", text, NOON_MS)).toISOString(), expected);
    });
  }

  for (const text of ["25:00", "10:61", "10:41:99", "2026-02-30", "2026-04-31 10:41"]) {
    test(`${text} does not exist, and is refused`, () => {
      assert.throws(() => parseMoment("--since", text, NOON_MS), /expected a time such as/);
    });
  }

  test("yesterday's time of day is right after the clocks were changed", () => {
    process.env["TZ"] = "Europe/Berlin";
    const moment = parseMoment("--since", "22:00", Date.parse("2026-10-25T12:00:00+01:00"));
    process.env["TZ"] = "Asia/Tokyo";
    assert.equal(moment, Date.parse("2026-10-24T22:00:00+02:00"));
  });
});
