import assert from "node:assert/strict";
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { setup, suite, teardown, test } from "mocha";

import { EXAMPLE_START } from "../../test/support/agent/example-start.ts";
import { initialAgent, stepAgent } from "../core/agent/index.ts";
import { type AgentEvent, RELEASE } from "../core/model/index.ts";
import { replayFile } from "../replay-file.ts";
import { ProcessRecorder, type RecorderPorts } from "./open-recorder.ts";

const RING: AgentEvent = {
  kind: "heartbeat",
  report: {
    kind: "ringChanged",
    ring: { representative: 1, seq: 1 },
    members: ["ip1"],
    reason: "started",
    peerIncarnation: null,
    hasPeerReleased: false,
  },
};

suite("recorder of a process, with a real folder", () => {
  let folder: string;
  const logged: string[] = [];

  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lbt-recorder-"));
    logged.length = 0;
  });

  teardown(() => {
    chmodSync(folder, 0o700);
    rmSync(folder, { recursive: true });
  });

  const open = (more: Partial<RecorderPorts> = {}, release = RELEASE) => {
    const recorder = new ProcessRecorder({
      folder,
      findResourceAgent: async () => null,
      log: ({ event, fields }) => void logged.push(`${event} ${fields["problem"]}`),
      ...more,
    });
    let state = initialAgent({ ...EXAMPLE_START, release }, 0, 1_700_000_000_000);
    const step = (event: AgentEvent, now: number): void => {
      recorder.begin(state, event, now);
      const stepped = stepAgent(state, event, now);
      recorder.end(stepped);
      state = stepped.state;
    };
    return { recorder, step };
  };

  for (const release of ["0.9.0", "99.0.0"]) {
    test(`a recording of release ${release} is refused in one line, with the way`, async () => {
      const { recorder, step } = open({}, release);
      step(RING, 1);
      await recorder.close(false);
      const { status, lines, problem } = replayFile(
        readdirSync(folder).map((one) => join(folder, one)),
      );
      assert.deepEqual([status, lines], [1, []]);
      assert.match(problem ?? "", RegExp(`^.*by release ${release},.*lb-agent.cjs replay FILE.*$`));
    });
  }

  test("what is left at the end of the process can be replayed", async () => {
    const { recorder, step } = open();
    step(RING, 1);
    await recorder.close(false);
    const [name = "", ...more] = readdirSync(folder);
    const { status, lines } = replayFile([join(folder, name)]);
    assert.deepEqual([status, lines.at(-1), more], [0, "1 steps: all decided the same", []]);
  });

  test("it is written as soon as the node is calm", async () => {
    const { recorder, step } = open();
    step(RING, 1);
    step({ kind: "timePassed", wallMs: 1_700_000_004_000 }, 4000);
    const written = (): string => {
      return readdirSync(folder)
        .map((name) => readFileSync(join(folder, name), "utf8"))
        .join("");
    };
    while (!written().includes("ringChanged")) await nextTurn();
    await recorder.close(false);
  });

  test("a folder that cannot be made costs a line of the log and nothing else", async () => {
    const taken = join(folder, "taken");
    writeFileSync(taken, "a file in its place");
    const { recorder, step } = open({ folder: taken });
    step(RING, 1);
    await recorder.close(false);
    assert.equal(logged.length, 1);
    assert.match(logged[0] ?? "", /^recordingFailed recording in .*: not written: EEXIST/);
  });

  test("an agent that cannot be asked for its metadata costs the same", async () => {
    const changes = [
      {
        kind: "createResource",
        id: "db",
        agent: { standard: "ocf", provider: "test", type: "Web" },
        parameters: {},
        meta: {},
        operations: [],
        defaultOperations: [],
        group: null,
        before: null,
        after: null,
      },
    ] as const;
    const findResourceAgent = () => Promise.reject(new Error("no answer"));
    const { recorder, step } = open({ findResourceAgent });
    step(RING, 1);
    const request = { kind: "apply", changes, isDryRun: false, by: "", atWallMs: 0 } as const;
    step({ kind: "requested", requestId: 1, request }, 2);
    await recorder.close(false);
    assert.deepEqual([logged, readdirSync(folder)], [["recordingFailed recording: no answer"], []]);
  });
});

suite("lb-agent replay", () => {
  const rows = [
    [[], 2, /^usage: lb-agent replay FILE$/],
    [["a", "b"], 2, /^usage: lb-agent replay FILE$/],
    [["/nowhere/a.rec"], 1, /no such file.*\/nowhere\/a\.rec/],
    [["package.json"], 1, /^package\.json: line 1: not a recording of lb-agent$/],
  ] as const;
  for (const [words, status, problem] of rows) {
    test(`replay ${words.join(" ")}: status ${status}, one clear line`, () => {
      const answer = replayFile(words);
      assert.equal(answer.status, status);
      assert.match(answer.problem ?? "", problem);
    });
  }
});
