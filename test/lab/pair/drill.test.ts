import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";
import { GUIDE_COMMANDS, type Host, killGroup } from "../index.ts";
import { supervise } from "./mock-supervisor.ts";
import {
  agentPid,
  configOf,
  formGuidePair,
  must,
  openPair,
  type Pair,
  refused,
  run,
  setUp,
  statusOf,
  until,
  untilQuiet,
  untilServedBy,
  untilServing,
  untilStatus,
  untilTrue,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

/** What the tests read of the command's JSON. */
interface Report {
  readonly node: string;
  readonly outageMs: number | null;
  readonly lostRequests: number;
  readonly requests: number;
  readonly announcements: number;
  readonly isKept: boolean;
  readonly problem: string;
}

suite("pair: lbctl drill", function () {
  this.timeout(400_000);
  let pair: Pair;
  let active: Host;
  let passive: Host;

  suiteSetup(async () => {
    pair = await openPair();
    await formGuidePair(pair);
    active = await untilServing(pair);
    passive = pair.lab.peerOf(active);
    await untilReady();
  });
  startEachTestSettled(() => pair);
  suiteTeardown(async () => {
    await pair?.lab.close();
  });

  /** Everything that a drill must leave as it was. */
  async function picture() {
    const { resources, nodes, failures, failcounts } = await statusOf(active);
    const { nodes: _, ...config } = await configOf(active);
    return {
      places: resources.map(({ id, role, nodes: on }) => [id, role, on]),
      nodes: nodes.map(({ name, state, attributes }) => [name, state, attributes]),
      failures: failures.length + failcounts.length,
      config,
    };
  }

  function untilReady() {
    return untilStatus(
      passive,
      "the passive node is ready",
      ({ readiness, localNode, pending }) => {
        const own = readiness.find(({ node }) => node === localNode);
        return own?.state === "ready" && pending.length === 0;
      },
    );
  }

  let before: Awaited<ReturnType<typeof picture>> | null = null;
  async function drill(words: string): Promise<Report> {
    before ??= await picture();
    const line = `lbctl drill run ${words} --yes --output-format json`;
    const { stdout, stderr, status } = await run(passive, line);
    assert.ok(status === 0 || status === 4, `status ${status}: ${stderr}`);
    const parsed: unknown = JSON.parse(stdout);
    return isReport(parsed) ? parsed : assert.fail(stdout);
  }

  /** Begins a drill on the passive host; once something was done, `lbctl` gets the signal. */
  async function begin(words: string, signal: "KILL" | ""): Promise<void> {
    const end = "echo $! >/tmp/drill.pid; wait $!; echo $? >/tmp/end";
    const drill = `lbctl drill run ${words} --yes & ${end}`;
    await must(passive, `rm -f /tmp/end; (${drill}) >/tmp/drill.out 2>&1 </dev/null &`);
    const kill = signal === "" ? "" : `; kill -${signal} $(cat /tmp/drill.pid)`;
    await must(passive, `until grep -q Started: /tmp/drill.out; do sleep 0.02; done${kill}`);
  }

  /** The end of the drill, as its event tells it, and the exit code of `lbctl`. */
  async function untilOver() {
    const ended = await until("the drill is over", async () => {
      const told = await must(passive, "lbctl timeline --since 5min --output-format json");
      const { events } = JSON.parse(told);
      const last = events.findLast(({ code }: { code: string }) => code.startsWith("drill"));
      return last.code === "drillEnded" ? { value: last, why: "" } : { why: last.code };
    });
    const readEnd = () => passive.readFile("/tmp/end")?.trim() ?? "";
    await untilTrue("lbctl has ended", () => readEnd() !== "");
    return { exitCode: readEnd(), problem: ended.fields.problem };
  }

  teardown(async () => {
    if (before === null) return;
    await untilQuiet(pair);
    await untilReady();
    assert.deepEqual(await picture(), before);
  });

  test("switchover: the service moves and comes back", async () => {
    const report = await drill("switchover");
    assert.deepEqual([report.node, report.problem], [active.name, ""]);
    assert.ok((report.outageMs ?? 0) > 0, JSON.stringify(report));
    assert.ok(report.announcements > 0, JSON.stringify(report));
  });

  test("server-killed: it is back in place, and its failure is forgotten", async () => {
    const report = await drill("server-killed");
    assert.equal(report.problem, "");
    assert.ok(report.lostRequests > 0, JSON.stringify(report));
  });

  test("heartbeat-cut: the service stays where it is", async () => {
    const report = await drill("heartbeat-cut");
    assert.equal(report.problem, "");
  });

  test("lbctl is killed in the middle: the agents undo what was done", async () => {
    before ??= await picture();
    await begin("switchover", "KILL");
    const { exitCode } = await untilOver();
    assert.equal(exitCode, "137");
  });

  test("Ctrl-C ends it, and a second drill waits for the first one", async () => {
    before ??= await picture();
    await begin("heartbeat-cut", "");
    const says = ["a drill is already under way"];
    await refused(passive, "lbctl drill run switchover --yes", { status: 1, says });
    await must(passive, "kill -INT $(cat /tmp/drill.pid)");
    const { exitCode, problem } = await untilOver();
    assert.deepEqual([exitCode, problem], ["4", "it was ended by the operator"]);
  });

  test("a plan says what would happen, and begins nothing", async () => {
    const history = "lbctl drill history --output-format json";
    const known = await must(passive, history);
    const line = "lbctl drill run switchover --plan";
    assert.match(await must(passive, line), /^switchover: .*goes into standby.*\nClients will be /);
    const { node, from } = JSON.parse(await must(passive, `${line} --output-format json`));
    assert.deepEqual([node, from], [active.name, passive.name]);
    assert.equal(await must(passive, history), known);
  });

  test("what cannot work is refused before anything is done", async () => {
    const says = [`run this on ${passive.name}`];
    await refused(active, "lbctl drill run switchover --yes", { status: 2, says });
    await must(active, "lbctl drill run switchover --yes --if-passive");
    await refused(passive, "lbctl drill run host-crash --yes", { status: 2, says: ["--reset"] });
    await refused(passive, "lbctl drill run agent-killed --yes", { status: 1, says: ["systemd"] });
    await refused(passive, "lbctl drill run switchover", { status: 2, says: ["--yes"] });
  });
});

suite("pair: lbctl drill of what only a supervisor or a boot brings back", function () {
  this.timeout(400_000);
  let pair: Pair;

  suiteSetup(async () => {
    pair = await openPair();
    await setUp(pair);
    for (const host of pair.lab.hosts) await supervise(host);
    await untilQuiet(pair);
    for (const line of GUIDE_COMMANDS) await must(pair.first, line);
  });
  startEachTestSettled(() => pair);
  suiteTeardown(async () => {
    await pair?.lab.close();
  });

  async function untilReady(): Promise<{ readonly active: Host; readonly passive: Host }> {
    const active = await untilServing(pair);
    const passive = pair.lab.peerOf(active);
    await untilStatus(passive, "ready", ({ readiness, localNode }) =>
      readiness.some(({ node, state }) => node === localNode && state === "ready"),
    );
    return { active, passive };
  }

  test("agent-killed: it is started again, and the service stays", async () => {
    const { active, passive } = await untilReady();
    const pid = agentPid(active);
    const line = "lbctl drill run agent-killed --yes --output-format json";
    const { stdout, stderr } = await run(passive, line);
    assert.equal(JSON.parse(stdout).problem, "", stderr);
    assert.notEqual(agentPid(active), pid);
    assert.equal((await untilReady()).active, active);
  });

  test("host-crash: the host gets its service back, though lbctl is gone", async () => {
    const { active, passive } = await untilReady();
    const words = `drill run host-crash --reset ${active.name} --yes`;
    const drill = passive.spawn("lbctl", words.split(" "));
    await untilTrue("the host is reset", () => {
      return active.readFile("/run/asked")?.trim() === "reboot --force --force";
    });
    await active.crash();
    await untilServedBy(pair, passive.name);
    killGroup(drill);
    await active.boot();
    await supervise(active);
    await untilServedBy(pair, active.name);
    const told = await must(passive, "lbctl explain --last-failover");
    assert.match(told, /^This was a drill: \S+ .*began host-crash of ip1 at /);
  });
});

function isReport(value: unknown): value is Report {
  return typeof value === "object" && value !== null && "outageMs" in value;
}
