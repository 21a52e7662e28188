// The early takeover of the profile `guest`, judged by what becomes of open connections.

import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type Change, PROFILE_TOKEN_MS } from "../../agent/core/model/index.ts";
import {
  finishDrains,
  INTERRUPTIONS,
  type Interruption,
  interruptActiveHost,
  interruptHost,
  PAUSES,
} from "./faults/single-faults.ts";
import { ask, WARM, WARM_UNIT } from "./faults/workload.ts";
import { CALM_MS, findOwner, listOwners, settleGuests } from "./guest-pair.ts";
import { playNight } from "./nights.ts";
import type { Simulation } from "./simulation.ts";
import type { Host } from "./world/host.ts";
import { otherSide } from "./world/network.ts";

function change(sim: Simulation, ...changes: readonly Change[]): void {
  ask(sim, 0, { kind: "apply", changes, isDryRun: false, by: "test", atWallMs: 0 });
  sim.runMs(CALM_MS);
}

function endDrains(sim: Simulation): void {
  finishDrains(sim);
  sim.runMs(CALM_MS);
}

function standbyOf(sim: Simulation): Host {
  return sim.hosts[otherSide(findOwner(sim).side)];
}

/** Runs until the next token of the owner has arrived. */
function awaitToken(sim: Simulation): void {
  const { heartbeat } = standbyOf(sim);
  const sequence = () => heartbeat?.membership.lastToken?.sequence;
  const before = sequence();
  sim.runUntil(sim.timeline.nowMs + 1000, () => sequence() !== before);
}

/** Crashes the owner just after one of its tokens. Returns the times of what follows. */
function crashOwner(sim: Simulation) {
  const [owner, standby] = [findOwner(sim), standbyOf(sim)];
  awaitToken(sim);
  const atMs = sim.timeline.nowMs;
  sim.crash(owner.side);
  sim.runUntil(atMs + 20_000, () => standby.active.has("ip"));
  const takenMs = sim.timeline.nowMs - atMs;
  sim.runUntil(atMs + 20_000, () => standby.drains.forwarding.size === 0);
  return { takenMs, resetMs: sim.timeline.nowMs - atMs };
}

function obstaclesOf(sim: Simulation): readonly (string | undefined)[] {
  return sim.hosts.map(({ side }) => {
    let obstacle: string | undefined;
    sim.hosts[side].agent?.ask({ kind: "getStatus" }, (reply) => {
      if (reply.kind === "status") obstacle = reply.status.earlyTakeover?.obstacle;
    });
    sim.runMs(10);
    return obstacle;
  });
}

