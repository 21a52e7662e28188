import assert from "node:assert/strict";
import { nearestName, nearestResourceAgent } from "./known-agents.ts";

suite("nearest name", () => {
  const names = ["IPaddr2", "apache", "Dummy", "nginx"];
  const rows = [
    ["IPadr2", "IPaddr2"],
    ["ipaddr2", "IPaddr2"],
    ["apche", "apache"],
    ["ngnix", "nginx"],
    ["nosuch", null],
    ["x", null],
    ["", null],
  ] as const;
  for (const [wanted, expected] of rows) {
    test(`${wanted}: ${expected}`, () => assert.equal(nearestName(wanted, names), expected));
  }

  test("another letter alone is no near name", () => assert.equal(nearestName("x", ["y"]), null));

  test("of agents the type decides, and the standard where several have the type", () => {
    const agents = ["lsb:nginx", "ocf:heartbeat:nginx", "ocf:heartbeat:apache"];
    assert.equal(nearestResourceAgent("ocf:heartbeat:ngnix", agents), "ocf:heartbeat:nginx");
    assert.equal(nearestResourceAgent("systemd:nginxx", agents), "lsb:nginx");
    assert.equal(nearestResourceAgent("ocf:heartbeat:zzzzzz", agents), null);
  });

  test("the name of httpd's program leads to its agent, unless a unit is meant", () => {
    const agents = ["lsb:apache2", "ocf:heartbeat:apache", "systemd:httpd2"];
    for (const wanted of ["httpd", "apache2", "ocf:heartbeat:httpd", "ocf:apache2"]) {
      assert.equal(nearestResourceAgent(wanted, agents), "ocf:heartbeat:apache");
    }
    assert.equal(nearestResourceAgent("systemd:httpd", agents), "systemd:httpd2");
  });
});
