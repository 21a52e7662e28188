import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  type Change,
  type ClusterStatus,
  type Decision,
  emptyCib,
} from "../../../agent/core/model/index.ts";
import { changingAgent } from "../../../test/support/ctl/changing-agent.ts";
import { EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import { runWithAgent } from "../../../test/support/ctl/run-with-agent.ts";

const REPLY = { cibVersion: "1", notes: [], savedOn: [], input: null };

async function run(line: string, decisions: readonly Decision[] = []) {
  const made: Change[] = [];
  const printed = await runWithAgent(`resource ${line}`, {
    apply: async (changes, options = {}) => {
      if (options.isDryRun !== true) made.push(...changes);
      return { ...REPLY, decisions: options.isDryRun === true ? decisions : [] };
    },
  });
  return { ...printed, made };
}

suite("placement by hand", () => {
  for (const verb of ["ban", "move", "move-with-constraint"]) {
    test(`${verb} takes a lifetime, and leaves the constraint to end by itself`, async () => {
      const beganAtMs = Date.now();
      const { exitCode, made } = await run(`${verb} webserver p2 lifetime=PT1H`);
      const [change] = made;
      assert.deepEqual([exitCode, made.length], [0, 1]);
      assert.ok(change?.kind === "banResource" || change?.kind === "moveResource");
      const lifetimeMs = Date.parse(change.until ?? "") - beganAtMs;
      assert.ok(Math.abs(lifetimeMs - 3_600_000) < 60_000, change.until);
    });
  }

  for (const lifetime of ["soon", "-1h", "0s", "P1Y"]) {
    test(`lifetime=${lifetime} is refused`, async () => {
      const { exitCode, err, made } = await run(`ban webserver p1 lifetime=${lifetime}`);
      assert.deepEqual([exitCode, made], [2, []]);
      assert.match(err, new RegExp(`^Error: lifetime '${lifetime}': expected 1 s to 24 days`));
    });
  }

  const decide = (resource: string): Decision => {
    return { what: "move", resource, from: "p1", to: "p2", isBlocked: false, reason: "" };
  };

  test("--strict moves nothing where others would move too", async () => {
    const line = "move-with-constraint webserver p2 --strict";
    const refused = await run(line, [decide("webserver"), decide("virtual_ip")]);
    assert.deepEqual([refused.exitCode, refused.made], [1, []]);
    assert.match(refused.err, /^Error: side effect: move virtual_ip from p1 to p2$/m);
    const alone = await run(line, [decide("webserver")]);
    assert.deepEqual([alone.exitCode, alone.made.length], [0, 1]);
  });
});

/** The example with virtual_ip on a node or on none, and p2 online or not. */
function placed(on: string, isOnline = true): ClusterStatus {
  return {
    ...EXAMPLE_STATUS,
    nodes: EXAMPLE_STATUS.nodes.map((node) => ({
      ...node,
      isOnline: node.name === "p1" || isOnline,
    })),
    resources: EXAMPLE_STATUS.resources.map((one) =>
      one.id === "virtual_ip" ? { ...one, nodes: on === "" ? [] : [on] } : one,
    ),
  };
}

/** Runs a move of virtual_ip; `to` is where the scheduler would have it, `after` what becomes. */
async function runMove(
  line: string,
  {
    before,
    to,
    after,
    earlier = [],
    meanwhile = [],
  }: {
    readonly before: ClusterStatus;
    readonly to: string | null;
    readonly after: ClusterStatus;
    /** Changes that somebody makes before the move, and while it is waited for. */
    readonly earlier?: readonly Change[];
    readonly meanwhile?: readonly Change[];
  },
) {
  const world = changingAgent();
  await runWithAgent("resource create virtual_ip ocf:heartbeat:Dummy", world.agent);
  await world.agent.apply(earlier);
  const made: Change["kind"][] = [];
  const from = before.resources[0]?.nodes[0] ?? null;
  const what = to === null ? "stop" : to === from ? "leave" : "move";
  const decision = {
    what,
    resource: "virtual_ip",
    from,
    to,
    isBlocked: false,
    reason: "",
  } as const;
  const printed = await runWithAgent(`resource ${line}`, {
    getStatus: async () => (made.length === 0 ? before : after),
    getCib: world.agent.getCib,
    apply: async (changes, { isDryRun = false } = {}) => {
      const { notes } = await world.agent.apply(changes, { isDryRun });
      if (!isDryRun && made.length === 0) await world.agent.apply(meanwhile);
      if (!isDryRun) made.push(...changes.map(({ kind }) => kind));
      return { ...REPLY, notes, decisions: isDryRun && made.length === 0 ? [decision] : [] };
    },
  });
  const { constraints } = world.cib();
  return { ...printed, made, constraints, left: constraints.map(({ id }) => id) };
}

suite("a move that cannot succeed", () => {
  for (const [line, where] of [
    ["move virtual_ip", "on node 'p2'"],
    ["move-with-constraint virtual_ip", "anywhere"],
  ] as const) {
    test(`${line} changes nothing where the resource would run nowhere`, async () => {
      const facts = { before: placed("p1", false), to: null, after: placed("", false) };
      const { exitCode, out, err, made } = await runMove(line, facts);
      assert.deepEqual([exitCode, out, made], [2, "", []]);
      assert.equal(
        err,
        `Error: cannot move resource 'virtual_ip': it would not run ${where}, because node 'p2' ` +
          "is offline; start the cluster there first, or use --force",
      );
      assert.equal((await runMove(`${line} --force`, facts)).made[0], "moveResource");
    });
  }

  test("a resource that would stay, as in maintenance, gets no constraint", async () => {
    const facts = { before: placed("p1"), to: "p1", after: placed("p1") };
    const { exitCode, err, made } = await runMove("move virtual_ip", facts);
    assert.deepEqual([exitCode, made], [2, []]);
    assert.match(err, /^Error: .* it would not run on node 'p2'; "lbctl explain virtual_ip" says/);
    const kept = await runMove("move-with-constraint virtual_ip", facts);
    assert.deepEqual([kept.exitCode, kept.made], [0, ["moveResource"]]);
  });

  test("a node that is offline is refused, though another one could run it", async () => {
    const facts = { before: placed("", false), to: "p1", after: placed("p1", false) };
    const { exitCode, err, made } = await runMove("move virtual_ip p2", facts);
    assert.deepEqual([exitCode, made], [2, []]);
    assert.match(err, /^Error: .* it would not run on node 'p2', because node 'p2' is offline;.*$/);
  });

  test("only the node that was named is a success", async () => {
    const facts = { before: placed(""), to: "p2", after: placed("p1") };
    const { exitCode, err, made } = await runMove("move virtual_ip p2", facts);
    assert.deepEqual([exitCode, made], [1, ["moveResource", "deleteConstraints"]]);
    assert.match(err, /^Error: resource 'virtual_ip' has not moved: it runs on p1; its constraint/);
  });

  test("its constraint goes when the resource has not arrived", async () => {
    const facts = { before: placed("p1"), to: "p2", after: placed("") };
    const { exitCode, err, made } = await runMove("move virtual_ip", facts);
    assert.deepEqual([exitCode, made], [1, ["moveResource", "deleteConstraints"]]);
    assert.equal(
      err,
      "Error: resource 'virtual_ip' has not moved: it runs on no node; " +
        "its constraint has been removed again",
    );
    const late = { ...placed("p1"), pending: ["stop virtual_ip on p1"] };
    const slow = await runMove("move virtual_ip --wait=0", { ...facts, after: late });
    assert.deepEqual([slow.exitCode, slow.made], [1, ["moveResource", "deleteConstraints"]]);
    assert.match(slow.err, /not done within 0 s: stop virtual_ip on p1; its constraint has been/);
  });

  test("on Ctrl-C it says that its constraint stays, and how to remove it", async () => {
    const after = { ...placed("p1"), pending: ["stop virtual_ip on p1"] };
    const before = process.listeners("SIGINT");
    const ended = runMove("move virtual_ip", { before: placed("p1"), to: "p2", after });
    const pressed = setInterval(() => {
      for (const listener of process.listeners("SIGINT")) {
        if (!before.includes(listener)) listener("SIGINT");
      }
    }, 5);
    const { exitCode, err, made } = await ended;
    clearInterval(pressed);
    assert.deepEqual([exitCode, made], [1, ["moveResource"]]);
    assert.match(
      err,
      /^Error: interrupted: .* still in place; .*"lbctl resource clear virtual_ip"$/,
    );
    assert.deepEqual(process.listeners("SIGINT"), before);
  });

  test("a move that arrives ends as before", async () => {
    const facts = { before: placed("p1"), to: "p2", after: placed("p2") };
    const { exitCode, out, made } = await runMove("move virtual_ip p2", facts);
    assert.deepEqual([exitCode, made], [0, ["moveResource", "deleteConstraints"]]);
    assert.match(out, /resource 'virtual_ip' is running on node 'p2'$/);
  });
});

suite("a move and the bans of the operator", () => {
  const ban = { kind: "banResource", id: "virtual_ip", node: "p1", activeOn: [] } as const;
  const arriving = { before: placed(""), to: "p2", after: placed("p2") };

  for (const when of ["earlier", "meanwhile"]) {
    test(`a ban from another node that was made ${when} stays`, async () => {
      const { exitCode, left } = await runMove("move virtual_ip p2", {
        ...arriving,
        [when]: [ban],
      });
      assert.deepEqual([exitCode, left], [0, ["cli-ban-virtual_ip-on-p1"]]);
    });
  }

  test("a ban from the destination is removed, and the move says so", async () => {
    const earlier = [{ ...ban, node: "p2" }];
    const { exitCode, out, left } = await runMove("move virtual_ip p2", { ...arriving, earlier });
    assert.deepEqual([exitCode, left], [0, []]);
    assert.match(out, /^Removing constraint: cli-ban-virtual_ip-on-p2$/m);
  });

  for (const end of [{}, { until: "2999-01-01T00:00:00Z" }]) {
    test(`a move that fails puts back a ban until ${end.until ?? "it is cleared"}`, async () => {
      const earlier = [{ ...ban, node: "p2", ...end }];
      const facts = { before: placed("p1"), to: "p2", after: placed("p1"), earlier };
      const untouched = await runMove("move virtual_ip p1", facts);
      for (const line of ["move virtual_ip p2", "move virtual_ip"]) {
        const { exitCode, constraints } = await runMove(line, facts);
        assert.deepEqual([exitCode, constraints], [1, untouched.constraints]);
      }
    });
  }
});

test("relocate clear removes what an interrupted run has left, and nothing else", async () => {
  const made: Change[] = [];
  const place = { kind: "location", resource: "webserver", node: "p1", score: 1_000_000 } as const;
  const ids = ["pcs-relocate-webserver", "cli-prefer-webserver"];
  const cib = { ...emptyCib(["p1", "p2"]), constraints: ids.map((id) => ({ ...place, id })) };
  await runWithAgent("resource relocate clear", {
    getCib: async () => cib,
    apply: async (changes, options = {}) => {
      if (options.isDryRun !== true) made.push(...changes);
      return { ...REPLY, decisions: [] };
    },
  });
  assert.deepEqual(made, [{ kind: "deleteConstraints", ids: ["pcs-relocate-webserver"] }]);
});
