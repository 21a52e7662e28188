import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { WatchedPath } from "../../agent/core/model/index.ts";
import { foldRows } from "./watch-table.ts";

const TARGETS = [
  ["page", "/orders/", 80],
  ["page", "/search/", 80],
  ["page", "/orders/", 443],
  ["members", "orders", 0],
  ["members", "search", 0],
] as const;

/** Each row with its number of probes, while the targets of this name fail on ip2. */
function rowsWith(failing: string): readonly string[] {
  const watched = ["ip1", "ip2"].flatMap((node) =>
    TARGETS.map(([kind, name, port]): WatchedPath => {
      const isFault = node === "ip2" && name === failing;
      const subject = { kind, resource: "web", name, port };
      return { node, subject, outcome: isFault ? "refused" : "ok", detail: "", isFault };
    }),
  );
  return foldRows(watched).map(([name, probes]) => `${name}: ${probes.length}`);
}

suite("rows of the service watch", () => {
  test("each listener has one, and all backends of a server have one", () => {
    const rows = ["backends of web: 4", "web on port 443: 2", "web on port 80: 4"];
    assert.deepEqual(rowsWith(""), rows);
  });

  test("a path that fails on one host gets its own, for both hosts", () => {
    assert.deepEqual(rowsWith("/search/"), [
      "/search/ on port 80: 2",
      "backends of web: 4",
      "web on port 443: 2",
      "web on port 80: 2",
    ]);
  });

  test("so does a group of backends", () => {
    assert.deepEqual(rowsWith("search").slice(0, 2), [
      "backends of search: 2",
      "backends of web: 2",
    ]);
  });
});
