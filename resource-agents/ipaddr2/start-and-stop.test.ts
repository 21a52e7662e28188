// A host in memory whose leases are renewed, as the daemon's are: test/host/conformance/ has none.

import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type AddressTable,
  type KernelAddress,
  LateAnswerError,
} from "../../linux/kernel-addresses.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { IPADDR2_AGENT } from "./index.ts";

const ON_ETH0 = { ip: "192.0.2.10", prefixLength: 24, nic: "eth0", remainingMs: 900 };

interface HostInMemory {
  readonly nics: readonly string[];
  readonly addresses: readonly KernelAddress[];
  /** What the heartbeat process answers to the end of a renewal. */
  readonly renewalProblem?: string;
}

const CONTEXT: Omit<ResourceAgentContext, "addresses"> = {
  resource: "vip",
  parameters: { ip: "192.0.2.10" },
  isProbe: false,
  checkLevel: 0,
  timeoutMs: 1000,
  isSupervised: true,
  signal: new AbortController().signal,
  run: async () => ({ kind: "notSpawned", reason: "nothing is run here" }),
  wait: async () => {},
  log: () => {},
  runFolder: "/nonexistent",
};

async function stop(nic: string | null, host: HostInMemory, isSupervised = true) {
  const { addresses, released } = tableOf(host);
  const parameters = { ip: "192.0.2.10", ...(nic === null ? {} : { nic }) };
  const context = { ...CONTEXT, parameters, isSupervised, addresses };
  const { status, reason } = await IPADDR2_AGENT.stop(context);
  return { status, reason, released };
}

function tableOf(host: HostInMemory) {
  const released: string[] = [];
  const gone = new Set<string>();
  const addresses: AddressTable = {
    list: async () => host.addresses.filter((each) => !gone.has(each.nic)),
    nics: async () => host.nics.map((name) => ({ name, isUp: true })),
    hold: async () => "not asked for here",
    release: async (address) => {
      released.push(`${address.ip} ${address.nic}`);
      gone.add(address.nic);
      return host.renewalProblem ?? null;
    },
    whoHas: async () => null,
    announce: () => {},
  };
  return { addresses, released };
}

suite("IPaddr2: a stop ends the renewal wherever it may go on", () => {
  const released = ["192.0.2.10 eth0"];
  const here = { nics: ["lo", "eth0"], addresses: [ON_ETH0] };
  const elsewhere = { ...ON_ETH0, nic: "eth1" };
  for (const [name, nic, host, expected] of [
    ["an address that is there", "eth0", here, released],
    ["an address that has expired", "eth0", { ...here, addresses: [] }, released],
    ["an address whose NIC has gone", "eth0", { nics: ["lo"], addresses: [] }, released],
    [
      "an address on another NIC than the configured one, which has gone",
      "eth0",
      { nics: ["lo", "eth1"], addresses: [elsewhere] },
      ["192.0.2.10 eth1", "192.0.2.10 eth0"],
    ],
    ["no NIC configured and none that fits", null, { nics: ["lo"], addresses: [] }, []],
  ] as const) {
    test(name, async () => {
      const stopped = await stop(nic, host);
      assert.deepEqual(stopped, { status: 0, reason: "", released: expected });
    });
  }

  test("a renewal that may go on is no stop, although the address is gone", async () => {
    const { status, reason } = await stop("eth0", { ...here, renewalProblem: "no answer" });
    assert.deepEqual([status, reason], [1, "no answer"]);
  });

  test("as an OCF executable there is no renewal to end", async () => {
    const stopped = await stop("eth0", { nics: ["lo"], addresses: [] }, false);
    assert.deepEqual(stopped, { status: 0, reason: "", released: [] });
  });
});

suite("IPaddr2: an address that a probe does not find cannot come later", () => {
  const asked = { isProbe: true, isLeased: true };
  for (const [name, { isProbe, isLeased }, trouble, expected] of [
    ["a request for it is taken back", asked, {}, [7, ["192.0.2.10 eth0"]]],
    ["one that may go on is a failure", asked, { renewalProblem: "no" }, [1, ["192.0.2.10 eth0"]]],
    ["without a request nothing is done", { ...asked, isLeased: false }, {}, [7, []]],
    ["a monitor leaves that to the repair or the stop", { ...asked, isProbe: false }, {}, [7, []]],
  ] as const) {
    test(name, async () => {
      const { addresses, released } = tableOf({ nics: ["eth0"], addresses: [], ...trouble });
      const { status } = await IPADDR2_AGENT.monitor({
        ...{ ...CONTEXT, isProbe },
        parameters: { ip: "192.0.2.10", nic: "eth0", cidr_netmask: "24" },
        addresses: { ...addresses, isLeased: () => isLeased },
      });
      assert.deepEqual([status, released], expected);
    });
  }
});

