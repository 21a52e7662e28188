import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { KEPT_INDEX } from "../../site/files/kept-files.ts";
import { runWithAgent } from "../../test/support/ctl/run-with-agent.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { EXIT } from "../ctl-error.ts";

suite("lbctl resource put-back", () => {
  let lib: SiteFolder;
  setup(() => {
    lib = new SiteFolder();
  });
  teardown(() => lib.remove());

  test("refuses an index of a newer format in one line, and writes nothing", async () => {
    const [index, newer] = [`kept/${KEPT_INDEX}`, '\n{"format":9}'];
    lib.put({ [index]: newer });
    const words = ["resource", "put-back", lib.at("kept")];
    const { exitCode, out, err } = await runWithAgent(words, {}, { LB_CLUSTER_LIB: lib.top });
    assert.deepEqual([exitCode, out], [EXIT.failed, ""], err);
    assert.match(err, /^.*\.lb-index has format 9, and this release reads up to format 1.*$/);
    assert.deepEqual(readdirSync(lib.top, { recursive: true }), ["kept", index]);
    assert.equal(readFileSync(lib.at(index), "utf8"), newer);
  });
});
