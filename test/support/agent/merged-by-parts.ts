/** Shows that the merging of findings does not depend on their words. */
import assert from "node:assert/strict";
import { mergeCauses, type StatusFacts } from "../../../agent/core/inspection/index.ts";
import type { Finding } from "../../../agent/core/model/index.ts";

const WORDS = ["text", "summary", "fix", "lookAt"];

/** Replaces the words of the status by noise, then by nothing: the same findings have to stay. */
export function assertMergedByParts(status: StatusFacts, findings: readonly Finding[]): void {
  let count = 0;
  const withWords = (make: () => string): [StatusFacts, readonly Finding[]] =>
    JSON.parse(JSON.stringify([status, findings]), (name, value) =>
      WORDS.includes(name) ? make() : value,
    );
  const listKept = (facts: StatusFacts, all: readonly Finding[]) =>
    mergeCauses(facts, all).map((one) => [
      one.code,
      one.check,
      one.node,
      one.resource,
      one.affects,
    ]);
  for (const make of [() => `noise ${count++}`, () => ""])
    assert.deepEqual(listKept(...withWords(make)), listKept(status, findings));
}