suite("IPaddr2: a start that a stop is waiting for", () => {
  test("does not add the address, which the peer may have by now", async () => {
    const { addresses } = tableOf({ nics: ["eth0"], addresses: [] });
    const { reason } = await IPADDR2_AGENT.start({
      ...CONTEXT,
      parameters: { ip: "192.0.2.10", nic: "eth0", cidr_netmask: "24" },
      addresses,
      isChangeWaiting: () => true,
    });
    assert.equal(reason, 'ip "192.0.2.10": ended before it was added');
  });
});

suite("IPaddr2: a stop that ends a planned move", () => {
  let runFolder: string;
  setup(() => {
    runFolder = mkdtempSync(join(tmpdir(), "lb-handover-"));
  });
  teardown(() => rmSync(runFolder, { recursive: true, force: true }));

  for (const [name, timeoutMs, laterMs] of [
    ["falls silent for a whole number of milliseconds", 3, 0],
    ["is one still when the clock was set meanwhile", 4, 3_600_000],
  ] as const) {
    test(name, async () => {
      const rules = await rulesOfStop(timeoutMs, laterMs);
      // Half of the stop's time, and as long as the address is kept at least.
      assert.match(rules.join(), new RegExp(`timeout ${Math.floor(timeoutMs / 2) + 250}ms `));
    });
  }

  test("a stop that was cut short is finished by the next agent", async () => {
    const { context, isHeld } = hostWithAddress(runFolder);
    assert.equal((await IPADDR2_AGENT.migrateTo?.(context))?.status, 0);
    const begun = new Promise<void>((resolve) => {
      const wait = () => new Promise<void>(() => resolve()); // Its agent ends while it waits.
      void IPADDR2_AGENT.stop({ ...context, timeoutMs: 60_000, wait });
    });
    await begun;
    assert.equal(isHeld(), true);
    const { status, reason } = await IPADDR2_AGENT.monitor({ ...context, isProbe: true });
    assert.deepEqual([status, isHeld()], [7, false], reason);
    const again = hostWithAddress(runFolder);
    assert.equal((await IPADDR2_AGENT.monitor({ ...again.context, isProbe: true })).status, 0);
  });

  for (const action of ["start", "migrateFrom"] as const) {
    test(`an address back by ${action} stays after a stop that was cut short`, async () => {
      const { context, isHeld } = hostWithAddress(runFolder);
      await IPADDR2_AGENT.migrateTo?.(context);
      await new Promise<void>((resolve) => {
        const wait = () => new Promise<void>(() => resolve());
        void IPADDR2_AGENT.stop({ ...context, timeoutMs: 60_000, wait });
      });
      assert.equal((await IPADDR2_AGENT[action]?.(context))?.status, 0);
      const { status } = await IPADDR2_AGENT.monitor({ ...context, isProbe: true });
      assert.deepEqual([status, isHeld()], [0, true]);
    });
  }

  /** What nft is told by the stop after a `migrate_to`, the clock set forward in between. */
  async function rulesOfStop(timeoutMs: number, laterMs: number): Promise<readonly string[]> {
    const { context, rules } = hostWithAddress(runFolder);
    assert.equal((await IPADDR2_AGENT.migrateTo?.(context))?.status, 0);
    const now = Date.now;
    Date.now = () => now() + laterMs;
    try {
      assert.equal((await IPADDR2_AGENT.stop({ ...context, timeoutMs })).status, 0);
    } finally {
      Date.now = now;
    }
    return rules;
  }
});

