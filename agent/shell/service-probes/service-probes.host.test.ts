import assert from "node:assert/strict";
import { test } from "mocha";
import { HEARTBEAT_DUMMY_AGENT } from "../../../resource-agents/dummy/index.ts";
import { UNUSED_HOST } from "../../../test/support/agent/example-agent.ts";
import { EXAMPLE_ORDER } from "../../../test/support/agent/example-order.ts";
import { waitUntil } from "../../../test/support/agent/heartbeat-pair.ts";
import type { WatchedService } from "../../core/model/index.ts";
import { RunningProbes } from "./service-probes.ts";

const NOTHING: WatchedService = {
  ...{ servers: [], addresses: [], peerAddresses: [] },
  ...{ paths: [], skipped: [], movesRoutes: false },
};

test("the probes forget the files of a server as soon as it is no longer watched", async () => {
  const servers = [{ resource: "web", runsHere: true, runsThere: true, hasWaiting: false }];
  // When this list changes too, the files are not read again.
  let service: WatchedService = { ...NOTHING, servers, peerBodies: ["a page"] };
  const describeServed = () => Promise.resolve({ listeners: [], groups: [] });
  const nothing = () => Promise.resolve(null);
  const probes = new RunningProbes({
    ...UNUSED_HOST,
    findResourceAgent: () => Promise.resolve({ ...HEARTBEAT_DUMMY_AGENT, describeServed }),
    service: () => service,
    resources: () => [EXAMPLE_ORDER],
    peerClients: () => null,
    isPeerSteady: () => true,
    isTakeoverNear: () => false,
    neighbours: { forget: () => Promise.resolve(), find: nothing, recall: nothing },
    peerMacs: () => [],
    onNews: () => {},
    onOffered: () => {},
  });
  try {
    await waitUntil(() => probes.context?.known.length === 1);
    service = NOTHING;
    await waitUntil(() => probes.context?.servers.length === 0);
    assert.deepEqual(probes.context?.known, []);
  } finally {
    await probes.close();
  }
});
