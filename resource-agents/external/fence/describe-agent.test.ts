import assert from "node:assert/strict";
import { test } from "mocha";
import { CLUSTER_PARAMETERS } from "./describe-agent.ts";

test("fence devices: the long text of a parameter says what it is", () => {
  const list = CLUSTER_PARAMETERS.find(({ name }) => name === "pcmk_host_list");
  const expected = "Nodes that the device can fence. Separated by commas or spaces.";
  assert.equal(list?.longDescription, expected);
});
