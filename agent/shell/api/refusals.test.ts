import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { LogEvent } from "../event-log.ts";
import { Refusals } from "./api-parts.ts";

const HOUR_MS = 3_600_000;

suite("refused commands in the journal", () => {
  /** Notes them at these times of a clock, and returns what was logged. */
  function logged(asked: readonly (readonly [atMs: number, request: object])[]) {
    const lines: LogEvent[] = [];
    let nowMs = 0;
    const refusals = new Refusals(
      (line) => lines.push(line),
      () => nowMs,
    );
    for (const [atMs, request] of asked) {
      nowMs = atMs;
      refusals.note("Drill", { ...request });
    }
    return lines.map(({ fields }) => fields);
  }

  test("a loop of one command is one line an hour, with their number", () => {
    const request = { by: "nina via lbctl on ip1", typed: "lbctl node standby", terminal: "pts/0" };
    const loop = Array.from({ length: 5000 }, (_, second) => [second * 1000, request] as const);
    const line = { by: request.by, command: request.typed, terminal: "pts/0" };
    assert.deepEqual(logged(loop), [line, { ...line, leftOut: 3599 }]);
  });

  test("ever new commands are 20 lines an hour", () => {
    const many = Array.from({ length: 900 }, (_, at) => [at, { command: `lbctl ${at}` }] as const);
    assert.equal(logged(many).length, 20);
    const [last] = logged([...many, [HOUR_MS, { command: "lbctl more" }]]).slice(-1);
    assert.deepEqual(last, { by: "", command: "lbctl more", leftOut: 880 });
  });

  test("passwords are left out, and a client without a command line names its call", () => {
    const typed = "lbctl resource update db passwd=hunter2word";
    assert.deepEqual(
      logged([
        [0, { typed }],
        [0, { typed: "", by: 7 }],
      ]),
      [
        { by: "", command: "lbctl resource update db passwd=(hidden)" },
        { by: "", command: "Drill" },
      ],
    );
  });
});
