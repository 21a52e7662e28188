import assert from "node:assert/strict";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { setup, suite, teardown, test } from "mocha";
import { ADDRESS_AGENT, type Obstacle, OCF_STATUS } from "../../../base/index.ts";
import {
  type ComparedItem,
  failed,
  type ResourceAgent,
  SUCCEEDED,
} from "../../../resource-agents/contract.ts";
import { EXAMPLE_METADATA, UNUSED_HOST } from "../../../test/support/agent/example-agent.ts";
import { EXAMPLE_ORDER } from "../../../test/support/agent/example-order.ts";
import type { Inspection, OperationRequest, ResourceInspection } from "../../core/model/index.ts";
import { queryContext } from "../executor/index.ts";
import { type Inspector, openInspector } from "./index.ts";
import { FileDigests, inspectResource } from "./inspect-resource.ts";
import { UnreadFiles } from "./unread-files.ts";

const AGENT: ResourceAgent = {
  metadata: EXAMPLE_METADATA,
  start: async () => SUCCEEDED,
  stop: async () => SUCCEEDED,
  monitor: async () => SUCCEEDED,
  validate: async () => SUCCEEDED,
};

let folder: string;

setup(() => {
  folder = mkdtempSync(join(tmpdir(), "lb-inspector-"));
});

teardown(() => rmSync(folder, { recursive: true }));

function portsWith(findResourceAgent: (name: string) => Promise<ResourceAgent | null>) {
  const host = { stateFolder: folder, logFolder: folder, nodes: [], ownAddresses: [] };
  const isStoppedHere = () => false;
  const ports = { ...UNUSED_HOST, runFolder: folder };
  // As clones are named here.
  const runsEverywhere = (resource: string) => resource.startsWith("copy");
  return { ...ports, findResourceAgent, host, isStoppedHere, runsEverywhere, tickMs: 20 };
}

/** The first inspection that an agent like this leads to. */
function firstInspection(
  agent: ResourceAgent | null,
  orders: readonly OperationRequest[] = [EXAMPLE_ORDER],
): Promise<Inspection> {
  let inspector: Inspector | null = null;
  return new Promise<Inspection>((resolve) => {
    inspector = openInspector({
      ...portsWith(() => Promise.resolve(agent)),
      resources: () => orders,
      isBusy: () => false,
      occasion: () => "0.1.0",
      onInspected: resolve,
    });
  }).finally(() => inspector?.close());
}

/** What two looks find of one resource; how many have ended decides what each finds here. */
async function twoLooks(
  host: (ended: number) => {
    readonly agent?: ResourceAgent | null;
    readonly order?: OperationRequest;
  },
  resourceMaxMs = 15_000,
): Promise<readonly (ResourceInspection | undefined)[]> {
  const looks: (ResourceInspection | undefined)[] = [];
  await new Promise<void>((resolve) => {
    const inspector = openInspector({
      ...portsWith(async () => {
        const { agent = AGENT } = host(looks.length);
        return agent;
      }),
      resources: () => [host(looks.length).order ?? EXAMPLE_ORDER],
      isBusy: () => false,
      occasion: () => String(looks.length),
      resourceMaxMs,
      onInspected: ({ resources }) => {
        looks.push(resources[0]);
        if (looks.length < 2) return;
        void inspector.close();
        resolve();
      },
    });
  });
  return looks;
}

const BLOCKER: Obstacle = { severity: "blocks", problem: "no key", remedy: "make one" };

