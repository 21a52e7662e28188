// After a move the new host may have no clients because they have gone home, or because the router
// does not follow the address. Only the second is a reason to stay on a host that serves badly.
import assert from "node:assert/strict";
import { setup, suite, teardown, test } from "mocha";
import {
  backendsOf,
  formTenantPair,
  openTenants,
  TENANT_ADDRESSES,
  type TenantSite,
} from "../../lab/incurable/tenants.ts";
import { pause, VIRTUAL_IP } from "../../lab/index.ts";
import { must, openPair, type Pair, untilRuns, untilTrue } from "../../lab/pair/pair.ts";

const GAP_MS = { day: 100, night: 3_600_000 } as const;
/** Longer than the check of a move, and the backoff after it. */
const SETTLED_MS = 30_000;
const CUT_OFF_TENANT =
  "add table inet out; add chain inet out output { type filter hook output priority 0; }; " +
  `add rule inet out output ip daddr { ${backendsOf("t2").join(", ")} } tcp dport 8080 reject`;

suite("a move after which no client comes", function () {
  this.timeout(600_000);
  let pair: Pair;
  let site: TenantSite;

  setup(async () => {
    pair = await openPair({ clientAddresses: TENANT_ADDRESSES });
    site = await openTenants(pair.lab);
    await formTenantPair(pair, "nginx");
    await untilRuns(pair.first, "virtual_ip", "ip1");
    await site.sendEvery(GAP_MS.day);
    await nextRequests(150);
  });

  teardown(async () => {
    site?.close();
    await pair?.lab.close();
  });

  /** The percentage of successes among the next requests. */
  async function nextRequests(count: number): Promise<number> {
    const before = site.requests.length;
    await untilTrue(`${count} requests`, () => site.requests.length >= before + count);
    const next = site.requests.slice(before, before + count);
    return Math.round((100 * next.filter(({ ok }) => ok).length) / count);
  }

  /** The results of the checks of all moves so far. */
  function listResults(): readonly string[] {
    const logs = pair.lab.hosts.map((host) => host.readFile("/var/log/lb-cluster/agent.log"));
    return logs.join("\n").match(/(?<="moveChecked".*"result":")\w+/g) ?? [];
  }

  /** Makes the router send to ip1 whoever has the address. Returns the function that ends this. */
  async function pinRouter(): Promise<() => Promise<string>> {
    const neighbour = async (verb: string, ...words: readonly string[]): Promise<string> => {
      const result = await pair.lab.client.run("ip", ["neighbour", verb, VIRTUAL_IP, ...words]);
      assert.equal(result.status, 0, result.stderr);
      return result.stdout;
    };
    const entry = await neighbour("show");
    const place = /dev \S+ lladdr \S+/.exec(entry)?.[0].split(" ") ?? assert.fail(entry);
    await neighbour("replace", ...place, "nud", "permanent");
    return () => neighbour("del", ...place);
  }

  async function breakFirstHost(): Promise<void> {
    await must(pair.first, `nft '${CUT_OFF_TENANT}'`);
    await untilRuns(pair.second, "virtual_ip", "ip2");
  }

  test("the address stays if clients have reached the new host before they stopped", async () => {
    await breakFirstHost();
    await nextRequests(15);
    await site.sendEvery(GAP_MS.night);
    await pause(SETTLED_MS);
    await site.sendEvery(GAP_MS.day);
    assert.equal(await nextRequests(60), 100);
    assert.ok(!listResults().includes("worse"), listResults().join());
  });

  test("it returns for good if the router does not follow", async () => {
    await pinRouter();
    await breakFirstHost();
    await untilRuns(pair.second, "virtual_ip", "ip1");
    await pause(SETTLED_MS);
    assert.ok((await nextRequests(150)) >= 60, "the two other tenants are served");
    assert.deepEqual(listResults(), ["worse"]);
  });

  test("it moves again if the clients have stopped at the moment of the move", async () => {
    // The pinned router only makes that moment exact.
    const unpin = await pinRouter();
    await breakFirstHost();
    await site.sendEvery(GAP_MS.night);
    await unpin();
    await untilRuns(pair.second, "virtual_ip", "ip1");
    await pause(SETTLED_MS);
    await site.sendEvery(GAP_MS.day);
    await untilRuns(pair.second, "virtual_ip", "ip2");
    await nextRequests(30);
    assert.equal(await nextRequests(60), 100);
  });
});
