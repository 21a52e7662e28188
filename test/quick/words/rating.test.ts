/** The rating of the pair, and everything that shows it, in the situations of a pair. */
import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  type AgentState,
  type AlertsEvent,
  describeStatus,
  lineOf,
  NO_ALERTS,
  stepAlerts,
} from "../../../agent/core/agent/index.ts";
import { mergeCauses, ratePair } from "../../../agent/core/inspection/index.ts";
import type { Alert, Primitive } from "../../../agent/core/model/index.ts";
import { CLUSTER_METRICS, renderMetrics } from "../../../ctl/render/render-metrics.ts";
import { renderMonLine, renderRatedLine } from "../../../ctl/render/status/render-mon.ts";
import { judgeStatus } from "../../../ctl/render/status/render-verdict.ts";
import { ended as endedLine, exampleEvents } from "../../support/agent/example-events.ts";
import { EXAMPLE_NOW_MS } from "../../support/ctl/example-status.ts";
import { listStatuses } from "./examples.ts";
import {
  alone,
  attribute,
  configured,
  type Edit,
  ended,
  healthyPair,
  NOW,
  obstacles,
  SECOND_ADDRESS,
  STOPPED,
  set,
  VIP,
  WEB,
  watched,
  within,
} from "./pair-states.ts";
import { SITUATIONS } from "./situations.ts";

const stateOf = (...edits: readonly Edit[]): AgentState =>
  edits.reduce((next, edit) => edit(next), healthyPair());
const off = (one: Primitive): Primitive => ({ ...one, meta: { "target-role": "Stopped" } });
const ONLY_VIP: Edit = (state) =>
  within("localHistory", { resources: state.localHistory.resources.slice(0, 1) })(state);
const grouped = (...members: readonly Primitive[]): Edit =>
  configured({ resources: [{ kind: "group", id: "site", members, meta: {} }] });
const HELPER = { ...WEB, id: "shipper", agent: { ...WEB.agent, type: "Dummy" } };
const BOTH_STANDBY = [attribute("standby", "ip1", "ip2"), STOPPED];
const RESTARTING = [
  ended({ outcome: { kind: "exited", status: 1 }, changedAt: NOW }),
  set({ isPlanDue: true }),
];
const FIREWALL = watched({ kind: "page" }, { here: "refused", there: "ok" });

