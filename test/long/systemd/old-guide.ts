/** The guide for a cman pair from its first line, on hosts that have the package and no cluster. */
import { monotonicMs } from "../../lab/clock.ts";
import { CCS_LINES } from "../../lab/guide-commands.ts";
import { complain } from "./judge.ts";
import type { Outcome } from "./outcome.ts";
import { guideCommands, type Pair, show, untilReady } from "./pair.ts";

const INSTALL = 'dpkg -i "$(ls /packages/lb-cluster-pacemaker-tools_*.deb | head -n 1)"';
const NO_WAIT = 'mkdir -p /etc/sysconfig && echo "CMAN_QUORUM_TIMEOUT=0" >>/etc/sysconfig/cman';
const START = "service cman start && service pacemaker start && systemctl enable cman pacemaker";
const ARE_ACTIVE =
  "for name in cman corosync pacemaker; do systemctl is-active $name || exit; done; " +
  "systemctl is-enabled lb-agent";

export async function followOldGuide(pair: Pair): Promise<Outcome> {
  const [first, second] = pair.machines;
  const prepare = [INSTALL, ...CCS_LINES, NO_WAIT].join(" && ");
  await Promise.all(pair.machines.map((machine) => show(pair, machine, prepare)));
  const keyless = await second.run(["service", "cman", "start"]);
  await show(pair, first, START);
  await show(pair, second, "pcs cluster join -", await first.must(["pcs", "cluster", "token"]));
  await show(pair, second, START);
  for (const machine of pair.machines) await show(pair, machine, ARE_ACTIVE);
  for (const line of guideCommands("ordered")) {
    await show(pair, first, line.replace(/^lbctl/, "pcs"));
  }
  const { active } = await untilReady(pair);
  const at = monotonicMs();
  await show(pair, active, "service pacemaker restart");
  const after = await untilReady(pair);
  return {
    figures: pair.recorder.figures(at),
    notes: [],
    complaints: [
      ...complain(keyless.status === 0, "the second host has started without the key"),
      ...complain(after.active !== active, "a restart has moved the service"),
    ],
  };
}
