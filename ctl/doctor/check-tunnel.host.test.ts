import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { runCommand } from "../../linux/child-process.ts";
import { checkTunnel } from "./check-tunnel.ts";

const STRICT = "meta nfproto ipv6 fib saddr . mark . iif oif missing drop";

/** The real nft with one rule, in a network namespace of its own; `firewall-cmd` is a mock. */
async function countFindings(ip: string, rule: string, answers: Record<string, string> = {}) {
  const table = `table inet f { chain p { type filter hook prerouting priority 10; ${rule}; }; }`;
  const run = (_nft: string, words: readonly string[]) =>
    runCommand("unshare", ["--net", "sh", "-c", 'nft "$0" && nft "$@"', table, ...words]);
  const plan = { node: "ip1", addresses: [ip], nics: ["eth0"] };
  return (
    await checkTunnel(
      plan,
      { run, callMaxMs: 60_000 },
      async (words) => answers[words.join()] ?? null,
    )
  ).length;
}

suite("doctor: the tunnel of a planned move", () => {
  test("a strict reverse path filter counts for IPv6 alone, and a loose one never", async () => {
    assert.equal(await countFindings("2001:db8::1", STRICT), 1);
    assert.equal(await countFindings("192.0.2.1", STRICT), 0);
    assert.equal(await countFindings("2001:db8::1", STRICT.replace(" . iif", "")), 0);
  });

  test("it has to be in the zone of the interface", async () => {
    const zones = { "--get-zone-of-interface=eth0": "dmz", "--get-default-zone": "public" };
    const count = (more: object) => countFindings("192.0.2.1", "accept", { ...zones, ...more });
    assert.equal(await count({}), 1);
    assert.equal(await count({ "--get-default-zone": "dmz" }), 0);
    assert.equal(await count({ "--get-zone-of-interface=lb-+": "dmz" }), 0);
  });
});
