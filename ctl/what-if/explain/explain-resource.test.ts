import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { SchedulerInput } from "../../../agent/core/model/index.ts";
import { scheduleTransition } from "../../../agent/core/scheduler/index.ts";
import { exampleObstacle } from "../../../test/support/ctl/example-obstacle.ts";
import {
  CLONE_ALONE,
  EVERYTHING,
  EXAMPLE_NOW_MS,
  type ExampleParts,
  exampleInput,
  nodeStatus,
} from "../../../test/support/what-if/example.ts";
import { explainFacts, explainResource } from "./explain-resource.ts";

const HALTED = ["ip1", "ip2"]
  .map((node) => nodeStatus(node, { address: ["monitor 7"], server: ["monitor 7"] }))
  .join("");

/** `b` must run beside `a`, which needs 10 of the memory of a node: ip1 has 1000, ip2 has 500. */
function limitedInput(needed: string): SchedulerInput {
  const limited = (id: string, memory: string): string =>
    `<primitive id="${id}" class="ocf" provider="heartbeat" type="Dummy"><utilization id="${id}-u">
      <nvpair id="${id}-um" name="memory" value="${memory}"/></utilization></primitive>`;
  const input = exampleInput({
    properties: { "placement-strategy": "utilization" },
    resources: limited("a", "10") + limited("b", needed),
    constraints: '<rsc_colocation id="ab" rsc="b" with-rsc="a" score="INFINITY"/>',
    status: nodeStatus("ip1", {}) + nodeStatus("ip2", {}),
  });
  const nodes = input.cib.nodes.map((node) => ({
    ...node,
    utilization: { memory: node.name === "ip1" ? "1000" : "500" },
  }));
  return { ...input, cib: { ...input.cib, nodes } };
}

suite("explain", () => {
  test("what nobody knows is not explained", () => {
    assert.equal(explainFacts(exampleInput(), "nothing"), null);
  });

  test("a node where something is in the way of a start is no place to run on", () => {
    const problem = "ip 192.168.33.20: 02:00:00:00:00:09 on eth0 has it";
    const findings = [exampleObstacle("address", problem)] as const;
    const ip2 = { node: "ip2", state: "notReady", reason: "", checkedAtWallMs: 1 } as const;
    const found = explainFacts(exampleInput(), "address", [{ ...ip2, findings }]);
    const place = found?.explanation.places.find(({ node }) => node === "ip2");
    assert.equal(place?.sentence, `it could not start on ip2: ${problem}`);
  });

  test("what has a history and no configuration is an orphan", () => {
    const status = nodeStatus("ip1", { ...EVERYTHING, gone: ["start 0"] });
    const found = explainFacts(
      exampleInput({ status: status + nodeStatus("ip2", CLONE_ALONE) }),
      "gone",
    );
    assert.equal(found?.explanation.kind, "orphan");
    assert.match(found?.explanation.summary ?? "", /^gone runs on ip1/);
  });
});

test("a decision without a reason is not its own reason", () => {
  const input = exampleInput();
  const transition = scheduleTransition(input);
  const rows = [
    ["restarts on ip1", false, "server runs on ip1 and is about to restart there"],
    [
      "cannot be stopped on ip1",
      true,
      "server runs on ip1, and its next action is blocked: cannot be stopped on ip1",
    ],
  ] as const;
  for (const [reason, isBlocked, says] of rows) {
    const decision = { resource: "server", from: "ip1", to: "ip1", what: "restart" } as const;
    const decisions = [{ ...decision, reason, isBlocked }];
    const facts = { input, transition: { ...transition, decisions } };
    assert.equal(explainResource(facts, "server")?.summary, says);
  }
});

test("of a lost node that may be alive nobody says that a resource runs and stays there", () => {
  const input = exampleInput();
  const nodes = input.nodes.map((node) =>
    node.name === "ip1" ? { name: "ip1", presence: "held" as const } : node,
  );
  const found = explainFacts({ ...input, nodes }, "server");
  const says = "server ran on ip1 when that node was lost, and may still run there";
  assert.equal(found?.explanation.summary, says);
});

