/**
 * The unit that resets a host which feeds it no more. Here it must not: what it would do is read,
 * and switched off before anything fails.
 */
import { monotonicMs } from "../../../lab/clock.ts";
import { complain } from "../judge.ts";
import type { Machine } from "../machine.ts";
import type { Outcome } from "../outcome.ts";
import { LIMIT_MS, type Pair, type Parts, until } from "../pair.ts";

const UNIT = "lb-watchdog.service";
const FOLDER = `/run/systemd/system/${UNIT}.d`;
const DROP_IN = `[Unit]
FailureAction=none
[Service]
ExecStart=
ExecStart=/usr/libexec/lb-cluster/lb-watchdog /run/lb-watchdog 2
`;
/** What ends the unit, and how it has ended then. */
const ENDS = [
  ["systemctl kill --signal=KILL lb-watchdog", "inactive"],
  ["systemctl stop lb-watchdog", "inactive"],
  ["echo 1 >/run/lb-watchdog/feed", "failed"],
] as const;

/** Runs the case on the node that stands by. */
export async function watchdogUnit(pair: Pair, { passive }: Parts): Promise<Outcome> {
  const at = monotonicMs();
  const action = await property(passive, "FailureAction");
  const write = `mkdir ${FOLDER} && cat >${FOLDER}/no-reset.conf && systemctl daemon-reload`;
  await passive.must(["sh", "-c", write], { input: DROP_IN });
  const switchedOff = await property(passive, "FailureAction");
  if (switchedOff !== "none") throw new Error(`FailureAction is ${switchedOff}, expected none`);
  const found: string[] = [];
  for (const [line] of ENDS) {
    await passive.must(["systemctl", "start", UNIT]);
    await passive.must(["sh", "-c", "until [ -s /run/lb-watchdog/timeout ]; do sleep 0.1; done"]);
    await passive.must(["sh", "-c", line]);
    await until("the unit has ended", LIMIT_MS, async () => {
      return ["inactive", "failed"].includes(await property(passive, "ActiveState"));
    });
    found.push(await property(passive, "ActiveState"));
  }
  const clean = `systemctl reset-failed ${UNIT}; rm -r ${FOLDER}; systemctl daemon-reload`;
  await passive.must(["sh", "-c", clean]);
  const expected = ENDS.map(([, state]) => state).join(", ");
  return {
    figures: pair.recorder.figures(at),
    notes: [`killed, stopped, fed no more: ${found.join(", ")}`],
    complaints: [
      ...complain(action !== "reboot-immediate", `FailureAction is "${action}"`),
      ...complain(found.join(", ") !== expected, `expected ${expected}`),
    ],
  };
}

function property(machine: Machine, name: string): Promise<string> {
  return machine.must(["systemctl", "show", "--property", name, "--value", UNIT]);
}
