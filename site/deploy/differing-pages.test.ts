import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { toRecorded } from "./differing-pages.ts";

suite("the record of pages that differ", () => {
  const record = (...places: readonly (readonly [string, number])[]) =>
    toRecorded(
      places.map(([site, port]) => ({
        page: { host: "192.0.2.1", port, speaks: "http", site, path: "/" },
        difference: { what: "status", values: ["200", "502"] },
        source: undefined,
      })),
      0,
    ).map(({ page }) => `${page.site}:${page.port}`);

  test("has each site, so that an entry of drift-ignore for one does not hide another", () => {
    assert.deepEqual(record(["a", 80], ["b", 80]), ["a:80", "b:80"]);
  });

  test("has one entry for the same answers on several ports, and without a name", () => {
    assert.deepEqual(record(["", 80], ["a", 80], ["a", 81]), ["a:80"]);
    assert.deepEqual(record(["", 80], ["", 81]), [":80"]);
  });
});
