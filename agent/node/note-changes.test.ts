import assert from "node:assert/strict";
import { setup, suite, test } from "mocha";
import { EXAMPLE_START } from "../../test/support/agent/example-start.ts";
import { initialAgent } from "../core/agent/index.ts";
import { openChangeNotes } from "./run-node.ts";

const STATE = initialAgent(EXAMPLE_START, 0, 0);

suite("changes, for clients that watch the status", () => {
  let isWatched: boolean;
  let noted: number;
  let events: number;
  let note: ReturnType<typeof openChangeNotes>;

  setup(() => {
    [isWatched, noted, events] = [true, 0, 0];
    const watch = {
      get isWatched() {
        return isWatched;
      },
      noteChange: () => {
        noted += 1;
      },
    };
    note = openChangeNotes(watch, () => events);
    note(STATE);
    noted = 0;
  });

  test("turns that change nothing that is shown are none", () => {
    for (const state of [STATE, { ...STATE }, { ...STATE, nextId: 7 }]) note(state);
    assert.equal(noted, 0);
  });

  test("a new DC is one, and a new event too", () => {
    note({ ...STATE, dc: "ip2" });
    note({ ...STATE, dc: "ip2" });
    assert.equal(noted, 1);
    events += 1;
    note({ ...STATE, dc: "ip2" });
    assert.equal(noted, 2);
  });

  test("nobody is told while nobody watches, and all of it afterwards", () => {
    isWatched = false;
    note({ ...STATE, dc: "ip2" });
    assert.equal(noted, 0);
    isWatched = true;
    note({ ...STATE, dc: "ip2" });
    assert.equal(noted, 1);
  });
});
