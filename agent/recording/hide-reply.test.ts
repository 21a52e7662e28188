import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  type ApiReply,
  type Cib,
  emptyCib,
  emptyHistory,
  type OperationRecord,
  type Primitive,
  type SchedulerInput,
} from "../core/model/index.ts";
import { digestCall, scheduleTransition } from "../core/scheduler/index.ts";
import { hideReply } from "./stand-ins.ts";

const PASSWORD = "hunter2-and-more";
const DB: Primitive = {
  kind: "primitive",
  id: "db",
  agent: { standard: "ocf", provider: "test", type: "Db" },
  parameters: { login: PASSWORD, passwd: PASSWORD, url: `http://me:${PASSWORD}@db/`, user: "me" },
  meta: {},
  operations: [],
};
const CIB: Cib = {
  ...emptyCib(["ip1", "ip2"]),
  properties: { "stonith-enabled": "false" },
  resources: [DB],
};
const STARTED: OperationRecord = {
  operation: "start",
  intervalMs: 0,
  callId: 1,
  outcome: { kind: "exited", status: 0 },
  expectedStatus: 0,
  digest: digestCall(DB),
  changedAt: 1,
  changedAtWallMs: 1,
  ranForMs: 1,
  reason: "",
};
const IDLE: OperationRecord = {
  ...STARTED,
  operation: "monitor",
  outcome: { kind: "exited", status: 7 },
  expectedStatus: null,
};
const history = (record: OperationRecord, lastCall = {}) => ({
  resource: "db",
  records: [record],
  repairs: 0,
  ...lastCall,
});
const node = (name: string) => ({ name, presence: "online" }) as const;
const INPUT: SchedulerInput = {
  cib: CIB,
  nodes: [node("ip1"), node("ip2")],
  histories: [
    { ...emptyHistory("ip1"), resources: [history(STARTED, { lastCall: DB })] },
    { ...emptyHistory("ip2"), resources: [history(IDLE)] },
  ],
  isQuorate: true,
  now: 10,
};

const decisionsOf = (input: SchedulerInput) => scheduleTransition(input).decisions;

suite("answers for readers", () => {
  test("have no secret, and all the rest", () => {
    const reply = hideReply({ kind: "cib", cib: CIB }, ["login"]);
    assert.ok(reply.kind === "cib");
    const [shown] = reply.cib.resources;
    const parameters = {
      login: "(secret)",
      passwd: "(secret)",
      url: "http://me:(secret)@db/",
      user: "me",
    };
    assert.deepEqual(shown, { ...DB, parameters });
  });

  test("let the scheduler decide the same", () => {
    const applied = { cibVersion: "", notes: [], savedOn: [], decisions: [], input: INPUT };
    const reply: ApiReply = hideReply({ kind: "applied", ...applied }, ["login"]);
    const input = reply.kind === "applied" ? reply.input : undefined;
    assert.ok(input !== undefined);
    assert.ok(!JSON.stringify(input).includes("hunter2"), JSON.stringify(input));
    assert.ok(!JSON.stringify(input).includes(STARTED.digest));
    assert.deepEqual(decisionsOf(input), decisionsOf(INPUT));
    // The other password would have to reach the resource.
    const renamed = { ...INPUT, cib: input.cib };
    assert.notDeepEqual(decisionsOf(renamed), decisionsOf(INPUT));
  });
});

test("a reader gets neither the key of a fence device nor the path of a webhook", () => {
  const settings = { options: {}, meta: {} };
  const recipients = [{ id: "r", value: "https://chat.example/SECRET?token=SECRET", ...settings }];
  const cib: Cib = {
    ...CIB,
    resources: [{ ...DB, parameters: { hexadecimal_kg: "SECRET" } }],
    alerts: [{ id: "hook", path: "webhook", recipients, ...settings }],
  };
  const shown = JSON.stringify(hideReply({ kind: "cib", cib }, []));
  assert.doesNotMatch(shown, /SECRET/);
  assert.match(shown, /chat\.example/);
});
