import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "mocha";
import { cibDocument, dummy, propertySet } from "../../../test/support/ctl/example-documents.ts";
import { ownPaths } from "../../../test/support/ctl/own-paths.ts";
import { runProgram } from "../../program.ts";

/** All that `simulate` prints of a document with these resources. */
async function simulated(resources: string, words: readonly string[] = []): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "lbctl-simulate-"));
  const file = join(folder, "cib.xml");
  let printed = "";
  const say = (text: string): void => {
    printed += `${text}\n`;
  };
  try {
    const options = propertySet({ "stonith-enabled": "false" });
    writeFileSync(file, cibDocument({ options, resources }).replace('have-quorum="1"', ""));
    await runProgram(["simulate", file, ...words], {
      paths: ownPaths({ LB_CLUSTER_RUN: folder, LB_CLUSTER_ETC: folder }),
      terminal: { out: say, data: say, err: say },
      withAgent: () => assert.fail("no agent is needed"),
    });
    return printed;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const BOTH_UP = ["--node-up", "p1", "--node-up", "p2"];

function dummies(count: number): string {
  return Array.from({ length: count }, (_, index) => dummy(`d${index}`)).join("");
}

test("a file that says nothing about quorum has it when both nodes are supposed up", async () => {
  assert.match(await simulated(dummy("d"), BOTH_UP), /d starts on p1/);
});

test("a file may have more resources than a cluster, up to a limit", async function () {
  this.timeout(600_000);
  assert.match(await simulated(dummies(300), BOTH_UP), /d299 starts on p/);
  assert.match(await simulated(dummies(10_001)), /resources: 10001: at most 10000 are possible/);
});
