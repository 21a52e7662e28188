import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  type Authkeys,
  encodeKeyStep,
  KeyRotation,
  type KeyStep,
  parseKeyOffer,
  parseKeyStep,
} from "../../../agent/wire/index.ts";
import { rotateKey } from "./rotate-key.ts";

const OLD: Authkeys = { authkeyHex: "ab".repeat(32), otherAuthkeyHex: null };

suite("a key rotation", () => {
  for (let done = 0; done < 6; done++) {
    test(`that ends after ${done} restarts is finished by the next`, async () => {
      const a = { keys: OLD, rotation: new KeyRotation() };
      const b = { keys: OLD, rotation: new KeyRotation() };
      const nodeOf = (name: string) => (name === "a" ? a : b);
      let left = done;
      const ports = {
        say: () => {},
        offer: async (name: string) => nodeOf(name).rotation.offer(nodeOf(name).keys),
        change: async (name: string, step: KeyStep) => {
          if (left-- === 0) throw new Error("interrupted");
          const node = nodeOf(name);
          node.keys = node.rotation.step(node.keys, step);
          node.rotation = new KeyRotation();
          assert.ok(Object.values(a.keys).includes(b.keys.authkeyHex));
          assert.ok(Object.values(b.keys).includes(a.keys.authkeyHex));
        },
      };
      await assert.rejects(rotateKey(["a", "b"], ports), /interrupted/);
      await rotateKey(["b", "a"], ports);
      assert.deepEqual([a.keys, a.keys.otherAuthkeyHex], [b.keys, null]);
      assert.notEqual(a.keys.authkeyHex, OLD.authkeyHex);
    });
  }

  test("gives a key that does not follow from the old one and the public values", () => {
    const [a, b, listener] = [new KeyRotation(), new KeyRotation(), new KeyRotation()];
    const [ofA, ofB] = [a.offer(OLD).publicHex, b.offer(OLD).publicHex];
    listener.offer(OLD);
    const derive = (node: KeyRotation, publicHex: string) =>
      node.step(OLD, { kind: "add", publicHex }).otherAuthkeyHex;
    assert.equal(derive(a, ofB), derive(b, ofA));
    for (const heard of [ofA, ofB]) assert.notEqual(derive(listener, heard), derive(a, ofB));
  });

  test("keeps the released form of its requests", () => {
    for (const text of ["offer", "add 04ab", "use 1f2e3d4c", "drop 1f2e3d4c"]) {
      assert.equal(encodeKeyStep(parseKeyStep(text) ?? assert.fail(text)), text);
    }
    assert.deepEqual(["add", "use xyz", "keep 1f"].map(parseKeyStep), [null, null, null]);
  });

  test("changes nothing beside a node that offers no key", async () => {
    const ports = {
      say: () => {},
      offer: async () => parseKeyOffer([]),
      change: () => assert.fail(),
    };
    await assert.rejects(rotateKey(["a", "b"], ports), /has not offered a key/);
  });
});
