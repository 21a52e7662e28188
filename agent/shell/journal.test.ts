import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { mkdtemp, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { setup, suite, teardown, test } from "mocha";
import { CRASH_AND_KILL, exampleEvents } from "../../test/support/agent/example-events.ts";
import type { ApiReply, ApiRequest } from "../core/model/index.ts";
import { Journal, openEventTeller, openPeerEvents } from "./journal.ts";

const ALL = { after: 0, sinceMs: 0, countMax: 1000 };
const LINK = { event: "linkChanged", fields: { nic: "eth0", isUp: false } } as const;

suite("journal", () => {
  let folder: string;
  const logged: string[] = [];
  const open = (node: string): Journal =>
    new Journal({ folder: join(folder, node), node, log: ({ event }) => logged.push(event) });

  setup(async () => {
    logged.length = 0;
    folder = await mkdtemp(join(tmpdir(), "journal-"));
  });
  teardown(() => rmSync(folder, { recursive: true, force: true }));

  test("keeps events with texts as fields, over a restart, and no others", async () => {
    const former = open("ip1");
    former.note(LINK);
    former.note({ event: "agentSaid", fields: { line: "no news" } });
    await former.close();
    const journal = open("ip1");
    journal.note({ event: "restarting", fields: {} });
    await journal.close();
    const { events } = await journal.read("ip1", ALL);
    assert.deepEqual(
      events.map(({ code, fields }) => [code, fields]),
      [
        ["linkChanged", { nic: "eth0", isUp: "false" }],
        ["restarting", {}],
      ],
    );
    const [first, second] = events.map(({ id }) => Number(id.replace("ip1-", "")));
    assert.ok(first !== undefined && second !== undefined && first < second);
  });

  test("events of both nodes that the disk refused are written without a new event", async () => {
    const taken = join(folder, "taken");
    writeFileSync(taken, "a file in its place");
    const log = ({ event }: { event: string }) => logged.push(event);
    const journal = new Journal({ folder: taken, node: "ip1", log, retryMs: 1 });
    const theirs = exampleEvents(...CRASH_AND_KILL).filter(({ node }) => node === "ip2");
    journal.note(LINK);
    await journal.keep("ip2", theirs);
    await journal.close();
    rmSync(taken);
    const stored = new Journal({ folder: taken, node: "ip1", log });
    const count = async (node: string) => (await stored.readNewest(node, ALL)).length;
    while ((await count("ip1")) + (await count("ip2")) <= theirs.length) await sleep(2);
    assert.deepEqual([await count("ip1"), await count("ip2")], [1, theirs.length]);
    assert.deepEqual(logged, ["journalFailed"]);
  });

  test("a peer that is still a member is asked again after a query has failed", async () => {
    let asked = 0;
    const ask = async (): Promise<ApiReply> => ({ kind: "failed", text: `no answer ${++asked}` });
    openPeerEvents(open("ip1"), "ip2", ask, { isPeerHere: () => asked < 2 }).begin();
    while (asked < 2) await sleep(10);
    assert.equal(asked, 2);
  }).timeout(60_000);

  test("readers and listeners get new events while a write hangs", async () => {
    const journal = open("ip1");
    journal.note(LINK);
    await journal.close();
    // Opening a pipe for writing blocks until it has a reader.
    const pipe = join(folder, "ip1", "ip2", "events-7.jsonl");
    mkdirSync(join(folder, "ip1", "ip2"));
    const [event] = exampleEvents("7 ip2 stopping");
    assert.ok(event !== undefined);
    await journal.keep("ip2", [event]);
    rmSync(pipe);
    execFileSync("mkfifo", [pipe]);
    const hanging = journal.keep("ip2", exampleEvents("8 ip2 stopping"));
    try {
      const kept = new Promise((resolve) => journal.onKept(resolve));
      journal.note(LINK);
      assert.equal((await journal.read("ip1", ALL)).events.length, 2);
      assert.equal((await journal.readNewest("ip1", ALL)).length, 2);
      await kept;
    } finally {
      await Promise.all([readFile(pipe), hanging]);
      await journal.close();
    }
  }).timeout(60_000);

  test("tells what has just happened, unless there is more urgent work", async () => {
    const journal = open("ip1");
    let isBusy = true;
    journal.waitWhile(() => isBusy);
    journal.note(LINK);
    assert.equal((await journal.read("ip1", ALL)).events.length, 0);
    isBusy = false;
    assert.equal((await journal.read("ip1", ALL)).events.length, 1);
  });

  test("a day with a failover each minute is kept whole, in a tenth of the room", async () => {
    const journal = open("ip1");
    const night = exampleEvents(...CRASH_AND_KILL);
    for (let hour = 0; hour < 24; hour += 1) {
      const events = Array.from({ length: 60 }, (_, minute) =>
        night.map((event, index) => {
          const number = 1 + ((hour * 60 + minute) * night.length + index);
          return { ...event, id: `ip2-${number}`, node: "ip2", atWallMs: number };
        }),
      ).flat();
      await journal.keep("ip2", events);
    }
    const kept = join(folder, "ip1", "ip2");
    const sizes = readdirSync(kept).map((name) => statSync(join(kept, name)).size);
    const bytes = sizes.reduce((sum, size) => sum + size, 0);
    assert.ok(bytes <= 2e6, `${bytes} bytes`);
    assert.equal((await journal.read("ip2", ALL)).events[0]?.id, "ip2-1");
  });

  test("a disk that cannot be written is said once, and events wait for it", async () => {
    const place = join(folder, "ip1");
    writeFileSync(place, "a file in its place");
    const journal = open("ip1");
    for (const isUp of [false, true]) {
      journal.note({ event: "linkChanged", fields: { nic: "eth0", isUp } });
      await journal.close();
    }
    assert.deepEqual(logged, ["journalFailed"]);
    rmSync(place);
    await journal.close();
    assert.equal((await journal.read("ip1", ALL)).events.length, 2);
  });

  test("events of the other node wait for such a disk too", async () => {
    const place = join(folder, "ip1");
    writeFileSync(place, "a file in its place");
    const journal = open("ip1");
    const events = exampleEvents(...["1000", "2000", "3000"].map((at) => `${at} ip2 restarting`));
    await journal.keep("ip2", events.slice(0, 1));
    await journal.keep("ip2", events.slice(1, 2));
    rmSync(place);
    // The second one is told again: the disk does not know it.
    await journal.keep("ip2", events.slice(1));
    await journal.keep("ip2", []);
    assert.deepEqual((await journal.read("ip2", ALL)).events, events);
  });

  test("a node gets the events of the other one as soon as they are written", async () => {
    const [here, there] = [open("ip1"), open("ip2")];
    there.note(LINK);
    await there.close();
    const tell = openEventTeller(there, "ip2");
    let queries = 0;
    let hasEnded = (): void => {};
    const ended = new Promise<void>((resolve) => {
      hasEnded = resolve;
    });
    const ask = async (request: ApiRequest): Promise<ApiReply> => {
      queries += 1;
      const [name = ""] = request.kind === "readFiles" ? request.names : [];
      if (queries === 3) {
        hasEnded();
        return { kind: "failed", text: "ip2 was lost" };
      }
      const after = Number(name.split(" ").at(-1));
      const told = tell(name, after);
      if (queries === 2) {
        there.note({ event: "restarting", fields: {} });
        await there.close();
      }
      return { kind: "files", files: [await told] };
    };
    openPeerEvents(here, "ip2", ask).begin();
    await ended;
    const { events } = await here.read("ip2", ALL);
    assert.deepEqual(
      events.map(({ node, code }) => [node, code]),
      [
        ["ip2", "linkChanged"],
        ["ip2", "restarting"],
      ],
    );
  });

  test("an answer that is not JSON is dropped, and the node is asked again later", async () => {
    const here = open("ip1");
    const rejections: unknown[] = [];
    const note = (reason: unknown): void => void rejections.push(reason);
    process.on("unhandledRejection", note);
    let queries = 0;
    const events = openPeerEvents(here, "ip2", async () => {
      queries += 1;
      return { kind: "files", files: [{ name: "events", text: '{"askedAt', problem: "" }] };
    });
    while (queries < 2) {
      events.begin();
      await sleep(5);
    }
    process.off("unhandledRejection", note);
    assert.deepEqual(rejections, []);
    assert.deepEqual((await here.read("ip2", ALL)).events, []);
  });

  test("an answer that a pause has delayed does not date the peer's events back", async () => {
    const [here, there] = [open("ip1"), open("ip2")];
    there.note(LINK);
    await there.close();
    const answers = [openEventTeller(there, "ip2")];
    const ask = async (): Promise<ApiReply> => {
      const file = await answers.shift()?.("events", 0);
      await sleep(100);
      return file === undefined ? { kind: "failed", text: "" } : { kind: "files", files: [file] };
    };
    await new Promise((onAnswer) => openPeerEvents(here, "ip2", ask, { onAnswer }).begin());
    const [copy, own] = await Promise.all([here, there].map((one) => one.read("ip2", ALL)));
    assert.equal(copy?.events[0]?.atWallMs, own?.events[0]?.atWallMs);
  });

  test("a clock that is set while a query waits moves no event by half of that", async () => {
    const there = open("ip2");
    let aheadMs = 0;
    const tell = openEventTeller(there, "ip2", () => Date.now() + aheadMs);
    const told = tell("events", 0);
    aheadMs = 3_600_000;
    there.note(LINK);
    await there.close();
    const [first = ""] = (await told).text.split("\n");
    const { askedAtWallMs, answeredAtWallMs } = JSON.parse(first);
    assert.ok(answeredAtWallMs - askedAtWallMs < 60_000, first);
  });
});
