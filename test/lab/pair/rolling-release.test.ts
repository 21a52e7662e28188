/** The scripts of docs/recipes/backends.md on real servers, judged by what clients get. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { VIRTUAL_IP } from "../index.ts";
import { DEPLOY, MEMBER, openSite, type Site } from "./deploy-site.ts";
import { must, untilTrue } from "./pair.ts";

const PORTS = [8091, 8092, 8093];
const STARTING_MS = 10_000;
const each = (line: (port: number) => string) => PORTS.map(line).join("\n");
const read = (path: string) => readFileSync(new URL(path, import.meta.url), "utf8");
const SCRIPTS = [...read("../../../docs/recipes/backends.md").matchAll(/^```sh\n(.*?)^```/gms)];

const TENANTS = {
  apache: `LoadModule proxy_wstunnel_module modules/mod_proxy_wstunnel.so
<Proxy balancer://shop>
${each((port) => `  BalancerMember http://${MEMBER}:${port} route=${port}`)}
  ProxySet stickysession=ROUTE
</Proxy>
<Proxy balancer://sockets>
${each((port) => `  BalancerMember ws://${MEMBER}:${port}`)}
</Proxy>
ProxyPass /shop/ws/ balancer://sockets/
ProxyPass /shop/ balancer://shop/
`,
  haproxy: `backend shop
  cookie ROUTE
  option httpchk GET /health
${each((port) => `  server s${port} ${MEMBER}:${port} cookie .${port} check`)}
`,
  nginx: `location /shop/ {
  proxy_pass http://shop;
  proxy_http_version 1.1;
  proxy_buffering off;
  proxy_set_header Upgrade $http_upgrade;
  proxy_set_header Connection $http_connection;
}
`,
};
const UPSTREAM = `map $cookie_ROUTE $session { "" $request_id; default $cookie_ROUTE; }
upstream shop {
  hash $session consistent;
${each((port) => `  server ${MEMBER}:${port};`)}
  keepalive 8;
}
`;
const UPSTREAM_FILE = "/etc/nginx/conf.d/shop.conf";

for (const server of ["apache", "haproxy", "nginx"] as const) {
  suite(`pair: a rolling release behind ${server}`, function () {
    this.timeout(900_000);
    let site: Site;
    let outside: ChildProcess;
    const lines: string[] = [];
    const script = SCRIPTS[Number(server === "nginx")]?.[1] ?? "";

    /** Runs the script with this `release-one`, until all that began meanwhile has ended. */
    async function release(text: string, one: string) {
      await must(site.first, "mkdir -p /var/tmp/bin; cat >/var/tmp/bin/release", text);
      await must(
        site.first,
        "cd /var/tmp/bin; cat >release-one; chmod +x *",
        `#!/bin/sh -e\n${one}`,
      );
      const from = lines.length;
      const ran = await site.first.run("sh", ["-c", "PATH=/var/tmp/bin:$PATH release"], {
        timeoutMs: 800_000,
      });
      await untilLongOnesEnd();
      const seen = lines.slice(from);
      const having = (start: string) => seen.filter((line) => line.startsWith(start));
      const counts = ["page", "session", "download", "websocket"].map(
        (kind) => `${having(`ok ${kind}`).length} ${kind}s`,
      );
      console.log(`      ${counts.join(", ")}; ${having("failed").length} failed`);
      return { ...ran, failed: having("failed"), restarted: having("restarted") };
    }

    async function untilLongOnesEnd(): Promise<void> {
      const from = lines.length;
      const ended = (kind: string) => lines.slice(from).filter((line) => line.includes(kind));
      await untilTrue("long requests end", () =>
        ["download", "websocket"].every((kind) => ended(kind).length >= 22),
      );
    }

    suiteSetup(async () => {
      site = await openSite(server);
      const program = ["--input-type=module", "-e", read("release-traffic.mjs"), VIRTUAL_IP];
      outside = site.lab.client.spawn("node", program);
      createInterface({ input: outside.stdout ?? assert.fail() }).on("line", (line) =>
        lines.push(line),
      );
      if (server === "nginx") {
        await must(site.first, `mkdir -p /etc/nginx/conf.d; cat >${UPSTREAM_FILE}`, UPSTREAM);
        await must(site.first, `sed -i '/^http {/a include ${UPSTREAM_FILE};' ${site.main}`);
      }
      // The lab's two children would both be busy with long requests from before a reload.
      const limits =
        "s/^ServerLimit .*/ServerLimit 16/; " + "s/^MaxRequestWorkers .*/MaxRequestWorkers 400/";
      await must(site.first, `sed -i '${limits}' ${site.main}`);
      await must(site.first, `sed -i 's,path_beg /t1/,& /shop/,' ${site.main}`);
      await must(site.first, `cat >${site.tenantFile("shop")}; ${DEPLOY}`, TENANTS[server]);
      if (server === "apache") {
        const first = `${MEMBER}:${PORTS[0]}`;
        await must(site.first, `lbctl backend drain ${first} --yes; lbctl backend enable ${first}`);
      }
      outside.stdin?.write("\n");
      await untilLongOnesEnd();
    });
    suiteTeardown(async () => {
      outside?.stdin?.end();
      await site?.close();
    });

    const restart = (ms: number) => `curl -sf http://${MEMBER}:8090/\${1#*:}/${ms}\n`;

    test("no request fails, although each backend starts slowly during a deployment", async () => {
      // The deployment also leaves the other backends' long requests with former workers.
      const deploy = `echo '# more' >>${site.main}; ${DEPLOY}\n`;
      const ran = await release(script, `${restart(STARTING_MS)}${deploy}`);
      assert.deepEqual([ran.status, ran.failed, ran.restarted.length], [0, [], 3], ran.stderr);
    });

    test("it stops at a backend that never gets well, and no request fails", async () => {
      const ran = await release(script.replace("--wait=120", "--wait=5"), restart(3_600_000));
      assert.deepEqual([ran.status, ran.failed, ran.restarted.length], [1, [], 1], ran.stderr);
      assert.match(ran.stderr, /answered 503/);
    });
  });
}