suite("IPaddr2: an address that is removed while a planned move waits for the network", () => {
  let runFolder: string;
  setup(() => {
    runFolder = mkdtempSync(join(tmpdir(), "lb-arrival-"));
  });
  teardown(() => rmSync(runFolder, { recursive: true, force: true }));

  for (const [name, meanwhile, expected] of [
    ["is put back", {}, [0, true]],
    ["fails the move if it cannot be put back", { refusal: "no lease" }, [1, false]],
    ["stays away after a change of the ring", { rings: 2 }, [0, false]],
    ["stays away while a stop is waiting", { isStopWaiting: true }, [0, false]],
  ] as const) {
    test(name, async () => {
      const { context } = hostWithAddress(runFolder);
      let world: { refusal?: string; rings?: number; isStopWaiting?: boolean } = {};
      let isHeld = false;
      const addresses: AddressTable = {
        ...context.addresses,
        list: async () => [{ ...ON_ETH0, ip: "192.0.2.2" }, ...(isHeld ? [ON_ETH0] : [])],
        hold: async () => {
          isHeld = world.refusal === undefined;
          return world.refusal ?? null;
        },
        countRings: () => world.rings ?? 1,
      };
      const result = await IPADDR2_AGENT.migrateFrom?.({
        ...context,
        parameters: { ...context.parameters, assign_command: "assign", owner_command: "owner" },
        node: "ip2",
        addresses,
        isChangeWaiting: () => world.isStopWaiting === true,
        run: async () => {
          if (isHeld) [isHeld, world] = [false, meanwhile];
          return { kind: "exited", status: 0, stdout: "ip2", stderr: "" };
        },
        wait: () => new Promise((resolve) => setImmediate(resolve)),
      });
      assert.deepEqual([result?.status, isHeld], expected, result?.reason);
    });
  }
});

/** A host that has the address; `rules`: what nft was told. */
function hostWithAddress(runFolder: string) {
  const rules: string[] = [];
  const run: ResourceAgentContext["run"] = async (_command, args) => {
    rules.push(args.join(""));
    return { kind: "exited", status: 0, stdout: "", stderr: "" };
  };
  let held = [ON_ETH0];
  const addresses: AddressTable = {
    list: async () => [{ ...ON_ETH0, ip: "192.0.2.2" }, ...held],
    nics: async () => [{ name: "eth0", isUp: true }],
    hold: async () => null,
    release: async () => {
      held = [];
      return null;
    },
    whoHas: async () => null,
    announce: () => {},
  };
  const parameters = { ip: "192.0.2.10", nic: "eth0" };
  const context: ResourceAgentContext = { ...CONTEXT, parameters, addresses, run, runFolder };
  return { context, rules, isHeld: () => held.length > 0 };
}

/** A start on a host without the address, on a link where these answer for it in turn. */
async function start(
  owners: readonly (string | null)[],
  told: Pick<Partial<ResourceAgentContext>, "followsStop" | "peerMacs" | "timeoutMs"> = {},
) {
  const waits: number[] = [];
  const own = { ip: "192.0.2.2", prefixLength: 24, nic: "eth0", remainingMs: null };
  let held: readonly KernelAddress[] = [own];
  const addresses: AddressTable = {
    list: async () => held,
    nics: async () => [{ name: "eth0", isUp: true }],
    hold: async () => {
      held = [own, ON_ETH0];
      return null;
    },
    release: async () => null,
    whoHas: async (_ip, _nic, ms) => {
      waits.push(ms);
      return owners[waits.length - 1] ?? null;
    },
    announce: () => {},
  };
  const parameters = { ip: "192.0.2.10", nic: "eth0" };
  const context = { ...CONTEXT, ...told, parameters, addresses };
  const { status, reason } = await IPADDR2_AGENT.start(context);
  return { status, reason, waits, isHeld: held.length > 1 };
}

suite("IPaddr2: a start asks for another owner", () => {
  const PEER = "02:00:00:00:00:02";
  const STRANGER = "02:00:00:00:00:99";

  test("for as long as it takes when nothing is known, shorter after a stop", async () => {
    assert.deepEqual((await start([])).waits, [20]);
    assert.deepEqual((await start([], { followsStop: true })).waits, [5]);
  });

  test("again while it is the other node, which is about to let go of it", async () => {
    // The link has lost an answer, which is not the end of the other node's address.
    const owners = [PEER, null, PEER];
    const { status, waits, isHeld } = await start(owners, { peerMacs: [PEER] });
    assert.deepEqual([status, waits.length, isHeld], [0, owners.length + 10, true]);
  });

  test("not for ever when the other node keeps it", async () => {
    const owners = Array.from({ length: 100_000 }, () => PEER);
    const { status, reason } = await start(owners, { peerMacs: [PEER], timeoutMs: 20 });
    assert.equal(status, 1);
    assert.match(reason, new RegExp(`in use on the link of eth0 by ${PEER}`));
  });

  test("once when it is another machine, or may be one", async () => {
    for (const told of [{ peerMacs: [PEER] }, {}]) {
      const { status, reason, waits, isHeld } = await start([STRANGER], told);
      assert.deepEqual([status, waits.length, isHeld], [1, 1, false]);
      assert.match(reason, new RegExp(`in use on the link of eth0 by ${STRANGER}`));
    }
  });
});

