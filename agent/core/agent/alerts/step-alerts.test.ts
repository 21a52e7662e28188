import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  CRASH_AND_KILL,
  ended,
  exampleEvents,
} from "../../../../test/support/agent/example-events.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import type { Alert, AlertCall } from "../../model/index.ts";
import { initialAgent } from "../state/agent-state.ts";
import { type AlertsEvent, lineOf, listSilent, NO_ALERTS, stepAlerts } from "./step-alerts.ts";

const SCRIPT: Alert = { id: "s", path: "/bin/tell", options: {}, meta: {}, recipients: [] };
const MAIL: Alert = {
  ...SCRIPT,
  id: "m",
  path: "mail",
  recipients: [{ id: "ops", value: "ops@example.com", options: {}, meta: {} }],
};
const LOST = "ringChanged ring=1.3 members=ip1 reason=tokenLost silentForMs=1000 peer=ip2";
const JOINED = 'ringChanged ring=1.2 members="ip1 ip2" reason=joined';

/** Node ip1 with these alerts; each call ends as `answer` says, "" being well. */
function open(
  alerts: readonly Alert[],
  answer: (call: AlertCall) => string | null = () => "",
  { dc = null, localNode = "ip1" }: { dc?: string | null; localNode?: string } = {},
) {
  const cib = { ...EXAMPLE_START.cib, properties: { "stonith-enabled": "false" }, alerts };
  const agent = { ...initialAgent({ ...EXAMPLE_START, cib, localNode }, 0, 0), dc };
  let state = NO_ALERTS;
  let wakeAt: number | null = null;
  const calls: AlertCall[] = [];
  const take = (event: AlertsEvent, now: number): void => {
    const next = stepAlerts(state, event, { agent, now });
    ({ alerts: state, wakeAt } = next);
    calls.push(...next.calls);
    for (const call of next.calls) {
      const problem = answer(call);
      if (problem !== null) take({ kind: "ended", line: lineOf(call), problem }, now);
    }
  };
  return {
    calls,
    happen: (lines: readonly string[], now = 0) =>
      take({ kind: "happened", events: exampleEvents(...lines) }, now),
    pass: (now: number) => take({ kind: "timePassed" }, now),
    wakeAt: () => wakeAt,
    silent: () => listSilent(state),
  };
}

const factsOf = (calls: readonly AlertCall[]) =>
  calls.flatMap(({ message }) => (message.kind === "facts" ? [message.facts] : []));
const textsOf = (calls: readonly AlertCall[]) =>
  calls.flatMap(({ message }) => (message.kind === "news" ? message.news : [])).map((n) => n.text);

suite("facts for alert agents of Pacemaker", () => {
  const resource = { kind: "resource", node: "ip1", rsc: "web", exec_time: "100", status: "0" };
  const rows = [
    [JOINED, { kind: "node", node: "ip2", nodeid: "2", desc: "member" }],
    [
      ended("start", "web"),
      { ...resource, task: "start", interval: "0", desc: "ok", rc: "0", target_rc: "0" },
    ],
    [
      ended("monitor/30000", "web", 'outcome="exited 7"'),
      {
        ...resource,
        task: "monitor",
        interval: "30000",
        desc: "not running",
        rc: "7",
        target_rc: "0",
      },
    ],
    [
      ended("stop", "web", "outcome=timedOut"),
      {
        ...resource,
        task: "stop",
        interval: "0",
        desc: "Timed Out",
        rc: "1",
        target_rc: "0",
        status: "2",
      },
    ],
    [
      "fencingEnded target=ip2 method=reboot isOk=true",
      {
        kind: "fencing",
        node: "ip2",
        task: "reboot",
        rc: "0",
        desc: "Operation reboot requested by ip1 for peer ip2: OK",
      },
    ],
  ] as const;
  for (const [line, expected] of rows) {
    test(line, () => {
      const node = open([SCRIPT]);
      node.happen(["1 ip1 ringChanged ring=1.1 members=ip1 reason=started", `2 ip1 ${line}`]);
      const [first, second] = factsOf(node.calls);
      assert.equal(first?.["desc"], "member");
      assert.deepEqual(second, { ...expected, node_sequence: "2" });
    });
  }

  test("no call for a probe that finds nothing, for the other node, or for a silent alert", () => {
    const quiet = { ...SCRIPT, id: "q", meta: { enabled: "false" } };
    const node = open([SCRIPT, quiet]);
    node.happen([`1 ip1 ${ended("monitor", "web", 'outcome="exited 7"')}`]);
    node.happen([`2 ip2 ${ended("start", "web")}`]);
    assert.deepEqual(node.calls, []);
    node.happen([`3 ip1 ${ended("start", "web")}`]);
    assert.deepEqual(node.calls.map(lineOf), ["s"]);
  });

  test("attributes are told only where they are selected, by name", () => {
    const select = ["attributes"] as const;
    const named = { ...SCRIPT, id: "named", select, attributes: ["pingd"] };
    const node = open([SCRIPT, { ...SCRIPT, id: "all", select }, named]);
    node.happen(["1 ip1 attributeChanged name=load value=5", `2 ip1 ${ended("start", "web")}`]);
    node.happen(["3 ip1 attributeChanged name=pingd value=0"]);
    assert.deepEqual(node.calls.map(lineOf), ["s", "all", "all", "named"]);
  });
});

