import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { AddressTable } from "../../../linux/kernel-addresses.ts";
import { describeParameter, SUCCEEDED } from "../../../resource-agents/contract.ts";
import { HEARTBEAT_DUMMY_AGENT } from "../../../resource-agents/dummy/index.ts";
import { IPADDR2_AGENT } from "../../../resource-agents/ipaddr2/index.ts";
import { type Change, type Cib, emptyCib, type NameValues } from "../../core/model/index.ts";
import { openResourceAgentCatalogue } from "./agent-catalogue.ts";
import { checkResourceChanges } from "./check-resource.ts";

const NAME = { standard: "ocf", provider: "own", type: "Page" } as const;
const ABOUT = { longDescription: "", isSecret: true, isUnique: true, type: "integer" } as const;
const AGENT = {
  ...HEARTBEAT_DUMMY_AGENT,
  metadata: {
    ...HEARTBEAT_DUMMY_AGENT.metadata,
    ...NAME,
    parameters: [describeParameter("login", "Password for the web page", ABOUT)],
  },
};
const LOGIN = { login: "4711" };
const BODY = { agent: NAME, parameters: LOGIN, meta: {}, operations: [] };
const CIB: Cib = { ...emptyCib(["ip1"]), resources: [{ kind: "primitive", id: "page", ...BODY }] };

suite("secrets that an agent's metadata tells", () => {
  const check = (change: Change, isForced: boolean, more = {}) =>
    checkResourceChanges([change], {
      agents: {
        list: async () => [],
        find: async () => ({ ...AGENT, ...more }),
        validate: async () => SUCCEEDED,
        findObstacles: async () => [],
      },
      readCib: async () => CIB,
      readNodeAddresses: async () => [],
      isActive: async () => false,
      isForced,
      withoutDefaultOperations: false,
    });
  const create = (parameters: Readonly<Record<string, string>>): Change => ({
    kind: "createResource",
    id: "new",
    ...BODY,
    parameters,
    defaultOperations: [],
    group: null,
    before: null,
    after: null,
  });
  const update: Change = {
    kind: "updateResource",
    id: "page",
    parameters: LOGIN,
    meta: {},
    operations: [],
  };

  test("an unsuited agent is refused for a new resource, and for no existing one", async () => {
    const unsuited = { unsuited: "it fences nothing" };
    const created = await check(create({}), false, unsuited);
    assert.deepEqual(created.kind === "refused" && created.problems[0]?.code, "agent-refused");
    assert.equal((await check(create({}), true, unsuited)).kind, "changes");
    assert.equal((await check(update, false, unsuited)).kind, "changes");
  });

  for (const change of [create(LOGIN), update]) {
    test(`${change.kind} names them, for what is said of the command`, async () => {
      const checked = await check(change, true);
      assert.ok(checked.kind === "changes");
      assert.deepEqual(new Set(checked.secrets), new Set(["4711"]));
    });
  }

  for (const [login, code] of [
    ["4711", "parameter-in-use"],
    ["sesame", "bad-parameter"],
  ] as const) {
    test(`${code} does not repeat them`, async () => {
      const checked = await check(create({ login }), false);
      assert.ok(checked.kind === "refused");
      assert.deepEqual(
        checked.problems.map((problem) => [problem.code, problem.found.includes("(hidden)")]),
        [[code, true]],
      );
      assert.ok(!JSON.stringify(checked.problems).includes(login));
    });
  }
});

