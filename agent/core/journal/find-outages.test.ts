import assert from "node:assert/strict";
import { suite, test } from "mocha";

import {
  CRASH_AND_KILL,
  ended,
  exampleEvents,
} from "../../../test/support/agent/example-events.ts";
import { findOutages, type OutageFacts } from "./index.ts";

const FACTS: OutageFacts = {
  topLevelOf: (id) => (id === "gone" ? null : { id, isClone: id === "copies" }),
  activeNow: new Map(),
};

/** `web on ip1: 995 to 1200`. */
function outagesOf(lines: readonly string[], facts: Partial<OutageFacts> = {}): readonly string[] {
  const found = findOutages(exampleEvents(...lines), { ...FACTS, ...facts });
  return found.map(({ resource, node, fromWallMs, untilWallMs }) => {
    return `${resource} on ${node}: ${fromWallMs} to ${untilWallMs}`;
  });
}

const FAILED = 'outcome="exited 7" lastGoodMsAgo=5';

suite("how long something was down", () => {
  test("after a crash from the last token, after a failure from the last good moment", () => {
    assert.deepEqual(outagesOf(CRASH_AND_KILL), [
      "vip on ip2: 19000 to 20020",
      "web on ip2: 19000 to 20120",
      "web on ip1: 90275 to 90400",
    ]);
  });

  for (const had of ["copies vip", "vip copies"]) {
    test(`clients miss the address of a lost host, and not its copy of a clone: ${had}`, () => {
      const lines = [
        `2001 ip2 ringChanged reason=tokenLost silentForMs=1000 peer=ip1 peerHad="${had}"`,
        `2200 ip2 ${ended("start", "vip")}`,
      ];
      assert.deepEqual(outagesOf(lines), ["vip on ip1: 1001 to 2200"]);
    });
  }

  test("a stop by a command is not dated from a cut that has just healed", () => {
    const lines = [
      "6000 ip2 ringChanged reason=tokenLost silentForMs=5000 peer=ip1 peerHad=vip",
      "7000 ip2 ringChanged reason=joined",
      "20000 ip1 cibCommitted",
      `20200 ip1 ${ended("stop", "vip")}`,
      `22000 ip1 ${ended("start", "vip")}`,
    ];
    assert.deepEqual(outagesOf(lines), ["vip on ip1: 20100 to 22000"]);
  });

  suite("while a host is sick", () => {
    const facts = { ...FACTS, activeNow: new Map([["vip", ["ip1"]]]) };
    const spansOf = (...lines: readonly string[]) =>
      findOutages(exampleEvents(...lines), facts).map((one) => {
        return [one.fromWallMs, one.untilWallMs, one.unsureMs];
      });
    const restart = [`51000 ip1 ${ended("stop", "vip")}`, `51200 ip1 ${ended("start", "vip")}`];
    const paused = "50000 ip1 paused gapMs=40000 isAgentAlone=false";
    const found = ended("monitor/30000", "copies", 'outcome="exited 190" lastGoodMsAgo=15000');
    const degraded = (why: string) => `20000 ip1 ${found} ${why}=true`;
    const good = `90000 ip1 ${ended("monitor/30000", "copies")}`;

    test("an address that lapsed in a pause was down since the pause began", () => {
      assert.deepEqual(spansOf(paused, "50010 ip1 leaseLost", ...restart), [
        [10_000, 51_200, 3500],
      ]);
      assert.deepEqual(spansOf(paused, ...restart), [[50_900, 51_200, 0]]);
    });

    test("a server that waits for its disk is down until it answers or its address moves", () => {
      const waits = ["12000 ip1 serverSlow resource=copies forMs=2000", degraded("waitsForDisk")];
      assert.deepEqual(spansOf(...waits, good), [[10_000, 90_000, 0]]);
      const moved = `21000 ip2 ${ended("migrate_from", "vip")}`;
      assert.deepEqual(spansOf(...waits, moved, good), [[10_000, 21_000, 0]]);
    });

    test("a server that could not be checked was down for at most that time", () => {
      assert.deepEqual(spansOf(degraded("wasShort")), []);
      assert.deepEqual(spansOf(degraded("wasShort"), good), [[5000, 90_000, 85_000]]);
    });
  });

  test("an address that was left to a serving peer was not down", () => {
    const stop = `8010 ip1 ${ended("stop", "vip")}`;
    assert.equal(outagesOf([stop]).length, 1);
    assert.deepEqual(outagesOf(["8000 ip1 resourcesCeded resources=vip peer=ip2", stop]), []);
  });

  suite("a split brain", () => {
    const facts = { addresses: ["vip"] };
    const split = (had: string, ...more: readonly string[]) => [
      "2000 ip1 ringChanged members=ip1 reason=tokenLost silentForMs=1000 peer=ip2",
      `2001 ip2 ringChanged reason=tokenLost silentForMs=1000 peer=ip1 peerHad="${had}"`,
      `2030 ip2 ${ended("start", "vip")}`,
      ...more,
      '9000 ip1 ringChanged members="ip1 ip2" reason=joined hasClients=true',
      `9020 ip1 ${ended("stop", "vip")}`,
    ];

    test("leaves the time before the takeover unsure if the old host is not seen to serve", () => {
      const spansOf = (lines: readonly string[]) =>
        findOutages(exampleEvents(...lines), { ...FACTS, ...facts }).map(
          ({ resource, fromWallMs, untilWallMs, unsureMs }) => [
            resource,
            fromWallMs,
            untilWallMs,
            unsureMs,
          ],
        );
      const unseen = split("vip web", `2300 ip2 ${ended("start", "web")}`).map((line) =>
        line.replace(" hasClients=true", ""),
      );
      assert.deepEqual(spansOf(unseen), [
        ["vip", 1001, 2030, 1029],
        ["web", 1001, 2300, 1029],
      ]);
    });

    test("is no outage if the old host served until it healed", () => {
      assert.deepEqual(outagesOf(split("copies vip"), facts), []);
      const ceded = ["8000 ip1 resourcesCeded resources=vip peer=ip2", "8001 ip1 leaseLost"];
      assert.deepEqual(outagesOf(split("vip", ...ceded), facts), []);
    });

    test("is none either if the new host has booted during the cut", () => {
      const booted = (...more: readonly string[]) => [
        `1000 ip1 ${ended("start", "vip")}`,
        "2000 ip1 ringChanged members=ip1 reason=tokenLost silentForMs=1000 peer=ip2",
        "60000 ip2 agentStarted bootedMsAgo=20000",
        `68000 ip2 ${ended("start", "vip")}`,
        ...more,
        '90000 ip1 ringChanged members="ip1 ip2" reason=joined',
      ];
      assert.deepEqual(outagesOf(booted(), facts), []);
      const bothOff = booted("89000 ip1 agentStarted bootedMsAgo=9000");
      assert.deepEqual(outagesOf(bothOff, facts), ["vip on ip1: 60000 to 68000"]);
    });

    test("is one while the new host has the address and no server", () => {
      const lines = split("vip web", `2300 ip2 ${ended("start", "web")}`);
      assert.deepEqual(outagesOf(lines, facts), ["web on ip1: 2030 to 2300"]);
    });

    test("is one if the old host had trouble, or did not notice the cut", () => {
      const troubles = ["clientsInDoubt", "paused", "leaseLost", ended("stop", "vip")];
      const all = [
        split("vip").slice(1),
        ...troubles.map((one) => split("vip", `3000 ip1 ${one}`)),
      ];
      for (const lines of all)
        assert.deepEqual(outagesOf(lines, facts), ["vip on ip1: 1001 to 2030"]);
    });
  });

  test("a server that hangs is down since clients wait, not since its last good monitor", () => {
    const hung = ended("monitor/30000", "web", 'outcome="exited 1" lastGoodMsAgo=29000');
    const lines = [
      "30000 ip1 serverSlow resource=web forMs=1000",
      `31000 ip1 ${hung}`,
      `31200 ip1 ${ended("start", "web")}`,
    ];
    assert.deepEqual(outagesOf(lines), ["web on ip1: 29000 to 31200"]);
    const over = "30500 ip1 serverTakesConnections resource=web";
    assert.deepEqual(outagesOf([...lines.slice(0, 1), over, ...lines.slice(1)]), [
      "web on ip1: 2000 to 31200",
    ]);
  });

  test("a planned move is down from the stop to the start on the other node", () => {
    const lines = [
      `1000 ip1 ${ended("stop", "web", "ranForMs=60")}`,
      `1200 ip2 ${ended("start", "web")}`,
    ];
    assert.deepEqual(outagesOf(lines), ["web on ip1: 940 to 1200"]);
  });

  test("a configuration that is refused, or not reloaded, takes nothing from clients", () => {
    const begun = `500 ip1 ${ended("start", "web")}`;
    for (const operation of ["validate-all", "reload", "notify"]) {
      const refused = `1000 ip1 ${ended(operation, "web", 'outcome="exited 5"')}`;
      const passed = `1100 ip2 ${ended(operation, "web")}`;
      const again = `1200 ip1 ${ended(operation, "web")}`;
      assert.deepEqual(outagesOf([begun, refused, passed, again]), [], operation);
      const stop = `2000 ip1 ${ended("stop", "web", "ranForMs=60")}`;
      const lines = [refused, stop, `2200 ip2 ${ended("start", "web")}`];
      assert.deepEqual(outagesOf(lines), ["web on ip1: 1940 to 2200"], operation);
    }
  });

  test("clients do not miss a fence device", () => {
    const device = "isFenceDevice=true";
    const lines = [
      `1000 ip1 ${ended("stop", "power", device)}`,
      `1200 ip2 ${ended("start", "power", device)}`,
    ];
    assert.deepEqual(outagesOf(lines), []);
  });

  test("members of a group are down as one", () => {
    const lines = [
      `1000 ip1 ${ended("stop", "web")}`,
      `1100 ip1 ${ended("stop", "vip")}`,
      `1200 ip2 ${ended("start", "vip")}`,
      `1400 ip2 ${ended("start", "web")}`,
    ];
    const topLevelOf = () => ({ id: "service", isClone: false });
    assert.deepEqual(outagesOf(lines, { topLevelOf }), ["service on ip1: 900 to 1400"]);
  });

  test("what does not come back is down since then, unless it was deleted", () => {
    const lines = ["web", "gone"].map((id, index) => `${1000 + index} ip1 ${ended("stop", id)}`);
    assert.deepEqual(outagesOf(lines), ["web on ip1: 900 to null"]);
  });

  test("a copy of a clone is missed only where clients come", () => {
    const lines = [
      `1000 ip1 ${ended("monitor/30000", "copies:0", FAILED)}`,
      `1100 ip1 ${ended("start", "copies:0")}`,
    ];
    for (const [node, expected] of [
      ["ip1", ["copies on ip1: 995 to 1100"]],
      ["ip2", []],
    ] as const) {
      const places = ["ip1", "ip2"];
      const activeNow = new Map([
        ["vip", [node]],
        ["copies", places],
      ]);
      assert.deepEqual(outagesOf(lines, { activeNow }), expected, `the address on ${node}`);
    }
  });

  test("the reboot of a passive host is no outage, even if its last stop is on no record", () => {
    const lines = [
      `1000 ip1 ${ended("start", "copies")}`,
      `1100 ip1 ${ended("start", "vip")}`,
      `2000 ip2 ${ended("monitor/0", "vip")}`,
      `5000 ip1 ${ended("stop", "copies")}`,
      `13000 ip1 ${ended("start", "copies")}`,
    ];
    assert.deepEqual(outagesOf(lines), []);
  });

  for (const node of ["ip1", "ip2"]) {
    test(`both hosts lose power and ${node} is back first: down since its boot at least`, () => {
      const lines = [
        `900 ip2 ${ended("monitor/0", "vip", 'outcome="exited 7"')}`,
        `1000 ip1 ${ended("start", "vip")}`,
        `90000 ${node} agentStarted bootedMsAgo=20000`,
        `91000 ${node} ${ended("monitor/0", "vip", 'outcome="exited 7"')}`,
        `92000 ${node} ${ended("start", "vip")}`,
      ];
      assert.deepEqual(outagesOf(lines), ["vip on ip1: 70000 to 92000"]);
    });
  }

  test("a host that was replaced took the news of its last stops with it", () => {
    const lines = [
      `1000 ip1 ${ended("start", "copies")}`,
      `1100 ip1 ${ended("start", "vip")}`,
      `2000 ip2 ${ended("migrate_from", "vip")}`,
      `3000 ip1 ${ended("monitor/0", "copies", 'outcome="exited 7"')}`,
      `3100 ip1 ${ended("start", "copies")}`,
    ];
    assert.deepEqual(outagesOf(lines), []);
  });

  test("what a lost node had and nobody took over is down since its last token", () => {
    const lost = "members=ip1 reason=tokenLost silentForMs=1000 peer=ip2 peerHad=web";
    const lines = [`2000 ip1 ringChanged ring=1.3 ${lost}`];
    assert.deepEqual(outagesOf(lines), ["web on ip2: 1000 to null"]);
    assert.deepEqual(outagesOf(lines, { activeNow: new Map([["web", ["ip2"]]]) }), []);
  });

  test("a node that goes on without this one has what it had", () => {
    const lines = ["2000 ip1 ringChanged members=ip1 reason=evicted peer=ip2 peerHad=web"];
    assert.deepEqual(outagesOf(lines), []);
  });

  test("nodes that lose each other and meet again have had no outage", () => {
    const lost = "members=ip1 reason=tokenLost silentForMs=1000 peer=ip2 peerHad=web";
    const lines = [
      `2000 ip1 ringChanged ring=1.3 ${lost}`,
      '3000 ip1 ringChanged ring=1.4 members="ip1 ip2" reason=joined',
      `90000 ip1 ${ended("start", "other")}`,
    ];
    assert.deepEqual(outagesOf(lines), []);
  });
});
