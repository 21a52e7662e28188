import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { parseCounts } from "./kernel-counts.ts";
import { ShutOutClients } from "./shut-out-clients.ts";

const ipOf = (last: number): string => `203.0.113.${last}`;
const setOf = (name: string, clients: readonly number[], packets: number): string => {
  const elements = clients.map((last) => `${ipOf(last)} counter packets ${packets} bytes 180`);
  return `set ${name}_ip_clients {\n elements = { ${elements.join(",\n ")} }\n}\n`;
};

type Reading = Partial<Record<"dropped" | "halfOpen" | "connected", readonly number[]>>;

/** Clients from 100 on were served an hour before the others. Client 99 is a scanner. */
function judge(served: readonly number[], ...readings: readonly Reading[]): string {
  const clients = new ShutOutClients();
  for (const [at, { dropped = [], halfOpen = [], connected = [] }] of readings.entries()) {
    const listing =
      setOf("arrived", [...dropped, ...halfOpen, ...connected], at + 1) +
      setOf("answered", [...halfOpen, ...connected], at + 1) +
      setOf("acknowledged", connected, at + 1);
    clients.note(parseCounts(listing).sources, 1000 * at);
  }
  const closed = new Map(served.map((last) => [ipOf(last), last < 100 ? 0 : -3_600_000]));
  const { wereServed, areBanned, areRetrying } = clients.judge(closed, (ip) => ip !== ipOf(99));
  if (areRetrying) return "retrying";
  return wereServed ? "clients" : areBanned ? "a ban" : "strangers";
}

test("clients that the full set of answers lacks are not taken for unanswered", () => {
  const others = Array.from({ length: 64 }, (_, at) => 100 + at);
  const listing = setOf("arrived", [1, 2, 3, 4, 5], 1) + setOf("answered", others, 1);
  assert.equal(new ShutOutClients().note(parseCounts(listing).sources, 0), false);
});

suite("addresses that try to connect in vain", () => {
  const [five, earlier] = [
    [1, 2, 3, 4, 5],
    [101, 102, 103, 104, 105],
  ];
  const rows: readonly (readonly [string, string, readonly number[], ...Reading[]])[] = [
    ["one, while another was served a moment ago", "a ban", [1, 2], { dropped: [1] }],
    ["one, while another connects", "a ban", [], { dropped: [1], connected: [2] }],
    ["the only client", "clients", [1], { dropped: [1] }],
    ["the only client, if it is a scanner", "a ban", [99], { dropped: [99] }],
    ["most of a few", "clients", [1, 2, 3], { dropped: [1, 2] }],
    ["five that were never served", "strangers", [6, 7, 8, 9, 10, 11], { dropped: five }],
    ["five that were served long ago", "clients", [1, ...earlier], { dropped: earlier }],
    ["one that was served long ago", "a ban", [1, 101], { dropped: [101] }],
    ["five that leave connections half open", "a ban", [6], { halfOpen: five }],
    ["the same, if they ask again", "retrying", [6], { halfOpen: five }, { halfOpen: five }],
    ["the same, if they were served before", "clients", five, { halfOpen: five }],
    [
      "five that were unanswered while another was served",
      "a ban",
      five,
      ...[{ dropped: five }, { dropped: five, connected: [6] }, { dropped: five }],
    ],
  ];
  for (const [name, expected, served, ...readings] of rows) {
    test(`${name}: ${expected}`, () => assert.equal(judge(served, ...readings), expected));
  }
});
