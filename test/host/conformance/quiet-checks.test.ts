import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";
import { type ActionOptions, bundle, TestHost } from "./host.ts";
import { modulesLines, writeHttpdConfig } from "./httpd.ts";
import { writeNginxConfig } from "./nginx-files.ts";

const PORT = 18380;
/** Answers with the host that it was asked for, and fails at the path of httpd's status page. */
const BACKEND = `require("http").createServer(({ url, headers }, response) => {
  response.writeHead(url.startsWith("/server-status") ? 500 : 200);
  response.end(headers.host);
}).listen(${PORT + 1}, "127.0.0.1", () => console.log("ready"))`;

suite("routine checks leave the clients of a real server alone", function () {
  this.timeout(600_000);
  let host: TestHost;
  let backend: ChildProcess;
  let stop = async (): Promise<unknown> => null;
  suiteSetup(async () => {
    host = new TestHost();
    backend = spawn("ip", [...host.enter, process.execPath, "-e", BACKEND]);
    await once(backend.stdout ?? assert.fail(), "data");
  });
  suiteTeardown(() => {
    backend?.kill("SIGKILL");
    host?.close();
  });
  teardown(() => stop());

  async function start(type: string, parameters: Record<string, string>) {
    const act = async (action: string, options: ActionOptions = {}) => {
      const reply = await host.act(`ocf:heartbeat:${type}`, action, { parameters, ...options });
      assert.deepEqual([reply.status, reply.reason], [0, ""], action);
      return reply;
    };
    stop = () => act("stop");
    await act("start");
    return act;
  }

  function asClient(path: string): string {
    return host.command("curl", "-s", "-H", "Host: www.test", `http://127.0.0.1:${PORT}${path}`);
  }

  test("clients of nginx get no page from its cache that was made for a check", async () => {
    const folder = join(host.folder, "cached");
    const locations = ["/compared", "/"].map(
      (path) => `location ${path} { proxy_pass http://127.0.0.1:${PORT + 1}; }`,
    );
    const site = `proxy_cache_path ${folder}/pages keys_zone=pages:1m;
      server { listen ${PORT}; server_name _; proxy_cache pages; proxy_cache_valid 1h;
        proxy_set_header Host $host; ${locations.join(" ")} }`;
    const web = writeNginxConfig(folder, { port: PORT, site });
    await start("nginx", web.parameters);
    const program = bundle("test/host/conformance/probe-once.ts", join(folder, "probe.cjs"));
    assert.equal(host.command(process.execPath, program, web.siteFile).trim(), "200 200");
    const paths = ["/compared", "/"];
    assert.deepEqual(
      paths.map(asClient),
      paths.map(() => "www.test"),
    );
  });

  test("an nginx that serves UDP is tested only after a change, or on request", async () => {
    const folder = join(host.folder, "udp");
    const main = "load_module /usr/lib/nginx/modules/ngx_stream_module.so;";
    const web = writeNginxConfig(folder, { port: PORT, main });
    appendFileSync(web.configFile, `stream { server { listen ${PORT} udp; return ok; } }\n`);
    const act = await start("nginx", web.parameters);
    const commandsOf = async (options: ActionOptions) => (await act("readiness", options)).commands;
    const routine = { isRoutine: true, isServing: true };
    await commandsOf(routine);
    const without = await commandsOf(routine);
    assert.ok((await commandsOf({ isRoutine: true })) > without, "the standby tests each time");
    assert.ok((await commandsOf({ isServing: true })) > without, "a request is answered by a test");
    writeFileSync(web.siteFile, `${readFileSync(web.siteFile)}typo;\n`);
    const { findings } = await act("readiness", routine);
    assert.match(findings[0]?.problem ?? "", /unknown directive "typo"/);
  });

  test("the monitor of httpd ejects no backend if its status page is proxied", async () => {
    const modules = ["proxy", "proxy_http", "proxy_balancer", "slotmem_shm", "lbmethod_byrequests"];
    const more = `${modulesLines(...modules)}
      <Proxy balancer://app>
        BalancerMember http://127.0.0.1:${PORT + 1}
        ProxySet failonstatus=500 forcerecovery=Off
      </Proxy>
      ProxyPass / balancer://app/`;
    const web = writeHttpdConfig(join(host.folder, "ejecting"), { port: PORT, more });
    const act = await start("apache", { configfile: web.configFile });
    await act("monitor");
    assert.equal(asClient("/"), `127.0.0.1:${PORT + 1}`);
  });
});
