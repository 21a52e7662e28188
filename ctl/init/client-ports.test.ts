// firewall-cmd and iptables-save are mocks here. test/long/firewalls reads the real ones.
import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { suite, test } from "mocha";
import { checkOpenedPorts, compareAccess } from "../doctor/check-exposure.ts";
import { type RunTool, readHostFirewall } from "../firewall/host-firewall.ts";
import { describeAccess, digestAccess, listPlaces } from "../firewall/site-access.ts";
import {
  type ClientPlan,
  checkNewAddresses,
  choosePorts,
  type Entrance,
  listHostPorts,
  listOpened,
  planFirstHost,
  planLikeModel,
} from "./client-ports.ts";

const NEEDS = ["80/tcp"];
const ANSWERS: Readonly<Record<string, string>> = {
  "--info-service=http": "http\n  ports: 80/tcp",
  "--get-default-zone": "public",
};

interface Firewall {
  /** The zones of firewalld; absent: it does not run. */
  readonly zones?: string;
  readonly permanent?: string;
  readonly policies?: string;
  readonly direct?: string;
  readonly iptables?: string;
  readonly ip6tables?: string;
  readonly hasIpv6?: boolean;
  readonly hasEth1?: boolean;
}

const listed = (name: string, ...lines: string[]) => `${[name, ...lines].join("\n  ")}\n\n`;
const inPublic = (...lines: string[]) => listed("public", "target: default", ...lines);
const rule = (text: string) => `rich rules: \n\trule family="ipv4" source address=${text}`;
const HTTP = "services: http";
const FOR_OFFICE = rule('"10.1.0.0/16" service name="http" accept');
const BAN = rule(
  '"203.0.113.9" port port="http" protocol="tcp" reject type="icmp-port-unreachable"',
);
const TRUSTED = listed("trusted", "target: ACCEPT", "sources: 10.1.0.0/16");
const only = (source: string) => `*filter\n:INPUT DROP [0:0]\n-A INPUT -s ${source} -j ACCEPT`;

const FRESH = { zones: inPublic() };
const OPEN = { zones: inPublic(HTTP) };
const OFFICE = { zones: inPublic(FOR_OFFICE) };
const NOW = "firewall-cmd --zone=public --add-service=http";
const LATER = "firewall-cmd --permanent --zone=public --add-service=http";

async function enter(host: Firewall): Promise<Entrance> {
  const { zones = null, permanent = zones, policies = "", direct = "" } = host;
  const run: RunTool = async (program, words) => {
    if (program === "iptables-nft-save") return host.iptables ?? "";
    if (program === "ip6tables-nft-save") return host.ip6tables ?? "";
    if (program !== "firewall-cmd") return "";
    const last = words.at(-1) ?? "";
    if (last === "--list-all-zones") return words.includes("--permanent") ? permanent : zones;
    return { ...ANSWERS, "--list-all-policies": policies, "--get-all-rules": direct }[last] ?? null;
  };
  const nic = (...ips: string[]) =>
    ips.map((address) => ({
      ...{ address, netmask: "", mac: "", internal: false, cidr: null },
      family: "IPv4" as const,
    }));
  const places = listPlaces([{ ip: "192.0.2.20", nic: "eth0" }], ["192.0.2.18", "192.0.2.19"], {
    eth0: nic("192.0.2.18", ...(host.hasIpv6 ? ["fd33::18"] : [])),
    eth1: host.hasEth1 ? nic("198.51.100.18") : [],
  });
  return { firewall: await readHostFirewall(run, undefined, ["eth0", "eth1"]), places };
}

async function accessOf(host: Firewall) {
  const { firewall, places } = await enter(host);
  return describeAccess(firewall, NEEDS, places);
}

const commandsOf = ({ steps }: ClientPlan) =>
  steps.flatMap(({ run }) => run.map(({ words }) => words.join(" ")));
const printedBy = ({ notes }: ClientPlan) => notes.map(({ command }) => command).join("\n");

suite("a new virtual address", () => {
  const dropAt = (ip: string, port: number) => `-A INPUT -d ${ip} -p tcp --dport ${port} -j DROP`;
  const check = async (...rules: readonly string[]) => {
    const entrance = await enter({
      iptables: ["*filter", ":INPUT ACCEPT [0:0]", ...rules].join("\n"),
    });
    return checkNewAddresses(entrance, ["80/tcp", "9100/tcp"], ["192.0.2.20"]).obstacles.join();
  };

  test("must not bypass the rule of any port, until that is extended", async () => {
    assert.match(await check(dropAt("192.0.2.18", 9100)), /port 9100\/tcp at 192.0.2.18, but not/);
    assert.equal(await check(dropAt("192.0.2.18", 9100), dropAt("192.0.2.20", 9100)), "");
  });

  test("concerns the programs that listen on all addresses", async () => {
    const [any, local] = [createSocket("udp4").bind(0), createSocket("udp4").bind(0, "127.0.0.1")];
    await Promise.all([once(any, "listening"), once(local, "listening")]);
    const found = [any, local].map((one) => listHostPorts().includes(`${one.address().port}/udp`));
    for (const one of [any, local]) one.close();
    assert.deepEqual(found, [true, false]);
  });
});

