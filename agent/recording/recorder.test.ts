import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { suite, test } from "mocha";
import { EXAMPLE_HELLO } from "../../test/support/agent/example-hello.ts";
import { EXAMPLE_START as OF_OLDEST_PEER } from "../../test/support/agent/example-start.ts";
import { initialAgent, stepAgent } from "../core/agent/index.ts";
import { applyChanges, describeUnstamped, stampOf } from "../core/configuration/index.ts";
import {
  type AgentEvent,
  type Change,
  type HeartbeatReport,
  type MessagePacket,
  RELEASE,
} from "../core/model/index.ts";
import { copyForReport } from "./copy-for-report.ts";
import { PublicTexts } from "./public-texts.ts";
import { Recorder } from "./recorder.ts";
import { replayRecording } from "./replay-recording.ts";
import { openLine, sealLine } from "./step-lines.ts";

const EXAMPLE_START = { ...OF_OLDEST_PEER, release: RELEASE };
const RING = { representative: 1, seq: 4 };
const PASSWORD = "correct horse";
const CALM_MS = 60_000;

const ALONE: HeartbeatReport = {
  kind: "ringChanged",
  ring: RING,
  members: ["ip1"],
  reason: "started",
  peerIncarnation: null,
  hasPeerReleased: false,
};
const JOINED: HeartbeatReport = {
  ...ALONE,
  members: ["ip1", "ip2"],
  reason: "joined",
  peerIncarnation: "b",
};

/** An agent whose steps are recorded; `files` has what was written. */
function openAgent(fileMax?: number, start = EXAMPLE_START) {
  const files: string[] = [];
  const sink = {
    beginFile: () => void files.push(""),
    write: (lines: string) => void files.push(`${files.pop()}${lines}`),
  };
  const recorder = new Recorder(sink, fileMax);
  let state = initialAgent(start, 0, 1_700_000_000_000);
  const step = (event: AgentEvent, now: number): void => {
    recorder.begin(state, event, now);
    const stepped = stepAgent(state, event, now);
    recorder.end(stepped);
    state = stepped.state;
  };
  const close = (now = 0): readonly string[] => {
    while (recorder.work(now, true)) {}
    return files;
  };
  return { files, recorder, step, close, state: () => state };
}

function report(given: HeartbeatReport): AgentEvent {
  return { kind: "heartbeat", report: given };
}

function startPair(step: (event: AgentEvent, now: number) => void): void {
  const ready = { scheduling: "", links: [], incarnation: "a" };
  step(report({ kind: "ready", ...ready }), 1);
  step(report(JOINED), 2);
}

function apply(requestId: number, ...changes: readonly Change[]): AgentEvent {
  const request = { kind: "apply", changes, isDryRun: false, by: "", atWallMs: 0 } as const;
  return { kind: "requested", requestId, request };
}

function packetsOf(message: object, bytesEach: number): readonly MessagePacket[] {
  const bytes = new TextEncoder().encode(JSON.stringify(message));
  const fragmentCount = Math.ceil(bytes.length / bytesEach);
  return Array.from({ length: fragmentCount }, (_, fragmentIndex) => ({
    ring: RING,
    fromIncarnation: "b",
    toIncarnation: "a",
    sequence: fragmentIndex + 1,
    ack: 0,
    ackMask: 0,
    fragmentIndex,
    fragmentCount,
    bytes: bytes.subarray(fragmentIndex * bytesEach, (fragmentIndex + 1) * bytesEach),
  }));
}

/** Lines of a file without their last end. */
function linesOf(file = ""): readonly string[] {
  return file.trimEnd().split("\n");
}

