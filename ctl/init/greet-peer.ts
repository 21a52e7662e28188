/**
 * The first words between the hosts, before the second one has an agent. The first host calls the
 * ports of the cluster on the second, where `join` listens, so no further port is needed. Each
 * packet is JSON after its HMAC with the cluster's key.
 *
 *   call ──▶ answer (with the host name) ──▶ call (prepared for that answer) ──▶ answer (done)
 */
import { createHmac, randomUUID, timingSafeEqual } from "node:crypto";
import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import {
  choice,
  FLAG,
  hasShape,
  object,
  optional,
  TEXT,
  type ValueOf,
} from "../../agent/core/model/index.ts";
import { addressFamily, codeOf, isSameAddress, parseJson } from "../../base/index.ts";
import { failed } from "../ctl-error.ts";
import type { PeerLink } from "../doctor/find-ways.ts";
import { GLANCE_MS, until } from "./carry-out.ts";

const SEAL_BYTES = 32;
export const CALL_EVERY_MS = 250;
/** The first host calls all the time, so this much silence has a cause. */
const SILENCE_MAX_MS = 15_000;
/** It may restart its agent before it is prepared. */
const PREPARING_MAX_MS = 120_000;
const REFUSAL_WAIT_MS = 500;

const CALL = object({
  kind: choice(["call"]),
  id: TEXT,
  /** The last answer that the first host has heard, and the last that it has prepared for. */
  heard: TEXT,
  prepared: TEXT,
  /** The digest of its cluster.yaml. */
  digest: TEXT,
  /** Why it could not prepare; "": it could. */
  problem: TEXT,
});
const ANSWER = object({
  kind: choice(["answer"]),
  id: TEXT,
  call: TEXT,
  name: TEXT,
  isDone: FLAG,
  /** The digest of the first host's firewall, if the join secret describes that. */
  access: optional(TEXT),
});

export type PeerCall = ValueOf<typeof CALL>;
export type PeerAnswer = ValueOf<typeof ANSWER>;

/** The node name of a host whose name is not known yet. */
export function provisionalName(address: string): string {
  return address.replaceAll(":", "-").replace(/^-/, "0-");
}

/** A cluster.yaml with another name for a node. Both hosts get the same bytes, in any release. */
export function renameNode(config: string, from: string, to: string): string {
  return config.replace(`    name: ${JSON.stringify(from)}\n`, `    name: ${JSON.stringify(to)}\n`);
}

export function sealGreeting(greeting: PeerCall | PeerAnswer, keyHex: string): Buffer {
  const body = Buffer.from(JSON.stringify(greeting));
  return Buffer.concat([sealOf(body, keyHex), body]);
}

/** Null for anything that was not sealed with this key. */
export function openGreeting(packet: Buffer, keyHex: string): PeerCall | PeerAnswer | null {
  const [seal, body] = [packet.subarray(0, SEAL_BYTES), packet.subarray(SEAL_BYTES)];
  if (body.length === 0 || !timingSafeEqual(seal, sealOf(body, keyHex))) return null;
  const greeting = parseJson(body.toString());
  return hasShape(CALL, greeting) || hasShape(ANSWER, greeting) ? greeting : null;
}

function sealOf(body: Buffer, keyHex: string): Buffer {
  return createHmac("sha256", Buffer.from(keyHex, "hex"))
    .update("lbctl join")
    .update(body)
    .digest();
}

/** A socket at this address. Errors after that are the refusals of the other host, and ignored. */
export async function bindSocket(address: string, port: number): Promise<Socket> {
  const socket = createSocket(addressFamily(address) === 6 ? "udp6" : "udp4");
  try {
    await once(socket.bind(port, address), "listening");
  } catch (error) {
    socket.close();
    const why = codeOf(error) === "EADDRINUSE" ? "another program has it" : codeOf(error);
    throw failed(`UDP port ${port} of ${address}: ${why}; look at: ss -ulpn`);
  }
  return socket.on("error", () => {});
}

export interface Joining {
  readonly link: PeerLink;
  readonly port: number;
  readonly keyHex: string;
  /** The node name of the first host, and the host name of this one. */
  readonly first: string;
  readonly name: string;
  readonly access?: string | undefined;
}

