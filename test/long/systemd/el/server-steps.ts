/** The habits of an administrator, on the host that serves. */
import { monotonicMs } from "../../../lab/clock.ts";
import { complainOfFailures } from "../judge.ts";
import type { Outcome } from "../outcome.ts";
import { type Pair, untilAtRest, untilReady } from "../pair.ts";
import { complainOfFailcounts, complainOfLines } from "./el-checks.ts";

const MAIN_PID = "systemctl show --property MainPID --value httpd";
const eventually = (line: string) => `timeout 120 sh -c 'until ${line}; do sleep 0.2; done'`;
const restarting = (line: string) => [
  `${MAIN_PID} >/root/before && ${line}`,
  eventually(`systemctl is-active httpd && ${MAIN_PID} | grep -vxf /root/before`),
];
const ROTATING = [
  "systemctl is-active httpd",
  "logrotate -f /etc/logrotate.d/httpd",
  eventually("test -s /var/log/httpd/access_log"),
];
const RESTARTS = [restarting("systemctl restart httpd"), restarting("dnf reinstall -y httpd")];

export async function useHabits(pair: Pair): Promise<Outcome> {
  let { active } = await untilAtRest(pair);
  const at = monotonicMs();
  const complaints = [...(await complainOfLines(pair, active, ROTATING))];
  await untilReady(pair);
  // After a reload httpd starts its workers at its next look, which comes once a second.
  const { late } = pair.recorder.figures(at);
  for (const lines of RESTARTS) {
    complaints.push(...(await complainOfLines(pair, active, lines)));
    ({ active } = await untilReady(pair));
  }
  const figures = pair.recorder.figures(at);
  complaints.push(
    ...complainOfFailures({ ...figures, failed: figures.failed - late }),
    ...(await complainOfFailcounts(pair)),
  );
  return { figures, notes: [`${late} were slow in the reload`], complaints };
}