suite("recording of an agent", () => {
  test("a replay decides the same", () => {
    const { step, close } = openAgent();
    startPair(step);
    step({ kind: "timePassed", wallMs: 1_700_000_004_000 }, 4000);
    const [file = "", ...more] = close();
    const result = replayRecording(file);
    assert.deepEqual([result.kind, result.kind === "same" && result.steps, more], ["same", 3, []]);
  });

  test("a request that was dropped after a pause is dropped in the replay too", () => {
    const { step, close, state } = openAgent();
    startPair(step);
    const message = { kind: "forward", requestId: 1, request: { kind: "inspectNow", node: "ip1" } };
    const [packet] = packetsOf(message, 1000);
    assert.ok(packet !== undefined);
    step({ kind: "packetReceived", packet, isAfterPause: true }, 3);
    assert.equal(state().droppedEvents, 1);
    assert.equal(replayRecording(close()[0] ?? "").kind, "same");
  });

  test("a step that changes nothing is not kept", () => {
    const { step, close } = openAgent();
    step(report(ALONE), 2);
    for (let now = 3; now < 20; now++) step({ kind: "timePassed", wallMs: 1_700_000_000_000 }, now);
    step({ kind: "requested", requestId: 1, request: { kind: "getStatus" } }, 20);
    const events = linesOf(close()[0]).flatMap((line) => {
      const opened = openLine(line);
      return opened?.kind === "step" ? [opened.event.kind] : [];
    });
    assert.deepEqual(events, ["heartbeat"]);
  });

  test("the first other decision is named, with what the record says of it", () => {
    const { step, close } = openAgent();
    startPair(step);
    const [file = ""] = close();
    const lines = linesOf(file).map((line) => {
      const opened = openLine(line);
      if (opened?.kind !== "step" || opened.effects.length < 2) return line;
      return sealLine({ ...opened, effects: ["run web stop 00000000"] }).trimEnd();
    });
    const result = replayRecording(`${lines.join("\n")}\n`);
    assert.ok(result.kind === "differs");
    const { step: number, event, recorded, decided } = result.difference;
    assert.deepEqual([number, event, recorded], [2, "heartbeat ringChanged", "run web stop"]);
    assert.match(decided, /^log ringChanged, writeRingSeq/);
  });

  test("the event that ends the agent is kept, with the reason", () => {
    const { recorder, step, close, state } = openAgent();
    startPair(step);
    const event = report(Object({ kind: "ringChanged" }));
    recorder.begin(state(), event, 3);
    assert.throws(() => stepAgent(state(), event, 3));
    recorder.fail("cannot read that");
    const [file = ""] = close();
    assert.match(file, /"failed":"cannot read that"/);
    assert.equal(replayRecording(file).kind, "same");
    const mended = linesOf(file).map((line) => {
      const opened = openLine(line);
      const isFailed = opened?.kind === "step" && opened.failed !== undefined;
      const other = { kind: "timePassed", wallMs: 1_700_000_000_000 } as const;
      return isFailed ? sealLine({ ...opened, event: other }).trimEnd() : line;
    });
    const result = replayRecording(`${mended.join("\n")}\n`);
    assert.ok(result.kind === "differs");
    assert.equal(result.difference.recorded, "the agent ends: cannot read that");
    assert.equal(result.difference.decided, "nothing");
  });

  test("a full file is followed by one that can be replayed without it", () => {
    const { step, close } = openAgent(1);
    startPair(step);
    step(report({ kind: "linkChanged", link: 0, isUp: true }), 3);
    step(report({ ...JOINED, members: ["ip1"], reason: "tokenLost" }), 4000);
    step(report({ kind: "linkChanged", link: 0, isUp: false }), 5000);
    const files = close();
    assert.ok(files.length > 1);
    assert.deepEqual(
      files.map((file) => replayRecording(file).kind),
      files.map(() => "same"),
    );
  });
});

