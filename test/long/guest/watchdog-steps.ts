/** The guest's watchdog, as the kernel's driver and the emulated chip really treat it. */
import assert from "node:assert/strict";
import { pause } from "../../lab/clock.ts";
import { VIRTUAL_IP } from "../../lab/guide-commands.ts";
import { statusOn } from "../systemd/pair.ts";
import type { Board } from "./guest.ts";
import {
  type GuestPair,
  moveTo,
  type Step,
  TOKEN_MS,
  type,
  until,
  untilServedBy,
} from "./guest-pair.ts";

/** From the last feeding to the reset: long enough for an emulated agent to start. */
const RESET_MS = 150_000;
const DEVICES = {
  itco: { identity: "iTCO_wdt", timeoutS: RESET_MS / 2000 },
  i6300esb: { identity: "i6300ESB timer", timeoutS: RESET_MS / 1000 },
} as const;
/** The shortest wait for a reset is longer than the watchdog's time by this. */
const SPARE_MS = 4 * TOKEN_MS + 2000;
const FACTS = "/sys/class/watchdog/watchdog0";
const SIGNAL = "systemctl kill --kill-whom=main lb-agent --signal";

export function watchdogSteps(board: Exclude<Board, "none">): readonly Step[] {
  return [
    ["the cluster sets the timeout, and knows when the reset comes", (pair) => arm(pair, board)],
    ["a restart of the agent", (pair) => survive(pair, "systemctl restart lb-agent")],
    ["an upgrade", (pair) => survive(pair, "dpkg --install /root/lb-cluster.deb")],
    ["an agent that hangs, and is replaced in time", hangAndReturn],
    ["none of them has reset the host, and a stop ends the countdown", outlastAndStop],
    ["an agent that hangs for good: the reset comes before the takeover", hangForGood],
  ];
}

async function arm(pair: GuestPair, board: Exclude<Board, "none">): Promise<string> {
  const { identity, timeoutS } = DEVICES[board];
  const onBoth = (line: string) => Promise.all([type(pair.peer, line), type(pair.guest, line)]);
  await type(pair.guest, "udevadm settle --timeout=600");
  // ip1 needs the same settings, and will report that this plain file is no watchdog.
  await type(pair.peer, "touch /dev/watchdog");
  // Nodes with different files send tokens so fast that the guest would do nothing else.
  await onBoth(`systemctl stop lb-agent; lbctl stonith watchdog enable timeout=${timeoutS}`);
  await onBoth("systemctl start lb-agent");
  // Too short, so that the cluster takes the shortest wait that it thinks safe.
  await type(pair.peer, "lbctl property set stonith-enabled=true stonith-watchdog-timeout=1s");
  await untilFed(pair);
  const facts = await type(pair.guest, `cat ${FACTS}/identity ${FACTS}/timeout`);
  assert.equal(facts, `${identity}\n${timeoutS}`);
  return `${identity}, ${timeoutS} s`;
}

async function survive(pair: GuestPair, line: string): Promise<string> {
  const before = await agentPid(pair);
  await type(pair.guest, line);
  assert.notEqual(await agentPid(pair), before);
  await untilFed(pair);
  return "fed again";
}

async function hangAndReturn(pair: GuestPair): Promise<string> {
  await hang(pair);
  // As systemd does it after WatchdogSec, which the slow guest has to do without.
  await type(pair.guest, `${SIGNAL}=KILL`);
  await untilFed(pair);
  return "fed again";
}

async function outlastAndStop(pair: GuestPair): Promise<string> {
  await pause(RESET_MS);
  assert.notEqual(pair.guest.board, null, "the guest was reset");
  assert.equal(await type(pair.guest, `systemctl stop lb-agent; cat ${FACTS}/state`), "inactive");
  await type(pair.guest, "systemctl start lb-agent");
  await untilFed(pair);
  return "inactive after the stop";
}

async function hangForGood(pair: GuestPair): Promise<string> {
  const { peer, guest } = pair;
  const folder = "/run/systemd/system/lb-agent.service.d";
  const write = `mkdir -p ${folder}; cat >${folder}/end.conf; systemctl daemon-reload; sync`;
  await type(guest, write, "[Service]\nRestart=no\n");
  await moveTo(pair, "ip2");
  const lostAt = await hang(pair);
  // So late that a reset counted from here would come after the takeover.
  await pause(SPARE_MS + 10_000);
  await type(guest, `${SIGNAL}=KILL`);
  const hasAddress = () => peer.read("/proc/1/net/fib_trie").includes(VIRTUAL_IP);
  const takenAt = await until("ip1 has the address", hasAddress, 100);
  assert.equal(guest.board, null, "ip1 took over from a host that still runs");
  await untilServedBy(pair, "ip1");
  const after = (at: number): string => `${((at - lostAt) / 1000).toFixed(1)} s`;
  return `reset ${after(guest.endedAt)} after the loss, takeover after ${after(takenAt)}`;
}

/** Freezes the guest's agent; returns the time at which ip1 learns of it. */
async function hang({ peer, guest }: GuestPair): Promise<number> {
  const count = () => peer.read("/var/log/lb-cluster/agent.log").split('"peerUnwell"').length;
  const before = count();
  await type(guest, `${SIGNAL}=STOP`);
  return until("ip1 has lost ip2", () => count() > before, 100);
}

/** Waits until the guest is a member again, and its device is open and runs. */
async function untilFed({ peer, guest }: GuestPair): Promise<void> {
  const isOpen = `[ /proc/$(pidof cat)/fd/1 -ef /dev/watchdog ] && grep -x active ${FACTS}/state`;
  await until(
    "the guest feeds its watchdog",
    async () => {
      assert.notEqual(guest.board, null, "the guest was reset");
      if ((await guest.run(["sh", "-c", isOpen])).status !== 0) return false;
      const { nodes, watchdogs } = await statusOn(peer);
      const told = watchdogs?.nodes.find(({ node }) => node === guest.name);
      return told?.timeoutMs === RESET_MS && nodes.every(({ isOnline }) => isOnline);
    },
    10_000,
  );
}

function agentPid({ guest }: GuestPair): Promise<string> {
  return type(guest, "systemctl show --property=MainPID --value lb-agent");
}
