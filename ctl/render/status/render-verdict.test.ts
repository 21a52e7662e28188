import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  type ClusterStatus,
  findingOf,
  type ReadinessStatus,
} from "../../../agent/core/model/index.ts";
import { ended, exampleEvents } from "../../../test/agent/example-events.ts";
import { exampleObstacle } from "../../../test/ctl/example-obstacle.ts";
import { EXAMPLE_NOW_MS, EXAMPLE_STATUS } from "../../../test/ctl/example-status.ts";
import { renderMonLine } from "./render-mon.ts";
import { renderVerdict } from "./render-verdict.ts";

const [ADDRESS, WEB] = EXAMPLE_STATUS.resources;
assert.ok(ADDRESS !== undefined && WEB !== undefined);
const [PLACE] = WEB.places;
assert.ok(PLACE !== undefined);
const STOPPED = { ...WEB, role: "Stopped", nodes: [], places: [] };

const READY: ReadinessStatus = {
  node: "p2",
  state: "ready",
  reason: "",
  checkedAtWallMs: EXAMPLE_NOW_MS,
  findings: [],
};
const BROKEN = exampleObstacle("webserver", "no key");

/** The start of a resource on p1, so many milliseconds ago. */
function started(resource: string, agoMs: number): ClusterStatus["operations"][number] {
  const where = { resource, node: "p1", operation: "start", intervalMs: 0 };
  const atWallMs = EXAMPLE_NOW_MS - agoMs;
  return { ...where, outcome: "ok", status: 0, callId: 1, atWallMs, ranForMs: 5 };
}

const FAILED = 'outcome="exited 7" reason="not running"';
const [CRASH = null, FAILURE = null] = exampleEvents(
  `${EXAMPLE_NOW_MS} p1 ringChanged reason=tokenLost silentForMs=1000 peer=p2 peerHad=webserver`,
  `${EXAMPLE_NOW_MS} p1 ${ended("monitor/30000", "webserver", FAILED)}`,
);
const [DISABLED = null] = exampleEvents(
  `${EXAMPLE_NOW_MS} p1 commandGiven by=root command="lbctl resource disable webserver"`,
);
const [TAKEN_BACK = null] = exampleEvents(
  `${EXAMPLE_NOW_MS} p1 cibCommitted by="the cluster" command="takes back all"`,
);
const INTERRUPTION = {
  resources: ["webserver"],
  fromWallMs: EXAMPLE_NOW_MS - 259_201_000,
  untilWallMs: EXAMPLE_NOW_MS - 259_200_000,
  unsureMs: 0,
  cause: CRASH,
};
const AWAY = EXAMPLE_STATUS.nodes.map((node) =>
  node.name === "p1" ? node : { ...node, state: "held", isOnline: false },
);
/** A status in which p2 is not ready because of its own state. */
function withStandby(change: Partial<ClusterStatus["nodes"][number]>): Partial<ClusterStatus> {
  return {
    nodes: EXAMPLE_STATUS.nodes.map((one) =>
      one.name === "p2" ? { ...one, isOnline: true, ...change } : one,
    ),
    readiness: [{ ...READY, state: "notReady", reason: "words that are not read" }],
  };
}

const NO_QUORUM = findingOf("no-quorum", { text: "no quorum" });
const WAITS = findingOf("waits-for-peer", { text: "waiting for node p2" });
const SLOW = findingOf("slow-server", { text: "webserver leaves clients waiting" });

