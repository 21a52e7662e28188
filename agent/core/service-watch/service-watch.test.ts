import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  ADDRESS_ONLY,
  type Departure,
  type ServiceAnswer,
  type Subject,
  subjectKey,
} from "../model/index.ts";
import {
  decideMove,
  listBlindSpots,
  listFaults,
  NOT_WATCHED,
  noteAnswers,
  noteLinkDown,
  noteNews,
  reviewEvidence,
  type ServiceWatch,
} from "./index.ts";
import { SUSPECTS_MAX } from "./watch-state.ts";

type Outcome = ServiceAnswer["outcome"];
type Name = "gateway" | "members" | "page" | "other" | "way" | "clients";
/** Answers of one host that differ from `ok`. A list is repeated in turn. */
type Answers = Partial<Record<Name, Outcome | readonly Outcome[]>>;

const TICK_MS = 250;

function subjectOf(name: Name, isServing: boolean): Subject {
  const way = { resource: "web", name: "10.0.0.9", port: 80 };
  if (name === "way") return { ...way, kind: isServing ? "wayBack" : "wayIn" };
  if (name === "clients") return { ...way, kind: "clients" };
  return { kind: name === "other" ? "page" : name, resource: "web", name, port: 80 };
}

/** Two hosts that ask four times a second, and move the service as the verdict says. */
class TwoHosts {
  watches: [ServiceWatch, ServiceWatch] = [NOT_WATCHED, NOT_WATCHED];
  departure: Departure | null = null;
  serving: 0 | 1 = 0;
  movesAt: number[] = [];
  now = 0;
  isEligible = true;
  isBanned = false;
  /** Detail of the standby's answers about the way in. */
  wayDetail = "";

  run(ms: number, a: Answers = {}, b: Answers = {}): this {
    for (const end = this.now + ms; this.now < end; ) {
      this.now += TICK_MS;
      this.#ask(0, a);
      this.#ask(1, b);
      this.departure = decideMove(this.departure, [this.#host(0), this.#host(1)], this.now);
      if (this.departure?.hold && this.departure.node === `${this.serving}` && !this.isBanned) {
        this.serving = this.serving === 0 ? 1 : 0;
        this.movesAt.push(this.now);
      }
    }
    return this;
  }

  faults(at: 0 | 1): readonly string[] {
    const { here, there } = this.watches[at];
    return listFaults(here, there).map(
      ({ standing, isShared }) => `${standing.subject.kind}${isShared ? " shared" : ""}`,
    );
  }

  #ask(at: 0 | 1, given: Answers): void {
    const isServing = this.serving === at;
    const names = ["gateway", "members", "page", "other", "way", "clients"] as const;
    const answers = names.map((name): ServiceAnswer => {
      const told = name === "clients" && !isServing ? "gone" : (given[name] ?? "ok");
      const outcome = [told].flat().at((this.now / TICK_MS) % [told].flat().length) ?? "ok";
      const detail = name === "way" && !isServing ? this.wayDetail : "";
      return { ...ANSWER, subject: subjectOf(name, isServing), outcome, detail };
    });
    const former = { ...ANSWER, subject: subjectOf("way", !isServing), outcome: "gone" } as const;
    const noted = noteAnswers(this.watches[at], [former, ...answers], this.now);
    const { watch, news } = reviewEvidence(noted, this.now);
    this.watches[at] = watch;
    const other = at === 0 ? 1 : 0;
    this.watches[other] = noteNews(this.watches[other], news, this.now);
  }

  #host(at: 0 | 1) {
    const view = at === 0 ? this.watches[0].here : this.watches[0].there;
    return { node: `${at}`, view, isServing: this.serving === at, isEligible: this.isEligible };
  }
}

const ANSWER = { detail: "", askedMsAgo: 0, goodMsAgo: null };
const settled = (): TwoHosts => new TwoHosts().run(5000);

