import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type GuardEvent, guardDeadline, initialGuard, stepGuard } from "./index.ts";

const STEP_MS = 100;

/** A guard on a clock of its own, whose agent answers unless it is told not to. */
class World {
  now = 0;
  guard = initialGuard(
    {
      localId: 1,
      peerId: 2,
      tokenTimeoutMs: 1000,
      isSupervised: true,
      hasWitness: false,
      addressesOfSecond: 50,
    },
    0,
  );
  answers = true;
  /** What was done with the watchdog, and when. */
  readonly done: string[] = [];

  post(event: GuardEvent): void {
    const { state, effects } = stepGuard(this.guard, event, this.now);
    this.guard = state;
    for (const effect of effects) {
      if (effect.kind.endsWith("Watchdog")) {
        this.done.push(`${effect.kind} ${this.now}`);
      }
      if (effect.kind === "readAll") this.post({ kind: "allRead" });
      if (effect.kind === "report" && effect.report.kind === "ping" && this.answers) {
        this.post({ kind: "agentAnswered", ping: effect.report.ping });
      }
    }
  }

  run(ms: number): void {
    for (const endAt = this.now + ms; this.now < endAt; ) {
      this.now += STEP_MS;
      this.post({ kind: "timePassed" });
    }
  }

  /** What was done since it was asked last. */
  taken(): readonly string[] {
    return this.done.splice(0);
  }
}

function fed(): World {
  const world = new World();
  world.post({ kind: "feedingChanged", feeding: "fed" });
  assert.deepEqual(world.taken(), ["feedWatchdog 0"]);
  return world;
}

suite("guard: the watchdog of the host", () => {
  test("nobody touches it before the agent asks for it", () => {
    const world = new World();
    world.run(5000);
    world.post({ kind: "feedingChanged", feeding: "off" });
    world.post({ kind: "leaveRequested" });
    assert.deepEqual(world.taken(), []);
  });

  test("it is fed once a second while the agent answers", () => {
    const world = fed();
    world.run(3000);
    assert.deepEqual(world.taken(), [
      "feedWatchdog 1000",
      "feedWatchdog 2000",
      "feedWatchdog 3000",
    ]);
    assert.ok((guardDeadline(world.guard) ?? Number.POSITIVE_INFINITY) <= 5000);
  });

  test("an agent that hangs is no reason to feed it, and one that goes on is", () => {
    const world = fed();
    world.answers = false;
    world.run(10_000);
    assert.deepEqual(world.taken().slice(-2), ["feedWatchdog 2000", "starveWatchdog 2500"]);
    world.post({ kind: "agentAnswered", ping: world.guard.watch.ping });
    world.run(STEP_MS);
    assert.deepEqual(world.taken(), ["feedWatchdog 10100"]);
  });

  test("a host that is to be reset is reset, also when its agent leaves", () => {
    const world = fed();
    world.post({ kind: "feedingChanged", feeding: "starved" });
    world.run(5000);
    world.post({ kind: "leaveRequested" });
    assert.deepEqual(world.taken(), ["starveWatchdog 0"]);
  });

  test("it is not opened for an agent that counts as hanging, as nothing would close it", () => {
    const world = fed();
    world.answers = false;
    world.run(5000);
    world.taken();
    world.post({ kind: "feedingChanged", feeding: "fed" });
    world.post({ kind: "feedingChanged", feeding: "starved" });
    assert.deepEqual(world.taken(), []);
  });

  test("it is stopped when nobody wants it any more, or when the agent leaves", () => {
    const unwanted = fed();
    unwanted.post({ kind: "feedingChanged", feeding: "off" });
    const leaving = fed();
    leaving.post({ kind: "leaveRequested" });
    for (const world of [unwanted, leaving]) {
      world.run(5000);
      assert.deepEqual(world.taken(), ["stopWatchdog 0"]);
    }
  });

  test("the next agent of a restart has the whole time; one that dies has what is left", () => {
    const restarted = fed();
    restarted.run(500);
    restarted.post({ kind: "restartFollows", holdForSec: 10 });
    const dead = fed();
    dead.run(500);
    dead.post({ kind: "inputEnded" });
    for (const world of [restarted, dead]) world.run(3000);
    assert.deepEqual([restarted.taken(), dead.taken()], [["feedWatchdog 500"], []]);
  });
});