suite("news for people", () => {
  test("a takeover is one message, with the length of the interruption", () => {
    const node = open([MAIL]);
    node.happen(CRASH_AND_KILL.slice(1, 7));
    assert.equal(node.calls.length, 1);
    assert.deepEqual(textsOf(node.calls), [
      "ip2 stopped answering, last heard 1.0 s before",
      "clients were without vip, web for 1.1 s",
    ]);
    node.happen(CRASH_AND_KILL.slice(7));
    assert.deepEqual(textsOf(node.calls).slice(2), [
      "web failed: not running",
      "clients were without web for 0.1 s",
    ]);
  });

  test("after dead backends, the message names them, and not an address that never failed", () => {
    const node = open([MAIL]);
    const fault = "cause=members resource=web name=app port=0 outcome=refused";
    node.happen([
      `10000 ip1 clientsUnserved node=ip1 ${fault} clients=most failedMsAgo=0 servedMsAgo=0`,
      "12000 ip1 clientsServed node=ip1 servedMsAgo=0",
    ]);
    assert.match(textsOf(node.calls).join(), /^clients were not served for 2.0 s: .*\bapp\b/);
  });

  test("an interruption that somebody wanted is none, whichever node tells it first", () => {
    const node = open([MAIL]);
    node.happen([
      `1000 ip1 ${ended("stop", "web", "ranForMs=60")}`,
      `1200 ip1 ${ended("start", "web")}`,
    ]);
    node.happen(['900 ip2 cibCommitted by="root via lbctl on ip2"', "901 ip2 transitionStarted"]);
    assert.deepEqual(node.calls, []);
  });

  const BACK = "4000 ip1 ringChanged ring=1.4 reason=joined";
  for (const [later, texts] of [
    [[BACK, "990 ip2 restarting"], []],
    [[], ["the agent of ip2 stopped responding"]],
    [[BACK, "-60000 ip2 restarting"], ["the agent of ip2 stopped responding"]],
  ] as const) {
    test(`an agent is gone, and then [${later}] happens: [${texts}]`, () => {
      const node = open([MAIL]);
      node.happen(["1000 ip1 ringChanged ring=1.3 members=ip1 reason=peerUnwell peer=ip2"]);
      node.happen(later, 3000);
      node.pass(node.wakeAt() ?? 200_000);
      assert.deepEqual(textsOf(node.calls), texts);
    });
  }

  test("a slow restart of the standby's agent is no news, though its events come late", () => {
    const node = open([MAIL]);
    node.happen(["1000 ip1 ringChanged ring=1.3 members=ip1 reason=peerUnwell peer=ip2"]);
    node.pass(20_000);
    node.happen([BACK, "990 ip2 restarting"], 21_000);
    node.pass(200_000);
    assert.deepEqual(node.calls, []);
  });

  test("an agent that is gone, and the takeover that follows, are one message", () => {
    const node = open([MAIL]);
    node.happen(CRASH_AND_KILL.slice(1, 7).map((line) => line.replace("tokenLost", "peerUnwell")));
    node.pass(200_000);
    assert.deepEqual([node.calls.length, textsOf(node.calls).length], [1, 2]);
  });

  test("an agent that a command has restarted may take a minute", () => {
    const node = open([MAIL]);
    node.happen([
      "900 ip1 commandGiven what=useClusterFile by=root",
      "1000 ip1 ringChanged ring=1.3 members=ip1 reason=peerUnwell peer=ip2",
      "2000 ip1 takeoverWithheld peer=ip2 isOver=false reason=restarts",
    ]);
    node.pass(59_000);
    node.happen([BACK], 60_000);
    node.happen(["990 ip2 restarting"], 62_000);
    node.pass(200_000);
    assert.deepEqual(node.calls, []);
  });

  const LEFT = "1000 ip1 ringChanged ring=1.3 members=ip1 reason=goodbye peer=ip2";
  test("a node that is stopped, and is back within ten minutes, is no news", () => {
    const node = open([MAIL], () => "", { dc: "ip1" });
    node.happen([LEFT]);
    node.pass(590_000);
    node.happen([BACK], 595_000);
    node.pass(2_000_000);
    assert.deepEqual(node.calls, []);
  });

  test("a node that is stopped and forgotten is news, and so is its return", () => {
    const node = open([MAIL], () => "", { dc: "ip1" });
    node.happen([LEFT]);
    node.pass(600_000);
    node.happen([`700000 ip1 ${JOINED}`], 700_000);
    assert.deepEqual(textsOf(node.calls), [
      "ip2 left the cluster, and is not back after 10 min: ip1 has no standby",
      "ip1 and ip2 see each other",
    ]);
  });

  test("the return of a host that was taken over is one message, which says what happened", () => {
    const node = open([MAIL], () => "", { dc: "ip1" });
    node.happen(
      [
        `1000 ip1 ${LOST} peerHad=vip`,
        "1001 ip1 takeoverAllowed forwardsOld=true",
        `1020 ip1 ${ended("start", "vip")}`,
      ],
      1020,
    );
    node.happen([`2020 ip1 ${JOINED}`], 2020);
    const events = [
      "2000 ip2 paused gapMs=2500 isAgentAlone=false",
      "2001 ip2 resourcesDropped resources=vip",
      `2011 ip2 ${ended("stop", "vip")}`,
      "2021 ip2 dcChanged dc=ip1",
      "2025 ip2 drainBegun connections=7 followsTakeover=true",
    ];
    for (const line of [...events, "2030 ip2 transitionFinished"]) node.happen([line], 2100);
    assert.deepEqual(
      textsOf(node.calls).filter((text) => text.includes("see each other")),
      ["ip2 was paused for 2.5 s; its 7 open connections were kept; ip1 and ip2 see each other"],
    );
  });

  const GIVEN_UP = [
    "2000 ip1 paused gapMs=2300 isAgentAlone=false",
    "2001 ip1 ringChanged ring=1.3 members=ip1 reason=peerTimedOut peer=ip2",
  ];
  const LOST_THERE = "1900 ip2 ringChanged ring=2.3 members=ip2 reason=tokenLost peer=ip1";
  test("a node that was paused leaves the news of that to its peer", () => {
    const node = open([MAIL], () => "", { dc: "ip2" });
    node.happen([...GIVEN_UP, `2020 ip1 ${JOINED}`], 2020);
    node.happen([LOST_THERE, `2020 ip2 ${JOINED}`], 3000);
    node.pass(200_000);
    assert.deepEqual(node.calls, []);
  });

  test("the same holds for a loss of its address that it logs after they have met", () => {
    const node = open([MAIL], () => "", { dc: "ip2" });
    node.happen([...GIVEN_UP, `2020 ip1 ${JOINED}`, LOST_THERE, `2020 ip2 ${JOINED}`], 2020);
    node.happen(["2030 ip1 leaseLost ip=vip reason=late"], 2030);
    node.pass(200_000);
    assert.deepEqual(node.calls, []);
  });

  test("an address that a later pause has cost is news, if the peer has lost nobody", () => {
    const node = open([MAIL], () => "", { dc: "ip2" });
    node.happen([...GIVEN_UP, `2020 ip1 ${JOINED}`, LOST_THERE, `2020 ip2 ${JOINED}`], 3000);
    node.happen(["9000 ip1 paused gapMs=1900", "9001 ip1 leaseLost ip=vip reason=late"], 9001);
    node.pass(200_000);
    assert.deepEqual(textsOf(node.calls), ["lost the address vip: late"]);
  });

  test("it sends that news itself if the peer stays away", () => {
    const node = open([MAIL]);
    node.happen(GIVEN_UP, 2020);
    node.pass(17_020);
    assert.deepEqual(textsOf(node.calls), ["ip2 lost contact with ip1"]);
  });

  for (const [bootedMsAgo, count] of [
    [20_000, 1],
    [86_400_000, 0],
  ]) {
    test(`both agents start ${bootedMsAgo} ms after a boot: ${count} messages`, () => {
      const node = open([MAIL], () => "", { dc: "ip1" });
      node.happen([
        `1000 ip1 agentStarted bootedMsAgo=${bootedMsAgo}`,
        "1100 ip1 ringChanged ring=1.1 members=ip1 reason=started",
      ]);
      node.happen([BACK], 3000);
      assert.equal(node.calls.length, count);
    });
  }

  test("the two interruptions of a drill are none", () => {
    const node = open([MAIL]);
    node.happen([
      "1000 ip2 drillBegun drill=d scenario=switchover node=ip1",
      "1010 ip1 transitionStarted",
      `1100 ip1 ${ended("stop", "web")}`,
      `1200 ip2 ${ended("start", "web")}`,
      "9000 ip1 transitionStarted",
      `9100 ip2 ${ended("stop", "web")}`,
      `9200 ip1 ${ended("start", "web")}`,
    ]);
    assert.deepEqual(textsOf(node.calls), []);
  });

  test("a server that a drill kills is no news, and a drill that goes wrong is", () => {
    const node = open([MAIL]);
    node.happen([
      "1000 ip1 drillBegun drill=d scenario=server-killed node=ip1",
      `1100 ip1 ${ended("monitor/30000", "web", 'outcome="exited 7"')}`,
      `1200 ip1 ${ended("start", "web")}`,
      "2000 ip1 drillEnded drill=d scenario=server-killed problem=late",
    ]);
    assert.deepEqual(textsOf(node.calls), ["drill server-killed ended early: late"]);
  });

  test("what does not arrive comes again, with later news; then it is a finding", () => {
    let problem = "no route";
    const node = open([MAIL], () => problem);
    node.happen([`1 ip1 ${LOST}`]);
    assert.deepEqual([node.calls.length, node.wakeAt()], [1, 30_000]);
    node.happen([`2 ip1 ${JOINED}`, "3 ip1 hostResets"], 10);
    node.pass(30_000);
    assert.deepEqual([node.calls.length, node.wakeAt(), node.silent()], [2, 90_000, []]);
    node.pass(90_000);
    const text = "Alerts do not reach ops, 3 times in a row: no route";
    assert.deepEqual(
      node.silent().map((each) => each.text),
      [text],
    );
    problem = "";
    node.pass(210_000);
    assert.deepEqual(textsOf(node.calls.slice(3)).length, 2);
    assert.deepEqual([node.silent(), node.wakeAt()], [[], null]);
  });

  test("news of an outage is tried each minute for an hour, and then like other news", () => {
    const node = open([MAIL], () => "status 500");
    const countCalls = (fromMs: number, untilMs: number): number => {
      const before = node.calls.length;
      for (let now = fromMs; now < untilMs; now += 30_000) node.pass(now);
      return node.calls.length - before;
    };
    node.happen(CRASH_AND_KILL.slice(1, 7));
    assert.equal(countCalls(0, 3_600_000), 60);
    assert.equal(countCalls(3_600_000, 14_400_000), 3);
    node.happen(CRASH_AND_KILL.slice(7), 14_400_000);
    assert.equal(countCalls(14_400_000, 15_000_000), 10);
  });

  test("a storm is six messages in ten minutes, and the last one has all the rest", () => {
    const node = open([MAIL]);
    for (let each = 0; each < 60; each++) node.happen([`${each + 1} ip1 ${LOST}`], each * 1000);
    assert.deepEqual([node.calls.length, node.wakeAt()], [6, 600_000]);
    node.pass(600_000);
    const last = node.calls.at(-1);
    assert.deepEqual([textsOf(node.calls.slice(6)).length, last?.joined], [50, 4]);
  });

  test("at most four agents run at once, and one for each recipient", () => {
    const alerts = ["a", "b", "c", "d", "e"].map((id) => ({ ...SCRIPT, id }));
    const node = open(alerts, () => null);
    node.happen([`1 ip1 ${ended("start", "web")}`, `2 ip1 ${ended("start", "vip")}`]);
    assert.deepEqual(node.calls.map(lineOf), ["a", "b", "c", "d"]);
  });
});
