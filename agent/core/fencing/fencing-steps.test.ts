import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { FenceOutcome } from "../model/index.ts";
import {
  beginFencing,
  type Fencing,
  type FencingFacts,
  type FencingLevel,
  type FencingRequest,
  fencingDeadline,
  NO_FENCING,
  noteFenceEnd,
  stepFencing,
} from "./index.ts";

const REQUEST: FencingRequest = {
  target: "ip2",
  method: "reboot",
  client: "the cluster",
  delayMs: 0,
  isDelayed: true,
  letsTargetWin: false,
};
const DONE: FenceOutcome = { kind: "done" };
const REFUSED: FenceOutcome = { kind: "failed", reason: "refused" };

function level(...devices: readonly string[]): FencingLevel {
  const agent = { standard: "stonith", provider: null, type: "fence_test" };
  return devices.map((device) => ({ device, agent, parameters: {} }));
}

/** Plays a fencing: each order is answered by `answers`, in turn; says what happened. */
class Play {
  fencing: Fencing;
  now = 0;
  life: string | null = null;
  readonly told: string[] = [];
  /** Orders after which the node is back, in another life. */
  readonly backAfter: string[] = [];
  readonly #levels: readonly FencingLevel[];
  #callId = 1;

  constructor(levels: readonly FencingLevel[], request: Partial<FencingRequest> = {}) {
    this.#levels = levels;
    this.fencing = beginFencing(NO_FENCING, { ...REQUEST, ...request }, 0);
  }

  facts(): FencingFacts {
    return {
      now: this.now,
      wallMs: this.now,
      targetLife: this.life,
      isAwaited: false,
      noticedWithinMs: 3000,
      timeoutMs: 60_000,
      attemptsMax: 3,
      nextCallId: this.#callId,
      levels: () => this.#levels,
    };
  }

  /** Goes on until it ends, waits for time, or the answers are used up. */
  run(...answers: readonly FenceOutcome[]): this {
    let step = stepFencing(this.fencing, this.facts());
    for (const outcome of [...answers, null]) {
      this.fencing = step.fencing;
      const { order, ended } = step;
      if (ended !== null) this.told.push(ended.isOk ? "fenced" : `failed: ${ended.reason}`);
      if (order === null || outcome === null) break;
      this.told.push(`${order.order.method} by ${order.order.device}`);
      if (this.backAfter.includes(this.told.at(-1) ?? "")) this.life = "second";
      this.#callId += 1;
      const next = noteFenceEnd(this.fencing, { callId: order.callId, outcome }, this.facts());
      assert.ok(next !== null);
      step = next;
    }
    return this;
  }
}

