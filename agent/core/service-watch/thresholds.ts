/**
 * The thresholds behind the inputs of the decision table. Operators cannot set them, so they are
 * explained only here.
 */

// What clients get.

/**
 * Percentages of a server's requests. A part with a `large` share is worth an alarm and a move, and
 * `unsteady` replaces that share while some probes still pass. Above `most`, most clients fail.
 */
export const SHARE = { large: 15, unsteady: 30, most: 50 } as const;
/**
 * The watch judges the last `ms`, or the last `sparseMs` if it has fewer than `answers` responses.
 * It compares them with the last `pastMs`.
 */
export const WINDOW = { ms: 3000, sparseMs: 10_000, answers: 16, pastMs: 60_000 } as const;
/**
 * All requests fail after `rare` errors in a row, or after `usual` on a site where errors are
 * usual. The last of them must be at most `forMs` old.
 */
export const ERRORS = { rare: 2, usual: 8, forMs: 30_000 } as const;
/**
 * A share of the requests fails after this many errors beside successes. One page view is a burst,
 * so they must be spread over `overMs`. They must also have replaced successes: see `hasNewErrors`.
 */
export const MIXED = { errors: 6, overMs: 1900 } as const;
/**
 * Missing successes are no chance once their square is this multiple of the expected number. It is
 * high because one page view is several requests.
 */
export const DIP = { chance: 50 } as const;
/**
 * Errors at paths that have never worked count once this many `addresses` get them within
 * `withinMs`. `judgeError` has the rule for pages that have worked.
 */
export const WITNESSES = { addresses: 5, withinMs: 30_000 } as const;
/**
 * A 503 counts as the refusal of a rate limit if the limit has let that address through within its
 * own interval plus `moreMs`.
 */
export const LIMITED = { moreMs: 2000 } as const;
/**
 * Errors are an outage, whatever the probes find, after `afterMs` without a success. It takes
 * `idleAfterMs` on a site that usually has less than one success in `idleGapMs`, and for a hang.
 */
export const OUTAGE = { afterMs: 5000, idleAfterMs: 15_000, idleGapMs: 10_000 } as const;
/**
 * A part is degraded if it has had this many bad `answers` in the last minute, and they are at
 * least `percent` of its requests. The last one must be at most `forMs` old.
 */
export const DEGRADED = { answers: 5, percent: 5, forMs: 15_000 } as const;
/**
 * A server's clients fail if one of the `windows` has so many `failed` proxied requests, and more
 * than `timesGood` times its pages. Beside redirects they also have to be a large share. One page
 * view is a burst, so they have to come at this many `moments`, spread over `overMs`. Users also
 * cancel slow pages, so cancelled requests need a longer window than errors, and the whole minute
 * unless they are very many.
 */
export const FAILING_CLIENTS = {
  timesGood: 10,
  moments: 5,
  overMs: 15_000,
  windows: [
    { ms: 60_000, failed: 10, hasCancelled: true },
    { ms: 45_000, failed: 100, hasCancelled: true },
    { ms: 30_000, failed: 10, hasCancelled: false },
  ],
} as const;
/**
 * Responses have stopped once this many `answers` should have come at the usual rate, and at least
 * `leastMs` have passed. That is no counted failure. The watch goes on expecting them for `forMs`.
 */
export const MISSING = { answers: 4, leastMs: 900, forMs: 20_000 } as const;
/**
 * A silence is unusual once it has lasted for `percent` of the longest earlier pause, which counts
 * up to `mostMs`. Earlier pauses count less after `recentMs` of steady traffic.
 */
export const PAUSE = { percent: 150, mostMs: 120_000, recentMs: 15_000 } as const;
/**
 * Traffic that is taken for monitoring: up to `perSecond` successes on a site that usually has
 * `oneIn` times as many, or less than one bare connection in `connectionGapMs`.
 */
export const TRICKLE = { perSecond: 2, oneIn: 8, connectionGapMs: 2000 } as const;
/**
 * Requests from before a fault go on ending well. They are told from new ones if the usual rate is
 * `oneIn` times theirs, measured over up to `overMs`. A `burst` of answers may be a recovery.
 */
export const REMNANTS = { oneIn: 3, overMs: 30_000, burst: 8 } as const;
/** A fault is harmless if clients are still served this long after it began. */
export const HARMLESS = { afterMs: 5000, gatewayAfterMs: 1500 } as const;
/**
 * A log is incomplete above `part` connections for each logged request, and is ignored above
 * `none`. This is measured over `overMs`, and needs at least that many `connections` or TCP
 * `segments`.
 */
export const COVERAGE = {
  part: 3,
  none: 10,
  overMs: 10_000,
  connections: 10,
  segments: 80,
} as const;
/**
 * A port does not answer once `some` SYNs over `overMs` got no answer, and no connection was
 * established for `servedMs`. `many` SYNs need no failed probe, if the drops are new.
 */