suite("an early takeover", () => {
  test("replaces a crashed host after 1.5 s, and resets its connections after 3.1 s", () => {
    const sim = settleGuests("nothing");
    assert.deepEqual(obstaclesOf(sim), ["", ""]);
    const { takenMs, resetMs } = crashOwner(sim);
    assert.ok(takenMs >= 1480 && takenMs < 1600, `taken over after ${takenMs} ms`);
    assert.ok(resetMs >= 3100 && resetMs < 3150, `reset after ${resetMs} ms`);
  });

  for (const [name, interrupt] of Object.entries<Interruption>(INTERRUPTIONS)) {
    test(`${name}: up to 1 s moves nothing, and up to 2.5 s loses no connection`, () => {
      const sim = settleGuests("nothing");
      for (const forMs of [900, 975, 1000, 1050, 1080, 1200, 1500, 1700, 1900, 2500]) {
        const owner = findOwner(sim);
        // The worst moment, because the silence has then begun 420 ms before the fault.
        awaitToken(sim);
        sim.runMs(415);
        interruptActiveHost(sim, interrupt, { forMs, mustSurvive: true });
        assert.equal(listOwners(sim).length, 1, `${forMs} ms`);
        assert.equal(findOwner(sim) === owner, forMs <= 1050, `the owner after ${forMs} ms`);
        endDrains(sim);
        assert.deepEqual(obstaclesOf(sim), ["", ""], `after ${forMs} ms`);
      }
    });
  }

  test("a host that is back after the expiry has lost its connections, and does not drain", () => {
    const sim = settleGuests("nothing");
    const owner = findOwner(sim);
    interruptActiveHost(sim, INTERRUPTIONS.pause, { forMs: 3300, mustSurvive: false });
    assert.match(sim.openConnections.loss ?? "", /resets them/);
    assert.equal(owner.drains.draining.size, 0);
  });

  test("a preferred host gets the address back, and keeps its connections", () => {
    const sim = settleGuests("nothing");
    const owner = findOwner(sim);
    const preference = { id: "home", resource: "ip", node: owner.name, score: "INFINITY" };
    change(sim, { kind: "addLocation", ...preference });
    for (const forMs of [1500, 1900, 2500]) {
      interruptActiveHost(sim, INTERRUPTIONS.pause, { forMs, mustSurvive: true });
      assert.equal(findOwner(sim), owner);
      endDrains(sim);
    }
  });

  test("the drain after it outlasts a crash of the new owner", () => {
    const sim = settleGuests("nothing");
    const owner = findOwner(sim);
    interruptActiveHost(sim, INTERRUPTIONS.pause, { forMs: 2000, mustSurvive: true });
    assert.deepEqual(obstaclesOf(sim), ["draining", "draining"]);
    sim.crash(otherSide(owner.side));
    sim.openConnections.begin({ mustSurvive: true });
    sim.runMs(5000);
    assert.equal(findOwner(sim), owner);
  });

  test("during that drain, a crashed owner is replaced after 3.1 s, and later early again", () => {
    const sim = settleGuests("nothing");
    interruptActiveHost(sim, INTERRUPTIONS.pause, { forMs: 2000, mustSurvive: true });
    const { side } = findOwner(sim);
    const { takenMs } = crashOwner(sim);
    assert.ok(takenMs >= 3000 && takenMs < 3200, `taken over after ${takenMs} ms`);
    sim.boot(side);
    sim.runMs(40_000);
    assert.ok(crashOwner(sim).takenMs < 1600);
  });

  test("a pause that stops the clock of the host that drains puts its reload off", () => {
    const sim = settleGuests("nothing");
    const owner = findOwner(sim);
    const blip = { forMs: 2500, mustSurvive: true };
    interruptHost(sim, owner, { ...blip, interrupt: INTERRUPTIONS.pause, thenMs: 7500 });
    const interrupt = INTERRUPTIONS["pause with a stopped clock"];
    interruptHost(sim, owner, { ...blip, interrupt, thenMs: 10_000 });
    assert.equal(owner.drains.hasReloaded, false);
    sim.runMs(2000);
    assert.equal(owner.drains.hasReloaded, true);
  });

  test("a drain that a long pause of its host has ended is no obstacle", () => {
    const sim = settleGuests("nothing");
    interruptActiveHost(sim, INTERRUPTIONS.pause, { forMs: 2000, mustSurvive: true });
    const long = { interrupt: INTERRUPTIONS.pause, forMs: 5000, thenMs: 20_000 };
    interruptHost(sim, standbyOf(sim), { ...long, mustSurvive: false });
    assert.match(sim.openConnections.loss ?? "", /resets them/);
    assert.deepEqual(obstaclesOf(sim), ["", ""]);
  });

  test("where a move costs clients something, a pause of 2.5 s moves nothing", () => {
    const sim = settleGuests("nothing");
    const owner = findOwner(sim);
    for (const { troubles } of sim.hosts) troubles.set("copy sessions", "fails");
    sim.runMs(35_000);
    assert.deepEqual(obstaclesOf(sim), ["costly", "costly"]);
    for (const interrupt of [...PAUSES, INTERRUPTIONS["switch port"]]) {
      awaitToken(sim);
      sim.runMs(415);
      interruptActiveHost(sim, interrupt, { forMs: 2500, mustSurvive: true });
      assert.equal(findOwner(sim), owner);
    }
  });

  test("an owner that cannot send releases the address before the standby adds it", () => {
    for (const phaseMs of [0, 200, 415]) {
      const sim = settleGuests("nothing");
      const [owner, standby] = [findOwner(sim), standbyOf(sim)];
      awaitToken(sim);
      sim.runMs(phaseMs);
      sim.cutFrames(owner.side, 1);
      sim.runUntil(sim.timeline.nowMs + 1600, () => !owner.active.has("ip"));
      assert.equal(standby.agent?.state().ring?.hasPeer, true, "the standby has not begun");
      sim.runUntil(sim.timeline.nowMs + 200, () => standby.active.has("ip"));
      assert.deepEqual(listOwners(sim), [standby.side]);
    }
  });
});

