import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { MembershipWorld, TIMEOUT_MS, WELL } from "../../../test/support/agent/membership-world.ts";
import { leaseEndMaxMs } from "../model/index.ts";

/** A calm pair; then what node 1 sends no longer comes to node 2. */
function oneWay(seed = 1): MembershipWorld {
  const world = new MembershipWorld(seed);
  world.start(1);
  world.start(2);
  world.run(6 * TIMEOUT_MS);
  assert.ok(world.isWhole());
  world.forget();
  world.cuts.add("1>2/0");
  return world;
}

function claim(world: MembershipWorld, claims: boolean): void {
  world.post(2, { kind: "factsAdvertised", facts: WELL, claims });
}

suite("a peer that is heard and does not hear this node", () => {
  test("is known to be there before it counts as lost", () => {
    const world = oneWay();
    world.run(2 * TIMEOUT_MS);
    const said = world.said(1);
    assert.ok(said.indexOf("peer deaf") < said.indexOf("tokenLost n1"), said.join(", "));
    assert.ok(!world.said(2).some((each) => each.startsWith("peer ")), "node 2 hears nothing");
  });

  test("is left alone while it holds back", () => {
    const world = oneWay();
    world.run(10 * TIMEOUT_MS);
    assert.ok(!world.said(1).includes("evicted n1"));
  });

  test("gets its way before its own timeout has passed, once", () => {
    const world = oneWay();
    world.run(TIMEOUT_MS / 2);
    claim(world, true);
    world.run(10 * TIMEOUT_MS);
    const gaveWayAt = world.saidAt(1, "evicted n1");
    assert.ok(gaveWayAt < world.saidAt(2, "tokenLost n2") - TIMEOUT_MS / 10, `${gaveWayAt}`);
    assert.equal(world.said(1).filter((each) => each === "evicted n1").length, 1);
  });

  test("gets its way in time though every third packet is lost, but for one time in 300", () => {
    const late = Array.from({ length: 300 }, (_, index) => index + 1).filter((seed) => {
      const world = oneWay(seed);
      world.lossPercent = 33;
      world.run(0.7 * TIMEOUT_MS);
      claim(world, true);
      world.run(2 * TIMEOUT_MS);
      return world.saidAt(1, "evicted n1") > world.saidAt(2, "tokenLost n2");
    });
    assert.ok(late.length <= 1, `seeds ${late.join(", ")}`);
  });

  test("gets its way later too, within a round of tokens", () => {
    const world = oneWay();
    world.run(5 * TIMEOUT_MS);
    const claimedAt = world.now;
    claim(world, true);
    world.run(TIMEOUT_MS);
    assert.ok(world.saidAt(1, "evicted n1") - claimedAt <= 10);
  });

  test("is believed when it says goodbye", () => {
    const world = oneWay();
    world.run(3 * TIMEOUT_MS);
    world.post(2, { kind: "leave", as: "leaving", holds: [] });
    world.run(50);
    assert.deepEqual(world.said(1).slice(-2), ["goodbye n1", "peer silent"]);
  });

  test("still counts as there while an address of its dead agent may be left", () => {
    const world = oneWay();
    world.run(3 * TIMEOUT_MS);
    world.post(2, { kind: "leave", as: "unwell", holds: ["192.0.2.9"] });
    world.run(11_000);
    assert.ok(!world.said(1).includes("peer silent"));
    world.run(2000);
    assert.deepEqual(world.said(1).slice(-2), ["peerUnwell n1", "peer silent"]);
  });

  test("counts as there after its crash until the lease of its address has ended", () => {
    const world = oneWay();
    world.run(3 * TIMEOUT_MS);
    world.crash(2);
    const crashedAt = world.now;
    world.run(10 * TIMEOUT_MS);
    const silentAfterMs = world.saidAt(1, "peer silent") - crashedAt;
    const leaseMs = leaseEndMaxMs(TIMEOUT_MS);
    assert.ok(silentAfterMs > leaseMs - 100 && silentAfterMs <= leaseMs, `${silentAfterMs}`);
  });

  test("two nodes that claim meet without giving way when packets pass again", () => {
    const world = oneWay();
    world.cuts.add("2>1/0");
    world.run(2 * TIMEOUT_MS);
    claim(world, true);
    world.post(1, { kind: "factsAdvertised", facts: WELL, claims: true });
    world.run(5 * TIMEOUT_MS);
    world.cuts.clear();
    world.run(TIMEOUT_MS);
    assert.ok(world.isWhole());
    for (const id of [1, 2]) assert.ok(!world.said(id).includes(`evicted n${id}`));
  });
});
