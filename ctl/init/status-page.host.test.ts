/** The status page of `init` and of the examples, in a real httpd that listens on loopback. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { asObject } from "../../base/index.ts";
import { fetchPage } from "../../linux/web-checks/index.ts";
import { APACHE_AGENT } from "../../resource-agents/apache/index.ts";
import { modulesLines, writeHttpdConfig } from "../../test/host/conformance/httpd.ts";
import { exampleQueryContext } from "../../test/support/query-context.ts";
import { checkOpenStatusPage } from "../doctor/check-status-page.ts";
import { renderStatusPage } from "./status-page.ts";

const MODULES = ["authz_host", "access_compat", "proxy", "proxy_http", "cache", "cache_disk"];
const EXAMPLE = readFileSync("examples/httpd/serverstatus.conf", "utf8");

async function findFreePort(): Promise<number> {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const port = Number(asObject(server.address())["port"]);
  await once(server.close(), "close");
  return port;
}

suite("the status page in a real httpd", function () {
  this.timeout(600_000);
  let [folder, site, place, file] = ["", "", "", ""];
  const statusurl = () => `http://${place}/server-status?auto`;
  const context = () =>
    exampleQueryContext({ configfile: join(folder, "httpd.conf"), statusurl: statusurl() }, folder);
  const examine = (...more: readonly string[]) =>
    checkOpenStatusPage("web", statusurl(), async () => [file, ...more]);

  async function get(address: string, host: string | null = null) {
    const page = await fetchPage(new URL(`http://${address}`), { timeoutMs: 60_000, host });
    return page.kind === "answered" ? page : assert.fail(page.reason);
  }

  async function start(page: string): Promise<void> {
    writeFileSync(file, page);
    assert.equal((await APACHE_AGENT.start(context())).reason, "");
  }

  async function assertClosed(): Promise<void> {
    assert.equal((await APACHE_AGENT.monitor(context())).reason, "");
    assert.match((await get(`${place}/server-status?auto`)).body, /^Total Accesses: \d/m);
    const paths = ["", "?notable", "?x", "/?auto", "?auto&x", "%3Fauto", "/../health.txt"];
    for (const path of paths)
      assert.equal((await get(`${place}/server-status${path}`)).status, 403, path);
    assert.equal((await get(`${site}/inner/server-status?auto`)).status, 403, "by the proxy");
    assert.equal((await get(`${site}/server-status?auto`, place)).status, 404, "by the cache");
  }

  setup(async () => {
    folder = mkdtempSync(join(tmpdir(), "lb-status-page-"));
    chmodSync(folder, 0o755);
    mkdirSync(join(folder, "cache"));
    chmodSync(join(folder, "cache"), 0o777);
    const port = await findFreePort();
    site = `127.0.0.1:${port}`;
    do place = `127.0.0.1:${await findFreePort()}`;
    while (place === site);
    const more = `Listen ${site}
      User nobody
      Group "#65534"
      CacheRoot ${folder}/cache
      CacheEnable disk /server-status
      CacheIgnoreNoLastMod On
      CacheIgnoreQueryString On
      ProxyPass /inner/ http://${place}/
      <If "true">
        Require all granted
        Satisfy Any
      </If>`;
    writeHttpdConfig(folder, { port, more });
    writeFileSync(join(folder, "conf.d/00-modules.conf"), modulesLines(...MODULES));
    file = join(folder, "conf.d/status.conf");
  });

  teardown(async () => {
    await APACHE_AGENT.stop(context());
    rmSync(folder, { recursive: true });
  });

  for (const [whose, render] of [
    ["init", () => renderStatusPage(place, file)],
    ["the examples", () => EXAMPLE.replaceAll("127.0.0.1:8009", place)],
  ] as const) {
    test(`that of ${whose} shows the host only counters, and clients nothing`, async () => {
      await start(render());
      await assertClosed();
      // Otherwise a deployment would miss the pages that the listener has inherited so far.
      const { listeners = [] } = (await APACHE_AGENT.describeServed?.(context())) ?? {};
      assert.equal(listeners.find(({ port }) => place.endsWith(`:${port}`))?.speaks, "tcp");
      assert.deepEqual(await examine(), []);
    });
  }

  test("the doctor finds that of 0.10.0, and its fix closes it", async () => {
    await start(renderStatusPage(place, file).replace(/ {2}<If ".*(?=<\/VirtualHost>)/s, ""));
    const debian = join(folder, "debian.conf");
    writeFileSync(
      debian,
      "<Location /server-status>\n\tSetHandler server-status\n\tRequire local\n",
    );
    assert.equal((await examine(debian))[0]?.affects, "nothing");
    const [finding] = await examine();
    assert.deepEqual([finding?.code, finding?.affects], ["status-page-open", "service"]);
    // The function is a mock: a reload stands for the deployment.
    const said = execFileSync("sh", ["-c", `lbctl() { echo "$*"; }; ${finding?.fix}`]);
    assert.equal(String(said), "resource deploy web\n");
    assert.equal((await APACHE_AGENT.reloadService?.(context()))?.reason, "");
    // The open page has reached the cache, and the operator is told to empty that.
    assert.equal((await get(`${site}/server-status?auto`, place)).status, 200);
    execFileSync("find", [join(folder, "cache"), "-mindepth", "1", "-delete"]);
    await assertClosed();
    assert.deepEqual(await examine(), []);
  });
});
