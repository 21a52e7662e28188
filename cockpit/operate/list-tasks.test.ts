import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type ClusterStatus, emptyCib, type ResourceStatus } from "../../agent/core/model/index.ts";
import { EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import {
  listCleanupTasks,
  listDrillTasks,
  listMoveTasks,
  listNodeTasks,
  listServerTasks,
  type Task,
} from "./run-task.ts";

const [FIRST, SECOND] = EXAMPLE_STATUS.nodes;
assert.ok(FIRST !== undefined && SECOND !== undefined);
const nodes = [
  { ...FIRST, name: "ip1", isOnline: true, isStandby: false },
  { ...SECOND, name: "ip2", isOnline: true, isStandby: true },
];

/** Two addresses of one group, and a server with a copy on each node. */
function statusOn(node: string): ClusterStatus {
  const [sample] = EXAMPLE_STATUS.resources;
  assert.ok(sample !== undefined);
  const one = (id: string, more: Partial<ResourceStatus>): ResourceStatus => {
    return { ...sample, id, group: "", clone: "", agent: "ocf:heartbeat:IPaddr2", ...more };
  };
  const resources = [
    one("ip-a", { group: "ips", nodes: [node] }),
    one("ip-b", { group: "ips", nodes: [node] }),
    one("web", { clone: "web-clone", nodes: ["ip1", "ip2"] }),
  ];
  return { ...EXAMPLE_STATUS, localNode: "ip1", nodes, resources, failures: [], failcounts: [] };
}

const wordsOf = (tasks: readonly Task[]) => tasks.map(({ words }) => words.join(" "));

suite("what the page in Cockpit can do", () => {
  test("a node goes into standby, and one that is there leaves it", () => {
    const words = ["node standby ip1 --wait", "node unstandby ip2 --wait"];
    assert.deepEqual(wordsOf(listNodeTasks(statusOn("ip1"))), words);
  });

  test("a group moves as a whole, and a clone does not move", () => {
    const tasks = listMoveTasks(statusOn("ip2"), null);
    assert.deepEqual(wordsOf(tasks), ["resource move ips ip1 --wait"]);
    assert.deepEqual(tasks[0]?.planWords, ["resource", "move", "ips", "ip1", "--plan"]);
  });

  test("the standby of the last node that can serve says that it stops the service", () => {
    const grave = (status: ClusterStatus) => listNodeTasks(status).map(({ isGrave }) => isGrave);
    assert.deepEqual(grave(statusOn("ip1")), [true, undefined]);
    assert.deepEqual(grave(EXAMPLE_STATUS), [undefined, undefined]);
  });

  test("what has to run beside another resource moves with its button", () => {
    const ends = { resource: "webserver", withResource: "virtual_ip" };
    const movesWith = (score: number) => {
      const constraints = [{ kind: "colocation", id: "beside", ...ends, score } as const];
      return listMoveTasks(EXAMPLE_STATUS, { ...emptyCib([]), constraints }).map(
        ({ words }) => words[2],
      );
    };
    assert.deepEqual(
      [movesWith(1_000_000), movesWith(5)],
      [["virtual_ip"], ["virtual_ip", "webserver"]],
    );
  });

  test("a server has its own tasks, and an address has none", () => {
    assert.deepEqual(wordsOf(listServerTasks(EXAMPLE_STATUS)), [
      "resource reload webserver",
      "resource restart webserver --wait",
      "resource rollback webserver --full --yes",
      "resource rollback webserver --with-content --full --yes",
    ]);
  });

  test("nothing moves to a node that is away", () => {
    const away = nodes.map((node) => ({ ...node, isOnline: node.name === "ip1" }));
    assert.deepEqual(listMoveTasks({ ...statusOn("ip1"), nodes: away }, null), []);
  });

  test("nothing moves to a node in standby", () => {
    assert.deepEqual(listMoveTasks(statusOn("ip1"), null), []);
  });

  test("the plan of a rollback is whole, since the page cannot ask for more", () => {
    assert.ok(listServerTasks(EXAMPLE_STATUS).at(-1)?.planWords?.includes("--full"));
  });

  test("a resource is cleaned up once, however often it has failed", () => {
    const failed = { node: "ip1", count: 1, migrationThreshold: 3, lastFailureWallMs: 0 };
    const failcounts = ["web:0", "web:1", "ip-a"].map((resource) => ({ ...failed, resource }));
    const words = ["resource cleanup web --wait", "resource cleanup ip-a --wait"];
    assert.deepEqual(wordsOf(listCleanupTasks({ ...statusOn("ip1"), failcounts })), words);
  });

  test("drills are for the node that does not serve", () => {
    assert.deepEqual(listDrillTasks(statusOn("ip1")), []);
    assert.equal(wordsOf(listDrillTasks(statusOn("ip2")))[0], "drill run switchover --yes");
  });
});
