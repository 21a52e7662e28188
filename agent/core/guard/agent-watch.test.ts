import assert from "node:assert/strict";
import { suite, test } from "mocha";

import { type AgentWatch, checkAgent, noteAnswer, startWatch } from "./agent-watch.ts";

/** A second after its start, when the first ping is written. */
function asked(): AgentWatch {
  const half = checkAgent(startWatch(1000, 0), 500).watch;
  const { watch, due } = checkAgent(half, 1000);
  assert.equal(due, "ping");
  return watch;
}

/** Looks every 100 ms; returns when something other than a ping was due first. */
function judgedAt(first: AgentWatch, until: number, answers: (ping: number) => boolean) {
  let watch = first;
  for (let now = 0; now <= until; now += 100) {
    const look = checkAgent(watch, now);
    watch = look.watch;
    if (look.due === "timeout") return now;
    if (look.due === "ping" && answers(watch.ping)) watch = noteAnswer(watch, watch.ping);
  }
  return null;
}

suite("guard: does the agent work", () => {
  test("one that answers is never judged", () => {
    assert.equal(
      judgedAt(startWatch(1000, 0), 60_000, () => true),
      null,
    );
  });

  test("one that stops answering is judged within 2.5 s", () => {
    const stoppedAt = 5000;
    const at = judgedAt(startWatch(1000, 0), 60_000, (ping) => ping <= stoppedAt / 1000);
    assert.ok(at !== null && at > stoppedAt && at - stoppedAt <= 2600, `${at}`);
  });

  test("a process that stood still itself gives the agent its time again", () => {
    assert.equal(checkAgent(asked(), 9000).due, "nothing");
  });

  test("work counts as an answer, unless the agent is unwell already", () => {
    assert.equal(noteAnswer(asked(), null).hasAnswered, true);
    const unwell = { ...asked(), isUnwell: true };
    assert.deepEqual(noteAnswer(unwell, null), unwell);
  });

  test("an answer to an earlier ping says nothing", () => {
    const watch = asked();
    assert.equal(noteAnswer(watch, watch.ping - 1).hasAnswered, false);
  });
});
