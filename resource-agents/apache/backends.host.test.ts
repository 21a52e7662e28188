/** Orders for the backends of a real httpd, which listens on loopback. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createServer, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { asObject, type BackendMode } from "../../base/index.ts";
import { fetchPage } from "../../linux/web-checks/index.ts";
import { modulesLines, writeHttpdConfig } from "../../test/host/conformance/httpd.ts";
import { makeCertificate } from "../../test/host/conformance/test-certificate.ts";
import { httpdFlavour } from "../../test/lab/httpd-files.ts";
import { exampleQueryContext } from "../../test/support/query-context.ts";
import type { RuntimeUse } from "../server-process/server-runtime.ts";
import { APACHE_BACKENDS } from "./backends.ts";
import { parseManager } from "./balancer-page.ts";
import { APACHE_AGENT } from "./index.ts";

const MODULES = [
  ...["authz_host", "alias", "setenvif", "rewrite", "ssl", "proxy", "proxy_http"],
  ...["proxy_balancer", "slotmem_shm", "lbmethod_byrequests", "cache", "cache_disk", "headers"],
];
const { backends, listBackends } = APACHE_BACKENDS;

suite("the backends of a real httpd", function () {
  this.timeout(600_000);
  let [folder, port, a, b] = ["", 0, 0, 0];
  let members: Server[] = [];
  /** The paths that the backends were asked for. */
  let asked: string[] = [];
  const context = () => exampleQueryContext({ configfile: join(folder, "httpd.conf") }, folder);
  const nameOf = (member: number, pool = "shop") => `${pool}/127.0.0.1:${member}`;
  const pool = (more = "", name = "Shop") => `<Proxy balancer://${name}>
    BalancerMember http://127.0.0.1:${a}/ route=a ${more}
    BalancerMember http://127.0.0.1:${b} route=b
    ProxySet stickysession=ROUTE
    </Proxy>\n`;
  const pass = "ProxyPass / balancer://shop/\n";
  const site = (name: string, text: string) =>
    `<VirtualHost *:${port}>\nServerName ${name}\n${text}\n</VirtualHost>\n`;
  const write = (text: string) => writeFileSync(join(folder, "conf.d/site.conf"), text);

  async function listen(server: Server): Promise<number> {
    await once(server.listen(0, "127.0.0.1"), "listening");
    return Number(asObject(server.address())["port"]);
  }

  async function start(text: string, withLines = true): Promise<void> {
    write(text);
    assert.equal((await APACHE_AGENT.start(context())).reason, "");
    const { path = "", text: lines = "" } = (await listBackends(context()))?.setup ?? {};
    assert.equal(path, join(folder, "conf.d/lb-cluster-backends.conf"));
    if (!withLines) return;
    writeFileSync(path, lines);
    await reload();
  }

  async function reload(): Promise<void> {
    assert.equal((await APACHE_AGENT.reloadService?.(context()))?.reason, "");
  }

  async function read(ordered: Record<string, BackendMode> = {}) {
    const reading = { ordered: new Map(Object.entries(ordered)), cause: "list" } as const;
    return (await backends.read(context(), reading)) ?? assert.fail("httpd does not run");
  }

  async function order(name: string, mode: BackendMode): Promise<void> {
    assert.equal((await read({ [name]: mode })).problem, undefined);
    assert.equal(await backends.set(context(), name, mode), null);
  }

  async function get(path: string, headers: Record<string, string> = {}, scheme = "http") {
    const url = new URL(`${scheme}://127.0.0.1:${port}${path}`);
    const page = await fetchPage(url, { timeoutMs: 60_000, host: "shop.example", headers });
    return page.kind === "answered" ? page.body : assert.fail(page.reason);
  }

  /** The backends that answer twelve requests. */
  async function served(headers: Record<string, string> = {}, scheme = "http"): Promise<string> {
    const seen = new Set<string>();
    for (let count = 0; count < 12; count++) seen.add(await get("/page", headers, scheme));
    return [...seen].sort().join("");
  }

  setup(async () => {
    folder = mkdtempSync(join(tmpdir(), "lb-backends-"));
    chmodSync(folder, 0o755);
    asked = [];
    members = ["a", "b"].map((name) =>
      createServer(({ url = "" }, answer) => answer.end(asked.push(url) && name)),
    );
    [a = 0, b = 0] = await Promise.all(members.map(listen));
    const probe = createServer();
    port = await listen(probe);
    await once(probe.close(), "close");
    const { user, group } = httpdFlavour();
    const more = `User ${user}\nGroup ${group}\nStartServers 1`;
    const { configFile } = writeHttpdConfig(folder, { port, more });
    writeFileSync(configFile, `${modulesLines(...MODULES)}\n${readFileSync(configFile, "utf8")}`);
  });
  teardown(async () => {
    await APACHE_AGENT.stop(context());
    for (const one of members) one.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  });

  const open = "<Location />\nRequire all granted\n</Location>\n";
  const redirect = () => site("first.example", "Redirect / https://shop.example/");
  const layouts: Readonly<Record<string, () => string>> = {
    "the main server": () => pool() + pass,
    "the main server, behind a host that redirects": () =>
      pool() + redirect() + site("shop.example", pass),
    "a virtual host that grants everything": () =>
      redirect() + site("shop.example", pool() + pass + open),
    "a <Location />": () =>
      site("shop.example", `${pool()}<Location />\nProxyPass balancer://shop/\n</Location>`),
    "a rewrite rule": () =>
      site("shop.example", `${pool()}RewriteEngine On\nRewriteRule ^/(.*) balancer://shop/$1 [P]`),
    "a host with a canonical name": () =>
      site("other.example", `UseCanonicalName On\n${pool()}${pass}`),
    "two virtual hosts": () =>
      site("first.example", pool() + pass) + site("shop.example", pool() + pass),
    "the main server and again in a host": () => pool() + site("shop.example", pool() + pass),
    "a host with a name as its address": () =>
      site("shop.example", pool() + pass).replace("*:", "localhost:"),
    "a host with BalancerPersist": () =>
      site("shop.example", `BalancerPersist On\n${pool()}${pass}`),
  };
  for (const [where, text] of Object.entries(layouts)) {
    test(`a balancer in ${where} takes orders, and from no client`, async () => {
      await start(text());
      await order(nameOf(a), "drain");
      assert.deepEqual([await served(), await served({ cookie: "ROUTE=.a" })], ["b", "a"]);
      await order(nameOf(a), "maint");
      assert.deepEqual([await served(), await served({ cookie: "ROUTE=.a" })], ["b", "b"]);
      const before = await read();
      await reload();
      assert.notEqual((await read()).worker, before.worker);
      await order(nameOf(a), "ready");
      assert.equal(await served(), "ab");
      assert.deepEqual(
        new Set(asked),
        new Set(["/page", "//page"].filter((one) => asked.includes(one))),
      );
      for (const headers of [
        {},
        { "x-lb-cluster-key": "" },
        { "x-lb-cluster-key": "../httpd.pid" },
      ]) {
        assert.doesNotMatch(await get("/lb-cluster-backends", headers), /nonce/);
      }
      assert.deepEqual(readdirSync(join(folder, "run")), ["httpd.pid"]);
    });
  }

  for (const quick of ["On", "Off"]) {
    /** Stores all that a setting can make it store. */
    const cache = () => {
      mkdirSync(join(folder, "cache"));
      chmodSync(join(folder, "cache"), 0o777);
      return `CacheRoot ${folder}/cache\nCacheEnable disk /\nCacheQuickHandler ${quick}
        CacheIgnoreCacheControl On\nCacheIgnoreNoLastMod On\nCacheStoreNoStore On
        CacheStorePrivate On\nHeader set Cache-Control "public, max-age=600"\n`;
    };

    test(`a cache with CacheQuickHandler ${quick} gets no page of a manager`, async () => {
      const manager = `<Location /bm>\nSetHandler balancer-manager
        Require expr "%{HTTP_USER_AGENT} == 'lb-cluster'"\n</Location>\nProxyPass /bm !\n`;
      await start(site("shop.example", cache() + pool() + manager + pass), false);
      await order(nameOf(a), "maint");
      assert.doesNotMatch(await get("/bm", { "user-agent": "client" }), /nonce/);
    });

    test(`a cache with CacheQuickHandler ${quick} loses the page that it has stored`, async () => {
      await start(site("shop.example", cache() + pool() + pass));
      // The lines and the request of release 0.10.0.
      const path = join(folder, "conf.d/lb-cluster-backends.conf");
      writeFileSync(path, readFileSync(path, "utf8").replace(" no-cache", ""));
      await reload();
      const digest = createHash("sha1").update("key").digest("hex");
      writeFileSync(join(folder, `run/lb-cluster-key-${digest}`), "");
      // A worker from before the reload may answer, and a page is stored only after it was sent.
      do await get("/lb-cluster-backends", { "x-lb-cluster-key": "key" });
      while (!/nonce/.test(await get("/lb-cluster-backends")));
      for (const mode of ["maint", "ready"] as const) {
        await order(nameOf(a), mode);
        assert.doesNotMatch(await get("/lb-cluster-backends"), /nonce/);
      }
    });
  }

  test("a virtual host with TLS takes orders", async () => {
    makeCertificate(folder, "shop");
    const tls = `SSLEngine on\nSSLCertificateFile shop.crt\nSSLCertificateKeyFile shop.key\n`;
    await start(site("first.example", tls) + site("shop.example", tls + pool() + pass));
    await order(nameOf(b), "maint");
    assert.equal(await served({}, "https"), "a");
  });

  test("the operator's own manager is enough", async () => {
    const manager = "<Location /bm>\nSetHandler balancer-manager\nRequire local\n</Location>\n";
    await start(`${pool()}${manager}ProxyPass /bm !\n${pass}`, false);
    await order(nameOf(a), "maint");
    assert.equal(await served(), "b");
    assert.doesNotMatch(readFileSync(join(folder, "logs/error.log"), "utf8"), /:error\]/);
  });

  test("a backend gets new clients as soon as its drain has ended", async () => {
    await start(pool() + pass);
    await order(nameOf(a), "drain");
    for (let count = 0; count < 3; count++) await served({ cookie: "ROUTE=.a" });
    await order(nameOf(a), "ready");
    assert.equal(await served(), "ab");
  });

  test("a manager that a backend hides is asked once, and the lines are offered", async () => {
    await start(
      `${pool()}<Location /bm>\nSetHandler balancer-manager\n</Location>\n${pass}`,
      false,
    );
    for (let count = 0; count < 3; count++)
      await backends.read(context(), { ordered: new Map(), cause: "change" });
    assert.equal(asked.length, 1);
    assert.equal((await listBackends(context()))?.groups[0]?.members[0]?.control, "lines");
  });

  test("an order without a manager is a problem", async () => {
    await start(pool() + pass, false);
    assert.equal((await read()).problem, undefined);
    assert.match((await read({ [nameOf(a)]: "maint" })).problem ?? "", /no balancer-manager/);
  });

  test("a backend that the files disable is no order, even after an edit", async () => {
    await start(pool("status=+D") + pass);
    const modes = { [`${nameOf(b)} 0`]: "ready" };
    assert.deepEqual((await read()).modes, modes);
    write(pool() + pass);
    assert.deepEqual((await read()).modes, modes);
    const { mode, control } = (await listBackends(context()))?.groups[0]?.members[0] ?? {};
    assert.deepEqual([mode, control], ["maint", "files"]);
  });

  test("an edit before the first reading is told", async () => {
    await start(pool("status=+D") + pass);
    write(pool() + pass);
    assert.equal((await read()).mayBeConfigured, true);
  });

  test("backends with paths, sockets and IPv6 have their own orders", async () => {
    const urls = [
      "http://[::1]:81",
      "http://App/x",
      "http://app/y/z",
      "unix:/run/a.sock|http://one",
    ];
    await start(urls.map((url) => `BalancerMember balancer://odd "${url}"\n`).join(""));
    const names = ["odd/[::1]:81", "odd/app:80/x", "odd/app:80/y/z", "odd/one:80"];
    for (const name of names) {
      await order(name, "maint");
      const out = Object.entries((await read()).modes).filter(([, mode]) => mode === "maint");
      assert.deepEqual(out, [[`${name} 0`, "maint"]]);
      await order(name, "ready");
    }
  });

  test("the page of httpd 2.4.37, with single quotes, has the same rows", async () => {
    await start(`${pool()}<Location /bm>\nSetHandler balancer-manager\n</Location>\n`, false);
    const page = await get("/bm");
    const old = page.replace(/(<td><a href=)"([^"]*)"/g, "$1'$2'");
    assert.deepEqual([old === page, parseManager(old)?.rows.length], [false, 2]);
    assert.deepEqual(parseManager(old), parseManager(page));
  });

  test("the list has weights, backups, the settings in the way, and other routes", async () => {
    const text = pool("loadfactor=3 status=+H").replace("ROUTE", "ROUTE nonce=None nofailover=On");
    await start(`${text}${pass}ProxyPassReverse / http://reverse:1/\nRewriteEngine On
      RewriteRule ^/away http://away:2/ [R]\nRewriteRule ^/ws ws://127.0.0.1:${a}/ [NC,P]
      ProxyPass /lone http://lone/ timeout=5\nSetEnvIf Cookie x to=other:3
      RewriteRule ^/env http://%{ENV:to}/ [P]\n`);
    await read();
    const { groups, routes = [] } = (await listBackends(context())) ?? assert.fail();
    const [first, second] = groups[0]?.members ?? [];
    assert.deepEqual([first?.weight, first?.isBackup, second?.isBackup], [3, true, undefined]);
    assert.match(`${second?.obstacle} ${second?.harm}`, /nonce=None.*nofailover/);
    assert.deepEqual(
      routes.map(({ host, port }) => `${host}:${port}`),
      [`127.0.0.1:${a}`, "lone:80", "other:3"],
    );
  });

  for (const [name, rules, isRoute] of [
    ["in the target", `RewriteRule ^/(page) http://\${apps:$1}/ [P]`, true],
    ["in a condition", `RewriteCond \${apps:$1} (.+)\nRewriteRule ^/(page) http://%1/ [P]`, true],
    [
      "for a variable",
      `RewriteRule ^/(page) - [E=to:\${apps:$1}]\nRewriteRule ^ http://%{ENV:to}/ [P]`,
      true,
    ],
    [
      "in an earlier rule",
      `RewriteRule ^/(page) /to/\${apps:$1}\nRewriteRule ^/to/(.*) http://$1/ [P]`,
      true,
    ],
    [
      "for the path",
      `RewriteCond \${apps:$1} (.+)\nRewriteRule ^/(page) balancer://shop/%1 [P]`,
      false,
    ],
  ] as const) {
    test(`a map that is looked up ${name} is ${isRoute ? "a" : "no"} route`, async () => {
      const map = join(folder, "apps.txt");
      writeFileSync(map, `page 127.0.0.1:${a}\n`);
      await start(`${pool()}RewriteEngine On\nRewriteMap apps txt:${map}\n${rules}\n`);
      await order(nameOf(a), "maint");
      const { routes = [] } = (await listBackends(context())) ?? assert.fail();
      assert.equal(await served(), isRoute ? "a" : "b");
      assert.deepEqual(
        routes.map(({ port, text }) => `${port} ${text.split(" ")[0]}`),
        isRoute ? [`${a} RewriteMap`] : [],
      );
    });
  }

  for (const change of ["w_lf=7", "w_wr=other", "w_ls=1"]) {
    test(`a reload is warned of only after a change in the manager: ${change}`, async () => {
      const manager = '<Location /m>\nProxyPass "!"\nSetHandler balancer-manager\n</Location>\n';
      await start(pool("loadfactor=2.5 redirect=b") + pass + manager, false);
      const count = async (use: RuntimeUse) =>
        (await APACHE_AGENT.runtime?.listUncompared?.(context(), use))?.length;
      await order(nameOf(a), "drain");
      await order(nameOf(a), "ready");
      assert.deepEqual([await count("warning"), await count("decision")], [0, 1]);
      const { serverName, rows } = parseManager(await get("/m")) ?? assert.fail();
      await fetchPage(new URL(`http://127.0.0.1:${port}/m`), {
        ...{ timeoutMs: 60_000, host: "shop.example", form: `${rows[0]?.fields}&${change}` },
        headers: { referer: `http://${serverName}/` },
      });
      assert.equal(await count("warning"), 1);
    });
  }

  test("a virtual host that hides the manager is an obstacle, with its setting", async () => {
    await start(site("shop.example", `${pool()}Redirect / https://shop.example/`));
    await read();
    const { obstacle = "" } = (await listBackends(context()))?.groups[0]?.members[0] ?? {};
    assert.match(obstacle, /see Redirect at .*site.conf:\d+$/);
  });

  test("no key is looked for in a folder that another user can write", async () => {
    await start(pool() + pass, false);
    chmodSync(join(folder, "run"), 0o777);
    await reload();
    assert.match((await listBackends(context()))?.setup?.text ?? "", /-f '\/run\/lb-cluster-key-'/);
  });
});