suite("IPaddr2: the first look at an address that was added by hand", () => {
  const OTHER = "02:00:00:00:00:02";
  const [ended, endless] = [[ON_ETH0], [{ ...ON_ETH0, remainingMs: null }]];

  async function look(
    held: readonly KernelAddress[],
    { removesDouble = true, answer = `Unicast reply from 192.0.2.10 [${OTHER}]  0.7ms` } = {},
  ) {
    const own = { ip: "192.0.2.2", prefixLength: 24, nic: "eth0", remainingMs: null };
    let shown = [own, ...held];
    const addresses: AddressTable = {
      list: async () => shown,
      nics: async () => [{ name: "eth0", isUp: true }],
      hold: async () => null,
      release: async () => {
        shown = [own];
        return null;
      },
      whoHas: async () => null,
      announce: () => {},
    };
    const run: ResourceAgentContext["run"] = async () => {
      return { kind: "exited", status: 0, stdout: answer, stderr: "" };
    };
    const parameters = { ip: "192.0.2.10", nic: "eth0" };
    const facts = { isProbe: true, removesDouble, addresses, run, parameters };
    const { status, reason } = await IPADDR2_AGENT.monitor({ ...CONTEXT, ...facts });
    return { status, reason, isHeld: shown.length > 1 };
  }

  test("removes it while another host has it", async () => {
    const { status, reason, isHeld } = await look(endless);
    assert.deepEqual([status, isHeld], [7, false]);
    assert.match(reason, new RegExp(`^ip "192.0.2.10": added here by hand while ${OTHER} has it`));
  });

  for (const [name, held, told] of [
    ["nobody else answers", endless, { answer: "" }],
    ["it has the lifetime that an agent gave it", ended, {}],
    ["the cluster does not manage it", endless, { removesDouble: false }],
  ] as const) {
    test(`keeps it when ${name}`, async () => {
      assert.deepEqual(await look(held, told), { status: 0, reason: "", isHeld: true });
    });
  }
});

suite("IPaddr2: an interface that loses its addresses for a while", () => {
  const OWN = { ip: "192.0.2.2", prefixLength: 24, nic: "eth0", remainingMs: null };

  /** A host that has `during` until the third wait, and `after` from then on. */
  function reactivating(during: KernelAddress[], after: KernelAddress[], timeoutMs = 600_000) {
    const said: string[] = [];
    const host = { waits: 0, rings: 0, said };
    const addresses: AddressTable = {
      list: async () => (host.waits < 3 ? during : after),
      nics: async () => [{ name: "eth0", isUp: true }],
      hold: async () => {
        host.said.push("hold");
        return null;
      },
      release: async () => null,
      whoHas: async () => null,
      announce: () => {},
      countRings: () => host.rings,
      noteCutOff: (_ip, isCutOff) => host.said.push(isCutOff ? "down" : "up"),
    };
    const wait = async () => {
      host.waits += 1;
    };
    const parameters = { ip: "192.0.2.10", nic: "eth0" };
    const context = { ...CONTEXT, parameters, intervalMs: 30_000, timeoutMs, addresses, wait };
    return { host, context };
  }
  const { monitor } = IPADDR2_AGENT;
  const repair = IPADDR2_AGENT.repair ?? assert.fail();

  for (const [name, act, after, said] of [
    ["monitor", monitor, [OWN, ON_ETH0], ["down", "up"]],
    ["repair", repair, [OWN], ["down", "up", "hold"]],
  ] as const) {
    test(`a ${name} waits for them, and reports the link as down meanwhile`, async () => {
      const { host, context } = reactivating([], [...after]);
      assert.deepEqual([(await act(context)).status, host.said], [0, said]);
    });
  }

  test("a start waits for them too, although nic and cidr_netmask would do without", async () => {
    const parameters = { ip: "192.0.2.10", nic: "eth0", cidr_netmask: "24" };
    await monitor({ ...reactivating([OWN], [OWN]).context, parameters });
    const { host, context } = reactivating([], [OWN]);
    const { status } = await IPADDR2_AGENT.start({ ...context, parameters });
    assert.deepEqual([status, host.said], [0, ["down", "up", "hold"]]);
  });

  test("a repair asks the link unless it is uncontested and has not waited", async () => {
    for (const [during, isUncontested, status] of [
      [[OWN], true, 0],
      [[OWN], false, 1],
      [[], true, 1],
    ] as const) {
      const { context } = reactivating([...during], [OWN]);
      const addresses = { ...context.addresses, whoHas: async () => "02:00:00:00:00:09" };
      const end = await repair({ ...context, addresses, isUncontested: () => isUncontested });
      assert.equal(end.status, status);
    }
  });

  test("a repair adds nothing when the ring has changed during its wait", async () => {
    const { host, context } = reactivating([], [OWN]);
    const wait = async () => {
      host.rings = ++host.waits;
    };
    assert.deepEqual([(await repair({ ...context, wait })).status, host.said], [1, ["down", "up"]]);
  });

  test("if only the lease comes back, monitor and repair fail after one wait", async () => {
    const { host, context } = reactivating([], [ON_ETH0], 40);
    const statuses = [(await monitor(context)).status, (await repair(context)).status];
    assert.deepEqual(
      [statuses, host.said],
      [
        [7, 1],
        ["down", "up"],
      ],
    );
  });
});