suite("the verdict of lbctl status", () => {
  const rows: readonly (readonly [string, Partial<ClusterStatus>, string, string])[] = [
    [
      "all is well",
      {
        readiness: [READY],
        operations: [started("virtual_ip", 3_600_000), started("webserver", 3_599_000)],
        lastInterruption: INTERRUPTION,
      },
      "good",
      "virtual_ip and webserver run on p1 since 19:25; p2 is ready to take over; " +
        "last interruption 3 days ago, for 1.0 s: p2 stopped answering",
    ],
    [
      "a start by a clock that is an hour ahead",
      { operations: [started("virtual_ip", -3_600_000), started("webserver", -3_600_000)] },
      "good",
      "virtual_ip and webserver run on p1",
    ],
    [
      "a standby that would fail",
      { readiness: [{ ...READY, state: "notReady", findings: [BROKEN] }] },
      "warning",
      "virtual_ip and webserver run on p1; p2 could NOT take over: webserver: no key",
    ],
    [
      "the active node is lost, and no device has fenced it yet",
      {
        nodes: EXAMPLE_STATUS.nodes.map((node) =>
          node.name === "p1" ? { ...node, state: "UNCLEAN", isOnline: false } : node,
        ),
      },
      "bad",
      "virtual_ip and webserver were on p1, which is lost and has to be fenced first",
    ],
    [
      "a standby that is away",
      withStandby({ state: "standby", isStandby: true }),
      "warning",
      "virtual_ip and webserver run on p1; p2 could NOT take over: it is in standby",
    ],
    [
      "nothing runs a resource, and the cluster knows why",
      { resources: [ADDRESS, STOPPED], findings: [NO_QUORUM, WAITS], pending: ["due"] },
      "bad",
      "p1 does not run webserver: waiting for node p2; virtual_ip runs on p1",
    ],
    [
      "the resource's own reason",
      {
        resources: [
          {
            ...STOPPED,
            reason: "stays stopped: it has failed on p1 and p2",
            why: "it has failed on p1 and p2",
          },
        ],
      },
      "bad",
      "No node runs webserver: it has failed on p1 and p2",
    ],
    [
      "on its way",
      { resources: [ADDRESS, STOPPED], pending: ["start of webserver on p1"] },
      "bad",
      "No node runs webserver yet: start of webserver on p1; virtual_ip runs on p1",
    ],
    [
      "a start that takes long",
      {
        resources: [ADDRESS, { ...WEB, places: [{ ...PLACE, role: "Starting" }] }],
        pending: ["start of webserver on p1"],
      },
      "warning",
      "No node runs webserver yet: start of webserver on p1; virtual_ip runs on p1",
    ],
    [
      "a lost node may still run it",
      { resources: [STOPPED], nodes: AWAY },
      "bad",
      "p1 does not run webserver, and whether p2 does is unknown",
    ],
    [
      "it runs, and does not serve",
      { findings: [SLOW] },
      "bad",
      "virtual_ip and webserver run on p1; but webserver leaves clients waiting",
    ],
    [
      "an interruption that goes on",
      {
        resources: [{ ...STOPPED, reason: "it failed" }],
        lastInterruption: {
          ...INTERRUPTION,
          fromWallMs: EXAMPLE_NOW_MS - 300_000,
          untilWallMs: 0,
        },
      },
      "bad",
      "No node runs webserver: it failed; " +
        "clients have been without webserver since 20:19: p2 stopped answering",
    ],
    [
      "an interruption that has just ended, and whose end is not known yet",
      { lastInterruption: { ...INTERRUPTION, untilWallMs: 0 } },
      "good",
      "virtual_ip and webserver run on p1",
    ],
    [
      "clients miss what somebody has disabled",
      {
        resources: [ADDRESS, { ...STOPPED, isDisabled: true }],
        lastInterruption: { ...INTERRUPTION, untilWallMs: 0, cause: DISABLED },
      },
      "warning",
      "virtual_ip runs on p1; " +
        "clients have been without webserver since Tue 2026-11-17 20:24: " +
        'root typed "lbctl resource disable webserver"',
    ],
    [
      "an interruption by what the cluster does without a command",
      { lastInterruption: { ...INTERRUPTION, cause: TAKEN_BACK } },
      "good",
      "virtual_ip and webserver run on p1; " +
        "last interruption 3 days ago, for 1.0 s: the cluster takes back all",
    ],
    [
      "a standby that is lost and still answers",
      withStandby({ state: "held", isOnline: false }),
      "warning",
      "virtual_ip and webserver run on p1; p2 is not heard, and may be running",
    ],
    [
      "an interruption that a failure on a node began",
      { lastInterruption: { ...INTERRUPTION, cause: FAILURE } },
      "good",
      "virtual_ip and webserver run on p1; " +
        "last interruption 3 days ago, for 1.0 s: on p1 webserver failed: not running",
    ],
    [
      "each node stands by for something, and one is not ready",
      {
        resources: [ADDRESS, { ...WEB, nodes: ["p2"] }],
        readiness: [{ ...READY, node: "p1", state: "notReady", findings: [BROKEN] }, READY],
      },
      "warning",
      "virtual_ip runs on p1; webserver runs on p2; " +
        "p1 could NOT take over: webserver: no key; p2 is ready to take over",
    ],
    ["a new cluster", { resources: [] }, "good", "Nothing is configured to run"],
    [
      "a new cluster whose first node waits for the other one",
      { resources: [], findings: [WAITS] },
      "bad",
      "Nothing is configured to run",
    ],
  ];
  for (const [name, changes, tone, text] of rows) {
    test(name, () => {
      assert.deepEqual(renderVerdict({ ...EXAMPLE_STATUS, ...changes }), { text, tone });
    });
  }
});

suite("clients that are not served", () => {
  const [cause = null] = exampleEvents("1 p1 clientsUnserved node=p1 cause=wayIn outcome=noAnswer");
  const other = findingOf("own-link-down", { summary: "link", text: "the link is down" });
  const unserved = findingOf("clients-not-served", { summary: "why", text: "why (2 s ago)" });
  const status = { ...EXAMPLE_STATUS, findings: [other, unserved] };

  test("come first, with the time since when, and without an earlier interruption", () => {
    const open = { ...INTERRUPTION, fromWallMs: EXAMPLE_NOW_MS, untilWallMs: 0, cause };
    assert.match(renderVerdict({ ...status, lastInterruption: open }).text, /^Why \(since \d\d:/);
    const { text } = renderVerdict({ ...status, lastInterruption: INTERRUPTION });
    assert.match(text, /^Why \(2 s ago\)(?!.*interruption)/);
  });

  test("come first in the line for monitoring", () => {
    assert.deepEqual(renderMonLine(status), {
      line: "CLUSTER WARN: why (2 s ago), link",
      isOk: false,
    });
  });
});

test("a lost node whose addresses are silent is not said to serve", () => {
  const away = findingOf("peer-away", { node: "p1", text: "lost", affects: "service" });
  const { text } = renderVerdict({ ...EXAMPLE_STATUS, findings: [away] });
  assert.match(text, /were on p1, which is lost and does not answer/);
  assert.doesNotMatch(text, /is ready/);
});
