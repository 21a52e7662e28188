import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type ClusterEvent, emptyCib, type Primitive } from "../../agent/core/model/index.ts";
import { CRASH_AND_KILL, ended, exampleEvents } from "../../test/support/agent/example-events.ts";
import { EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import { runOnScreen, runWithAgent } from "../../test/support/ctl/run-with-agent.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { failed, unreachable } from "../ctl-error.ts";

const EVENTS = exampleEvents(...CRASH_AND_KILL);
/** Time from 1970 to the last of them. */
const DURATION_MS = Math.max(...EVENTS.map(({ atWallMs }) => atWallMs));

const RESOURCE: Primitive = {
  kind: "primitive",
  id: "a",
  agent: { standard: "ocf", provider: "heartbeat", type: "Dummy" },
  parameters: {},
  meta: {},
  operations: [],
};

const nodes = EXAMPLE_STATUS.nodes.map((node, index) => ({ ...node, name: `ip${index + 1}` }));

/** An agent that tells these events of ip1, two at a time. */
function agentWith(events: readonly ClusterEvent[]) {
  return {
    getStatus: async () => ({ ...EXAMPLE_STATUS, nodes, resources: [] }),
    listEvents: async (node: string, sinceMs: number, after: string) => {
      const known = events.findIndex(({ id }) => id === after) + 1;
      const own = events.slice(known).filter((each) => each.node === node);
      const rest = own.filter(({ atWallMs }) => atWallMs >= sinceMs);
      return { events: rest.slice(0, 2), hasMore: rest.length > 2 };
    },
  };
}

function withoutTimes(text: string): readonly string[] {
  const undated = text.replaceAll(/ on \w{3} [\d-]+/g, "");
  return undated.replaceAll(/\d\d:\d\d:\d\d/g, "…").split("\n");
}

suite("lbctl timeline, and explain of the past", () => {
  test("a screen gets the whole cause, wrapped below its beginning", async () => {
    const cause = "httpd of /etc/apache2/apache2.conf: not running, because its pid file is gone";
    const fields = `outcome="exited 7" reason="${cause}"`;
    const agent = agentWith(exampleEvents(`1000 ip1 ${ended("monitor/2000", "web", fields)}`));
    const { out } = await runOnScreen("timeline --since 1970-01-01", agent);
    assert.doesNotMatch(out, /.{81}/);
    assert.ok(out.replaceAll(/\n {19}(?=\S)/g, " ").includes(cause), out);
  });

  test("one line each, outages as lines of their own", async () => {
    const { out } = await runWithAgent(["timeline", "--since", "1970-01-01"], agentWith(EVENTS));
    const [, ...lines] = withoutTimes(out);
    assert.deepEqual(lines, [
      "…  ip1      root (pts/0): lbctl node unstandby ip1",
      "…  ip1      ip2 stopped answering, last heard 1.0 s before",
      "…  ip1      may take over from ip2",
      "…  ip1      decides: start vip, start web",
      "…  ip1      vip started",
      "…  clients  were without vip for 1.0 s",
      "…  ip1      web started after 0.1 s",
      "…  clients  were without web for 1.1 s",
      "…  ip1      web failed: not running",
      "…  ip1      decides: recover web",
      "…  ip1      web stopped",
      "…  ip1      web started",
      "…  clients  were without web for 0.1 s",
    ]);
  });

  test("an outage that the watch saw has a range, its cause and the move", async () => {
    const fault = "node=ip1 cause=page outcome=serverError name=http://www/ port=80 detail=503";
    const agent = agentWith(
      exampleEvents(
        `10000 ip1 clientsUnserved ${fault} failedMsAgo=1000 servedMsAgo=2500`,
        `10010 ip1 serviceLeaves ${fault}`,
        "10500 ip1 clientsServed node=ip2 servedMsAgo=0",
      ),
    );
    const { out } = await runWithAgent(["timeline", "--since", "1970-01-01"], agent);
    const lines = withoutTimes(out);
    assert.match(lines[1] ?? "", /answers 503 on ip1$/);
    assert.equal(lines.at(-1), "…  clients  were not served for between 1.0 s and 3.0 s");
    const explained = await runWithAgent(["explain", "--at", "1970-01-03"], agent);
    assert.deepEqual(withoutTimes(explained.out), [
      "A fault began at …, or soon after: http://www/ on port 80 answers 503 on ip1.",
      "The cluster moved the service from ip1 to ip2, because ip2 passed its health checks.",
      "Clients were without service for between 1.0 s and 3.0 s, until ….",
    ]);
  });

  test("a message that repeats stands once, with its count", async () => {
    const twice = [1, 3, 5].flatMap((at) => [
      `${at}000 ip1 serverSlow resource=web`,
      `${at}500 ip1 serverTakesConnections resource=web`,
    ]);
    const agent = agentWith(exampleEvents(...twice, "7000 ip1 stopping"));
    const { out } = await runWithAgent(["timeline", "--since", "1970-01-01"], agent);
    assert.deepEqual(withoutTimes(out).slice(1), [
      "…  ip1      3 times since …: web leaves clients waiting",
      "…  ip1      3 times since …: no more clients wait for web",
      "…  ip1      leaves the cluster",
    ]);
  });

  test("programs get each event with its cause", async () => {
    const line = ["timeline", "--since", "1970-01-01", "--output-format", "json"];
    const { out } = await runWithAgent(line, agentWith(EVENTS));
    const { events, outages, lines } = JSON.parse(out);
    assert.equal(events.length, EVENTS.length);
    assert.deepEqual([events[2].cause, outages.length], ["ip1-20000", 3]);
    const { key, ...first } = lines[0];
    const text = "root (pts/0): lbctl node unstandby ip1";
    assert.deepEqual(first, { atWallMs: events[0].atWallMs, who: "ip1", text });
  });

  test("programs that follow get what is new as a line of JSON, also after a restart", async () => {
    let looks = 0;
    let told: readonly ClusterEvent[] = EVENTS.slice(0, 2);
    const agent: Partial<AgentClient> = {
      getStatus: async () => {
        // Each look asks for the status first. The second one finds no agent, which is restarted.
        looks += 1;
        if (looks === 2) throw unreachable("the agent has ended");
        if (looks === 3) told = EVENTS;
        if (looks === 4) throw failed("enough");
        return agentWith([]).getStatus();
      },
      listEvents: (...words) => agentWith(told).listEvents(...words),
    };
    const line = ["timeline", "--since", "1970-01-01", "--follow", "--output-format", "json"];
    const { out, err } = await runWithAgent(line, agent);
    const documents = out.split("\n").map((text) => JSON.parse(text));
    assert.deepEqual(
      documents.map(({ events }) => events.length),
      [2, EVENTS.length - 2],
    );
    assert.ok(documents.every(({ lines }) => lines.length > 0));
    assert.equal(
      err,
      "Warning: the agent has ended; will resume when it answers again\nError: enough",
    );
  });

  for (const [line, expected] of [
    [
      ["explain", "--last-failover"],
      [
        "ip2 stopped answering at …: no heartbeat arrived for 1.0 s.",
        "ip1 took over vip and web, because nothing answered for the addresses of ip2.",
        "Clients were without vip and web for 1.1 s, until ….",
        "ip2 has not reported why it fell silent; its open connections were lost.",
        "Later repairs of less than a second: 1. See: lbctl timeline",
      ],
    ],
    [
      ["explain", "--at", "1970-01-01T00:02:00Z"],
      [
        "web failed on ip1 at …: not running.",
        "The cluster started web again on ip1, because it had failed.",
        "Clients were without web for 0.1 s, until ….",
      ],
    ],
    [
      // The outage began at 00:01:30.
      ["explain", "--at", "1970-01-01T00:01Z"],
      [
        "web failed on ip1 at …: not running.",
        "The cluster started web again on ip1, because it had failed.",
        "Clients were without web for 0.1 s, until ….",
      ],
    ],
    [
      ["explain", "--at", "1970-01-01T00:01:00Z"],
      [
        "ip2 stopped answering at …: no heartbeat arrived for 1.0 s.",
        "ip1 took over vip and web, because nothing answered for the addresses of ip2.",
        "Clients were without vip and web for 1.1 s, until ….",
        "ip2 has not reported why it fell silent; its open connections were lost.",
      ],
    ],
  ] as const) {
    test(`${line.join(" ")}: what failed, what was decided, and how long it took`, async () => {
      // The last failover is looked for from some days before now.
      const aheadMs = line[1] === "--at" ? 0 : Date.now() - DURATION_MS;
      const events = EVENTS.map((one) => ({ ...one, atWallMs: one.atWallMs + aheadMs }));
      const agent = agentWith(events);
      assert.deepEqual(withoutTimes((await runWithAgent(line, agent)).out), expected);
    });
  }

  /** The output of `explain --last-failover` for these events, if a is configured. */
  async function explained(...lines: readonly string[]): Promise<readonly string[]> {
    const getCib = async () => ({ ...emptyCib(["ip1", "ip2"]), resources: [RESOURCE] });
    const agent = { ...agentWith(exampleEvents(...lines)), getCib };
    return withoutTimes((await runWithAgent("explain --last-failover", agent)).out);
  }

  test("a planned move does not hide a quick repair after it", async () => {
    const now = Date.now();
    const [first] = await explained(
      `${now - 60_000} ip1 cibCommitted by=root command="lbctl resource restart a"`,
      `${now - 59_999} ip1 transitionStarted decisions="restart a"`,
      `${now - 59_990} ip1 ${ended("stop", "a", "ranForMs=5")}`,
      `${now - 59_800} ip1 ${ended("start", "a")}`,
      `${now - 59_799} ip1 transitionFinished`,
      `${now - 9000} ip1 ${ended("monitor/9", "a", 'outcome="exited 7" lastGoodMsAgo=5')}`,
      `${now - 8999} ip1 transitionStarted decisions="recover a"`,
      `${now - 8990} ip1 ${ended("stop", "a", "ranForMs=5")}`,
      `${now - 8800} ip1 ${ended("start", "a")}`,
    );
    assert.match(first ?? "", /^a failed on ip1/);
  });

  test("what is back is not missed, and a start that failed says why the rest is not", async () => {
    const now = Date.now();
    const told = await explained(
      `${now - 9000} ip1 ${ended("monitor/9", "a", 'outcome="exited 7" reason="not running"')}`,
      `${now - 8999} ip1 transitionStarted decisions=move`,
      `${now - 8990} ip1 ${ended("stop", "vip", "ranForMs=5")}`,
      `${now - 8980} ip1 ${ended("start", "vip")}`,
      `${now - 8900} ip1 ${ended("start", "a", 'outcome="exited 5" reason="syntax error"')}`,
    );
    assert.deepEqual(told.slice(0, -1), [
      "a failed on ip1 at …: not running.",
      "The cluster started vip again on ip1, because a had failed. " +
        "Nothing has started a again: on ip1 start of a failed: syntax error.",
    ]);
    assert.match(told.at(-1) ?? "", /^Clients have been without a for [\d.]+ s so far\.$/);
  });

  test("a command that ended an outage is named, and is not its cause", async () => {
    const now = Date.now();
    const typed = 'by="root via lbctl on ip1" command="lbctl node unstandby ip1"';
    const told = await explained(
      `${now - 9000} ip1 ringChanged reason=peerUnwell peer=ip2 peerHad=a`,
      `${now - 6000} ip1 cibCommitted ${typed}`,
      `${now - 5999} ip1 transitionStarted decisions=start`,
      `${now - 5000} ip1 ${ended("start", "a")}`,
    );
    assert.deepEqual(told, [
      "At …, the agent of ip2 stopped responding.",
      'The cluster moved a from ip2 to ip1, because root typed "lbctl node unstandby ip1" on ip1.',
      "Clients were without a for 4.0 s, until ….",
    ]);
  });

  test("what was found stopped may have been so for longer", async () => {
    const now = Date.now();
    const told = await explained(
      `${now - 90_000} ip1 ${ended("start", "a")}`,
      `${now - 9000} ip1 agentStarted release=0.1.0`,
      `${now - 8000} ip1 ${ended("monitor", "a", 'outcome="exited 7"')}`,
      `${now - 7900} ip1 ${ended("start", "a")}`,
    );
    assert.deepEqual(told, [
      "At …, lb-agent started on ip1 and found a stopped.",
      "The cluster started a again on ip1.",
      "Clients were without a for at least 0.2 s, until ….",
    ]);
  });

  test("a takeover that is withheld is the decision, with its reason", async () => {
    const now = Date.now();
    const told = await explained(
      `${now - 9000} ip1 ringChanged reason=tokenLost silentForMs=1000 peer=ip2 peerHad=a`,
      `${now - 8000} ip1 takeoverWithheld peer=ip2 isOver=false reason="ip2 must be fenced first"`,
    );
    assert.deepEqual(told.slice(1), [
      "Nothing has started a again: ip1 did not take over, because ip2 must be fenced first.",
      "Clients have been without a for 10 s so far.",
    ]);
  });

  test("who was hit: the counts, and an estimate of the requests that no server saw", async () => {
    const now = Date.now();
    const loss = "reason=tokenLost silentForMs=1900 peer=ip2 peerHad=a answersLastMinute=1200";
    const told = await explained(
      `${now - 9000} ip1 ringChanged ${loss}`,
      `${now - 8900} ip1 ${ended("start", "a")}`,
      `${now - 8700} ip1 connectionsReset count=6`,
    );
    assert.deepEqual(told.slice(-2), [
      "Counted: 6 reset connections.",
      "The site had answered 1200 requests in the minute before. " +
        "At that rate, about 40 failed or had to wait.",
    ]);
  });

  test("errors for some clients are explained as such", async () => {
    const now = Date.now();
    const fault = "node=ip1 cause=answers outcome=failing name=/app/ detail=100 failedMsAgo=4000";
    const told = await explained(
      `${now - 70_000} ip1 clientConditionChanged condition=partial ${fault}`,
      `${now - 14_000} ip1 clientConditionChanged before=partial failedRequests=197`,
    );
    assert.deepEqual(told, [
      "A fault began at …, or soon after: /app/ fails on ip1.",
      "The fault ended.",
      "Some clients were without service for up to 60 s, until ….",
      "Counted: 197 failed requests.",
    ]);
  });

  test("--until leaves out what came later, and an outage at that time is open", async () => {
    const line = "timeline --since 1970-01-01T00:00:10Z --until 1970-01-01T00:00:20.050Z";
    const { out } = await runWithAgent(line, agentWith(EVENTS));
    assert.deepEqual(withoutTimes(out).slice(-3), [
      "…  ip1      vip started",
      "…  clients  were without vip for 1.0 s",
      "…  clients  without web since …",
    ]);
  });

  test("a summary has all pages of its outages, and never rounds up to 100 %", async () => {
    const outage = { fromWallMs: 5000, untilWallMs: 5001, outageMs: 1, unsureMs: 0, resources: [] };
    const told = { cause: "a crash", isPlanned: false, isPartial: false, failedRequests: null };
    const times = { servedMs: 43_199_998, outageMs: 2, unknownMs: 43_200_000, withoutStandbyMs: 0 };
    const counts = { outageCount: 2, failedRequests: 0, resetConnections: 2 };
    const outages = [{ ...outage, ...told, resetConnections: 1 }];
    const query = async () =>
      JSON.stringify({ ...times, plannedMs: 0, partialMs: 0, ...counts, outages });
    const { out } = await runWithAgent("timeline --summary", { query });
    assert.equal(
      out.split("\n")[1],
      "Clients were served 99.999 % of the recorded time. " +
        "The record covers only 12 h, or 50 % of the period.",
    );
    assert.equal(out.match(/: a crash \(1 reset connection\)$/gm)?.length, 2);
  });

  for (const [line, expected] of [
    ["--since 1h --until 2h", "--until '2h': expected a time after that of --since '1h'"],
    ["--until 1h --follow", "--follow cannot be used with --until"],
    ["--summary --since 2999-01-01", "--since '2999-01-01': expected a time in the past"],
  ]) {
    test(`${line} is refused`, async () => {
      const { exitCode, err } = await runWithAgent(`timeline ${line}`, agentWith([]));
      assert.deepEqual([exitCode, err], [2, `Error: ${expected}`]);
    });
  }

  test("without an interruption it says so", async () => {
    const { out } = await runWithAgent("explain --last-failover", agentWith([]));
    assert.equal(out, "The service has not been interrupted, as far as both nodes know.");
  });

  test("a time that is none is refused", async () => {
    const { exitCode, err } = await runWithAgent("timeline --since yesterday", agentWith([]));
    const expected = "expected a time such as 1h, 10:41 or '2026-12-23 10:41'";
    assert.deepEqual([exitCode, err], [2, `Error: --since 'yesterday': ${expected}`]);
  });
});
