// The generator of days must be no kinder than the real servers: each ending of a request is played
// against each of them, and their records are compared with the table of the model.
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import { connect, createServer as createListener, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Ending, HABITS, type Habit, SERVER_NAMES, type ServerName } from "./server-habits.ts";

const COLUMNS = ["hrsp_2xx", "hrsp_3xx", "hrsp_4xx", "hrsp_5xx", "cli_abrt", "dreq", "ereq"];
/** A record that is not written within this time after the client has left is deferred, or none. */
const QUIET_MS = 1000;
const STATUSES: Readonly<Record<string, number>> = {
  "/redirected": 302,
  "/notFound": 404,
  "/failed": 500,
};
const MODULES = "/usr/lib/apache2/modules";

interface Places {
  readonly folder: string;
  readonly port: number;
  readonly backend: number;
  readonly dead: number;
}

const STARTS: Readonly<Record<ServerName, (places: Places) => readonly [string, ...string[]]>> = {
  nginx: ({ folder, port, backend, dead }) => [
    `daemon off; pid ${folder}/pid; error_log ${folder}/errors; events {}
    http { log_format status $status; access_log ${folder}/log status;
      client_body_temp_path ${folder}/body; proxy_temp_path ${folder}/proxy;
      limit_req_zone $binary_remote_addr zone=one:1m rate=1r/m;
      server { listen 127.0.0.1:${port};
        location / { proxy_pass http://127.0.0.1:${backend}; proxy_buffering off; }
        location /timedOut { proxy_pass http://127.0.0.1:${backend}; proxy_read_timeout 1s; }
        location /refused { proxy_pass http://127.0.0.1:${dead}; }
        location /limited { limit_req zone=one; proxy_pass http://127.0.0.1:${backend}; }
        location /denied { deny all; } } }`,
    ...["nginx", "-e", `${folder}/errors`, "-c"],
  ],
  apache: ({ folder, port, backend, dead }) => [
    `${["mpm_event", "authz_core", "proxy", "proxy_http"]
      .map((name) => `LoadModule ${name}_module ${MODULES}/mod_${name}.so`)
      .join("\n")}
    ServerName site\nListen 127.0.0.1:${port}\nUser nobody\nGroup nogroup
    PidFile ${folder}/pid\nErrorLog ${folder}/errors\nCustomLog ${folder}/log "%>s"
    ProxyPass /timedOut http://127.0.0.1:${backend}/timedOut timeout=1
    ProxyPass /refused http://127.0.0.1:${dead}/
    ProxyPass / http://127.0.0.1:${backend}/
    <LocationMatch "^/(denied|limited)">\nRequire all denied\n</LocationMatch>`,
    ...["apache2", "-DFOREGROUND", "-f"],
  ],
  haproxy: ({ folder, port, backend, dead }) => [
    `global\n stats socket ${folder}/socket\n maxconn 100
    defaults\n mode http\n timeout connect 5s\n timeout client 60s\n timeout server 60s\n retries 0
    frontend web\n bind 127.0.0.1:${port}\n http-request deny if { path /denied }
     use_backend dead if { path /refused }\n default_backend app
    backend app\n timeout tarpit 10ms\n http-request tarpit if { path /limited }
     http-request set-timeout server 1s if { path /timedOut }\n server a 127.0.0.1:${backend}
    backend dead\n server a 127.0.0.1:${dead}\n`,
    ...["haproxy", "-db", "-f"],
  ],
};

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  const place = server.address();
  return typeof place === "object" ? (place?.port ?? 0) : 0;
}

async function findFreePort(): Promise<number> {
  const server = createListener();
  return listen(server).finally(() => server.close());
}

async function until(isDone: () => boolean | Promise<boolean>, ms = 30_000): Promise<void> {
  for (const end = Date.now() + ms; !(await isDone()) && Date.now() < end; ) await sleep(20);
}

