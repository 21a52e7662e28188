/**
 * How long and how often the peer's addresses are probed. One probe sends several ARP or NDP
 * requests for each address, because single packets get lost
 * (docs/develop/ownership.md#one-unanswered-request-proves-nothing).
 */

import { REQUEST_GAP_MIN_MS } from "../model/index.ts";

/** Number of consecutive unanswered probes after which an address counts as free. */
export const SILENT_PROBES_NEEDED = 3;

/**
 * Number of unanswered probes that a takeover needs if the link has lost heartbeats within three
 * token timeouts. They take 0.3 s longer with the profile `lan`.
 */
export const SILENT_PROBES_ON_LOSSY_LINK = 8;

/**
 * Number of unanswered requests that a takeover needs if the address has answered since the peer's
 * heartbeats stopped, which makes packet loss likelier than a crash. With 30 % of all packets lost,
 * a living host misses this many in a row once in 10^8 tries.
 */
export const SILENT_REQUESTS_NEEDED = 30;

/**
 * Time after which unanswered probes count as evidence even though no neighbour answers either.
 * The neighbours may have failed together with the peer, while clients still reach this host.
 */
export const ISOLATED_WAIT_MS = 5000;

/**
 * A host that has had no answer from any neighbour for this long slows down to one probe a second.
 * Routers limit the rate of ARP requests, so frequent probes could be why the gateway is silent.
 */
export const ISOLATED_SLOWDOWN_MS = 1000;

/** Upper bound of the time that one probe waits for an answer. */
export const PROBE_WAIT_MAX_MS = 100;
const PROBE_WAIT_MIN_MS = 20;

/** Time between probes while an address of a lost peer answers. It may expire at any moment. */
export const HELD_PROBE_GAP_MS = 100;

/** Time between probes when a takeover is not expected soon, for example during a veto. */
export const SLOW_PROBE_GAP_MS = 1000;

/**
 * Silent probes are forgotten if the next probe is overdue by this much. This node was then paused,
 * and answers may have arrived that it has not read.
 */
export const SILENCE_COUNTS_MS = 400;

/**
 * Greatest age of the last unanswered ping at the moment of a takeover. An address that starts
 * checks once more by ARP that it is free, but nothing repeats a ping.
 */
export const HOST_SILENCE_COUNTS_MS = 300;

const REQUEST_GAP_MAX_MS = 10;

/** Limit on the requests of one probe. With many addresses, each address gets fewer requests. */
const REQUESTS_OF_PROBE_MAX = 40;

/** Time for which one probe waits for an answer. */
export function probeWaitMs(tokenTimeoutMs: number): number {
  return between(PROBE_WAIT_MIN_MS, Math.floor(tokenTimeoutMs / 10), PROBE_WAIT_MAX_MS);
}

/** Number of requests that one probe sends for each of `targetCount` addresses. */
export function requestsOfProbe(tokenTimeoutMs: number, targetCount: number): number {
  const wished = Math.floor(tokenTimeoutMs / 100);
  const gapMs = between(REQUEST_GAP_MIN_MS, wished, REQUEST_GAP_MAX_MS);
  const most = Math.max(1, Math.floor(REQUESTS_OF_PROBE_MAX / Math.max(1, targetCount)));
  return Math.min(most, Math.floor(probeWaitMs(tokenTimeoutMs) / gapMs));
}

/**
 * When both nodes want to fence each other, the standby waits this long so that the serving node
 * wins. The time covers the difference between the moments at which the two notice the loss.
 */
export function headStartMs(tokenTimeoutMs: number): number {
  return Math.max(250, Math.floor((3 * tokenTimeoutMs) / 10));
}

function between(least: number, wished: number, most: number): number {
  return Math.min(most, Math.max(least, wished));
}
