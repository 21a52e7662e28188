/** What the status says about clients: the end of an outage, failing parts, and the advice. */
import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  type AgentState,
  describeStatus,
  listUntriedBackends,
  stepAgent,
} from "../../../agent/core/agent/index.ts";
import { noteDownBackends } from "../../../agent/core/deployment/index.ts";
import { ratePair } from "../../../agent/core/inspection/index.ts";
import { causeWordsOf } from "../../../agent/core/journal/index.ts";
import type { ClientCounts } from "../../../agent/core/model/index.ts";
import { judgeStatus } from "../../../ctl/render/status/render-verdict.ts";
import { exampleEvents } from "../../support/agent/example-events.ts";
import {
  type Edit,
  healthyPair,
  inspected,
  NOW,
  obstacles,
  PASSIVE,
  set,
  WEB,
  watched,
  within,
} from "./pair-states.ts";

const TIME = { kind: "timePassed", wallMs: NOW + healthyPair().wallAheadMs } as const;
const apply = (state: AgentState, ...edits: readonly Edit[]): AgentState => {
  const next = edits.reduce((one, edit) => edit(one), set({ isWatchShared: true })(state));
  const serviceWatch = { ...next.serviceWatch, focus: [{ key: "any", everyMs: 1000 }] };
  return stepAgent({ ...next, serviceWatch }, TIME, NOW).state;
};
const statusOf = (...edits: readonly Edit[]) => describeStatus(apply(healthyPair(), ...edits), NOW);

const GROUP = {
  ...{ resource: WEB.id, name: "t2", members: ["10.0.0.2:8090", "10.0.0.3:8090"], count: 2 },
  ...{ parts: ["/t2/api"], pages: [`page ${WEB.id} /t2/api 80`] },
};

/** The active host has these counts. */
function counting(more: Partial<ClientCounts>): Edit {
  const numbers = { percent: 100, good: 60, bad: 0, usual: 1000, isAnswering: true };
  const counts = [{ resource: WEB.id, state: "served", ...numbers, ...more } as const];
  const clients = {
    counts,
    silentMs: 0,
    drops: 0,
    otherPorts: [],
    unrecorded: [],
    groups: [GROUP],
  };
  return ({ serviceWatch: watch, ...state }) => ({
    ...state,
    serviceWatch: { ...watch, clients, here: { ...watch.here, clients } },
  });
}

const SERVED = counting({});
const SILENT = counting({ state: "quiet", good: 0, isAnswering: false });
const BOTH = { here: "serverError", there: "serverError" } as const;

suite("the end of an outage", () => {
  const begun = () => apply(healthyPair(), watched({ kind: "page" }, BOTH, "502"), SILENT);
  const lapsed = watched({ kind: "page" }, BOTH, "502", "none");
  for (const [name, edits, isOver] of [
    ["clients stay away", [watched({ kind: "page" }, BOTH, "502", "unknown"), SILENT], false],
    ["a new host only expects clients", [lapsed, counting({ good: 0, isAnswering: false })], false],
    ["a client is served", [lapsed, SERVED], true],
    ["the failed probe passes", [watched({ kind: "page" }, { here: "ok" }), SILENT], true],
  ] as const) {
    test(`${name}: it is over: ${isOver}`, () => {
      const state = apply(begun(), ...edits);
      assert.equal(state.unserved === null, isOver);
      assert.equal(ratePair(describeStatus(state, NOW)).level !== "not-served", isOver);
    });
  }
});

suite("a probe that failed in an outage which has ended", () => {
  for (const [certainty, impact, isLogged] of [
    ["assumed", "some", false],
    ["proven", "some", true],
    ["proven", "none", false],
  ] as const) {
    test(`${certainty}, met by ${impact}: it is worth a message: ${isLogged}`, () => {
      const { serviceWatch: watch, ...rest } = [
        set({ isWatchShared: true }),
        watched({ kind: "page" }, BOTH, "502", impact),
        SERVED,
      ].reduce((one, edit) => edit(one), healthyPair());
      const probeStates = new Map(
        [...watch.here.probeStates].map(([key, one]) => [key, { ...one, certainty }]),
      );
      const serviceWatch = {
        ...watch,
        here: { ...watch.here, probeStates },
        condition: { kind: "fine", at: NOW - 30_000 },
      } as const;
      assert.equal(apply({ ...rest, serviceWatch }).doubtsLogged.length > 0, isLogged);
    });
  }
});

suite("the active host has been cut off, and its backend probe has not passed again yet", () => {
  for (const [name, metMsAgo, there, isRed] of [
    ["the hosts have just met", 500, "ok", false],
    ["the probe still fails after some seconds", 10_000, "ok", true],
    ["it fails on the other host too", 500, "noRoute", true],
  ] as const) {
    test(`${name}: clients are in doubt: ${isRed}`, () => {
      const seen = { here: "noRoute", there } as const;
      const state = [
        watched({ kind: "members", name: "t2", port: 0 }, seen, "2", "unknown"),
        SILENT,
        within("meeting", { beganAt: NOW - metMsAgo }),
      ].reduce((one, edit) => edit(one), healthyPair());
      const status = describeStatus(state, NOW);
      assert.equal(judgeStatus(status).state.startsWith("CLIENTS MAY NOT BE SERVED"), isRed);
      assert.equal(status.warnings.join().includes("That probe is being repeated"), !isRed);
    });
  }
});

