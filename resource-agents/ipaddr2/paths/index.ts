/**
 * What the operations of an address do beyond the lease where ARP does not lead clients to it. In a
 * planned move the target holds the address, attracts clients and waits for the network to follow;
 * then the source lets go. If the network does not follow, the target declines the move.
 */

import {
  MAY_DECLINE_META,
  NETWORK_WAIT_PERCENT,
  type Obstacle,
  OCF_STATUS,
  PATHS,
} from "../../../base/index.ts";
import { findProgram } from "../../../linux/find-program.ts";
import type { AddressRequest } from "../../../linux/kernel-addresses.ts";
import { warns } from "../../../linux/obstacles.ts";
import {
  type ClientPath,
  failed,
  type ResourceAgentContext,
  type ResourceAgentResult,
} from "../../contract.ts";
import { openTunnel, passOnByTunnel } from "../forwarding.ts";
import { awaitConnections, forwardingMsOf, noteForwarding, reportCut } from "../handover.ts";
import { checkCloudSetup, missingNft } from "../readiness.ts";
import type { IpSettings } from "../settings.ts";
import { closedForMs, openProbePath, wasProbed } from "./probe-port.ts";
import { awaitProvider, openCommandPath } from "./provider-commands.ts";
import { metricOf, openRoutedPath } from "./routed.ts";

const POLL_MS = 200;
const COMMAND_LEAST_MS = 1000;

/** True for an address that only its holder answers ARP for. */
export function isOnSegment({ path }: IpSettings): boolean {
  return PATHS[path.name].isArpEvidence;
}

/** The path that the address looks after itself; null: it has none. */
export function pathOf(
  context: ResourceAgentContext,
  { ip, path }: IpSettings,
  leftMs = countDown(context),
): ClientPath | null {
  if (!path.isOwn) return null;
  if (path.name === "probe") return openProbePath(context, ip, path);
  if (path.name === "routed") return openRoutedPath(ip, path.bgpSocket);
  return openCommandPath(context, ip, path, () => Math.max(COMMAND_LEAST_MS, leftMs()));
}

/** Finds what is missing for the path; the daemon checks the path itself. */
export function checkPath(
  context: ResourceAgentContext,
  { path }: IpSettings,
  { nic }: AddressRequest,
): Obstacle[] {
  const isLed = path.isOwn || context.network?.().implied === path.name;
  const lacking = path.name === "probe" ? "probe_port" : "assign_command";
  return [
    ...(isLed
      ? []
      : [warns(`network=${path.name}: without ${lacking} nothing leads clients here`)]),
    ...(path.isOwn && nic === "lo" && findProgram("nft") === null ? [missingNft()] : []),
    ...(path.name === "api" ? checkCloudSetup() : []),
  ];
}

/** The request with this node's rank, where the network asks for one. */
export function ranked(
  context: ResourceAgentContext,
  { path }: IpSettings,
  request: AddressRequest,
): AddressRequest {
  const generation = PATHS[path.name].ranksOwners ? context.network?.().generation : undefined;
  return generation === undefined ? request : { ...request, metric: metricOf(generation) };
}

/**
 * Attracts clients once the address is held. A provider's failure fails no start, which would ban
 * this host: the daemon tries again. Null, or why this host cannot attract them at all.
 */
export async function attract(
  context: ResourceAgentContext,
  settings: IpSettings,
): Promise<string | null> {
  const isProvider = settings.path.name === "api";
  const problem = (await pathOf(context, settings)?.attract()) ?? null;
  if (problem === null || !isProvider) return problem;
  context.log(`${problem}; it is tried again`);
  return null;
}

/** The source of a planned move gets ready for the packets of its connections; null, or why not. */
export async function prepareSource(
  context: ResourceAgentContext,
  { ip, path }: IpSettings,
): Promise<string | null> {
  if (!path.isOwn) return "another resource leads the clients here, and cannot drain";
  // A balancer keeps each connection with its host.
  return path.name === "probe" ? null : openTunnel(context, ip);
}

/** The target of a planned move holds the address, attracts clients, and waits for them. */
export async function arrive(
  context: ResourceAgentContext,
  settings: IpSettings,
  hold: () => Promise<ResourceAgentResult>,
): Promise<ResourceAgentResult> {
  const { ip, path, handoverMs } = settings;
  const leftMs = countDown(context);
  const forMs = forwardingMsOf(context, handoverMs);
  const isTunnelled = path.isOwn && path.name !== "probe" && forMs > 0;
  const cut = isTunnelled ? await passOnByTunnel(context, ip, Math.ceil(forMs + leftMs())) : null;
  if (path.isOwn && cut === null) noteForwarding(context);
  const result = reportCut(context, await hold(), cut);
  const own = pathOf(context, settings, leftMs);
  if (own === null || result.status !== OCF_STATUS.ok) return result;
  const unopened = path.name === "api" ? null : await own.attract();
  const openedAtMs = performance.now();
  const problem =
    unopened ??
    (await (path.name === "api"
      ? awaitProvider(context, own, leftMs)
      : awaitClients(context, own, settings, leftMs)));
  if (
    problem !== null &&
    context.meta?.[MAY_DECLINE_META] === "true" &&
    !context.isChangeWaiting?.()
  ) {
    return failed(OCF_STATUS.notRunning, `the network did not follow: ${problem}`);
  }
  if (unopened !== null) return failed(OCF_STATUS.error, unopened);
  // The daemon keeps checking the path, and reports it for as long as this lasts.
  if (problem !== null) context.log(`ip "${ip}": moved although ${problem}`);
  // A balancer's time counts from the opening of the port, the others' from their word.
  const passedMs = path.name === "probe" ? performance.now() - openedAtMs : 0;
  await context.wait(Math.max(0, Math.min(path.settleMs - passedMs, leftMs())));
  return result;
}

/** Waits until a balancer or a router has seen this host. Null, or why it has not. */
async function awaitClients(
  context: ResourceAgentContext,
  own: ClientPath,
  { path }: IpSettings,
  leftMs: () => number,
): Promise<string | null> {
  const findAbsence = async (): Promise<string | null> => {
    if (path.name === "probe")
      return (await wasProbed(context, path.probePort)) ? null : "no balancer has probed it";
    const found = await own.whereTo();
    return found.to === "here" ? null : found.problem;
  };
  for (;;) {
    const problem = await findAbsence();
    if (problem === null || leftMs() <= 0) return problem;
    await context.wait(POLL_MS);
  }
}

/** The source of a planned move, once released: it serves those who still come, and ends. */
export async function finishLeaving(
  context: ResourceAgentContext,
  { ip, path, handoverMs }: IpSettings,
): Promise<void> {
  const leftMs = countDown(context);
  const comingMs = path.probePort === 0 ? 0 : path.settleMs - closedForMs(path.probePort);
  await context.wait(Math.max(0, Math.min(comingMs, leftMs())));
  await awaitConnections(context, ip, Math.min(handoverMs, leftMs()));
}

/** Gives the time that an operation may still wait: running out of time would be a failure. */
function countDown({ timeoutMs, signal, isChangeWaiting }: ResourceAgentContext): () => number {
  const endsAtMs = performance.now() + (timeoutMs * NETWORK_WAIT_PERCENT) / 100;
  return () => (signal.aborted || isChangeWaiting?.() ? 0 : endsAtMs - performance.now());
}
