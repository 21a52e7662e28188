/**
 * An alarm needs proof. Silence, cancelled requests and unanswered SYNs only start probes, because
 * healthy sites have them all. The watch changes an exit status, sends mail, records an outage or
 * moves the address only with one of three proofs:
 *
 * 1. The server answers clients with errors.
 * 2. A probe fails that passes on the other host, or whose target used to answer at once.
 * 3. Clients' packets get no answer, and they were served before or began to fail when steady
 *    traffic stopped.
 *
 * This file says what counts as each of them. The other files only collect the facts.
 */
import { BAN, LIMITED, STEADY, WITNESSES } from "./thresholds.ts";

// 1. The server answers clients with errors.

/**
 * How a logged error counts. `limited`: as the refusal of a rate limit, which is no error.
 * `unproven`: it starts probes, and counts for its part only while one of them fails too. If its
 * client was served before, `failing-clients.ts` counts it without a probe.
 */
export type ErrorVerdict = "counts" | "limited" | "unproven";

/** What an access log shows about one error. */
export interface LoggedError {
  readonly status: number;
  /** The least time between two requests that the rate limit of its part allows; 0: any. */
  readonly spacingMs: number;
  /** The time since a rate limit last let its address through. */
  readonly admittedMsAgo: number;
  /** True if its path has had a success, and if its address has. */
  readonly hasPageWorked: boolean;
  readonly wasServed: boolean;
  /** True if the last answer to its address was an error at the same path. */
  readonly isRepeated: boolean;
  /** Other addresses with recent errors in the same part: anywhere, and at pages that worked. */
  readonly othersFailing: number;
  readonly othersFailingAtPages: number;
  /** True if another address has been served since this one began to fail. */
  readonly areOthersServed: boolean;
}

/** The refusals of a rate limit prove nothing, nor do one address's errors beside served ones. */
export function judgeError(error: LoggedError): ErrorVerdict {
  const { status, spacingMs, hasPageWorked, othersFailing } = error;
  // A limit refuses only a client that it has just let through. A failing backend refuses any.
  const mayBeLimit = status === 503 && spacingMs > 0;
  if (mayBeLimit && error.admittedMsAgo < spacingMs + LIMITED.moreMs) return "limited";
  // A bot with a broken URL would turn the few errors that other clients always get into many.
  const isOfBot = error.isRepeated && !error.wasServed && !hasPageWorked;
  if (isOfBot && error.areOthersServed) return "unproven";
  const areSeveral =
    othersFailing + 1 >= WITNESSES.addresses || (hasPageWorked && error.othersFailingAtPages > 0);
  // A site may have only one client, such as a proxy in front of it.
  const isOnlyClient =
    error.wasServed && !error.areOthersServed && (hasPageWorked || othersFailing > 0);
  return areSeveral || (isOnlyClient && !mayBeLimit) ? "counts" : "unproven";
}

/** What is known about a part whose requests get errors. */
export interface ErringPart {
  /** True if a client or a probe has ever got a good answer there, and from any other part. */
  readonly hasWorked: boolean;
  readonly haveOthersWorked: boolean;
  /** True if its records include those of backends that have never answered, as of an old site. */
  readonly includesRetired: boolean;
  /**
   * True while a probe of it fails that has passed before, or while the host sees its own fault.
   */
  readonly isProbeFailing: boolean;
}

/**
 * Which errors of a part are the server's: `all`, those that `judgeError` has `counted`, or `none`.
 * `mixed`: only `failing-clients.ts` counts any, and only those of clients that were served before.
 */
export function judgePart(part: ErringPart): "all" | "counted" | "mixed" | "none" {
  if (part.isProbeFailing) return "all";
  if (!part.hasWorked) return part.haveOthersWorked ? "none" : "counted";
  return part.includesRetired ? "mixed" : "counted";
}

// 2. A probe fails. compare-hosts.ts compares its result with the other host's, and with its past.
// page-timeouts.ts says when a timeout is a failure.

// 3. Clients' packets get no answer.

/**
 * The addresses that try to connect in vain, as numbers. Left out are those that were already
 * unanswered while others were served, and those whose requests the server had mostly rejected.
 */
export interface WaitingClients {
  /** Those whose SYNs this host does not answer. */
  readonly unanswered: number;
  /** The others, and those among them that have soon repeated their SYN, as no forged one does. */
  readonly halfOpen: number;
  readonly retrying: number;
  /** Those among the retrying ones that were among the last clients of the site. */
  readonly retryingKnown: number;
  /** Those that were served at any time before, and those among the last clients of the site. */
  readonly servedBefore: number;
  readonly servedLately: number;
  /** The last clients of the site that are not among them. */
  readonly othersServedLately: number;
}

/** The verdict on the addresses that try in vain. Empty: they are not known. */
export interface ShutOut {
  /** True if they were served before, and are more than a ban would explain. */
  readonly wereServed?: boolean;
  /** True if those that get no answer are banned or blocked, or if there are none. */
  readonly areBanned?: boolean;
  /** True if any was served before. That proves nothing, and is a reason to go on counting. */
  readonly isAnyKnown?: boolean;
  /** True if they are too many for a ban. */
  readonly areMany?: boolean;
  /** True if clients keep asking although this host answers: its answers do not reach them. */
  readonly areRetrying?: boolean;
}

/** A few addresses are a ban, as long as they do not outnumber the others that were served. */
export function judgeShutOut(clients: WaitingClients): ShutOut {
  const isBan = (count: number): boolean =>
    count < BAN.clients && count <= clients.othersServedLately;
  return {
    wereServed: !isBan(clients.servedLately) || clients.servedBefore >= BAN.clients,
    areBanned: isBan(clients.unanswered),
    isAnyKnown: clients.servedBefore > 0,
    areMany: clients.unanswered >= BAN.clients,
    // A ban would not answer, so a single client that was just served is enough.
    areRetrying:
      clients.retryingKnown > 0 ||
      (clients.retrying >= BAN.clients && 2 * clients.retrying > clients.halfOpen),
  };
}

/** A silence of the clients, during which SYNs get no answer. */
export interface Silence {
  readonly forMs: number;
  /** The longest pause of the minute before; null: clients were too few to be called steady. */
  readonly longestPauseMs: number | null;
  /** The SYNs that have come, and those among them that this host has not answered. */
  readonly arrived: number;
  readonly unanswered: number;
  /** The packets that it would have dropped or repeated in that time anyway. */
  readonly usual: number;
}

/** True if the unanswered connections are those of the site's clients. */
export function areClientsShutOut(clients: ShutOut, silence: Silence): boolean {
  const { forMs, longestPauseMs, arrived, unanswered, usual } = silence;
  const hasStopped = longestPauseMs !== null && forMs >= STEADY.times * longestPauseMs;
  const failed = clients.areRetrying ? arrived : clients.areBanned ? 0 : unanswered;
  // Blocked addresses come at random, and each sends several SYNs. So a small count varies widely.
  const excess = failed - STEADY.drops * usual;
  const isNew = excess > 0 && excess * excess > STEADY.chance * usual;
  return clients.wereServed === true || (hasStopped && isNew);
}
