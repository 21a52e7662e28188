import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { pause, type ServerName, warmCommands } from "../index.ts";
import { judgeRatingOfEachTest } from "./judged-ratings.ts";
import {
  formPair,
  holds,
  must,
  openPair,
  type Pair,
  run,
  untilQuiet,
  untilServedBy,
  untilStatus,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";
import {
  CLIENT_ADDRESSES,
  codesOf,
  FIREWALL,
  GATEWAY,
  isReady,
  openSite,
  type Site,
} from "./watched-site.ts";

const SHUT_IN =
  "add table inet out; add chain inet out output { type filter hook output priority 0; }; " +
  "add rule inet out output oif != lo tcp dport 80 drop";
const LOG = "/var/log/lb-cluster/agent.log";

interface Case {
  readonly server: ServerName;
  /** Makes the server a balancer. */
  readonly edit: string;
  readonly fault: string;
  readonly plant: string;
  readonly undo: string;
  /** The cause in the log, and the finding about the host once it is the standby. */
  readonly cause: RegExp;
  readonly code: string;
}

const CASES: readonly Case[] = [
  {
    server: "apache",
    edit: `cat >>/etc/httpd/conf/httpd.conf <<'END'
LoadModule proxy_module modules/mod_proxy.so
LoadModule proxy_http_module modules/mod_proxy_http.so
CustomLog logs/access_log "%h %t \\"%r\\" %>s"
ProxyPass /server-status !
ProxyPass / http://${GATEWAY}:8080/
END`,
    fault: "a lost default route",
    plant: "ip route del default",
    undo: `ip route add default via ${GATEWAY}`,
    cause: /"cause":"gateway","outcome":"noRoute"/,
    code: "standby-cannot-serve",
  },
  {
    server: "nginx",
    edit: `sed -i 's|access_log off|access_log /var/log/httpd/nginx_access.log|; \
s|index index.html;|location / { if (-f /run/503) { return 503; } \
proxy_pass http://${GATEWAY}:8080; }|' /etc/nginx/nginx.conf`,
    fault: "503 for everything",
    plant: "touch /run/503",
    undo: "rm /run/503",
    cause: /"cause":"page","outcome":"serverError"/,
    code: "standby-cannot-serve",
  },
  {
    server: "haproxy",
    edit: `sed -i 's|http-request return.*|default_backend app\\nbackend app\\n\
  server one ${GATEWAY}:8080|' /etc/haproxy/haproxy.cfg`,
    fault: "a firewall rule",
    plant: `nft '${FIREWALL}; add rule inet site input iif != lo tcp dport 80 drop'`,
    undo: "nft delete table inet site",
    cause: /"cause":"(wayIn","outcome":"noAnswer|clients","outcome":"dropped)"/,
    code: "port-closed",
  },
];

suite("pair: the service leaves a host that is alive and serves badly", function () {
  this.timeout(240_000);
  let pair: Pair;
  let site: Site;

  suiteSetup(async () => {
    pair = await openPair({ clientAddresses: CLIENT_ADDRESSES });
    site = await openSite(pair);
    const edits = [`ip route replace default via ${GATEWAY}`, ...CASES.map(({ edit }) => edit)];
    for (const host of pair.lab.hosts) await must(host, edits.join("\n"));
    await formPair(pair);
  });

  startEachTestSettled(() => pair);
  judgeRatingOfEachTest(
    () => pair,
    () => site.requests,
  );
  suiteTeardown(async () => {
    site?.close();
    await pair?.lab.close();
  });

  for (const { server, fault, plant, undo, cause, code } of CASES) {
    test(`${server}, ${fault}: it only warns, then moves, and the host is not ready`, async () => {
      await must(pair.first, "lbctl property set service-watch=warn");
      for (const line of warmCommands(server).slice(2)) await must(pair.first, line);
      await untilQuiet(pair);
      await untilStatus(pair.first, "a ready standby", isReady);
      const sick = (await holds(pair.first)) ? pair.first : pair.second;
      const well = pair.lab.peerOf(sick);
      await untilStatus(well, "served clients", ({ clients }) => (clients?.good ?? 0) > 30);

      await must(sick, plant);
      const warned = await untilStatus(well, "would move", ({ findings }) => {
        return (
          findings[0]?.severity === "blocks" &&
          findings[0].affects === "service" &&
          findings[0].fix !== ""
        );
      });
      assert.equal(warned.findings[0]?.node, sick.name);
      assert.equal((await run(well, "lbctl mon -s")).status, 1);
      assert.ok(await holds(sick));

      await must(well, warned.findings[0]?.fix ?? "");
      await untilServedBy(pair, well.name);
      const moved = await untilStatus(well, code, (status) => codesOf(status).join() === code);
      assert.equal(moved.readiness.find(({ node }) => node === sick.name)?.state, "notReady");
      const logs = pair.lab.hosts.map((host) => host.readFile(LOG));
      const lines = logs.join("").split("\n");
      assert.ok(lines.some((line) => line.includes("serviceLeaves") && cause.test(line)));
      assert.ok(lines.some((line) => line.includes("clientsUnserved") && line.includes(sick.name)));

      await must(sick, undo);
      await untilStatus(well, "ready again", isReady);
      assert.ok(await holds(well));
      await must(well, "lbctl resource delete virtual_ip; lbctl resource delete webserver");
      await must(well, "lbctl property set service-watch=off");
    });
  }

  test("a standby whose probes do not leave it blames nobody else", async () => {
    await must(pair.first, "lbctl property set service-watch=move");
    for (const line of warmCommands("nginx").slice(2)) await must(pair.first, line);
    await untilQuiet(pair);
    await untilStatus(pair.first, "a ready standby", isReady);
    const standby = (await holds(pair.first)) ? pair.second : pair.first;
    const countClaims = (): number =>
      pair.lab.hosts.flatMap((host) => host.readFile(LOG)?.match(/clientsUnserved/g) ?? []).length;
    const before = countClaims();
    await must(standby, `nft '${SHUT_IN}'`);
    await untilStatus(standby, "named", (status) => codesOf(status).includes("cannot-ask"));
    // The probes that were open by then have to end as well.
    await pause(4000);
    assert.equal(countClaims(), before);
    assert.equal(await holds(standby), false);
  });
});
