import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { exampleEvents } from "../../../test/support/agent/example-events.ts";
import { deedOf, wordsOf } from "./index.ts";

suite("words of events", () => {
  test("a stop of the unit is told as one, a command as it was typed", () => {
    const [stop, typed] = exampleEvents(
      "1000 ip1 commandGiven what=stopNode by=signal",
      '2000 ip1 commandGiven what=stopNode by="root via lbctl on ip1" command="lbctl cluster stop"',
    );
    assert.ok(stop !== undefined && typed !== undefined);
    assert.equal(wordsOf(stop), "lb-agent was stopped, by systemctl or with the host");
    assert.equal(wordsOf(typed), "root: lbctl cluster stop");
  });

  test("a drill that clients did not notice is told as that", () => {
    const [unseen, seen] = exampleEvents(
      "1000 ip1 drillEnded scenario=heartbeat-cut outageMs=0",
      "2000 ip1 drillEnded scenario=switchover outageMs=300",
    );
    assert.ok(unseen !== undefined && seen !== undefined);
    assert.equal(wordsOf(unseen), "drill heartbeat-cut is over: clients noticed nothing");
    assert.equal(wordsOf(seen), "drill switchover is over: clients missed 0.3 s");
  });

  test("a drill that was ended early is not told like one that has proved something", () => {
    const events = exampleEvents(
      '1000 ip1 drillEnded scenario=heartbeat-cut outageMs=0 problem="it was ended"',
      '2000 ip1 drillEnded scenario=agent-killed problem="it could not start"',
    );
    assert.deepEqual(
      events.map((event) => wordsOf(event)),
      [
        "drill heartbeat-cut ended early: it was ended. Until then, clients noticed nothing",
        "drill agent-killed ended early: it could not start",
      ],
    );
  });
});

suite("who has run a command", () => {
  test("a step of init is not called typed", () => {
    const command = "lbctl quorum unblock";
    assert.deepEqual(
      ["root via lbctl on ip1", "root via lbctl init on ip1"].map((by) => deedOf({ by, command })),
      [`root typed "${command}"`, `root's lbctl init ran "${command}"`],
    );
    const by = 'by="root via lbctl init on ip1"';
    for (const code of ["commandGiven", "cibCommitted"]) {
      const [step] = exampleEvents(`1000 ip1 ${code} ${by} command="${command}"`);
      assert.equal(step && wordsOf(step), "root: lbctl init");
    }
  });
});
