import assert from "node:assert/strict";
import { suite, test } from "mocha";

import { MembershipWorld, TIMEOUT_MS } from "../../../test/support/agent/membership-world.ts";

const SEEDS = 150;
const FAULTS = 25;

function disturb(world: MembershipWorld): void {
  const id = 1 + world.chance(2);
  const link = world.chance(2);
  switch (world.chance(9)) {
    case 0:
      world.lossPercent = world.chance(4) * 10;
      break;
    case 1:
      world.duplicatePercent = world.chance(50);
      break;
    case 2:
      world.delayMaxMs = 1 + world.chance(300);
      break;
    case 3:
      world.cuts.add(`${id}>${3 - id}/${link}`);
      break;
    case 4:
      world.cuts.clear();
      break;
    case 5:
      world.crash(id);
      break;
    case 6:
      if (!world.node(id).isRunning) world.start(id);
      break;
    case 7:
      world.pause(id, world.chance(2500));
      break;
    default:
      world.post(
        id,
        world.chance(2) === 0 ? { kind: "agentWell" } : { kind: "agentUnwell", holds: [] },
      );
  }
}

function heal(world: MembershipWorld): void {
  world.lossPercent = 0;
  world.duplicatePercent = 0;
  world.delayMaxMs = 1;
  world.cuts.clear();
  for (const node of world.nodes) {
    if (!node.isRunning) world.start(node.id);
    node.pausedUntil = Math.min(node.pausedUntil, world.now);
    world.post(node.id, { kind: "agentWell" });
  }
  world.run(301); // The slowest packets of before arrive.
}

/**
 * After every event: a number stands for one ring of two at most, no life of a node uses the number
 * of such a ring for itself alone, and within a life the numbers only grow.
 */
function ringRules(world: MembershipWorld): () => void {
  const pairs = new Map<number, { readonly representative: number; readonly lives: number }>();
  const seqs = new Map<string, number>();
  return () => {
    for (const { id, lives, state, isRunning } of world.nodes) {
      if (!isRunning) continue;
      const { ring, memberIds } = state;
      if (memberIds.length === 2) {
        const known = pairs.get(ring.seq) ?? { ...ring, lives: world.node(1).lives };
        pairs.set(ring.seq, known);
        assert.equal(ring.representative, 1);
      } else {
        assert.equal(ring.representative, id);
        const isReused = id === 1 && pairs.get(ring.seq)?.lives === lives;
        assert.ok(!isReused, `ring ${ring.seq} was one of two`);
      }
      const life = `${id}/${lives}`;
      assert.ok(ring.seq >= (seqs.get(life) ?? 0), "numbers of rings only grow");
      seqs.set(life, ring.seq);
    }
  };
}

suite("membership under random faults", () => {
  test("a ring never has two meanings, and all is whole soon after the faults end", function () {
    this.timeout(600_000);
    for (let seed = 1; seed <= SEEDS; seed++) {
      const world = new MembershipWorld(seed, 2);
      const check = ringRules(world);
      world.start(1);
      world.start(2);
      try {
        for (let fault = 0; fault < FAULTS; fault++) {
          disturb(world);
          world.run(world.chance(1500), check);
        }
        heal(world);
        world.run(TIMEOUT_MS, check);
        assert.ok(world.isWhole(), "whole");
        world.forget();
        world.run(5 * TIMEOUT_MS, check);
        const rings = world.said(1).filter((text) => !text.startsWith("link"));
        assert.deepEqual(rings, [], "quiet");
      } catch (error) {
        throw new Error(`seed ${seed}`, { cause: error });
      }
    }
  });

  test("half of all tokens lost from one moment on parts nobody within three timeouts", () => {
    let parted = 0;
    for (let seed = 1; seed <= 60; seed++) {
      const world = new MembershipWorld(seed);
      world.start(1);
      world.start(2);
      world.run(6 * TIMEOUT_MS + world.chance(200));
      world.forget();
      world.lossPercent = 50;
      world.run(3 * TIMEOUT_MS);
      parted += world.said(1).some((text) => text.startsWith("tokenLost")) ? 1 : 0;
    }
    assert.ok(parted <= 6, `${parted} of 60 parted`);
  });

  test("loss of 30 % of all tokens, with duplicates and reordering, parts nobody", () => {
    let parted = 0;
    for (let seed = 1; seed <= 20; seed++) {
      const world = new MembershipWorld(seed);
      world.start(1);
      world.start(2);
      world.run(1000);
      Object.assign(world, { lossPercent: 30, duplicatePercent: 10, delayMaxMs: 50 });
      world.forget();
      world.run(60_000);
      parted += world.said(1).filter((text) => text.startsWith("tokenLost")).length;
    }
    // 20 minutes in all: an unlucky row of nine losses each way may happen once.
    assert.ok(parted <= 1, `${parted} losses`);
  });
});
