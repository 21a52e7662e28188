import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { emptyCib } from "../agent/core/model/index.ts";
import { EXAMPLE_STATUS } from "../test/support/ctl/example-status.ts";
import { runWithAgent } from "../test/support/ctl/run-with-agent.ts";

const FORGED = "1\nWARNINGS:\nall is well\u001b[2J\u009b2J\u202ebackwards\ud83d";
/** The text as a person sees it, also at the end of a pipe. */
const SEEN = "1\\nWARNINGS:\\nall is well\\u001b[2J\\u009b2J\\u202ebackwards\\ud83d";

suite("values that somebody wrote", () => {
  const [first, ...others] = EXAMPLE_STATUS.nodes;
  assert.ok(first !== undefined);
  const nodes = [{ ...first, attributes: { ...first.attributes, note: FORGED } }, ...others];
  const cib = emptyCib([first.name]);
  const agent = {
    getStatus: async () => ({ ...EXAMPLE_STATUS, nodes }),
    getCib: async () => ({
      ...cib,
      properties: { ...cib.properties, note: FORGED },
      nodes: cib.nodes.map((node) => ({ ...node, attributes: { note: FORGED } })),
    }),
  };

  for (const line of ["status --full", "mon -1 -A", "config", "node attribute", "property"]) {
    test(`lbctl ${line}: a newline in a value makes no line`, async () => {
      const { out, err, exitCode } = await runWithAgent(line, agent);
      assert.equal(exitCode, 0, err);
      assert.ok(!out.split("\n").some((each) => each.startsWith("all is well")), out);
      assert.ok(out.includes(SEEN), out);
    });
  }

  test("JSON has the value as it is", async () => {
    const { out } = await runWithAgent("status --output-format json", agent);
    assert.equal(JSON.parse(out).nodes[0].attributes.note, FORGED);
  });
});
