import assert from "node:assert/strict";
import { once } from "node:events";
import { appendFileSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { toLog } from "../../../resource-agents/server-process/served-parts.ts";
import type { KnownServer } from "../../core/service-watch/index.ts";
import { AccessLog, BUDGET_MS, ParseBudget } from "./access-log.ts";
import { ClientRecords, findExcuse, parseFinished, readVerdict } from "./client-records.ts";

const SERVER: KnownServer = { resource: "web", pid: 1, listeners: [], groups: [] };
const isOwn = (ip: string): boolean => ip === "127.0.0.1";

suite("the records of clients", () => {
  let folder: string;
  let records: ClientRecords;
  let segments = 0;
  const read = async () => (await records.read(++segments, isOwn)) ?? assert.fail("no record");
  const totals = async () => read().then(({ good, bad }) => [good, bad]);

  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "records-"));
  });

  teardown(() => {
    records.close();
    rmSync(folder, { recursive: true });
  });

  suite("an access log", () => {
    let file: string;
    let clockMs = 0;
    const line = (status: number, path = "/", client = "203.0.113.7"): string =>
      `${client} "GET ${path} HTTP/1.1" ${status} 512\n`;

    setup(async () => {
      file = join(folder, "access.log");
      const format = [
        { field: "client" },
        ' "',
        { field: "request" },
        '" ',
        { field: "status" },
      ] as const;
      const pages = ["/", "/api/"].map((path) => ({ site: "", path, log: file }));
      const listeners = [{ host: "*", port: 80, speaks: "http", pages }] as const;
      records = new ClientRecords(
        {
          ...SERVER,
          listeners,
          logs: [toLog(file, format) ?? assert.fail()],
        },
        () => clockMs,
      );
      writeFileSync(file, line(500).repeat(3));
      assert.deepEqual(await totals(), [0, 0]);
    });

    test("lines count under the paths of the files, and nothing of a client is kept", async () => {
      const lines = [line(200, "/a?secret"), line(503, "/api/users/7"), line(404), line(499)];
      appendFileSync(file, [...lines, line(500, "/", "127.0.0.1"), "garbage\n"].join(""));
      const parts = [
        { name: "/", good: 1, bad: 0, notFound: 1, abandoned: 1 },
        { name: "/api/", good: 0, bad: 0, unproven: 1 },
      ];
      assert.deepEqual(await read(), {
        resource: "web",
        isBlind: false,
        good: 2,
        bad: 0,
        cheap: { good: 1, bad: 0 },
        abandoned: 1,
        parts,
      });
    });

    test("a line that is half written counts once", async () => {
      appendFileSync(file, line(200).slice(0, 20));
      assert.deepEqual(await totals(), [0, 0]);
      appendFileSync(file, line(200).slice(20));
      assert.deepEqual(await totals(), [1, 0]);
    });

    test("20,000 lines are estimated from the last few hundred", async () => {
      appendFileSync(
        file,
        line(503).repeat(10_000) + (line(200).repeat(3) + line(500)).repeat(2500),
      );
      const [good = 0, bad = 0] = await totals();
      assert.ok(Math.abs(good - 15_000) < 100 && Math.abs(bad - 5000) < 100, `${good}, ${bad}`);
    });

    test("no line is lost over a rotation, while the old file is still written", async () => {
      renameSync(file, `${file}.1`);
      appendFileSync(`${file}.1`, line(200));
      assert.deepEqual(await totals(), [1, 0]);
      writeFileSync(file, "");
      appendFileSync(`${file}.1`, line(200));
      assert.deepEqual(await totals(), [1, 0]);
      appendFileSync(`${file}.1`, line(200));
      appendFileSync(file, line(502));
      assert.deepEqual(await totals(), [1, 1]);
    });

    test("the end of a line that is longer than one reading is not taken for a line", async () => {
      const forged = line(500)
        .trim()
        .padEnd(32 * 1024 - 1, "x");
      appendFileSync(file, `203.0.113.7 "GET /${"x".repeat(9000)} x${forged}`);
      await read();
      appendFileSync(file, `\n${line(200)}`);
      assert.deepEqual(await totals(), [1, 0]);
    });

    test("static files and permanent redirects are cheap, also in a proxied path", async () => {
      appendFileSync(
        file,
        [line(200, "/a.CSS?v=1"), line(304, "/assets/7"), line(301), line(200, "/a.php")].join(""),
      );
      assert.deepEqual((await read()).parts[0]?.cheap, { good: 3, bad: 0 });
    });

    test("a log that is closed during a reading is not counted again", async () => {
      appendFileSync(file, line(200).repeat(50));
      await read();
      const reading = totals();
      records.close();
      assert.deepEqual(await reading, [0, 0]);
    });

    test("no path of a client is in a sample, however often it is fetched or fails", async () => {
      const failures = line(502, "/s/secret") + line(502, "/s/secret", "203.0.113.8");
      appendFileSync(file, line(200, "/s/secret").repeat(9) + failures);
      const first = await read();
      clockMs += 2000;
      assert.doesNotMatch(JSON.stringify([first, await read()]), /secret/);
    });

    test("when the time budget is used up, the rest is estimated from a sample", async () => {
      let nowMs = 0;
      const budget = new ParseBudget(() => (nowMs += BUDGET_MS));
      const log = new AccessLog(file, [[{ field: "text" }, '" ', { field: "status" }]], budget);
      const weights: number[] = [];
      await log.read(1e6, () => {});
      appendFileSync(file, line(200).repeat(1000));
      await log.read(1e6, (_, weight) => weights.push(weight));
      log.close();
      assert.ok(weights.length < 100, `${weights.length}`);
      assert.equal(Math.round(weights.reduce((sum, one) => sum + one)), 1000);
    });

    test("a log that is emptied in place is read from its beginning", async () => {
      writeFileSync(file, line(200));
      assert.deepEqual(await totals(), [1, 0]);
    });
  });

  suite("HAProxy's socket, as a mock", () => {
    const HEAD = "# pxname,svname,status,mode,qcur,scur,slim,hrsp_2xx,hrsp_4xx,hrsp_5xx,ereq";
    const members = [{ host: "192.0.2.1", port: 80 }];
    let socket: Server;
    let server: KnownServer;
    let rows: { web: string; app: string; servers: readonly string[] };

    setup(async () => {
      const path = join(folder, "socket");
      rows = { web: "OPEN,http,,1,9,0,0,0,0", app: "UP,http,0,1,9,0,0,0,", servers: ["UP"] };
      // The reader resets its connection when its time is up.
      socket = createServer({ allowHalfOpen: true }, (one) =>
        one
          .on("error", () => {})
          .once("data", (command) => {
            const lines = String(command).includes("app 4")
              ? rows.servers.map((status) => `app,s,${status},http,0,0,,0,0,0,`)
              : [`web,FRONTEND,${rows.web}`, `app,BACKEND,${rows.app}`];
            one.end([HEAD, ...lines, ""].join("\n"));
          }),
      );
      await once(socket.listen(path), "listening");
      const counters = { kind: "socket", path, prefix: "" } as const;
      server = { ...SERVER, groups: [{ name: "app", members }], counters };
      records = new ClientRecords(server);
      await read();
    });

    teardown(() => void socket.close());

    test("errors of backends count; probes and empty connections do not", async () => {
      rows = { ...rows, web: "OPEN,http,,1,9,11,3,7,2", app: "UP,http,0,1,9,11,1,4," };
      records.beginProbe({ site: "", path: "/", group: "app" })(200);
      assert.deepEqual(await totals(), [11, 4]);
    });

    for (const isCountedFirst of [true, false]) {
      test(`a probe around a reading is no client; counted first: ${isCountedFirst}`, async () => {
        records = new ClientRecords(server, () => 0);
        await read();
        const end = records.beginProbe({ site: "", path: "/", group: "app" });
        const count = () => (rows = { ...rows, web: "OPEN,http,,1,9,1,0,0,0" });
        const seen = [];
        for (const step of isCountedFirst ? [count, () => end(200)] : [() => end(200), count]) {
          step();
          seen.push(await totals());
        }
        assert.deepEqual(seen.flat(), [0, 0, 0, 0]);
      });
    }

    test("the requests of a deployment are not counted, neither at once nor later", async () => {
      rows = { ...rows, web: "OPEN,http,,1,9,0,0,20,0", app: "UP,http,0,1,9,0,0,20," };
      const sample = await records.read(
        0,
        () => false,
        () => true,
      );
      assert.deepEqual([sample?.bad, await totals()], [0, [0, 0]]);
    });

    test("the mock outlives a reader that leaves before the answer", async () => {
      const reader = connect(join(folder, "socket"));
      reader.write("show stat\n", () => reader.destroy());
      const [served] = await once(socket, "connection");
      await new Promise((resolve) => served.on("close", resolve));
      assert.deepEqual(await totals(), [0, 0]);
    });

    test("a reload starts the counters over", async () => {
      rows.web = "OPEN,http,,1,9,500,0,0,0";
      await read();
      rows.web = "OPEN,http,,1,9,3,0,0,0";
      assert.deepEqual(await totals(), [3, 0]);
    });

    for (const [servers, verdict, bad] of [
      [["MAINT"], "maintenance", 0],
      [["DRAIN"], "maintenance", 0],
      [["MAINT (resolution)"], "down", 5],
      [["MAINT", "DOWN"], "down", 5],
      [["UP 1/3"], "down", 5],
    ] as const) {
      test(`a backend of one server with the states ${servers}: ${verdict}`, async () => {
        rows = { web: "OPEN,http,,1,9,0,0,5,0", app: "DOWN,http,0,0,9,0,0,5,", servers };
        assert.equal(await readVerdict(server, "app"), verdict);
        assert.deepEqual(await totals(), [0, bad]);
      });
    }

    test("a queue, a full frontend and a paused one are excuses", async () => {
      const excuseOf = (change: Partial<typeof rows>) => {
        rows = { ...rows, ...change };
        return findExcuse(server, "app");
      };
      assert.equal(await excuseOf({}), null);
      assert.equal(await excuseOf({ web: "OPEN,http,,9,9,0,0,0,0" }), "busy");
      assert.equal(await excuseOf({ web: "PAUSED,http,,0,9,0,0,0,0" }), "maintenance");
      assert.equal(
        await excuseOf({ web: "OPEN,http,,1,9,0,0,0,0", app: "UP,http,4,1,9,0,0,0," }),
        "busy",
      );
    });
  });
});

test("a status page tells the requests that have been finished", () => {
  const nginx = "server accepts handled requests\n 9 9 31 \nReading: 1 Writing: 4 Waiting: 0 \n";
  const pages = [
    "Total Accesses: 26\nTotal kBytes: 9\n",
    nginx,
    "<html>",
    `Total Accesses: ${"1".repeat(400)}`,
  ];
  assert.deepEqual(pages.map(parseFinished), [26, 26, null, null]);
});
