/** Finds others that answer for the address: the peer, or a machine outside of the cluster. */

import { isIPv6 } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Obstacle } from "../../base/index.ts";
import {
  adviseCloudPath,
  explainAnsweringAll,
  findFixedMac,
  parseArping,
} from "../../linux/host-checks/index.ts";
import { listOwnMacs } from "../../linux/host-checks/local-addresses.ts";
import { oncePerTurn } from "../../linux/in-rounds.ts";
import { type AddressRequest, CannotProbeError } from "../../linux/kernel-addresses.ts";
import { blocks } from "../../linux/obstacles.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { awaitRequest, checkInTurn } from "./routine-requests.ts";

/** IPv6: longest wait for the first answer. */
const ANSWER_WAIT_MS = 300;
/** Time that a network has to answer for an address that nobody should have. */
const CLOUD_WAIT_MS = 100;
/** Time until a start asks again after the other node has answered. */
const ASK_AGAIN_MS = 50;
/** A link that loses packets also loses answers: after an answer, this many must be missing. */
const SILENCES_AFTER_PEER = 10;

/** arping ends by itself after a second, which is enough for all owners to answer. */
const ARPING_MAX_MS = 3000;
/** Limit of addresses for one shell, so that their output fits into the part that is kept. */
const SHELL_ADDRESSES_MAX = 100;
/**
 * Runs arping for each address: $1 is the interface, $2 its option or nothing. A fork holds up the
 * agent for milliseconds, and one for each of 200 addresses would let their leases expire.
 */
const ARPING_EACH =
  "command -v arping >/dev/null || exit 127; nic=$1 option=$2; shift 2; " +
  'for ip; do arping $option -c 1 -I "$nic" "$ip" & done; wait';
const NOT_FOUND = 127;
/** Most requests for one address, while packets that are no answers end them. */
const REQUESTS_MAX = 4;

/** The address that is asked for. `isHeld`: this host has it, too. */
interface Asked extends Pick<AddressRequest, "ip" | "nic"> {
  readonly isHeld: boolean;
}

interface Batch {
  readonly places: [Asked, ...Asked[]];
  readonly written: Promise<string | null>;
}

/** Batches that have not begun: they take more addresses until this turn of the loop is over. */
const gathering = new Set<Batch>();
/** True if the last call found no arping. The next one is then expected to send nothing. */
let isArpingMissing = false;

/** For each interface and the machine that answered there: whether it answers for all addresses. */
const clouds = new Map<string, string | null>();
const CLOUDS_MAX = 100;

const listMacsOnce = oncePerTurn<void, readonly string[]>(listOwnMacs);

/** True when the answer came from a machine that is surely not the peer. */
export function isStranger({ peerMacs }: ResourceAgentContext, mac: string): boolean {
  return peerMacs !== undefined && peerMacs.length > 0 && !peerMacs.includes(mac.toLowerCase());
}

/** Limits of a start that waits for others. */
export interface Patience {
  /** Time that another owner has to answer; 0: the link is not asked. */
  readonly ownerWaitMs: number;
  /** The time until which the other node may still have the address. */
  readonly peerEndsAt: number;
}

/**
 * Finds the host that has the address; null once none has it. If the other node has it, waits for
 * it to let go: a failed start would keep this node from serving because of a mistake on the other
 * one.
 */
export async function findLastOwner(
  context: ResourceAgentContext,
  { ip, nic }: AddressRequest,
  { ownerWaitMs, peerEndsAt }: Patience,
): Promise<string | null> {
  let last: string | null = null;
  let silences = 0;
  for (;;) {
    const owner = await context.addresses.whoHas(ip, nic, ownerWaitMs);
    silences = owner === null ? silences + 1 : 0;
    if (owner === null && (last === null || silences >= SILENCES_AFTER_PEER)) return null;
    last = owner ?? last;
    const isPeer = last !== null && context.peerMacs?.includes(last.toLowerCase()) === true;
    if (!isPeer || context.signal.aborted || performance.now() >= peerEndsAt) return last;
    await context.wait(ASK_AGAIN_MS);
  }
}