suite("a night with six pauses loses no connection, and sends two mails for each at most", () => {
  for (const seed of [1, 2, 3, 4, 5, 6]) {
    test(`night ${seed}`, () => assert.ok(playNight({ seed, onLine: null }) > 0));
  }

  for (const [seed, what] of [
    [105, "a pause stops the clock of the host that drains"],
    [140, "a monitor misses the address after the hosts have met"],
    [155, "the owner is back while the standby starts the address"],
    [202, "a host whose clock has stood still loses its lease after the hosts have met"],
  ] as const) {
    test(`night ${seed}: ${what}`, () => assert.ok(playNight({ seed, onLine: null }) > 0));
  }
});

suite("the whole token timeout stands", () => {
  const property = (values: Record<string, string>) => (sim: Simulation) =>
    change(sim, { kind: "setProperties", values });

  /** Each with the obstacle that the status names; "": it shows only at the moment. */
  const CASES: readonly (readonly [string, string, (sim: Simulation) => void])[] = [
    ["with a short drain", "short-drain", property({ "drain-timeout": "30s" })],
    [
      "with a standby that is not ready",
      "not-ready",
      (sim) => {
        standbyOf(sim).troubles.set("copy check", "fails");
        sim.runMs(35_000);
      },
    ],
    [
      "behind a filter against spoofing",
      "filtered",
      (sim) => {
        findOwner(sim).drains.isFiltered = true;
        sim.runMs(35_000);
      },
    ],
    [
      "while nft refuses the table",
      "",
      (sim) => {
        standbyOf(sim).drains.loadsTables = false;
      },
    ],
    [
      "if the gateway does not answer",
      "",
      (sim) => {
        sim.network.neighbours = "dead";
      },
    ],
    [
      "just after a token was lost",
      "",
      (sim) => {
        sim.cutTokens(findOwner(sim).side, 1);
        sim.runMs(500);
        sim.cutTokens(findOwner(sim).side, -1);
        sim.runMs(1000);
      },
    ],
  ];

  for (const [name, obstacle, prepare] of CASES) {
    test(name, () => {
      const sim = settleGuests("nothing");
      prepare(sim);
      assert.deepEqual(obstaclesOf(sim), [obstacle, obstacle]);
      assert.ok(crashOwner(sim).takenMs >= 2000);
    });
  }

  test("an owner that cannot send for 1.1 s keeps the address", () => {
    const sim = settleGuests("nothing", WARM_UNIT);
    const owner = findOwner(sim);
    awaitToken(sim);
    sim.runMs(415);
    sim.cutFrames(owner.side, 1);
    sim.runUntil(sim.timeline.nowMs + 1100, () => !owner.active.has("ip"));
    assert.deepEqual(listOwners(sim), [owner.side]);
  });

  test("with any other timeout above that of the profile fast", () => {
    for (const tokenMs of [PROFILE_TOKEN_MS.fast + 1, 1000, PROFILE_TOKEN_MS.guest + 1]) {
      const { takenMs } = crashOwner(settleGuests("nothing", WARM, tokenMs));
      assert.ok(takenMs >= tokenMs, `${takenMs} ms of ${tokenMs}`);
    }
  });

  for (const [name, obstacle, settle] of [
    ["with a witness", "protected", () => settleGuests("a witness")],
    ["with fencing", "protected", () => settleGuests("fencing")],
    ["with a unit as the server", "other-server", () => settleGuests("nothing", WARM_UNIT)],
  ] as const) {
    test(name, () => {
      const sim = settle();
      assert.deepEqual(obstaclesOf(sim), [obstacle, obstacle]);
      assert.ok(crashOwner(sim).takenMs >= 2000);
    });
  }
});
