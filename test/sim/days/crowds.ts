// All who come to a site in a day. Only visitors are clients: what the others get is not judged.

import type { Dice } from "../dice.ts";
import { drawGapMs, isWithin, type Route, type Span } from "./compose-site.ts";
import type { Request, SiteWorld } from "./site-world.ts";

const PAGES = ["", "", "", "about", "news", "cart"] as const;
const PATIENCES_MS = [3000, 8000, 20_000] as const;

type Crowd = (world: SiteWorld, dice: Dice) => void;

/** Each with its chance, in a thousand. One that needs a route stays away without it. */
const CROWDS: Readonly<Record<string, readonly [permille: number, Crowd, Route["kind"]?]>> = {
  visitors: [1000, sendVisitors],
  "a steady client": [150, sendSteadyClient],
  "closed tabs": [400, closeTabs],
  "long polls": [1000, sendPolls, "poll"],
  "event streams": [1000, sendStreams, "stream"],
  "slow reports": [1000, sendReports, "reports"],
  uploads: [1000, sendUploads, "upload"],
  guessers: [850, sendGuessers, "login"],
  "bots at a retired site": [1000, sendToRetired, "retired"],
  "users of the spare backends": [1000, sendToSpare, "spare"],
  monitors: [400, sendMonitors],
  crawlers: [300, sendCrawlers],
  "a bot with a broken URL": [250, sendBrokenBot],
  scanners: [300, sendScanners],
  "blocked crawlers": [350, sendBlocked],
  "half-open connections": [200, sendHalfOpen],
  "requests with effects": [1000, sendEffects, "effect"],
};

/** Days from this seed on may have these too. The earlier ones are pinned, and stay as they are. */
const MORE_CROWDS_FROM = 1_000_000;
const MORE_CROWDS: typeof CROWDS = {
  "users of short links": [200, sendToShortLinks],
  "long polls that browsers renew": [600, sendRenewedPolls, "poll"],
};

const WITH_GATEWAY: typeof CROWDS = {
  "a gateway": [1000, sendGateway],
  monitors: [300, sendMonitors],
};

/** They have no credentials, so they would get a single server locked out as well. */
const STRANGERS: readonly Crowd[] = [
  ...[sendGuessers, sendMonitors, sendCrawlers, sendBrokenBot, sendScanners],
];

/** Plans the day, and returns the names of those who come. */
export function gatherCrowds(world: SiteWorld, dice: Dice, seed: number): readonly string[] {
  const { hasGateway, login } = world.site.application;
  const usual = seed < MORE_CROWDS_FROM ? CROWDS : { ...CROWDS, ...MORE_CROWDS };
  const crowds = Object.entries(hasGateway ? WITH_GATEWAY : usual);
  return crowds.flatMap(([name, [permille, send, kind = "pages"]]) => {
    const own = dice.split(name);
    if (login?.lockedStatus && STRANGERS.includes(send)) return [];
    if (!own.happens(permille) || !world.site.routes.some((one) => one.kind === kind)) return [];
    send(world, own);
    return name;
  });
}

function sendVisitors(world: SiteWorld, dice: Dice): void {
  const { routes, visitGapMs, weight } = world.site;
  const [tenants, files] = [routes.filter(({ kind }) => kind === "pages"), dice.pick([0, 0, 3])];
  const [keepsAlive, patienceMs] = [dice.happens(500), dice.pick(PATIENCES_MS)];
  const view = (client: string, left: number, isKeptAlive: boolean): void => {
    const route = tenants[dice.below(tenants.length)] ?? routes[0];
    const page = dice.happens(200) ? `item/${dice.below(5000)}` : dice.pick(PAGES);
    const path = pathOf(world, dice, route, page);
    const request = { client, route, path, weight, patienceMs, isKeptAlive };
    // An impatient click is no failure.
    if (dice.happens(40)) world.send({ ...request, patienceMs: 1 });
    visit(world, request, (isServed) => {
      for (let file = 0; isServed && file < files; file++)
        world.send({ ...request, path: `${route.path}static/${file}.css`, isKeptAlive: true });
      if (left === 0 || world.isNight) return;
      const thinkMs = dice.between(500, 12_000);
      const isOpen = keepsAlive && isServed && thinkMs < 5000;
      world.clock.after(thinkMs, () => world.isNight || view(client, left - 1, isOpen));
    });
  };
  const arrive = (): void => void (world.isNight || view(pick(world, dice), dice.below(4), false));
  // Somebody tries a new pair at once.
  world.clock.after(dice.between(2000, 10_000), () => view(pick(world, dice), 1, false));
  repeat(world, wholeDay(world), () => drawGapMs(dice, visitGapMs), arrive);
  for (let bursts = dice.below(3); bursts > 0; bursts--) {
    const gapMs = Math.max(150, Math.min(1000, visitGapMs / 8));
    repeat(world, drawSpan(world, dice, 15_000), () => drawGapMs(dice, gapMs), arrive);
  }
}