suite("a backend that is down for the standby", () => {
  test("is looked for there too", () => {
    assert.deepEqual(listUntriedBackends(PASSIVE(healthyPair()), TIME.wallMs), []);
  });

  test("is in the status with that host", () => {
    const notes = noteDownBackends(["t2/10.0.0.3:8090"]);
    assert.deepEqual(statusOf(inspected("there", {}, { notes })).downBackends, [
      { node: "ip2", resource: WEB.id, name: "t2/10.0.0.3:8090" },
    ]);
  });
});

suite("a part of the site fails", () => {
  const refused = { here: "refused", there: "refused" } as const;
  const backends = watched({ kind: "members", name: "t2", port: 0 }, refused, "2", "some");
  const page = watched({ kind: "page", name: "/t2/api" }, BOTH, "503", "some");
  const answers = (outcome: "failing" | "serverError") =>
    watched({ kind: "answers", name: "/t2/api", port: 0 }, { here: outcome }, "100", "some");

  test("the first line has the part and both hosts, and the group is marked", () => {
    const status = statusOf(backends, page, answers("failing"), SERVED);
    const { state, tone, rating } = judgeStatus(status);
    assert.equal(state, "Serving on ip1, but /t2/api fails on both hosts. ip2 is ready.");
    assert.deepEqual([tone, rating, status.clients?.condition], ["warning", "at-risk", "partial"]);
    assert.equal(status.clients?.backends?.[0]?.state, "failing");
  });

  test("a page that only the standby may try still shows that both hosts have the fault", () => {
    const tried = watched({ kind: "page", name: "/t2/api" }, { there: "stalled" }, "", "none");
    const { state } = judgeStatus(statusOf(tried, answers("failing"), SERVED));
    assert.match(state, /\/t2\/api fails on both hosts/);
  });

  test("so does a last result of the standby that is not confirmed yet", () => {
    const tried = watched(
      { kind: "page", name: "/t2/api" },
      { here: "stalled", there: "ok" },
      "",
      "none",
    );
    const reported: Edit = ({ serviceWatch: watch, ...state }) => {
      const pages = { [GROUP.pages[0] ?? ""]: "fails" } as const;
      const clients = { counts: [], silentMs: 0, drops: 0, otherPorts: [], unrecorded: [], pages };
      return { ...state, serviceWatch: { ...watch, there: { ...watch.there, clients } } };
    };
    const { warnings } = statusOf(tried, answers("failing"), SERVED, reported);
    assert.match(warnings.join(), /look at: the backends/);
  });

  for (const outcome of ["failing", "serverError"] as const) {
    test(`${outcome}: one warning names the backends, and no firewall`, () => {
      const { warnings } = statusOf(backends, page, answers(outcome), SERVED);
      assert.equal(warnings.length, 1);
      assert.match(warnings.join(), /look at: the backends 10\.0\.0\.2:8090, 10\.0\.0\.3:8090$/);
    });
  }

  test("packet loss on both hosts is one warning, whatever else it makes fail", () => {
    const gateway = { kind: "gateway", resource: "", name: "IPv4", port: 0 } as const;
    const { findings } = statusOf(
      watched(gateway, { here: "lossy", there: "lossy" }, "10.0.0.1", "some"),
      watched({ kind: "members", name: "t2" }, { here: "noAnswer", there: "ok" }, "2", "unknown"),
      SERVED,
    );
    assert.deepEqual(
      findings.map(({ code }) => code),
      ["clients-partly-served"],
    );
  });
});

suite("the cause of an interruption", () => {
  test("a server that a typo has stopped is reported by file and line, not as a firewall", () => {
    const typo = obstacles("here", {
      severity: "blocks",
      problem: "site.conf:7: typo",
      remedy: "",
    });
    const refused = watched({ kind: "page" }, { here: "refused", there: "ok" });
    const { findings, warnings } = statusOf(typo, refused);
    assert.match(findings.find(({ affects }) => affects === "service")?.text ?? "", /site\.conf:7/);
    assert.doesNotMatch(warnings.join(), /nft|closed/);
  });

  for (const [event, words] of [
    ["unitBack resource=web unit=httpd.service isStopped=true", /asked to stop httpd\.service/],
    ["clientsUnserved node=ip1 cause=page outcome=refused problem=site.conf:7", /site\.conf:7$/],
  ] as const) {
    test(`${event} is told as what broke, not as its effect or repair`, () => {
      assert.match(causeWordsOf(exampleEvents(`1 ip1 ${event}`)[0] ?? assert.fail()) ?? "", words);
    });
  }
});
