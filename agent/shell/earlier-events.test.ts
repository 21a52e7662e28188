import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { exampleEvents } from "../../test/support/agent/example-events.ts";
import type { ApiReply, ApiRequest } from "../core/model/index.ts";
import { packResult } from "../wire/index.ts";
import { fetchEarlierEvents, tellPeerEvents } from "./earlier-events.ts";
import { Journal } from "./journal.ts";

const ALL = { after: 0, sinceMs: 0, countMax: 1000 };
const OLD = exampleEvents(...Array.from({ length: 250 }, (_, at) => `${at + 1}000 ip2 stopping`));

suite("the events of a host that was replaced", () => {
  let folder: string;
  let here: Journal;
  let there: Journal;

  setup(async () => {
    folder = mkdtempSync(join(tmpdir(), "journal-"));
    const open = (node: string) => new Journal({ folder: join(folder, node), node, log: () => {} });
    [there, here] = [open("ip1"), open("ip2")];
    here.note({ event: "agentStarted", fields: {} });
    await here.close();
    await there.keep("ip2", [...OLD, ...(await here.read("ip2", ALL)).events]);
  });
  teardown(() => rmSync(folder, { recursive: true }));

  /** Fetches from a peer that is lost after so many answers; returns the result and the codes. */
  async function fetchAll(answers = Infinity) {
    let left = answers;
    const ask = async (request: ApiRequest): Promise<ApiReply> => {
      if (request.kind !== "query" || request.query.kind !== "peerEvents" || left-- === 0)
        return { kind: "failed", text: "ip1 was lost" };
      const lines = await tellPeerEvents(there, "ip2", request.query.after);
      return packResult({ kind: "found", json: JSON.stringify(lines) });
    };
    const isDone = await fetchEarlierEvents(here, {
      node: "ip2",
      peer: "ip1",
      ask,
      clockAheadMs: 0,
    });
    return [isDone, (await here.read("ip2", ALL)).events.map(({ code }) => code)];
  }

  test("come from the peer, all or none, and once", async () => {
    const whole = [true, [...OLD.map(({ code }) => code), "agentStarted"]];
    assert.deepEqual(await fetchAll(2), [false, ["agentStarted"]]);
    assert.deepEqual(await fetchAll(), whole);
    assert.deepEqual(await fetchAll(), whole);
  });
});
