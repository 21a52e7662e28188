import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { findServer, findServerVariant, isAddressName } from "./agent-traits.ts";

suite("what a resource agent is", () => {
  // Name, its server, its server with variants, is an address.
  const rows = [
    ["ocf:heartbeat:apache", "apache", "apache", false],
    ["systemd:httpd", "apache", "apache", false],
    ["apache2.service", "apache", "apache", false],
    ["systemd:haproxy@front", null, "haproxy", false],
    ["systemd:rh-nginx118-nginx", null, "nginx", false],
    ["systemd:prometheus-nginx-exporter", null, null, false],
    ["systemd:constructor", null, null, false],
    ["ocf:custom:IPaddr2", null, null, true],
  ] as const;
  for (const [name, ...expected] of rows) {
    test(`${name}: ${expected.map(String).join(", ")}`, () => {
      const servers = [findServer(name), findServerVariant(name)].map((one) => one?.type ?? null);
      assert.deepEqual([...servers, isAddressName(name)], expected);
    });
  }
});
