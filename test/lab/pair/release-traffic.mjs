// Three backends and their clients, for the test of a rolling release. It prints one line for each
// request: `ok KIND PORT`, or `failed KIND REASON`. `GET :8090/PORT/MS` restarts a backend: that cuts
// its connections, and it then answers 503 for so many milliseconds.
import { Agent, createServer, get } from "node:http";

const virtualIp = process.argv.at(-1);
/** Longer than a backend's start, so that requests from before a deployment meet the next restart. */
const LONG_MS = 15_000;
const healthyAtMs = new Map();
const sockets = new Map();

/** Sends a part every 200 ms, and a last one that tells a whole stream from a cut one. */
function stream(to, port) {
  const timer = setInterval(() => to.write("."), 200);
  to.on("close", () => clearInterval(timer));
  setTimeout(() => {
    clearInterval(timer);
    to.end(`end ${port}`);
  }, LONG_MS);
}

for (const port of [8091, 8092, 8093]) {
  const isStarting = () => Date.now() < (healthyAtMs.get(port) ?? 0);
  sockets.set(port, new Set());
  createServer({ keepAliveTimeout: 0 }, ({ url }, answer) => {
    if (isStarting()) return answer.writeHead(503).end("starting");
    answer.setHeader("set-cookie", `ROUTE=.${port}`);
    if (url.endsWith("download")) stream(answer, port);
    else answer.end(`end ${port}`);
  })
    .on("connection", (socket) => {
      sockets.get(port).add(socket);
      socket.on("error", () => {}).on("close", () => sockets.get(port).delete(socket));
    })
    .on("upgrade", (_, socket) => {
      if (isStarting()) return socket.end("HTTP/1.1 503 Starting\r\ncontent-length: 0\r\n\r\n");
      const accept = "sec-websocket-accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=";
      socket.write(
        `HTTP/1.1 101 OK\r\nconnection: upgrade\r\nupgrade: websocket\r\n${accept}\r\n\r\n`,
      );
      stream(socket.resume(), port);
    })
    .listen(port);
}

createServer(({ url }, answer) => {
  const [, port, ms] = url.split("/").map(Number);
  healthyAtMs.set(port, Date.now() + ms);
  for (const socket of sockets.get(port)) socket.resetAndDestroy();
  console.log("restarted", port);
  answer.end();
}).listen(8090);

/** Resolves to the port that has answered, if one has. */
function ask(kind, path, options) {
  return new Promise((resolve) => {
    let isOver = false;
    const end = (text) => {
      const port = /end (\d+)$/.exec(text)?.[1];
      if (!isOver) console.log(port ? "ok" : "failed", kind, port ?? JSON.stringify(text));
      isOver = true;
      resolve(port);
    };
    const read = (from, text) => {
      from.on("data", (part) => (text += part)).on("error", () => {});
      from.on("close", () => end(text));
    };
    const request = get({ host: virtualIp, path, agent: false, timeout: 20_000, ...options });
    request.on("response", (answer) => read(answer, `${answer.statusCode} `));
    request.on("upgrade", (_, socket, head) => read(socket, `${head}`));
    request.on("timeout", () => request.destroy());
    // A browser repeats a request on a kept connection that the server has just closed.
    request.on("error", ({ code }) =>
      request.reusedSocket && !request.res ? resolve(ask(kind, path, options)) : end(code),
    );
  });
}

async function browse(port) {
  const agent = new Agent({ keepAlive: true });
  for (let route = port; ; await new Promise((done) => setTimeout(done, 50))) {
    route =
      (await ask("session", "/shop/", { agent, headers: { cookie: `ROUTE=.${route}` } })) ?? route;
  }
}

const UPGRADE = {
  connection: "upgrade",
  upgrade: "websocket",
  "sec-websocket-version": "13",
  "sec-websocket-key": "dGhlIHNhbXBsZSBub25jZQ==",
};

process.stdin.on("end", () => process.exit());
process.stdin.once("data", () => {
  setInterval(() => ask("page", "/shop/"), 20);
  setInterval(() => ask("download", "/shop/download"), 700);
  setInterval(() => ask("websocket", "/shop/ws/", { headers: UPGRADE }), 700);
  for (const port of [8091, 8092, 8093]) void browse(port);
});
