import assert from "node:assert/strict";
import {
  dummy,
  type SmallInput,
  smallInput,
} from "../../../../../test/quick/scheduler/small-input.ts";
import type { NameValues } from "../../../model/index.ts";
import type { Facts, Resource } from "../../facts.ts";
import { ROLE } from "../../score.ts";
import { completeFacts, readPresent } from "../read-input.ts";

const ROLE_WORDS = new Map<number, string>(
  Object.entries(ROLE).map(([word, role]) => [role, word]),
);

function find(facts: Facts, id: string): Resource {
  const found = facts.byId.get(id);
  assert.ok(found, id);
  return found;
}

/** The state of `a` in one line: role, nodes, and what is to be said of it. */
function describe(facts: Facts, id = "a"): string {
  const resource = find(facts, id);
  const words = [
    resource.isFailed ? "failed" : "",
    resource.isFailureIgnored ? "ignored" : "",
    resource.isBlocked ? "blocked" : "",
    resource.isManaged ? "" : "unmanaged",
    resource.pending === null ? "" : `${resource.pending.task} under way`,
    ...resource.demands.map(({ task, node }) => `${task} on ${node.name}`),
    ...new Set(resource.bans.map(({ node }) => `not on ${node.name}`)),
  ];
  const nodes = resource.runningOn.map(({ name }) => name);
  return [ROLE_WORDS.get(resource.role), ...nodes, ...words].filter((x) => x !== "").join(" ");
}

function readOn(
  lines: readonly string[],
  given: { readonly operations?: readonly string[]; readonly meta?: NameValues } & SmallInput = {},
): Facts {
  const { operations = ["monitor 10s"], meta = {}, ...small } = given;
  const resources = [dummy("a", meta, operations)];
  return readPresent(smallInput({ resources, history: { alpha: { a: lines } }, ...small }));
}

suite("what results say of a resource", () => {
  const rows: readonly (readonly [readonly string[], string])[] = [
    [["probe 7"], "stopped"],
    [["probe 0"], "started alpha"],
    [["probe 190"], "started alpha"],
    [["probe 1"], "started alpha failed stop on alpha"],
    [["probe 5"], "stopped not on alpha"],
    [["probe 2"], "stopped not on alpha"],
    [["probe unspawned"], "stopped not on alpha"],
    [["probe 4"], "started alpha failed stop on alpha not on alpha"],
    [["probe 8"], "promoted alpha"],
    [["probe pending"], "stopped"],
    [["probe 7", "start 0", "monitor 10s 0"], "started alpha"],
    [["start 0", "monitor 10s 7"], "started alpha failed stop on alpha"],
    [["start 0", "monitor 10s timeout"], "started alpha failed stop on alpha"],
    [["start 0", "monitor 10s 3"], "started alpha failed stop on alpha"],
    [["start 0", "monitor 10s 7", "stop 0"], "stopped"],
    [["start 0", "monitor 10s 7", "monitor 10s 0"], "started alpha"],
    [["start 1"], "started alpha failed stop on alpha"],
    [["start 5"], "started alpha failed stop on alpha not on alpha"],
    [["start 6"], "started alpha failed stop on alpha not on alpha not on beta"],
    [["start pending"], "started alpha start under way"],
    [["start 0", "stop pending"], "started alpha stop under way"],
    [["start 0", "stop 1"], "started alpha failed blocked unmanaged not on alpha"],
    [["start 0", "promote 0"], "promoted alpha"],
    [["start 0", "promote 0", "demote 0"], "unpromoted alpha"],
    [["start 0", "promote 0", "demote 1"], "unpromoted alpha failed stop on alpha"],
    [["start 0", "promote 1"], "promoted alpha failed stop on alpha"],
  ];
  for (const [lines, expected] of rows) {
    test(`${lines.join(", ")}: ${expected}`, () => {
      assert.equal(describe(readOn(lines)), expected);
    });
  }

  test("what a foreign entry says is judged by its numbers", () => {
    for (const lines of [["probe 7", "start 0", "monitor 10s 7 kept"], ["start pending"]]) {
      assert.equal(describe(readOn(lines, { isForeign: true })), describe(readOn(lines)));
    }
  });

  test("a resource that is not managed has not failed when it is found stopped", () => {
    const meta = { "is-managed": "false" };
    assert.equal(describe(readOn(["start 0", "monitor 10s 7"], { meta })), "stopped unmanaged");
  });
});