for (const name of SERVER_NAMES) {
  suite(`what ${name} records`, () => {
    const held: ServerResponse[] = [];
    const backend = createServer(({ url }, answer) => {
      if (url === "/leftStream") {
        answer.writeHead(200, { "content-type": "text/event-stream" });
        const timer = setInterval(() => answer.write("data: news\n\n"), 50);
        answer.on("close", () => clearInterval(timer));
      } else if (["/cancelled", "/timedOut", "/cutUpload"].includes(url ?? "")) held.push(answer);
      else answer.writeHead(STATUSES[url ?? ""] ?? 200).end("page");
    });
    let places: Places;
    let server: ChildProcess;

    const send = async (request: string) => {
      const socket = connect(places.port, "127.0.0.1");
      await once(socket, "connect");
      socket.write(request);
      return socket;
    };
    const get = (path: string) =>
      send(`GET /${path} HTTP/1.1\r\nHost: site\r\nConnection: close\r\n\r\n`);

    /** One word for each line of the log, or for each step of a counter. */
    const readRecords = async (): Promise<readonly string[]> => {
      if (name !== "haproxy")
        return readFileSync(join(places.folder, "log"), "utf8").split("\n").filter(Boolean);
      const stat = await text(connect(join(places.folder, "socket")).end("show stat -1 3 -1\n"));
      const [head = [], ...rows] = stat.split("\n").map((line) => line.split(","));
      return rows.flatMap((row) =>
        COLUMNS.flatMap((column) => {
          const side = row[1] === "FRONTEND" ? "front" : "back";
          return Array(Number(row[head.indexOf(column)]) || 0).fill(`${side} ${column}`);
        }),
      );
    };

    const play = async (ending: Ending): Promise<void> => {
      if (ending === "bare") return void (await send("")).destroy();
      if (ending === "cutUpload") {
        const head = "POST /cutUpload HTTP/1.1\r\nHost: site\r\nContent-Length: 99999\r\n\r\n";
        const socket = await send(`${head}start`);
        await until(() => held.length > 0, QUIET_MS);
        return void socket.destroy();
      }
      const socket = await get(ending);
      if (ending === "leftStream") await once(socket, "data");
      else if (ending === "cancelled") await until(() => held.length > 0);
      else await text(socket);
      socket.destroy();
    };

    suiteSetup(async () => {
      const folder = mkdtempSync(join(tmpdir(), "lb-habits-"));
      chmodSync(folder, 0o755);
      const [port, dead] = await Promise.all([findFreePort(), findFreePort()]);
      places = { folder, port, dead, backend: await listen(backend) };
      const [configuration, program = "", ...words] = STARTS[name](places);
      writeFileSync(join(folder, "conf"), configuration);
      server = spawn(`/usr/sbin/${program}`, [...words, join(folder, "conf")], { stdio: "ignore" });
      // This request also uses up the rate limit.
      const isUp = () =>
        get("limited")
          .then(text)
          .then(Boolean, () => false);
      await until(isUp);
      await until(async () => (await readRecords()).length > 0);
    });

    suiteTeardown(async () => {
      server.kill();
      await once(server, "exit");
      backend.closeAllConnections();
      backend.close();
      rmSync(places.folder, { recursive: true });
    });

    const endings = [
      ...["answered", "notFound", "failed", "redirected", "refused", "timedOut", "cancelled"],
      ...["cutUpload", "leftStream", "limited", "denied", "bare"],
    ] as const;
    for (const ending of endings) {
      test(ending, async () => {
        const { status, front = [], back = [], isDeferred }: Habit = HABITS[name][ending];
        const expected = [
          ...(status === undefined ? [] : [String(status)]),
          ...[...front.map((one) => `front ${one}`), ...back.map((one) => `back ${one}`)],
        ];
        const before = await readRecords();
        const readNew = async (): Promise<readonly string[]> =>
          before.reduce((all, one) => all.toSpliced(all.indexOf(one), 1), await readRecords());
        held.length = 0;
        await play(ending);
        if (isDeferred || expected.length === 0) {
          await sleep(QUIET_MS);
          assert.deepEqual(await readNew(), []);
          for (const answer of held) answer.end("late");
        }
        await until(async () => (await readNew()).length >= expected.length, 4000);
        assert.deepEqual((await readNew()).toSorted(), expected.toSorted());
      });
    }
  });
}
