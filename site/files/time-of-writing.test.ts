import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";
import { suite, test } from "mocha";
import { digestUndatedBytes, withoutOwnTime } from "./time-of-writing.ts";

const WRITTEN_AT_MS = Date.UTC(2027, 0, 3, 9, 7, 30);

suite("a file's own time of writing", () => {
  for (const [text, rest] of [
    ["<lastmod>2027-01-03T09:07:29,123456789+00:00</lastmod>", "<lastmod>_</lastmod>"],
    ['"2027-01-03T09:05:00.120Z"', '"_Z"'],
    ["2027-01-02T22:37:00-10:30", "_"],
    ["Sun, 03 Jan 2027 14:37:10 +0530", "_"],
    ["made Sun Jan  3 09:07:28 UTC 2027", "made _ UTC 2027"],
    ["03.01.2027 10:07:29", "03.01.2027 _"],
    ["at 9:07 AM", "at _"],
    [`{"at":${WRITTEN_AT_MS - 20},"s":${WRITTEN_AT_MS / 1000}}`, '{"at":_,"s":_}'],
  ] as const) {
    test(`is found in ${text}`, () => {
      assert.equal(withoutOwnTime(text, WRITTEN_AT_MS).replaceAll("\0", "_"), rest);
    });
  }

  test("is no other time, such as that of an event", () => {
    const others = ["2027-03-01T09:07:29Z", "2027-01-03T09:07:29+01:00", "2027-01-03 18:05:00"];
    others.push("opens at 09:30", "1798000000", "fe80::9:07:29");
    for (const text of others) assert.equal(withoutOwnTime(text, WRITTEN_AT_MS), text);
  });

  test("is found in a compressed sitemap", () => {
    const [one, other] = ["09:07:01", "09:07:02"].map((time) =>
      digestUndatedBytes("sitemap.xml.gz", gzipSync(`<a>${time}</a>`), WRITTEN_AT_MS),
    );
    assert.ok(one !== undefined && one === other);
  });
});
