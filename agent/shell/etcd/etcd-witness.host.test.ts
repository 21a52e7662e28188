import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";
import type { WitnessAnswer, WitnessConfig, WitnessQuery } from "../../core/model/index.ts";
import { type EtcdPorts, EtcdWitness } from "./etcd-witness.ts";

const KEYS = { own: "/lb-cluster/web/ip1", peer: "/lb-cluster/web/ip2" };
const NOTHING = JSON.stringify({ header: {}, succeeded: true, responses: [{}, {}] });
const READ: WitnessQuery = { expected: {}, write: {} };
const RECORD = { by: "ip1", life: "a1", count: 1, ring: 7, right: "lease" } as const;
const OK = { status: 200, text: NOTHING };
/** Long enough for a busy machine; a query is repeated after an eighth of it. */
const LIMIT_MS = 8000;

function refusal(status: number, message: string) {
  return { status, text: JSON.stringify({ message: `etcdserver: ${message}` }) };
}

interface Said {
  /** The name under which the server was reached, and the client's port. */
  readonly name: string;
  readonly port: number | undefined;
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
    const own = [
      "-subj",
      "/CN=etcd",
      "-addext",
      "subjectAltName=IP:127.0.0.1,DNS:a.test,DNS:b.test",
    ];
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
          name: headers.host?.split(":")[0] ?? "",
          port: request.socket.remotePort,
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
  const stores: EtcdWitness[] = [];
  teardown(() => {
    for (const store of stores.splice(0)) store.close();
  });
  suiteTeardown(() => {
    server.closeAllConnections();
    server.close();
    rmSync(folder, { recursive: true, force: true });
  });

  function hostOf(name = "127.0.0.1"): string {
    const address = server.address();
    return typeof address === "object" ? `https://${name}:${address?.port}` : "";
  }