suite("an address that is in use already, in another spelling", () => {
  const agent = { standard: "ocf", provider: "heartbeat", type: "IPaddr2" } as const;
  const parts = { agent, parameters: { ip: "fd00::10" }, meta: {}, operations: [] };
  const cib: Cib = { ...CIB, resources: [{ kind: "primitive", id: "vip", ...parts }] };

  for (const [ip, owner] of [
    ["FD00:0::1", /is a node's own address/],
    ["fd00:0:0::10", /is already used by resource "vip"/],
  ] as const) {
    test(`${ip} is refused`, async () => {
      const change = { kind: "updateResource", id: "new", meta: {}, operations: [] } as const;
      const other = { ...parts, parameters: { ip: "fd00::11" } };
      const known = [...cib.resources, { kind: "primitive", id: "new", ...other } as const];
      const checked = await checkResourceChanges([{ ...change, parameters: { ip } }], {
        agents: {
          list: async () => [],
          find: async () => IPADDR2_AGENT,
          validate: async () => SUCCEEDED,
          findObstacles: async () => [],
        },
        readCib: async () => ({ ...cib, resources: known }),
        readNodeAddresses: async () => ["fd00::1", "fd00::2"],
        isActive: async () => false,
        isForced: false,
        withoutDefaultOperations: false,
      });
      assert.ok(checked.kind === "refused");
      assert.match(checked.problems[0]?.expected ?? "", owner);
    });
  }
});

suite("a new address for a resource that runs", () => {
  const OTHER = "02:00:00:00:00:99";
  const addresses: AddressTable = {
    list: async () => [{ ip: "192.0.2.1", prefixLength: 24, nic: "eth0", remainingMs: null }],
    nics: async () => [{ name: "eth0", isUp: true }],
    hold: () => assert.fail("nothing is started by the check"),
    release: () => assert.fail("nothing is stopped by the check"),
    whoHas: async (ip) => (ip === "192.0.2.20" ? null : OTHER),
    announce: () => {},
  };
  const agent = { standard: "ocf", provider: "heartbeat", type: "IPaddr2" } as const;
  const parameters = { ip: "192.0.2.10" };
  const vip = {
    kind: "primitive",
    id: "vip",
    agent,
    parameters,
    meta: {},
    operations: [],
  } as const;

  /** `onPeer`: the address that the other node has. */
  const check = (change: Change, { onPeer = "", isForced = false } = {}) =>
    checkResourceChanges([change], {
      agents: openResourceAgentCatalogue({ addresses, runFolder: "/nonexistent" }),
      readCib: async () => ({ ...emptyCib(["ip1", "ip2"]), resources: [vip] }),
      readNodeAddresses: async () => [],
      isActive: async (resource) => resource.parameters["ip"] === onPeer,
      isForced,
      withoutDefaultOperations: false,
    });
  const update = (ip: string, how = {}) => {
    const change = { kind: "updateResource", id: "vip", meta: {}, operations: [] } as const;
    return check({ ...change, parameters: { ip } }, how);
  };
  const create = (ip: string, how: { readonly meta?: NameValues } = {}) => {
    const place = { group: null, before: null, after: null, operations: [], defaultOperations: [] };
    const change = { kind: "createResource", id: "vip2", agent, meta: {}, ...place } as const;
    return check({ ...change, ...how, parameters: { ip } });
  };

  for (const [name, ask] of [
    ["changed", update],
    ["new", create],
  ] as const) {
    test(`is refused for a ${name} resource when another machine has it, by name`, async () => {
      const checked = await ask("192.0.2.30");
      assert.ok(checked.kind === "refused");
      assert.equal(checked.problems.length, 1);
      assert.match(
        checked.problems[0]?.expected ?? "",
        new RegExp(`192\\.0\\.2\\.30.*${OTHER}.*--force`),
      );
    });
  }

  test("is accepted for a new resource that is not to start yet", async () => {
    const meta = { "target-role": "Stopped" };
    assert.equal((await create("192.0.2.30", { meta })).kind, "changes");
  });

  for (const [name, ip, how] of [
    ["nobody answers for it", "192.0.2.20", {}],
    ["it is the one that the resource has already", "192.0.2.10", {}],
    [
      "the other node has it, as after a change that is undone",
      "192.0.2.30",
      { onPeer: "192.0.2.30" },
    ],
    ["it is forced", "192.0.2.30", { isForced: true }],
  ] as const) {
    test(`is accepted when ${name}`, async () => {
      assert.equal((await update(ip, how)).kind, "changes");
    });
  }
});

test("an unknown fence agent leads to the list of these", async () => {
  const agent = { standard: "stonith", provider: null, type: "fence_web" } as const;
  const places = { defaultOperations: [], group: null, before: null, after: null };
  const change = { kind: "createResource", id: "new", ...BODY, ...places, agent } as const;
  const unknown = async () => "not found";
  const checked = await checkResourceChanges([change], {
    agents: {
      list: async () => [],
      find: unknown,
      validate: async () => SUCCEEDED,
      findObstacles: async () => [],
    },
    readCib: async () => CIB,
    readNodeAddresses: async () => [],
    isActive: async () => false,
    isForced: false,
    withoutDefaultOperations: false,
  });
  const [problem] = checked.kind === "refused" ? checked.problems : [];
  assert.match(problem?.expected ?? "", /; 'lbctl stonith list' shows those of this host$/);
});

test("what a start would meet on this host is told, and refuses nothing", async () => {
  const places = { defaultOperations: [], group: null, before: null, after: null };
  const change = { kind: "createResource", id: "new", ...BODY, ...places, parameters: {} } as const;
  const checked = await checkResourceChanges([change], {
    agents: {
      list: async () => [],
      find: async () => AGENT,
      validate: async () => SUCCEEDED,
      findObstacles: async () => ["port 80: taken by nginx"],
    },
    readCib: async () => CIB,
    readNodeAddresses: async () => [],
    isActive: async () => false,
    isForced: false,
    withoutDefaultOperations: false,
  });
  assert.ok(checked.kind === "changes");
  assert.deepEqual(
    checked.tolerated.map(({ path, expected }) => `${path}: ${expected}`),
    ['resource "new": would not start on this host now: port 80: taken by nginx'],
  );
});