/** This host's own hold on the address, for the check for other owners. */
export interface OwnPart {
  /** True when this host has it. */
  readonly isHeld: boolean;
  /** Waits until a planned move would be over, then says the same. Absent: no wait. */
  readonly isHeldAfterMove?: () => Promise<boolean>;
}

/**
 * Finds reasons against a takeover: others that have the address. The node that should have it may
 * answer, and no other host.
 */
export async function findOtherOwners(
  context: ResourceAgentContext,
  request: AddressRequest,
  own: OwnPart,
): Promise<readonly Obstacle[]> {
  const { ip, nic } = request;
  // The kernel does not ask for an address that it has itself, so this one needs no turn.
  if (nic === "lo" || (own.isHeld && isIPv6(ip))) return [];
  return checkInTurn(context, `${nic} ${ip}`, () =>
    askForOwners(context, request, own).catch((error: unknown) => {
      if (!(error instanceof CannotProbeError)) throw error;
      const problem = `ip "${ip}": ${error.message}, so nothing is taken over from a lost node`;
      return [blocks(problem, `install ${error.program}`)];
    }),
  );
}

async function askForOwners(
  context: ResourceAgentContext,
  request: AddressRequest,
  { isHeld, isHeldAfterMove }: OwnPart,
): Promise<Obstacle[]> {
  const { ip, nic } = request;
  const macs = await listAnswering(context, request, isHeld);
  const fixed = findFixedMac(nic);
  const strangers = macs.filter((mac) => isStranger(context, mac) && mac !== fixed?.mac);
  const remedy = `remove it there, then verify: arping -c 2 -I ${fixed?.parent ?? nic} ${ip}`;
  const isOwnerHeard = isHeld || macs.length > strangers.length;
  const [hiding] = isOwnerHeard ? [] : strangers;
  const cloud = hiding === undefined ? null : await explainCloud(context, request, hiding);
  if (cloud !== null) return [blocks(cloud, "", { code: "owner-hidden" })];
  if (strangers.length > 0) {
    const who = strangers.length === 1 ? "another machine has it" : "other machines have it";
    const harm = isOwnerHeard
      ? "clients that reach it are not served"
      : "nothing is taken over from a lost node while it answers";
    const problem =
      `ip "${ip}": ${strangers.join(" and ")} on the link of ${nic} answers for it: ${who}, ` +
      `which is not a node of the cluster; ${harm}`;
    const found = blocks(problem, remedy, isOwnerHeard ? {} : { code: "owner-hidden" });
    return [{ ...found, isShared: true }];
  }
  const isTwice = isHeld ? macs.length > 0 : macs.length > 1 && context.peerMacs === undefined;
  if (!isTwice) return [];
  // In a planned move both nodes hold the address for a moment, on purpose.
  if (isHeldAfterMove !== undefined) {
    return askForOwners(context, request, { isHeld: await isHeldAfterMove() });
  }
  const others = isHeld ? `this node and ${macs.join(" and ")}` : macs.join(" and ");
  const problem = `ip "${ip}": ${others} answer for it on the link of ${nic}, expected one`;
  return [blocks(problem, remedy)];
}

/**
 * The words for an answer that the network gives for all, with what to set; else null. `mac` has
 * answered for the address. A routine check asks only if that machine is new.
 */
export async function explainCloud(
  context: ResourceAgentContext,
  { ip, nic }: AddressRequest,
  mac: string,
): Promise<string | null> {
  const key = `${nic} ${mac}`;
  if (context.isRoutine !== true || !clouds.has(key)) {
    const own = (await context.addresses.list()).filter((one) => one.nic === nic);
    const subnets = own.map((one) => `${one.ip}/${one.prefixLength}`);
    const whoHas = (other: string) => askKernel(context, { ip: other, nic }, CLOUD_WAIT_MS);
    const found = await explainAnsweringAll({ ip, nic }, subnets, whoHas);
    if (clouds.size >= CLOUDS_MAX) clouds.clear();
    clouds.set(key, found);
  }
  const cloud = clouds.get(key) ?? null;
  return cloud && `ip "${ip}": ${cloud}; ${adviseCloudPath("network=")}`;
}

