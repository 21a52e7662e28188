import assert from "node:assert/strict";
import { setup } from "mocha";
import { NO_FAULTS } from "../switch.ts";
import { type Pair, untilQuiet } from "./pair.ts";

interface SuiteOptions {
  /** Number of tests at the start of the suite that form the pair. They are not checked. */
  readonly formingTests?: number;
  /** The hosts reach each other only through a router. */
  readonly isRouted?: boolean;
}

/**
 * For a suite whose tests share a pair. Each test starts with both hosts up and online, a whole
 * network, and no operation under way. Otherwise the suite ends there, so that later tests are not
 * blamed for what an earlier one left.
 */
export function startEachTestSettled(
  getPair: () => Pair,
  { formingTests = 0, isRouted = false }: SuiteOptions = {},
): void {
  setup("the state that the previous test left", async function () {
    const { currentTest } = this;
    if (currentTest?.parent?.tests.slice(0, formingTests).includes(currentTest)) return;
    const faults = { ...NO_FAULTS, cutHosts: isRouted };
    const pair = getPair();
    const down = pair.lab.hosts.filter(({ isUp }) => !isUp).map(({ name }) => name);
    assert.deepEqual({ down, faults: pair.lab.faults }, { down: [], faults });
    await untilQuiet(pair);
  });
}