suite("service watch: one fault", () => {
  const error = { page: "serverError" } as const;
  const closed = { way: "noAnswer" } as const;
  const quiet = { clients: "quiet" } as const;
  const unlisted = { page: "gone", other: "gone", way: "gone", clients: "gone" } as const;
  // Answers of the active host and of the standby; moves; faults of the first one before a move.
  const rows: readonly (readonly [string, Answers, Answers, number, string[]?])[] = [
    ["errors on the active host", error, {}, 1],
    ["an expired certificate", { page: "expired" }, {}, 1],
    ["a page that has gone missing", { page: "notFound" }, {}, 1],
    ["errors against a missing page", error, { page: "notFound" }, 1],
    ["every second answer an error", { page: ["ok", "serverError"] }, {}, 1],
    ["no route", { gateway: "noRoute" }, {}, 1],
    ["members refuse", { members: "refused" }, {}, 1],
    ["the address is closed", quiet, closed, 1],
    ["no ARP for the address", quiet, { way: "noNeighbour" }, 1],
    ["clients from outside are dropped", { clients: "dropped" }, {}, 1],
    ["a dead network on one side", { ...closed, ...quiet, gateway: "noAnswer" }, closed, 1],
    ["one more fault than the standby", { ...error, other: "cut" }, error, 1],
    ["a port that the active host's files have lost", unlisted, { way: "refused" }, 1],
    ["a port that the standby's files have lost", { way: "refused" }, unlisted, 0, []],
    ["errors on both", error, error, 0, ["page shared"]],
    ["every second answer on both", { page: ["ok", "cut"] }, { page: ["cut", "ok"] }, 0],
    ["a missing page on both", { page: "notFound" }, { page: "notFound" }, 0, []],
    ["different faults", error, { other: "serverError" }, 0, ["page"]],
    ["errors on the standby", {}, error, 0, []],
    ["the standby's port is closed too", { ...error, ...closed }, {}, 0, ["page"]],
    ["the standby alone is shut out", {}, closed, 0, []],
    ["the standby's questions do not leave it", quiet, { way: "unsent" }, 0, []],
    ["neither reaches the other", { ...closed, ...quiet }, closed, 0, ["wayIn shared"]],
    ["the standby has no network", { ...closed, ...quiet }, { ...closed, gateway: "lossy" }, 0, []],
    [
      "luck in one direction",
      { ...quiet, way: ["ok", "ok", "ok", "ok", "ok", "stalled"] },
      { way: "stalled" },
      0,
    ],
    ["dropped clients, and no word from the standby", { clients: "dropped", way: "late" }, {}, 0],
    ["slow answers", { page: ["late", "slow"] }, {}, 0, []],
    ["one error in five", { page: ["ok", "ok", "ok", "ok", "serverError"] }, {}, 0, []],
    ["a standby that is slow", error, { page: "slow" }, 0, ["page"]],
  ];
  for (const [name, active, standby, moves, faults] of rows) {
    test(`${name}: ${moves === 0 ? "nothing moves" : "it moves within 3 s"}`, () => {
      const hosts = settled().run(moves === 0 ? 60_000 : 3000, active, standby);
      assert.equal(hosts.movesAt.length, moves);
      if (faults !== undefined) assert.deepEqual(hosts.faults(0), faults);
    });
  }

  test("a port that both hosts open for the address alone is no fault of the standby", () => {
    assert.deepEqual(new TwoHosts().run(10_000, closed).faults(1), ["wayBack"]);
    const hosts = Object.assign(new TwoHosts(), { wayDetail: ADDRESS_ONLY }).run(10_000, closed);
    assert.deepEqual(hosts.faults(1), []);
    assert.equal(hosts.run(3000, { ...closed, ...error }).movesAt.length, 1);
  });

  test("what both hosts never had is no fault while a restarted peer still confirms it", () => {
    const unrouted = { gateway: "noRoute" } as const;
    const hosts = new TwoHosts().run(10_000, unrouted, unrouted);
    hosts.watches[1] = NOT_WATCHED;
    for (let tick = 0; tick < 20; tick++) {
      assert.deepEqual(hosts.run(TICK_MS, unrouted, unrouted).faults(0), [], `tick ${tick}`);
    }
  });

  test("a fault of less than a second is not one", () => {
    assert.deepEqual(settled().run(750, error).run(5000).movesAt, []);
  });

  test("an error that both always gave is no fault, unless their members are down", () => {
    assert.deepEqual(new TwoHosts().run(5000, error, error).faults(0), []);
    const down = { ...error, members: "refused" } as const;
    assert.deepEqual(new TwoHosts().run(5000, down, down).faults(0), [
      "members shared",
      "page shared",
    ]);
  });

  test("a page that wants a client certificate does not hide a closed port", () => {
    const cut = { page: "cut" } as const;
    const hosts = new TwoHosts().run(5000, cut, cut);
    assert.equal(hosts.run(3000, { ...cut, ...quiet }, { ...cut, ...closed }).movesAt.length, 1);
  });

  test("a page that the standby gets first moves nothing; one that it lacks is its fault", () => {
    assert.deepEqual(new TwoHosts().run(9000, { page: "notFound" }).movesAt, []);
    assert.deepEqual(new TwoHosts().run(9000, {}, { page: "notFound" }).faults(1), ["page"]);
  });

  test("the host that recovers first from a common fault is not better at once", () => {
    const hosts = settled().run(5000, error, error).run(10_000, error);
    assert.deepEqual(hosts.movesAt, []);
    assert.equal(hosts.run(5000, error).movesAt.length, 1);
  });

  test("a standby that is shut out names it, and takes over once the clients stay away", () => {
    const hosts = settled().run(9000, {}, closed);
    assert.equal(listBlindSpots(hosts.watches[1].here, hosts.watches[1].there).length, 1);
    assert.equal(hosts.run(2000, quiet, closed).movesAt.length, 1);
  });

  test("a port that is closed between the hosts and open to clients is intended", () => {
    const hosts = settled().run(20_000, closed, closed);
    assert.deepEqual(hosts.run(9000, { ...closed, ...quiet }, closed).faults(0), []);
  });

  test("a host that may not take over gets no verdict", () => {
    const hosts = Object.assign(settled(), { isEligible: false });
    assert.equal(hosts.run(9000, error).departure, null);
  });

  test("a verdict that a ban overrules ends with its cause, and damps nothing", () => {
    const hosts = Object.assign(settled(), { isBanned: true });
    assert.equal(hosts.run(9000, error).departure?.hold, "leaving");
    assert.equal(hosts.run(1000).departure, null);
  });

  test("a host whose link flaps is left, unless the other's link has gone down too", () => {
    for (const [failures, moves] of [
      [[2, 0], 1],
      [[1, 0], 0],
      [[3, 1], 0],
    ] as const) {
      const hosts = settled();
      for (const at of [0, 1] as const) {
        for (let count = 0; count < failures[at]; count++) {
          hosts.watches[at] = noteLinkDown(hosts.watches[at], "eth0", hosts.now);
        }
      }
      assert.equal(hosts.run(3000).movesAt.length, moves);
    }
  });
});

