import assert from "node:assert/strict";
import { networkInterfaces } from "node:os";
import { suite, test } from "mocha";
import { readHostFacts } from "./inspect-host.ts";

const NOTHING = { disks: [], addresses: [], nics: [] };

suite("facts of a host", () => {
  test("memory, load and processors", async () => {
    const facts = await readHostFacts(NOTHING, { nics: async () => [] });
    assert.ok(facts.memory.availableBytes <= facts.memory.totalBytes);
    assert.ok(facts.processorCount > 0);
    assert.ok(Number.isInteger(facts.loadHundredths) && facts.loadHundredths >= 0);
  });

  test("the interfaces that resources name, as the kernel has them", async () => {
    const known = [
      { name: "lb-b", isUp: false },
      { name: "lb-a", isUp: true },
      { name: "lb-other", isUp: true },
    ];
    const wanted = { ...NOTHING, nics: ["lb-b", "lb-a", "lb-gone"] };
    const { nics } = await readHostFacts(wanted, { nics: async () => known });
    assert.deepEqual(nics, [
      { name: "lb-a", isUp: true, speedMbps: 0 },
      { name: "lb-b", isUp: false, speedMbps: 0 },
    ]);
  });

  test("the interface whose network has an address, also before the address is there", async () => {
    const found = Object.entries(networkInterfaces()).flatMap(([name, all = []]) =>
      all.flatMap((one) => (one.internal || one.family !== "IPv4" ? [] : [{ name, ...one }])),
    );
    const table = { nics: async () => found.map(({ name }) => ({ name, isUp: true })) };
    const addresses = found.map(({ address }) => address);
    const { nics } = await readHostFacts({ ...NOTHING, addresses }, table);
    const names = new Set(found.map(({ name }) => name));
    assert.deepEqual(new Set(nics.map(({ name }) => name)), names);
    const none = await readHostFacts({ ...NOTHING, addresses: ["no address", "::1"] }, table);
    assert.deepEqual(none.nics, []);
  });

  test("while nobody tells the interfaces, the rest is told", async () => {
    const nics = () => Promise.reject(new Error("ip: ended"));
    const facts = await readHostFacts(NOTHING, { nics });
    assert.deepEqual([facts.nics, facts.processorCount > 0], [[], true]);
  });
});
