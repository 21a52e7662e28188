import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import type { WitnessAnswer, WitnessConfig } from "../core/model/index.ts";
import { openEtcdWitness } from "./witnesses.ts";

const KEYS = { own: "/lb-cluster/web/ip1", peer: "/lb-cluster/web/ip2" };
const NOTHING = JSON.stringify({ header: {}, succeeded: true, responses: [{}, {}] });

interface Said {
  readonly path: string;
  readonly body: string;
  readonly token: string | undefined;
}

suite("a query to etcd ends in one answer", () => {
  let folder = "";
  let server: Server;
  let said: Said[] = [];
  /** What the server does with a request; nothing: it never answers. */
  let reply: (asked: Said) => { readonly status: number; readonly text: string } | null;

  suiteSetup(async () => {
    folder = mkdtempSync(join(tmpdir(), "lb-witness-"));
    const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
    const own = ["-subj", "/CN=etcd", "-addext", "subjectAltName=IP:127.0.0.1"];
    const out = ["-keyout", join(folder, "key"), "-out", join(folder, "ca")];
    execFileSync("openssl", ["req", "-x509", ...key, ...own, ...out], { stdio: "ignore" });
    writeFileSync(join(folder, "password"), "hidden word\n");
    const tls = { key: readFileSync(join(folder, "key")), cert: readFileSync(join(folder, "ca")) };
    server = createServer(tls, (request, response) => {
      const chunks: Buffer[] = [];
      request.on("data", (chunk: Buffer) => chunks.push(chunk));
      request.on("end", () => {
        const { url: path = "", headers } = request;
        const asked = {
          path,
          body: Buffer.concat(chunks).toString(),
          token: headers.authorization,
        };
        if (path !== "/metrics") said.push(asked);
        const answer = reply(asked);
        if (answer !== null) response.writeHead(answer.status).end(answer.text);
      });
    });
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
  });
  suiteTeardown(() => {
    server.closeAllConnections();
    server.close();
    rmSync(folder, { recursive: true, force: true });
  });

  function hostOf(at: Server): string {
    const address = at.address();
    return typeof address === "object" ? `https://127.0.0.1:${address?.port}` : "";
  }

  function open(change: Partial<WitnessConfig> = {}) {
    said = [];
    const files = { caFile: join(folder, "ca"), certFile: null, keyFile: null };
    const config = {
      model: "etcd",
      hosts: [hostOf(server)],
      ...files,
      user: null,
      passwordFile: null,
      ...change,
    } as const;
    const waiting = new Map<number, (answer: WitnessAnswer) => void>();
    const onAnswered = (askId: number, answer: WitnessAnswer) => waiting.get(askId)?.(answer);
    const store = openEtcdWitness({ config, keys: KEYS, onAnswered });
    return (askId: number, limitMs = 30_000): Promise<WitnessAnswer> =>
      new Promise((resolve) => {
        waiting.set(askId, resolve);
        store.ask({ kind: "askWitness", askId, query: { expected: {}, write: {} }, limitMs });
      });
  }

  async function problemOf(answer: Promise<WitnessAnswer>): Promise<string> {
    const found = await answer;
    return found.kind === "failed" ? found.problem : assert.fail("it was answered");
  }

  test("what the store says", async () => {
    reply = () => ({ status: 200, text: NOTHING });
    const records = { own: null, peer: null };
    assert.deepEqual(await open()(1), { kind: "answered", wasWritten: true, records });
    assert.equal(said[0]?.path, "/v3/kv/txn");
  });

  test("one that hangs is a failure at the limit, and the next host is asked", async () => {
    reply = () => null;
    const ask = open({ hosts: [hostOf(server), "https://127.0.0.1:1"] });
    assert.match(await problemOf(ask(1, 50)), /: no answer within 50 ms$/);
    assert.match(await problemOf(ask(2)), /^https:\/\/127\.0\.0\.1:1: .*ECONNREFUSED/);
  });

  test("a certificate of somebody else is refused", async () => {
    assert.match(await problemOf(open({ caFile: null })(1)), /self-signed certificate/);
    assert.deepEqual(said, []);
  });

  test("a file that this host lacks is named", async () => {
    const missing = join(folder, "no");
    assert.match(
      await problemOf(open({ caFile: missing })(1)),
      new RegExp(`${missing} does not exist on this host$`),
    );
  });

  test("a user gets a token, and a new one when that has ended; the password is kept", async () => {
    let tokens = 0;
    reply = ({ path, token }) => {
      if (path === "/v3/auth/authenticate") {
        tokens += 1;
        return { status: 200, text: JSON.stringify({ token: `t${tokens}` }) };
      }
      return token === `t${tokens}` && tokens !== 1
        ? { status: 200, text: NOTHING }
        : { status: 401, text: '{"message":"invalid auth token"}' };
    };
    const ask = open({ user: "web", passwordFile: join(folder, "password") });
    const problem = await problemOf(ask(1));
    assert.match(problem, /refused with status 401: invalid auth token$/);
    assert.equal(said[0]?.body, '{"name":"web","password":"hidden word"}');
    assert.ok(!problem.includes("hidden"));
    assert.equal((await ask(2)).kind, "answered");
  });
});
