import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { ServedListener, ServedPage } from "../../../base/index.ts";
import {
  BODY_ONLY,
  type ClientReport,
  LOSS_TESTED,
  type ServiceAnswer,
  UNKNOWN_SHARE,
} from "../model/index.ts";
import { type Probe, type ProbeContext, planProbes, SUBJECTS_MAX } from "./plan-probes.ts";
import { beatMs, countMs } from "./probe-schedule.ts";
import { type ProberEvent, stepProber } from "./prober.ts";
import { NO_PROBES, type Reply } from "./prober-state.ts";
import { addAnswer, type Track } from "./tracks.ts";
import { areSuccessesCounted, type TrafficSample } from "./traffic.ts";

const LOG = { file: "log", format: [{ field: "path" } as const] };
const DAY_MS = 86_400_000;

function pageOf(path: string, more: Partial<ServedPage> = {}): ServedPage {
  return { site: "www", path, group: "app", log: LOG.file, ...more };
}

function contextOf(
  listeners: readonly Partial<ServedListener>[],
  more: Partial<ProbeContext> = {},
): ProbeContext {
  const whole = listeners.map((one): ServedListener => {
    return { host: "*", port: 80, speaks: "http", pages: [pageOf("/")], ...one };
  });
  const names = whole.flatMap(({ pages }) => pages.flatMap(({ group }) => group ?? []));
  const groups = [...new Set(["app", ...names])].map((name) => ({ name, members: [] }));
  return {
    servers: [{ resource: "web", runsHere: true, runsThere: true }],
    addresses: [{ ip: "192.0.2.20", nic: "", holder: "here", peerIp: "192.0.2.19" }],
    known: [{ resource: "web", pid: null, listeners: whole, groups, logs: [LOG] }],
    ...{ paths: [], skipped: [], movesRoutes: false, ...more },
  };
}

/** Good answers and errors in each second, by path. */
type Clients = Readonly<Record<string, readonly [good: number, bad: number, notFound?: number]>>;

type Sample = TrafficSample["servers"][number];

/** The prober of one host, whose probes end at once, or never. */
class Host {
  prober = NO_PROBES;
  now = 0;
  /** Connections in each second that get no answer. */
  waiting = 0;
  /** The groups of backends for which those connections wait. */
  awaited: readonly string[] = [];
  /** Static files that are served in each second, under the first path. */
  files = 0;
  /** More facts of each sample: about the server, and about each of its parts. */
  server: Partial<Sample> = {};
  part: Partial<Sample["parts"][number]> = {};
  detail = "";
  status = 0;
  /** The last report of the host that had the address. */
  peer: ClientReport | null = null;
  readonly pages: { readonly path: string; readonly at: number; readonly wantsBody: boolean }[] =
    [];
  readonly answers: ServiceAnswer[] = [];
  /** The impacts of all answers, and of all findings about the counts. */
  readonly impacts = new Set<string>();
  #count = { arrived: 0, answered: 0, acknowledged: 0 };
  #reply: (probe: Probe) => Reply["outcome"] | null = () => "ok";

  constructor(context: ProbeContext) {
    this.#step({ kind: "planned", context });
  }

  run(ms: number, clients: Clients = {}, reply = this.#reply): this {
    this.#reply = reply;
    for (const end = this.now + ms; this.now < end; ) {
      this.now = Math.min(
        this.now + beatMs(this.prober, this.now),
        this.now - (this.now % 1000) + 1000,
      );
      this.#step({ kind: "beat", peer: this.peer });
      if (this.now % 1000 !== 0) continue;
      const cheap = this.files > 0 && { cheap: { good: this.files, bad: 0 } };
      const parts = Object.entries(clients).map(([name, [good, bad, notFound = 0]], at) => ({
        name,
        good: good + (at === 0 ? this.files : 0),
        ...(at === 0 && cheap),
        ...this.part,
        bad,
        notFound,
      }));
      const [good, bad] = [
        parts.reduce((n, one) => n + one.good + one.notFound, 0),
        parts.reduce((n, one) => n + one.bad, 0),
      ];
      const kernel = { opened: good + bad + this.waiting, dropped: 0, sent: 0, resent: 0 };
      const servers = [
        { resource: "web", isBlind: false, good, bad, parts, ...cheap, ...this.server },
      ];
      this.#step({ kind: "sampled", sample: { kernel, servers } });
    }
    return this;
  }

  focus(kind: string, everyMs: number): this {
    const turns = [...this.prober.turns].filter(([, { probe }]) => probe.subject.kind === kind);
    this.#step({ kind: "focused", focus: turns.map(([key]) => ({ key, everyMs })) });
    return this;
  }

  plan(context: ProbeContext): this {
    this.#step({ kind: "planned", context });
    return this;
  }

  /** For some seconds, ten clients a second come to port 80, and a server answers them or none. */
  knock(seconds: number, isAnswered: boolean, isDropped = false): this {
    for (let second = 0; second < seconds; second++) {
      this.now += 1000;
      this.#step({ kind: "beat", peer: null });
      const dropped = isDropped ? 10 : 0;
      const kernel = { opened: isAnswered ? 10 : 0, dropped, sent: 0, resent: 0 };
      this.#step({ kind: "sampled", sample: { kernel, servers: [] } });
      const answered = this.#count.answered + kernel.opened;
      this.#count = { arrived: this.#count.arrived + 10, answered, acknowledged: answered };
      this.#step({ kind: "counted", ports: [{ ip: "192.0.2.20", port: 80, ...this.#count }] });
    }
    return this;
  }

  /** The last word on a kind of subject. */
  last(kind: string, name = ""): string {
    const answer = this.answers.findLast(
      ({ subject }) => subject.kind === kind && subject.name.endsWith(name),
    );
    return `${answer?.outcome} ${answer?.impact}`;
  }

