/** firewalld, iptables, ufw and fail2ban of Debian 13; run by scripts/test-firewalls.sh. */
import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { checkRow, EVERYBODY, type FirewallRow } from "../../support/firewall/filtered-host.ts";

const TREE = process.env["FIREWALL_TREE"] ?? assert.fail("FIREWALL_TREE is not set");
const NOT_STRANGER = "office office6 stranger6";
const OPEN = "--add-port=8080/tcp";
const START = `mkdir -p /run/dbus; dbus-daemon --system; firewalld
  until firewall-cmd -q --state; do pgrep firewalld; done`;

/** Each of `saved` and `running` is the words of one command. */
const firewalld = (saved: readonly string[], ...running: readonly string[]) =>
  [
    ...saved.map((words) => `firewall-offline-cmd ${words}`),
    START,
    ...running.map((words) => `firewall-cmd ${words}`),
  ].join("\n");
const rich = (rule: string) => `--add-rich-rule='rule ${rule}'`;
const FOR_OFFICE = "family=ipv4 source address=10.0.0.0/8 port port=8080 protocol=tcp accept";
const IPSET = ["--new-ipset=office --type=hash:net", "--ipset=office --add-entry=10.1.0.0/16"];
const POLICY = [
  "--new-policy=p",
  "--policy=p --add-ingress-zone=ANY",
  "--policy=p --add-egress-zone=HOST",
];
const DIRECT = "--direct --add-rule ipv4 filter INPUT 0 -p tcp --dport 8080 ! -s 10.1.0.5 -j DROP";

const fail2ban = (action: string) => `
  printf '%s\\n' '[web]' enabled=true filter=sshd backend=polling logpath=/etc/hostname port=8080 \\
    banaction=${action} >/etc/fail2ban/jail.d/defaults-debian.conf
  touch /etc/hostname; mkdir -p /run/fail2ban; fail2ban-client start
  fail2ban-client set web banip 203.0.113.9
  until { nft list ruleset; ipset list; } | grep -q 203.0.113.9; do pgrep fail2ban; done`;

const OWN = { hasOwnRules: true };
const BANNED = { admits: NOT_STRANGER, read: EVERYBODY };

const FIREWALLD: readonly FirewallRow[] = [
  { name: "as installed", setup: firewalld([]), admits: "" },
  {
    name: "an open port that is not saved",
    setup: firewalld([], OPEN),
    admits: EVERYBODY,
    later: "",
  },
  {
    name: "a rich rule that accepts",
    setup: firewalld([rich(FOR_OFFICE)]),
    admits: "office",
    ...OWN,
  },
  {
    name: "a rich rule that is saved and not loaded",
    setup: firewalld([], `--permanent ${rich(FOR_OFFICE)}`),
    ...{ admits: "", later: "office", ...OWN },
  },
  {
    name: "a rich rule that rejects all but an ipset",
    setup: firewalld([...IPSET, OPEN, rich("family=ipv4 source not ipset=office reject")]),
    ...{ admits: NOT_STRANGER, ...OWN },
  },
  {
    name: "zones with an ipset and an IPv6 network as sources",
    setup: firewalld([
      ...IPSET,
      "--zone=work --add-source=ipset:office",
      "--zone=work --add-service=jenkins",
      "--zone=trusted --add-source=fd01::/64",
    ]),
    ...{ admits: "office office6", ...OWN },
  },
  {
    name: "a source in a zone that drops",
    setup: firewalld([OPEN, "--zone=drop --add-source=203.0.113.0/24"]),
    ...{ admits: NOT_STRANGER, ...OWN },
  },
  {
    name: "a policy",
    setup: firewalld([
      OPEN,
      ...POLICY,
      `--policy=p ${rich("family=ipv6 source not address=fd01::5 drop")}`,
    ]),
    ...{ admits: "office stranger office6", ...OWN },
  },
  {
    name: "a direct rule",
    setup: firewalld([OPEN, DIRECT]),
    admits: NOT_STRANGER,
    later: NOT_STRANGER,
    ...OWN,
  },
  {
    name: "a direct rule that is not saved",
    setup: firewalld([OPEN], DIRECT),
    ...{ admits: NOT_STRANGER, later: EVERYBODY, ...OWN },
  },
  {
    name: "the iptables backend",
    setup: `sed -i 's/^FirewallBackend=.*/FirewallBackend=iptables/' /etc/firewalld/firewalld.conf
      ${firewalld([rich(FOR_OFFICE)])}`,
    ...{ admits: "office", ...OWN },
  },
  {
    name: "zones and policies named as those of Docker and libvirt",
    setup: firewalld([
      OPEN,
      "--new-zone=libvirt",
      `--zone=libvirt ${rich("priority=32767 reject")}`,
      "--zone=libvirt --add-interface=virbr0",
      "--new-policy=docker-forwarding",
    ]),
    admits: EVERYBODY,
  },
  ...["firewallcmd-rich-rules", "firewallcmd-ipset"].map((action) => ({
    name: `a ban by ${action}`,
    setup: firewalld([OPEN]) + fail2ban(action),
    ...BANNED,
  })),
];

