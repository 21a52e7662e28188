/**
 * Faults of lb-cluster itself that leave no host with a working agent
 * (docs/develop/ownership.md#without-an-agent-the-guard-keeps-the-address).
 */
import { monotonicMs, pause } from "../../../lab/clock.ts";
import { complain, stayed } from "../judge.ts";
import type { Outcome } from "../outcome.ts";
import { LIMIT_MS, type Pair, type Parts, show, until, untilReady } from "../pair.ts";

/** How long each fault lasts; DOWN_S=600 tries ten minutes. */
const DOWN_S = Number(process.env["DOWN_S"] ?? 60);
/** Every program of the package starts Node.js through this script. */
const RUNNER = "/usr/libexec/lb-cluster/node";
const REMOVE_NODE = `sed -i 's|^exec "|exec /missing"|' ${RUNNER}`;
const RESTORE_NODE = `sed -i 's|^exec /missing|exec |' ${RUNNER}`;
/** On an older Debian, the only Node.js is that of our package. */
const STATUS = "PATH=/usr/libexec/lb-cluster-node:$PATH node /usr/lib/lb-cluster/lbctl.cjs status";

interface Signalling {
  readonly signals: readonly string[];
  readonly isAlone: boolean;
  readonly seconds?: number;
}

/** Longer than systemd's watchdog, and than the time for which a restart is awaited. */
const SHORT_S = 14;

/** The same faults, short enough for every run of the installed package. */
export const SHORT_FAULTS: Readonly<
  Record<string, (pair: Pair, parts: Parts) => Promise<Outcome>>
> = {
  "both-agents-hang": (pair, parts) =>
    agentsDown(pair, parts, { signals: ["STOP"], isAlone: false, seconds: SHORT_S }),
  "last-agent": (pair, parts) =>
    agentsDown(pair, parts, { signals: ["STOP", "KILL"], isAlone: true, seconds: SHORT_S }),
  "node-missing": (pair, parts) => nodeMissing(pair, parts, SHORT_S),
};

/** Sends each signal once a second, to whichever agent systemd has started. */
export async function agentsDown(
  pair: Pair,
  { active, passive }: Parts,
  { signals, isAlone, seconds = DOWN_S }: Signalling,
): Promise<Outcome> {
  const at = monotonicMs();
  if (isAlone) await show(pair, passive, "lbctl cluster stop");
  const send = (signal: string) =>
    Promise.all(
      pair.machines.map((one) =>
        one.run(["systemctl", "kill", "--kill-who=main", "-s", signal, "lb-agent"]),
      ),
    );
  for (const signal of signals) {
    for (let second = 0; second < seconds; second++) await Promise.all([send(signal), pause(1000)]);
  }
  await send("CONT");
  if (isAlone) await show(pair, passive, "lbctl cluster start");
  return stayed(pair, { at, active, notes: [] });
}

/** The upgrade leaves the old agents running. Then somebody restarts them all the same. */
export async function nodeMissing(
  pair: Pair,
  { active, passive }: Parts,
  seconds = DOWN_S,
): Promise<Outcome> {
  const at = monotonicMs();
  const complaints: string[] = [];
  for (const machine of [passive, active]) {
    await show(pair, machine, REMOVE_NODE);
    const before = await machine.unitProperty("MainPID");
    const { stderr } = await machine.run(["/usr/lib/lb-cluster/restart-agent"]);
    const isKept = before === (await machine.unitProperty("MainPID"));
    complaints.push(...complain(!isKept || !/does not start/.test(stderr), `upgrade: ${stderr}`));
    await machine.run(["systemctl", "restart", "lb-agent"]);
  }
  await pause(seconds * 1000);
  const { stderr } = await active.run(["sh", "-c", STATUS]);
  complaints.push(...complain(!/still holds .* unmonitored/.test(stderr), `status: ${stderr}`));
  const notes = [`${await active.unitProperty("NRestarts")} restarts`, stderr.trim()];
  await Promise.all(pair.machines.map((machine) => show(pair, machine, RESTORE_NODE)));
  const outcome = await stayed(pair, { at, active, notes });
  return { ...outcome, complaints: [...outcome.complaints, ...complaints] };
}

export async function stopWithoutAgent(pair: Pair, { active, passive }: Parts): Promise<Outcome> {
  const at = monotonicMs();
  await show(pair, passive, "lbctl cluster stop");
  await show(pair, active, REMOVE_NODE);
  await active.run(["systemctl", "restart", "lb-agent"]);
  await show(pair, active, "systemctl stop lb-agent");
  const stoppedAt = monotonicMs();
  await until("the address goes", LIMIT_MS, () => pair.recorder.ownersNow().length === 0);
  const notes = [`the address went ${Math.round(monotonicMs() - stoppedAt)} ms after the stop`];
  await show(pair, active, RESTORE_NODE);
  await Promise.all(pair.machines.map((machine) => show(pair, machine, "lbctl cluster start")));
  await untilReady(pair);
  const figures = pair.recorder.figures(at);
  return { figures, notes, complaints: complain(figures.doubleOwnerMs > 0, "two owners") };
}
