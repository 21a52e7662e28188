import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { checkOwnershipReaders } from "./ownership-readers.ts";
import { sourceFile } from "./source.ts";

suite("readers of ownership", () => {
  for (const [folder, names, count] of [
    ["takeover", "ipOf, isActive", 1],
    ["ring", "listActiveIds as ids", 1],
    ["takeover", "listActiveExclusive", 0],
    ["status", "isActive", 0],
  ] as const) {
    test(`${folder} ${count === 0 ? "may" : "must not"} import ${names}`, () => {
      const file = sourceFile(`agent/core/agent/${folder}/a.ts`, `import { ${names} } from "b";`);
      assert.equal(checkOwnershipReaders([file]).length, count);
    });
  }

  for (const [code, count] of [
    ["state.peerHistory.resources", 1],
    ["const { localHistory } = state", 1],
    ["state.peerHistory.attributes", 0],
  ] as const) {
    test(`takeover ${count === 0 ? "may" : "must not"} read ${code}`, () => {
      const file = sourceFile("agent/core/agent/takeover/a.ts", `${code};`);
      assert.equal(checkOwnershipReaders([file]).length, count);
    });
  }
});
