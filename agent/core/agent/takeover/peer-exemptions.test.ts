import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { noteFenced } from "../../arbitration/index.ts";
import { type Cib, emptyCib, type Primitive } from "../../model/index.ts";
import { placementsOf } from "../queries/ask-scheduler.ts";
import { initialAgent } from "../state/agent-state.ts";
import { noteOwnFound } from "../updates/takeover-updates.ts";

function dummy(id: string, meta = {}): Primitive {
  const agent = { standard: "ocf", provider: "heartbeat", type: "Dummy" } as const;
  return { kind: "primitive", id, agent, parameters: {}, meta, operations: [] };
}

/** What a new agent places on its node once its peer counts as gone. */
function listPlaced(
  resources: Cib["resources"],
  ids: readonly string[],
  isDamaged = false,
): string[] {
  const properties = { "stonith-enabled": "false", "no-quorum-policy": "ignore" };
  const cib = { ...emptyCib(["ip1", "ip2"]), properties, resources };
  const peerMark = { ids, fencing: "off", ...(isDamaged && { isDamaged }) } as const;
  const found = noteOwnFound({ ...initialAgent({ ...EXAMPLE_START, cib }, 0, 0), peerMark }, 0);
  const placements = placementsOf({ ...found, arbitration: noteFenced(found.arbitration, 0) }, 0);
  return Object.keys(placements).filter((id) => placements[id] !== null);
}

suite("a resource that was left on the peer", () => {
  for (const isManaged of ["true", "false"]) {
    test(`does not hold up earlier members of its group (is-managed=${isManaged})`, () => {
      const members = [dummy("web"), dummy("job", { "is-managed": isManaged })];
      const group = { kind: "group", id: "site", members, meta: {} } as const;
      assert.deepEqual(listPlaced([group], ["job"]), ["web"]);
    });
  }

  test("keeps out only its own instance of a unique clone", () => {
    const meta = { "globally-unique": "true", "clone-node-max": "2" };
    const clone = { kind: "clone", id: "job-clone", child: dummy("job"), meta } as const;
    assert.deepEqual(listPlaced([clone], ["job:1"]), ["job:0"]);
  });

  test("may be any resource if the stored mark is damaged", () => {
    assert.deepEqual(listPlaced([dummy("web"), dummy("job")], [], true), []);
  });

  test("means nothing once it is deleted", () => {
    assert.deepEqual(listPlaced([dummy("web")], ["job"]), ["web"]);
  });
});