suite("the rating of a pair", () => {
  const named = (name: string) => [name, SITUATIONS[name] ?? assert.fail(name)] as const;
  const rows: readonly (readonly [string, readonly Edit[], string])[] = [
    [...named("all is well"), "protected"],
    [...named("the standby lacks a key"), "at-risk"],
    [...named("the standby has crashed"), "at-risk"],
    [...named("only the heartbeat is cut"), "at-risk"],
    [...named("a firewall shuts clients out"), "not-served"],
    [...named("the server has ended"), "not-served"],
    [...named("both in standby"), "not-served"],
    [...named("the address and the server are on different hosts"), "not-served"],
    [...named("the agent starts"), "unknown"],
    [...named("the cable is out"), "unknown"],
    [...named("a stop has failed"), "unknown"],
    [...named("a start without the other node"), "unknown"],
    [...named("without the other node and the witness"), "unknown"],
    [...named("the active node has to be fenced"), "unknown"],
    [...named("all resources are kept stopped"), "disabled"],
    ["the server is disabled", [configured({ resources: [VIP, off(WEB)] }), ONLY_VIP], "disabled"],
    [
      "the address depends on what is disabled",
      [grouped(off(HELPER), VIP, WEB), STOPPED],
      "disabled",
    ],
    ["a helper is disabled", [grouped(VIP, WEB, off(HELPER))], "protected"],
    [
      "a helper is disabled, and nothing can run",
      [grouped(VIP, WEB, off(HELPER)), ...BOTH_STANDBY],
      "not-served",
    ],
    ["a start is due after a new ring", [STOPPED, within("meeting", { beganAt: NOW })], "unknown"],
    ["a server that has failed is restarted", RESTARTING, "unknown"],
    [
      "the same, after clients were seen to fail",
      [...RESTARTING, set({ servedAgainAt: NOW })],
      "not-served",
    ],
    ["a start has been due for minutes", [STOPPED], "not-served"],
    ["a lone node's server fails", [FIREWALL, alone("goodbye", "gone")], "not-served"],
    [
      "a lone node has lost its gateway, too",
      [watched({ kind: "gateway" }, { here: "noAnswer", there: "ok" }), alone("tokenLost", "gone")],
      "unknown",
    ],
  ];
  for (const [name, edits, level] of rows) {
    test(`${name}: ${level}`, () => {
      assert.equal(ratePair(describeStatus(stateOf(...edits), NOW)).level, level);
    });
  }

  test("the same typo on both hosts is one warning, also once it has stopped everything", () => {
    const typo = { severity: "blocks", problem: "a.conf:1: oops", remedy: "nginx -t" } as const;
    const broken = [obstacles("here", typo), obstacles("there", typo)];
    for (const edits of [broken, [...broken, STOPPED]]) {
      const status = describeStatus(stateOf(...edits), NOW);
      const shown = mergeCauses(status, status.findings);
      assert.deepEqual(
        shown.map(({ fix }) => fix),
        ["on both hosts: nginx -t"],
      );
    }
  });

  for (const [name, ...codes] of [
    ["banned from the standby", "standby-not-ready"],
    ["banned from both nodes", "stopped-resource"],
    ["neither host can ping", "stopped-resource"],
    ["both in standby", "both-standby"],
    ["all resources are kept stopped", "switched-on"],
    ["fencing without a device", "no-fence-device"],
    ["no quorum", "no-quorum", "peer-away"],
    ["without the other node and the witness", "witness-withholds", "peer-away"],
    ["a stop has failed", "failed-resource"],
    ["another key", "peer-away"],
    ["packets of a stranger", "peer-away", "refused-packets"],
    ["the witness is silent", "witness-silent"],
    ["a watchdog does not work", "standby-not-ready"],
    ["the disk is read-only", "disk-failed"],
    ["the standby lacks an SELinux boolean", "selinux-differs"],
  ] as const) {
    test(`${name}: one warning for each cause`, () => {
      const status = describeStatus(stateOf(...named(name)[1]), NOW);
      const shown = mergeCauses(status, status.findings);
      assert.deepEqual(
        shown.map(({ code }) => code),
        codes,
      );
      assert.equal(shown[0]?.affects, status.findings[0]?.affects);
    });
  }

  test("an address that is added later does not change since when the pair serves", () => {
    const added: Edit = (state) => {
      const resources = state.localHistory.resources.map((one) => {
        const records = one.records.map((record) => ({
          ...record,
          changedAtWallMs: EXAMPLE_NOW_MS,
        }));
        return one.resource === "second_ip" ? { ...one, records } : one;
      });
      return within("localHistory", { resources })(state);
    };
    const [before, after] = [[], [SECOND_ADDRESS, added]].map((edits) => {
      const status = { ...describeStatus(stateOf(...edits), NOW), nowWallMs: EXAMPLE_NOW_MS };
      return judgeStatus(status).state;
    });
    assert.match(before ?? "", /^Serving on ip1 since /);
    assert.equal(after, before);
  });

  test("mon -s names the cause, and not what follows from it", () => {
    const { line } = renderMonLine(describeStatus(stateOf(...BOTH_STANDBY), NOW));
    assert.match(line, /^CLUSTER WARN: .*are in standby/);
    assert.doesNotMatch(line, /stopped resource/);
  });

  test("mon -s warns in every situation with a finding that affects anything", () => {
    for (const [name, status] of listStatuses()) {
      const isHarmless = status.findings.every(({ affects }) => affects === "nothing");
      assert.equal(renderMonLine(status).isOk, isHarmless, name);
    }
  });

  test("the headline, mon -s --critical and the metric agree in every situation", () => {
    for (const [name, status] of listStatuses()) {
      const isOutage = ratePair(status).level === "not-served";
      const metrics = renderMetrics(CLUSTER_METRICS, { status, certificates: [] });
      const shown = [
        judgeStatus(status).state.startsWith("CLIENTS ARE NOT SERVED"),
        renderRatedLine(status).exitCode === 2,
        metrics.includes("\nlb_cluster_clients_unserved 1\n"),
      ];
      assert.deepEqual(shown, [isOutage, isOutage, isOutage], name);
      assert.match(renderMonLine(status).line, isOutage ? /^CLUSTER WARN/ : /^CLUSTER (OK|WARN)/);
    }
  });
});

