/**
 * What needs a kernel of its own: SELinux, watchdog devices and a real pause. Run by
 * scripts/systemd-drill.sh --guest. Of what is seen the order counts, not the times.
 */
import { parseArgs } from "node:util";
import { messageOf } from "../../../base/index.ts";
import { monotonicMs } from "../../lab/clock.ts";
import { killAllStarted } from "../../lab/run-command.ts";
import { Machine } from "../systemd/machine.ts";
import { BRIDGE, makeNetwork, NAMES, ROOM_OPTIONS } from "../systemd/two-machines.ts";
import { type Board, Guest } from "./guest.ts";
import { foundCluster, type GuestPair, type Step } from "./guest-pair.ts";
import { JOIN_STEPS, type TwoGuests } from "./join-steps.ts";
import { PAUSE_STEPS } from "./pause-steps.ts";
import { ALONE_STEPS, SELINUX_STEPS } from "./selinux-steps.ts";
import { watchdogSteps } from "./watchdog-steps.ts";

const CASES: readonly { name: string; board: Board; steps: readonly Step[] }[] = [
  { name: "selinux-alone", board: "itco", steps: ALONE_STEPS },
  { name: "selinux", board: "itco", steps: SELINUX_STEPS },
  { name: "itco", board: "itco", steps: watchdogSteps("itco") },
  { name: "i6300esb", board: "i6300esb", steps: watchdogSteps("i6300esb") },
];

/** These cases have two guests of their own, and so run before the container boots. */
const TWO_GUEST_CASES = { "selinux-join": JOIN_STEPS, pause: PAUSE_STEPS };
const SLOW_GUESTS = { slowness: 15, isTemporary: true };

const say = (line: string) => process.stdout.write(`${line}\n`);

/** One step after the other; what a step has broken would be blamed on the later ones. */
async function runSteps<Pair>(name: string, pair: Pair, steps: readonly Step<Pair>[]) {
  for (const [promise, run] of steps) {
    say(`${name}: ${promise}`);
    const beganAt = monotonicMs();
    const seen = await run(pair);
    say(`  passed: ${seen} (${Math.round((monotonicMs() - beganAt) / 1000)} s)`);
  }
}

async function runTwoGuests(
  name: string,
  pair: TwoGuests,
  steps: readonly Step<TwoGuests>[],
): Promise<void> {
  const guests = [pair.peer, pair.guest];
  await Promise.all(guests.map((one) => one.boot("none")));
  await runSteps(name, pair, steps);
  await Promise.all(guests.map((one) => one.close()));
}

async function runCases(pair: GuestPair, cases: typeof CASES): Promise<void> {
  await pair.peer.boot();
  const founding = cases.findIndex(({ steps }) => steps !== ALONE_STEPS);
  for (const [index, { name, board, steps }] of cases.entries()) {
    if (pair.guest.board !== board) await pair.guest.boot(board);
    const first: readonly Step[] = index === founding ? [["the cluster starts", foundCluster]] : [];
    await runSteps(name, pair, [...first, ...steps]);
  }
}

/** What a reader needs after something that was not as promised. */
async function describe({ peer, guest }: GuestPair | TwoGuests): Promise<void> {
  say(`--- ip1: lbctl status\n${(await peer.run(["lbctl", "status"])).stdout}`);
  say(`--- ip1: lbctl timeline\n${(await peer.run(["lbctl", "timeline"])).stdout}`);
  say(`--- ip2: console\n${guest.lastWords()}`);
  if (guest.board === null) return;
  const journal = await guest.run(["journalctl", "--lines=60"], { timeoutMs: 60_000 });
  say(`--- ip2: journal\n${journal.stdout}`);
}

const { values, positionals } = parseArgs({ allowPositionals: true, options: ROOM_OPTIONS });
const names = [...Object.keys(TWO_GUEST_CASES), ...CASES.map(({ name }) => name)];
const unknown = positionals.find((name) => !names.includes(name));
if (unknown !== undefined) {
  process.stderr.write(`case "${unknown}": expected one of ${names.join(" ")}\n`);
  process.exit(2);
}
const isWanted = (name: string) => positionals.length === 0 || positionals.includes(name);
const cases = CASES.filter(({ name }) => isWanted(name));
const { base, work, group: groupPrefix } = values;
const room = { base, work, groupPrefix, bridge: BRIDGE, names: NAMES };
const pair = { peer: new Machine("ip1", room, () => {}), guest: new Guest(work, NAMES[1]) };
const guests = {
  peer: new Guest(work, NAMES[0], SLOW_GUESTS),
  guest: new Guest(work, NAMES[1], SLOW_GUESTS),
};
try {
  await makeNetwork();
  for (const [name, steps] of Object.entries(TWO_GUEST_CASES)) {
    if (isWanted(name)) await runTwoGuests(name, guests, steps);
  }
  if (cases.length > 0) await runCases(pair, cases);
} catch (error) {
  process.exitCode = 1;
  say(`  FAILED: ${messageOf(error)}`);
  await describe(guests.peer.board === null ? pair : guests);
} finally {
  pair.peer.close();
  killAllStarted();
}
process.exit();
