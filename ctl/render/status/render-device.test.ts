import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { WitnessStatus } from "../../../agent/core/model/index.ts";
import { EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import { renderDevice, renderQuorum } from "./render-quorum.ts";

const DEVICE: WitnessStatus = {
  model: "etcd",
  hosts: ["https://192.0.2.30:2379"],
  state: "silent",
  problem: "no answer within 750 ms",
  answeredAtWallMs: 0,
  ownRight: "lease",
  peerRight: "none",
  leaseMs: 3800,
  holdMs: 1500,
  takeoverMaxMs: 4675,
};

suite("lbctl quorum device status", () => {
  test("it says whether the witness answers, and the times that follow from it", () => {
    assert.deepEqual(renderDevice(DEVICE).split("\n"), [
      "Quorum device information",
      "-------------------------",
      "Model:            etcd",
      "Host:             https://192.0.2.30:2379",
      "State:            Disconnected: no answer within 750 ms",
      "Last answer:      never",
      "This node:        keeps its resources under a lease",
      "Other node:       holds nothing",
      "Lease:            3800 ms, of which a node uses 1500 ms",
      "Worst takeover:   4675 ms after a node was last heard",
      "Two owners:       0 ms (up to 1500 ms after a paused host that is cut off resumes)",
    ]);
  });

  test("a gateway grants no rights", () => {
    assert.doesNotMatch(renderDevice({ ...DEVICE, model: "gateway" }), /(This|Other) node:/);
  });

  test("quorum status has the same, and the flag of a pair with a witness", () => {
    const quorum = { ...EXAMPLE_STATUS.quorum, device: DEVICE };
    const shown = renderQuorum({ ...EXAMPLE_STATUS, quorum });
    assert.match(shown, /^Flags: .* Qdevice$/m);
    assert.ok(shown.endsWith(renderDevice(DEVICE)));
  });
});
