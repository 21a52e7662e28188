import { suite, test } from "mocha";
import {
  checkRow,
  EVERYBODY,
  type FirewallRow,
} from "../../test/support/firewall/filtered-host.ts";

const chain = (rules: string, policy = "accept", hook = "input") =>
  `chain ${hook} { type filter hook ${hook} priority 0; policy ${policy};\n${rules}\n}`;
const table = (content: string, name = "inet filter") =>
  `nft -f - <<'END'\ntable ${name} {\n${content}\n}\nEND`;
const closed = (rules: string, more = "") =>
  table(
    `${more}\n${chain(`iif lo accept; ct state established,related accept\n${rules}`, "drop")}`,
  );
const NOT_STRANGER = "office office6 stranger6";

const ROWS: readonly FirewallRow[] = [
  { name: "no rules", setup: "true", admits: EVERYBODY },
  { name: "a policy that drops", setup: closed("tcp dport 22 accept"), admits: "" },
  { name: "an open port", setup: closed("tcp dport { 22, 8000-8100 } accept"), admits: EVERYBODY },
  {
    name: "a list of hosts",
    setup: closed("ip saddr { 10.1.0.5, 10.2.0.1 } accept"),
    admits: "office",
  },
  {
    name: "named sets of both families",
    setup: closed(
      "tcp dport 8080 ip saddr @four accept; tcp dport > 1023 ip6 saddr @six accept",
      `set four { type ipv4_addr; flags interval; elements = { 10.0.0.0/8 } }
       set six { type ipv6_addr; flags interval; elements = { fd01::1-fd01::9 } }`,
    ),
    admits: "office office6",
  },
  {
    name: "a negation, which leaves IPv6 open",
    setup: table(chain("tcp dport 8080 ip saddr != 10.0.0.0/8 counter reject")),
    admits: NOT_STRANGER,
  },
  {
    name: "a table for IPv4 alone",
    setup: table(chain("", "drop"), "ip filter"),
    admits: "office6 stranger6",
  },
  {
    name: "verdict maps, jumps and returns",
    setup: closed(
      `ct state vmap { established : accept, invalid : drop }
       iifname vmap { "eth0" : jump web, "eth1" : drop }
       ip6 saddr . tcp dport { fd01::5 . 8080, 2001:db8::9 . 22 } accept`,
      "chain web { meta nfproto ipv6 return; ip saddr 203.0.113.0/24 return; accept; }",
    ),
    admits: "office office6",
  },
  {
    name: "a drop before routing",
    setup: table(chain("ip daddr 192.0.2.18 ip saddr 203.0.113.9 drop", "accept", "prerouting")),
    admits: NOT_STRANGER,
  },
  {
    name: "rules for other addresses, interfaces and protocols",
    setup: table(chain('ip daddr 192.0.2.7 drop; iifname "wg*" drop; udp dport 8080 drop')),
    admits: EVERYBODY,
  },
  {
    name: "rules against floods and malformed packets",
    setup: closed(`tcp flags & (fin|syn|rst|ack) != syn ct state new drop
      tcp flags & (fin|syn|rst|psh|ack|urg) == 0 drop
      tcp option maxseg size 1-500 drop; ip frag-off & 0x1fff != 0 drop
      fib saddr . iif oif missing drop; fib daddr type != local drop
      tcp flags syn limit rate over 100/second drop
      tcp dport 8080 meter flood { ip saddr ct count over 50 } reject
      tcp dport 8080 limit rate 100/second accept`),
    admits: EVERYBODY,
  },
  {
    name: "a ban of fail2ban",
    setup: table(
      `set addr-set-web { type ipv4_addr; elements = { 203.0.113.9 } }
       ${chain("tcp dport 8080 ip saddr @addr-set-web reject")}`,
      "inet f2b-table",
    ),
    admits: NOT_STRANGER,
    read: EVERYBODY,
  },
  {
    name: "a ban that expires",
    setup: table(`set bad { type ipv4_addr; flags timeout; elements = { 203.0.113.9 timeout 1h } }
      ${chain("ip saddr @bad drop")}`),
    admits: NOT_STRANGER,
    read: EVERYBODY,
  },
  {
    name: "a table of the cluster",
    setup: table(chain("tcp dport 8080 drop"), "inet lb_cluster_hold"),
    admits: "",
    read: EVERYBODY,
  },
  { name: "forwarding", setup: table(chain("", "drop", "forward")), admits: EVERYBODY },
];

suite("firewall: nftables is read as the kernel applies it", () => {
  for (const row of ROWS) test(row.name, () => checkRow(row));
});
