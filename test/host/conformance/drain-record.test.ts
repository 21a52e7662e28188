import assert from "node:assert/strict";
import { join } from "node:path";
import type { AddressEntry, RuleSpec } from "../../../linux/drain-port.ts";
import {
  type DrainRecord,
  digestOf,
  TUNNEL_MAC,
  tunnelNic,
} from "../../../linux/drain-state/index.ts";
import { bundle, TestHost } from "./host.ts";

const [IP, OTHER_IP, OWN, PEER] = ["10.98.0.50", "10.98.0.51", "10.99.0.1", "10.99.0.2"];
const KEY = digestOf("vip");
const BIND = "/proc/sys/net/ipv4/ip_nonlocal_bind";
const PORTS = "/proc/sys/net/ipv4/ip_local_reserved_ports";
const TRACES = `ip -br link | cut -d' ' -f1; ip rule; ip route show table all | grep -w 5405 || :
  nft list tables; cat ${BIND} /proc/sys/net/ipv6/ip_nonlocal_bind ${PORTS}; ls /run/lb`;
const TERMS = { limitMs: 600_000, leastMs: 0, closesPools: false, beganAtMs: 1, problem: "" };
const DRAIN = { resource: "vip", ip: IP, nics: ["eth0"], ...TERMS };
const FORWARDING = { resource: "vip", problem: "" };

const rules = (spec: RuleSpec, ip = IP) => ({ spec, ip, table: "", atMs: 1 });
const ARRIVED = rules({ kind: "arrived", nics: ["eth0"] });

suite("the drain record on a real kernel", function () {
  this.timeout(600_000);
  let host: TestHost;
  let program: string;
  let untouched: string;
  const sh = (script: string): string => host.command("sh", "-ec", script).trim();
  const onPeer = (script: string): string => host.peerCommand("bash", "-c", script).trim();
  const end = (): void => reconcile({ addresses: {} });
  const want = (entry: AddressEntry, more: Partial<DrainRecord> = {}): void =>
    reconcile({ addresses: { [KEY]: entry }, ...more });

  /** Each call is a new process, as after a restart of the agent. */
  function reconcile(change: Partial<DrainRecord>, peerIp = PEER): void {
    const words = [program, "/run/lb", peerIp, JSON.stringify(change)];
    assert.equal(host.command(process.execPath, ...words), "");
  }

  suiteSetup(() => {
    host = new TestHost();
    program = bundle("test/host/conformance/reconcile-once.ts", join(host.folder, "once.cjs"));
  });
  suiteTeardown(() => host?.close());
  setup(() => {
    sh(`rm -rf /run/sysctl.d; mkdir -p /run/lb /run/sysctl.d; nft flush ruleset
      echo 0 >${BIND}; echo 8080,60990 >${PORTS}`);
    untouched = sh(TRACES);
  });
  teardown(end);

  test("flushed tables and routes are put back, and the end leaves nothing", () => {
    want({ drain: DRAIN, arrived: ARRIVED });
    const during = sh(TRACES);
    assert.match(during, /lb-drain.*lookup 5405.*lb_handover_arrived/s);
    reconcile({});
    assert.equal(sh(TRACES), during);
    sh("nft flush ruleset; ip route flush table 5405; while ip rule del pref 1; do :; done 2>&1");
    reconcile({});
    assert.equal(sh(TRACES), during);
    end();
    assert.equal(sh(TRACES), untouched);
  });

  test("packets of a banned client count as arrived", () => {
    want({ drain: DRAIN, arrived: ARRIVED });
    sh(`nft 'table netdev ban { chain c { type filter hook ingress device eth0 priority -500;
      ip saddr ${PEER} drop; }; }'`);
    onPeer(`ip route add ${IP} via ${OWN}; timeout 2 bash -c ': </dev/tcp/${IP}/9'
      ip route del ${IP}`);
    assert.match(sh("nft list counters netdev"), /packets [1-9]/);
  });

  test("an address leaves a shared forwarding table, which stays for the other", () => {
    const macs = { ownMac: TUNNEL_MAC, sourceMac: TUNNEL_MAC };
    const spec = { kind: "from", nic: "eth0", via: "eth0", ...macs, forMs: 600_000 } as const;
    reconcile({ addresses: { a: { from: rules(spec) }, b: { from: rules(spec, OTHER_IP) } } });
    const { b } = JSON.parse(sh("cat /run/lb/drains.json")).addresses;
    const listOpen = () => sh(`nft list set ${b.from.table} open`).match(/10\.98\.0\.\d+/g);
    assert.deepEqual(listOpen()?.sort(), [IP, OTHER_IP]);
    reconcile({ addresses: { b } });
    assert.deepEqual(listOpen(), [OTHER_IP]);
  });

  for (const [own, peerIp, stranger] of [
    [OWN, PEER, "10.99.0.3/24"],
    ["fd99::1", "fd99::2", "fd99::3/64 nodad"],
  ] as const) {
    test(`the tunnel admits only ${peerIp} and only the address, also after a flush`, () => {
      const nic = tunnelNic(KEY);
      reconcile(
        { addresses: { [KEY]: { tunnel: rules({ kind: "tunnel", nic, peerIp }) } } },
        peerIp,
      );
      sh(`for ip in ${IP} ${OTHER_IP}; do ip address add $ip dev ${nic}; done; nft flush ruleset`);
      reconcile({}, peerIp);
      onPeer(
        `ip address add ${stranger} dev eth0; sysctl -qw net.ipv4.conf.{all,eth0}.rp_filter=0`,
      );
      const isAnswered = (sender: string, to: string): boolean =>
        onPeer(`ip link add vx up type vxlan id ${Number.parseInt(nic.slice(-6), 16)} \\
            local ${sender} remote ${own} dstport 5407
          ip neighbour add ${to} lladdr ${TUNNEL_MAC} dev vx; ip route add ${to} dev vx src ${PEER}
          ping -c1 -w2 ${to} >/dev/null; echo $?; ip link del vx`) === "0";
      assert.equal(isAnswered(peerIp, IP), true);
      assert.equal(isAnswered(peerIp, OTHER_IP), false);
      assert.equal(isAnswered(stranger.replace(/\/.*/, ""), IP), false);
      end();
      assert.equal(sh(TRACES), untouched);
    });
  }

  const configure = (line: string) => `echo '${line}' >/run/sysctl.d/50-site.conf`;
  for (const [name, action, ports, bind] of [
    ["does nothing", ":", "8080,60990", "0"],
    ["sets them", `echo 1 >${BIND}; echo 81,30002 >${PORTS}`, "81,30002", "1"],
    ["reserves a range over ours", `echo 20000-55000 >${PORTS}`, "20000-55000", "0"],
    ["configures the switch", configure("net/ipv4/ip_nonlocal_bind = 1"), "8080,60990", "1"],
    [
      "configures a port",
      configure("net.ipv4.ip_local_reserved_ports=30002"),
      "8080,30002,60990",
      "0",
    ],
  ] as const) {
    test(`the settings survive 10,000 ports, while the operator ${name}`, () => {
      const peerPorts = Array.from({ length: 10_000 }, (_, at) => 30_000 + 2 * at);
      want({ drain: DRAIN, forwarding: FORWARDING }, { peerPorts });
      assert.equal(sh(`dd if=${PORTS} bs=256k status=none`), `8080,${peerPorts},60990`);
      assert.notEqual(sh(`cat ${BIND}`), "0");
      sh(action);
      end();
      assert.deepEqual(sh(`cat ${PORTS} ${BIND}`).split("\n"), [ports, bind]);
    });
  }
});
