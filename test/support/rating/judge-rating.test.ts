import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { Claim } from "./claim-of.ts";
import { judgeRatings } from "./judge-rating.ts";

const SECONDS = 200;
const SILENT = /^most clients fail, and no outage/;
const UNWARNED = /^many clients fail, and there is no warning/;
const VAIN = /^no client fails/;
const OVERSTATED = /^most clients are served/;

interface Story {
  /** One request in `oneIn` fails between these seconds. */
  readonly fails: readonly [from: number, until: number, oneIn: number];
  /** Outside of these seconds the node says that clients are served. Null: it gives no status. */
  readonly says: readonly [from: number, until: number, claim: Claim | null];
  readonly gapMs?: number;
  /** Between these seconds no request fails after all. */
  readonly pause?: readonly [from: number, until: number];
}

function judge({ fails, says, gapMs = 200, pause = [0, 0] }: Story): readonly string[] {
  const isIn = (at: number, [from, until]: readonly [number, number, unknown?]): boolean =>
    at >= 1000 * from && at < 1000 * until;
  const requests = Array.from({ length: (1000 * SECONDS) / gapMs }, (_, index) => ({
    at: index * gapMs,
    ok: !isIn(index * gapMs, fails) || isIn(index * gapMs, pause) || index % fails[2] !== 0,
  }));
  const looks = Array.from({ length: SECONDS }, (_, second) => 1000 * second).flatMap((at) => {
    const claim = isIn(at, says) ? says[2] : "served";
    return claim === null ? [] : [{ at, node: "a", claim, line: claim }];
  });
  return judgeRatings({ requests, looks });
}

suite("the judge of the rating", () => {
  const rows: readonly (readonly [string, Story, RegExp | null])[] = [
    ["an outage that is told in time", { fails: [20, 90, 1], says: [45, 100, "outage"] }, null],
    ["one that is told late", { fails: [20, 90, 1], says: [55, 90, "outage"] }, SILENT],
    ["one that is only doubted", { fails: [20, 90, 1], says: [22, 90, "doubt"] }, SILENT],
    ["one whose alarm ends early", { fails: [20, 90, 1], says: [22, 70, "outage"] }, SILENT],
    ["one whose alarm stays", { fails: [20, 90, 1], says: [22, 120, "outage"] }, VAIN],
    ["a short one that is not told", { fails: [20, 45, 1], says: [0, 0, "outage"] }, null],
    ["two short ones", { fails: [20, 70, 1], pause: [40, 48], says: [0, 0, "outage"] }, null],
    [
      "one with a lucky second",
      { fails: [20, 70, 1], pause: [40, 41], says: [0, 0, "outage"] },
      SILENT,
    ],
    ["an alarm without a failure", { fails: [0, 0, 1], says: [50, 51, "outage"] }, VAIN],
    ["a warning without a failure", { fails: [0, 0, 1], says: [50, 51, "warning"] }, VAIN],
    ["a doubt without a failure", { fails: [0, 0, 1], says: [50, 90, "doubt"] }, null],
    ["a part with a warning", { fails: [20, 90, 3], says: [30, 110, "warning"] }, null],
    ["a part without one", { fails: [20, 90, 3], says: [0, 0, "warning"] }, UNWARNED],
    ["a part as an outage", { fails: [20, 90, 3], says: [25, 90, "outage"] }, OVERSTATED],
    ["rare failures", { fails: [20, 90, 20], says: [0, 0, "warning"] }, null],
    ["declared maintenance", { fails: [20, 90, 1], says: [22, 80, "excused"] }, null],
    ["a node that has just come back", { fails: [20, 90, 1], says: [22, 80, null] }, null],
    ["one that came back long ago", { fails: [20, 150, 1], says: [22, 80, null] }, SILENT],
    ["a port that never worked", { fails: [0, 150, 1], says: [55, 150, "doubt"] }, null],
    ["the same in silence", { fails: [0, 150, 1], says: [0, 0, "doubt"] }, UNWARNED],
    ["a quiet site", { fails: [20, 150, 1], says: [74, 150, "outage"], gapMs: 5000 }, null],
    ["the same too late", { fails: [20, 150, 1], says: [85, 150, "outage"], gapMs: 5000 }, SILENT],
  ];
  for (const [name, story, problem] of rows) {
    test(`${name}: ${problem === null ? "passes" : "fails"}`, () => {
      const problems = judge(story);
      assert.equal(problems.length, problem === null ? 0 : 1, problems.join("\n"));
      if (problem !== null) assert.match(problems[0] ?? "", problem);
    });
  }

  test("after a night, the time counts from the first client that fails", () => {
    const look = (at: number) => ({ at, node: "a", claim: "served", line: "" }) as const;
    const morning = (seconds: number) => {
      const failed = Array.from({ length: 5 * seconds }, (_, n) => ({
        at: 90_000 + 200 * n,
        ok: false,
      }));
      const looks = Array.from({ length: 90 + seconds }, (_, second) => look(1000 * second));
      return judgeRatings({ requests: [{ at: 0, ok: true }, ...failed], looks });
    };
    assert.deepEqual([morning(25).length, morning(35).length], [0, 1]);
  });

  test("an outage that outlasts a night has to end 3 s after the first served client", () => {
    const served = Array.from({ length: 100 }, (_, n) => ({ at: 90_000 + 200 * n, ok: true }));
    const morning = (seconds: number) => {
      const looks = Array.from({ length: 91 + seconds }, (_, second) => {
        return { at: 1000 * second, node: "a", claim: "outage", line: "" } as const;
      });
      return judgeRatings({ requests: [{ at: 0, ok: false }, ...served], looks });
    };
    assert.deepEqual([morning(2).length, morning(3).length], [0, 1]);
  });
});