  #step(event: ProberEvent): void {
    const { prober, orders, answers } = stepProber(this.prober, event, this.now);
    this.prober = prober;
    this.answers.push(...answers);
    for (const { impact } of [...answers, ...prober.erring]) this.impacts.add(impact);
    for (const { id, probe, wantsBody, wantsWaiting, isHandshake } of orders) {
      if (probe.means.kind === "page" && !isHandshake)
        this.pages.push({ path: probe.means.path, at: this.now, wantsBody });
      const outcome = this.#reply(probe);
      const isAwaited = wantsWaiting && this.awaited.includes(probe.subject.name);
      if (outcome !== null)
        this.#step({
          kind: "replied",
          id,
          reply: { outcome, detail: this.detail, status: this.status, isAwaited },
        });
    }
  }
}

const ofPages = (outcome: Reply["outcome"] | null) => (probe: Probe) =>
  probe.means.kind === "page" ? outcome : "ok";

suite("the probes of a node", () => {
  const listPages = (context: ProbeContext) =>
    planProbes(context, []).flatMap(({ subject }) => (subject.kind === "page" ? subject : []));

  for (const [name, more] of [
    ["deleted", { servers: [], known: [] }],
    ["disabled", { servers: [{ resource: "web", runsHere: false, runsThere: false }] }],
  ] as const) {
    test(`the clients of a ${name} server are not taken for those of an unknown one`, () => {
      const host = new Host(contextOf([{}])).knock(30, true);
      host.plan(contextOf([{}], more)).knock(20, false);
      assert.deepEqual(host.prober.otherPorts, []);
    });
  }

  test("a lasting fault is confirmed even if no burst follows its first probe", () => {
    const host = new Host(contextOf([{}])).run(30_000);
    host.run(600_000, {}, ({ means }) => (means.kind === "way" ? "noAnswer" : "ok"));
    const answers = host.answers.filter(({ subject }) => subject.kind === "wayBack");
    const track = answers.reduce<Track | undefined>(
      (known, answer, at) => addAnswer(known, answer, at * 10_000),
      undefined,
    );
    assert.equal(track?.outcome, "noAnswer");
    assert.ok(answers.length < 10, `${answers.length} reports of 60 probes`);
  });

  test("an unknown port whose few seconds of steady clients are dropped is watched", () => {
    const host = new Host(contextOf([{}], { known: [] })).knock(5, true).knock(3, false, true);
    assert.equal(host.last("clients"), "dropped none");
  });

  test("the port of a deleted server is watched again once another program serves there", () => {
    const host = new Host(contextOf([{}])).knock(30, true);
    host.plan(contextOf([{}], { servers: [], known: [] })).knock(20, false);
    assert.deepEqual(host.knock(700, true).prober.otherPorts, [{ ip: "192.0.2.20", port: 80 }]);
  });

  test("only listeners that clients of the service reach are probed", () => {
    const hosts = ["*", "0.0.0.0", "::", "127.0.0.1", "192.0.2.20", "192.0.2.18"];
    const pages = listPages(contextOf(hosts.map((host, port) => ({ host, port }))));
    assert.deepEqual(
      pages.map(({ port }) => port),
      [0, 1, 4],
    );
  });

  test("the pages that the operator has given to a unit are its routine probes", () => {
    const pages = [{ site: "", path: "/status", isChosen: true }];
    const host = new Host(contextOf([{ pages }])).run(70_000);
    assert.deepEqual(new Set(host.pages.map(({ path }) => path)), new Set(["/status"]));
  });

  test("an operator's path stands for the clients of the prefix above it", () => {
    const context = contextOf([{ pages: [pageOf("/"), pageOf("/api/")] }], {
      paths: ["/api/ping"],
    });
    const page = planProbes(context, []).find(({ subject }) => subject.kind === "page");
    assert.deepEqual(page?.parts, ["/api/"]);
  });

  test("paths that are set replace those of the files", () => {
    const [page] = listPages(contextOf([{}], { paths: ["/health"] }));
    assert.equal(page?.name, "http://www/health");
  });

  test("a port or a path that is left out takes its backends along", () => {
    const listeners = [
      { pages: [pageOf("/", { group: "other" }), pageOf("/shop/a")] },
      { port: 81 },
    ];
    const probes = planProbes(contextOf(listeners, { skipped: ["81", "/shop"] }), []);
    const ofServer = probes.flatMap(({ subject }) => (subject.resource ? subject : []));
    assert.deepEqual(
      ofServer.map(({ kind, port }) => `${kind} ${port}`),
      ["members 0", "page 80", "wayBack 80", "clients 80"],
    );
    assert.equal(ofServer[0]?.name, "other");
  });

  test("thousands of ports reach the limit, and the usual one comes first", () => {
    const pages = listPages(contextOf(Array.from({ length: 5000 }, (_, port) => ({ port }))));
    assert.deepEqual([pages.length, pages[0]?.port], [SUBJECTS_MAX, 80]);
  });

  for (const length of [1, 24]) {
    test(`with ${length} paths a host sends under 5,000 a day, with clients or without`, () => {
      const pages = Array.from({ length }, (_, at) => pageOf(at === 0 ? "/" : `/part${at}/`));
      const countIn = (clients: Clients): number =>
        new Host(contextOf([{ pages }])).run(300_000, clients).pages.length;
      assert.ok((countIn({}) * DAY_MS) / 300_000 < 5000);
      assert.equal(countIn({ "/": [5, 0] }), 10);
    });
  }

  const pathsOf = ({ pages }: Host): readonly string[] => [
    ...new Set(pages.map((one) => one.path)),
  ];

  for (const [name, page] of [
    ["looks like an action", pageOf("/logout")],
    ["looks like an action in camel case", pageOf("/sendReminders")],
    ["is an exact location", pageOf("/ticket", { isExact: true })],
  ] as const) {
    test(`a path that ${name} is never requested, even if clients fail there`, () => {
      const host = new Host(contextOf([{ pages: [pageOf("/"), page] }])).run(100_000);
      host.run(20_000, { [page.path]: [5, 0] }).run(20_000, { [page.path]: [0, 5] });
      assert.deepEqual(pathsOf(host), ["/"]);
    });
  }

  for (const pages of [[pageOf("/"), pageOf("/api/")], [pageOf("/api/")]]) {
    test(`of ${pages.length} paths only / is requested while clients are served or absent`, () => {
      const host = new Host(contextOf([{ pages }])).run(100_000);
      host.run(60_000, { "/api/": [5, 0] }).run(300_000);
      assert.deepEqual(pathsOf(host), ["/"]);
      const gaps = host.pages.slice(1).map(({ at }, last) => at - (host.pages[last]?.at ?? 0));
      assert.ok(gaps.filter((ms) => ms < 4000).length <= 1, gaps.join());
    });
  }

  test("a prefix is requested while clients fail there, and its result ends with that", () => {
    const host = new Host(contextOf([{ pages: [pageOf("/"), pageOf("/api/")] }]));
    host.run(20_000, { "/api/": [5, 0] }).run(3000, { "/api/": [0, 5] }, ofPages("serverError"));
    assert.deepEqual(host.prober.report.clients?.troubledPages, ["page web http://www/api/ 80"]);
    const { length } = host.run(20_000, { "/api/": [5, 0] }, ofPages("ok")).pages;
    assert.equal(host.last("page", "/api/"), "gone none");
    host.focus("page", 1000).run(60_000, { "/api/": [5, 0] });
    assert.ok(host.pages.slice(length).every(({ path }) => path === "/"));
  });

  test("the standby requests a prefix of its own files only while the other host asks", () => {
    const addresses = [{ ip: "192.0.2.20", nic: "", holder: "there", peerIp: "" }] as const;
    const keys = ["/api/", "/s/secret"].map((path) => `page web http://www${path} 80`);
    const peerPages = Object.fromEntries(keys.map((key) => [key, "wanted"] as const));
    const after = (peerTroubledPages: readonly string[]) => {
      const more = { addresses, peerPages, peerTroubledPages };
      return new Host(contextOf([{ pages: [pageOf("/"), pageOf("/api/")] }], more)).run(90_000);
    };
    assert.deepEqual(pathsOf(after([])), ["/"]);
    assert.deepEqual(pathsOf(after(keys)).toSorted(), ["/", "/api/"]);
  });

  for (const [status, outcome] of [
    [401, "ok"],
    [403, "notFound"],
    [429, "ok"],
  ] as const) {
    test(`after a ${status} a backend gets one request an hour, but for the operator's`, () => {
      const countOf = (paths: readonly string[], ms: number): number => {
        const context = contextOf([{ pages: [pageOf("/"), pageOf("/api/")] }], { paths });
        const host = Object.assign(new Host(context), { status }).run(5000, {}, ofPages(outcome));
        return host
          .focus("page", 5000)
          .run(20_000, { "/api/": [0, 5] })
          .run(ms).pages.length;
      };
      assert.deepEqual([countOf([], 3_500_000), countOf([], 3_700_000)], [1, 2]);
      assert.ok(countOf(["/"], 60_000) > 10);
    });
  }

  test("a certificate that expires is seen, although the backend gets no request", () => {
    const host = Object.assign(new Host(contextOf([{}])), { status: 401 }).run(5000);
    host.status = 0;
    assert.match(host.run(60_000, {}, ofPages("expired")).last("page"), /^expired/);
    assert.match(host.run(60_000, {}, ofPages("ok")).last("page"), /^gone/);
    assert.equal(host.pages.length, 1);
  });

  test("a single 403 is confirmed, because no second request follows", () => {
    const host = Object.assign(new Host(contextOf([{}])), { status: 403, detail: "403" });
    const answer = host
      .run(5000, {}, ofPages("notFound"))
      .answers.find((one) => one.subject.port === 80 && one.subject.kind === "page");
    assert.equal(addAnswer(undefined, answer ?? assert.fail(), 0).outcome, "notFound");
  });

  test("the socket of a local application is a backend, whose death clients meet", () => {
    const usual = contextOf([{ pages: [{ site: "www", path: "/", log: LOG.file }] }]);
    const known = usual.known.map((one) => ({ ...one, groups: [], applications: ["/run/php"] }));
    const host = Object.assign(new Host({ ...usual, known }), { files: 20 });
    host.run(20_000, { "/": [4, 0] });
    host.run(3000, { "/": [0, 4] }, ({ means }) => (means.kind === "members" ? "refused" : "ok"));
    assert.equal(host.last("members", "/run/php"), "refused most");
  });

  test("probes stay below a rate limit, whatever the clients get", () => {
    const host = new Host(contextOf([{ pages: [pageOf("/", { spacingMs: 3000 })] }]));
    const { pages } = host
      .run(9000, { "/": [5, 0] })
      .run(60_000, { "/": [0, 5] }, ofPages("serverError"));
    const gaps = pages.slice(1).map(({ at }, before) => at - (pages[before]?.at ?? 0));
    assert.ok(gaps.length > 1 && Math.min(...gaps) > 3000, gaps.join());
  });
});