  function open(change: Partial<WitnessConfig> = {}, more: Partial<EtcdPorts> = {}) {
    said = [];
    const files = { caFile: join(folder, "ca"), certFile: null, keyFile: null };
    const config = {
      model: "etcd",
      hosts: [hostOf()],
      ...files,
      user: null,
      passwordFile: null,
      ...change,
    } as const;
    const waiting = new Map<number, (answer: WitnessAnswer) => void>();
    const onAnswered = (askId: number, answer: WitnessAnswer) => waiting.get(askId)?.(answer);
    const lookUp = async () => ["127.0.0.1"];
    const ports = { config, keys: KEYS, stateFolder: null, onAnswered, lookUp };
    const store = new EtcdWitness({ ...ports, ...more });
    stores.push(store);
    const ask = (askId: number, limitMs = 30_000, query = READ): Promise<WitnessAnswer> =>
      new Promise((resolve) => {
        waiting.set(askId, resolve);
        store.ask({ kind: "askWitness", askId, query, limitMs });
      });
    return Object.assign(ask, { store });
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

  const both = () => ({ hosts: [hostOf("a.test"), hostOf("b.test")] });
  const asUser = () => ({ user: "web", passwordFile: join(folder, "password") });

  test("one that hangs is a failure at the limit", async () => {
    reply = () => null;
    assert.match(await problemOf(open()(1, 50)), /: no answer within 50 ms$/);
  });

  test("a late query is answered by the next member, which is asked from then on", async () => {
    reply = () => OK;
    const ask = open(both());
    await ask(1);
    reply = ({ name }) => (name === "a.test" ? null : OK);
    assert.equal((await ask(2, LIMIT_MS)).kind, "answered");
    await ask(3);
    assert.deepEqual(
      said.map(({ name }) => name),
      ["a.test", "a.test", "b.test", "b.test"],
    );
  });

  test("a repeated write has succeeded if it finds its own record, and only then", async () => {
    const base64 = (text: string) => Buffer.from(text).toString("base64");
    for (const count of [1, 2]) {
      const kvs = [{ key: base64(KEYS.own), value: base64(JSON.stringify({ ...RECORD, count })) }];
      const text = JSON.stringify({ responses: [{ response_range: { kvs } }, {}] });
      // The first connection of the only member loses the answer.
      reply = ({ port }) => (port === said[0]?.port ? null : { status: 200, text });
      const answer = await open()(1, LIMIT_MS, { expected: { own: null }, write: { own: RECORD } });
      assert.equal(answer.kind === "answered" && answer.wasWritten, count === RECORD.count);
    }
  });

  test("a read that finds other records than it expected says so", async () => {
    reply = () => OK;
    const answer = await open()(1, LIMIT_MS, { expected: { own: RECORD }, write: {} });
    assert.equal(answer.kind === "answered" && answer.wasWritten, false);
  });

  for (const [status, message, kind, names] of [
    [503, "no leader", "answered", ["a.test", "b.test"]],
    [429, "too many requests", "answered", ["a.test", "b.test"]],
    [429, "mvcc: database space exceeded", "failed", ["a.test"]],
    [403, "permission denied", "failed", ["a.test"]],
  ] as const) {
    test(`after "${message}" the query goes to ${names.join(" and ")}`, async () => {
      reply = ({ name }) => (name === "a.test" ? refusal(status, message) : OK);
      const answer = await open(both())(1);
      assert.deepEqual([answer.kind, said.map(({ name }) => name)], [kind, names]);
    });
  }

  for (const message of ["revision of auth store is old", "user name is empty"]) {
    test(`after "${message}" the user logs in again`, async () => {
      reply = ({ path, token }) => {
        if (path.includes("auth")) return { status: 200, text: `{"token":"t${said.length}"}` };
        return token === "t1" ? refusal(400, message) : OK;
      };
      assert.equal((await open(asUser())(1)).kind, "answered");
    });
  }

  test("a user is no obstacle while etcd has no users", async () => {
    reply = ({ path }) =>
      path.includes("auth") ? refusal(400, "authentication is not enabled") : OK;
    assert.equal((await open(asUser())(1)).kind, "answered");
  });

  test("a token that etcd neither accepts nor refuses is replaced", async () => {
    reply = ({ path, token }) => {
      if (path.includes("auth")) return { status: 200, text: `{"token":"t${said.length}"}` };
      return token === "t1" && said.length > 2 ? null : OK;
    };
    const ask = open(asUser());
    await ask(1);
    while ((await ask(2, 500)).kind === "failed");
    assert.notEqual(said.at(-1)?.token, "t1");
  });

  test("a query that times out keeps its token, so that it needs no slow login", async () => {
    reply = ({ path }) => (path.includes("auth") ? { status: 200, text: '{"token":"t"}' } : OK);
    const ask = open(asUser());
    await ask(1);
    reply = () => null;
    await ask(2, 1000);
    reply = ({ path }) => (path.includes("auth") ? null : OK);
    assert.equal((await ask(3, LIMIT_MS)).kind, "answered");
  });

  test("a new agent uses the stored address, and waits for no name server", async () => {
    reply = () => OK;
    const hosts = [hostOf("a.test")];
    await open({ hosts }, { stateFolder: folder })(1);
    while (!existsSync(join(folder, "witness-addresses.json"))) await pause(20);
    const ask = open({ hosts }, { stateFolder: folder, lookUp: () => new Promise(() => {}) });
    assert.equal((await ask(1)).kind, "answered");
  });

  test("a name that has never resolved is reported", async () => {
    const lookUp = () => Promise.reject(new Error("its name does not resolve"));
    assert.match(await problemOf(open(both(), { lookUp })(1)), /a\.test:\d+: its name does not/);
  });

  test("a fault of new connections becomes a warning, and the open one stays in use", async () => {
    reply = () => OK;
    const caFile = join(folder, "passing-ca");
    writeFileSync(caFile, readFileSync(join(folder, "ca")));
    const ask = open({ caFile });
    await ask(1);
    rmSync(caFile);
    while (ask.store.listFaults().length === 0) await ask.store.check().then(() => pause(500));
    const detail = `${caFile} does not exist on this host`;
    assert.deepEqual(ask.store.listFaults(), [{ kind: "member", subject: hostOf(), detail }]);
    assert.equal((await ask(2)).kind, "answered");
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
      return token === `t${tokens}` && tokens > 2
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
