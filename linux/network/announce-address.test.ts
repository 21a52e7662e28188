import assert from "node:assert/strict";
import { type Announcer, sendInTurn } from "./announcer.ts";
import { findFreeHost, parseGateways } from "./kernel-announcements.ts";

suite("announcing an address", () => {
  /** The lines for the shell, up to the one that has these words. */
  function linesUpTo(last: string, sendAll: (send: Announcer["send"]) => void): Promise<string[]> {
    const lines: string[] = [];
    return new Promise((resolve) => {
      sendAll(
        sendInTurn((line) => {
          lines.push(line.trimEnd());
          if (line.includes(last)) resolve(lines);
        }),
      );
    });
  }

  test("of many addresses each is told once before any is told again", async () => {
    const ips = Array.from({ length: 40 }, (_, index) => `192.0.2.${index + 1}`);
    const lines = await linesUpTo("request eth0 192.0.2.40", (send) => {
      for (const ip of ips) {
        send({ kind: "reply", ip, nic: "eth0", isFirst: true });
        send({ kind: "request", ip, nic: "eth0" });
      }
    });
    const expected = ["reply", "request"].flatMap((kind) => {
      const words = ips.map((ip) => `${kind} eth0 ${ip}`);
      return [words.slice(0, 32).join(" "), words.slice(32).join(" ")];
    });
    assert.deepEqual(lines, expected);
  });

  test("a repeat that has waited is left out once its address has gone", async () => {
    const lines = await linesUpTo("192.0.2.2", (send) => {
      send({ kind: "request", ip: "192.0.2.1", nic: "eth0", isStillTrue: () => false });
      send({ kind: "request", ip: "192.0.2.2", nic: "eth0", isStillTrue: () => true });
    });
    assert.deepEqual(lines, ["request eth0 192.0.2.2"]);
  });

  test("the gateways of an interface are read once each", () => {
    const rows = ["Iface Destination Gateway", "eth0 00000000 0121A8C0", "eth0 0021A8C0 00000000"];
    const more = ["eth1 0000000A 0100000A", "eth0 000010AC 0121A8C0"];
    const routes = [...rows, ...more].join("\n").replaceAll(" ", "\t");
    assert.deepEqual(parseGateways(routes, "eth0"), ["192.168.33.1"]);
  });

  for (const [cidr, taken, host] of [
    ["10.0.0.5/24", [], "10.0.0.254"],
    ["10.0.0.5/24", ["10.0.0.254", "10.0.0.253"], "10.0.0.252"],
    ["200.1.255.9/16", [], "200.1.255.254"],
    ["10.0.0.1/30", ["10.0.0.1", "10.0.0.2"], null],
    ["10.0.0.1/32", [], null],
    ["10.0.0.1/31", [], null],
  ] as const) {
    test(`free host of ${cidr} beside ${taken.length} taken: ${host}`, () => {
      assert.equal(findFreeHost(cidr, new Set(taken)), host);
    });
  }
});
