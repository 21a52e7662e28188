import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { describeStatus } from "../../agent/core/agent/index.ts";
import { healthyPair, NOW, watched } from "../../test/quick/words/pair-states.ts";
import { askAddresses } from "./ask-addresses.ts";

suite("join asks for the virtual IP", () => {
  const pair = describeStatus(watched({ kind: "page" }, { here: "ok" })(healthyPair()), NOW);
  const vip = pair.resources.find(({ address }) => address)?.address;
  const clients = {
    ...({ node: "ip1", level: "unknown", good: 0, bad: 0, condition: "fine" } as const),
    ...{ minutes: [], unrecorded: [], parts: [], backends: [] },
  } as const;
  for (const [name, answers, good, nic, isWarned] of [
    ["only the host answers", "host", 0, "eth0", true],
    ["both answer", "both", 0, "eth0", false],
    ["the port is closed between the hosts", "none", 0, "eth0", false],
    ["clients are served", "host", 9, "eth0", false],
    ["the hosts share no segment", "host", 0, null, false],
  ] as const) {
    test(`${name}: ${isWarned ? "a warning" : "none"}`, async () => {
      const status = { ...pair, localNode: "ip2", clients: { ...clients, good } };
      const found = await askAddresses(status, {
        findNic: async () => nic,
        isAnswered: async (ip) => answers === "both" || (answers === "host" && ip !== vip),
      });
      assert.deepEqual(
        found.map(({ code }) => code),
        isWarned ? ["address-never-answered"] : [],
      );
    });
  }
});
