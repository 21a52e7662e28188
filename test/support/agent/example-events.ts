/** Events of a pair as short lines: `1000 ip1 operationFinished resource=web operation=start`. */
import { type ClusterEvent, isEventCode } from "../../../agent/core/model/index.ts";

/** The events of these lines, in the same order. The time is in milliseconds. */
export function exampleEvents(...lines: readonly string[]): readonly ClusterEvent[] {
  return lines.map((line) => {
    const [time = "", node = "", code = ""] = line.split(" ", 3);
    if (!isEventCode(code)) throw new Error(`no event: ${line}`);
    const rest = line.slice(`${time} ${node} ${code} `.length);
    const fields = [...rest.matchAll(/(\w+)=(?:"([^"]*)"|(\S+))/g)].map(
      ([, name = "", quoted, plain]) => [name, quoted ?? plain ?? ""] as const,
    );
    const at = { atWallMs: Number(time), atMonotonicMs: Number(time) };
    return { id: `${node}-${time}`, node, code, ...at, fields: Object.fromEntries(fields) };
  });
}

/** An operation that has ended: `ranForMs` is 100 by default. */
export function ended(operation: string, resource: string, more = ""): string {
  const [name, interval = "0"] = operation.split("/");
  const about = `resource=${resource} operation=${name} intervalMs=${interval}`;
  const outcome = more.includes("outcome=") ? "" : ' outcome="exited 0"';
  const ranFor = more.includes("ranForMs=") ? "" : " ranForMs=100";
  return `operationFinished ${about}${outcome}${ranFor} ${more}`;
}

/** Node ip2 served and crashed; ip1 took over. Then httpd was killed there. */
export const CRASH_AND_KILL = [
  'cibCommitted by="root via lbctl on ip1" command="lbctl node unstandby ip1" terminal=pts/0',
  'ringChanged ring=1.3 members=ip1 reason=tokenLost silentForMs=1000 peer=ip2 peerHad="vip web"',
  "takeoverAllowed peer=ip2",
  'transitionStarted transitionId=62 decisions="start vip, start web"',
  ended("start", "vip", "ranForMs=12"),
  ended("start", "web"),
  "transitionFinished transitionId=62",
  ended("monitor/30000", "web", 'outcome="exited 7" lastGoodMsAgo=5 reason="not running"'),
  'transitionStarted transitionId=70 decisions="recover web"',
  ended("stop", "web", "ranForMs=1"),
  ended("start", "web", "ranForMs=80"),
].map((line, index) => {
  const times = [1000, 20_000, 20_001, 20_002, 20_020, 20_120, 20_130];
  return `${times[index] ?? 90_000 + 40 * index} ip1 ${line}`;
});