suite("probes that can eject backends", () => {
  const KEY = "page web http://www/ 80";
  const hostOf = (more: Partial<ProbeContext>) =>
    new Host(contextOf([{ pages: [pageOf("/", { canEject: true })] }], more));

  test("the active host sends only what has worked on the standby, whatever clients get", () => {
    const isSent = (peerPages: NonNullable<ProbeContext["peerPages"]>): boolean =>
      hostOf({ peerPages })
        .run(9000, { "/": [5, 0] })
        .run(60_000, { "/": [0, 5] }).pages.length > 0;
    assert.deepEqual(
      [isSent({}), isSent({ [KEY]: "fails" }), isSent({ [KEY]: "works" })],
      [false, false, true],
    );
  });

  test("the standby backs off from a path that has never worked, and reports no fault", () => {
    const addresses = [{ ip: "192.0.2.20", nic: "", holder: "there", peerIp: "" }] as const;
    const host = hostOf({ addresses })
      .run(0, {}, ofPages("serverError"))
      .focus("page", 1000)
      .run(600_000);
    assert.equal(host.pages.length, 6);
    assert.ok(host.answers.every(({ subject }) => subject.kind !== "page"));
  });

  test("a path that begins to fail on both hosts is confirmed once, and then left alone", () => {
    const host = hostOf({ paths: ["/"], peerPages: { [KEY]: "fails" } }).run(9000, { "/": [5, 0] });
    host.focus("page", 250).run(10_000, { "/": [0, 5] }, ofPages("serverError"));
    const { length } = host.pages;
    assert.equal(
      host.run(60_000, { "/": [0, 5] }).run(20_000, { "/": [5, 0] }).pages.length,
      length,
    );
    assert.equal(host.last("page"), "serverError none");
  });
});