export const UNANSWERED = { some: 2, overMs: 900, servedMs: 1200, many: 6 } as const;
/**
 * Drops of SYNs are new at this multiple of their usual rate, if they began within `withinMs` after
 * the responses stopped.
 */
export const NEW_DROPS = { times: 2, withinMs: 2500 } as const;
/**
 * Fewer unanswered `clients` than this are a ban, if at least as many others were served in the
 * last `servedMs` that had clients.
 */
export const BAN = { clients: 5, servedMs: 60_000 } as const;
/**
 * Traffic is steady if its last minute had successes in this many `seconds`, or in `inARow` without
 * a pause. It has stopped after `times` its longest pause. Addresses that were never served then
 * count as its clients, if their SYNs are `drops` times the packets that were dropped or repeated
 * before, and the square of the excess is `chance` times that number.
 */
export const STEADY = { seconds: 8, inARow: 3, times: 3, drops: 4, chance: 100 } as const;
/**
 * Retransmissions show packet loss if there are at `least` this many. They affect some clients from
 * `somePercent` of all segments, and most clients from `mostPercent`. A probe has to fail too,
 * because a healthy host also retransmits to mobile clients and into a SYN flood.
 */
export const RESENT = { least: 3, somePercent: 5, mostPercent: 40 } as const;

// What probes find.

/**
 * Timeouts of a connection and of a page. TCP repeats a SYN after a second, and a balancer needs
 * `pageMs` to give up on a backend.
 */
export const TIMEOUT = { connectMs: 700, pageMs: 10_000 } as const;
/** An answer is late after `ms` and this multiple of its usual time. That starts more probes. */
export const LATE = { ms: 400, times: 3 } as const;
/**
 * Clients have trouble at a prefix for `forMs` after an error. They also have if it has given no
 * good answer for `waitingMs`, while clients keep giving up, or this many wait for its backend.
 */
export const TROUBLE = { forMs: 15_000, waiting: 3, waitingMs: 1500 } as const;
/** A backend that has answered with one of these `statuses` gets no request for `forMs`. */
export const REFUSED: { readonly statuses: readonly number[]; readonly forMs: number } = {
  statuses: [401, 403, 429],
  forMs: 3_600_000,
};
/**
 * A page passes on a host that gets an answer within `ms`. A timeout on the other host
 * counts for `forMs` after that request, so only if the two have overlapped.
 */
export const PASSING = { ms: 2000, forMs: 8000 } as const;
/**
 * A probe hangs after `ms` and this multiple of its usual time, if the server finishes no request
 * of a client either.
 */
export const STUCK = { ms: 1200, times: 5 } as const;
/**
 * A body hangs if its first `kibibytes` have not arrived after `ms`, although a HEAD is answered
 * within `headMs`.
 */
export const BODY = { kibibytes: 256, ms: 5000, headMs: 1000 } as const;
/** Once in `everyMs`, a body is read beyond that: up to so many `mebibytes`, or for `ms`. */
export const WHOLE_BODY = { everyMs: 300_000, mebibytes: 32, ms: 1500 } as const;
/**
 * A result is confirmed by this many `probes` in a row over at least `leastMs`. It takes `unseen`
 * for a page at which no client has failed, or to rule out chance, and `stuck` for a server that
 * hangs.
 */
export const RUN = { probes: 4, leastMs: 900, unseen: 8, stuck: 2 } as const;
/**
 * The same for pings and ARP. Routers limit their answers, so a gateway may miss `ignored` more
 * while everything else works.
 */
export const PING_RUN = { probes: 2, unseen: 3, ignored: 3 } as const;
/** A network fault that comes and goes is confirmed by this many `faults` in the last `probes`. */
export const UNSTEADY = { faults: 5, probes: 12 } as const;
/** A page is expected to work if it has done so from the start, or for this long. */
export const RELIABLE = { afterMs: 60_000 } as const;
/**
 * The standby has passed if its results are at most `freshMs` old, and its last fault was at least
 * `recoveryMs` ago: balancers retry a backend each at its own moment, so one host recovers from a
 * common fault first. After a single lost probe of the network, `networkRecoveryMs` are enough.
 */
export const PROOF = { freshMs: 3500, recoveryMs: 12_000, networkRecoveryMs: 4000 } as const;

// Faults that a host produces itself.

/** A spool, such as nginx's temporary folder, is full with less than both of these free. */
export const SPOOL = { mebibytes: 4, percent: 5 } as const;
/**
 * Workers fail if one is blocked for `frozenMs`, or after this many `replacements` of all of them
 * within `withinMs`. A reload replaces them once, and a crash counts twice.
 */
export const WORKERS = { frozenMs: 900, replacements: 4, withinMs: 5000 } as const;
/** A link flaps if it has gone down this often within that time. */
export const FLAPS = { losses: 2, withinMs: 20_000 } as const;