suite("time for a recording", () => {
  test("nothing is written within 3 s of a decision, when a takeover may be under way", () => {
    const { recorder, step } = openAgent();
    assert.equal(recorder.isDue(0), false);
    startPair(step);
    assert.equal(recorder.isDue(3001), false);
    assert.equal(recorder.isDue(3002), true);
  });

  test("steps without a decision wait for a minute", () => {
    const { recorder, step, close } = openAgent();
    startPair(step);
    close();
    step(report({ kind: "linkChanged", link: 0, isUp: true }), 5000);
    assert.equal(recorder.isDue(5000 + CALM_MS - 1), false);
    assert.equal(recorder.isDue(5000 + CALM_MS), true);
  });

  test("a node that decides all the time is written after two minutes", () => {
    const { recorder, step } = openAgent();
    startPair(step);
    const ring = { ...RING, seq: 5 };
    step(report({ ...ALONE, ring, reason: "tokenLost" }), 119_000);
    assert.equal(recorder.isDue(120_000), false);
    assert.equal(recorder.isDue(120_001), true);
  });

  test("a packet that many other texts have overtaken still belongs to its own", () => {
    const { step, close } = openAgent();
    startPair(step);
    const [first, late, ...others] = Array.from({ length: 15 }, (_, at) =>
      packetsOf({ kind: "attributes", attributes: { at: String(at) } }, 30).map((packet) => {
        return { ...packet, sequence: packet.sequence + 2 * at };
      }),
    ).flat();
    assert.ok(first?.fragmentCount === 2 && late !== undefined);
    for (const packet of [first, ...others, late]) step({ kind: "packetReceived", packet }, 3);
    assert.equal(replayRecording(close()[0] ?? "").kind, "same");
  });

  test("a text that has not arrived whole is waited for, and at the end it is left out", () => {
    const { recorder, files, step, close } = openAgent();
    startPair(step);
    const [first] = packetsOf({ kind: "attributes", attributes: { password: PASSWORD } }, 40);
    assert.ok(first !== undefined);
    step({ kind: "packetReceived", packet: first }, 3);
    while (recorder.work(4)) {}
    assert.ok(!files.join("").includes("packetReceived"));
    const [file = ""] = close();
    assert.match(file, /"bytes":40/);
    assert.equal(replayRecording(file).kind, "same");
  });
});

suite("secrets in a recording", () => {
  const create = {
    kind: "createResource",
    id: "db",
    agent: { standard: "ocf", provider: "test", type: "Web" },
    parameters: { password: PASSWORD, login: "me and you", url: "http://me:horses@db/" },
    meta: {},
    operations: [],
    defaultOperations: [],
    group: null,
    before: null,
    after: null,
  } as const;

  test("none is written: by its name, by the agent's metadata, in an address", () => {
    const { recorder, step, close } = openAgent();
    startPair(step);
    step(apply(1, create), 3);
    assert.deepEqual(recorder.unknownResourceAgents(), ["ocf:test:Web"]);
    recorder.addResourceAgent("ocf:test:Web", ["login"]);
    assert.deepEqual(recorder.unknownResourceAgents(), []);
    const [file = ""] = close();
    for (const secret of [PASSWORD, "me and you", "horses"]) assert.ok(!file.includes(secret));
    assert.match(file, /"url":"http:\/\/me:\*+\w@db\/"/);
    assert.equal(replayRecording(file).kind, "same");
  });

  test("no digest is written of a configuration that may have had one", () => {
    const former = {
      version: { adminEpoch: 0, epoch: 3, numUpdates: 0 },
      digest: "0123456789abcd",
    };
    const cib = { ...EXAMPLE_START.cib, lineage: [former] };
    const { step, close } = openAgent(undefined, { ...EXAMPLE_START, cib });
    startPair(step);
    step(apply(1, create), 3);
    const [file = ""] = close();
    assert.ok(!file.includes(former.digest));
    assert.equal(replayRecording(file).kind, "same");
  });

  for (const peerPath of ["T0/secret", "T0/another"]) {
    test(`no digest is written of the alerts, beside a peer whose webhook has ${peerPath}`, () => {
      const withWebhook = (path: string) => {
        const recipient = {
          id: "team",
          value: `https://chat.example/${path}`,
          options: {},
          meta: {},
        };
        const alert = {
          id: "chat",
          path: "webhook",
          options: {},
          meta: {},
          recipients: [recipient],
        };
        return { ...EXAMPLE_START.cib, alerts: [alert] };
      };
      const [cib, ofPeer] = [withWebhook("T0/secret"), withWebhook(peerPath)];
      const { step, close } = openAgent(undefined, { ...EXAMPLE_START, cib });
      startPair(step);
      const hello = { ...EXAMPLE_HELLO, stamp: stampOf(ofPeer), ...describeUnstamped(ofPeer) };
      for (const packet of packetsOf(hello, 9000)) step({ kind: "packetReceived", packet }, 3);
      const [file = ""] = close();
      assert.equal(replayRecording(file).kind, "same");
      for (const one of [cib, ofPeer]) assert.ok(!file.includes(describeUnstamped(one).newer));
    });
  }

  for (const parameters of [create.parameters, {}]) {
    const kind = "password" in parameters ? "with" : "without";
    test(`a configuration ${kind} one may arrive after its digest was written`, () => {
      const changes = [{ ...create, parameters }];
      const context = { stamp: { by: "", atWallMs: 0 }, nodes: ["ip1", "ip2"] };
      const next = applyChanges(EXAMPLE_START.cib, changes, context);
      assert.ok(next.kind === "changed");
      // A crash has left the change in the list, and the configuration only on the peer.
      const unshared = [{ stamp: stampOf(next.cib), changes: [], command: "", by: "", at: "" }];
      const { step, close, state, recorder } = openAgent(undefined, { ...EXAMPLE_START, unshared });
      const receive = (sequence: number, message: object): void => {
        for (const packet of packetsOf(message, 9000))
          step({ kind: "packetReceived", packet: { ...packet, sequence, ack: sent() } }, 3);
      };
      const sent = () => (state().channel?.nextSequence ?? 1) - 1;
      startPair(step);
      receive(1, { ...EXAMPLE_HELLO, stamp: stampOf(next.cib), memberForMs: 9, wasDc: true });
      while (recorder.work(3)) {}
      receive(2, {
        kind: "cib",
        commitId: 0,
        cib: next.cib,
        notes: { command: "", unconfirmed: null },
      });
      assert.notEqual(state().adopting, null);
      const files = close();
      assert.match(files.join(), /writeCib/);
      for (const file of files) assert.equal(replayRecording(file).kind, "same");
    });
  }

  test("none is written that the peer says in two packets", () => {
    const { step, close } = openAgent();
    startPair(step);
    const message = { kind: "attributes", attributes: { password: PASSWORD, other: "x" } };
    const cut = JSON.stringify(message).indexOf(PASSWORD) + 5;
    for (const packet of packetsOf(message, cut)) step({ kind: "packetReceived", packet }, 3);
    const [file = ""] = close();
    assert.ok(!file.includes("corre") && !file.includes("horse"));
    assert.equal(replayRecording(file).kind, "same");
  });
});

