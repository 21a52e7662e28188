import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { parseCounts } from "./kernel-counts.ts";
import { ShutOutClients } from "./shut-out-clients.ts";

const ipOf = (last: number): string => `203.0.113.${last}`;
const setOf = (name: string, clients: readonly number[]): string => {
  const elements = clients.map((last) => `${ipOf(last)} counter packets 3 bytes 180`);
  return `set ${name}_ip_clients {\n elements = { ${elements.join(",\n ")} }\n}\n`;
};

suite("clients whose SYNs get no answer", () => {
  for (const [name, arrived, answered, recent, isBan] of [
    ["one, while another was served a moment ago", [1], [], [1, 2], true],
    ["one, while another connects", [1, 2], [2], [], true],
    ["the only client", [1], [], [1], false],
    ["most of a few", [1, 2], [], [1, 2, 3], false],
    ["the first five of many", [1, 2, 3, 4, 5], [], [6, 7, 8, 9, 10, 11], false],
  ] as const) {
    test(`${name}: ${isBan ? "a ban" : "a failure"}`, async () => {
      const listing =
        setOf("arrived", arrived) + setOf("answered", answered) + setOf("acknowledged", answered);
      const clients = new ShutOutClients(async () => recent.map(ipOf));
      assert.equal(await clients.areOthersServed(parseCounts(listing).sources), isBan);
      assert.equal(clients.areMany, arrived.length >= 5);
    });
  }
});
