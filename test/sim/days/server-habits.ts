// What each server records of a request, by the way in which the request ends.
// The tests beside this file compare its tables with the real servers, and with a real kernel.

export const SERVER_NAMES = ["nginx", "apache", "haproxy"] as const;
export type ServerName = (typeof SERVER_NAMES)[number];

/**
 * - `answered`, `notFound`, `failed`: the backend answers 200, 404 or 500.
 * - `redirected`: it answers 302.
 * - `refused`: no backend accepts the connection. `timedOut`: none answers in time.
 * - `cancelled`: the client leaves before a good answer. `cutUpload`: it leaves while it sends.
 * - `leftStream`: it leaves an event stream.
 * - `limited`: it is above its rate limit. `denied`: an allow list of the server refuses it.
 * - `bare`: it connects, sends nothing, and leaves.
 */
export type Ending =
  | ("answered" | "notFound" | "failed" | "redirected" | "refused" | "timedOut")
  | ("cancelled" | "cutUpload" | "leftStream" | "limited" | "denied" | "bare");

/** The record of one request. */
export interface Habit {
  /** The status in the access log; absent: there is no line. */
  readonly status?: number;
  /** The counters of HAProxy that grow, in its frontend and in its backend. */
  readonly front?: readonly string[];
  readonly back?: readonly string[];
  /** True if it is written only once the backend has answered, although the client has left. */
  readonly isDeferred?: true;
}

const LOGGED = {
  answered: { status: 200 },
  notFound: { status: 404 },
  failed: { status: 500 },
  redirected: { status: 302 },
  leftStream: { status: 200 },
  denied: { status: 403 },
  bare: {},
} as const;

const both = (name: string, ...more: string[]) => ({ front: [name], back: [name, ...more] });

export const HABITS: Readonly<Record<ServerName, Readonly<Record<Ending, Habit>>>> = {
  nginx: {
    ...LOGGED,
    refused: { status: 502 },
    timedOut: { status: 504 },
    cancelled: { status: 499 },
    cutUpload: { status: 400 },
    limited: { status: 503 },
  },
  apache: {
    ...LOGGED,
    refused: { status: 503 },
    timedOut: { status: 502 },
    cancelled: { status: 200, isDeferred: true },
    cutUpload: { status: 400 },
    // As mod_evasive does.
    limited: { status: 403 },
  },
  haproxy: {
    answered: both("hrsp_2xx"),
    notFound: both("hrsp_4xx"),
    failed: both("hrsp_5xx"),
    redirected: both("hrsp_3xx"),
    refused: both("hrsp_5xx"),
    timedOut: both("hrsp_5xx"),
    cancelled: { ...both("hrsp_2xx"), isDeferred: true },
    cutUpload: { back: ["cli_abrt"] },
    leftStream: both("hrsp_2xx", "cli_abrt"),
    // A rule of the backend that tarpits. One of the frontend shows in no backend's counters.
    limited: { front: ["hrsp_5xx", "dreq"], back: ["hrsp_5xx", "dreq"] },
    denied: { front: ["hrsp_4xx", "dreq"] },
    bare: { front: ["hrsp_4xx", "ereq"] },
  },
};

/**
 * What the kernel counts for one attempt to connect: connections, dropped packets and repeated
 * segments in its statistics, and the packets that the table of the watch sees. Each repeated SYN
 * of a client that is dropped counts again, and so does each repeated answer to a half-open one.
 */
export const KERNEL_HABITS = {
  connected: { opened: 1, dropped: 0, arrived: 1, answered: 1, isServed: true },
  dropped: { opened: 0, dropped: 1, arrived: 1, answered: 0, isServed: false },
  halfOpen: { opened: 0, dropped: 0, arrived: 1, answered: 1, isServed: false },
} as const;
