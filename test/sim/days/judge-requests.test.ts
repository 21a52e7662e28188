import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { Dice } from "../dice.ts";
import { type Application, PLAIN } from "./application.ts";
import { composeSite, type Route } from "./compose-site.ts";
import type { WatchRequest } from "./day-ledger.ts";
import { judgePaths, judgeRefusals, judgeSeries } from "./judge-requests.ts";
import { type Request, SiteWorld } from "./site-world.ts";

const MAIN: Route = {
  ...{ kind: "pages", site: "shop.example", path: "/", group: "app", isNamed: true },
  answerMs: [2, 20],
};
const API: Route = { ...MAIN, path: "/api/", group: "api" };
const TASK: Route = { ...MAIN, kind: "effect", path: "/ticket", isExact: true };

function newWorld(application: Partial<Application> = {}): SiteWorld {
  const dice = new Dice(1, "test");
  const site = { ...composeSite(1, dice), application: { ...PLAIN, ...application } };
  const world = new SiteWorld({ ...site, routes: [MAIN, API, TASK] }, null, dice);
  world.holder = 0;
  return world;
}

function probe(world: SiteWorld, route: Route, at: number, more: Partial<WatchRequest> = {}) {
  const request = { at, side: 1, route, path: route.path, status: 200, tookMs: 2 } as const;
  world.ledger.watchRequests.push({ ...request, ...more });
  return world;
}

/** A world in which one client has sent this request at the start. */
function afterClient(route: Route, how: Partial<Request>): SiteWorld {
  const world = newWorld();
  world.send({ client: "10.1.0.1", route, patienceMs: 8000, ...how });
  return world;
}

suite("the judge of the watch's requests", () => {
  test("permits the root and the operator's paths, and no path of a client", () => {
    const world = newWorld({ ownPaths: ["/health"] });
    assert.deepEqual(judgePaths(probe(probe(world, MAIN, 0), MAIN, 0, { path: "/health" })), []);
    assert.match(judgePaths(probe(world, MAIN, 0, { path: "/cart" })).join(), /only clients/);
  });

  for (const [name, how, isPermitted] of [
    ["was served", {}, false],
    ["was impatient", { patienceMs: 1 }, false],
    ["got 404", { ending: "notFound" }, false],
    ["got 500", { ending: "failed" }, true],
    ["waits", { answerMs: 30_000 }, true],
  ] as const) {
    test(`${isPermitted ? "permits" : "forbids"} a prefix and a series if a client ${name}`, () => {
      const world = afterClient(API, how);
      for (const at of [2000, 3000, 4000, 5000]) probe(world, API, at);
      assert.equal(judgePaths(world).length === 0, isPermitted);
      assert.equal(judgeSeries(world).length === 0, isPermitted);
    });
  }

  test("a failure permits no other prefix, no exact location, and nothing a minute later", () => {
    const failed = (route: Route) => afterClient(route, { ending: "failed" });
    assert.match(judgePaths(probe(failed(MAIN), API, 2000)).join(), /no client has missed/);
    assert.match(judgePaths(probe(failed(TASK), TASK, 2000)).join(), /exact location.*effect/);
    assert.match(judgePaths(probe(failed(API), API, 61_000)).join(), /no client has missed/);
  });

  test("a refusal leaves that host one request for that backend", () => {
    const world = probe(newWorld({ ownPaths: ["/health"] }), MAIN, 0, { status: 401 });
    for (const at of [1000, 2000]) {
      probe(world, API, at);
      probe(world, MAIN, at, { side: 0 });
      probe(world, MAIN, at, { path: "/health" });
    }
    assert.deepEqual(judgeRefusals(probe(world, MAIN, 3000)), []);
    assert.match(judgeRefusals(probe(world, MAIN, 4000)).join(), /gets 401, and sends 2 more/);
  });
});

suite("an application with a lock-out", () => {
  test("refuses the clients of a host after five requests of it without credentials", () => {
    const world = newWorld({ login: { status: 401, isRootPublic: true, lockedStatus: 403 } });
    const ask = (side: 0 | 1, isAnonymous: boolean) =>
      world.answer(side, { route: API, isAnonymous }).status;
    for (let count = 0; count < 5; count++) {
      assert.deepEqual([ask(1, false), ask(1, true)], [undefined, 401]);
    }
    assert.deepEqual([ask(1, false), ask(0, false)], [403, undefined]);
  });
});
