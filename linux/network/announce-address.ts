/**
 * Announces an address to the neighbours on the link, without raw sockets. Either programs of the
 * host send the packets, or datagrams and `ip` make the kernel send them.
 */

import { isIPv6 } from "node:net";
import { messageOf } from "../../base/index.ts";
import { waitMs } from "../child-process.ts";
import { findProgram } from "../find-program.ts";
import { readInterfaces } from "../host-checks/local-addresses.ts";
import { readText } from "../host-checks/read-files.ts";
import { oncePerTurn } from "../in-rounds.ts";
import type { AddressRequest } from "../kernel-addresses.ts";
import {
  type Announcer,
  announceDetached,
  announcerProgram,
  type PacketKind,
} from "./announcer.ts";
import { advertiseAll, announceByKernel, nicOf } from "./kernel-announcements.ts";
import type { NeighbourTable } from "./neighbours.ts";

/**
 * Many addresses that are announced again at the same time share one reading of this host's
 * addresses.
 */
const OWN_PLACES_FRESH_MS = 5;

const findOnce = oncePerTurn(findProgram);
const readOnce = oncePerTurn((path: string) => readText(path));
let ownPlaces: { readonly readAt: number; readonly places: ReadonlySet<string> } | null = null;
/** Missing programs that have been logged: once in a process is enough. */
const loggedPrograms = new Set<string>();
/** Programs that are installed and have failed the self-test. */
let brokenPrograms: readonly string[] = [];

/** Number and interval of announcements, and the means of announcing. */
export interface Announcement {
  readonly count: number;
  readonly intervalMs: number;
  /** Ends the repeats of this process. */
  readonly signal?: AbortSignal;
  /** Null: packets are left to a process that outlives this one. */
  readonly announcer: Announcer | null;
  readonly neighbours: NeighbourTable;
  readonly log: (line: string) => void;
}

/**
 * Tells the link at once that the address is here, and repeats that in the background while this
 * host holds it; returns without waiting. IPv4: gratuitous ARP, request and reply. IPv6: an
 * unsolicited neighbour advertisement with the override flag. If the program for that cannot be
 * started, the kernel announces. The self-test reports a program that sends nothing.
 */
export function announceAddress(request: AddressRequest, announcement: Announcement): void {
  const { ip, nic } = request;
  if (announcement.count < 1 || nic === "lo") return;
  // Some devices learn from requests only, others from replies only.
  const kinds: readonly [PacketKind, PacketKind] = isIPv6(ip)
    ? ["advertisement", "advertisement"]
    : ["request", "reply"];
  const { announcer, count, intervalMs, neighbours, log } = announcement;
  const say = (error: unknown): void => log(`announcement of ${ip} on ${nic}: ${messageOf(error)}`);
  const program = announcerProgram(kinds[0]);
  const isInstalled = findOnce(program) !== null;
  if (!isInstalled) logMissing(program, log);
  const hasProgram = isInstalled && !brokenPrograms.includes(program);
  // ndptool cannot set the router flag, and without it neighbours drop the address from their
  // default routers (RFC 4861, 7.2.5). The kernel sets it.
  const isRouter = isIPv6(ip) && Number(readOnce(`/proc/sys/net/ipv6/conf/${nic}/forwarding`)) > 0;
  if (announcer === null && hasProgram && !isRouter) {
    announceDetached({ kinds, ip, nic, count, intervalMs }, say);
    return;
  }
  const send = announcer !== null && hasProgram ? announcer.send : null;
  // Announcing an address that moves or has moved to another host would do harm.
  const isStillTrue = (): boolean => announcement.signal?.aborted !== true && isHere(request);
  const onUnsent = (): void => {
    // The kernel speaks only for an address that it has.
    if (announcement.signal?.aborted !== true) announceByKernel(request, neighbours).catch(say);
  };
  repeat(announcement, isStillTrue, async (isFirst, sent) => {
    if (send === null) return announceByKernel(request, neighbours);
    if (isRouter && (await advertiseAll(request, neighbours))) return;
    const hasTwo = isFirst && kinds[0] !== kinds[1];
    const packet = { ip, nic, isStillTrue, onUnsent };
    if (hasTwo) send({ ...packet, kind: kinds[1], isFirst });
    send({ ...packet, kind: kinds[sent % 2 === 0 ? 0 : 1], isFirst: isFirst && !hasTwo });
  }).catch(say);
}

/** Makes the kernel announce in place of these programs, as if they were not installed. */
export function avoidAnnouncingBy(programs: readonly string[]): void {
  brokenPrograms = programs;
}

function logMissing(program: string, log: (line: string) => void): void {
  if (loggedPrograms.has(program)) return;
  loggedPrograms.add(program);
  const instead =
    program === "arping" ? "announcing by ARP requests instead" : "the kernel advertises instead";
  log(`${program}: not found in PATH, ${instead}`);
}

async function repeat(
  { count, intervalMs }: Announcement,
  isStillTrue: () => boolean,
  act: (isFirst: boolean, sent: number) => Promise<void>,
): Promise<void> {
  for (let sent = 0; sent < count; sent++) {
    if (sent > 0) {
      await waitMs(intervalMs);
      if (!isStillTrue()) return;
    }
    await act(sent === 0, sent);
  }
}

function isHere({ ip, nic }: AddressRequest): boolean {
  const now = performance.now();
  if (ownPlaces === null || now - ownPlaces.readAt >= OWN_PLACES_FRESH_MS) {
    const places = Object.entries(readInterfaces()).flatMap(([name, found = []]) =>
      found.map(({ address }) => `${nicOf(name)} ${address}`),
    );
    ownPlaces = { readAt: performance.now(), places: new Set(places) };
  }
  return ownPlaces.places.has(`${nic} ${ip}`);
}