suite("fencing", () => {
  test("one device that does it is enough, and the others are not asked", () => {
    const play = new Play([level("a"), level("b")]).run(DONE);
    assert.deepEqual(play.told, ["reboot by a", "fenced"]);
    assert.equal(play.fencing.open, null);
    assert.deepEqual(play.fencing.records[0]?.by, ["a"]);
  });

  test("a device that fails, or is for other nodes, leaves it to the next level", () => {
    const play = new Play([level("a"), level("b"), level("c")]);
    play.run(REFUSED, { kind: "otherNodes" }, DONE);
    assert.deepEqual(play.told, ["reboot by a", "reboot by b", "reboot by c", "fenced"]);
  });

  test("an early level gets seconds, and its full time in the next attempt", () => {
    const timeoutOf = (play: Play) =>
      stepFencing(play.fencing, play.facts()).order?.order.timeoutMs;
    const changed = (devices: FencingLevel, by: object) =>
      devices.map((one) => ({ ...one, ...by }));
    const forOthers = changed(level("b"), { parameters: { pcmk_host_list: "ip1" } });
    const agent = { standard: "stonith", provider: null, type: "fence_kdump" };
    const again = new Play([level("a"), level("b")]).run(REFUSED, REFUSED);
    again.now = 2000;
    const plays = [
      new Play([level("a"), level("b")]),
      again,
      new Play([level("a")]),
      new Play([level("a"), forOthers]),
      new Play([changed(level("a"), { agent }), level("b")]),
    ];
    assert.deepEqual(plays.map(timeoutOf), [10_000, 60_000, 60_000, 60_000, 60_000]);
    const early = new Play([level("a"), level("b")]);
    assert.equal(stepFencing(early.fencing, early.facts()).order?.order.onTimeoutMs, 60_000);
  });

  test("two power supplies are both off before one of them goes on", () => {
    const play = new Play([level("a", "b")]).run(DONE, DONE, DONE, REFUSED);
    assert.deepEqual(play.told, ["off by a", "off by b", "on by a", "on by b", "fenced"]);
    const half = new Play([level("a", "b"), level("c")]).run(DONE, REFUSED, DONE);
    assert.deepEqual(half.told, ["off by a", "off by b", "reboot by c", "fenced"]);
  });

  test("the on of a reboot is marked, and that of an unfencing is not", () => {
    const marked = (method: "reboot" | "on", ...answers: readonly FenceOutcome[]) => {
      const play = new Play([level("a", "b")], { method }).run(...answers);
      const ended = { callId: play.fencing.open?.callId ?? 0, outcome: DONE };
      const order = noteFenceEnd(play.fencing, ended, play.facts())?.order?.order;
      return [order?.method, order?.endsReboot];
    };
    assert.deepEqual(marked("reboot", DONE), ["on", true]);
    assert.deepEqual(marked("on"), ["on", undefined]);
  });

  test("it is tried again after a rest, which is long after many failures", () => {
    const play = new Play([level("a")]).run(REFUSED);
    const rests: number[] = [];
    for (let attempt = 1; attempt <= 3; attempt += 1) {
      const at = fencingDeadline(play.fencing);
      assert.ok(at !== null);
      rests.push(at - play.now);
      play.now = at;
      play.run(REFUSED);
    }
    assert.deepEqual(rests, [2000, 2000, 60_000]);
    // The same failure stands once.
    assert.deepEqual(
      play.fencing.records.map(({ reason }) => reason),
      ["a: refused"],
    );
  });

  test("without a device for the node it says so", () => {
    const play = new Play([level("a")]).run({ kind: "otherNodes" });
    assert.deepEqual(play.told, ["reboot by a", "failed: no fence device covers ip2"]);
  });

  test("others get their time first, unless a person wants it at once", () => {
    const play = new Play([level("a")], { delayMs: 300 }).run(DONE);
    assert.deepEqual([play.told, fencingDeadline(play.fencing)], [[], 300]);
    play.fencing = beginFencing(play.fencing, { ...REQUEST, isDelayed: false }, 10);
    play.now = 10;
    assert.deepEqual(play.run(DONE).told, ["reboot by a", "fenced"]);
  });

  test("a member counts as fenced once it is heard no more, whatever a device says", () => {
    const play = new Play([level("a"), level("b")]);
    play.life = "first";
    play.run(DONE);
    assert.deepEqual(play.told, ["reboot by a"]);
    play.now = fencingDeadline(play.fencing) ?? 0;
    play.run(DONE);
    assert.deepEqual(play.told, ["reboot by a", "reboot by b"]);
    play.life = null;
    assert.equal(play.run().told.at(-1), "fenced");
  });

  test("a member that is back in another life was off meanwhile", () => {
    const play = new Play([level("a")]);
    play.life = "first";
    play.run(DONE);
    play.life = "second";
    assert.equal(play.run().told.at(-1), "fenced");
  });

  test("a node that is back before its second power supply is on was off meanwhile", () => {
    const play = new Play([level("a", "b")]);
    play.life = "first";
    play.backAfter.push("on by a");
    play.run(DONE, DONE, DONE, DONE);
    assert.deepEqual(play.told, ["off by a", "off by b", "on by a", "on by b", "fenced"]);
  });

  test("the end of a call that nobody waits for is not taken", () => {
    const play = new Play([level("a")]);
    play.run();
    assert.equal(noteFenceEnd(play.fencing, { callId: 99, outcome: DONE }, play.facts()), null);
  });
});