suite("IPaddr2: a tool that answers late has not failed", () => {
  const OWN = { ip: "192.0.2.2", prefixLength: 24, nic: "eth0", remainingMs: null };

  /** A host on which the first calls of one method get no answer. */
  function lateHost(method: "list" | "hold" | "release", lateCount: number, isHeld: boolean) {
    const host = { isHeld, lateCount, rings: 0 };
    const answer = (called: string): void => {
      if (called === method && host.lateCount-- > 0) throw new LateAnswerError("no answer");
    };
    const change = (called: string) => async () => {
      answer(called);
      host.isHeld = called === "hold";
      return null;
    };
    const addresses: AddressTable = {
      list: async () => {
        answer("list");
        return host.isHeld ? [OWN, ON_ETH0] : [OWN];
      },
      nics: async () => [{ name: "eth0", isUp: true }],
      hold: change("hold"),
      release: change("release"),
      whoHas: async () => null,
      announce: () => {},
      countRings: () => host.rings,
    };
    return { host, context: { ...CONTEXT, timeoutMs: 600_000, addresses } };
  }

  for (const [action, method, before, after] of [
    ["stop", "list", true, false],
    ["stop", "release", true, false],
    ["start", "list", false, true],
    ["start", "hold", false, true],
    ["monitor", "list", true, true],
  ] as const) {
    test(`a ${action} succeeds after twenty late answers to ${method}`, async () => {
      const { host, context } = lateHost(method, 20, before);
      const { status } = await IPADDR2_AGENT[action](context);
      assert.deepEqual([status, host.isHeld], [0, after]);
    });
  }

  test("a stop that never gets an answer fails when its time is over", async () => {
    const { context } = lateHost("release", Number.POSITIVE_INFINITY, true);
    assert.equal((await IPADDR2_AGENT.stop({ ...context, timeoutMs: 220 })).status, 1);
  });

  test("a start adds nothing after the ring has changed, or while a stop waits", async () => {
    const first = lateHost("hold", 1, false);
    const wait = async () => {
      first.host.rings += 1;
    };
    const second = lateHost("hold", 1, false);
    const results = await Promise.all([
      IPADDR2_AGENT.start({ ...first.context, wait }),
      IPADDR2_AGENT.start({ ...second.context, isChangeWaiting: () => true }),
    ]);
    assert.deepEqual(
      [...results.map(({ status }) => status), first.host.isHeld, second.host.isHeld],
      [1, 1, false, false],
    );
  });

  test("a list of routes that is late is no missing interface", async () => {
    const { context } = lateHost("list", 0, false);
    const route = JSON.stringify([{ dst: "198.51.100.0/24", dev: "eth0" }]);
    let calls = 0;
    const run: ResourceAgentContext["run"] = async () =>
      ++calls === 1
        ? { kind: "timedOut", stdout: "", stderr: "" }
        : { kind: "exited", status: 0, stdout: route, stderr: "" };
    const parameters = { ip: "198.51.100.7" };
    assert.equal((await IPADDR2_AGENT.start({ ...context, parameters, run })).status, 0);
  });

  test("a host without a route to the network of the address is not ready", async () => {
    const { context } = lateHost("list", 0, false);
    const isBlocked = async (dev: string): Promise<boolean> => {
      const stdout = JSON.stringify([{ dst: "192.0.2.0/24", dev }]);
      const run = async () => ({ kind: "exited", status: 0, stdout, stderr: "" }) as const;
      const findings = (await IPADDR2_AGENT.checkReadiness?.({ ...context, run })) ?? [];
      return findings.some(({ severity }) => severity === "blocks");
    };
    assert.deepEqual([await isBlocked("eth0"), await isBlocked("eth1")], [false, true]);
  });
});
