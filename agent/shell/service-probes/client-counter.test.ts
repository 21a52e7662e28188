import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { ClientCounter } from "./client-counter.ts";

const PAGES = [
  { site: "", path: "/", log: "log" },
  { site: "", path: "/login", log: "log", spacingMs: 6000 },
  { site: "", path: "/app/", log: "log", group: "app" },
];
const SERVER = {
  ...{ resource: "web", pid: null, groups: [] },
  listeners: [{ host: "*", port: 80, speaks: "http", pages: PAGES }],
} as const;

/** Plays lines of the form `SECOND CLIENT PATH STATUS`, and says how the last one has counted. */
function play(...lines: readonly string[]) {
  let nowMs = 0;
  const logs = [{ file: "log", format: [{ field: "path" } as const] }];
  const counter = new ClientCounter({ ...SERVER, logs }, () => nowMs);
  const samples = lines.map((line) => {
    const [second, client = "", path = "", status = ""] = line.split(" ");
    nowMs = 1000 * Number(second);
    counter.countLine("log", { client, path, status, method: "GET" }, 1);
    return counter.closeInterval();
  });
  const { bad = 0, parts = [] } = samples.at(-1) ?? {};
  const isUnproven = parts.some(({ unproven }) => unproven);
  const cancelled = parts.reduce((sum, { proxied }) => sum + (proxied?.cancelled ?? 0), 0);
  return { counter, cancelled, verdict: bad > 0 ? "counts" : isUnproven ? "unproven" : "no error" };
}

suite("an error in the log", () => {
  const strangers = ["b", "c", "d", "e"].map((client) => `1 ${client} /x${client} 500`);
  for (const [name, verdict, ...lines] of [
    ["of one address at a path that has never worked", "unproven", "0 a / 200", "1 a /x 500"],
    ["of a stranger at a page that has worked", "unproven", "0 a / 200", "1 b / 500"],
    ["of a second address at such a page", "counts", "0 a / 200", "1 b / 500", "9 c / 500"],
    ["of the only client at such a page", "counts", "0 a / 200", "1 a / 500"],
    [
      "of that client beside others",
      "unproven",
      "0 a / 200",
      "1 a / 500",
      "2 b / 200",
      "3 a / 500",
    ],
    ["of four addresses at new paths", "unproven", ...strangers],
    ["of five", "counts", ...strangers, "2 f /xf 500"],
    ["that the fifth repeats", "counts", ...strangers, "2 f /xf 500", "3 f /xf 500"],
    [
      "that it repeats while others are served",
      "unproven",
      ...[...strangers, "2 f /xf 500", "3 a / 200", "4 f /xf 500"],
    ],
    ["of a client above its limit", "no error", "0 a /login 200", "7 a /login 503"],
    ["of another status there", "counts", "0 a /login 200", "1 a /login 502"],
    ["that no limit explains", "counts", "0 a /login 200", "9 b /login 503", "9 a /login 503"],
    ["without an address", "counts", "0  /x 500"],
  ] as const) {
    test(`${name}: ${verdict}`, () => assert.equal(play(...lines).verdict, verdict));
  }
});

suite("a permanent redirect", () => {
  for (const [name, path, redirectsPerPage, isCheap] of [
    ["of a link shortener shows that the application works", "/app/x", 30, false],
    ["that leads to a page, as to HTTPS, does not", "/app/x", 2, true],
    ["outside of the proxied paths does not", "/x", 30, true],
  ] as const) {
    test(name, () => {
      const statusAt = (at: number) => (at % (redirectsPerPage + 1) === 0 ? 200 : 301);
      const lines = Array.from({ length: 100 }, (_, at) => `${at} a ${path} ${statusAt(at)}`);
      const { counter } = play(...lines);
      counter.countLine("log", { client: "a", path, status: "301", method: "GET" }, 1);
      assert.equal(counter.closeInterval().cheap !== undefined, isCheap);
    });
  }
});

