import assert from "node:assert/strict";
import { canonicalJson } from "../../../base/index.ts";
import type { PeerLoss, WitnessRecords } from "../model/index.ts";
import {
  acceptAnswer,
  hasForeignWriter,
  initialWitness,
  mayKeep,
  mayTakeOver,
  noteApart,
  noteSuspected,
  noteTogether,
  overrule,
  stepWitness,
  type Witness,
  type WitnessFacts,
  witnessTimes,
} from "./index.ts";

const TIMES = witnessTimes(1000);
const SERVES: WitnessFacts = {
  life: "11",
  ringSeq: 4,
  hasOwn: true,
  isPeerSuspected: false,
  isPeerSilent: false,
  wouldTakeOver: () => true,
};
const STANDS_BY: WitnessFacts = { ...SERVES, life: "22", hasOwn: false };
const WANTS = { ...STANDS_BY, ringSeq: 5, isPeerSilent: true };

type Name = "a" | "b";

/** Two nodes and a store that answers at once. */
class Pair {
  now = 0;
  writes = 0;
  readonly cut = new Set<Name>();
  readonly nodes = { a: this.#start("a", "b"), b: this.#start("b", "a") };
  readonly facts: Record<Name, WitnessFacts> = { a: SERVES, b: STANDS_BY };
  #records: Record<Name, WitnessRecords["own"]> = { a: null, b: null };

  /** Every 10 ms each node does what is due. */
  run(ms: number): void {
    for (const end = this.now + ms; this.now < end; this.now += 10) {
      this.#step("a", "b");
      this.#step("b", "a");
    }
  }

  change(name: Name, how: (witness: Witness, now: number) => Witness): void {
    this.nodes[name] = how(this.nodes[name], this.now);
  }

  /** Null: the nodes have not told each other yet whether the store answers them. */
  together(isPeerAnswered: true | null = true): void {
    this.change("a", (witness) => ({ ...noteTogether(witness), isPeerAnswered }));
    this.change("b", (witness) => ({ ...noteTogether(witness), isPeerAnswered }));
    this.run(3000);
  }

  part(loss: PeerLoss): void {
    const ring = { representative: 1, seq: 5 };
    this.change("a", (witness, now) => noteApart(witness, { ring, loss }, now));
    this.change("b", (witness, now) => noteApart(witness, { ring, loss }, now));
  }

  forget(): void {
    this.#records = { a: null, b: null };
  }

  /** An unblocked copy of host b wins. */
  writeAsCopy(): void {
    const record = { by: "b", life: "33", count: this.now, ring: 9 };
    this.#records = { a: { ...record, right: "none" }, b: { ...record, right: "sole" } };
  }

  /** Returns the function that puts the copy back. */
  backUp(): () => void {
    const copy = { ...this.#records };
    return () => {
      this.#records = copy;
    };
  }

  rights(): readonly (string | undefined)[] {
    return [this.#records.a?.right, this.#records.b?.right];
  }

  keeps(name: Name): boolean {
    return mayKeep(this.nodes[name], this.now);
  }

  takes(name: Name): boolean {
    return mayTakeOver(this.nodes[name], this.now);
  }

  #start(node: Name, peer: Name): Witness {
    return initialWitness({ node, peer, keepsRecords: true }, TIMES, 0);
  }

  #step(own: Name, peer: Name): void {
    const { state, order } = stepWitness(this.nodes[own], this.facts[own], this.now);
    this.nodes[own] = state;
    if (order === null) return;
    const { askId, query } = order;
    const { expected, write } = query;
    const found = { own: this.#records[own], peer: this.#records[peer] };
    const wasWritten = fits(expected, found);
    if (this.cut.has(own)) {
      const answer = { kind: "failed", problem: "cut" } as const;
      this.nodes[own] = acceptAnswer(state, { askId, answer }, this.now);
      return;
    }
    if (wasWritten) {
      this.writes += Object.keys(write).length;
      this.#records[own] = write.own ?? found.own;
      this.#records[peer] = write.peer ?? found.peer;
    }
    const records = { own: this.#records[own], peer: this.#records[peer] };
    const answer = { kind: "answered", wasWritten, records } as const;
    this.nodes[own] = acceptAnswer(state, { askId, answer }, this.now);
  }
}

function fits(expected: Partial<WitnessRecords>, found: WitnessRecords): boolean {
  return (["own", "peer"] as const).every((side) => {
    const wanted = expected[side];
    return wanted === undefined || canonicalJson(wanted) === canonicalJson(found[side]);
  });
}

function whole(): Pair {
  const pair = new Pair();
  pair.together();
  return pair;
}

suite("witness: who may serve when the nodes do not hear each other", () => {
  test("while they see each other its loss changes nothing", () => {
    const pair = whole();
    assert.deepEqual(pair.rights(), ["lease", "none"]);
    pair.cut.add("a").add("b");
    pair.run(60_000);
    assert.deepEqual([pair.keeps("a"), pair.keeps("b")], [true, true]);
  });

  test("a winner whose lease has run out is passed by a peer that counts rings from 1", () => {
    const pair = whole();
    pair.facts.a = { ...SERVES, ringSeq: 5, isPeerSilent: true };
    pair.part("silent");
    pair.run(10_000);
    assert.deepEqual([pair.takes("a"), pair.rights()], [true, ["lease", "none"]]);
    pair.cut.add("a");
    pair.facts.b = { ...WANTS, life: "33", ringSeq: 1, hasOwn: true };
    pair.run(10_000);
    pair.cut.clear();
    pair.run(1000);
    assert.deepEqual([pair.keeps("a"), pair.takes("b")], [false, true]);
  });

  test("an idle pair writes nothing, and puts lost records back", () => {
    const pair = whole();
    pair.writes = 0;
    pair.run(60_000);
    assert.equal(pair.writes, 0);
    pair.forget();
    pair.run(TIMES.calmMs + 50);
    assert.deepEqual([pair.rights(), pair.writes], [["lease", "none"], 2]);
  });

  test("until the peer has said that the store answers it, the record keeps changing", () => {
    const pair = new Pair();
    pair.together(null);
    pair.run(60_000);
    assert.ok(pair.now - pair.nodes.b.peerSeenAt <= TIMES.calmMs);
  });

  test("an owner that suspects its peer has a lease by the time of the loss", () => {
    const pair = whole();
    pair.run(60_100);
    pair.facts.a = { ...SERVES, isPeerSuspected: true };
    pair.change("a", noteSuspected);
    pair.run(500);
    pair.cut.add("a");
    pair.part("silent");
    pair.run(TIMES.holdMs - 510);
    assert.equal(pair.keeps("a"), true);
  });

  test("a node that goes on alone writes nothing, and has no gap when its peer is back", () => {
    const pair = whole();
    pair.part("silent");
    pair.cut.add("a");
    pair.facts.b = { ...WANTS, hasOwn: true };
    pair.run(10_000);
    pair.writes = 0;
    pair.run(60_000);
    assert.equal(pair.writes, 0);
    pair.cut.delete("a");
    pair.change("b", (witness) => ({ ...witness, askedAt: null }));
    while (pair.rights()[1] === "sole") {
      // What it would have if the answer to its next query came late.
      const { state } = stepWitness(pair.nodes.b, pair.facts.b, pair.now);
      assert.equal(mayKeep(state, pair.now + TIMES.requestMs), true, `at ${pair.now}`);
      pair.run(10);
    }
  });

  test("a copy from the idle time, put back, does not hide that the peer has won", () => {
    const pair = whole();
    const putBack = pair.backUp();
    pair.run(60_000);
    pair.cut.add("b");
    pair.part("silent");
    pair.facts.a = { ...SERVES, ringSeq: 5, isPeerSilent: true };
    pair.facts.b = WANTS;
    pair.run(10_000);
    assert.deepEqual(pair.rights(), ["sole", "none"]);
    putBack();
    pair.cut.add("a").delete("b");
    pair.run(TIMES.holdMs);
    pair.cut.delete("a");
    pair.run(60_000);
    assert.deepEqual([pair.keeps("a"), pair.takes("b")], [true, false]);
  });

  test("an owner whose clock stood while it was passed, and the data lost, is passed again", () => {
    const pair = whole();
    pair.part("silent");
    pair.run(100);
    const paused = pair.nodes.a;
    pair.cut.add("a");
    pair.facts.b = { ...WANTS, hasOwn: true };
    pair.run(10_000);
    pair.forget();
    pair.cut.delete("a");
    pair.change("a", (_, now) => ({ ...paused, heldUntilAt: now + TIMES.holdMs }));
    pair.run(5000);
    assert.deepEqual([pair.keeps("a"), pair.keeps("b")], [false, true]);
  });

  test("a former winner whose lease is over does not pass its successor after such a loss", () => {
    const pair = whole();
    pair.part("silent");
    pair.facts.a = { ...WANTS, life: "11", wouldTakeOver: () => false };
    pair.facts.b = { ...WANTS, hasOwn: true };
    pair.run(10_000);
    assert.deepEqual(pair.rights(), ["none", "lease"]);
    pair.cut.add("b");
    pair.facts.a = { ...WANTS, life: "11", hasOwn: true };
    pair.run(10_000);
    pair.forget();
    pair.run(5000);
    pair.cut.delete("b");
    pair.run(5000);
    assert.deepEqual([pair.keeps("a"), pair.keeps("b")], [true, false]);
  });

  test("after a cut the node that serves goes on, and the other one takes nothing", () => {
    const pair = whole();
    pair.part("silent");
    pair.facts.b = WANTS;
    for (let step = 0; step < 600; step++) {
      pair.run(100);
      assert.deepEqual([pair.keeps("a"), pair.takes("b")], [true, false], `at ${pair.now}`);
    }
  });

  test("an owner that reaches neither has let go for the life of an address before that", () => {
    const pair = whole();
    pair.part("silent");
    pair.cut.add("a");
    pair.facts.b = WANTS;
    const partedAt = pair.now;
    while (pair.keeps("a")) pair.run(10);
    const letGoAt = pair.now;
    while (!pair.takes("b")) pair.run(10);
    assert.ok(letGoAt - partedAt <= TIMES.holdMs, `${letGoAt - partedAt}`);
    assert.ok(pair.now - letGoAt >= 2250, `${pair.now - letGoAt}`);
    assert.ok(pair.now - partedAt <= TIMES.leaseMs + TIMES.apartMs, `${pair.now - partedAt}`);
  });

  test("who has won goes on without it once the other one shows no life there", () => {
    const pair = whole();
    pair.part("silent");
    pair.cut.add("a");
    pair.facts.b = WANTS;
    pair.run(10_000);
    assert.deepEqual(pair.rights(), ["none", "sole"]);
    pair.cut.add("b");
    pair.run(60_000);
    assert.deepEqual([pair.keeps("b"), pair.takes("b")], [true, true]);
    pair.cut.delete("a");
    pair.facts.a = { ...WANTS, life: "11" };
    pair.run(60_000);
    assert.deepEqual([pair.keeps("a"), pair.takes("a")], [false, false]);
  });

  test("a winner whose peer is back at the store renews a lease, so that the peer may win", () => {
    const pair = whole();
    pair.part("silent");
    pair.cut.add("a");
    pair.facts.b = { ...WANTS, hasOwn: true };
    pair.run(10_000);
    pair.cut.delete("a");
    pair.facts.a = { ...WANTS, life: "11" };
    pair.run(5000);
    assert.deepEqual(pair.rights(), ["none", "lease"]);
    assert.deepEqual([pair.takes("a"), pair.takes("b")], [false, true]);
    pair.cut.add("b");
    pair.run(10_000);
    assert.deepEqual([pair.takes("a"), pair.keeps("b")], [true, false]);
  });

  test("of two that both start alone one wins", () => {
    const pair = new Pair();
    pair.facts.a = { ...WANTS, life: "11" };
    pair.facts.b = WANTS;
    pair.run(20_000);
    const taken = [pair.takes("a"), pair.takes("b")];
    assert.deepEqual([...taken].sort(), [false, true]);
  });

  test("a goodbye frees at once, without the witness too", () => {
    const pair = whole();
    pair.cut.add("b");
    pair.run(10_000);
    pair.part("leftCleanly");
    pair.run(60_000);
    assert.equal(pair.keeps("b"), true);
  });

  for (const wasHeard of [true, false]) {
    test(`a goodbye that the store ${wasHeard ? "knew" : "missed"} ends when the peer wins`, () => {
      const pair = whole();
      pair.cut.add("b");
      if (!wasHeard) pair.cut.add("a");
      pair.part("leftCleanly");
      pair.facts.a = { ...SERVES, ringSeq: 5, isPeerSilent: true };
      pair.run(5000);
      pair.cut.delete("b");
      pair.change("b", ({ node, peer }, now) =>
        initialWitness({ node, peer, keepsRecords: true }, TIMES, now),
      );
      pair.facts.b = { ...WANTS, life: "23", ringSeq: 6 };
      pair.run(5000);
      pair.cut.add("a");
      while (!pair.takes("b")) pair.run(10);
      pair.facts.b = { ...pair.facts.b, hasOwn: true };
      pair.cut.delete("a");
      pair.run(20_000);
      assert.deepEqual([pair.keeps("a"), pair.keeps("b")], [false, true]);
    });
  }

  test("a node that needs no lease after a goodbye writes none that could run out", () => {
    const pair = whole();
    pair.cut.add("b");
    pair.part("leftCleanly");
    pair.facts.a = { ...SERVES, ringSeq: 5 };
    pair.run(5000);
    pair.cut.add("a").delete("b");
    pair.change("b", ({ node, peer }, now) =>
      initialWitness({ node, peer, keepsRecords: true, leftRing: 4 }, TIMES, now),
    );
    pair.facts.b = { ...WANTS, life: "23", ringSeq: 6 };
    pair.run(60_000);
    assert.deepEqual([pair.keeps("a"), pair.takes("b")], [true, false]);
  });

  test("with the peer and the witness gone nothing is kept, until a person says so", () => {
    const pair = whole();
    pair.cut.add("a").add("b");
    pair.run(5000);
    pair.part("silent");
    assert.equal(pair.keeps("a"), true);
    pair.run(TIMES.keepsLostMs);
    assert.deepEqual([pair.keeps("a"), pair.takes("a")], [false, false]);
    pair.change("a", overrule);
    assert.deepEqual([pair.keeps("a"), pair.takes("a")], [true, true]);
  });

  test("by a gateway a node takes over while it reaches it, and lets go when it does not", () => {
    const names = { node: "b", peer: "a", keepsRecords: false };
    const loss = { ring: { representative: 1, seq: 5 }, loss: "silent" } as const;
    let witness = noteApart(noteTogether(initialWitness(names, TIMES, 0)), loss, 0);
    const peer = { by: "a", life: "", count: 0, ring: 0, right: "lease" } as const;
    const run = (fromMs: number, toMs: number, isReached: boolean): void => {
      for (let now = fromMs; now < toMs; now += 10) {
        const facts = { ...WANTS, hasOwn: mayTakeOver(witness, now) };
        const { state, order } = stepWitness(witness, facts, now);
        witness = state;
        if (order === null) continue;
        const { askId, query } = order;
        const records = { own: query.write.own ?? null, peer };
        const answer = isReached
          ? ({ kind: "answered", wasWritten: true, records } as const)
          : ({ kind: "failed", problem: "" } as const);
        witness = acceptAnswer(witness, { askId, answer }, now);
      }
    };
    run(0, TIMES.passesLostMs, true);
    assert.equal(mayTakeOver(witness, TIMES.passesLostMs), false);
    run(TIMES.passesLostMs, 60_000, true);
    assert.equal(mayTakeOver(witness, 60_000), true);
    run(60_000, 62_000, false);
    assert.deepEqual([mayKeep(witness, 62_000), mayTakeOver(witness, 62_000)], [false, false]);
  });

  test("a store that has lost its data lets the owner go on and nobody take over", () => {
    const pair = whole();
    pair.part("silent");
    pair.facts.b = WANTS;
    pair.run(5000);
    pair.forget();
    pair.run(60_000);
    assert.deepEqual([pair.keeps("a"), pair.takes("b")], [true, false]);
    pair.cut.add("a");
    pair.forget();
    pair.run(60_000);
    assert.deepEqual([pair.keeps("a"), pair.takes("b")], [false, false]);
  });
});

test("a former winner notices the victory of a peer that has lost its ring number", () => {
  const pair = new Pair();
  pair.together();
  pair.part("silent");
  pair.change("a", (witness) => {
    const { separation } = witness;
    return { ...witness, separation: separation && { ...separation, afterRing: 40, won: "lease" } };
  });
  pair.cut.add("a");
  pair.facts.b = WANTS;
  pair.run(10_000);
  assert.ok(pair.takes("b"));
  pair.cut.clear();
  pair.run(2000);
  assert.deepEqual([pair.nodes.a.separation?.isPassed, pair.keeps("a")], [true, false]);
});

suite("witness: an owner that has let go", () => {
  /** Host a loses the store for so long, beside a peer that takes nothing over. */
  function keepsAfterGap(pair: Pair, gapMs: number): boolean {
    pair.cut.add("a");
    pair.run(2000);
    pair.facts.a = { ...SERVES, hasOwn: false, wouldResume: true };
    pair.run(gapMs - 2000);
    assert.equal(pair.keeps("a"), false);
    pair.cut.delete("a");
    for (let ms = 0; ms < 400 && !pair.keeps("a"); ms += 10) pair.run(10);
    pair.facts.a = { ...SERVES, hasOwn: pair.keeps("a") };
    pair.run(1000);
    return pair.keeps("a");
  }

  function apart(): Pair {
    const pair = whole();
    pair.part("silent");
    pair.run(1000);
    return pair;
  }

  test("resumes within 30 s of the end of its lease, and no later", () => {
    assert.deepEqual(
      [keepsAfterGap(apart(), 29_000), keepsAfterGap(apart(), 33_000)],
      [true, false],
    );
  });

  test("resumes a second time only if the peer has not written meanwhile", () => {
    const [alone, rivalled] = [apart(), apart()];
    alone.cut.add("b");
    const twice = (pair: Pair) => [keepsAfterGap(pair, 3000), keepsAfterGap(pair, 3000)];
    assert.deepEqual([...twice(alone), ...twice(rivalled)], [true, true, true, false]);
  });
});

test("the store keeps sole until the guard has recorded its end", () => {
  const pair = whole();
  pair.cut.add("b");
  pair.part("silent");
  pair.facts.a = { ...SERVES, ringSeq: 5, isPeerSilent: true };
  pair.run(10_000);
  pair.change("a", (witness) => ({ ...witness, isInheritable: true }));
  pair.cut.clear();
  pair.run(3000);
  assert.deepEqual([pair.nodes.a.separation?.won, pair.rights()[0]], ["lease", "sole"]);
  pair.change("a", (witness) => ({ ...witness, isInheritable: false }));
  pair.run(10);
  assert.equal(pair.rights()[0], "lease");
});

suite("witness: a copy of a host", () => {
  test("is reported while it writes, and its victory is undone", () => {
    const pair = whole();
    pair.facts.a = { ...SERVES, peerLife: STANDS_BY.life };
    pair.facts.b = { ...STANDS_BY, peerLife: SERVES.life };
    const reportsAfterWrite = () => {
      pair.writeAsCopy();
      pair.run(3000);
      return [hasForeignWriter(pair.nodes.a), hasForeignWriter(pair.nodes.b)];
    };
    assert.deepEqual([...reportsAfterWrite(), ...reportsAfterWrite()], [false, false, true, true]);
    assert.deepEqual(pair.rights(), ["lease", "none"]);
    pair.run(60_000);
    assert.deepEqual(
      [hasForeignWriter(pair.nodes.a), hasForeignWriter(pair.nodes.b)],
      [false, false],
    );
  });

  test("its victory stays while the peer has not written since", () => {
    const pair = whole();
    pair.facts.a = { ...SERVES, peerLife: STANDS_BY.life };
    pair.cut.add("b");
    pair.writeAsCopy();
    pair.run(10_000);
    assert.deepEqual(pair.rights(), ["none", "sole"]);
  });

  test("writes nothing while it lacks the address of its node", () => {
    const pair = new Pair();
    pair.facts.b = { ...WANTS, mayBeCopy: true };
    pair.run(60_000);
    assert.equal(pair.rights()[1], undefined);
  });
});
