import assert from "node:assert/strict";
import { test } from "mocha";
import { findingOf } from "../../agent/core/model/index.ts";
import { withPortCure } from "./check-client-ports.ts";

const ZONES = "dmz (active)\n  target: default\n  interfaces: eth0\n  ports: 22/tcp\n";
const SUBJECT = { kind: "answers", resource: "web", name: "port 80", port: 80 } as const;
const WATCHED = {
  node: "ip1",
  subject: SUBJECT,
  outcome: "dropped",
  detail: "",
  isFault: true,
} as const;

for (const [firewall, listing, cure] of [
  ["firewalld", ZONES, /firewall-cmd --permanent --zone=dmz --add-port=80\/tcp/],
  ["another firewall", null, /nft list ruleset .* tcp dport 80$/],
] as const) {
  test(`doctor: a port that no client has reached gets its cure for ${firewall}`, async () => {
    const host = { nics: ["eth0"], hasZoneDrifting: false, ask: async () => listing };
    const finding = findingOf("port-never-reached", { text: "closed" });
    const { fix } = await withPortCure(
      finding,
      { watched: [WATCHED], localNode: "ip1" },
      () => host,
    );
    assert.match(fix, cure);
  });
}
