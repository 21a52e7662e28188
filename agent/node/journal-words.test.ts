import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { tellJournal } from "./open-events.ts";

suite("sentences for the journal", () => {
  test("an event has the words of the timeline, and a harmless detail has none", () => {
    const fields = { nic: "eth0", isUp: false };
    assert.match(
      tellJournal({ level: "warning", event: "linkChanged", fields }, "ip1") ?? "",
      /^link eth0/,
    );
    assert.equal(
      tellJournal({ level: "info", event: "dcChanged", fields: { dc: "a" } }, "ip1"),
      null,
    );
  });

  test("no warning is left out, and none loses a field", () => {
    const fields = { peer: "b", count: 3, reason: "too long", text: "" };
    for (const event of ["messageRefused", "notifyFailed"] as const) {
      const words = tellJournal({ level: "warning", event, fields }, "ip1") ?? "";
      assert.match(words, /^[a-z ]+ \(peer b, count 3\): too long$/);
    }
  });

  test("a sentence about this node has its name", () => {
    const fields = { reason: "evicted", peer: "ip2" };
    const words = tellJournal({ level: "warning", event: "ringChanged", fields }, "ip1");
    assert.equal(words, "ip2 lost contact with ip1");
  });
});