/** A program that requests the same pages at a fixed pace, and stops for the night. */
function sendSteadyClient(world: SiteWorld, dice: Dice): void {
  const [client, gapMs] = [pick(world, dice), dice.pick([200, 1000, 5000])];
  const tenants = world.site.routes.filter(({ kind }) => kind === "pages");
  const request = (): void => {
    const route = tenants[dice.below(tenants.length)] ?? world.site.routes[0];
    const path = pathOf(world, dice, route, "");
    if (!world.isNight) visit(world, { client, route, path, patienceMs: 3000 });
  };
  repeat(world, wholeDay(world), () => gapMs, request);
}

/** The only client of an API. It passes on the requests of many, and keeps its connections open. */
function sendGateway(world: SiteWorld, dice: Dice): void {
  const tenants = world.site.routes.filter(({ kind }) => kind === "pages");
  const [client, patienceMs] = [pick(world, dice), dice.pick(PATIENCES_MS)];
  const request = (): void => {
    const route = tenants[dice.below(tenants.length)] ?? world.site.routes[0];
    const path = pathOf(world, dice, route, dice.pick(["orders", "stock"]));
    visit(world, { client, route, path, patienceMs, isKeptAlive: dice.happens(900) });
  };
  repeat(world, wholeDay(world), () => drawGapMs(dice, world.site.visitGapMs), request);
}

/** A few people open a private link, or a scheduler starts a task. */
function sendEffects(world: SiteWorld, dice: Dice): void {
  for (const route of world.site.routes.filter(({ kind }) => kind === "effect")) {
    const gapMs = dice.pick([1000, 10_000, 30_000]);
    const fromMs = dice.below(world.site.lengthMs / 2);
    const span = [fromMs, fromMs + gapMs * dice.between(3, 12)] as const;
    const use = () => world.send({ client: pick(world, dice), route, patienceMs: 8000 });
    repeat(world, span, () => gapMs, use);
  }
}

/** A view with slow panels is closed. The last visitors before a night do so too. */
function closeTabs(world: SiteWorld, dice: Dice): void {
  const { nights, lengthMs, routes } = world.site;
  const [route, path] = [routes.find(({ group }) => group === "api") ?? routes[0], "panel"];
  const open = (patienceMs: number): void => {
    const request = { client: pick(world, dice), route, patienceMs, answerMs: 6000 };
    for (let panel = 0; panel < 6; panel++) world.send({ ...request, path: route.path + path });
  };
  world.clock.after(dice.below(lengthMs), () => open(20_000));
  for (const atMs of [...nights.map(([fromMs]) => fromMs), dice.below(lengthMs)]) {
    for (let tabs = dice.between(1, 2); tabs > 0; tabs--)
      world.clock.at(atMs + dice.below(3000), () => open(3000));
  }
}

/** Some users open another page now and then, which cancels their poll. */
function sendPolls(world: SiteWorld, dice: Dice): void {
  const route = routeOf(world, "poll");
  const poll = (client: string, patienceMs: number): void =>
    world.send({ client, route, patienceMs, isKeptAlive: dice.happens(700) }, (isServed) => {
      world.clock.after(isServed ? 50 : 1500, () => poll(client, patienceMs));
    });
  for (let users = dice.pick([1, 4, 18]); users > 0; users--) {
    const patienceMs = dice.happens(350) ? dice.between(5000, 20_000) : 70_000;
    world.clock.after(dice.below(20_000), () => poll(pick(world, dice), patienceMs));
  }
}

/** Each browser ends its poll before the application would, and sends the next one at once. */
function sendRenewedPolls(world: SiteWorld, dice: Dice): void {
  const request = { route: routeOf(world, "poll"), patienceMs: dice.between(5000, 15_000) };
  const poll = (client: string): void =>
    world.send({ ...request, client }, () => world.clock.after(100, () => poll(client)));
  for (let users = dice.pick([4, 12, 40]); users > 0; users--)
    world.clock.after(dice.below(20_000), () => poll(pick(world, dice)));
}

/** All day long they get redirects, and an error for one link in 37. */
function sendToShortLinks(world: SiteWorld, dice: Dice): void {
  const [route, gapMs] = [world.site.routes[0], dice.pick([100, 300, 1000])];
  const status = dice.pick([301, 302]);
  const follow = (): void => {
    const link = dice.below(5000);
    const how =
      link % 37 === 0
        ? ({ ending: "failed" } as const)
        : ({ ending: "redirected", status } as const);
    world.send({ client: pick(world, dice), route, path: `/s/${link}`, patienceMs: 8000, ...how });
  };
  repeat(world, wholeDay(world), () => drawGapMs(dice, gapMs), follow);
}

