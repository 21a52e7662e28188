import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { checkMeeting, measureWays } from "./check-meeting.ts";
import { doctorFinding, toReported } from "./doctor-finding.ts";
import {
  hear,
  isOver,
  MEASURE_MS,
  type Meeting,
  openMeeting,
  parseCounters,
  parseReport,
  speak,
  TICK_MS,
  type Way,
} from "./meet-peer.ts";

const SELF = { stallMs: 0, firewallDropCount: 0, returnPathDropCount: 0 };
const FINDING = doctorFinding("no-watchdog", { text: "é ".repeat(900) });

function reportOf(name: string) {
  return { name, release: "1", settings: {}, findings: [toReported(FINDING)] };
}

function waysOf(local: string, peer: string): readonly Way[] {
  return [5405, 5406].map((port) => ({ local, peer, port, group: null, bytesMax: 1472 }));
}

interface Wire {
  /** True for a packet that arrives. */
  readonly passes: (packet: {
    from: "a" | "b";
    way: number;
    tick: number;
    size: number;
  }) => boolean;
  readonly bAheadMs?: number;
}

/** Lets two meetings talk until both are over, or for the time that they need at most. */
function talk({ passes, bAheadMs = 0 }: Wire): Readonly<Record<"a" | "b", Meeting>> {
  let a = openMeeting("a", waysOf("192.0.2.1", "192.0.2.2"), reportOf("ip1"));
  let b = openMeeting("b", waysOf("192.0.2.2", "192.0.2.1"), reportOf("ip2"));
  for (let nowMs = 0; nowMs < 2 * MEASURE_MS; nowMs += TICK_MS) {
    if (isOver(a, nowMs) && isOver(b, nowMs)) break;
    const atA = { nowUs: nowMs * 1000, wallMs: nowMs };
    const atB = { nowUs: nowMs * 1000 + 7, wallMs: nowMs + bAheadMs };
    const [nextA, fromA] = speak(a, SELF, atA);
    const [nextB, fromB] = speak(b, SELF, atB);
    const tick = a.tick;
    [a, b] = [nextA, nextB];
    fromA.forEach((bytes, way) => {
      if (passes({ from: "a", way, tick, size: bytes.length })) b = hear(b, { way, bytes }, atB);
    });
    fromB.forEach((bytes, way) => {
      if (passes({ from: "b", way, tick, size: bytes.length })) a = hear(a, { way, bytes }, atA);
    });
  }
  return { a, b };
}

function findingsOf(meeting: Meeting): readonly string[] {
  const [name, errors] = [meeting.id === "a" ? "ip1" : "ip2", meeting.ways.map(() => NO_ERROR)];
  const met = { meeting, errors, self: SELF, peerCommand: "lbctl doctor" };
  return checkMeeting(met, reportOf(name)).map(({ code, text }) => `${code}: ${text}`);
}

const NO_ERROR = { last: "", wasOpen: false };

suite("doctor: two hosts meet", () => {
  test("both get the whole report of the other one and find nothing between them", () => {
    const { a, b } = talk({ passes: () => true });
    assert.deepEqual([a.report, b.report], [reportOf("ip2"), reportOf("ip1")]);
    assert.deepEqual([findingsOf(a), findingsOf(b)], [[], []]);
    assert.ok(measureWays({ meeting: a }).every((way) => way.lossPercent === 0));
  });

  test("one blocked direction is told by both, because the other ways carry it", () => {
    const { a, b } = talk({ passes: ({ from, way }) => !(from === "b" && way === 0) });
    for (const meeting of [a, b]) {
      assert.equal(findingsOf(meeting).length, 1);
      assert.match(findingsOf(meeting)[0] ?? "", /^way-blocked: UDP port 5405 from ip2 to ip1:/);
    }
  });

  test("a host that is not heard at all is known by its own packets", () => {
    const { a, b } = talk({ passes: ({ from }) => from === "a" });
    assert.equal(a.metAtMs, null);
    assert.match(findingsOf(a).join(), /^peer-silent: /);
    assert.deepEqual(b.report, reportOf("ip1"));
    assert.equal(findingsOf(b).filter((each) => /from ip2 to ip1/.test(each)).length, 2);
  });

  test("losses are counted, and large packets are told from others", () => {
    const lossy = talk({ passes: ({ tick }) => tick % 10 !== 1 });
    assert.match(
      findingsOf(lossy.a).join(),
      /packets-lost: UDP port 5405 .*: 1[0-9] % of packets are lost/,
    );
    const narrow = talk({ passes: ({ size }) => size <= 1400 });
    assert.match(
      findingsOf(narrow.a).join(),
      /^large-packets-lost: packets of 1472 .* 1232 bytes do/,
    );
  });

  test("clocks that are apart are told with the one that is ahead", () => {
    const { a, b } = talk({ passes: () => true, bAheadMs: 61_000 });
    for (const meeting of [a, b]) {
      assert.deepEqual(findingsOf(meeting), [
        "clocks-apart: the clock of ip2 is 61 s ahead of ip1",
      ]);
    }
  });

  test("packets that are none change nothing but their count", () => {
    const meeting = openMeeting("a", waysOf("192.0.2.1", "192.0.2.2"), reportOf("ip1"));
    const moment = { nowUs: 1, wallMs: 1 };
    const [, [packet = new Uint8Array()]] = speak({ ...meeting, id: "b" }, SELF, moment);
    const text = Buffer.from(packet).toString();
    const strange = ["", "{", "null", "[]", text.replace('"tick":0', '"tick":-1'), `${text}x`];
    for (const [index, bad] of [...strange, text.replace('"doctor":1', '"doctor":2')].entries()) {
      const heard = hear(meeting, { way: 0, bytes: Buffer.from(bad) }, moment);
      assert.deepEqual(heard, { ...meeting, foreignCount: 1 }, `${index}: ${bad}`);
    }
    assert.equal(hear(meeting, { way: 0, bytes: packet }, moment).foreignCount, 0);
  });

  test("a process that was started again begins a new talk", () => {
    const { a } = talk({ passes: () => true });
    const again = openMeeting("c", waysOf("192.0.2.2", "192.0.2.1"), reportOf("ip2"));
    const moment = { nowUs: 1, wallMs: 1 };
    const [, [bytes = new Uint8Array()]] = speak(again, SELF, moment);
    const heard = hear(a, { way: 0, bytes }, moment);
    assert.deepEqual([heard.peerId, heard.report, heard.heard.size], ["c", null, 1]);
  });

  test("a report of a later release is read, and a damaged one is not", () => {
    const report = reportOf("ip2");
    assert.deepEqual(parseReport(JSON.stringify({ ...report, more: 1 })), report);
    for (const bad of ["", "7", "{}", JSON.stringify({ ...report, settings: 1 })]) {
      assert.equal(parseReport(bad), null);
    }
  });

  test("the kernel's counters in both of its forms", () => {
    const text = "Ip: InReceives InDelivers\nIp: 7 5\nIp6InReceives   \t3\n";
    const counters = parseCounters(text);
    assert.deepEqual(
      [...counters],
      [
        ["Ip.InReceives", 7],
        ["Ip.InDelivers", 5],
        ["Ip6InReceives", 3],
      ],
    );
  });
});
