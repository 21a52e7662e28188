import assert from "node:assert/strict";
import {
  type AddressTable,
  CannotProbeError,
  type KernelAddress,
} from "../../linux/kernel-addresses.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { IPADDR2_AGENT } from "./index.ts";
import { askTogether } from "./other-owners.ts";

const PEER = "02:00:00:00:00:02";
const STRANGER = "02:00:00:00:00:99";
const OWN: KernelAddress = { ip: "192.0.2.2", prefixLength: 24, nic: "eth0", remainingMs: null };
const VIP: KernelAddress = { ...OWN, ip: "192.0.2.10" };
const ANNOUNCED =
  "ARPING 192.0.2.10 from 0.0.0.0 eth0\n" +
  `Broadcast request from 192.0.2.10 [${PEER}] for 192.0.2.10 [FF:FF:FF:FF:FF:FF] 427.380ms\n`;

/** What `arping -c 1` of iputils writes, as far as it comes within the time. */
function arping(macs: readonly string[], ip = "192.0.2.10"): string {
  const replies = macs.map((mac) => `Unicast reply from ${ip} [${mac.toUpperCase()}]  0.6ms`);
  return [`ARPING ${ip} from 192.0.2.2 eth0`, ...replies, ""].join("\n");
}

function contextOf(link: {
  readonly answers: readonly string[];
  readonly peerMacs?: readonly string[];
  readonly isHeld?: boolean;
  readonly followsStop?: boolean;
}): ResourceAgentContext {
  let held = link.isHeld === true ? [OWN, VIP] : [OWN];
  const addresses: AddressTable = {
    list: async () => held,
    nics: async () => [{ name: "eth0", isUp: true }],
    hold: async () => {
      held = [OWN, VIP];
      return null;
    },
    release: async () => null,
    whoHas: async () => link.answers[0] ?? null,
    announce: () => {},
  };
  const { peerMacs, followsStop } = link;
  return {
    resource: "vip",
    parameters: { ip: "192.0.2.10" },
    isProbe: false,
    checkLevel: 0,
    timeoutMs: 1000,
    isSupervised: true,
    signal: new AbortController().signal,
    ...(peerMacs === undefined ? {} : { peerMacs }),
    ...(followsStop === undefined ? {} : { followsStop }),
    addresses,
    run: async () => ({ kind: "timedOut", stdout: arping(link.answers), stderr: "" }),
    wait: async () => {},
    log: () => {},
    runFolder: "/nonexistent",
  };
}