suite("init: ports for clients", () => {
  const libvirt = listed(
    "libvirt",
    "interfaces: virbr0",
    'rich rules: \n\trule priority="32767" reject',
  );
  const rows: readonly (readonly [string, boolean, Firewall])[] = [
    ["a fresh firewalld", true, FRESH],
    ["a ban", true, { zones: inPublic(BAN), permanent: inPublic() }],
    [
      "libvirt and Docker",
      true,
      { zones: inPublic() + libvirt, policies: listed("docker-forwarding", "target: ACCEPT") },
    ],
    ["a direct rule of fail2ban", true, { ...FRESH, direct: "ipv4 filter INPUT 0 -j f2b-sshd" }],
    ["a rich rule", false, OFFICE],
    ["a rich rule that is not saved", false, { ...OFFICE, permanent: inPublic() }],
    ["a rich rule that is not loaded", false, { ...FRESH, permanent: inPublic(FOR_OFFICE) }],
    ["a denial that is saved", false, { zones: inPublic(BAN) }],
    ["a source", false, { zones: inPublic() + TRUSTED }],
    ["a policy", false, { ...FRESH, policies: listed("mine", "target: CONTINUE") }],
    ["a direct rule", false, { ...FRESH, direct: "ipv4 filter INPUT 0 -s 10.0.0.1 -j ACCEPT" }],
    [
      "the port open on another interface",
      false,
      { zones: inPublic() + listed("internal", "interfaces: eth1", HTTP) },
    ],
  ];
  for (const [name, opens, host] of rows) {
    test(`${name}: the command is ${opens ? "run" : "printed"}`, async () => {
      const plan = planFirstHost(await enter(host), NEEDS, [NEEDS]);
      assert.deepEqual(commandsOf(plan), opens ? [NOW, LATER] : []);
      assert.equal(printedBy(plan).includes(`${NOW} && ${LATER}`), !opens);
    });
  }

  test("a run that adds no server opens nothing", async () => {
    const plan = planFirstHost(await enter(FRESH), NEEDS, []);
    assert.deepEqual([commandsOf(plan), printedBy(plan)], [[], `${NOW} && ${LATER}`]);
  });

  test("a port that somebody has left closed stays closed", () => {
    const all = ["80/tcp", "443/tcp", "8404/tcp", "443/udp"];
    assert.deepEqual(choosePorts(all, ["443/tcp"]), ["443/tcp"]);
    assert.deepEqual(choosePorts(all, []), ["80/tcp", "443/tcp"]);
    assert.deepEqual(choosePorts(["8080/tcp", "514/udp"], []), ["8080/tcp"]);
  });
});

