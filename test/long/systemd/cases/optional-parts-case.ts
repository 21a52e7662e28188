/**
 * Bugs in the parts that a failover does not need
 * (docs/develop/processes.md#an-exception-in-an-optional-part-switches-off-that-part-only).
 */
import { monotonicMs } from "../../../lab/clock.ts";
import {
  ALL_FUNCTIONS,
  findPartFailure,
  PART_FUNCTIONS,
  prepareExceptions,
  throwIn,
} from "../../../lab/planted-exceptions.ts";
import {
  complain,
  complainOfFailures,
  complainOfOutage,
  complainOfOwners,
  isOnly,
  TAKEOVER_MAX_MS,
} from "../judge.ts";
import type { Outcome } from "../outcome.ts";
import { LIMIT_MS, type Pair, type Parts, show, statusOn, until, untilReady } from "../pair.ts";

const PROGRAM = "/usr/lib/lb-cluster/lb-agent.cjs";
const RESTART = "systemctl restart lb-agent";

/** Each part fails in turn on both hosts, then all at once. Then the active host loses power. */
export async function optionalParts(pair: Pair, { active, passive }: Parts): Promise<Outcome> {
  const onBoth = (line: string) => Promise.all(pair.machines.map((one) => show(pair, one, line)));
  for (const machine of [passive, active]) {
    await machine.must(["sh", "-c", `${prepareExceptions(ALL_FUNCTIONS, PROGRAM)} && ${RESTART}`]);
    await untilReady(pair);
  }
  const at = monotonicMs();
  for (const [part, name] of Object.entries(PART_FUNCTIONS)) {
    await onBoth(throwIn(name));
    // A change gives each part something to do.
    await show(pair, active, `lbctl node attribute ${active.name} planted=${part}`);
    await until(`${part} is reported`, LIMIT_MS, async () => {
      const { findings } = await statusOn(active);
      return findPartFailure(findings, active.name, part) !== undefined;
    });
  }
  await onBoth(throwIn(...ALL_FUNCTIONS));
  const { stderr } = await passive.run(["lbctl", "status"]);
  const beforeCrash = pair.recorder.figures(at);
  const initPid = active.initPid ?? 0;
  active.crash();
  await active.untilGone(initPid);
  await until("the peer takes over", LIMIT_MS, () => isOnly(pair.recorder.ownersNow(), passive));
  await pair.recorder.untilServed(1000, LIMIT_MS);
  const figures = pair.recorder.figures(at);
  await show(pair, passive, `umount ${PROGRAM} && ${throwIn()} && ${RESTART}`);
  await active.boot();
  await untilReady(pair);
  return {
    figures,
    notes: [`${beforeCrash.failed} of ${beforeCrash.requests} failed before the crash`],
    complaints: [
      ...complain(!stderr.includes("failover still works"), `status: ${stderr}`),
      ...complainOfFailures(beforeCrash),
      ...complainOfOutage(figures, TAKEOVER_MAX_MS),
      ...complainOfOwners(figures, [active.name, "-", passive.name]),
    ],
  };
}
