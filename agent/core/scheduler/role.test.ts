import assert from "node:assert/strict";
import { ROLE, type Role, stepsBetween } from "./score.ts";

const { stopped, started, unpromoted, promoted } = ROLE;

suite("the way from role to role", () => {
  const rows: readonly (readonly [string, Role, Role, readonly string[]])[] = [
    ["what is stopped is started", stopped, started, ["start"]],
    ["what is stopped is promoted after its start", stopped, promoted, ["start", "promote"]],
    ["what runs is stopped", started, stopped, ["stop"]],
    ["what runs unpromoted already is left alone", started, unpromoted, []],
    ["what runs is promoted as it is", started, promoted, ["promote"]],
    ["what is promoted is demoted before its stop", promoted, stopped, ["demote", "stop"]],
    ["what is promoted keeps running unpromoted", promoted, unpromoted, ["demote"]],
    ["what is no longer promotable restarts", promoted, started, ["demote", "stop", "start"]],
  ];
  for (const [rule, from, target, expected] of rows) {
    test(rule, () => assert.deepEqual(stepsBetween(from, target), expected));
  }
});