suite("join: never more than the first host has", () => {
  const eth1 = listed("external", "target: default", "interfaces: eth1");
  const apart = { zones: inPublic(HTTP) + eth1, hasEth1: true };
  const bothFamilies = { iptables: only("10.1.0.0/16"), ip6tables: only("fd01::/64") };
  const byMac = {
    iptables: "*filter\n:INPUT DROP [0:0]\n-A INPUT -m mac --mac-source 2:0:0:0:0:1 -j ACCEPT",
  };
  const unsaved = { ...OFFICE, permanent: inPublic() };
  const rows: readonly (readonly [string, Firewall, Firewall, "stops" | "warns" | string[]])[] = [
    ["open, and fresh", OPEN, FRESH, [NOW, LATER]],
    ["a closed interface on both", apart, { ...apart, zones: inPublic() + eth1 }, [NOW, LATER]],
    ["a closed interface, and one zone for all", apart, { ...FRESH, hasEth1: true }, "warns"],
    ["a closed interface, and no firewall", apart, { hasEth1: true }, "stops"],
    ["no firewall, and fresh", {}, FRESH, [NOW, LATER]],
    ["open, and no firewall", OPEN, {}, []],
    [
      "open beside a trusted network",
      { zones: inPublic(HTTP) + TRUSTED },
      { zones: inPublic() + TRUSTED },
      [NOW, LATER],
    ],
    [
      "open with a ban",
      { zones: inPublic(HTTP, BAN), permanent: inPublic(HTTP) },
      FRESH,
      [NOW, LATER],
    ],
    ["open until a reload", { ...OPEN, permanent: inPublic() }, FRESH, [NOW]],
    ["open, and a limit on the second host", OPEN, OFFICE, "warns"],
    ["the same limit", OFFICE, OFFICE, []],
    ["the same limit by another tool", OFFICE, bothFamilies, []],
    ["a limit that only the second host has saved", unsaved, OFFICE, []],
    ["the same rule that cannot be judged", byMac, byMac, []],
    [
      "no rules for IPv6, and no such address",
      bothFamilies,
      { iptables: bothFamilies.iptables },
      [],
    ],
    ["a limit, and fresh", OFFICE, FRESH, "warns"],
    ["a denial, and fresh", { zones: inPublic(HTTP, BAN) }, FRESH, "warns"],
    ["a limit, and no firewall", OFFICE, {}, "stops"],
    ["a limit, and open", OFFICE, OPEN, "stops"],
    ["a limit, and open after a reload", OFFICE, { ...OFFICE, permanent: inPublic(HTTP) }, "stops"],
    [
      "a limit after a reload, and open",
      { ...OPEN, permanent: inPublic(FOR_OFFICE) },
      OPEN,
      "stops",
    ],
    ["a limit, and a wider one", OFFICE, { iptables: only("10.0.0.0/8") }, "stops"],
    ["closed, and no firewall", FRESH, {}, "stops"],
    ["a rule that cannot be judged, and none", byMac, {}, "stops"],
    [
      "no rules for IPv6",
      bothFamilies,
      { iptables: bothFamilies.iptables, hasIpv6: true },
      "stops",
    ],
  ];
  for (const [name, first, second, expected] of rows) {
    test(`${name}: it ${typeof expected === "string" ? expected : "goes on"}`, async () => {
      const model = { name: "ip1", access: await accessOf(first), mayOpen: true };
      const plan = planLikeModel(await enter(second), NEEDS, model);
      assert.deepEqual(commandsOf(plan), typeof expected === "string" ? [] : expected);
      assert.equal(plan.obstacles.length > 0, expected === "stops");
      assert.equal(plan.warning !== undefined, expected === "warns");
    });
  }

  test("the first host's rule is shown as a command", async () => {
    const model = { name: "ip1", access: await accessOf(OFFICE), mayOpen: true };
    const printed = printedBy(planLikeModel(await enter(FRESH), NEEDS, model));
    assert.match(
      printed,
      /^firewall-cmd --permanent --zone=public --add-rich-rule='rule .*10\.1\.0\.0/m,
    );
    assert.doesNotMatch(printed, /--add-service/);
  });

  test("a secret of release 0.9.0, or a repeated join, opens nothing", async () => {
    for (const access of [undefined, await accessOf(OPEN)]) {
      const plan = planLikeModel(await enter(FRESH), NEEDS, {
        name: "ip1",
        access,
        mayOpen: !access,
      });
      assert.deepEqual([commandsOf(plan), plan.obstacles], [[], []]);
      assert.ok(printedBy(plan).includes(`${NOW} && ${LATER}`));
    }
  });

  test("a long blocklist stays short in the secret, and one more address changes it", async () => {
    const block = (count: number) => {
      const lines = Array.from(
        { length: count },
        (_, at) => `-A INPUT -s 11.${at >> 8}.${at & 255}.1 -j DROP`,
      );
      return accessOf({ iptables: `*filter\n${lines.join("\n")}` });
    };
    const [one, other] = [await block(2000), await block(2001)];
    assert.ok(JSON.stringify(one).length < 2000);
    assert.notEqual(digestAccess(one), digestAccess(other));
  });
});

suite("doctor: ports for clients", () => {
  const examine = async (host: Firewall, key: string) => {
    const undo = [["firewall-cmd", "--remove-service=lb-cluster", "--remove-service=http"]];
    const entries = [{ key, undo, reload: [], files: [], after: "" }];
    const opened = listOpened({ entries, running: {}, unfinished: [] }, NEEDS);
    return checkOpenedPorts("ip1", await enter(host), opened);
  };
  const [OLD, NEW] = ["zone public", "zone public for clients"];
  const rows: readonly (readonly [string, Firewall, string, string?])[] = [
    ["beside a rich rule", { zones: inPublic(HTTP, FOR_OFFICE) }, OLD, "port-opened-to-all"],
    [
      "beside a zone for the office",
      { zones: inPublic(HTTP) + listed("work", "sources: 10.1.0.0/16", HTTP) },
      OLD,
      "port-opened-to-all",
    ],
    [
      "beside a trusted network",
      { zones: inPublic(HTTP) + TRUSTED },
      OLD,
      "port-opened-beside-rule",
    ],
    ["beside a trusted network, like the first host", { zones: inPublic(HTTP) + TRUSTED }, NEW],
    ["without a rule", OPEN, OLD],
    ["beside a denial, which still works", { zones: inPublic(HTTP, BAN) }, OLD],
    ["and closed since", OFFICE, OLD],
  ];
  for (const [name, host, key, code] of rows) {
    test(`a port that was opened ${name}: ${code ?? "no finding"}`, async () => {
      assert.deepEqual(
        (await examine(host, key)).map((one) => one.code),
        code ? [code] : [],
      );
    });
  }

  test("the fix closes the port in both configurations, and --fix leaves it alone", async () => {
    const [found] = await examine({ zones: inPublic(HTTP, FOR_OFFICE) }, OLD);
    assert.equal(found?.fix, `${NOW}; ${LATER}`.replaceAll("--add-", "--remove-"));
    assert.equal(found?.steps, undefined);
  });

  test("the hosts are compared, unless one does not describe its firewall", async () => {
    const first = { name: "ip1", access: await accessOf(OFFICE) };
    assert.equal(compareAccess(first, { name: "ip2", access: await accessOf({}) }).length, 1);
    assert.deepEqual(compareAccess(first, { ...first, name: "ip2" }), []);
    assert.deepEqual(compareAccess(first, { name: "ip2" }), []);
  });
});
