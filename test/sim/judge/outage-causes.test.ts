import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "mocha";
import { OUTAGE_CAUSES } from "./outage-causes.ts";

test("the judge excuses an outage for exactly the causes that the manual lists", () => {
  const page = readFileSync("docs/reference/split-brain-and-outages.md", "utf8");
  const sections = page.split(/^## /m);
  const section = sections.find((text) => text.startsWith("No owner")) ?? "";
  const firstCells = [...section.matchAll(/^\| (.+?) \|/gm)].map(([, cell]) => cell);
  assert.deepEqual(
    firstCells.filter((cell) => cell !== "cause"),
    OUTAGE_CAUSES,
  );
});
