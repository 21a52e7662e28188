import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { findingOf, findingOfObstacle, mergeFindings } from "./finding.ts";

suite("findings", () => {
  const away = (node: string, text: string) => findingOf("peer-away", { node, text });

  test("the better source replaces one of the same code, node and resource, in its place", () => {
    const merged = mergeFindings(
      [away("a", "1"), away("b", "2")],
      [away("c", "2"), away("a", "3")],
    );
    assert.deepEqual(merged, [away("a", "3"), away("b", "2"), away("c", "2")]);
  });

  test("several of one source stay", () => {
    const both = [away("a", "1"), away("a", "2")];
    assert.deepEqual(mergeFindings([], both), both);
  });

  test("a remedy is a fix unless its resource agent says that it only shows more", () => {
    const obstacle = { severity: "blocks", problem: "full", remedy: "df" } as const;
    const remedies = [obstacle, { ...obstacle, onlyShows: true }]
      .map((one) => findingOfObstacle("a", "web", one))
      .map(({ fix, lookAt }) => [fix, lookAt]);
    assert.deepEqual(remedies, [
      ["df", ""],
      ["", "df"],
    ]);
  });
});