suite("inspection of what resources need", function () {
  this.timeout(600_000);

  test("changed files are reported before the addresses, and answer no request", async () => {
    const address = { ...EXAMPLE_ORDER, resource: "zip", agent: ADDRESS_AGENT };
    const reports: unknown[] = [];
    const listCompared = async (): Promise<readonly ComparedItem[]> => [
      { kind: "version", name: "web", value: reports.length === 0 ? "old" : "new" },
    ];
    await new Promise<void>((resolve) => {
      const inspector = openInspector({
        ...portsWith(async () => ({ ...AGENT, listCompared })),
        resources: () => [address, EXAMPLE_ORDER],
        isBusy: () => false,
        occasion: () => "",
        onInspected: ({ resources }, askId) => {
          reports.push([askId, ...resources.map(({ facts }) => facts[0]?.value)].join(" "));
          if (reports.length === 1) inspector.inspectNow(7);
          if (askId === 7) resolve(inspector.close());
        },
      });
    });
    assert.deepEqual(reports, ["0 old old", "0 new old", "7 new new"]);
  });

  test("an agent's findings, and what it compares, with digests of files", async () => {
    const path = join(folder, "web.conf");
    writeFileSync(path, "Listen 80\n");
    const items: readonly ComparedItem[] = [
      { kind: "version", name: "web", value: "1.2" },
      { kind: "file", name: path },
    ];
    const agent = {
      ...AGENT,
      checkReadiness: async () => [BLOCKER],
      listCompared: async () => items,
    };
    const { resources } = await firstInspection(agent);
    assert.deepEqual(resources, [
      {
        resource: "web",
        findings: [BLOCKER],
        facts: [
          { kind: "file", name: path, value: "sha256:c6f0738612c0670bb77f54ed630b6f1f" },
          { kind: "version", name: "web", value: "1.2" },
        ],
      },
    ]);
  });

  for (const [name, status, wasStopped, isStopped, isStray] of [
    ["runs though the cluster has stopped it", OCF_STATUS.ok, true, true, true],
    ["is stopped, as it should be", OCF_STATUS.notRunning, true, true, undefined],
    ["runs, and the cluster has started it", OCF_STATUS.ok, false, false, undefined],
    ["runs, and the cluster has started it during the look", OCF_STATUS.ok, true, false, undefined],
  ] as const) {
    test(`a resource that ${name}`, async () => {
      let isStoppedNow: boolean = wasStopped;
      const monitor = async () => {
        isStoppedNow = isStopped;
        return { status, reason: "" };
      };
      const isStoppedHere = () => isStoppedNow;
      const agent = { ...AGENT, monitor, checkReadiness: async () => [] };
      const ports = portsWith(async () => agent);
      const context = queryContext(EXAMPLE_ORDER, ports, new AbortController().signal);
      const look = {
        context,
        before: undefined,
        digests: new FileDigests(),
        unread: new UnreadFiles(),
        pass: 0,
      };
      const found = await inspectResource(agent, { ...look, isStoppedHere });
      assert.equal(found.isStray, isStray);
    });
  }

  test("a look that is asked for has all checked anew, once the node is not busy", async () => {
    let isBusy = false;
    const [checks, ended]: [string[], number[]] = [[], []];
    const validate: ResourceAgent["validate"] = async () => {
      checks.push("validate");
      return SUCCEEDED;
    };
    let tell = (): void => {};
    const next = () => new Promise<void>((resolve) => (tell = resolve));
    const first = next();
    const inspector = openInspector({
      ...portsWith(() => Promise.resolve({ ...AGENT, validate })),
      resources: () => (isBusy ? null : [EXAMPLE_ORDER]),
      isBusy: () => isBusy,
      occasion: () => "0.1.0",
      onInspected: (_inspection, askId) => {
        ended.push(askId);
        tell();
      },
    });
    await first;
    isBusy = true;
    inspector.inspectNow(5);
    const second = next();
    isBusy = false;
    await second;
    void inspector.close();
    assert.deepEqual([checks.length, ended], [2, [0, 5]]);
  });

  test("a server comes before its address, and is told which one comes with it", async () => {
    const address = { ...EXAMPLE_ORDER, resource: "address", parameters: { ip: "192.0.2.1" } };
    const asked: string[] = [];
    const checkReadiness: ResourceAgent["checkReadiness"] = async (context) => {
      asked.push(context.resource);
      return [{ ...BLOCKER, problem: String(context.comingAddresses) }];
    };
    const { resources } = await firstInspection({ ...AGENT, checkReadiness }, [
      address,
      EXAMPLE_ORDER,
    ]);
    assert.equal(resources[1]?.findings[0]?.problem, "192.0.2.1");
    assert.deepEqual(asked, ["web", "address"]);
  });

  test("an address that only one node has does not come before a copy on each", async () => {
    const [address, copied] = ["address", "copy-address"].map((resource, index) => {
      return { ...EXAMPLE_ORDER, resource, parameters: { ip: `192.0.2.${index + 1}` } };
    });
    assert.ok(address !== undefined && copied !== undefined);
    const checkReadiness: ResourceAgent["checkReadiness"] = async (context) => {
      return [{ ...BLOCKER, problem: String(context.comingAddresses) }];
    };
    const orders = [address, copied, EXAMPLE_ORDER, { ...EXAMPLE_ORDER, resource: "copy" }];
    const { resources } = await firstInspection({ ...AGENT, checkReadiness }, orders);
    const told = new Map(resources.map((one) => [one.resource, one.findings[0]?.problem]));
    assert.deepEqual([told.get("web"), told.get("copy")], ["192.0.2.1,192.0.2.2", "192.0.2.2"]);
  });

  test("an agent that is not on this node blocks", async () => {
    const { resources } = await firstInspection(null);
    assert.deepEqual(resources[0]?.findings, [
      {
        severity: "blocks",
        problem: "agent ocf:test:Web: is not on this node, or cannot be read",
        remedy: "",
      },
    ]);
  });

  test("an agent that breaks is a word about its resource", async () => {
    const agent = { ...AGENT, checkReadiness: () => Promise.reject(new Error("oh")) };
    const { resources } = await firstInspection(agent);
    assert.deepEqual(resources[0]?.findings, [
      { severity: "warns", problem: "the check failed unexpectedly: oh", remedy: "" },
    ]);
  });

  test("without a check of its own an agent's validation counts, and not each time", async () => {
    let calls = 0;
    const agent = {
      ...AGENT,
      validate: async () => {
        calls += 1;
        return failed(OCF_STATUS.notInstalled, "no such program");
      },
    };
    const context = queryContext(
      EXAMPLE_ORDER,
      portsWith(async () => agent),
      new AbortController().signal,
    );
    const digests = new FileDigests();
    const first = await inspectResource(agent, {
      context,
      before: undefined,
      digests,
      unread: new UnreadFiles(),
      pass: 0,
      isStoppedHere: () => false,
    });
    const second = await inspectResource(agent, {
      context,
      before: first,
      digests,
      unread: new UnreadFiles(),
      pass: 1,
      isStoppedHere: () => false,
    });
    assert.deepEqual(second.findings, [
      { severity: "blocks", problem: "no such program", remedy: "" },
    ]);
    assert.equal(calls, 1);
    await inspectResource(agent, {
      context,
      before: second,
      digests,
      unread: new UnreadFiles(),
      pass: 10,
      isStoppedHere: () => false,
    });
    assert.equal(calls, 2);
  });

  test("what an agent's validation said of other parameters does not count", async () => {
    const agent: ResourceAgent = {
      ...AGENT,
      validate: async ({ parameters }) =>
        parameters["port"] === "80" ? SUCCEEDED : failed(OCF_STATUS.notConfigured, "bad port"),
    };
    const looks = await twoLooks((ended) => {
      return { agent, order: { ...EXAMPLE_ORDER, parameters: { port: ended === 0 ? "x" : "80" } } };
    });
    const problems = looks.map((look) => look?.findings[0]?.problem);
    assert.deepEqual(problems, ["bad port", undefined]);
  });

  test("an agent that has come to this node is asked at once", async () => {
    const looks = await twoLooks((ended) => ({ agent: ended === 0 ? null : AGENT }));
    const problems = looks.map((look) => look?.findings[0]?.problem);
    const absent = "agent ocf:test:Web: is not on this node, or cannot be read";
    assert.deepEqual(problems, [absent, undefined]);
  });

  test("what could not be looked at differs from nothing", async () => {
    const items: readonly ComparedItem[] = [{ kind: "version", name: "web", value: "1.2" }];
    let asked = 0;
    const agent: ResourceAgent = {
      ...AGENT,
      checkReadiness: () => (++asked === 1 ? Promise.resolve([]) : new Promise(() => {})),
      listCompared: async () => items,
    };
    const looks = await twoLooks(() => ({ agent }), 50);
    const facts = looks.map((look) => look?.facts);
    assert.deepEqual(facts, [items, items]);
  });

  test("a new configuration is looked at without waiting for the next turn", async () => {
    let version = "0.1.0";
    let count = 0;
    await new Promise<void>((resolve) => {
      const inspector = openInspector({
        ...portsWith(async () => AGENT),
        resources: () => [EXAMPLE_ORDER],
        isBusy: () => false,
        occasion: () => version,
        onInspected: () => {
          count += 1;
          version = "0.2.0";
          if (count < 2) return;
          void inspector.close();
          resolve();
        },
      });
    });
    assert.equal(count, 2);
  });

  test("once a full folder has room again, the facts of its disk are told anew", async () => {
    const stateFolder = join(folder, "state");
    symlinkSync("/proc/1", stateFolder);
    const looks: (readonly [isAmiss: boolean, hasFacts: boolean])[] = [];
    await new Promise<void>((resolve) => {
      const ports = portsWith(async () => AGENT);
      const inspector = openInspector({
        ...ports,
        host: { ...ports.host, stateFolder },
        resources: () => [],
        isBusy: () => false,
        occasion: () => "0.1.0",
        onInspected: ({ host }, _askId, hostFacts) => {
          looks.push([host?.stateFolder !== "", hostFacts !== undefined]);
          rmSync(stateFolder, { force: true });
          if (looks.length < 2) return;
          void inspector.close();
          resolve();
        },
      });
    });
    assert.deepEqual(looks, [
      [true, true],
      [false, true],
    ]);
  });

  test("a busy node looks later", async () => {
    let asked = 0;
    const looked = await new Promise<number>((resolve) => {
      const inspector = openInspector({
        ...portsWith(async () => AGENT),
        resources: () => {
          asked += 1;
          return asked < 2 ? null : [EXAMPLE_ORDER];
        },
        isBusy: () => false,
        occasion: () => "0.1.0",
        onInspected: () => {
          void inspector.close();
          resolve(asked);
        },
      });
    });
    assert.equal(looked, 2);
  });

  test("a check that hangs is given up even if garbage is collected meanwhile", async () => {
    setFlagsFromString("--expose-gc");
    const checkReadiness = (): Promise<never> => {
      setImmediate(runInNewContext("gc"));
      return new Promise(() => {});
    };
    const looks = twoLooks(() => ({ agent: { ...AGENT, checkReadiness } }), 500);
    const [first] = await Promise.race([looks, sleep(20_000, [], { ref: false })]);
    assert.equal(first?.findings[0]?.problem, "the check did not end within 0.5 s");
  });

  test("what hangs is not begun again, and with two of them nothing is", async () => {
    const looks: string[] = [];
    const agent: ResourceAgent = {
      ...AGENT,
      checkReadiness: ({ resource }) => {
        looks.push(resource);
        return resource === "web4" ? Promise.resolve([]) : new Promise(() => {});
      },
    };
    const orders = ["web4", "web1", "web2", "web3", "web4"].map((resource) => {
      return { ...EXAMPLE_ORDER, resource };
    });
    let count = 0;
    const { resources } = await new Promise<Inspection>((resolve) => {
      const inspector = openInspector({
        ...portsWith(async () => agent),
        resources: () => (count === 0 ? orders.slice(0, 3) : orders.slice(1)),
        isBusy: () => false,
        occasion: () => String(count),
        resourceMaxMs: 50,
        onInspected: (inspection) => {
          count += 1;
          if (count < 2) return;
          void inspector.close();
          resolve(inspection);
        },
      });
    });
    assert.deepEqual(looks, ["web4", "web1", "web2"]);
    const late = "the check did not end within 0.05 s";
    const left = "not checked: the checks of web1 and web2 do not end";
    assert.deepEqual(
      resources.map(({ findings }) => findings.map(({ problem }) => problem)),
      [[late], [late], [left], [left]],
    );
  });

  for (const [name, lastBlocked, reported] of [
    ["is not reported if it is gone at the next look", 2, []],
    ["is reported by the next look, even if operations go on", 99, [BLOCKER]],
  ] as const) {
    test(`a blocker that appears during an operation ${name}`, async () => {
      let checks = 0;
      const checkReadiness = async () => {
        checks += 1;
        return checks > 1 && checks <= lastBlocked ? [BLOCKER] : [];
      };
      const findings = await new Promise((resolve) => {
        const inspector = openInspector({
          ...portsWith(async () => ({ ...AGENT, checkReadiness })),
          resources: () => [EXAMPLE_ORDER],
          isBusy: () => false,
          occasion: () => String(checks), // An operation ends during each check.
          onInspected: ({ resources }) => {
            if (checks === 1) return;
            void inspector.close();
            resolve(resources[0]?.findings);
          },
        });
      });
      assert.deepEqual([findings, checks], [reported, 3]);
    });
  }

  test("a node that gets busy leaves off, and looks at all of it afterwards", async () => {
    const looks: string[] = [];
    let isBusy = false;
    const agent: ResourceAgent = {
      ...AGENT,
      checkReadiness: async ({ resource }) => {
        looks.push(resource);
        if (looks.length === 1) isBusy = true;
        return [];
      },
    };
    await new Promise<void>((resolve) => {
      const inspector = openInspector({
        ...portsWith(async () => agent),
        resources: () => {
          if (isBusy) setImmediate(() => (isBusy = false));
          return isBusy ? null : [EXAMPLE_ORDER, { ...EXAMPLE_ORDER, resource: "web2" }];
        },
        isBusy: () => isBusy,
        occasion: () => "0.1.0",
        onInspected: () => {
          void inspector.close();
          resolve();
        },
      });
    });
    assert.deepEqual(looks, ["web", "web", "web2"]);
  });
});

suite("digests of files", () => {
  test("the same for the same content, another after a change, none without a file", async () => {
    const digests = new FileDigests();
    const [a, b] = [join(folder, "a"), join(folder, "b")];
    writeFileSync(a, "one");
    writeFileSync(b, "one");
    assert.equal(await digests.of(a), await digests.of(b));
    const before = await digests.of(a);
    writeFileSync(a, "other");
    assert.notEqual(await digests.of(a), before);
    assert.equal(await digests.of(join(folder, "none")), "");
    assert.match(await digests.of(folder), /^cannot be read: EISDIR$/);
  });
});
