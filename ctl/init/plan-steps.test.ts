import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { renderStep } from "../doctor/doctor-finding.ts";
import { noteAnnouncer, readOtherFirewall } from "./look-at-host.ts";
import { noteNodeName } from "./note-node-name.ts";
import {
  type HostLook,
  type InitStep,
  planAddresses,
  planBoot,
  planFirewall,
  planHost,
  type ServerState,
} from "./plan-steps.ts";

const HTTPD: ServerState = {
  server: {
    id: "webserver",
    name: "httpd",
    parameters: { statusurl: "http://127.0.0.1:8009/server-status?auto" },
    statusFile: "/etc/httpd/conf.d/lb-status.conf",
    ...{ needs: [], certificates: [], ports: [80], bindsAddress: false },
  },
  pid: 7,
  unit: "httpd.service",
  enabledUnits: [],
  statusPage: "fine",
  unread: "",
};
const PREPARED: HostLook = {
  servers: [HTTPD],
  knowsService: true,
  ...{ closed: [], booleansOff: [], bindSwitchesOff: [], fixes: [] },
};

const linesOf = (steps: readonly InitStep[], part: "run" | "undo" = "run") =>
  steps.flatMap((step) => step[part] ?? []).map(({ words }) => renderStep({ words }));
const planAll = (look: HostLook) =>
  [
    planHost(look),
    planFirewall(look),
    planBoot({ isRunning: true, isDisabled: false }, look),
  ].flat();
const closed = (needs: readonly string[], ...when: string[]) => [
  { zone: "dmz", when, needs, isByRule: false },
];
const withServer = (change: Partial<ServerState>) => ({ servers: [{ ...HTTPD, ...change }] });

suite("init: the plan", () => {
  const write = "tee /etc/httpd/conf.d/lb-status.conf";
  const reload = "systemctl reload httpd.service";
  const rows: readonly (readonly [string, Partial<HostLook>, string[], string[]])[] = [
    ["a prepared host", {}, [], []],
    ["no status page", withServer({ statusPage: "missing" }), [write, reload], []],
    ["the same, and httpd is stopped", withServer({ statusPage: "missing", pid: 0 }), [write], []],
    ["an edit that httpd has not read", withServer({ unread: "/etc/httpd/a" }), [reload], []],
    ["a page that httpd has not read", withServer({ statusPage: "unread" }), [reload], []],
    [
      "an enabled unit",
      withServer({ enabledUnits: ["httpd.socket"] }),
      ["systemctl disable httpd.socket"],
      ["systemctl enable httpd.socket"],
    ],
    [
      "a boolean that is off",
      { booleansOff: ["haproxy_connect_any"] },
      ["setsebool -P haproxy_connect_any on"],
      ["setsebool -P haproxy_connect_any off"],
    ],
    [
      "ports that are open only until a reload",
      { closed: closed(["5405/udp", "5406/udp", "443/tcp"], "--permanent") },
      ["firewall-cmd --permanent --zone=dmz --add-service=lb-cluster --add-service=https"],
      ["firewall-cmd --permanent --zone=dmz --remove-service=lb-cluster --remove-service=https"],
    ],
    [
      "a firewalld that does not know the service",
      { closed: closed(["5405/udp", "igmp"]), knowsService: false },
      ["firewall-cmd --zone=dmz --add-port=5405/udp --add-protocol=igmp"],
      ["firewall-cmd --zone=dmz --remove-port=5405/udp --remove-protocol=igmp"],
    ],
  ];
  for (const [name, change, run, undo] of rows) {
    test(`${name}: the commands, and the way back`, () => {
      const steps = planAll({ ...PREPARED, ...change });
      assert.deepEqual([linesOf(steps), linesOf(steps, "undo")], [run, undo]);
    });
  }

  test("a further address needs the server, and stays with the first address", () => {
    const addresses = [{ id: "virtual_ip2", ip: "2001:db8::20", nic: "eth0" }];
    const addition = { servers: [], addresses, needed: ["web"], bound: [], leader: "virtual_ip" };
    const [create, ...constraints] = linesOf(planAddresses(addition, null));
    assert.match(create ?? "", / ip=2001:db8::20 nic=eth0 cidr_netmask=128 /);
    assert.deepEqual(constraints, [
      "lbctl constraint colocation add virtual_ip2 with web",
      "lbctl constraint order web then virtual_ip2",
      "lbctl constraint colocation add virtual_ip2 with virtual_ip",
    ]);
  });
});

suite("init: other firewalls", () => {
  const place = { family: "inet", table: "filter" };
  const chain = (policy: string, table = "filter") => ({
    chain: { ...place, table, name: "input", hook: "input", policy },
  });
  const rule = (...expr: object[]) => ({ rule: { ...place, chain: "input", expr } });
  const nft = (...nftables: object[]) => ({ nft: JSON.stringify({ nftables }) });
  const rows = [
    ["no rules", {}, undefined],
    ["ufw", { ufw: "Status: active\n22/tcp ALLOW Anywhere" }, "ufw"],
    ["ufw that is off", { ufw: "Status: inactive" }, undefined],
    ["ufw with our ports", { ufw: "Status: active\n5405:5406/udp ALLOW" }, undefined],
    ["a last rule of iptables", { iptables: "-P INPUT ACCEPT\n-A INPUT -j REJECT" }, "iptables"],
    ["a policy of nftables", nft(chain("drop")), "nftables"],
    ["a last rule of nftables", nft(chain("accept"), rule({ reject: null })), "nftables"],
    ["one banned host", nft(chain("accept"), rule({ match: {} }, { drop: null })), undefined],
    ["the table of firewalld", nft(chain("drop", "firewalld")), undefined],
  ] as const;
  for (const [name, listings, found] of rows) {
    test(`${name}: ${found ?? "none"}`, () => {
      const all = { ufw: null, iptables: null, nft: null, ...listings };
      assert.equal(readOtherFirewall(all, 5405)?.name, found);
    });
  }
});

test("the plan names ndptool if an IPv6 address needs it, and it is missing", () => {
  const count = (ip: string, path: string | null): number =>
    noteAnnouncer({ addresses: [{ id: "vip", ip, nic: "eth0" }] }, () => path).length;
  assert.deepEqual(
    [count("fd33::20", null), count("fd33::20", "/usr/bin/ndptool"), count("192.0.2.20", null)],
    [1, 0, 0],
  );
});

test("the plan says when a node will keep the name of its address", () => {
  const count = (lacksUnit: boolean, name: string): number =>
    noteNodeName(!lacksUnit, { name, addresses: ["fd33::19"] }).length;
  assert.deepEqual(
    [count(true, "fd33--19"), count(true, "ip2"), count(false, "fd33--19")],
    [1, 0, 0],
  );
});
