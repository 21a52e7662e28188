import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { Primitive } from "../model/index.ts";
import { isAccepted, isPortNeeded } from "./compare-ports.ts";
import { followPortUse, NO_PORT_USE, type PortCounts, type PortUse } from "./follow-port-use.ts";

suite("the ports that a standby needs", () => {
  for (const [socket, ip, expected] of [
    ["0.0.0.0", "192.0.2.10", true],
    ["::", "192.0.2.10", true],
    ["0.0.0.0", "2001:db8::10", false],
    ["2001:db8:0::10", "2001:db8::10", true],
    ["192.0.2.11", "192.0.2.10", false],
  ] as const) {
    test(`a socket on ${socket} takes the clients of ${ip}: ${expected}`, () => {
      assert.equal(isAccepted([{ ip: socket, port: 80 }], { ip, port: 80 }), expected);
    });
  }

  const BY_HAND = { program: "varnishd", unit: "", startsAtBoot: false };
  const AT_BOOT = { program: "varnishd", unit: "varnish.service", startsAtBoot: true };
  const ocf = (type: string) => ({ standard: "ocf", provider: "heartbeat", type }) as const;
  const unit = (type: string) => ({ standard: "systemd", provider: "", type }) as const;
  const rows: readonly (readonly [Primitive["agent"], typeof BY_HAND, boolean])[] = [
    [ocf("nginx"), BY_HAND, true],
    [ocf("nginx"), { ...BY_HAND, program: "nginx" }, false],
    [ocf("Filesystem"), BY_HAND, true],
    [ocf("anything"), BY_HAND, false],
    [ocf("notify"), BY_HAND, false],
    [ocf("anything"), AT_BOOT, true],
    [ocf("docker"), { ...AT_BOOT, program: "docker-proxy" }, false],
    [unit("varnish"), AT_BOOT, false],
    [unit("postfix"), AT_BOOT, true],
  ];
  for (const [agent, owner, expected] of rows) {
    test(`beside ${agent.type}, ${JSON.stringify(owner)} is needed: ${expected}`, () => {
      assert.equal(isPortNeeded(80, owner, [{ agent, ports: [8080] }]), expected);
    });
  }

  test("a port of a server that a takeover starts, and that of SSH, are not needed", () => {
    assert.equal(isPortNeeded(80, BY_HAND, [{ agent: ocf("nginx"), ports: [80] }]), false);
    assert.equal(isPortNeeded(2222, { ...BY_HAND, program: "sshd" }, []), false);
    assert.equal(isPortNeeded(22, { ...BY_HAND, program: "systemd" }, []), false);
  });
});

suite("the clients of a port that the peer lacks", () => {
  const HOUR_MS = 3_600_000;
  const at = (place: string, connections: number, replies = connections): PortCounts => ({
    ...{ place, connections, replies },
    requests: replies,
  });
  const play = (times: number, counts: readonly PortCounts[], from = NO_PORT_USE, fromMs = 0) => {
    let use: PortUse = from;
    for (let turn = 0; turn < times; turn++)
      use = followPortUse(use, { counts, lacking: ["lacked"] }, fromMs + turn * 5000);
    return use;
  };
  const verdictOf = ({ usedAt, haveMostClients }: PortUse): string =>
    haveMostClients ? "most" : usedAt.size > 0 ? "some" : "none";

  for (const [what, times, counts, expected] of [
    ["a scanner that only connects", 100, [at("lacked", 50, 0)], "none"],
    ["a scanner that reads a greeting", 100, [{ ...at("lacked", 50), requests: 0 }], "none"],
    ["one burst of requests", 2, [at("lacked", 500)], "none"],
    ["a few requests", 4, [at("lacked", 1)], "none"],
    ["clients at other ports only", 100, [at("both", 50)], "none"],
    ["the clients of a cache", 3, [at("lacked", 50), at("both", 5)], "most"],
    ["one client that keeps its connection", 10, [at("lacked", 0, 50)], "most"],
    ["a side door", 3, [at("lacked", 5), at("both", 50)], "some"],
    ["one large transfer", 10, [at("lacked", 0, 9000), at("both", 50)], "some"],
  ] as const) {
    test(`${what}: ${expected}`, () => assert.equal(verdictOf(play(times, counts)), expected));
  }

  test("the verdict lasts through a night, and ends after a day or with the lack", () => {
    const used = play(3, [at("lacked", 50)]);
    assert.equal(verdictOf(play(1, [], used, 12 * HOUR_MS)), "most");
    assert.equal(verdictOf(play(1, [], used, 25 * HOUR_MS)), "none");
    assert.equal(verdictOf(followPortUse(used, { counts: [], lacking: [] }, 20_000)), "none");
  });

  test("a share near one half does not flap", () => {
    const most = play(3, [at("lacked", 55), at("both", 45)]);
    assert.equal(verdictOf(play(200, [at("lacked", 45), at("both", 55)], most, 15_000)), "most");
    assert.equal(verdictOf(play(200, [at("lacked", 20), at("both", 80)], most, 15_000)), "some");
  });
});
