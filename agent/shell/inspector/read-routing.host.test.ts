/** The tables of real kernels, each in a network namespace of its own. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { suite, test } from "mocha";
import { findWay, type RouteTables } from "../../../base/index.ts";
import { findMissingWay } from "../../core/inspection/index.ts";
import { parseTables } from "./read-routing.ts";

const [VIP, CLIENT] = ["10.1.0.20", "203.0.113.9"];
const nic = (name: string, address: string): string =>
  `link add ${name} type veth peer ${name}p; link set ${name} up; link set ${name}p up; ` +
  `address add ${address} dev ${name}${address.includes(":") ? " nodad" : ""}`;
const twoNics = (last: number, names = ["eth0", "eth1"]): string =>
  `${nic(names[0] ?? "", `192.0.2.${last}/24`)}; ${nic(names[1] ?? "", `10.1.0.${last}/24`)}`;
const DEFAULT = "route add default via 192.0.2.1";
const TABLE = "route add 10.1.0.0/24 dev eth1 table 50; route add default via 10.1.0.1 table 50";
const RULE = `rule add from ${VIP} table 50`;

/** Runs commands of `ip`, separated by semicolons, and then a line of shell. */
function runOnHost(commands: string, line: string): string {
  const script = `set -e; ip link set lo up; ip -batch -; ${line}`;
  const input = `${commands.replaceAll("; ", "\n")}\n`;
  return execFileSync("unshare", ["-n", "sh", "-c", script], { input, encoding: "utf8" });
}

function tablesOf(commands: string, family = "-4"): RouteTables {
  const show = `printf 'rule show\\nroute show table all\\n' | ip ${family} -j -N -batch -`;
  return parseTables(runOnHost(commands, show), family === "-6") ?? assert.fail("no tables");
}

function compare(active: string, standby: string, address = VIP) {
  const family = address.includes(":") ? "-6" : "-4";
  const clients = family === "-4" ? [{ address, ip: CLIENT }] : [];
  const tables = {
    active: { ...tablesOf(active, family), clients },
    standby: tablesOf(standby, family),
  };
  return findMissingWay({ activeName: "ip1", ...tables }, address);
}

