import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import http, { type IncomingMessage, type RequestListener } from "node:http";
import https from "node:https";
import { connect, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { setup, suite, suiteSetup, suiteTeardown, test } from "mocha";
import { repositoryRoot } from "../../../test/lab/repository-root.ts";

const LOGIN = `Basic ${btoa("me:p@ss")}`;

suite("a webhook behind a mock proxy", () => {
  const folder = mkdtempSync(join(tmpdir(), "lb-webhook-"));
  const [key, cert] = [join(folder, "key.pem"), join(folder, "cert.pem")];
  const servers: Server[] = [];
  const ports = { plain: 0, secure: 0, proxy: 0 };
  let [received, proxied]: [IncomingMessage[], string[]] = [[], []];

  const receive: RequestListener = (request, response) => {
    received.push(request);
    if (request.url === "/moved") response.writeHead(307, { Location: "/hook" }).end("elsewhere");
    else response.end();
  };
  const admits = ({ headers, method, url }: IncomingMessage): boolean => {
    proxied.push(`${method} ${url}`);
    return headers["proxy-authorization"] === LOGIN;
  };
  const listen = async (server: Server): Promise<number> => {
    servers.push(server);
    await once(server.listen(0, "127.0.0.1"), "listening");
    const address = server.address();
    return typeof address === "object" && address !== null ? address.port : 0;
  };

  suiteSetup(async () => {
    const making = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes".split(" ");
    await execa("openssl", [...making, "-subj", "/CN=hook.test", "-keyout", key, "-out", cert]);
    const pair = { key: readFileSync(key), cert: readFileSync(cert) };
    ports.plain = await listen(http.createServer(receive));
    ports.secure = await listen(https.createServer(pair, receive));
    const proxy = http.createServer((request, response) => {
      if (admits(request)) receive(request, response);
      else response.writeHead(407).end();
    });
    // Every name leads to the one receiver, so the program needs no DNS.
    proxy.on("connect", (request, socket) => {
      socket.on("error", () => {});
      if (!admits(request)) return void socket.end("HTTP/1.1 407 Login needed\r\n\r\n");
      socket.write("HTTP/1.1 200 OK\r\n\r\n");
      const onward = connect(ports.secure, "127.0.0.1").on("error", () => {});
      socket.pipe(onward).pipe(socket);
    });
    ports.proxy = await listen(proxy);
  });
  setup(() => {
    [received, proxied] = [[], []];
  });
  suiteTeardown(() => {
    for (const server of servers) server.close();
    rmSync(folder, { recursive: true, force: true });
  });

  /** Runs the built program, and returns its exit status and its line. */
  async function send(to: string, login: string | null): Promise<string> {
    const proxy = login === null ? {} : { proxy: `http://${login}@127.0.0.1:${ports.proxy}` };
    const options = { secret: "s3cret", ...proxy };
    const input = JSON.stringify({ cluster: "web", node: "ip1", news: [], joined: 0, to, options });
    const words = [join(repositoryRoot(), "dist/lb-alert.cjs"), "webhook"];
    const env = { NODE_EXTRA_CA_CERTS: cert };
    const end = await execa(process.execPath, words, { input, env, reject: false, all: true });
    return `${end.exitCode} ${end.all}`;
  }

  test("is reached through a tunnel, and does not get the proxy's password", async () => {
    assert.equal(await send("https://hook.test/hook?a=b", "me:p%40ss"), "0 answered 200 OK");
    assert.deepEqual(proxied, ["CONNECT hook.test:443"]);
    const seen = received.map(({ url, headers }) => {
      return [url, headers.host, headers.authorization, headers["proxy-authorization"]];
    });
    assert.deepEqual(seen, [["/hook?a=b", "hook.test", "s3cret", undefined]]);
  });

  test("has to prove its name through the tunnel too", async () => {
    assert.match(await send("https://other.test/hook", "me:p%40ss"), /^1 .*does not match/);
    assert.deepEqual(received, []);
  });

  test("without TLS is asked for by its whole address", async () => {
    assert.equal(await send("http://hook.test/hook", "me:p%40ss"), "0 answered 200 OK");
    assert.deepEqual(proxied, ["POST http://hook.test/hook"]);
  });

  test("is not blamed for a refusal of the proxy", async () => {
    const said = await send("https://hook.test/hook", "me:wrong");
    assert.equal(said, `1 proxy 127.0.0.1:${ports.proxy} answered 407 Login needed`);
  });

  test("is called directly without the option, and its redirect is not followed", async () => {
    const said = await send(`http://127.0.0.1:${ports.plain}/moved`, null);
    assert.equal(said, "1 answered 307 Temporary Redirect: elsewhere");
    assert.deepEqual([received.length, proxied], [1, []]);
  });
});