suite("what failures ask for", () => {
  const rows = [
    ["ignore", "started alpha ignored"],
    ["block", "started alpha failed blocked unmanaged"],
    ["stop", "started alpha failed not on alpha not on beta"],
    ["standby", "started alpha failed"],
    ["migrate", "started alpha failed not on alpha"],
    ["restart", "started alpha failed stop on alpha"],
  ] as const;
  for (const [onFail, expected] of rows) {
    test(`on-fail=${onFail}: ${expected}`, () => {
      const operations = [`monitor 10s on-fail=${onFail}`];
      const facts = readOn(["start 0", "monitor 10s 1"], { operations });
      assert.equal(describe(facts), expected);
      assert.equal(facts.nodes[0]?.isStandbyByFailure, onFail === "standby");
      assert.equal(find(facts, "a").wanted.role === ROLE.stopped, onFail === "stop");
    });
  }

  test("a success does not bring a node out of standby", () => {
    const operations = ["monitor 10s on-fail=standby"];
    const facts = readOn(["start 0", "monitor 10s 1", "start 0"], { operations });
    assert.equal(facts.nodes[0]?.isStandby, true);
  });

  test("on-fail=fence makes the node unclean, and the failure counts for nothing more", () => {
    const facts = readOn(["start 0", "monitor 10s 1"], {
      operations: ["monitor 10s on-fail=fence"],
      properties: { "stonith-enabled": "true" },
    });
    const alpha = facts.nodes[0];
    assert.equal(alpha?.isUnclean, true);
    assert.match(alpha?.uncleanReason ?? "", /^a: monitor .* there, and on-fail is fence$/);
  });

  test("standby and stop outlive the result that a later success has replaced", () => {
    for (const onFail of ["stop", "standby"]) {
      const facts = readOn(["start 0", "monitor 10s 0"], {
        operations: [`monitor 10s on-fail=${onFail}`],
        failcounts: { alpha: ["a monitor 10s 1"] },
      });
      assert.equal(find(facts, "a").wanted.role === ROLE.stopped, onFail === "stop");
      assert.equal(facts.nodes[0]?.isStandby, onFail === "standby");
    }
  });
});

suite("failures that expire", () => {
  const meta = { "failure-timeout": "60s" };

  test("a failure older than the timeout is forgotten, and its failcount is to be cleared", () => {
    const facts = readOn(["start 0", "monitor 10s 1 @70s"], {
      meta,
      failcounts: { alpha: ["a monitor 10s 2 @70s"] },
    });
    assert.equal(describe(facts), "started alpha clear_failcount on alpha");
    const [history] = facts.histories;
    assert.deepEqual(
      history?.entries.map((entry) => entry.isExpiredFailure),
      [false, true],
    );
  });

  test("a younger failure still counts, and time alone will end it", () => {
    const facts = readOn(["start 0", "monitor 10s 1 @70s"], {
      meta,
      failcounts: { alpha: ["a monitor 10s 2 @50s"] },
    });
    assert.equal(describe(facts), "started alpha failed stop on alpha");
    assert.equal(facts.rechecks[0], facts.now + 10_000);
  });

  test("a failure that is configured to block never expires", () => {
    const facts = readOn(["start 0", "monitor 10s 1 @70s"], {
      meta,
      operations: ["monitor 10s on-fail=block"],
      failcounts: { alpha: ["a monitor 10s 2 @70s"] },
    });
    const { role, isFailed, isBlocked } = find(facts, "a");
    assert.deepEqual([role, isFailed, isBlocked], [ROLE.started, true, true]);
  });

  const doubtful = [
    ["probe 7", "start timeout @90s"],
    ["probe 7", "start timeout @90s", "stop 1 @80s"],
    ["probe 7", "start 1 @90s", "stop timeout @80s"],
    ["probe 1 @90s"],
  ] as const;
  for (const lines of doubtful) {
    test(`${lines.join(", ")}: the node is probed again, because it may be active there`, () => {
      const facts = readOn(lines, { meta });
      assert.equal(describe(facts), "stopped");
      assert.equal(find(facts, "a").knownOn.length, 0);
    });

    test(`${lines.join(", ")}: on a held node it counts as active`, () => {
      const nodes = { alpha: "held", beta: "online" } as const;
      assert.equal(describe(readOn(lines, { meta, nodes })), "started alpha unmanaged");
    });
  }

  test("what was found out after an expired failure stays true", () => {
    const lines = ["probe 7", "start 1 @90s", "stop 0 @80s"];
    assert.equal(describe(readOn(lines, { meta })), "stopped");
    assert.equal(describe(readOn(["start 0", "stop 1 @90s"], { meta })), "started alpha");
  });

  test("a start under way has not failed, however long it takes", () => {
    const facts = readOn(["probe 7", "start pending @70s"], { meta });
    assert.equal(describe(facts), "started alpha start under way");
  });
});

