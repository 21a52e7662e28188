/** When a drain reloads a real nginx or httpd. They listen on loopback. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { asObject } from "../../../base/index.ts";
import { APACHE_AGENT } from "../../../resource-agents/apache/index.ts";
import { NGINX_AGENT } from "../../../resource-agents/nginx/index.ts";
import { httpdFlavour } from "../../../test/lab/httpd-files.ts";
import { untilTrue } from "../../../test/lab/pair/pair.ts";
import { exampleQueryContext } from "../../../test/support/query-context.ts";
import { closePools, type PoolsRequest } from "./close-pools.ts";

const MOVE: PoolsRequest = {
  endsAnyway: false,
  isRestarting: false,
  leavingIps: ["127.0.0.1"],
  leftMs: 900_000,
  nodeIps: [],
  inspected: undefined,
};

suite("the reload for a drain", function () {
  this.timeout(600_000);
  let [folder, port, agent] = ["", 0, NGINX_AGENT];
  const at = (name: string): string => join(folder, name);
  const context = () => exampleQueryContext({ configfile: at("main.conf") }, folder);
  const loaded = async () => (await agent.describeLoaded?.(context())) ?? assert.fail("stopped");

  async function start(chosen: typeof agent, config: string): Promise<void> {
    agent = chosen;
    writeFileSync(at("main.conf"), config);
    assert.equal((await agent.start(context())).reason, "");
    // A file that is written in the moment of a start counts as read.
    const { atWallMs } = await loaded();
    await untilTrue("the start is past", () => Date.now() > atWallMs + 200);
  }

  function startNginx(more = ""): Promise<void> {
    writeFileSync(at("one.site"), "gzip on;");
    const http = `access_log off; include ${at("*.site")}; server { listen 127.0.0.1:${port}; }`;
    const main = `pid ${at("pid")}; error_log ${at("log")}; events {}`;
    return start(NGINX_AGENT, `${more} ${main} http { ${http} }`);
  }

  /** The outcome in words, after checking that the server was reloaded exactly if it says so. */
  async function drain(request: Partial<PoolsRequest> = {}): Promise<string> {
    const before = (await loaded()).generation;
    const outcome = await closePools(agent, context(), { ...MOVE, ...request });
    assert.equal((await loaded()).generation !== before, outcome.kind === "reloaded");
    return Object.values(outcome).join(" ");
  }

  setup(async () => {
    folder = mkdtempSync(join(tmpdir(), "lb-pools-"));
    const probe = createServer().listen(0, "127.0.0.1");
    await once(probe, "listening");
    port = Number(asObject(probe.address())["port"]);
    await once(probe.close(), "close");
  });
  teardown(async () => {
    await agent.stop(context());
    rmSync(folder, { recursive: true });
  });

  test("an edit is loaded only for a restart, which would load it anyway", async () => {
    await startNginx();
    appendFileSync(at("one.site"), "etag off;");
    assert.match(await drain(), /^kept .*one.site/);
    assert.match(await drain({ endsAnyway: true }), /^kept .*one.site/);
    assert.equal(await drain({ endsAnyway: true, isRestarting: true }), "reloaded");
    assert.equal(await drain(), "reloaded");
  });

  test("an nginx that listens for QUIC is not reloaded, even before its stop", async () => {
    await startNginx();
    // The file is changed after the start, because older builds of nginx refuse the word.
    writeFileSync(at("one.site"), `server { listen 127.0.0.1:${port} quic; }`);
    assert.match(await drain({ endsAnyway: true, isRestarting: true }), /^kept .*HTTP\/3/);
  });

  test("a removed file is an edit", async () => {
    await startNginx();
    const facts = [{ kind: "file", name: at("one.site"), value: "sha256:1" }] as const;
    rmSync(at("one.site"));
    assert.match(
      await drain({ inspected: { resource: "web", findings: [], facts } }),
      /^kept .*one.site/,
    );
  });

  test("with a shutdown timeout, it comes that long before the deadline", async () => {
    await startNginx("worker_shutdown_timeout 1m30s;");
    assert.match(await drain({ endsAnyway: true }), /^later .*worker_shutdown_timeout/);
    assert.match(await drain({ leftMs: 91_234 }), /^later .* 1234$/);
    assert.equal(await drain({ leftMs: 90_000 }), "reloaded");
  });

  for (const [persists, expected] of [
    ["Off", /^kept .*balancer-manager/],
    ["On", /^reloaded/],
  ] as const) {
    test(`a balancer-manager with BalancerPersist ${persists}: ${expected.source}`, async () => {
      const { modules, user, group } = httpdFlavour();
      const load = (name: string) =>
        `<IfModule !${name}_module>
        LoadModule ${name}_module ${modules}/mod_${name}.so\n</IfModule>`;
      const lines = [
        ...["unixd", "mpm_event", "authz_core", "status", "proxy"].map(load),
        ...[`ServerRoot ${folder}`, `DefaultRuntimeDir ${folder}`, "PidFile pid", "ErrorLog log"],
        ...["ServerName shop", `Listen 127.0.0.1:${port}`, `User ${user}`, `Group ${group}`],
        ...["server-status", "balancer-manager"].map(
          (name) => `<Location /${name}>\nSetHandler ${name}\n</Location>`,
        ),
        `BalancerPersist ${persists}\n`,
      ];
      await start(APACHE_AGENT, lines.join("\n"));
      assert.match(await drain(), expected);
      assert.equal(await drain({ endsAnyway: true }), "reloaded");
    });
  }
});