suite("messages about an outage", () => {
  const recipients = [{ id: "ops", value: "ops@example.com", options: {}, meta: {} }];
  const mail: Alert = { id: "m", path: "mail", options: {}, meta: {}, recipients };

  /** A node whose situation changes, and the codes of the news in each of its messages. */
  function open(...always: readonly Edit[]) {
    const messages: string[] = [];
    let [alerts, now, problem] = [NO_ALERTS, NOW, ""];
    let agent = stateOf();
    const take = (event: AlertsEvent): void => {
      const next = stepAlerts(alerts, event, { agent, now });
      alerts = next.alerts;
      for (const call of next.calls) {
        const news = call.message.kind === "news" ? call.message.news : [];
        if (problem === "") messages.push(news.map(({ code }) => code).join(" "));
        take({ kind: "ended", line: lineOf(call), problem });
      }
    };
    const stay = (seconds: number, ...edits: readonly Edit[]): void => {
      agent = stateOf(...edits, ...always, configured({ alerts: [mail] }));
      for (const end = now + seconds * 1000; now < end; now += 1000) take({ kind: "timePassed" });
    };
    const happen = (line: string): void =>
      take({ kind: "happened", events: exampleEvents(`${now + agent.wallAheadMs} ${line}`) });
    stay(1);
    return { messages, stay, happen, fail: (why: string) => (problem = why) };
  }
  const LESSER = "ip1 strayAddress ip=192.0.2.99";
  const FAILURE = endedLine("start", "webserver", 'outcome="exited 1"');

  for (const [name, edits] of [
    ["a firewall", [FIREWALL]],
    ["nothing runs", BOTH_STANDBY],
  ] as const) {
    test(`${name}: its start and its end get through after ten lesser messages`, () => {
      const node = open();
      for (let count = 0; count < 10; count++) node.happen(LESSER);
      node.stay(5, ...edits);
      assert.match(node.messages.slice(6).join(), /^[^,]*clientsUnserved$/);
      node.stay(60, ...edits);
      node.stay(10);
      assert.deepEqual(node.messages.slice(7), ["outage"]);
    });
  }

  test("the failures of both nodes are in the one message of the DC", () => {
    const sent = [open(), open(set({ dc: "ip2" }))].map((node) => {
      node.stay(1, FIREWALL);
      for (const name of ["ip1", "ip2", "ip1"]) node.happen(`${name} ${FAILURE}`);
      node.stay(30, FIREWALL);
      node.stay(30);
      return node.messages;
    });
    assert.deepEqual(sent, [["operationFinished operationFinished clientsUnserved", "outage"], []]);
  });

  test("a move that does not help is part of the outage, and gets no message of its own", () => {
    const subject = { kind: "page", resource: WEB.id, name: "/", port: 80 } as const;
    const cause = { subject, outcome: "refused", detail: "" } as const;
    const trial = { hold: "away", percent: 0, result: null, futile: [] } as const;
    const moved = within("serviceWatch", {
      departure: { node: "ip2", cause, at: NOW, count: 1, ...trial },
    });
    const node = open();
    node.stay(1, moved);
    node.happen("ip1 serviceLeaves node=ip2");
    node.stay(4, moved);
    node.stay(10, moved, FIREWALL);
    assert.deepEqual(node.messages, ["serviceLeaves clientsUnserved"]);
  });

  test("a site that keeps flapping gets 12 messages in ten minutes, and is not called well", () => {
    const node = open();
    for (let round = 0; round < 45; round++) {
      node.stay(10, FIREWALL);
      assert.match(node.messages.at(-1) ?? "", /clientsUnserved$/);
      node.stay(10);
    }
    assert.ok(node.messages.length <= 2 * 12, `${node.messages.length}`);
    node.stay(400);
    assert.match(node.messages.at(-1) ?? "", /outage$/);
  });

  test("a recipient that was has long been out of reach is tried at once", () => {
    const node = open();
    node.fail("no route");
    node.happen(LESSER);
    node.stay(220);
    node.fail("");
    node.stay(5, FIREWALL);
    assert.deepEqual(node.messages, ["strayAddress clientsUnserved"]);
  });

  test("an active node that is lost, and is not taken over, is reported", () => {
    const node = open();
    node.stay(25, ...(SITUATIONS["the active node has to be fenced"] ?? []));
    assert.deepEqual(node.messages, ["clientsUnserved"]);
  });

  test("a disabled service and a fault of two seconds begin no outage", () => {
    const node = open();
    node.stay(60, configured({ resources: [VIP, off(WEB)] }), ONLY_VIP);
    node.stay(2, FIREWALL);
    node.stay(60);
    assert.deepEqual(node.messages, []);
  });
});