suite("where resources are", () => {
  test("a node in maintenance keeps what it runs, and the cluster touches none of it", () => {
    const nodeAttributes = { alpha: { maintenance: "on" } };
    const facts = readOn(["start 0"], { nodeAttributes });
    assert.equal(describe(facts), "started alpha unmanaged");
    assert.equal(find(facts, "a").isInMaintenance, true);
    assert.deepEqual(find(facts, "a").pinnedTo, [facts.nodes[0]]);
  });

  test("what a held node runs stays untouched, whatever failed there", () => {
    const nodes = { alpha: "held", beta: "online" } as const;
    assert.equal(
      describe(readOn(["start 0", "monitor 10s 1"], { nodes })),
      "started alpha unmanaged",
    );
  });

  test("a held node of which nothing was heard may run everything", () => {
    const input = smallInput({
      nodes: { alpha: "held", beta: "online" },
      resources: [dummy("a")],
    });
    const facts = readPresent({ ...input, histories: [] });
    assert.equal(describe(facts), "started alpha unmanaged");
  });

  test("an offline node holds nothing by the agent's own knowledge", () => {
    const nodes = { alpha: "offline", beta: "online" } as const;
    assert.equal(describe(readOn(["start 0"], { nodes })), "stopped");
  });

  test("by Pacemaker's an offline node with a history is fenced where fencing is on", () => {
    const nodes = { alpha: { presence: "offline", isMember: false }, beta: "online" } as const;
    const properties = { "stonith-enabled": "true" };
    const facts = readOn(["start 0"], { nodes, properties, isForeign: true });
    assert.equal(describe(facts), "started alpha");
    assert.equal(facts.nodes[0]?.isUnclean, true);
    assert.equal(describe(readOn(["start 0"], { nodes, isForeign: true })), "stopped");
  });

  test("a node is to be fenced where a resource has to be stopped and cannot be", () => {
    const nodes = { alpha: { presence: "offline", isMember: false }, beta: "online" } as const;
    const history = { alpha: { a: ["start 0"] } };
    const properties = { "shutdown-lock": "true" };
    const present = readPresent(
      smallInput({ nodes, history, properties, resources: [dummy("a")] }),
    );
    assert.equal(present.nodes[0]?.isUnclean, false);
    assert.equal(completeFacts(present).nodes[0]?.isUnclean, true);
  });

  test("a failed promotion leaves the lower role", () => {
    assert.equal(find(readOn(["start 0", "promote 1"]), "a").wanted.role, ROLE.unpromoted);
  });

  const rows = [
    ["stop_start", "started alpha beta"],
    ["stop_only", "started alpha beta not on alpha not on beta"],
    ["block", "started alpha beta blocked unmanaged"],
    ["stop_unexpected", "started alpha beta"],
  ] as const;
  for (const [policy, expected] of rows) {
    test(`active on two nodes, multiple-active=${policy}: ${expected}`, () => {
      const history = { alpha: { a: ["start 0"] }, beta: { a: ["start 0"] } };
      const facts = readOn([], { history, meta: { "multiple-active": policy } });
      assert.equal(describe(facts), expected);
    });
  }

  test("a group that blocks is blocked as a whole", () => {
    const meta = { "multiple-active": "block" };
    const members = [dummy("a"), dummy("b")];
    const history = { alpha: { a: ["start 0"] }, beta: { a: ["start 0"] } };
    const resources = [{ kind: "group", id: "g", meta, members } as const];
    const facts = readPresent(smallInput({ resources, history }));
    assert.equal(find(facts, "b").isBlocked, true);
  });

  test("what is no longer configured may run nowhere, or is left alone", () => {
    const history = { alpha: { old: ["start 0"] } };
    const stopped = readPresent(smallInput({ history }));
    assert.equal(describe(stopped, "old"), "started alpha not on alpha not on beta");
    assert.equal(find(stopped, "old").isOrphan, true);
    const properties = { "stop-orphan-resources": "false" };
    const left = readPresent(smallInput({ history, properties }));
    assert.equal(describe(left, "old"), "started alpha unmanaged");
  });

  test("listing facts in another order changes nothing", () => {
    const input = smallInput({
      resources: [{ kind: "clone", id: "c", meta: {}, child: dummy("a") }],
      history: { alpha: { a: ["start 0"] }, beta: { a: ["start 0", "monitor 10s 1"] } },
    });
    const histories = input.histories.toReversed().map((history) => ({
      ...history,
      resources: history.resources.map((x) => ({ ...x, records: x.records.toReversed() })),
    }));
    const turned = readPresent({ ...input, histories, nodes: input.nodes.toReversed() });
    for (const id of ["a:0", "a:1"]) {
      assert.equal(describe(turned, id), describe(readPresent(input), id));
    }
  });
});
