/** Sends single announcements by the programs of the host, without a fork of this process each. */
import { isIP } from "node:net";
import { childEnvironment, startDetached } from "../child-process.ts";
import { Helper } from "../helper-process.ts";

/**
 * Gratuitous ARP as a request or as a reply, or an unsolicited neighbour advertisement with the
 * override flag, to everybody on the link.
 */
export type PacketKind = "request" | "reply" | "advertisement";

export interface AnnouncedPacket {
  readonly kind: PacketKind;
  readonly ip: string;
  readonly nic: string;
  /** True for the first announcement of an address: it goes out at once, before all others. */
  readonly isFirst?: boolean;
  /** Called before a queued packet is sent; false drops it. Absent: it is always sent. */
  readonly isStillTrue?: () => boolean;
  /** Called when its program may not have run, as on a host that cannot fork. */
  readonly onUnsent?: () => void;
}

/** Sends packets and returns at once. The self-test finds a program that sends nothing. */
export interface Announcer {
  send(packet: AnnouncedPacket): void;
  close(): void;
}

/** A word that needs no quotes in a line for the shell's `read`. */
const NIC_NAME = /^[A-Za-z0-9_.:@-]{1,15}$/;

/** Packets that one process of the shell starts the programs for. */
const PACKETS_OF_LINE_MAX = 32;
/** Time that is set aside for the program of one packet: about twice the processor time of it. */
const PACKET_TAKES_MS = 3;
/** A failure of the shell may concern any packet that it was given within this time. */
const UNSURE_MS = 3000;

/** arping keeps running for a second after its packet, so no program is waited for. */
const SEND_FUNCTION = `send() {
  case $1 in
    request) exec arping -q -c 1 -U -I "$2" "$3" ;;
    reply) exec arping -q -c 1 -A -I "$2" "$3" ;;
    *) exec ndptool -t na -U -i "$2" -T "$3" send ;;
  esac
}
sendAll() {
  ( while [ $# -gt 2 ]; do send "$1" "$2" "$3" </dev/null >/dev/null & shift 3; done )
}`;
const WARM_SCRIPT = `${SEND_FUNCTION}
while read -r line; do sendAll $line; done`;
/** Ends when the address is gone: announcing one that has moved to another host would do harm. */
const REPEAT_SCRIPT = `${SEND_FUNCTION}
first=$1 second=$2 nic=$3 ip=$4 count=$5 pause=$6 sent=0
sendAll "$first" "$nic" "$ip"
if [ "$second" != "$first" ]; then sendAll "$second" "$nic" "$ip"; fi
while sent=$((sent + 1)) && [ "$sent" -lt "$count" ]; do
  sleep "$pause"
  [ -n "$(ip -o address show dev "$nic" to "$ip")" ] || exit 0
  if [ $((sent % 2)) = 1 ]; then kind=$second; else kind=$first; fi
  sendAll "$kind" "$nic" "$ip"
done`;

export function announcerProgram(kind: PacketKind): string {
  return kind === "advertisement" ? "ndptool" : "arping";
}

/**
 * A warm shell that forks the programs: a fork of a small process costs a tenth of one of the
 * daemon, and twenty addresses that move at once would hold the daemon up. It ends when its input
 * closes, also by the end of this process; one that died is started again when needed.
 */
export function openAnnouncer(): Announcer {
  const unsure = new Map<string, { readonly atMs: number; readonly packet: AnnouncedPacket }>();
  const noteFailure = (): void => {
    const recent = [...unsure.values()].filter(({ atMs }) => performance.now() - atMs < UNSURE_MS);
    unsure.clear();
    for (const { packet } of recent) packet.onUnsent?.();
  };
  const start = (): Helper => {
    const shell = new Helper(["/bin/sh", "-c", WARM_SCRIPT], {
      environment: childEnvironment(),
      isUrgent: true,
      // bash complains and tries the fork again for 15 s. By then the address may have moved.
      onComplaint: (text) => shell.fail(text),
      onEnd: () => {
        child = null;
        noteFailure();
      },
    });
    return shell;
  };
  let child: Helper | null = start();
  let isClosed = false;
  const send = sendInTurn((lines) => {
    if (isClosed) return;
    child ??= start();
    child.write(lines);
  });
  return {
    send: (packet) => {
      if (isIP(packet.ip) === 0 || !NIC_NAME.test(packet.nic)) return;
      unsure.set(`${packet.nic} ${packet.ip}`, { atMs: performance.now(), packet });
      send(packet);
    },
    close: () => {
      isClosed = true;
      void child?.finish();
    },
  };
}

/**
 * Writes packets as lines for the shell, each "kind nic ip" up to 32 times. First announcements go
 * out at once. All others wait until the programs before them have had their time: the repeats of
 * many addresses would take the processor from those that were not announced yet.
 */
export function sendInTurn(write: (lines: string) => void): Announcer["send"] {
  const first: AnnouncedPacket[] = [];
  const waiting = new Map<string, AnnouncedPacket>();
  let freeAt = 0;
  const writeLine = (packets: readonly AnnouncedPacket[]): void => {
    freeAt = Math.max(freeAt, performance.now()) + packets.length * PACKET_TAKES_MS;
    if (packets.length > 0) write(`${packets.map(wordsOf).join(" ")}\n`);
  };
  const writeFirst = (): void => {
    while (first.length > 0) writeLine(first.splice(0, PACKETS_OF_LINE_MAX));
  };
  const writeWaiting = (): void => {
    if (performance.now() >= freeAt) {
      const next = [...waiting].slice(0, PACKETS_OF_LINE_MAX);
      for (const [words] of next) waiting.delete(words);
      writeLine(next.map(([, packet]) => packet).filter((one) => one.isStillTrue?.() ?? true));
    }
    if (waiting.size > 0) setTimeout(writeWaiting, freeAt - performance.now());
  };
  return (packet) => {
    if (packet.isFirst === true) {
      if (first.push(packet) === 1) queueMicrotask(writeFirst);
      return;
    }
    if (waiting.size === 0) setImmediate(writeWaiting);
    waiting.set(wordsOf(packet), packet);
  };
}

function wordsOf({ kind, nic, ip }: AnnouncedPacket): string {
  return `${kind} ${nic} ${ip}`;
}

/** An address that is announced repeatedly by a process that outlives this one. */
export interface DetachedAnnouncement {
  readonly kinds: readonly [PacketKind, PacketKind];
  readonly ip: string;
  readonly nic: string;
  readonly count: number;
  readonly intervalMs: number;
}

/** Announces by a shell of its own that goes on after this process has ended. */
export function announceDetached(
  { kinds, ip, nic, count, intervalMs }: DetachedAnnouncement,
  onFailure: (reason: string) => void,
): void {
  const pause = (intervalMs / 1000).toFixed(3);
  const words = [...kinds, nic, ip, String(count), pause];
  startDetached("/bin/sh", ["-c", REPEAT_SCRIPT, "sh", ...words], onFailure);
}
