import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { DropSigns, LullSigns, parseTraffic } from "./client-signs.ts";

const SNMP = `Ip: Forwarding InReceives ForwDatagrams InDelivers OutNoRoutes
Ip: 1 100 20 70 5
Icmp: InMsgs
Icmp: 9
Tcp: ActiveOpens PassiveOpens
Tcp: 3 42
`;
const SNMP6 = "Ip6InReceives   \t9\nIp6InDelivers   \t7\nIp6OutNoRoutes   \t1\n";

/** The seconds that have a sign, for these numbers of new connections. */
function listLulls(seconds: readonly number[]): readonly number[] {
  const signs = new LullSigns();
  let accepted = 0;
  return seconds.flatMap((fresh, second) => {
    accepted += fresh;
    return signs.look(accepted) ? [second] : [];
  });
}

const repeat = (count: number, ...pattern: readonly number[]): readonly number[] =>
  Array.from({ length: count }, (_, at) => pattern[at % pattern.length] ?? 0);

suite("signs that clients are shut out", () => {
  test("a firewall that drops a little all day is rarely a sign, and a jump is one at once", () => {
    const signs = new DropSigns();
    let dropped = 0;
    const look = (fresh: number): boolean => {
      dropped += fresh;
      return signs.look(dropped);
    };
    const seconds = Array.from({ length: 600 }, (_, second) => look(second % 7 === 1 ? 3 : 0));
    assert.ok(seconds.filter(Boolean).length <= 10);
    assert.equal(look(20), true);
  });

  test("an answer without a route counts as dropped, a forwarded packet does not", () => {
    assert.deepEqual(parseTraffic(SNMP, ""), { dropped: 15, accepted: 42 });
    assert.equal(parseTraffic(SNMP, SNMP6).dropped, 18);
    assert.deepEqual(parseTraffic("", ""), { dropped: 0, accepted: 0 });
  });

  test("connections that stay away are a sign, the sooner the more there were", () => {
    assert.equal(listLulls([...repeat(10, 200), ...repeat(5, 1, 0)])[0], 10);
    assert.equal(listLulls([...repeat(10, 5, 4), ...repeat(5, 1, 0)])[0], 11);
  });

  test("the watch's own connections and an unsteady crowd are none", () => {
    assert.deepEqual(listLulls(repeat(600, 1, 0, 1, 0, 2, 0, 1, 0)), []);
    assert.deepEqual(listLulls(repeat(600, 100, 40, 160, 70)), []);
  });

  test("clients that come in bursts are a sign once a minute at most", () => {
    assert.ok(listLulls(repeat(600, 50, 50, 0, 0, 0)).length <= 20);
  });

  test("a lull that begins just after another one is a sign when the minute is over", () => {
    const seconds = [...repeat(10, 20), 0, ...repeat(5, 20), ...repeat(70, 0)];
    assert.deepEqual(listLulls(seconds), [10, 11, 71, 72]);
  });
});
