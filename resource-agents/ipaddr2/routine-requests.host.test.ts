import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { ResourceAgentContext } from "../contract.ts";
import { findOtherOwners } from "./other-owners.ts";

const PEER = "02:00:00:00:00:02";
const STRANGER = "02:00:00:00:00:99";
let links = 0;

/** A mock of a link, and of arping on it. It notes when each request is sent. */
class Link {
  readonly nic = `link${links++}`;
  readonly ips: readonly string[];
  readonly requests: { readonly ip: string; readonly atMs: number }[] = [];
  readonly noted = new Map<string, readonly string[]>();
  macsOf = (_ip: string): readonly string[] => [PEER];
  hasArping = true;

  constructor(count: number, prefix = "198.51.100.") {
    this.ips = Array.from({ length: count }, (_, at) => `${prefix}${at + 2}`);
  }

  /** One inspection; returns the addresses with a finding. */
  async inspect(isRoutine = true): Promise<readonly string[]> {
    const place = { nic: this.nic, prefixLength: 24, broadcast: null, label: null };
    const found = await Promise.all(
      this.ips.map((ip) =>
        findOtherOwners(this.#context(isRoutine), { ...place, ip }, { isHeld: false }),
      ),
    );
    return this.ips.filter((_, at) => found[at]?.length !== 0);
  }

  mostInOneSecond(): number {
    const within = (fromMs: number) =>
      this.requests.filter(({ atMs }) => atMs >= fromMs && atMs < fromMs + 1000).length;
    return Math.max(...this.requests.map(({ atMs }) => within(atMs)));
  }

  #context(isRoutine: boolean): ResourceAgentContext {
    let askedAtMs = performance.now();
    const ask = (ip: string) => {
      this.requests.push({ ip, atMs: askedAtMs });
      return this.macsOf(ip);
    };
    const unused = () => assert.fail("a check changes nothing");
    return {
      ...{ resource: "vip", parameters: {}, isProbe: false, checkLevel: 0, timeoutMs: 15_000 },
      ...{ isSupervised: true, runFolder: "/nonexistent", peerMacs: [PEER], isRoutine },
      signal: new AbortController().signal,
      addresses: {
        ...{ nics: unused, hold: unused, release: unused, announce: unused },
        list: async () => [
          { ip: "198.51.100.1", prefixLength: 24, nic: this.nic, remainingMs: null },
        ],
        whoHas: async (ip, _nic, _ms, isSingle) => {
          assert.equal(isSingle, isRoutine);
          return ask(ip)[0] ?? null;
        },
        noteOwners: ({ ip }, macs) => this.noted.set(ip, macs),
      },
      run: async (_program, args) => {
        if (!this.hasArping) return { kind: "notSpawned", reason: "ENOENT" };
        const lines = args
          .filter((word) => this.ips.includes(word))
          .flatMap((ip) => ask(ip).map((mac) => `Unicast reply from ${ip} [${mac}]  0.6ms\n`));
        return { kind: "exited", status: 0, stdout: lines.join(""), stderr: "" };
      },
      // Requests are noted at the time that they were given, which a busy machine cannot shift.
      wait: async (ms) => {
        assert.ok(isRoutine, "a check on request has waited");
        askedAtMs = performance.now() + ms;
        await new Promise((resolve) => setTimeout(resolve, ms));
      },
      log: () => {},
    };
  }
}

suite("routine checks for other owners", () => {
  for (const [count, prefix, hasArping] of [
    [1, "198.51.100.", true],
    [20, "198.51.100.", true],
    [200, "198.51.100.", true],
    [20, "198.51.100.", false],
    [20, "2001:db8::", true],
  ] as const) {
    const name = `${count} of ${prefix}${hasArping ? "" : ", without arping"}`;
    test(`${name}: two addresses in turn, and two requests a second`, async () => {
      const link = new Link(count, prefix);
      link.hasArping = hasArping;
      for (let pass = 0; pass < 3; pass++) assert.deepEqual(await link.inspect(), []);
      const asked = count === 1 ? link.ips.flatMap((ip) => [ip, ip, ip]) : link.ips.slice(0, 6);
      assert.deepEqual(link.requests.map(({ ip }) => ip).sort(), [...asked].sort());
      assert.ok(link.mostInOneSecond() <= 2, `${link.mostInOneSecond()} requests`);
    });
  }

  test("a check on request asks for all at once, and routine ones keep its findings", async () => {
    const link = new Link(20);
    link.macsOf = () => [PEER, STRANGER];
    assert.deepEqual(await link.inspect(false), link.ips);
    assert.equal(link.requests.length, 20);
    assert.deepEqual(await link.inspect(), link.ips);
  });

  test("a finding stays until its cause is gone, and hides no other address", async () => {
    const link = new Link(4);
    const [first = "", , , last = ""] = link.ips;
    let taken = [first, last];
    link.macsOf = (ip) => (taken.includes(ip) ? [PEER, STRANGER] : [PEER]);
    for (const expected of [[first], [first], taken, taken])
      assert.deepEqual(await link.inspect(), expected);
    assert.deepEqual(link.noted.get(last), [PEER, STRANGER]);
    taken = [];
    await link.inspect();
    assert.deepEqual(await link.inspect(), []);
  });

  test("a network that answers for every address is examined once", async () => {
    const link = new Link(1);
    link.macsOf = () => [STRANGER];
    for (let pass = 0; pass < 2; pass++) assert.deepEqual(await link.inspect(), link.ips);
    assert.equal(link.requests.filter(({ ip }) => !link.ips.includes(ip)).length, 3);
  });
});
