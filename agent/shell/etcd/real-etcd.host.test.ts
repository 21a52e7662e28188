// Real etcd processes on the loopback.

import assert from "node:assert/strict";
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";
import type {
  WitnessAnswer,
  WitnessConfig,
  WitnessQuery,
  WitnessRecord,
} from "../../core/model/index.ts";
import { EtcdWitness } from "./etcd-witness.ts";
import { tryMembers } from "./try-members.ts";

const KEYS = { own: "/lb-cluster/web/ip1", peer: "/lb-cluster/web/ip2" };
const RECORD: WitnessRecord = { by: "ip1", life: "a1", count: 1, ring: 7, right: "lease" };
const READ: WitnessQuery = { expected: {}, write: {} };
const WRITE: WitnessQuery = { expected: {}, write: { own: RECORD } };
const LIMIT_MS = 20_000;
const QUOTA_BYTES = 256 * 1024;

interface Member {
  readonly host: string;
  readonly child: ChildProcess;
}

async function freeUrl(scheme: string): Promise<string> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = server.address();
  const port = typeof address === "object" ? address?.port : assert.fail("no port");
  await new Promise((resolve) => server.close(resolve));
  return `${scheme}://127.0.0.1:${port}`;
}

async function until<Value>(ask: () => Promise<Value>, isDone: (value: Value) => boolean) {
  for (;;) {
    const value = await ask();
    if (isDone(value)) return value;
    await pause(100);
  }
}

const isAnswered = ({ kind }: WitnessAnswer): boolean => kind === "answered";
const problemOf = (answer: WitnessAnswer): string =>
  answer.kind === "failed" ? answer.problem : "";

