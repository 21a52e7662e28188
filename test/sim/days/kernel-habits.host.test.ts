// Compares the model's table of the kernel with a real one: its statistics, the table of the watch
// and the cache of TCP metrics. Client and host are two network namespaces.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { suite, test } from "mocha";
import { parseCounts, parseKernelCounts } from "../../../agent/shell/service-probes/index.ts";
import { renderWatch } from "../../../linux/nft/index.ts";
import { KERNEL_HABITS } from "./server-habits.ts";

const [HOST, CLIENT] = ["192.0.2.10", "192.0.2.99"];
const { table, lines } = renderWatch({ addresses: [HOST], peerAddresses: [], ports: [80] });
const dropping = (hook: string, match: string, name = "wall"): string =>
  `nft 'add table inet ${name}
    add chain inet ${name} one { type filter hook ${hook} priority 0; }
    add rule inet ${name} one ${match} drop'`;

/** What happens to the client's one connection. Only its first SYN leaves it. */
const FATES = {
  connected: "",
  dropped: dropping("input", "tcp dport 80"),
  halfOpen: `client ${dropping("input", "tcp sport 80")}`,
} as const;

const ONE_SYN = dropping("output", "tcp flags == syn numgen inc mod 1000 > 0", "once");
const CONNECT = `net.connect(80, "${HOST}").on("close", () => process.exit()).resume();
  setTimeout(process.exit, 3500)`;

function play(fate: keyof typeof FATES): readonly string[] {
  const script = `
    unshare --net sleep 600 & peer=$!
    "$NODE" -e 'net.createServer((one) => one.end("page")).listen(80)' & server=$!
    trap 'kill $peer $server' EXIT
    client() { nsenter --net --target $peer "$@"; }
    until [ "$(readlink /proc/$peer/ns/net)" != "$(readlink /proc/$$/ns/net)" ]; do sleep 0.05; done
    ip link add eth0 type veth peer name eth0 netns $peer
    ip address add ${HOST}/24 dev eth0; ip link set eth0 up
    client ip address add ${CLIENT}/24 dev eth0; client ip link set eth0 up
    client ${ONE_SYN}
    ${FATES[fate]}
    echo "$WATCH" | nft -f -
    until ss -Htln | grep -q :80; do sleep 0.05; done
    cat /proc/net/snmp; client "$NODE" -e '${CONNECT}'
    echo ~~; cat /proc/net/snmp; echo ~~; nft list table ${table}; echo ~~; ip tcp_metrics show`;
  const rules = `table ${table} {\n${lines.join("\n")}\n}`;
  const env = { ...process.env, NODE: process.execPath, WATCH: rules };
  return execFileSync("unshare", ["--net", "sh", "-ec", script], { env }).toString().split("~~");
}

suite("what the kernel counts for a connection", () => {
  for (const fate of ["connected", "dropped", "halfOpen"] as const) {
    test(fate, () => {
      const [start = "", end = "", listing = "", metrics = ""] = play(fate);
      const [before, after] = [parseKernelCounts(start, ""), parseKernelCounts(end, "")];
      const { arrived, answered = 0, acknowledged = 0 } = parseCounts(listing).ports[0] ?? {};
      const resent = after.resent - before.resent;
      const seen = {
        ...{ opened: after.opened - before.opened, dropped: after.dropped - before.dropped },
        ...{ arrived, answered: Math.min(1, answered), isServed: acknowledged > 0 },
      };
      assert.deepEqual(seen, KERNEL_HABITS[fate]);
      assert.equal(metrics.includes(CLIENT), seen.isServed, metrics);
      // Each repeated answer counts in the table and in the statistics.
      if (fate === "halfOpen") assert.ok(answered > 1 && resent > 0, `${answered} ${resent}`);
    });
  }
});
