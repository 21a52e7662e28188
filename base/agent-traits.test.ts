import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { findBuiltInServer, identifyServer, isAddressName } from "./agent-traits.ts";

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
      const server = identifyServer({ agent: name });
      const variant = server?.kind === "builtIn" ? server.traits : null;
      const servers = [findBuiltInServer(name), variant].map((one) => one?.type ?? null);
      assert.deepEqual([...servers, isAddressName(name)], expected);
    });
  }

  test("a service with ports is a unit, in the configuration and in a status", () => {
    const agent = { standard: "systemd", type: "haproxy@front.service" };
    const unit = { kind: "unit", name: "haproxy@front" };
    assert.deepEqual(identifyServer({ agent, parameters: { ports: "80" } }), unit);
    assert.deepEqual(identifyServer({ agent: `systemd:${agent.type}`, isServerUnit: true }), unit);
    assert.equal(identifyServer({ agent, parameters: {} })?.kind, "builtIn");
  });
});