function sendStreams(world: SiteWorld, dice: Dice): void {
  const request = { route: routeOf(world, "stream"), ending: "leftStream" } as const;
  const open = (): void => {
    const answerMs = dice.between(5000, 300_000);
    world.send({ ...request, client: pick(world, dice), answerMs, patienceMs: answerMs + 1 });
  };
  const gapMs = dice.pick([2000, 30_000]);
  repeat(world, wholeDay(world), () => drawGapMs(dice, gapMs), open);
}

/** They also come in the nights, when they are all that the site has to do. */
function sendReports(world: SiteWorld, dice: Dice): void {
  const [route, gapMs] = [routeOf(world, "reports"), dice.pick([1000, 4000, 30_000])];
  const order = (): void => {
    const [path, patienceMs] = [route.path + dice.below(3), dice.happens(300) ? 9000 : 90_000];
    world.send({ client: pick(world, dice), route, path, patienceMs });
  };
  for (const span of [...world.site.nights, drawSpan(world, dice, 150_000)])
    repeat(world, span, () => drawGapMs(dice, gapMs), order);
}

function sendUploads(world: SiteWorld, dice: Dice): void {
  const request = { route: routeOf(world, "upload"), method: "POST", patienceMs: 200_000 };
  const upload = (): void => {
    const ending = dice.happens(300) ? "cutUpload" : "answered";
    const answerMs = dice.between(1000, 90_000);
    world.send({ ...request, client: pick(world, dice), answerMs, ending });
  };
  const gapMs = dice.pick([1500, 20_000]);
  repeat(world, drawSpan(world, dice, 300_000), () => drawGapMs(dice, gapMs), upload);
}

/** They run into the rate limit. Where the log shows their failures, they may be banned. */
function sendGuessers(world: SiteWorld, dice: Dice): void {
  const route = routeOf(world, "login");
  const isBanned = world.site.server !== "haproxy" && dice.happens(400);
  const failure = isBanned ? ({ ending: "notFound", status: 401 } as const) : {};
  const shared = drawSpan(world, dice, 200_000);
  for (let count = dice.pick([1, 1, 3, 8]); count > 0; count--) {
    const [client, gapMs] = [`203.0.113.${count}`, dice.pick([300, 300, 1500])];
    const span = dice.happens(500) ? shared : drawSpan(world, dice, 200_000);
    const bannedAtMs = isBanned ? span[0] + dice.between(5000, 30_000) : Infinity;
    const request = { client, route, method: "POST", patienceMs: 5000, ...failure };
    const guess = () => world.send({ ...request, isBlocked: world.clock.nowMs >= bannedAtMs });
    repeat(world, span, () => gapMs, guess);
  }
  const logIn = () => world.send({ client: pick(world, dice), route, patienceMs: 8000 });
  repeat(world, wholeDay(world), () => drawGapMs(dice, 20 * world.site.visitGapMs), logIn);
}

function sendToRetired(world: SiteWorld, dice: Dice): void {
  const [route, bots] = [routeOf(world, "retired"), dice.pick([1, 3, 30])];
  const gapMs = dice.pick([300, 1000, 8000]);
  const ask = () => world.send({ client: `203.0.114.${dice.below(bots)}`, route, ...BOT });
  repeat(world, drawSpan(world, dice, world.site.lengthMs), () => drawGapMs(dice, gapMs), ask);
}

/** They go to the other backends a while before these are stopped. */
function sendToSpare(world: SiteWorld, dice: Dice): void {
  const [route, untilMs] = [routeOf(world, "spare"), world.site.spareStopsAtMs];
  const use = () => world.send({ client: pick(world, dice), route, patienceMs: 8000 });
  const span = [0, untilMs - dice.between(3000, 60_000)] as const;
  repeat(world, span, () => drawGapMs(dice, world.site.visitGapMs), use);
}

/** They request a page, or only connect. */
function sendMonitors(world: SiteWorld, dice: Dice): void {
  for (let count = dice.between(1, 2); count > 0; count--) {
    const [client, gapMs] = [`192.0.2.${100 + count}`, dice.pick([2000, 10_000, 60_000])];
    const how = dice.pick<Partial<Request>>([{}, { method: "HEAD" }, { ending: "bare" }]);
    const check = () => world.send({ client, route: world.site.routes[0], ...BOT, ...how });
    repeat(world, wholeDay(world), () => gapMs, check);
  }
}