const IPTABLES: readonly FirewallRow[] = ["iptables-nft", "iptables-legacy"].flatMap((program) => {
  const rules = (...all: readonly string[]) => all.map((one) => `${program} ${one}`).join("\n");
  const six = program.replace("ip", "ip6");
  return [
    {
      name: `${program}: a chain for the office`,
      setup: `${rules(
        "-N web",
        "-A web -m iprange --src-range 10.1.0.1-10.1.0.9 -m comment --comment '-j DROP' -j ACCEPT",
        "-A INPUT -m state --state ESTABLISHED,RELATED -j ACCEPT",
        "-A INPUT -p tcp -m multiport --dports 80,8000:8100 -j web",
        "-A INPUT -j REJECT",
      )}; ${six} -P INPUT DROP; ${six} -A INPUT -s fd01::/64 -j ACCEPT`,
      admits: "office office6",
    },
    {
      name: `${program}: an ipset in the raw table`,
      setup: `ipset create office hash:net; ipset add office 10.0.0.0/8
        ${rules("-t raw -A PREROUTING -p tcp -m set ! --match-set office src -j DROP")}`,
      admits: NOT_STRANGER,
    },
    {
      name: `${program}: rules against floods and malformed packets, and those for containers`,
      setup: rules(
        "-P FORWARD DROP",
        "-t raw -A PREROUTING -d 172.17.0.2 ! -i docker0 -j DROP",
        "-A INPUT -i virbr0 -p udp --dport 53 -j ACCEPT",
        "-A INPUT -p tcp ! --syn -m conntrack --ctstate NEW -j DROP",
        "-A INPUT -p tcp --tcp-flags ALL NONE -j DROP",
        "-A INPUT -p tcp -m tcpmss ! --mss 536:65535 -j DROP",
        "-A INPUT -p tcp -m connlimit --connlimit-above 50 -j REJECT",
        "-A INPUT -m string --algo bm --string w00tw00t -j DROP",
      ),
      admits: EVERYBODY,
    },
  ];
});

const UFW: readonly FirewallRow[] = [
  { name: "ufw: an open port", setup: "ufw allow 8080; ufw -f enable", admits: EVERYBODY },
  { name: "ufw: a rate", setup: "ufw limit 8080/tcp; ufw -f enable", admits: EVERYBODY },
  {
    name: "ufw: one network",
    setup: "ufw allow from 10.0.0.0/8 to any port 8080; ufw -f enable",
    admits: "office",
  },
  { name: "ufw: a ban", setup: `ufw allow 8080; ufw -f enable ${fail2ban("ufw")}`, ...BANNED },
  { name: "iptables: a ban", setup: fail2ban("iptables-multiport"), ...BANNED },
];

suite("firewall: the rules are read as the kernel applies them", () => {
  for (const row of FIREWALLD) test(`firewalld: ${row.name}`, () => checkRow(row, TREE));
  for (const row of [...IPTABLES, ...UFW]) test(row.name, () => checkRow(row, TREE));
});