suite("files that a person asked to see", () => {
  const file = { name: "/etc/httpd.conf", text: `${"secret é\n".repeat(300)}`, problem: "" };

  test("they are left out where they were read, and what is decided stays the same", () => {
    const { step, close } = openAgent();
    startPair(step);
    step({ kind: "filesRead", askId: 1, files: [file] }, 3);
    const [text = ""] = close();
    const line = text.split("\n").find((one) => one.includes("filesRead")) ?? "";
    assert.ok(!text.includes("secret") && line.includes(file.name) && line.length < 300);
    assert.equal(replayRecording(text).kind, "same");
  });

  test("the answer to a query is left out too", () => {
    const { step, close } = openAgent();
    startPair(step);
    step(
      { kind: "queryAnswered", askId: 1, reply: { kind: "answered", packedJson: file.text } },
      3,
    );
    const [text = ""] = close();
    assert.ok(text.includes("queryAnswered") && !text.includes("secret"));
    assert.equal(replayRecording(text).kind, "same");
  });

  test("they are left out of what the peer says, and the answer to it too", () => {
    const { step, close } = openAgent();
    startPair(step);
    const reply = { kind: "files", files: [file] };
    const packets = packetsOf({ kind: "forwardReply", requestId: 1, reply }, 1200);
    for (const packet of packets) step({ kind: "packetReceived", packet }, 3);
    const [text = ""] = close();
    assert.ok(!text.includes("secret") && text.length < 8000);
    assert.equal(replayRecording(text).kind, "same");
  });
});

