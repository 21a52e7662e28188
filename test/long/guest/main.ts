/**
 * What needs a kernel of its own: SELinux and watchdog devices. Run by scripts/systemd-drill.sh
 * --guest. Of what is seen the order counts, not the times.
 */
import { parseArgs } from "node:util";
import { messageOf } from "../../../base/index.ts";
import { monotonicMs } from "../../lab/clock.ts";
import { killAllStarted } from "../../lab/run-command.ts";
import { Machine } from "../systemd/machine.ts";
import { BRIDGE, makeNetwork, NAMES, ROOM_OPTIONS } from "../systemd/two-machines.ts";
import { type Board, Guest } from "./guest.ts";
import { foundCluster, type GuestPair, type Step } from "./guest-pair.ts";
import { ALONE_STEPS, SELINUX_STEPS } from "./selinux-steps.ts";
import { watchdogSteps } from "./watchdog-steps.ts";

const CASES: readonly { name: string; board: Board; steps: readonly Step[] }[] = [
  { name: "selinux-alone", board: "itco", steps: ALONE_STEPS },
  { name: "selinux", board: "itco", steps: SELINUX_STEPS },
  { name: "itco", board: "itco", steps: watchdogSteps("itco") },
  { name: "i6300esb", board: "i6300esb", steps: watchdogSteps("i6300esb") },
];

const say = (line: string) => process.stdout.write(`${line}\n`);

/** One step after the other; what a step has broken would be blamed on the later ones. */
async function runCases(pair: GuestPair, cases: typeof CASES): Promise<void> {
  const founding = cases.findIndex(({ steps }) => steps !== ALONE_STEPS);
  for (const [index, { name, board, steps }] of cases.entries()) {
    if (pair.guest.board !== board) await pair.guest.boot(board);
    const first: readonly Step[] = index === founding ? [["the cluster starts", foundCluster]] : [];
    for (const [promise, run] of [...first, ...steps]) {
      say(`${name}: ${promise}`);
      const beganAt = monotonicMs();
      const seen = await run(pair);
      say(`  passed: ${seen} (${Math.round((monotonicMs() - beganAt) / 1000)} s)`);
    }
  }
}

/** What a reader needs after something that was not as promised. */
async function describe({ peer, guest }: GuestPair): Promise<void> {
  say(`--- ip1: lbctl status\n${(await peer.run(["lbctl", "status"])).stdout}`);
  say(`--- ip2: console\n${guest.lastWords()}`);
  if (guest.board === null) return;
  const journal = await guest.run(["journalctl", "--lines=60"], { timeoutMs: 60_000 });
  say(`--- ip2: journal\n${journal.stdout}`);
}

const { values, positionals } = parseArgs({ allowPositionals: true, options: ROOM_OPTIONS });
const names = CASES.map(({ name }) => name);
const unknown = positionals.find((name) => !names.includes(name));
if (unknown !== undefined) {
  process.stderr.write(`case "${unknown}": expected one of ${names.join(" ")}\n`);
  process.exit(2);
}
const cases = CASES.filter(({ name }) => positionals.length === 0 || positionals.includes(name));
const { base, work, group: groupPrefix } = values;
const room = { base, work, groupPrefix, bridge: BRIDGE, names: NAMES };
const pair = { peer: new Machine("ip1", room, () => {}), guest: new Guest(work) };
try {
  await makeNetwork();
  await pair.peer.boot();
  await runCases(pair, cases);
} catch (error) {
  process.exitCode = 1;
  say(`  FAILED: ${messageOf(error)}`);
  await describe(pair);
} finally {
  pair.peer.close();
  killAllStarted();
}
process.exit();
