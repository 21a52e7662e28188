import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import type { AgentEvent } from "../../model/index.ts";
import { type AgentState, initialAgent, isPartOff, stepAgent } from "../index.ts";
import { explainFailedParts } from "../queries/failed-parts.ts";
import { findReadiness } from "../status/describe-status.ts";
import { optionalDeadline } from "./optional-parts.ts";

const FRESH = initialAgent(EXAMPLE_START, 0, 0);
const FAILED: AgentEvent = { kind: "partFailed", part: "watch", problem: "planted", stack: "" };
const STATUS: AgentEvent = { kind: "requested", requestId: 1, request: { kind: "getStatus" } };

function passTime(state: AgentState, now: number): AgentState {
  return stepAgent(state, { kind: "timePassed", wallMs: now }, now).state;
}

/** A value that throws at any use. */
function broken<Value extends object>(value: Value): Value {
  return new Proxy(value, { get: () => assert.fail("planted") });
}

suite("an exception in an optional part", () => {
  test("the backoff doubles up to a minute, and a stable part is forgotten", () => {
    let [state, now] = [FRESH, 0];
    const seconds = Array.from({ length: 11 }, () => {
      state = stepAgent(state, FAILED, now).state;
      const backoffMs = (optionalDeadline(state, now) ?? now) - now;
      now += backoffMs;
      assert.ok(isPartOff(passTime(state, now - 1), "watch"));
      state = passTime(state, now);
      return backoffMs / 1000;
    });
    assert.deepEqual(seconds, [1, 2, 4, 8, 16, 32, 60, 60, 60, 60, 60]);
    assert.deepEqual(passTime(state, now + 600_000).failedParts.here, []);
  });

  test("a shortage is not called a bug, and is forgotten soon after it has passed", () => {
    const { state } = stepAgent(FRESH, { ...FAILED, wasShort: true }, 0);
    const [text = ""] = explainFailedParts(state).map((one) => one.text);
    assert.match(text, /ran out of file descriptors or memory: planted.*still works$/);
    assert.deepEqual(passTime(passTime(state, 1000), 11_000).failedParts.here, []);
  });

  test("evidence that the watch cannot digest switches off the watch, and is reported", () => {
    const { state } = stepAgent(FRESH, { kind: "serviceAnswered", answers: broken([]) }, 0);
    const reply = stepAgent(state, STATUS, 0).effects.find((one) => one.kind === "reply")?.reply;
    assert.ok(isPartOff(state, "watch") && reply?.kind === "status");
    assert.ok(reply.status.findings.some(({ code }) => code === "part-failed"));
  });

  test("the status is given without the part whose data breaks it", () => {
    const here = { inspection: broken({ resources: [] }), atWallMs: 0 };
    const given = { ...FRESH, inspections: { ...FRESH.inspections, here } };
    const { state, effects } = stepAgent(given, STATUS, 0);
    assert.equal(effects.find((one) => one.kind === "reply")?.reply.kind, "status");
    assert.deepEqual(
      state.failedParts.here.map(({ failure }) => failure.part),
      ["inspection"],
    );
  });

  test("planned work that needs a broken status is refused", () => {
    const state = { ...FRESH, inspections: broken(FRESH.inspections) };
    assert.equal(findReadiness(state, "ip2", 0)?.state, "notReady");
  });

  test("an exception in arbitration still ends the agent", () => {
    const state = { ...FRESH, arbitration: broken(FRESH.arbitration) };
    assert.throws(() => passTime(state, 1), /planted/);
  });
});