suite("who meets a page that fails", () => {
  const served = () =>
    new Host(contextOf([{ pages: [pageOf("/"), pageOf("/api/")] }])).run(20_000, {
      "/": [20, 0],
      "/api/": [5, 0],
    });
  const rows: readonly (readonly [string, Clients, string])[] = [
    ["all answers are errors", { "/": [0, 20], "/api/": [0, 5] }, "most"],
    ["those of one path are", { "/": [20, 0], "/api/": [0, 5] }, "some"],
    ["errors come on top of as many good answers", { "/": [20, 60], "/api/": [5, 0] }, "none"],
    ["no client comes any more", {}, "unknown"],
  ];
  for (const [name, clients, impact] of rows) {
    test(`${name}: ${impact}`, () => {
      const host = served().run(2000, clients, ofPages("serverError"));
      assert.equal(
        host.last("page", impact === "some" ? "/api/" : "www/"),
        `serverError ${impact}`,
      );
    });
  }

  test("a page that clients failed at is probed again once they are served", () => {
    const host = served().run(20_000, { "/": [0, 20], "/api/": [0, 5] }, ofPages("serverError"));
    assert.equal(host.last("page", "www/"), "serverError most");
    host.run(15_000, { "/": [20, 0], "/api/": [5, 0] }, ofPages("ok"));
    const told = [...host.prober.turns.values()].filter((one) => one.probe.means.kind === "page");
    assert.deepEqual(
      told.map((one) => one.told?.impact),
      ["none", "none"],
    );
  });

  test("errors that have been as frequent since the first clients are not new", () => {
    const host = new Host(contextOf([{}])).run(6000, { "/": [20, 30] }, ofPages("serverError"));
    host.focus("page", 1000).run(4000, { "/": [8, 12] });
    assert.equal(host.last("page"), "serverError none");
  });

  test("a fault that begins long after the clients have gone is met by no known one", () => {
    const host = served().run(10_000).run(60_000, {}, ofPages("serverError"));
    assert.ok(host.answers.some(({ impact }) => impact === "unknown"));
    assert.ok(!host.impacts.has("most") && !host.impacts.has("some"));
  });

  const ofKinds = (outcomes: Record<string, Reply["outcome"]>) => (probe: Probe) =>
    outcomes[probe.means.kind] ?? "ok";
  for (const outcomes of [
    { gateway: "noAnswer", way: "noAnswer" },
    { gateway: "noRoute" },
    { members: "noAnswer" },
    { page: "serverError", members: "refused" },
  ] as const) {
    test(`absent clients are no counted failures beside ${JSON.stringify(outcomes)}`, () => {
      const { impacts } = served().run(5000, {}, ofKinds(outcomes));
      assert.deepEqual([impacts.has("unknown"), impacts.has("most")], [true, false]);
    });
  }

  test("a small site that fails is no failure of the service, however often it is retried", () => {
    const host = new Host(contextOf([{ pages: [pageOf("/"), pageOf("/old/")] }]));
    host.run(20_000, { "/": [50, 0], "/old/": [1, 0] });
    host.run(20_000, { "/": [50, 0], "/old/": [0, 90] }, ofPages("serverError"));
    assert.equal(host.last("page", "/old/"), "serverError none");
  });

  test("the 503 of planned maintenance is not counted as a failure", () => {
    const host = served().run(70_000, { "/": [0, 20] }, ofPages("maintenance"));
    assert.equal(host.last("page", "www/"), "maintenance most");
    assert.deepEqual(host.prober.erring, []);
  });

  test("errors between the rare successes of a quiet site are no outage", () => {
    const host = new Host(contextOf([{}]));
    for (let round = 0; round < 8; round++)
      host.run(1000, { "/": [1, 2] }).run(7000, { "/": [0, 2] });
    assert.ok(!host.impacts.has("most"));
  });

  test("without addresses, a bot's errors are no outage while the visitors only pause", () => {
    const usual = contextOf([{}]);
    const counters = { kind: "socket", path: "/run/haproxy.sock", prefix: "" } as const;
    const known = usual.known.map((one) => ({ ...one, logs: [], counters }));
    const host = new Host({ ...usual, known }).run(60_000, { app: [1, 1] });
    assert.ok(!host.run(12_000, { app: [0, 1] }).impacts.has("most"));
    assert.ok(host.run(6000, { app: [0, 1] }).impacts.has("most"));
  });

  test("errors in a log that misses most of the traffic are no outage", () => {
    const isOutage = (waiting: number): boolean =>
      Object.assign(served(), { waiting })
        .run(20_000, { "/": [0, 25] })
        .impacts.has("most");
    assert.deepEqual([isOutage(0), isOutage(200)], [true, false]);
  });

  test("a silent log is reported, is not called served, and probes take its place", () => {
    const host = Object.assign(served(), { waiting: 25 }).run(120_000);
    const { length } = host.pages;
    const { clients } = host.run(60_000).prober.report;
    assert.deepEqual(
      [clients?.unrecorded, clients && areSuccessesCounted(clients)],
      [["web"], false],
    );
    assert.equal(host.pages.length - length, 10);
    assert.equal(
      host.run(6000, {}, ofPages("serverError")).last("page", "www/"),
      "serverError unknown",
    );
  });

  for (const [use, outcome, clients, impact] of [
    ["spool", "unwritable", [0, 20], "most"],
    ["documents", "missing", [0, 0, 20], "most"],
    ["spool", "unwritable", [20, 0], "none"],
    ["documents", "missing", [0, 0], "none"],
  ] as const) {
    test(`${use} ${outcome}, and clients get ${clients}: ${impact}`, () => {
      const context = contextOf([{}]);
      const known = context.known.map((one) => ({ ...one, folders: [{ path: "/srv", use }] }));
      const host = new Host({ ...context, known }).run(20_000, { "/": [20, 0] });
      host.run(impact === "most" ? 4000 : 60_000, { "/": clients }, ofKinds({ folder: outcome }));
      assert.equal(host.last("workers"), `${outcome} ${impact}`);
    });
  }

  test("a gateway that alone is silent a few times has not failed", () => {
    const host = new Host(contextOf([{}])).run(1000);
    const hasFailed = (): boolean => host.answers.some(({ outcome }) => outcome === "noAnswer");
    host.focus("gateway", 2000).run(5000, {}, ofKinds({ gateway: "noAnswer" }));
    assert.equal(hasFailed(), false);
    host.run(6000);
    assert.equal(hasFailed(), true);
  });

  test("a page without an answer is stuck only if the server finishes nothing", () => {
    const isStuck = (clients: Clients): boolean =>
      served()
        .run(5000, clients, ofPages(null))
        .answers.some(({ outcome }) => outcome === "waiting");
    assert.deepEqual([isStuck({}), isStuck({ "/": [1, 0] })], [true, false]);
  });

  test("a path that fails now and then is degraded, with its share", () => {
    const { prober } = served().run(70_000, { "/": [20, 0], "/api/": [4, 1] });
    const last = prober.report.clients?.findings?.at(-1);
    assert.deepEqual([last?.subject.name, last?.detail], ["/api/", "20"]);
  });
});