suite("service watch: damping", () => {
  const follow = (hosts: TwoHosts, ms: number, fault: Answers): TwoHosts => {
    for (const end = hosts.now + ms; hosts.now < end; ) {
      hosts.run(TICK_MS, hosts.serving === 0 ? fault : {}, hosts.serving === 1 ? fault : {});
    }
    return hosts;
  };

  test("a fault that follows the address moves it ever more rarely", () => {
    const { movesAt } = follow(settled(), 300_000, { page: "stalled" });
    const gaps = movesAt.slice(1).map((at, index) => at - (movesAt[index] ?? 0));
    assert.deepEqual(
      gaps.map((gap) => Math.floor(gap / 15_000)),
      [1, 2, 4, 8],
    );
  });

  test("dropped clients move it once", () => {
    assert.equal(follow(settled(), 300_000, { clients: "dropped" }).movesAt.length, 1);
  });

  test("the preference lasts as long as the fault, then ends without a move", () => {
    const hosts = settled().run(120_000, { gateway: "noRoute" });
    assert.equal(hosts.departure?.hold, "away");
    assert.equal(hosts.run(20_000).departure?.hold, null);
    assert.equal(hosts.movesAt.length, 1);
  });

  test("the preference ends when somebody moves the service back", () => {
    const hosts = settled().run(3000, { gateway: "noRoute" });
    hosts.serving = 0;
    assert.equal(hosts.run(TICK_MS).departure?.hold, null);
  });
});

suite("service watch: pace", () => {
  test("calm while all is well, close after one late answer, and calm again", () => {
    const hosts = settled();
    const paces = () => hosts.watches.map(({ focus }) => focus.pace);
    assert.deepEqual(paces(), ["calm", "calm"]);
    hosts.run(TICK_MS, { page: "late" });
    assert.deepEqual(paces(), ["close", "close"]);
    assert.deepEqual(hosts.watches[1].focus.suspects, [subjectKey(subjectOf("page", false))]);
    hosts.run(3000);
    assert.deepEqual(paces(), ["calm", "calm"]);
  });

  test("a fault that lasts is asked about warily", () => {
    assert.equal(settled().run(9000, {}, { page: "cut" }).watches[0].focus.pace, "wary");
  });

  test("only a few of many suspects are asked closely", () => {
    const answers = Array.from({ length: 100 }, (_, port): ServiceAnswer => {
      return { ...ANSWER, subject: { ...subjectOf("page", true), port }, outcome: "cut" };
    });
    const { watch } = reviewEvidence(noteAnswers(NOT_WATCHED, answers, 0), 0);
    assert.equal(watch.focus.suspects.length, SUSPECTS_MAX);
  });
});
