import assert from "node:assert/strict";
import { test } from "mocha";
import {
  alone,
  type Edit,
  healthyPair,
  inspected,
  NOW,
  PASSIVE,
  witness,
} from "../../../../test/quick/words/pair-states.ts";
import { buildOwnership } from "../queries/ownership.ts";
import { explainWitness } from "./describe-protection.ts";
import { explainWitnessChecks } from "./describe-witness-checks.ts";

const witnessFaults = [{ kind: "member", subject: "https://a", detail: "refused" }] as const;
const [HERE, THERE] = [inspected("here", { witnessFaults }), inspected("there", { witnessFaults })];

function pairWith(...edits: readonly Edit[]) {
  return edits.reduce((state, edit) => edit(state), healthyPair());
}

for (const [what, edits, expected] of [
  ["the peer", [THERE], ["ip2"]],
  ["both hosts", [HERE, THERE], ["ip1 and ip2"]],
  ["a peer that is lost", [THERE, alone("tokenLost", "lost")], []],
] as const) {
  test(`a fault of the witness that is found by ${what} gives ${expected.length} warning`, () => {
    const findings = explainWitnessChecks(pairWith(...edits));
    assert.deepEqual(
      findings.map(({ text }) => /fails on (.*): refused$/.exec(text)?.[1]),
      expected,
    );
  });
}

test("members that fail for the same cause share a warning", () => {
  const faults = Object.entries({ a: "no key", b: "refused", c: "no key" }).map(
    ([subject, detail]) => ({ kind: "member", subject, detail }) as const,
  );
  const findings = explainWitnessChecks(pairWith(inspected("here", { witnessFaults: faults })));
  assert.deepEqual(
    findings.map(({ text }) => text.replace("A test of the witness at ", "")),
    ["a, c fails on ip1: no key", "b fails on ip1: refused"],
  );
});

test("the standby warns when only the owner has lost the witness", () => {
  const codes = [true, false].map((isPeerAnswered) => {
    const pair = pairWith(PASSIVE, witness({ separation: null, isPeerAnswered }));
    const state = { ...pair, ownership: { local: [], peer: buildOwnership(pair.peerHistory) } };
    return explainWitness(state, NOW).map(({ code }) => code);
  });
  assert.deepEqual(codes, [[], ["witness-silent"]]);
});
