// Composes the configuration of a site, and the course of its day, from a seed.

import type { KnownServer } from "../../../agent/core/service-watch/index.ts";
import type { ServedPage } from "../../../base/index.ts";
import type { Dice } from "../dice.ts";
import { type Application, PLAIN } from "./application.ts";
import { SERVER_NAMES, type ServerName } from "./server-habits.ts";

export const LOG_FILE = "access.log";
export const PORT = 80;
const MINUTE_MS = 60_000;
/** The mean time between two visits. The last site has a crowd behind each simulated visitor. */
const VISIT_GAPS_MS = [3_600_000, 300_000, 45_000, 10_000, 10_000, 3000, 1000, 500, 499] as const;
const CROWD = 50;

export type Span = readonly [fromMs: number, untilMs: number];

/** Requests that one group of backends answers in the same way. */
export interface Route {
  readonly kind:
    | ("pages" | "poll" | "stream" | "reports" | "upload" | "login" | "retired" | "spare")
    | "effect";
  readonly site: string;
  readonly path: string;
  readonly group: string;
  /** False: the configuration does not name its path, which lies below that of the main page. */
  readonly isNamed: boolean;
  /** True if the configuration names this one path, and not all that begin with it. */
  readonly isExact?: true;
  /** The least and the most time that its backends take. */
  readonly answerMs: Span;
  /** The rate limit for each client. */
  readonly limit?: { readonly spacingMs: number; readonly burst: number };
}

export interface Site {
  readonly server: ServerName;
  readonly lengthMs: number;
  readonly visitGapMs: number;
  /** The number of real visitors that a simulated one stands for. */
  readonly weight: number;
  /** The number of addresses from which visitors come. One: a proxy is in front. */
  readonly addressCount: number;
  readonly nights: readonly Span[];
  /** The main page first. */
  readonly routes: readonly [Route, ...Route[]];
  /** The times at which a message ends all long polls. */
  readonly messagesAtMs: readonly number[];
  /** True if the application rejects a poll without a session at once, as that of a probe. */
  readonly needsSession: boolean;
  /** The time at which the spare backends are stopped, as blue is after a switch to green. */
  readonly spareStopsAtMs: number;
  /** The time in which the backends restart in turn. Answers take longer, and none fails. */
  readonly redeployment: Span;
  /** True if a group has several backends, so that a failed request can eject one. */
  readonly hasPools: boolean;
  readonly logsSite: boolean;
  /** True if the firewalls admit only the visitors' networks, and not even the other host. */
  readonly hasAllowList: boolean;
  readonly application: Application;
}

/** A plain site: it has no login, and no request has an effect. */
export function composeSite(seed: number, dice: Dice): Site {
  const server = SERVER_NAMES[seed % SERVER_NAMES.length] ?? "nginx";
  const visitGapMs = dice.pick(VISIT_GAPS_MS);
  const lengthMs = Math.min(10, Math.max(6, visitGapMs / 5000)) * MINUTE_MS;
  const spanOf = (leastMs: number, mostMs: number): Span => {
    const fromMs = dice.between(20_000, lengthMs - leastMs);
    return [fromMs, fromMs + dice.between(leastMs, mostMs)];
  };
  const routes = composeRoutes(dice);
  return {
    ...{ server, lengthMs, visitGapMs, routes },
    weight: visitGapMs === VISIT_GAPS_MS.at(-1) ? CROWD : 1,
    addressCount: dice.pick([1, 6, 40, 40, 60_000, 60_000]),
    nights: Array.from({ length: dice.below(3) }, () => spanOf(20_000, 150_000)),
    messagesAtMs: composeMessages(dice, lengthMs),
    needsSession: dice.happens(250),
    spareStopsAtMs: dice.pick([0, dice.below(lengthMs), dice.below(lengthMs)]),
    redeployment: dice.happens(300) ? spanOf(10_000, 40_000) : [0, 0],
    hasPools: dice.happens(500),
    logsSite: dice.happens(400),
    hasAllowList: dice.happens(100),
    application: PLAIN,
  };
}