suite("IPaddr2: machines that have the address beside its owner", () => {
  const peerMacs = [PEER];
  for (const [name, link, problem] of [
    ["the peer answers", { answers: [PEER], peerMacs }, null],
    ["nobody answers", { answers: [], peerMacs }, null],
    ["a third machine answers too", { answers: [PEER, STRANGER], peerMacs }, STRANGER],
    ["a third machine answers alone", { answers: [STRANGER], peerMacs }, STRANGER],
    [
      "it is here, and a third machine answers",
      { answers: [STRANGER], peerMacs, isHeld: true },
      STRANGER,
    ],
    ["it is here, and the peer answers too", { answers: [PEER], peerMacs, isHeld: true }, PEER],
    ["one answers, and may be the peer", { answers: [PEER] }, null],
    ["two answer, one of which may be the peer", { answers: [PEER, STRANGER] }, STRANGER],
  ] as const) {
    test(`${name}: ${problem === null ? "ready" : "not ready, and it is named"}`, async () => {
      const findings = (await IPADDR2_AGENT.checkReadiness?.(contextOf(link))) ?? [];
      const blocking = findings.filter(({ severity }) => severity === "blocks");
      assert.deepEqual(
        blocking.map((finding) => finding.problem.includes(problem ?? "")),
        problem === null ? [] : [true],
      );
    });
  }

  test("a host that cannot probe the address is not ready", async () => {
    const context = contextOf({ answers: [] });
    const own = { ...OWN, ip: "2001:db8::2", prefixLength: 64 };
    const whoHas = () => Promise.reject(new CannotProbeError("eth0", "ndptool"));
    const findings = await IPADDR2_AGENT.checkReadiness?.({
      ...context,
      parameters: { ip: "2001:db8::10" },
      addresses: { ...context.addresses, list: async () => [own], whoHas },
    });
    const blocking = findings?.filter(({ severity }) => severity === "blocks");
    assert.deepEqual(
      blocking?.map(({ remedy }) => remedy),
      ["install ndptool"],
    );
  });

  test("an address that the peer lets go of after a planned move is no finding", async () => {
    const answers = [PEER];
    const context = contextOf({ answers, peerMacs, isHeld: true });
    const wait = async (): Promise<void> => {
      answers.length = 0;
    };
    assert.deepEqual(await IPADDR2_AGENT.checkReadiness?.({ ...context, wait }), []);
  });

  test("a third machine is named at once: it takes part in no planned move", async () => {
    const context = contextOf({ answers: [PEER, STRANGER], peerMacs });
    const wait = () => assert.fail("there is nothing to wait for");
    const findings = (await IPADDR2_AGENT.checkReadiness?.({ ...context, wait })) ?? [];
    assert.ok(findings.some(({ problem }) => problem.includes(STRANGER)));
  });

  test("200 addresses that are asked for at once take two commands", async () => {
    const ips = Array.from({ length: 200 }, (_, index) => `198.51.100.${index}`);
    let commands = 0;
    const context: ResourceAgentContext = {
      ...contextOf({ answers: [] }),
      run: async (_program, args) => {
        commands += 1;
        const macs = args.includes("198.51.100.150") ? [STRANGER] : [];
        return { kind: "exited", status: 0, stdout: arping(macs, "198.51.100.150"), stderr: "" };
      },
    };
    const answers = await Promise.all(
      ips.map((ip) => askTogether(context, { ip, nic: "eth7", isHeld: false })),
    );
    assert.deepEqual(
      ips.filter((_, index) => answers[index]?.length !== 0),
      ["198.51.100.150"],
    );
    assert.equal(commands, 2);
  });

  test("an address that comes and goes at once is asked for again when it has gone", async () => {
    let isHeld = false;
    const context: ResourceAgentContext = {
      ...contextOf({ answers: [] }),
      // The kernel sends its request from the address once it has it, and nobody answers that.
      run: async (_program, args) => {
        const macs = isHeld && !args.includes("-D") ? [] : [STRANGER];
        return { kind: "timedOut", stdout: arping(macs, "192.0.2.30"), stderr: "" };
      },
    };
    const place = { ip: "192.0.2.30", nic: "eth0" };
    for (const isHeldThen of [false, true, false]) {
      isHeld = isHeldThen;
      assert.deepEqual(await askTogether(context, { ...place, isHeld }), [STRANGER]);
    }
  });

  for (const [name, written, macs] of [
    ["an announcement hides no answer", [ANNOUNCED, ANNOUNCED, arping([PEER])], [PEER]],
    ["the silent source of a drain is no owner", Array.from({ length: 9 }, () => ANNOUNCED), []],
  ] as const) {
    test(`arping -D ends with any packet from the address: ${name}`, async () => {
      const left = [...written];
      const context: ResourceAgentContext = {
        ...contextOf({ answers: [] }),
        run: async () => {
          const stdout = left.shift() ?? assert.fail("asked without end");
          return { kind: "exited", status: 1, stdout, stderr: "" };
        },
      };
      assert.deepEqual(await askTogether(context, { ...VIP, isHeld: true }), macs);
    });
  }

  for (const [name, link, status] of [
    [
      "after a stop it goes on beside a third machine",
      { answers: [STRANGER], followsStop: true },
      0,
    ],
    [
      "after a stop it waits for a peer that has the address",
      { answers: [PEER], followsStop: true },
      1,
    ],
    ["any other start leaves the address to whoever has it", { answers: [STRANGER] }, 1],
  ] as const) {
    test(`a start: ${name}`, async () => {
      const result = await IPADDR2_AGENT.start(contextOf({ ...link, peerMacs }));
      assert.equal(result.status, status, result.reason);
    });
  }

  test("a start: who answers may be a peer that has not said its hardware addresses", async () => {
    const result = await IPADDR2_AGENT.start(contextOf({ answers: [STRANGER], followsStop: true }));
    assert.equal(result.status, 1);
  });
});