/** They read on through the night, find dead links, and do not wait long. */
function sendCrawlers(world: SiteWorld, dice: Dice): void {
  const [route, bots] = [world.site.routes[0], dice.pick([1, 12])];
  const crawl = (): void => {
    const how = dice.pick([{}, {}, { ending: "notFound" } as const, { patienceMs: 1 }]);
    const [client, path] = [`203.0.115.${dice.below(bots)}`, `/item/${dice.below(5000)}`];
    world.send({ client, route, path, ...BOT, ...how });
  };
  repeat(world, drawSpan(world, dice, 200_000), () => drawGapMs(dice, 400), crawl);
}

/** HAProxy counts no addresses. There such a bot is a limit of the watch, unless visitors come. */
function sendBrokenBot(world: SiteWorld, dice: Dice): void {
  const { server, visitGapMs, routes } = world.site;
  const path = dice.pick(["/feed/%00", "/news?page=-1"]);
  const request = { client: "203.0.116.1", route: routes[0], path, ...BOT } as const;
  const isHidden = (): boolean => server === "haproxy" && (visitGapMs > 1000 || world.isNight);
  const [gapMs, ask] = [dice.pick([200, 1000]), () => world.send({ ...request, ending: "failed" })];
  repeat(
    world,
    drawSpan(world, dice, 120_000),
    () => gapMs,
    () => void (isHidden() || ask()),
  );
}

/** They look for known holes, and the server's own allow list refuses some of that. */
function sendScanners(world: SiteWorld, dice: Dice): void {
  for (let count = dice.between(1, 3); count > 0; count--) {
    const request = { client: `203.0.117.${count}`, route: world.site.routes[0], ...BOT };
    const isBlocked = world.site.hasAllowList;
    const scan = (): void => {
      const ending = dice.pick(["notFound", "notFound", "denied", "bare"] as const);
      world.send({ ...request, path: `/.env${dice.below(500)}`, ending, isBlocked });
    };
    repeat(world, drawSpan(world, dice, 30_000), () => dice.between(20, 200), scan);
  }
}

function sendBlocked(world: SiteWorld, dice: Dice): void {
  const [bots, gapMs] = [dice.pick([1, 4, 20, 60_000]), dice.pick([200, 1500, 6000])];
  const request = { route: world.site.routes[0], patienceMs: 8000, isBlocked: true };
  const crawl = () => world.send({ ...request, client: addressOf("198.18", dice.below(bots)) });
  const span = dice.happens(500) ? wholeDay(world) : drawSpan(world, dice, 200_000);
  repeat(world, span, () => drawGapMs(dice, gapMs), crawl);
}

function sendHalfOpen(world: SiteWorld, dice: Dice): void {
  const [sources, gapMs] = [dice.pick([1, 254, 60_000]), dice.pick([100, 2000])];
  const request = { route: world.site.routes[0], ...BOT, isHalfOpen: true };
  const knock = () => world.send({ ...request, client: addressOf("198.19", dice.below(sources)) });
  repeat(world, drawSpan(world, dice, 200_000), () => drawGapMs(dice, gapMs), knock);
}

const BOT = { patienceMs: 5000, isAnonymous: true } as const;

/** A request whose outcome the judge gets. */
function visit(world: SiteWorld, request: Request, then?: (isServed: boolean) => void): void {
  const at = world.clock.nowMs;
  world.send(request, (ok) => {
    world.outcomes.push({ at, ok, endedAt: world.clock.nowMs });
    then?.(ok);
  });
}

function repeat(world: SiteWorld, span: Span, gapMs: () => number, act: () => void): void {
  const next = (): void => {
    if (!isWithin(span, world.clock.nowMs)) return;
    act();
    world.clock.after(gapMs(), next);
  };
  world.clock.at(span[0] + gapMs(), next);
}

function wholeDay({ site }: SiteWorld): Span {
  return [0, site.lengthMs];
}

function drawSpan({ site }: SiteWorld, dice: Dice, mostMs: number): Span {
  const fromMs = dice.below(site.lengthMs - 30_000);
  return [fromMs, fromMs + dice.between(Math.floor(mostMs / 5), mostMs)];
}

function routeOf({ site: { routes } }: SiteWorld, kind: Route["kind"]): Route {
  return routes.find((one) => one.kind === kind) ?? routes[0];
}

function pathOf({ site }: SiteWorld, dice: Dice, route: Route, page: string): string {
  return route.path + (site.application.hasIds ? `items/${dice.below(1_000_000)}` : page);
}

/** The address of a visitor. */
function pick({ site }: SiteWorld, dice: Dice): string {
  return addressOf("10.1", dice.below(site.addressCount));
}

function addressOf(network: string, host: number): string {
  return `${network}.${host >> 8}.${host & 255}`;
}