/** What the second host has noticed of the first. */
export interface Heard {
  /** The ports on which calls have arrived. */
  readonly called: readonly number[];
  /** True if any packet has: its agent sends tokens. */
  readonly hasPackets: boolean;
  /** The error that a packet to its first port has caused; "": none. */
  readonly refusal: string;
}

/**
 * Answers the calls of the first host until that is prepared, and returns its last call.
 * `meanwhile` runs once the hosts hear each other.
 */
export async function answerFirstHost(
  joining: Joining,
  meanwhile: () => Promise<void>,
): Promise<PeerCall> {
  const { link, port, keyHex, name, access } = joining;
  const id = randomUUID();
  const called = new Set<number>();
  const seen: { hasPackets: boolean; last?: PeerCall; from?: RemoteInfo } = { hasPackets: false };
  const sockets: Socket[] = [];
  const answer = (socket: Socket, isDone: boolean): Promise<unknown> => {
    const packet = sealGreeting(
      { kind: "answer", id, call: seen.last?.id ?? "", name, isDone, ...(access && { access }) },
      keyHex,
    );
    return new Promise((sent) => socket.send(packet, seen.from?.port, link.peer, sent));
  };
  try {
    for (const own of [port, port + 1]) {
      const socket = await bindSocket(link.local, own);
      sockets.push(socket);
      socket.on("message", (packet, from) => {
        if (!isSameAddress(from.address, link.peer)) return;
        const call = openGreeting(packet, keyHex);
        seen.hasPackets = true;
        if (call?.kind !== "call") return;
        Object.assign(seen, { last: call, from });
        called.add(own);
        // The first host changes nothing for a host that its agent could not reach.
        if (called.size === 2) void answer(socket, false);
      });
    }
    const isCalled = await until(() => called.size === 2, SILENCE_MAX_MS, GLANCE_MS);
    if (!isCalled || !(await until(() => seen.last?.heard === id, 3 * SILENCE_MAX_MS, GLANCE_MS))) {
      const refusal = await askForRefusal(link.peer, port);
      const heard = { called: [...called], hasPackets: seen.hasPackets, refusal };
      throw failed(explainSilence(joining, heard));
    }
    await meanwhile();
    await until(() => seen.last?.prepared === id, PREPARING_MAX_MS, GLANCE_MS);
    const { last } = seen;
    if (last?.prepared !== id) throw failed(notWaiting(joining.first));
    if (last.problem !== "") throw failed(`on ${joining.first}: ${last.problem}`);
    await Promise.all(sockets.map((socket) => answer(socket, true)));
    return last;
  } finally {
    for (const socket of sockets) socket.close();
  }
}

export function notWaiting(first: string): string {
  return `${first} is not waiting for a join; run "lbctl init" there again, then this command`;
}

/** Why the hosts have not met, and on which of them to do what. */
export function explainSilence(
  { first, port, link }: Pick<Joining, "first" | "port" | "link">,
  { called, hasPackets, refusal }: Heard,
): string {
  const ports = `UDP ${port} and ${port + 1}`;
  if (called.length === 1) {
    const closed = called.includes(port) ? port + 1 : port;
    return `UDP ${closed} is closed on this host, or on the way; open it for ${link.peer}`;
  }
  if (called.length > 1) {
    return `${first} does not hear this host; on ${first}, open ${ports} for ${link.local}`;
  }
  if (hasPackets || refusal === "ECONNREFUSED") return notWaiting(first);
  return (
    `nothing arrives from ${first} (${link.peer}); open ${ports} for it on this host, and see ` +
    `that "lbctl init" has ended there`
  );
}

/** The code of the error that an empty packet to a port causes; "": none. */
async function askForRefusal(peer: string, port: number): Promise<string> {
  const socket = createSocket(addressFamily(peer) === 6 ? "udp6" : "udp4");
  const refused = once(socket, "error").then(([error]) => codeOf(error));
  socket.connect(port, peer, () => socket.send(Buffer.alloc(0), () => {}));
  return Promise.race([refused, sleep(REFUSAL_WAIT_MS, "")]).finally(() => socket.close());
}
