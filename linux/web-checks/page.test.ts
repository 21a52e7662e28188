import assert from "node:assert/strict";
import { Agent, createServer, type Server } from "node:http";
import { explainPage, fetchPage, isStatusExpected, parseStatuses, tryConnect } from "./page.ts";

const OPTIONS = { timeoutMs: 60_000, signal: new AbortController().signal, isIpv6First: false };
const ANY = { statuses: null, text: null };

suite("pages", () => {
  let server: Server;
  let base: string;
  suiteSetup(async () => {
    server = createServer((request, response) => {
      if (request.url === "/silent") return;
      if (request.url === "/first" && request.socket.bytesWritten > 0)
        return void request.socket.destroy();
      if (request.url === "/endless") return void response.write("begun");
      if (request.url === "/cut") return void request.socket.destroy();
      if (request.url === "/big") return void response.end("x".repeat(2_000_000));
      response.statusCode = request.url === "/moved" ? 301 : 200;
      response.end(`hello ${request.headers.host} ${request.headers.authorization ?? "nobody"}`);
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const address = server.address();
    assert.ok(address !== null && typeof address !== "string");
    base = `localhost:${address.port}`;
  });
  suiteTeardown(() => {
    server.closeAllConnections();
    server.close();
  });

  test("localhost is asked at 127.0.0.1 and under its own name", async () => {
    const page = await fetchPage(new URL(`http://${base}/`), OPTIONS);
    assert.deepEqual(page, { kind: "answered", status: 200, body: `hello ${base} nobody` });
  });

  test("requests share a connection, and one that was closed meanwhile is no failure", async () => {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    let connections = 0;
    const count = (): number => ++connections;
    server.on("connection", count);
    const seen = [];
    for (const path of ["/", "/moved", "/first", "/cut"]) {
      const options = { ...OPTIONS, agent, wants: "head" } as const;
      const page = await fetchPage(new URL(`http://${base}${path}`), options);
      seen.push(`${page.kind} ${connections}`);
    }
    server.off("connection", count);
    agent.destroy();
    assert.deepEqual(seen, ["answered 1", "answered 1", "answered 2", "failed 3"]);
  });

  test("::1 first falls back to 127.0.0.1", async () => {
    const options = { ...OPTIONS, isIpv6First: true };
    assert.equal((await fetchPage(new URL(`http://${base}/`), options)).kind, "answered");
  });

  test("a password is used and never shown", async () => {
    const url = new URL(`http://me:s%65cret@${base}/`);
    const page = await fetchPage(url, OPTIONS);
    assert.match(page.kind === "answered" ? page.body : "", /Basic bWU6c2VjcmV0/);
    assert.doesNotMatch(
      explainPage(url, { kind: "failed", reason: "x", isLate: false, cause: null }, ANY) ?? "",
      /cret/,
    );
  });

  test("a password may hold a percent sign that escapes nothing", async () => {
    const page = await fetchPage(new URL(`http://me:50%@${base}/`), OPTIONS);
    assert.match(page.kind === "answered" ? page.body : "", /Basic bWU6NTAl/);
  });

  test("another host than that of the address can be asked for", async () => {
    const page = await fetchPage(new URL(`http://${base}/`), { ...OPTIONS, host: "shop.example" });
    assert.equal(page.kind === "answered" ? page.body : "", "hello shop.example nobody");
  });

  for (const [text, statuses, shown] of [
    ["200", [200], "200"],
    ["2xx, 302", [200, 299, 302], "2xx, 302"],
    ["200-206 503", [200, 206, 503], "200-206, 503"],
    ["ok", [], null],
    ["200,", [200], "200"],
    ["200 x", [], null],
    ["", [], null],
  ] as const) {
    test(`statuses "${text}" are ${shown}`, () => {
      const parsed = parseStatuses(text);
      assert.equal(parsed?.shown ?? null, shown);
      const expected = { statuses: parsed, text: null };
      for (const status of statuses) assert.equal(isStatusExpected(status, expected), true);
      assert.equal(isStatusExpected(404, expected), false);
      if (shown !== null) assert.equal(isStatusExpected(207, expected), shown.startsWith("2xx"));
    });
  }

  test("a redirect is not followed", async () => {
    const url = new URL(`http://${base}/moved`);
    const found = explainPage(url, await fetchPage(url, OPTIONS), ANY);
    assert.match(found ?? "", /answered 301, expected status 200/);
  });

  test("silence, a cut connection and a closed port are failures in words", async () => {
    const url = (path: string) =>
      new URL(`http://${base.replace("localhost", "127.0.0.1")}${path}`);
    // The reason names the time that was left, which is less on a busy machine.
    const lateReason = async (path: string, timeoutMs: number) => {
      const page = await fetchPage(url(path), { ...OPTIONS, timeoutMs });
      return page.kind === "failed" && page.isLate ? page.reason : JSON.stringify(page);
    };
    assert.match(await lateReason("/silent", 500), /^no answer within \d+ ms$/);
    assert.match(await lateReason("/endless", 2000), /^no end of its answer within \d+ ms$/);
    assert.equal((await fetchPage(url("/cut"), OPTIONS)).kind, "failed");
    const closed = await fetchPage(new URL("http://127.0.0.1:1/"), OPTIONS);
    assert.match(closed.kind === "failed" ? closed.reason : "", /ECONNREFUSED/);
    assert.match((await tryConnect(new URL("http://127.0.0.1:1/"), OPTIONS)) ?? "", /ECONNREFUSED/);
    assert.equal(await tryConnect(url("/"), OPTIONS), null);
  });

  test("a page is read up to its limit", async () => {
    const page = await fetchPage(new URL(`http://${base}/big`), OPTIONS);
    const length = page.kind === "answered" ? page.body.length : 0;
    assert.ok(length > 500_000 && length < 1_000_000, `${length}`);
  });

  test("a page matches over the ends of its lines", () => {
    const url = new URL("http://127.0.0.1/");
    const page = { kind: "answered", status: 200, body: "a\nb" } as const;
    assert.equal(explainPage(url, page, { statuses: null, text: /a b/ }), null);
    assert.match(
      explainPage(url, page, { statuses: null, text: /c/ }) ?? "",
      /with "a b", expected it to match \/c\//,
    );
  });
});