suite("a file that is no whole recording", () => {
  const { step, close } = openAgent();
  startPair(step);
  const [file = ""] = close();
  const lines = linesOf(file);
  const rows: readonly (readonly [string, string, number, RegExp])[] = [
    ["empty", "", 1, /not a recording/],
    ["another file", "name: web\nnodes: []\n", 1, /not a recording/],
    ["cut in a line", file.slice(0, -10), lines.length, /cut off/],
    ["cut in the state", `${lines.slice(0, 2).join("\n")}\n`, 3, /cut off/],
    [
      "a letter is another one",
      file.replace("ringChanged", "ringchanged"),
      lines.length,
      /damaged/,
    ],
    ["a line is missing", file.replace(`${lines[2]}\n`, ""), 3, /before the state/],
  ];
  for (const [what, text, line, problem] of rows) {
    test(`${what}: the place is named`, () => {
      const result = replayRecording(text);
      assert.ok(result.kind === "damaged");
      assert.equal(result.line, line);
      assert.match(result.problem, problem);
    });
  }

  test("findings that refer to a missing line: the place is named", () => {
    const event = { kind: "inspected", wallMs: 0, askId: 0 } as const;
    const result = replayRecording(file + sealLine({ kind: "step", at: 3, event, effects: [] }));
    assert.ok(result.kind === "damaged");
    assert.equal(result.line, lines.length + 1);
    assert.equal(result.problem, "an inspection without its findings");
  });

  test("one of another format is not read", () => {
    const [head = ""] = lines;
    const opened = openLine(head);
    assert.ok(opened?.kind === "recording");
    const result = replayRecording(
      `${sealLine({ ...opened, format: 2 })}${lines.slice(1).join("\n")}\n`,
    );
    assert.ok(result.kind === "damaged");
    assert.match(result.problem, /has format 2, and this release reads up to format 1; replay it/);
  });
});

suite("copy of a recording for a report", () => {
  const openTexts = (): PublicTexts => {
    const names = readdirSync("agent", { recursive: true, encoding: "utf8" });
    const sources = names.filter((name) => /^(core|recording|wire)\/.*(?<!\.test)\.ts$/.test(name));
    const program = sources.map((name) => readFileSync(`agent/${name}`, "utf8")).join("\n");
    return new PublicTexts(program, () => false);
  };
  /** The same file, as a release wrote it whose head lacks this member. */
  const without = (member: string, file: string): string => {
    const [first = "", ...rest] = file.split("\n");
    const head = openLine(first);
    assert.ok(head !== null);
    return sealLine({ ...head, [member]: undefined }) + rest.join("\n");
  };
  const recordScript = (script: string): string => {
    const { step, close } = openAgent();
    step(report(ALONE), 2);
    const agent = { standard: "ocf", provider: "lb", type: "track" } as const;
    const lists = { meta: {}, operations: [], defaultOperations: [] };
    const empty = { ...lists, group: null, before: null, after: null };
    step(
      apply(1, { kind: "createResource", id: "app", agent, parameters: { script }, ...empty }),
      3,
    );
    return close()[0] ?? "";
  };

  test("has nothing that an inspection quotes, here or in a message, and replays", () => {
    const { step, close } = openAgent();
    startPair(step);
    const problem = `line 2: unknown "MARK é" ${"MARK ".repeat(400)}`;
    const findings = [{ severity: "blocks", problem, remedy: "" }] as const;
    const facts = [{ kind: "file", name: "/srv/MARK", value: "MARK" }] as const;
    const inspection = { resources: [{ resource: "web", findings, facts }] };
    step({ kind: "inspected", inspection, wallMs: 0, askId: 0 }, 3);
    for (const packet of packetsOf({ kind: "later", "/s/MARK": [problem] }, 1000)) {
      step({ kind: "packetReceived", packet }, 4);
    }
    const [file = ""] = close();
    const copy = copyForReport(file, openTexts()) ?? assert.fail("left out");
    assert.deepEqual([file.includes("MARK"), copy.includes("MARK")], [true, false]);
    const steps = (text: string) => ({ ...replayRecording(text), head: null });
    assert.deepEqual(steps(copy), { ...steps(file), kind: "same" });
  });

  test("the arguments of a script are not recorded", () => {
    const file = recordScript("/bin/check -u admin:MARK");
    assert.deepEqual([file.includes("/bin/check "), file.includes("MARK")], [true, false]);
    assert.equal(replayRecording(copyForReport(file, openTexts()) ?? "").kind, "same");
  });

  test("a file of an earlier release is left out if its configuration may hold a secret", () => {
    const isCopied = (file: string) => copyForReport(file, openTexts()) !== null;
    assert.equal(isCopied(without("hidesArguments", recordScript("/bin/check"))), true);
    assert.equal(isCopied(without("hidesArguments", recordScript("/bin/check -v"))), false);
    assert.equal(isCopied(without("hidesWebhooks", recordScript("/bin/check"))), false);
  });
});
