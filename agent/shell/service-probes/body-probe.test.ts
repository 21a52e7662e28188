import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";
import { suite, test } from "mocha";
import { BodyProbe, type PageReply } from "./body-probe.ts";

const OK = { outcome: "ok", status: 200 } as const;
const HANGS = { outcome: "stalled" } as const;

suite("the requests for a page whose clients fail", () => {
  const rows: readonly (readonly [string, readonly PageReply[], string, string])[] = [
    ["a body that arrives", [OK, OK], "HEAD GET", "ok"],
    ["a body that hangs", [OK, HANGS, OK], "HEAD GET HEAD", "stalled body"],
    ["a body that is cut", [OK, { outcome: "cut" }, OK], "HEAD GET HEAD", "cut body"],
    ["load, which delays the HEAD too", [OK, HANGS, HANGS], "HEAD GET HEAD", "stalled"],
    ["an error", [{ outcome: "serverError", status: 500 }], "HEAD", "serverError"],
    ["a refused method", [{ ...OK, status: 405 }], "HEAD", "ok"],
    ["a stream", [{ ...OK, isStream: true }], "HEAD", "ok"],
  ];
  for (const [name, replies, methods, result] of rows) {
    test(`${name}: ${methods}`, async () => {
      const { probe, sent } = openProbe(replies, 0);
      const { outcome, detail = "" } = (await probe.send(true)) ?? {};
      assert.deepEqual([sent.join(" "), `${outcome} ${detail}`.trim()], [methods, result]);
    });
  }

  test("a body is read to its end until it has arrived, and then only its beginning", async () => {
    const { probe, extents } = openProbe([OK, { outcome: "cut" }, OK, OK, OK], 0);
    for (let turn = 0; turn < 3; turn++) await probe.send(true);
    assert.deepEqual(extents, ["HEAD", "whole", "HEAD", "whole", "GET"]);
  });

  test("as a routine, a body that hangs counts only if it has arrived before", async () => {
    const poll = openProbe([OK, HANGS, OK, OK], 0);
    for (let turn = 0; turn < 2; turn++)
      assert.equal((await poll.probe.send(true, true))?.outcome, "ok");
    assert.equal(poll.sent.join(" "), "HEAD GET HEAD HEAD");
    const { probe } = openProbe([OK, OK, HANGS, OK], 0);
    await probe.send(true, true);
    assert.equal((await probe.send(true, true))?.outcome, "stalled");
  });

  test("under a tight rate limit each probe is one request", async () => {
    const { probe, sent } = openProbe([OK, HANGS, OK], 3000);
    for (const wantsBody of [true, true, false]) await probe.send(wantsBody);
    assert.deepEqual(sent, ["HEAD", "GET", "HEAD"]);
  });
});

/** Each wait takes one turn of the event loop, and a request that hangs takes five. */
function openProbe(replies: readonly PageReply[], spacingMs: number) {
  const sent: string[] = [];
  const extents: string[] = [];
  const request = async (extent: string): Promise<PageReply | null> => {
    extents.push(extent);
    const reply = replies[sent.push(extent === "HEAD" ? extent : "GET") - 1] ?? null;
    for (let turn = 0; turn < 5 && reply === HANGS; turn++) await nextTurn();
    return reply;
  };
  return { probe: new BodyProbe(request, spacingMs, () => nextTurn(undefined)), sent, extents };
}
