import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { ReadinessStatus } from "../../agent/core/model/index.ts";
import { exampleObstacle } from "../../test/support/ctl/example-obstacle.ts";
import { EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import { type Disruption, findHazards } from "./judge-impact.ts";

const [NODE, RESOURCE] = [EXAMPLE_STATUS.nodes[0], EXAMPLE_STATUS.resources[0]];
assert.ok(NODE !== undefined && RESOURCE !== undefined);
const RESOURCES = [
  { ...RESOURCE, id: "vip", clone: "", nodes: ["ip2"] },
  { ...RESOURCE, id: "mail", clone: "", nodes: ["ip2"] },
  { ...RESOURCE, id: "web", clone: "web-clone", nodes: ["ip1", "ip2"] },
];
const MOVE: Disruption = {
  ...{ what: "move", resource: "vip", from: "ip2", to: "ip1" },
  ...{ isAskedFor: true, isLast: false },
};

suite("the hazards of a start on ip1", () => {
  const find = (found: Partial<ReadinessStatus>, start = MOVE, isStandby = false) => {
    const target = { node: "ip1", state: "notReady", reason: "", checkedAtWallMs: 1 } as const;
    return findHazards([start], {
      readiness: [{ ...target, findings: [], ...found }],
      nodes: [{ ...NODE, name: "ip1", isOnline: true, isStandby }],
      resources: RESOURCES,
    }).map(({ text, isOfStart }) => [text, isOfStart]);
  };
  const about = (id: string, code = "start-check") => ({
    findings: [exampleObstacle(id, "port 80", { code })],
  });

  test("a backend that is down only there is named before clients move", () => {
    const warnedOf = (...nodes: readonly string[]) =>
      findHazards([MOVE], {
        readiness: [{ node: "ip1", state: "ready", reason: "", checkedAtWallMs: 1, findings: [] }],
        nodes: [],
        resources: RESOURCES.map((one) => ({ ...one, address: one.id === "vip" ? "::1" : "" })),
        downBackends: nodes.map((node) => ({ node, resource: "web", name: "app/a" })),
      }).map(({ text }) => text);
    assert.deepEqual(warnedOf("ip1"), ["backend app/a of web is down for ip1"]);
    assert.deepEqual([warnedOf("ip2"), warnedOf("ip1", "ip2")], [[], []]);
  });

  test("a ban that the change itself removes is not in the way of the move back", () => {
    assert.deepEqual(find(about("vip", "forbidden")), []);
    assert.deepEqual(find(about("vip")), [["ip1 is not ready for vip: port 80", true]]);
  });

  test("an address depends on the server that runs there already, but its start does not", () => {
    assert.deepEqual(find(about("web", "port-closed")), [
      ["ip1 is not ready for web: port 80", false],
    ]);
  });

  test("a port that the node lacks is no reason to refuse a script", () => {
    assert.deepEqual(find(about("vip", "port-missing")), [
      ["ip1 is not ready for vip: port 80", false],
    ]);
  });

  test("a service that stays on the other node does not count", () => {
    assert.deepEqual(find(about("mail")), []);
  });

  test("a restart depends on its own resource only", () => {
    assert.deepEqual(find(about("web"), { ...MOVE, what: "restart", from: "ip1" }), []);
  });

  test("advice does not say that a restart would fail", () => {
    const restart = { ...MOVE, what: "restart", resource: "web", from: "ip1" } as const;
    assert.deepEqual(find(about("web", "backend-on-peer"), restart), [
      ["ip1 is not ready for web: port 80", false],
    ]);
  });

  test("the node's own reason counts, unless it is the standby mode that the change ends", () => {
    const reason = "its own link eth0 is down";
    assert.deepEqual(find({ reason }), [[`ip1 is not ready: ${reason}`, false]]);
    assert.deepEqual(find({ reason: "the node is in standby" }, MOVE, true), []);
  });
});
