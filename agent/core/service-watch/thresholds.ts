/**
 * The thresholds behind the inputs of the decision table. Each constant is one row under
 * "Thresholds" in docs/reference/service-watch.md, and a test compares the numbers.
 */

// What clients get.

/** Shares of a server's requests. `unsteady` replaces `large` while some probes still pass. */
export const SHARE = { large: 15, unsteady: 30, most: 50 } as const;
/** The present is `ms`, or `sparseMs` with fewer `answers`. It is compared with the past. */
export const WINDOW = { ms: 3000, sparseMs: 10_000, answers: 16, pastMs: 60_000 } as const;
/** Errors in a row that are a failure, where errors have been rare or usual. */
export const ERRORS = { rare: 2, usual: 8, forMs: 30_000 } as const;
/** Errors beside successes that are a failure. One page view is a burst, so they must last. */
export const MIXED = { errors: 6, overMs: 1900 } as const;
/** A page that has worked is broken once it has only failed for a while, for several clients. */
export const BROKEN_PAGE = { clients: 2, withinMs: 10_000, leastMs: 1500 } as const;
/** Errors at paths that have never worked count once they go to this many addresses. */
export const WITNESSES = { addresses: 5, withinMs: 30_000 } as const;
/** A 503 is a rate limit's for the spacing of that limit, and this much longer. */
export const LIMITED = { moreMs: 2000 } as const;
/** Time without a success after which errors are an outage, whatever the probes find. */
export const OUTAGE = { afterMs: 5000, idleAfterMs: 15_000, idleGapMs: 10_000 } as const;
/** The fewest errors in the past window for which a part is reported, and for how long. */
export const DEGRADED = { answers: 5, percent: 5, forMs: 15_000 } as const;
/** Errors during a traffic peak are load, until no request has succeeded for `graceMs`. */
export const PEAK = { times: 3, moreRequests: 5, graceMs: 3000 } as const;
/** Responses are missing once this many should have come. That is no counted failure. */
export const MISSING = { answers: 4, leastMs: 900, forMs: 20_000 } as const;
/** A silence is unusual once it exceeds the longest recent pause by this much. */
export const PAUSE = { percent: 150, mostMs: 120_000, recentMs: 15_000 } as const;
/** Traffic that is taken for monitoring: a few successes, or rare bare connections. */
export const TRICKLE = { perSecond: 2, oneIn: 8, connectionGapMs: 2000 } as const;
/** A fault is harmless once clients have been served beside it for this long. */
export const HARMLESS = { afterMs: 5000, gatewayAfterMs: 1500 } as const;
/** Connections for each logged request above which a log is incomplete, or ignored. */
export const COVERAGE = {
  part: 3,
  none: 10,
  overMs: 10_000,
  connections: 10,
  segments: 80,
} as const;
/** SYNs in a row without a connection. `many` need no failed probe, if the drops are new. */
export const UNANSWERED = { some: 2, overMs: 900, servedMs: 1200, many: 6 } as const;
/** Drops are new at this multiple of their usual rate, if they began as the responses ended. */
export const NEW_DROPS = { times: 2, withinMs: 2500 } as const;
/** Fewer unanswered clients than this are a ban, if as many others were served lately. */
export const BAN = { clients: 5, servedMs: 60_000 } as const;
/**
 * Traffic with successes in this many seconds has stopped after `times` its longest pause. New
 * addresses that fail then are its clients if their SYNs are a multiple of the usual `drops`.
 */
export const STEADY = { seconds: 8, inARow: 3, times: 3, drops: 4 } as const;
/** Retransmitted segments that show packet loss: to some clients, and to most. */
export const RESENT = { least: 3, somePercent: 5, mostPercent: 40 } as const;

// What probes find.

/** TCP repeats a SYN after a second. A balancer needs `pageMs` to give up on a backend. */
export const TIMEOUT = { connectMs: 700, pageMs: 10_000 } as const;
/** An answer is late after `ms` and this multiple of its usual time. */
export const LATE = { ms: 400, times: 3 } as const;
/**
 * A page is prompt after this many answers within `ms`, or one for the root of a site. A later one
 * takes back as many, and no more than `most` are remembered. Other pages are timed again rarely.
 */
export const PROMPT = { answers: 4, ms: 400, rootMs: 5000, most: 8, againMs: 600_000 } as const;
/**
 * A probe hangs after `ms` and this multiple of its usual time, if the server finishes no request
 * of a client either.
 */
export const STUCK = { ms: 1200, times: 5 } as const;
/** A body hangs if it is incomplete after `ms`, although a HEAD is answered within `headMs`. */
export const BODY = { kibibytes: 256, ms: 5000, headMs: 1000 } as const;
/** Probes in a row that confirm a result. `unseen`: no client was seen to meet the fault. */
export const RUN = { probes: 4, leastMs: 900, unseen: 8, stuck: 2 } as const;
/** The same for pings and ARP. Routers limit their answers, so the first `ignored` do not count. */
export const PING_RUN = { probes: 2, unseen: 3, ignored: 3 } as const;
/** A fault that comes and goes is confirmed by this many of the last probes. */
export const UNSTEADY = { faults: 5, probes: 12 } as const;
/** A page that has always failed is expected to work once it has done so for this long. */
export const RELIABLE = { afterMs: 60_000 } as const;
/**
 * The standby's results must be fresh, and not follow a fault too closely: balancers retry a
 * backend each at its own moment, so one host recovers from a common fault first.
 */
export const PROOF = { freshMs: 3500, recoveryMs: 12_000, networkRecoveryMs: 4000 } as const;

// Faults that a host produces itself.

/** A spool is full with less than both of these free. */
export const SPOOL = { mebibytes: 4, percent: 5 } as const;
/** A reload replaces all workers once, so only several replacements are crashes. */
export const WORKERS = { frozenMs: 900, replacements: 4, withinMs: 5000 } as const;
/** A link flaps if it has gone down this often within that time. */
export const FLAPS = { losses: 2, withinMs: 20_000 } as const;