suite("explain: time, fencing and capacity", () => {
  const rule = (attributes: string): ExampleParts => ({
    constraints: `<rsc_location id="hours" rsc="web"><rule id="hours-r" score="-INFINITY">
      <date_expression id="hours-d" operation="date_spec"><date_spec id="hours-s" ${attributes}/>
      </date_expression></rule></rsc_location>`,
  });

  test("a rule that never changes anything gives no time", () => {
    const found = explainFacts(exampleInput(rule('hours="0-23"')), "address");
    assert.equal(found?.recheckAtWallMs, null);
  });

  test("a rule on hours gives the time at which it begins or ends to hold", () => {
    const begin = explainFacts(exampleInput(rule('hours="12-13"')), "address");
    assert.equal(begin?.recheckAtWallMs, EXAMPLE_NOW_MS + 2 * 3_600_000);
    // A Monday: until Saturday the hours change nothing.
    const weekend = explainFacts(exampleInput(rule('hours="9-17" weekdays="6-7"')), "address");
    assert.equal(weekend?.recheckAtWallMs, Date.UTC(2026, 0, 10, 9));
  });

  test("a resource without fencing that has to be there is not said to be unmanaged", () => {
    const parts = { properties: { "stonith-enabled": "true" }, status: HALTED };
    const found = explainFacts(exampleInput(parts), "address") ?? assert.fail("not known");
    assert.deepEqual(found.explanation.heldBy, [
      "fencing is on (stonith-enabled) and there is no fence device",
    ]);
  });

  test("what is to run nowhere is not said to start by a move", () => {
    const properties = { "stonith-enabled": "false", "stop-all-resources": "true" };
    const found = explainFacts(exampleInput({ properties, status: HALTED }), "address");
    const remedies = found?.explanation.places.flatMap((place) => place.remedies);
    assert.deepEqual([found?.explanation.places.length, remedies], [2, []]);
  });

  test("a reason names its node, also where an id has the name in it", () => {
    const constraints =
      '<rsc_location id="cli-ban-web-on-ip2" rsc="web" node="ip2" score="-INFINITY"/>';
    const found = explainFacts(exampleInput({ constraints }), "address");
    assert.match(
      found?.explanation.summary ?? "",
      /: not on ip2, because location constraint cli-/,
    );
  });

  test("an address that a node has to ask for first is kept away by no constraint", () => {
    const constraints =
      '<rsc_location id="web-asked-for-by-ip2" rsc="web" node="ip2" score="-INFINITY"/>';
    const found = explainFacts(exampleInput({ constraints }), "address");
    const { summary = "", places = [] } = found?.explanation ?? {};
    const told = [summary, ...places.map(({ sentence }) => sentence)].join("\n");
    assert.match(summary, /ip2 asks the network first whether another host has the address/);
    assert.doesNotMatch(told, /constraint/);
    assert.deepEqual(
      places.flatMap(({ remedies }) => remedies),
      [],
    );
  });

  test("a standby until the agent restarts is ended like others, unless the node leaves", () => {
    for (const [attributes, commands] of [
      [{ standby: "on" }, ["lbctl node unstandby ip2"]],
      [{ standby: "on", shutdown: "1767600000" }, []],
    ] as const) {
      const there = nodeStatus("ip2", CLONE_ALONE, attributes);
      const status = nodeStatus("ip1", EVERYTHING) + there;
      const found = explainFacts(exampleInput({ status }), "address");
      const place = found?.explanation.places.find(({ node }) => node === "ip2");
      const remedies = place?.remedies.map(({ command }) => command);
      assert.deepEqual(remedies, commands);
    }
  });

  test("enabling is proposed for who disables alone", () => {
    const input = exampleInput();
    const [web = assert.fail("no group"), ...others] = input.cib.resources;
    assert.ok(web.kind === "group");
    const stopped = { "target-role": "Stopped" };
    const members = web.members.map((one) =>
      one.id === "server" ? { ...one, meta: stopped } : one,
    );
    const group = { ...web, members, meta: { "target-role": "Started" } };
    const cib = { ...input.cib, resources: [group, ...others] };
    const found = explainFacts({ ...input, cib }, "server");
    const commands = found?.explanation.remedies.map(({ command }) => command);
    assert.deepEqual(commands, ["lbctl resource enable server"]);
  });

  test("a disabled resource leaves a node for the reason that is said", () => {
    const input = exampleInput();
    const resources = input.cib.resources.map((each) =>
      each.id === "web" ? { ...each, meta: { "target-role": "Stopped" } } : each,
    );
    const found = explainFacts({ ...input, cib: { ...input.cib, resources } }, "address");
    const sentences = found?.explanation.places.map(({ sentence }) => sentence);
    assert.deepEqual(sentences, [
      "it has to leave ip1; see the reason above",
      "nothing rules out ip2 itself; see the reason above",
    ]);
  });

  test("too little capacity, for the resource and for what must run beside it", () => {
    const found = explainFacts(limitedInput("495"), "a") ?? assert.fail("not known");
    const place = found.explanation.places.find(({ node }) => node === "ip2");
    assert.equal(
      place?.sentence,
      "it cannot run on ip2: ip2 does not have enough capacity for a and the resources that " +
        "must run beside it (b): " +
        "memory: 505 needed, 500 left",
    );
    const alone = explainFacts(limitedInput("2000"), "b")?.explanation.places[0];
    assert.match(
      alone?.sentence ?? "",
      /ip1 does not have enough capacity for b: memory: 2000 needed, 9/,
    );
  });
});
