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
import { JOIN_STEPS, type TwoGuests } from "./join-steps.ts";
import { ALONE_STEPS, SELINUX_STEPS } from "./selinux-steps.ts";
import { watchdogSteps } from "./watchdog-steps.ts";

const CASES: readonly { name: string; board: Board; steps: readonly Step[] }[] = [
  { name: "selinux-alone", board: "itco", steps: ALONE_STEPS },
  { name: "selinux", board: "itco", steps: SELINUX_STEPS },
  { name: "itco", board: "itco", steps: watchdogSteps("itco") },
  { name: "i6300esb", board: "i6300esb", steps: watchdogSteps("i6300esb") },
];

/** This case has two guests of its own, and so runs before the container boots. */
const JOIN_CASE = "selinux-join";
const JOIN_GUESTS = { slowness: 15, isTemporary: true };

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

async function runJoin(pair: TwoGuests): Promise<void> {
  const guests = [pair.peer, pair.guest];
  await Promise.all(guests.map((one) => one.boot("none")));
  await runSteps(JOIN_CASE, pair, JOIN_STEPS);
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
  say(`--- ip2: console\n${guest.lastWords()}`);
  if (guest.board === null) return;
  const journal = await guest.run(["journalctl", "--lines=60"], { timeoutMs: 60_000 });
  say(`--- ip2: journal\n${journal.stdout}`);
}

const { values, positionals } = parseArgs({ allowPositionals: true, options: ROOM_OPTIONS });
const names = [JOIN_CASE, ...CASES.map(({ name }) => name)];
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
  peer: new Guest(work, NAMES[0], JOIN_GUESTS),
  guest: new Guest(work, NAMES[1], JOIN_GUESTS),
};
try {
  await makeNetwork();
  if (isWanted(JOIN_CASE)) await runJoin(guests);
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
