// firewall-cmd is a mock here. test/long/systemd/el compares the doctor with the real one.
import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { checkFirewall, type FirewallPlan } from "./check-firewall.ts";

const PLAN: FirewallPlan = {
  node: "ip1",
  inlets: [{ nic: "eth0", peer: "192.0.2.19" }],
  needs: ["5405/udp", "5406/udp"],
  hasZoneDrifting: false,
};
const SERVICES: Readonly<Record<string, string>> = {
  "--info-service=lb-cluster": "lb-cluster\n  ports: 5405/udp 5406/udp\n  protocols: igmp",
  "--info-service=ha": "ha\n  ports: 2224/tcp 5405-5412/udp",
  "--info-service=site": "site\n  ports: \n  includes: ha",
  "--info-service=ssh": "ssh\n  ports: 22/tcp",
  "--get-default-zone": "public",
};

const listed = (name: string, ...lines: string[]) => `${[name, ...lines].join("\n  ")}\n\n`;
const inPublic = (...lines: string[]) => listed("public (active)", ...lines, "target: default");
const rules = (...all: string[]) =>
  `rich rules: \n\t${all.map((one) => `rule ${one}`).join("\n\t")}`;
const trusted = (line: string) => inPublic() + listed("trusted", "target: ACCEPT", line);
const OURS = 'service name="lb-cluster"';
const OPEN = "services: lb-cluster ssh";

interface Firewall extends Partial<FirewallPlan> {
  readonly permanent?: string;
  readonly policies?: string;
}

function examine(zones: string, { permanent = zones, policies = "", ...plan }: Firewall = {}) {
  return checkFirewall({ ...PLAN, ...plan }, async (words) => {
    const last = words.at(-1) ?? "";
    if (last === "--list-all-zones") return words.includes("--permanent") ? permanent : zones;
    return last === "--list-all-policies" ? policies : (SERVICES[last] ?? null);
  });
}

suite("doctor: firewalld", () => {
  const home = inPublic(OPEN) + listed("home", "target: default", "sources: 192.0.2.0/24");
  const policy = (to: string) => listed("p", "ingress-zones: ANY", `egress-zones: ${to}`, OPEN);
  const fromPeer = 'family="ipv4" source address="192.0.2.19"';
  const rows: readonly (readonly [string, boolean, string, Firewall?])[] = [
    ["it does not run", true, ""],
    ["our service", true, inPublic(OPEN)],
    ["other services", false, inPublic("services: ssh")],
    ["a service that includes the ports", true, inPublic("services: site")],
    ["one port of two", false, inPublic("ports: 5405/udp 5406/tcp")],
    ["ports without IGMP", false, inPublic("services: ha"), { needs: ["igmp"] }],
    ["our service with IGMP", true, inPublic(OPEN), { needs: ["igmp"] }],
    ["a trusted interface", true, trusted("interfaces: eth1 eth0")],
    ["a trusted peer", true, trusted("sources: 192.0.2.19")],
    ["a trusted stranger", false, trusted("sources: 192.0.2.7 2001:db8::/32")],
    ["a trusted ipset", true, trusted("sources: ipset:nodes")],
    ["a closed zone of the source", false, home],
    ["the same with zone drifting", true, home, { hasZoneDrifting: true }],
    ["a rule for the peer", true, inPublic(rules(`${fromPeer} ${OURS} accept`))],
    ["a rule that only logs", false, inPublic(rules(`${OURS} log prefix="we accept"`))],
    ["a rule for IPv6", false, inPublic(rules(`family="ipv6" ${OURS} accept`))],
    ["a rule for others", false, inPublic(rules(`source NOT address="192.0.2.19" accept`))],
    ["a denial", false, inPublic(OPEN, rules(`${fromPeer} protocol value="udp" drop`))],
    ["a late denial", true, inPublic(OPEN, rules('priority="9" reject'))],
    ["a denial for an ipset", true, inPublic(OPEN, rules('source ipset="bad" drop'))],
    ["a policy", true, inPublic(), { policies: policy("HOST") }],
    ["a policy for forwarding", false, inPublic(), { policies: policy("ANY") }],
  ];
  for (const [what, isOpen, zones, more] of rows) {
    test(`${what}: ${isOpen ? "open" : "closed"}`, async () => {
      const codes = (await examine(zones, more)).map(({ code }) => code);
      assert.deepEqual(codes, isOpen ? [] : ["firewall-closed"]);
    });
  }

  test("the fix opens what is closed, where it is closed, without a reload", async () => {
    const [found] = await examine(inPublic(OPEN), { permanent: inPublic("ports: 5405/udp") });
    assert.equal(found?.fix, "firewall-cmd --permanent --zone=public --add-port=5406/udp");
  });

  test("--fix leaves a denial to the operator", async () => {
    const [found] = await examine(inPublic(OPEN, rules(`${OURS} reject`)));
    assert.deepEqual([found?.code, found?.steps], ["firewall-closed", undefined]);
  });
});
