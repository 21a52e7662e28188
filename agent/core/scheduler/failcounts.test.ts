import assert from "node:assert/strict";
import { dummy, smallInput } from "../../../test/quick/scheduler/small-input.ts";
import type { NameValues } from "../model/index.ts";
import { countFailures } from "./fact-queries.ts";
import type { Definition } from "./facts.ts";
import { completeFacts, readPresent } from "./read/read-input.ts";

function read(id: string, resources: readonly Definition[], failcounts: readonly string[]) {
  const facts = completeFacts(
    readPresent(smallInput({ resources, failcounts: { alpha: failcounts } })),
  );
  const resource = facts.byId.get(id);
  const [node] = facts.nodes;
  assert.ok(resource && node);
  return { facts, resource, node };
}

type Found = ReturnType<typeof read>;

function count(found: Found): number {
  return countFailures(found.facts, found);
}

function cloneOf(meta: NameValues): Definition {
  return { kind: "clone", id: "c", meta, child: dummy("a", { "migration-threshold": "3" }) };
}

suite("failcounts", () => {
  test("the operations of a resource are added up, to no more than infinity", () => {
    const lines = ["a monitor 10s 2", "a start 1", "b start 7"];
    assert.equal(count(read("a", [dummy("a")], lines)), 3);
    assert.equal(count(read("a", [dummy("a")], [...lines, "a stop 1000000"])), 1_000_000);
  });

  test("the instances of an anonymous clone share one count, those of a unique one do not", () => {
    const lines = ["a monitor 10s 1", "a:1 start 2"];
    assert.equal(count(read("a:0", [cloneOf({})], lines)), 3);
    assert.equal(count(read("a:1", [cloneOf({ "globally-unique": "true" })], lines)), 2);
  });

  test("when the last failure is old enough none counts any more", () => {
    const resources = [dummy("a", { "failure-timeout": "60s" })];
    const old = read("a", resources, ["a monitor 10s 2 @90s", "a start 1 @60s"]);
    assert.equal(count(old), 0);
    assert.equal(count(read("a", resources, ["a monitor 10s 2 @90s", "a start 1 @59s"])), 3);
  });

  test("the threshold bans the resource, or for a shared count the clone", () => {
    const reached = (found: Found): string | undefined =>
      [...found.facts.byId.values()].find(({ bans }) => bans.length > 0)?.id;
    const lines = ["a start 3"];
    assert.equal(reached(read("a", [dummy("a", { "migration-threshold": "3" })], lines)), "a");
    assert.equal(
      reached(read("a", [dummy("a", { "migration-threshold": "4" })], lines)),
      undefined,
    );
    assert.equal(
      reached(read("a", [dummy("a", { "migration-threshold": "0" })], lines)),
      undefined,
    );
    assert.equal(reached(read("a:0", [cloneOf({})], lines)), "c");
    assert.equal(reached(read("a", [dummy("a")], ["a start 1000000"])), "a");
  });
});