suite("cheap successes beside a failing application", () => {
  const FAILS = ofPages("serverError");
  const hostOf = (files: number, context = contextOf([{}])) =>
    Object.assign(new Host(context), { files });

  for (const files of [1, 5, 50]) {
    test(`with ${files} files for each page, clients fail for as long as the pages do`, () => {
      const host = hostOf(2 * files).run(20_000, { "/": [2, 0] });
      assert.equal(host.run(2000, { "/": [0, 2] }, FAILS).last("page"), "serverError most");
      assert.equal(host.run(100_000, { "/": [0, 2] }).last("page"), "serverError most");
    });
  }

  test("a proxied path is large by its share of the pages", () => {
    const host = hostOf(100, contextOf([{ pages: [pageOf("/"), pageOf("/app/")] }]));
    host.part = { isPathServed: true };
    host
      .run(20_000, { "/": [0, 0], "/app/": [2, 0] })
      .run(2000, { "/": [0, 0], "/app/": [0, 2] }, FAILS);
    assert.equal(host.last("page", "/app/"), "serverError most");
  });

  for (const [bad, impact] of [
    [2, "none"],
    [4, "some"],
    [16, "most"],
  ] as const) {
    test(`${bad} of 20 fail: ${impact}, for good`, () => {
      const host = hostOf(0).run(20_000, { "/": [20, 0] });
      host.focus("page", 250).run(5000, { "/": [20 - bad, bad] }, FAILS);
      assert.equal(host.last("page"), `serverError ${impact}`);
      assert.equal(
        host.run(70_000, { "/": [20 - bad, bad] }).last("page"),
        `serverError ${impact}`,
      );
    });
  }

  for (const good of [5, 0]) {
    test(`after ${good} successes/s, only errors are an outage, unless they are unproven`, () => {
      const after = (isUnproven: boolean) => {
        const host = hostOf(0).run(20_000, { "/": [good, 0] });
        host.part = { unproven: isUnproven ? 5 : 0 };
        return host
          .run(
            70_000,
            { "/": [0, isUnproven ? 0 : 5] },
            ofPages(good > 0 || isUnproven ? "ok" : "serverError"),
          )
          .prober.erring.map(({ outcome, detail, impact }) => `${outcome} ${detail} ${impact}`);
      };
      assert.equal(after(false)[0], "failing 100 most");
      assert.deepEqual(after(true), [`serverError ${UNKNOWN_SHARE} none`]);
    });
  }
});

suite("probes with a body", () => {
  const KEY = "page web http://www/ 80";
  const hasFetched = ({ pages }: Host): boolean => pages.some(({ wantsBody }) => wantsBody);

  test("are a routine beside served clients, so a page that breaks off is found", () => {
    const host = Object.assign(new Host(contextOf([{}])), { part: { isPathServed: true } });
    host.run(70_000, { "/": [5, 0] });
    assert.ok(host.pages.every(({ wantsBody }) => wantsBody));
    host.detail = BODY_ONLY;
    host.run(31_000, { "/": [5, 0] }, ({ means }) => (means.kind === "page" ? "cut" : "ok"));
    assert.equal(host.last("page"), "cut unknown");
  });

  test("are asked of both hosts only while clients fail, and never for an action", () => {
    const host = new Host(contextOf([{ pages: [pageOf("/"), pageOf("/logout")] }]));
    assert.equal(
      host.run(70_000).run(20_000, { "/": [5, 0] }).prober.report.clients?.bodies,
      undefined,
    );
    host.run(2000, { "/": [0, 5], "/logout": [0, 5] });
    assert.deepEqual([hasFetched(host), host.prober.report.clients?.bodies], [true, [KEY]]);
    assert.equal(host.run(30_000, { "/": [5, 0] }).prober.report.clients?.bodies, undefined);
    assert.ok(hasFetched(new Host(contextOf([{}], { peerBodies: [KEY] })).run(1000)));
  });

  test("can eject backends only at a path that clients have fetched", () => {
    for (const isPathServed of [false, true]) {
      const context = contextOf([{ pages: [pageOf("/", { canEject: true })] }], {
        peerPages: { [KEY]: "works" },
      });
      const host = Object.assign(new Host(context), { part: { isPathServed } });
      assert.equal(
        hasFetched(host.run(9000, { "/": [5, 0] }).run(9000, { "/": [5, 1] })),
        isPathServed,
      );
    }
  });

  for (const [detail, impact] of [
    [BODY_ONLY, "most"],
    ["", "none"],
  ] as const) {
    test(`some clients give up, and HEAD ${detail ? "passes" : "waits too"}: ${impact}`, () => {
      const host = new Host(contextOf([{}])).run(20_000, { "/": [10, 0] });
      Object.assign(host, { detail, part: { abandoned: 4 } });
      assert.equal(
        host.run(5000, { "/": [6, 0] }, ofPages("stalled")).last("page"),
        `stalled ${impact}`,
      );
      host.part = {};
      assert.equal(host.run(120_000).pages.at(-1)?.wantsBody, true);
    });
  }
});

