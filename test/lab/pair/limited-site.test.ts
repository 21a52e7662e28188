import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, VIRTUAL_IP } from "../index.ts";
import { must, openPair, type Pair, refused, run } from "./pair.ts";

const HAPROXY = `frontend edge
  mode http
  timeout client 30s
  bind :80
  http-request return status 200 content-type text/plain string payroll
`;
const [FIRST, SECOND] = ["192.168.33.18", "192.168.33.19"];
const [OFFICE, STRANGER] = ["192.168.33.1", "192.168.33.99"];
const INIT = `lbctl init ${VIRTUAL_IP} --peer ${SECOND} --server haproxy --profile vm --yes`;
const JOIN_MAX_MS = 300_000;

/** Replaces the host's rules by one that admits only these senders to port 80. */
function admitOnly(host: Host, senders: string, match = ""): Promise<string> {
  const all = ["127.0.0.1", FIRST, SECOND, VIRTUAL_IP, senders].join();
  const rule = `${match} tcp dport 80 ip saddr != { ${all} } reject`;
  const chain = `chain input { type filter hook input priority 0; ${rule}; }`;
  return must(
    host,
    "nft -f -",
    `table inet site\ndelete table inet site\ntable inet site {\n${chain}\n}\n`,
  );
}

suite("pair: a site that only the office reaches", function () {
  this.timeout(600_000);
  let pair: Pair;
  let secret = "";
  const printSecret = async (line: string): Promise<string> =>
    `${/^lbc2:\S+$/m.exec(await must(pair.first, line))?.[0]}\n`;
  const gets = async (from: string, to: string): Promise<boolean> =>
    (await pair.lab.client.run("curl", ["-s", "--interface", from, to])).stdout === "payroll";

  suiteSetup(async () => {
    pair = await openPair({ clientAddresses: [`${OFFICE}/24`, `${STRANGER}/24`] });
    await must(pair.first, "cat >/etc/haproxy/haproxy.cfg", HAPROXY);
  });
  suiteTeardown(() => pair?.lab.close());

  test("init refuses an address that the rule does not cover", async () => {
    await admitOnly(pair.first, OFFICE, `ip daddr ${FIRST}`);
    await refused(pair.first, INIT, { status: 2, says: ["80/tcp", `but not at ${VIRTUAL_IP}`] });
    await must(pair.first, "test ! -e /etc/lb-cluster/cluster.yaml");
  });

  test("join changes nothing on a host without the rule, and shows it", async () => {
    await admitOnly(pair.first, `${OFFICE}, ${STRANGER}`);
    secret = await printSecret(INIT);
    const { status, stdout, stderr } = await run(pair.second, "lbctl join -", secret);
    assert.equal(status, 2);
    assert.match(stdout, /nftables, inet site input: tcp dport 80 ip saddr != .* reject/);
    assert.match(stderr, /ip1 limits who reaches port 80\/tcp.*--force/);
    await must(pair.second, "test ! -e /etc/lb-cluster/init.json");
    await must(pair.second, "lbctl join - --force --plan", secret);
  });

  test("a secret without the firewall, as release 0.9.0 prints it, is refused", async () => {
    const input = `${secret.split(":").slice(0, -2).join(":")}\n`;
    await refused(pair.second, "lbctl join -", { status: 1, says: ["limits port 80/tcp"], input });
  });

  test("a secret from before a stricter rule is refused", async () => {
    await admitOnly(pair.second, `${OFFICE}, ${STRANGER}`);
    await admitOnly(pair.first, OFFICE);
    await refused(pair.second, "lbctl join -", { status: 1, says: ["has changed"], input: secret });
    secret = await printSecret("lbctl init --yes");
    const says = [`also admit ${STRANGER}`];
    await refused(pair.second, "lbctl join -", { status: 2, says, input: secret });
    assert.equal(await gets(STRANGER, SECOND), false);
  });

  test("with the same rule the host joins, and only the office gets the site", async () => {
    await admitOnly(pair.second, OFFICE);
    assert.match(await must(pair.second, "lbctl join -", secret, JOIN_MAX_MS), /ip2 is ready/);
    for (const to of [FIRST, SECOND, VIRTUAL_IP]) {
      assert.deepEqual([await gets(OFFICE, to), await gets(STRANGER, to)], [true, false], to);
    }
  });

  test("the doctor reports a host that has lost its rule", async () => {
    const isReported = async (): Promise<boolean> => {
      const { stdout } = await run(pair.first, "lbctl doctor --output-format json");
      return JSON.parse(stdout).findings.some(
        ({ code }: { code: string }) => code === "firewalls-differ",
      );
    };
    assert.equal(await isReported(), false);
    await must(pair.second, "nft delete table inet site");
    assert.equal(await isReported(), true);
  });

  test("a backup is restored on an empty host only with the rule, or by force", async () => {
    const backup = await must(pair.first, "lbctl config backup");
    await must(pair.second, "lbctl cluster destroy --yes; cat >/run/backup", backup);
    const restore = "lbctl config restore /run/backup --files-only";
    await refused(pair.second, restore, { status: 2, says: ["limits who reaches port 80/tcp"] });
    await must(pair.second, "test ! -e /etc/lb-cluster/cluster.yaml");
    await must(pair.second, `${restore} --force`);
  });
});
