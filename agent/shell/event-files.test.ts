import assert from "node:assert/strict";
import { appendFileSync, mkdirSync, readdirSync, rmSync, statSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import type { ClusterEvent } from "../core/model/index.ts";
import { EventFiles } from "./journal.ts";

const ALL = { after: 0, sinceMs: 0, countMax: 10_000 };

function eventOf(number: number): ClusterEvent {
  const fields = { resource: "webserver", reason: `the ${number}th` };
  const at = { atWallMs: number, atMonotonicMs: number };
  return { id: `ip1-${number}`, node: "ip1", code: "operationFinished", ...at, fields };
}

function eventsOf(from: number, count: number): readonly ClusterEvent[] {
  return Array.from({ length: count }, (_each, index) => eventOf(from + index));
}

suite("events of one node on the disk", () => {
  let folder: string;
  setup(async () => {
    folder = join(await mkdtemp(join(tmpdir(), "events-")), "ip1");
  });
  teardown(() => rmSync(join(folder, ".."), { recursive: true, force: true }));

  test("a new agent reads what the former one wrote, and goes on after half a line", async () => {
    const limits = { allMax: 1e6, oneMax: 1e5 };
    await new EventFiles(folder, limits).append(eventsOf(1, 3));
    const [name = ""] = readdirSync(folder);
    appendFileSync(join(folder, name), '{"id":"ip1-4","node"');
    const files = new EventFiles(folder, limits);
    assert.equal(await files.lastNumber(), 3);
    await files.append([eventOf(5)]);
    const { events, hasMore } = await files.read(ALL);
    assert.deepEqual(
      [events.map(({ id }) => id), hasMore],
      [["ip1-1", "ip1-2", "ip1-3", "ip1-5"], false],
    );
  });

  test("a secret that an earlier build wrote is not read", async () => {
    const files = new EventFiles(folder, { allMax: 1e6, oneMax: 1e5 });
    await files.append([{ ...eventOf(1), fields: { command: "lbctl x hexadecimal_kg=5EC2" } }]);
    const events = [...(await files.read(ALL)).events, ...(await files.readNewest(ALL))];
    const fields = { command: "lbctl x hexadecimal_kg=(hidden)" };
    assert.deepEqual(
      events.map((event) => event.fields),
      [fields, fields],
    );
  });

  test("pages follow one another through packed files too", async () => {
    const files = new EventFiles(folder, { allMax: 1e6, oneMax: 2000 });
    for (let from = 1; from <= 91; from += 10) await files.append(eventsOf(from, 10));
    assert.ok(readdirSync(folder).some((name) => name.endsWith(".gz")));
    const found: string[] = [];
    let hasMore = true;
    while (hasMore) {
      const after = found.length;
      const page = await files.read({ ...ALL, after, countMax: 7 });
      found.push(...page.events.map(({ id }) => id));
      ({ hasMore } = page);
    }
    assert.deepEqual(
      found,
      eventsOf(1, 100).map(({ id }) => id),
    );
  });

  test("the newest are found from the end, through packed files too", async () => {
    const files = new EventFiles(folder, { allMax: 1e6, oneMax: 2000 });
    for (let from = 1; from <= 91; from += 10) await files.append(eventsOf(from, 10));
    assert.deepEqual(await files.readNewest({ sinceMs: 0, countMax: 30 }), eventsOf(71, 30));
    assert.deepEqual(await files.readNewest({ sinceMs: 95, countMax: 30 }), eventsOf(95, 6));
  });

  test("the oldest events go when there are too many", async () => {
    const allMax = 20_000;
    const files = new EventFiles(folder, { allMax, oneMax: 4000 });
    for (let from = 1; from < 20_000; from += 500) await files.append(eventsOf(from, 500));
    const sizes = readdirSync(folder).map((name) => statSync(join(folder, name)).size);
    assert.ok(sizes.reduce((sum, size) => sum + size, 0) <= allMax);
    const { events } = await files.read(ALL);
    assert.equal(events.at(-1)?.id, "ip1-20000");
    assert.notEqual(events[0]?.id, "ip1-1");
  });

  test("a folder that cannot be written rejects, and works again later", async () => {
    mkdirSync(join(folder, ".."), { recursive: true });
    appendFileSync(folder, "a file in its place");
    const files = new EventFiles(folder, { allMax: 1e6, oneMax: 1e5 });
    await assert.rejects(files.append([eventOf(1)]));
    rmSync(folder);
    await files.append([eventOf(1)]);
    assert.equal((await files.read(ALL)).events.length, 1);
  });
});