suite("a server that connects from an address of its choice", () => {
  for (const [source, holder, expected] of [
    ["192.0.2.20", "here", ["members", "page"]],
    ["192.0.2.20", "there", []],
    ["192.0.2.18", "there", ["members", "page"]],
    ["client", "here", ["members"]],
  ] as const) {
    test(`from ${source}, while the service is ${holder}: [${expected}] are probed`, () => {
      const usual = contextOf([{ pages: [pageOf("/", { source })] }]);
      const probes = planProbes(
        {
          ...usual,
          addresses: usual.addresses.map((one) => ({ ...one, holder })),
          known: usual.known.map((one) => ({
            ...one,
            groups: [{ name: "app", members: [], source }],
          })),
        },
        [],
      );
      const kinds = probes.map(({ subject }) => subject.kind);
      assert.deepEqual(
        kinds.filter((kind) => kind === "members" || kind === "page"),
        expected,
      );
    });
  }
});

suite("what clients get, whatever the cause", () => {
  const PATHS = ["/t1/", "/t2/", "/t3/"] as const;
  const contextWith = (more: Partial<ProbeContext> = {}, page: Partial<ServedPage> = {}) =>
    contextOf([{ pages: PATHS.map((path) => pageOf(path, { group: path, ...page })) }], more);
  const each = (...counts: readonly (readonly [number, number])[]): Clients =>
    Object.fromEntries(counts.map((count, at) => [PATHS[at], count]));
  const [GOOD, BAD, NONE] = [
    [4, 0],
    [0, 4],
    [0, 0],
  ] as const;
  const served = (context = contextWith()) => new Host(context).run(30_000, each(GOOD, GOOD, GOOD));
  const told = ({ prober }: Host): readonly string[] =>
    prober.erring.flatMap(({ subject, outcome, impact }) =>
      outcome === "serverError" ? [] : impact === "most" ? `all ${outcome}` : subject.name,
    );
  const failsAt = (path: string, outcome: Reply["outcome"]) => (probe: Probe) =>
    probe.subject.name.endsWith(path) && probe.means.kind === "page" ? outcome : "ok";

  for (const [name, clients, expected] of [
    ["one tenant of three fails", each(GOOD, BAD, GOOD), ["/t2/"]],
    ["two of three do", each(GOOD, BAD, BAD), ["all failing", "/t2/", "/t3/"]],
    ["every second request of one does", each(GOOD, [2, 2], GOOD), ["/t2/"]],
    ["every fourth of one does", each(GOOD, [3, 1], GOOD), []],
    ["a crawler's errors come on top", each(GOOD, [4, 9], GOOD), []],
  ] as const) {
    test(`${name}, and all probes pass: [${expected}], for as long as it lasts`, () => {
      const host = served();
      for (const ms of [10_000, 60_000, 200_000]) {
        assert.deepEqual(told(host.run(ms, clients)), expected, `after ${host.now} ms`);
      }
      assert.deepEqual(told(host.run(8000, each(GOOD, GOOD, GOOD))), []);
    });
  }

  test("a tenant that fails soon after traffic has grown keeps its share", () => {
    const host = new Host(contextWith());
    for (let round = 0; round < 6; round++)
      host.run(14_000).run(1000, each([1, 0], [1, 0], [1, 0]));
    host.run(5000, each([2, 0], [2, 0], [2, 0]));
    host.run(29_000, each([2, 0], [0, 2], [2, 0]), failsAt("/t2/", "serverError"));
    assert.deepEqual(told(host), ["/t2/"]);
  });

  test("one tenant of two is a part, also if it has the main page", () => {
    const host = new Host(contextWith()).run(30_000, each(GOOD, GOOD));
    host.focus("page", 250).run(30_000, each([0, 5], [3, 0]), failsAt("/t1/", "serverError"));
    assert.deepEqual(told(host), ["/t1/"]);
    assert.ok(!host.impacts.has("most"));
  });

  test("load that turns most clients away is an outage, once a probe is turned away too", () => {
    const overrun = [4, 12] as const;
    const host = served().run(9000, each(overrun, overrun, overrun), ofPages("busy"));
    assert.equal(told(host)[0], "all failing");
  });

  test("errors that come back soon after a failure need no probe and no fewer successes", () => {
    const host = served().run(30_000, each(GOOD, [2, 2], GOOD));
    assert.deepEqual(told(host.run(8000, each(GOOD, GOOD, GOOD))), []);
    assert.deepEqual(told(host.run(8000, each(GOOD, [4, 9], GOOD))), ["/t2/"]);
  });

  test("a crawler's errors do not prolong a failure", () => {
    const crawled = each(GOOD, [4, 4], GOOD);
    const host = new Host(contextWith()).run(70_000, crawled).run(20_000, each(GOOD, [0, 8], GOOD));
    assert.deepEqual([told(host), told(host.run(35_000, crawled))], [["/t2/"], []]);
  });

  test("a client above its rate limit sets off nothing", () => {
    const host = served(contextWith({}, { spacingMs: 200 }));
    assert.deepEqual(host.run(60_000, each([2, 30], GOOD, GOOD)).prober.erring, []);
  });

  test("bots at a part that has never worked set off nothing", () => {
    const host = new Host(contextWith());
    host.run(90_000, each(GOOD, [0, 20], GOOD), failsAt("/t2/", "serverError"));
    assert.deepEqual(told(host), []);
  });

  test("a part stays failed without clients until its probe passes, or it is left out", () => {
    const broken = () =>
      served()
        .run(10_000, each(GOOD, BAD, GOOD), failsAt("/t2/", "serverError"))
        .run(300_000, each(GOOD, NONE, GOOD));
    assert.deepEqual(told(broken()), ["/t2/"]);
    const fixed = broken().run(0, {}, ofPages("ok")).focus("page", 1000);
    assert.deepEqual(told(fixed.run(3000, each(GOOD, NONE, GOOD))), []);
    const skipped = broken().plan(contextWith({ skipped: ["/t2"] }));
    assert.deepEqual(told(skipped.run(20_000, each(GOOD, BAD, GOOD))), []);
  });

  test("a part that is never requested recovers, although spare backends stay down", () => {
    const usual = contextOf([{ pages: [pageOf("/"), pageOf("/login")] }]);
    const groups = ["app", "spare"].map((name) => ({ name, members: [] }));
    const host = new Host({ ...usual, known: usual.known.map((one) => ({ ...one, groups })) });
    host.run(30_000, { "/": GOOD, "/login": GOOD });
    host.run(20_000, { "/": GOOD, "/login": BAD }, ({ key }) =>
      /spare/.test(key) ? "refused" : "ok",
    );
    assert.deepEqual([told(host), told(host.run(60_000, { "/": GOOD }))], [["/login"], []]);
  });

  test("a failing part follows the address to a host that has never seen it work", () => {
    const sick = failsAt("/t2/", "serverError");
    const { clients } = served().run(10_000, each(GOOD, BAD, GOOD), sick).prober.report;
    const host = Object.assign(new Host(contextWith()), { peer: clients });
    assert.deepEqual(told(host.run(2000, each(GOOD, BAD, GOOD), sick)), ["/t2/"]);
  });

  test("one error right after a move is no outage, whatever failed on the other host", () => {
    const { clients } = served().run(10_000, each(BAD, BAD, BAD)).prober.report;
    const host = Object.assign(new Host(contextWith()), { peer: clients });
    assert.deepEqual(told(host.run(1000, each([0, 1], [0, 1], [0, 1]))), []);
    assert.equal(told(host.run(2000, each(BAD, BAD, BAD)))[0], "all failing");
  });

  for (const [name, more, reply, expected] of [
    [
      "clients give up, and probes hang",
      { server: { abandoned: 12 } },
      "stalled",
      ["all noAnswer"],
    ],
    ["clients give up, and probes pass", { server: { abandoned: 12 } }, "ok", []],
    ["probes hang, and clients keep coming", { waiting: 12 }, "stalled", ["all noAnswer"]],
    ["probes hang, and no client comes", {}, "stalled", []],
    ["probes pass, so the log is broken", { waiting: 12 }, "ok", []],
    ["spare connections time out", { server: { abandoned: 12, unread: 12 } }, "ok", []],
  ] as const) {
    test(`no request ends, and ${name}: [${expected}]`, () => {
      const host = served().focus("page", 1000);
      Object.assign(host, more);
      assert.deepEqual(told(host.run(10_000, {}, ofPages(reply))), []);
      for (const ms of [7000, 300_000]) assert.deepEqual(told(host.run(ms)), expected);
      if (expected.length > 0) assert.deepEqual(host.prober.report.clients?.unrecorded, []);
      assert.deepEqual(told(host.run(1000, each(GOOD, GOOD, GOOD), ofPages("ok"))), []);
    });
  }

  test("passing probes end a hang, also if no client comes", () => {
    const host = Object.assign(served().focus("page", 1000), { waiting: 12 });
    assert.deepEqual(told(host.run(17_000, {}, ofPages("stalled"))), ["all noAnswer"]);
    host.waiting = 0;
    assert.deepEqual(told(host.run(3000, {}, ofPages("ok"))), []);
  });

  /** The clients of the second tenant keep coming, and get no answer. */
  const hang = (host: Host, ms: number): Host =>
    Object.assign(host, { waiting: 4, awaited: ["/t2/"] }).run(
      ms,
      each(GOOD, NONE, GOOD),
      failsAt("/t2/", "stalled"),
    );

  test("a prefix that times out only waits, unless the operator names it", () => {
    const after = (paths: readonly string[]) => {
      const host = hang(served(contextWith({ paths })).focus("page", 1000), 20_000);
      return host.prober.erring.map(({ subject, outcome }) => `${subject.name} ${outcome}`);
    };
    assert.deepEqual(after([]), ["/t2/ quiet"]);
    assert.deepEqual(after(["/t1/", "/t2/", "/t3/"]), ["/t2/ noAnswer"]);
  });

  test("a prefix hangs if it passes on the other host meanwhile, and clients meet that", () => {
    const host = served(contextWith({ peerPassing: ["page web http://www/t2/ 80"] }));
    hang(host.focus("page", 1000), 20_000);
    assert.deepEqual(told(host), ["/t2/"]);
    assert.equal(host.last("page", "/t2/"), "stalled some");
  });

  const wasRequested = (host: Host) => host.pages.some(({ path }) => path === "/t2/");

  test("a tenant that falls silent is requested only if requests wait for its backends", () => {
    const streaming = Object.assign(served(), { waiting: 4 });
    assert.equal(wasRequested(streaming.run(60_000, each(GOOD, NONE, GOOD))), false);
    assert.equal(wasRequested(hang(served(), 4000)), true);
  });

  test("a prefix is not requested for the waits at a backend that it shares", () => {
    const usual = contextWith();
    const groups = PATHS.map((name) => ({ name, members: [{ host: "192.0.2.2", port: 80 }] }));
    const shared = { ...usual, known: usual.known.map((one) => ({ ...one, groups })) };
    assert.equal(wasRequested(hang(served(shared), 20_000)), false);
  });

  test("a prefix is not requested for errors that may be those of another site", () => {
    const after = (sites: readonly string[]) => {
      const pages = sites.map((site) => pageOf("/t2/", { site }));
      const host = new Host(contextOf([{ pages }])).run(30_000, { "/t2/": GOOD });
      return wasRequested(host.run(20_000, { "/t2/": BAD }));
    };
    assert.deepEqual([after(["www"]), after(["www", "shop"])], [true, false]);
  });

  test("a suspect page whose first answer is outstanding gets no second request", () => {
    const host = new Host(contextOf([{}])).run(2000, {}, ofPages(null)).focus("page", 250);
    assert.equal(host.run(7000).pages.length, 1);
  });

  test("a root that is slow while clients are served or absent starts no series", () => {
    const host = new Host(contextOf([{}])).run(60_000).run(39_000, {}, ofPages(null));
    assert.ok(host.pages.length > 2);
    assert.ok(host.answers.every(({ outcome }) => outcome !== "late"));
  });

  test("a root that is late as its clients stop starts a series only if some of them wait", () => {
    const isLate = (more: Partial<Host>): boolean => {
      const host = Object.assign(new Host(contextOf([{}])), { files: 5 });
      Object.assign(host.run(20_000, { "/": [5, 0] }), more);
      host.run(6000, { "/": [0, 0] }, ofPages(null));
      return host.answers.some(({ outcome }) => outcome === "late");
    };
    const others = [{}, { waiting: 5 }, { part: { abandoned: 5 } }];
    assert.deepEqual(others.map(isLate), [false, true, true]);
  });

  for (const canEject of [false, true]) {
    test(`several prefixes that wait are a hang, although / answers; ejecting: ${canEject}`, () => {
      const keys = PATHS.map((path) => `page web http://www${path} 80`);
      const peerPages = Object.fromEntries(keys.map((key) => [key, "wanted"] as const));
      const host = served(contextWith({ peerPages }, { canEject })).focus("page", 1000);
      Object.assign(host, { waiting: 12, awaited: PATHS });
      host.run(20_000, {}, ({ key }) => (keys.includes(key) ? "stalled" : "ok"));
      assert.equal(told(host)[0], "all noAnswer");
    });
  }

  test("users who give up behind a login are a warning, although all probes pass", () => {
    const host = Object.assign(new Host(contextOf([{}])), { waiting: 0 });
    host.part = { proxied: { good: 5, errors: 0, cancelled: 0 } };
    host.run(20_000, { "/": [5, 0] });
    Object.assign(host, { waiting: 5, part: { proxied: { good: 0, errors: 0, cancelled: 5 } } });
    const [finding] = host.run(75_000, { "/": [0, 0] }).prober.report.clients?.findings ?? [];
    assert.deepEqual([finding?.detail, finding?.impact], ["300/0/60", "some"]);
  });

  test("a server whose clients cancel most requests and complete others is working", () => {
    const host = Object.assign(served(), { part: { abandoned: 9 }, server: { abandoned: 27 } });
    assert.deepEqual(told(host.run(60_000, each([1, 0], [1, 0], [1, 0]))), []);
  });

  test("without a log, backends are probed although connections of clients succeed", () => {
    const host = new Host(contextOf([{ pages: [{ site: "www", path: "/", group: "app" }] }]));
    Object.assign(host, { waiting: 10 }).run(30_000);
    host.run(11_000, {}, ({ means }) => (means.kind === "members" ? "refused" : "ok"));
    assert.equal(host.last("members"), "refused unknown");
  });
});