suite("the way back to clients", () => {
  const other = "route add default via 10.1.0.1 table 50";
  for (const rules of [
    "",
    RULE,
    "rule add from 10.1.0.0/24 to 203.0.113.0/25 table 50",
    `rule add not from ${VIP} table 50`,
    "rule add fwmark 1 table 50",
    "rule add not fwmark 1 table 50",
    "rule add iif eth1 table 50",
    "rule add iif lo table 50",
    `${RULE}; route add throw 203.0.113.0/24 table 50`,
    `${RULE}; route add blackhole 203.0.113.0/24 table 50`,
    `${RULE} priority 9; rule add table main suppress_prefixlength 0 priority 8`,
    `${RULE} priority 9; rule add goto 32766 priority 8`,
    `rule add from ${VIP} prohibit`,
    "route add 203.0.113.0/24 via 10.1.0.3 metric 9; " +
      "route add 203.0.113.0/24 via 10.1.0.4 metric 8",
  ]) {
    test(`is the kernel's, with: ${rules || "no rule"}`, () => {
      const host = `${twoNics(18)}; address add ${VIP}/32 dev eth1; ${DEFAULT}; ${other}; ${rules}`;
      const said = runOnHost(host, `ip route get ${CLIENT} from ${VIP} 2>&1 || true`);
      const { route } = findWay(tablesOf(host), VIP, CLIENT) ?? {};
      assert.equal(route?.gateways[0], / via (\S+)/.exec(said)?.[1]);
    });
  }

  const [active, standby] = [`${twoNics(18)}; ${DEFAULT}`, `${twoNics(19)}; ${DEFAULT}`];
  const renamed = `${twoNics(19, ["ens3", "ens4"])}; ${DEFAULT}`;
  for (const [name, first, second, named] of [
    [
      "a rule and its table",
      `${active}; ${TABLE}; ${RULE}`,
      renamed,
      /rule "from 10.1.0.20\/32 table 50"/,
    ],
    [
      "the table of a rule",
      `${active}; ${TABLE}; ${RULE}`,
      `${standby}; ${RULE}`,
      /route "default via 10.1.0.1 .*table 50"/,
    ],
    [
      "the default route",
      active,
      twoNics(19),
      /no route. ip1 has the route "default via 192.0.2.1/,
    ],
    [
      "a route to a client",
      `${active}; route add 203.0.113.0/24 via 10.1.0.1`,
      standby,
      /client 203.0.113.9 /,
    ],
    [
      "a route to another router",
      `${active}; route add 203.0.113.0/24 via 192.0.2.7`,
      standby,
      /via 192.0.2.7/,
    ],
  ] as const) {
    test(`a standby that lacks ${name} gets a warning, whose command ends it`, () => {
      const found = compare(first, second);
      assert.match(found?.problem ?? "", named);
      const fix = found?.remedy.replaceAll(" && ip ", "; ").replace(/^ip /, "");
      assert.equal(compare(first, `${second}; ${fix}`), null);
    });
  }

  test("so does one that lacks a rule of IPv6", () => {
    const host = (last: number) =>
      `${nic("eth0", `fd00::${last}/64`)}; ${nic("eth1", `fd01::${last}/64`)}; ` +
      "route add ::/0 via fd00::1";
    const rule = "route add ::/0 via fd01::1 table 50";
    const show =
      "ip -6 rule add from fd01::/64 table 50; " +
      "printf 'rule show\\nroute show table all\\n' | ip -6 -j -N -batch -";
    const tables = parseTables(runOnHost(`${host(18)}; ${rule}`, show), true) ?? assert.fail();
    const pair = {
      activeName: "ip1",
      active: { ...tables, clients: [] },
      standby: tablesOf(host(19), "-6"),
    };
    assert.match(
      findMissingWay(pair, "fd01::20")?.remedy ?? "",
      /ip -6 rule add from fd01::\/64 table 50/,
    );
  });

  const ownSubnet = (third: number) =>
    `${nic("eth0", `10.${third}.0.5/24`)}; ${nic("hb", `172.16.0.${third}/24`)}; ` +
    `route add default via 10.${third}.0.1`;
  for (const [name, first, second] of [
    ["other names of interfaces", active, renamed],
    ["different subnets, and a shared link", ownSubnet(1), ownSubnet(2)],
    ["a gateway for each host", active, `${twoNics(19)}; route add default via 192.0.2.2`],
    [
      "another number of the table",
      `${active}; ${TABLE}; ${RULE}`,
      `${standby}; ${TABLE}; ${RULE}`.replaceAll("50", "51"),
    ],
    [
      "a route that the cluster moves",
      `${active}; route add 203.0.113.0/24 via 10.1.0.1 proto 76`,
      standby,
    ],
    [
      "a route to a network without clients",
      `${active}; route add 198.51.100.0/24 via 10.1.0.1`,
      standby,
    ],
    ["a client in a container", `${active}; ${nic("docker0", "203.0.113.1/24")}`, standby],
    [
      "a client behind the standby",
      `${active}; route add 203.0.113.0/24 via 192.0.2.19`,
      `${standby}; ${nic("tun0", "203.0.113.1/24")}; route add 203.0.113.9 via 10.1.0.7`,
    ],
    [
      "a client of the standby's VPN",
      `${active}; route add 203.0.113.0/24 via 192.0.2.19`,
      `${standby}; ${nic("tun0", "203.0.113.1/24")}`,
    ],
    [
      "the hops of a route in another order",
      `${twoNics(18)}; route add default nexthop via 10.1.0.1 nexthop via 192.0.2.1`,
      `${twoNics(19)}; route add default nexthop via 192.0.2.1 nexthop via 10.1.0.1`,
    ],
    ["no default route on either host", twoNics(18), twoNics(19)],
    ["a rule that only the standby has", active, `${standby}; ${TABLE}; ${RULE}`],
  ] as const) {
    test(`is quiet with ${name}`, () => assert.equal(compare(first, second), null));
  }
});