suite("the witness on a real etcd", () => {
  let folder = "";
  const members: Member[] = [];
  const stores: EtcdWitness[] = [];
  const run = async (program: string, ...words: readonly string[]): Promise<string> =>
    (await promisify(execFile)(program, words, { cwd: folder })).stdout;

  suiteSetup(async () => {
    folder = mkdtempSync(join(tmpdir(), "lb-etcd-"));
    const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
    const own = ["-subj", "/CN=etcd", "-addext", "subjectAltName=IP:127.0.0.1"];
    await run("openssl", "req", "-x509", ...key, ...own, "-keyout", "key", "-out", "ca");
    writeFileSync(join(folder, "password"), "word\n");
  });
  teardown(async () => {
    for (const store of stores.splice(0)) store.close();
    await Promise.all(members.splice(0).map(kill));
  });
  suiteTeardown(() => rmSync(folder, { recursive: true, force: true }));

  async function kill({ child }: Member): Promise<void> {
    if (child.kill("SIGKILL")) await once(child, "exit");
  }

  async function start(count: number, ...more: readonly string[]): Promise<void> {
    const peers = await Promise.all(Array.from({ length: count }, () => freeUrl("http")));
    const cluster = peers.map((url, index) => `m${index}=${url}`).join();
    for (const [index, peer] of peers.entries()) {
      const host = await freeUrl("https");
      const words = [
        ...[`--name=m${index}`, `--data-dir=${mkdtempSync(join(folder, "data-"))}`],
        ...[`--listen-client-urls=${host}`, `--advertise-client-urls=${host}`],
        ...[`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`],
        ...[`--initial-cluster=${cluster}`, "--cert-file=ca", "--key-file=key", ...more],
      ];
      members.push({ host, child: spawn("etcd", words, { cwd: folder, stdio: "ignore" }) });
    }
  }

  /** Calls the API as somebody else. */
  function call(path: string, body: object, host = members[0]?.host): Promise<string> {
    const tls = ["--cacert", "ca", "--cert", "ca", "--key", "key"];
    return run(
      "curl",
      "-s",
      "--noproxy",
      "*",
      ...tls,
      "-d",
      JSON.stringify(body),
      `${host}/v3/${path}`,
    );
  }

  async function statusOf(host?: string) {
    const { header, leader } = JSON.parse(await call("maintenance/status", {}, host));
    return { revision: header.revision, isLeader: leader === header.member_id };
  }

  function configOf(change: Partial<WitnessConfig> = {}): WitnessConfig {
    const none = { certFile: null, keyFile: null, user: null, passwordFile: null };
    const hosts = members.map(({ host }) => host);
    return { model: "etcd", hosts, caFile: join(folder, "ca"), ...none, ...change };
  }

  function open(change: Partial<WitnessConfig> = {}) {
    let tell = (_answer: WitnessAnswer): void => {};
    const onAnswered = (_askId: number, answer: WitnessAnswer) => tell(answer);
    const config = configOf(change);
    const store = new EtcdWitness({ config, keys: KEYS, stateFolder: null, onAnswered });
    stores.push(store);
    const ask = (query = READ): Promise<WitnessAnswer> =>
      new Promise((resolve) => {
        tell = resolve;
        store.ask({ kind: "askWitness", askId: 1, query, limitMs: LIMIT_MS });
      });
    return Object.assign(ask, { store });
  }

  const base64 = (text: string): string => Buffer.from(text).toString("base64");

  test("reads add nothing to it, tell its size, and fail once others have filled it", async () => {
    await start(1, `--quota-backend-bytes=${QUOTA_BYTES}`);
    const ask = open();
    await until(() => ask(WRITE), isAnswered);
    const { revision } = await statusOf();
    for (let left = 50; left > 0; left--) await ask({ expected: { own: RECORD }, write: {} });
    assert.equal((await statusOf()).revision, revision);
    await ask.store.check(LIMIT_MS);
    const { records, space } = { records: null, space: null, ...(await ask()) };
    assert.deepEqual([records, space?.quotaBytes], [{ own: RECORD, peer: null }, QUOTA_BYTES]);
    const other = { key: base64("/other"), value: base64("x".repeat(40_000)) };
    await until(
      () => call("kv/put", other),
      (said) => said.includes("space exceeded"),
    );
    assert.match(problemOf(await ask()), /database space exceeded/);
    assert.match(problemOf(await ask()), /database space exceeded/);
  });

  test("a user who may only read is refused before a write is needed", async () => {
    await start(1, "--bcrypt-cost=4");
    await until(open(), isAnswered);
    const range = { key: base64("/lb-cluster/"), range_end: base64("/lb-cluster0") };
    for (const [name, permType] of Object.entries({ root: "READ", web: "READWRITE", r: "READ" })) {
      await call("auth/user/add", { name, password: "word" });
      await call("auth/role/add", { name });
      await call("auth/role/grant", { name, perm: { permType, ...range } });
      await call("auth/user/grant", { user: name, role: name });
    }
    await call("auth/enable", {});
    const as = (user: string) => open({ user, passwordFile: join(folder, "password") });
    const ask = as("web");
    assert.equal(problemOf(await ask(WRITE)), "");
    await ask.store.check(LIMIT_MS);
    assert.ok("space" in (await ask()));
    assert.match(problemOf(await as("r")()), /permission denied/);
    assert.match(problemOf(await as("nobody")()), /user "nobody" is refused: .*invalid user/);
  });

  test("its reason in plain text against a certificate with a name is passed on", async () => {
    await start(1, "--bcrypt-cost=4", "--client-cert-auth", "--trusted-ca-file=ca");
    const ask = open({ certFile: join(folder, "ca"), keyFile: join(folder, "key") });
    await until(ask, isAnswered);
    await call("auth/user/add", { name: "root", password: "word" });
    await call("auth/user/grant", { user: "root", role: "root" });
    await call("auth/enable", {});
    assert.match(problemOf(await ask()), /status 400: CommonName of client/);
  });

  test("of three members the leader dies, and the record can be replaced", async () => {
    await start(3);
    for (const { host } of members) await until(open({ hosts: [host] }), isAnswered);
    const roles = await until(
      () => Promise.all(members.map(({ host }) => statusOf(host))),
      (all) => all.some(({ isLeader }) => isLeader),
    );
    const leader = members[roles.findIndex(({ isLeader }) => isLeader)] ?? assert.fail("no leader");
    const others = members.filter((member) => member !== leader);
    const ask = open({ hosts: [leader, ...others].map(({ host }) => host) });
    await until(() => ask(WRITE), isAnswered);
    const { revision } = await statusOf();
    await ask.store.check(LIMIT_MS);
    assert.deepEqual([ask.store.listFaults(), (await statusOf()).revision], [[], revision]);
    await kill(leader);
    const next = { ...RECORD, count: 2 };
    const answer = await until(
      () => ask({ expected: { own: RECORD }, write: { own: next } }),
      isAnswered,
    );
    assert.deepEqual(answer.kind === "answered" && answer.records, { own: next, peer: null });
    const trial = await until(
      () => tryMembers(configOf(), KEYS),
      ({ outcome }) => outcome !== "silent",
    );
    assert.equal(trial.outcome, "works");
    assert.ok(trial.text.includes(leader.host), trial.text);
  });

  test("separate clusters are refused, and of those in use only the first is asked", async () => {
    await start(1);
    await start(1);
    const [first = assert.fail(), second = assert.fail()] = members;
    for (const { host } of members) await until(open({ hosts: [host] }), isAnswered);
    const trial = await until(
      () => tryMembers(configOf(), KEYS),
      ({ text }) => !text.includes("no answer"),
    );
    assert.equal(trial.outcome, "separate");
    const ask = open();
    await ask.store.check(LIMIT_MS);
    const fault = { kind: "stores", subject: second.host, detail: first.host };
    assert.deepEqual(ask.store.listFaults(), [fault]);
    await kill(first);
    await ask.store.check(LIMIT_MS);
    assert.deepEqual([(await ask()).kind, (await ask()).kind], ["failed", "failed"]);
  });
});
