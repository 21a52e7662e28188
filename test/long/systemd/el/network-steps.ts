/** NetworkManager and firewalld at work under a running pair. */
import { monotonicMs, pause } from "../../../lab/clock.ts";
import { mustRun } from "../../../lab/run-command.ts";
import { complain } from "../judge.ts";
import type { Outcome } from "../outcome.ts";
import { LIMIT_MS, type Pair, type Parts, show, until, untilAtRest, untilReady } from "../pair.ts";
import { BRIDGE } from "../two-machines.ts";
import { complainOfFailcounts } from "./el-checks.ts";

const UP = "nmcli connection up eth0";
const DOWN_AND_UP = `nmcli connection down eth0; sleep 3; ${UP}`;

type Typed = readonly (readonly [keyof Parts, string])[];

/** The second `down` meets the host that has just taken over. */
export const ON_ACTIVE: Typed = [
  ["active", UP],
  ["active", DOWN_AND_UP],
  ["active", DOWN_AND_UP],
];
export const ON_BOTH: Typed = [...ON_ACTIVE, ["passive", UP], ["passive", DOWN_AND_UP]];

export async function reactivate(pair: Pair, typed: Typed): Promise<Outcome> {
  let parts = await untilAtRest(pair);
  const at = monotonicMs();
  const complaints: string[] = [];
  for (const [which, line] of typed) {
    await show(pair, parts[which], line);
    parts = await untilReady(pair);
    complaints.push(...(await complainOfFailcounts(pair)));
  }
  return { figures: pair.recorder.figures(at), notes: [], complaints };
}

/** In hundredths of a second: a query each second, and a member is forgotten after four. */
const QUERIER =
  "mcast_snooping 1 mcast_query_use_ifaddr 1 mcast_query_interval 100" +
  " mcast_startup_query_interval 100 mcast_query_response_interval 50" +
  " mcast_membership_interval 400 mcast_querier 1";
const [OPEN_GROUP, CLOSED_GROUP] = ["239.192.33.1", "239.192.33.2"];

/** The bridge is a switch with a querier. The standby, which drops IGMP, is the control. */
export async function tryQueries(pair: Pair): Promise<Outcome> {
  const { active, passive } = await untilAtRest(pair);
  const at = monotonicMs();
  const setBridge = (words: string) =>
    mustRun(["ip", "link", "set", BRIDGE, "type", "bridge", ...words.split(" ")]);
  const isKnown = async (group: string) => (await mustRun(["bridge", "mdb"])).includes(group);
  const rule = "rich-rule='rule protocol value=igmp drop'";
  await show(pair, passive, `firewall-cmd --add-${rule}`);
  await setBridge(QUERIER);
  await show(pair, active, `ip address add ${OPEN_GROUP}/32 dev eth0 autojoin`);
  await show(pair, passive, `ip address add ${CLOSED_GROUP}/32 dev eth0 autojoin`);
  await until("the switch learns the group", LIMIT_MS, () => isKnown(CLOSED_GROUP));
  await until("the switch forgets it", LIMIT_MS, async () => {
    await pause(500);
    return !(await isKnown(CLOSED_GROUP));
  });
  // The reports that a host sends unasked after a join are spread over a second.
  await pause(1500);
  const complaints = complain(!(await isKnown(OPEN_GROUP)), "the switch forgot the open group too");
  await setBridge("mcast_querier 0 mcast_snooping 0");
  await show(pair, active, `ip address del ${OPEN_GROUP}/32 dev eth0`);
  await show(pair, passive, `ip address del ${CLOSED_GROUP}/32 dev eth0`);
  await show(pair, passive, `firewall-cmd --remove-${rule}`);
  return { figures: pair.recorder.figures(at), notes: [], complaints };
}