function composeRoutes(dice: Dice): Site["routes"] {
  const quick = (): Span =>
    dice.pick([
      [2, 20],
      [2, 20],
      [20, 250],
      [300, 900],
    ]);
  const limit = dice.happens(150) ? { limit: { spacingMs: 100, burst: 20_000 } } : {};
  const main: Route = {
    ...{ kind: "pages", site: "shop.example", path: "/", group: "app", isNamed: true },
    ...{ answerMs: quick(), ...limit },
  };
  const below = (kind: Route["kind"], path: string, answerMs: Span): Route => {
    const isNamed = dice.happens(650);
    const group = isNamed && dice.happens(500) ? kind : main.group;
    return { ...main, kind, path, answerMs, isNamed, group };
  };
  const tenant = (name: string): Route => {
    return { ...main, path: `/${name}/`, group: name, answerMs: quick() };
  };
  const retired = dice.pick([{ site: "forum.example" }, { path: "/forum/" }]);
  const perClient = { spacingMs: dice.pick([1000, 6000, 30_000]), burst: dice.pick([3, 10]) };
  const sometimes: readonly (readonly [permille: number, Route])[] = [
    [450, tenant("api")],
    [250, tenant("blog")],
    [400, below("poll", "/poll", [0, dice.between(20_000, 55_000)])],
    [250, below("stream", "/events", [2, 20])],
    [
      350,
      below(
        "reports",
        "/reports/",
        dice.pick([
          [3000, 15_000],
          [30_000, 55_000],
        ]),
      ),
    ],
    [250, below("upload", "/upload", [20, 250])],
    [500, { ...below("login", "/wp-login.php", [20, 250]), isNamed: true, limit: perClient }],
    [300, { ...main, kind: "retired", group: "forum", ...retired }],
    [300, { ...main, kind: "spare", group: "blue", path: "/blue/", isNamed: dice.happens(500) }],
  ];
  return [main, ...sometimes.flatMap(([permille, route]) => (dice.happens(permille) ? route : []))];
}

/** Talk and lulls take turns. A poll that always ends within 0.4 s is a limit of the watch. */
function composeMessages(dice: Dice, lengthMs: number): readonly number[] {
  const [gapMs, isRegular] = [dice.pick([1000, 2000, 2000, 10_000]), dice.happens(500)];
  const times: number[] = [];
  for (let atMs = dice.pick([0, 60_000]); atMs < lengthMs; atMs += dice.between(15_000, 120_000)) {
    for (const untilMs = atMs + dice.between(20_000, 120_000); atMs < untilMs; times.push(atMs)) {
      atMs += isRegular ? gapMs : drawGapMs(dice, gapMs);
    }
  }
  return times;
}

/** The time until the next of many independent events. */
export function drawGapMs(dice: Dice, meanMs: number): number {
  return Math.ceil(-meanMs * Math.log(dice.between(1, 10_000) / 10_001));
}

export function isWithin([fromMs, untilMs]: Span, atMs: number): boolean {
  return atMs >= fromMs && atMs < untilMs;
}

/** The site as the resource agent of its server would describe it. */
export function describeSite(site: Site): Omit<KnownServer, "resource"> {
  const { server, routes, hasPools, logsSite } = site;
  const pages = routes
    .filter(({ isNamed }) => isNamed)
    .map(({ site, path, group, limit, isExact }): ServedPage => {
      const log = server === "haproxy" ? {} : { log: LOG_FILE };
      const canEject = server === "nginx" && hasPools;
      const more = { ...(limit && { spacingMs: limit.spacingMs }), ...(isExact && { isExact }) };
      return { site, path, group, canEject, ...log, ...more };
    });
  const format = [{ field: "path" } as const, ...(logsSite ? [{ field: "site" } as const] : [])];
  return {
    pid: null,
    listeners: [{ host: "*", port: PORT, speaks: "http", pages }],
    groups: [...new Set(routes.map(({ group }) => group))].map((name, at) => {
      return { name, members: [{ host: "198.51.100.1", port: 8080 + at }] };
    }),
    ...(server === "haproxy"
      ? { counters: { kind: "socket", path: "", prefix: "" } }
      : { logs: [{ file: LOG_FILE, format }] }),
  };
}
