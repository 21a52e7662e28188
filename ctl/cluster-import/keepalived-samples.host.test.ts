import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { suite, test } from "mocha";
import { planResources, readOldFiles } from "./index.ts";

const SAMPLES = "/usr/share/doc/keepalived/samples/keepalived.conf.";
/** Settings of the protocol itself, which the cluster has its own for. */
const OF_VRRP = /router_id|advert_int|authentication|version|smtp_connect_timeout/;

suite("keepalived's own samples for VRRP", () => {
  for (const [name, left] of [
    ["conditional_conf", ["net_namespace high", "VI_0 use_vmac"]],
    ["track_interface", ["static_routes"]],
    ["vrrp", ["mail address acassen", "address 192.168.200.18"]],
    ["vrrp.localcheck", []],
    [
      "vrrp.lvs_syncd",
      [
        "vrrp_sync_group VG1",
        "VG1 VI_2",
        "VG1 VI_3",
        "VI_1 lvs_sync_daemon_interface eth1",
        "virtual_server 192.168.200.19",
      ],
    ],
    ["vrrp.routes", ["static_routes"]],
    ["vrrp.rules", ["static_rules", "VI_1 virtual_rules"]],
    ["vrrp.scripts", []],
    ["vrrp.static_ipaddress", ["static_ipaddress"]],
    ["vrrp.sync", []],
  ] as const) {
    test(`${name}: leaves ${left.join(", ") || "nothing"}`, () => {
      const file = `${SAMPLES}${name}`;
      const read = readOldFiles([{ file, text: readFileSync(file, "utf8") }], 0, ["high"]);
      const files = read.kind === "files" ? read.files : assert.fail(JSON.stringify(read));
      const { part, problems } = planResources(files, ["a", "b"], new Map(), "a");
      const dropped = part?.lines.filter(
        (one) => one.kind === "dropped" && !OF_VRRP.test(one.subject),
      );
      assert.deepEqual([problems, dropped?.map(({ subject }) => subject)], [[], left]);
    });
  }
});