async function askKernel(
  context: ResourceAgentContext,
  { ip, nic }: Pick<Asked, "ip" | "nic">,
  waitMs: number,
): Promise<string | null> {
  await awaitRequest(context);
  return context.addresses.whoHas(ip, nic, waitMs, context.isRoutine);
}

/** Hardware addresses of others that answer, in lower case. `isHeld`: this host has it, too. */
export async function listAnswering(
  context: ResourceAgentContext,
  { ip, nic }: AddressRequest,
  isHeld: boolean,
): Promise<readonly string[]> {
  if (nic === "lo") return [];
  const macs = isIPv6(ip) ? null : await askTogether(context, { ip, nic, isHeld });
  if (macs !== null) {
    const own = listMacsOnce().filter((mac) => isHeld || mac !== findFixedMac(nic)?.mac);
    const others = macs.filter((mac) => !own.includes(mac));
    // A host that has the address itself does not hear all of them.
    if (!isHeld) context.addresses.noteOwners?.({ ip, nic }, others);
    return others;
  }
  // The kernel keeps one answer, and does not ask for an address that it has itself.
  const mac = isHeld ? null : await askKernel(context, { ip, nic }, ANSWER_WAIT_MS);
  return mac === null ? [] : [mac];
}

/**
 * The hardware addresses of all hosts that answer by ARP, this host's other interfaces included.
 * Null: arping is not installed. Addresses that are asked for at the same time share a command.
 */
export async function askTogether(
  context: ResourceAgentContext,
  place: Asked,
  requestsLeft = REQUESTS_MAX,
): Promise<readonly string[] | null> {
  if (!isArpingMissing) await awaitRequest(context);
  const open = [...gathering].find(({ places }) => {
    const [{ nic, isHeld }] = places;
    return nic === place.nic && isHeld === place.isHeld && places.length < SHELL_ADDRESSES_MAX;
  });
  open?.places.push(place);
  const written = await (open ?? beginBatch(context, place)).written;
  isArpingMissing = written === null;
  if (written === null) return null;
  const heard = parseArping(written).filter(({ ip }) => ip === place.ip);
  // A request proves no owner: the silent source of a drain sends them too.
  const macs = heard.filter(({ isReply }) => isReply).map(({ mac }) => mac);
  const isCutShort = heard.length > 0 && macs.length === 0;
  if (isCutShort && requestsLeft > 1) return askTogether(context, place, requestsLeft - 1);
  return [...new Set(macs)];
}

function beginBatch(context: ResourceAgentContext, first: Asked): Batch {
  const batch: Batch = {
    places: [first],
    written: nextTurn().then(() => {
      gathering.delete(batch);
      return arping(context, batch.places);
    }),
  };
  gathering.add(batch);
  return batch;
}

/** The output of all the arpings; null: arping is not installed. */
async function arping(
  context: ResourceAgentContext,
  places: Batch["places"],
): Promise<string | null> {
  const [{ ip, nic: given, isHeld }] = places;
  const nic = findFixedMac(given)?.parent ?? given;
  // An owner ignores requests that come from its own address; -D sends them from 0.0.0.0.
  const option = isHeld ? ["-D"] : [];
  const [program, ...args] =
    places.length === 1
      ? ["arping", ...option, "-c", "1", "-I", nic, ip]
      : ["sh", "-c", ARPING_EACH, "sh", nic, option.join(""), ...places.map((each) => each.ip)];
  const result = await context.run(program, args, { timeoutMs: ARPING_MAX_MS, isQuery: true });
  const isMissing = result.kind === "exited" && result.status === NOT_FOUND;
  return result.kind === "notSpawned" || isMissing ? null : result.stdout;
}