suite("a cancelled request counts as a failure", () => {
  for (const [name, cancelled, ...before] of [
    ["of a new address", 1],
    ["of a user who was served, and is redirected to the login", 1, "200", "302", "302", "302"],
    ["of a visitor who waits after each redirect", 1, "302", "499", "302"],
    ["not of a crawler that is mostly redirected", 0, "302", "302", "499", "302"],
    ["not of one that is mostly refused", 0, "403", "403"],
  ] as const) {
    test(name, () => {
      const lines = before.map((status) => `0 a /app/1 ${status}`);
      assert.equal(play(...lines, "0 a /app/2 499").cancelled, cancelled);
    });
  }
});

suite("a long poll that its client has ended is no failure", () => {
  for (const [name, ...lines] of [
    ["after one that has finished", "0 a /app/new 200", "1 a /app/new?since=7 499"],
    ["after a cancelled one, beside another", "0 a /app/1 499", "0 b /app/2 499", "9 a /app/1 499"],
    ["after the image of a message", "0 a /app/1 200", "0 a /app/a.png 200", "9 a /app/1 499"],
    ["whose path changes, and is named like one", "0 a /app/poll/1 200", "9 a /app/poll/2 499"],
  ]) {
    test(`${name}`, () => assert.equal(play(...lines).cancelled, 0));
  }
});

test("an address is unwanted once most of its requests were rejected", () => {
  const scan = Array.from({ length: 8 }, (_, at) => `1 bot /${at} 404`);
  const { counter } = play("0 bot / 200", "0 a / 200", "0 a /icon 404", ...scan);
  assert.deepEqual([counter.isUnwanted("bot"), counter.isUnwanted("a")], [true, false]);
});

test("an address that was only ever rejected is unwanted from its first attempt", () => {
  assert.equal(play("0 guesser /login 401").counter.isUnwanted("guesser"), true);
  assert.equal(play("0 a /login 401", "1 a /login 200").counter.isUnwanted("a"), false);
});

test("the answers of HAProxy's tarpit are no errors, although they come later", () => {
  const counter = new ClientCounter(SERVER, () => 0);
  const badAfter = (dreq: number, errors: number, scur: number): number => {
    const counts = { dreq: `${dreq}`, hrsp_5xx: `${errors}`, scur: `${scur}` };
    counter.countRows([{ pxname: "app", svname: "BACKEND", mode: "http", ...counts }], []);
    return counter.closeInterval().bad;
  };
  const readings = [badAfter(0, 0, 0), badAfter(3, 0, 3), badAfter(3, 3, 0), badAfter(3, 5, 0)];
  assert.deepEqual(readings, [0, 0, 0, 2]);
});

test("counters that a reload has set to saved values are no interval's answers", () => {
  const counter = new ClientCounter(SERVER, () => 0);
  const badAt = (errors: number): number => {
    counter.countRows(
      [{ pxname: "app", svname: "BACKEND", mode: "http", hrsp_5xx: `${errors}` }],
      [],
    );
    return counter.closeInterval().bad;
  };
  assert.deepEqual([30_500, 30_502, 30_000, 30_001, 3].map(badAt), [0, 2, 0, 1, 3]);
});

test("errors count among the proxied requests if their address was served before", () => {
  const pages = [{ site: "", path: "/api/", log: "log", group: "app" }];
  const listeners = [{ ...SERVER.listeners[0], pages }];
  const logs = [{ file: "log", format: [{ field: "path" } as const] }];
  const counter = new ClientCounter({ ...SERVER, listeners, logs }, () => 0);
  for (const line of ["a /api/1 200", "a /api/2 500", "a /api/3 499", "a / 200", "a /api/4 302"]) {
    const [client = "", path = "", status = ""] = line.split(" ");
    counter.countLine("log", { client, path, status }, 1);
  }
  const proxied = () => counter.closeInterval().parts.flatMap((one) => one.proxied ?? []);
  assert.deepEqual(proxied(), [
    { good: 1, redirected: 1, errors: 1, errorsOfServed: 1, cancelled: 1 },
  ]);
  counter.countLine("log", { client: "bot", path: "/api/5", status: "500" }, 1);
  assert.deepEqual(proxied(), []);
});