suite("a server that no client has ever reached", () => {
  const closed = (more: Partial<ProbeContext> = {}) =>
    new Host(contextOf([{}], more)).run(2000, {}, ({ means }) =>
      means.kind === "way" ? "noAnswer" : "ok",
    );
  const portsOf = ({ prober }: Host) => prober.reach.unreached.map(({ port }) => port);

  test("is reported once clients have tried for a while, until one gets through", () => {
    assert.deepEqual(portsOf(closed().run(120_000)), []);
    const host = closed().knock(10, false, true);
    assert.deepEqual(portsOf(host), []);
    assert.deepEqual(portsOf(host.knock(10, false, true).run(600_000)), [80]);
    assert.deepEqual(portsOf(host.knock(2, false, true).knock(2, true)), []);
    assert.deepEqual(portsOf(host.knock(60, false, true)), []);
  });

  test("is not one that clients have reached on the other host", () => {
    assert.deepEqual(portsOf(closed({ peerReached: ["web"] }).knock(60, false, true)), []);
  });

  test("costs a host with open ports and without clients no counting", () => {
    const host = new Host(contextOf([{}])).run(120_000);
    assert.equal(countMs(host.prober, host.now), null);
  });
});

test("both hosts test for packet loss while either has found some", () => {
  const isTested = (more: Partial<ProbeContext>): boolean =>
    new Host(contextOf([{}], more))
      .run(120_000)
      .answers.some(({ detail }) => detail === LOSS_TESTED);
  assert.deepEqual([isTested({}), isTested({ hasPeerLoss: true })], [false, true]);
});

test("one test for packet loss may be passed by luck, and clears no host", () => {
  const { answers } = new Host(contextOf([{}], { hasPeerLoss: true })).run(1000);
  const details = answers.flatMap(({ subject, detail }) =>
    subject.kind === "gateway" ? detail : [],
  );
  assert.deepEqual(details, [""]);
});

test("a batch of SYN probes goes to one virtual IP, because each costs an ARP request", () => {
  const addresses = Array.from({ length: 20 }, (_, at) => {
    return { ip: `192.0.2.${100 + at}`, nic: "", holder: "there", peerIp: "192.0.2.19" } as const;
  });
  const listeners = [3306, 5432].map((port) => ({ port, speaks: "tcp" }) as const);
  const ways = planProbes(contextOf(listeners, { addresses }), []).filter(
    ({ subject }) => subject.kind === "wayIn",
  );
  const namesOf = (probes: readonly Probe[]) => new Set(probes.map(({ subject }) => subject.name));
  assert.deepEqual([...namesOf(ways.filter(({ lane }) => lane === "syn"))], ["192.0.2.100"]);
  assert.equal(namesOf(ways.filter(({ lane }) => lane !== null)).size, 20);
});
