import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { Absence } from "../../agent/core/model/index.ts";
import { renderAskedFor } from "./judge-impact.ts";

suite("how long something is away", () => {
  const rows: readonly (readonly [Absence | null, string])[] = [
    [null, ""],
    [{ ms: 1200, isWhole: true }, " (usually unavailable for 1.2 s)"],
    [{ ms: 40, isWhole: true }, " (usually unavailable for under 0.1 s)"],
    [{ ms: 1200, isWhole: false }, " (unavailable for at least 1.2 s)"],
    [{ ms: 40, isWhole: false }, ""],
    [{ ms: 0, isWhole: false }, ""],
  ];
  for (const [absence, says] of rows) {
    test(`${JSON.stringify(absence)}:${says}`, () => {
      const disruption = { what: "move", resource: "web", from: "ip1", to: "ip2" } as const;
      const disruptions = [{ ...disruption, isAskedFor: true, isLast: false }];
      assert.equal(renderAskedFor({ disruptions, absence }), `Moves web from ip1 to ip2${says}`);
    });
  }
});
