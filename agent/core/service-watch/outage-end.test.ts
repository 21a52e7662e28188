import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type ProbeState, subjectKey, type WatchTarget } from "../model/index.ts";
import { isOutageOver } from "./index.ts";

const BEGAN_AT = 60_000;
const PAGE: WatchTarget = { kind: "page", resource: "web", name: "/", port: 80 };
const CAUSE: ProbeState = {
  subject: PAGE,
  outcome: "serverError",
  detail: "",
  certainty: "proven",
  impact: "most",
  wasBetter: true,
  sinceAt: BEGAN_AT,
  goodAt: BEGAN_AT - 1000,
  provenAt: BEGAN_AT,
  heardAt: BEGAN_AT,
};

/** The page had failed on both hosts, and no client comes. The serving host knows only this. */
function isOver(known: Partial<ProbeState>, hasMoved: boolean): boolean {
  const state = { ...CAUSE, ...known };
  const own = {
    probeStates: new Map([[subjectKey(state.subject), state]]),
    findings: [],
    clients: null,
  };
  const other = { probeStates: new Map(), findings: [], clients: null };
  const outage = { cause: CAUSE, probes: [{ subject: PAGE, isShared: true }] };
  return isOutageOver(outage, { own, other, hasMoved, isInDoubt: false });
}

suite("the end of an outage without clients", () => {
  const before = { outcome: "ok", sinceAt: 0, heardAt: BEGAN_AT - 1 } as const;
  const after = { outcome: "ok", sinceAt: BEGAN_AT + 5000, heardAt: BEGAN_AT + 5000 } as const;
  const subject = { ...PAGE, name: "/new" };
  for (const [rule, known, expected] of [
    ["a probe that has passed since ends it", after, true],
    ["a probe from before it does not", before, false],
    ["nor does one that has never ended", { ...before, heardAt: null }, false],
    ["nor one that still fails", { ...after, outcome: "serverError" }, false],
    ["nor one whose last answer was bad", { ...after, certainty: "failing" }, false],
    ["a page that has replaced the failed one ends it", { ...after, subject }, true],
    ["but not with an answer from before it", { ...before, subject }, false],
  ] as const) {
    test(rule, () => {
      assert.deepEqual([isOver(known, false), isOver(known, true)], [expected, expected]);
    });
  }
});

suite("the end of a hang whose probe is held back", () => {
  const subject: WatchTarget = { kind: "answers", resource: "web", name: "", port: 0 };
  const outage = { cause: { ...CAUSE, subject, outcome: "noAnswer" }, probes: [] } as const;

  /** The log has far fewer requests than the kernel has connections, so it is not believed. */
  function isOverWith(isServerAnswering: boolean): boolean {
    const count = { state: "served", percent: 100, good: 80, bad: 0, usual: 8000 } as const;
    const counts = [
      { ...count, resource: "", isBlind: true, isAnswering: true },
      { ...count, resource: "web", isBlind: true, isAnswering: isServerAnswering },
    ];
    const clients = { counts, silentMs: 0, drops: 0, otherPorts: [], unrecorded: [] };
    const other = { probeStates: new Map(), findings: [], clients: null };
    const own = { ...other, clients };
    return isOutageOver(outage, { own, other, hasMoved: false, isInDoubt: false });
  }

  test("accepted connections do not end it, and the server's answers do", () => {
    assert.deepEqual([isOverWith(false), isOverWith(true)], [false, true]);
  });
});
