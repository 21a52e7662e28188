/** Servers that connect from the virtual IP, as docs/recipes/source-addresses.md has them. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { suite, test } from "mocha";
import { killGroup, VIRTUAL_IP } from "../../lab/index.ts";
import { holds, must, openPair, run, untilTrue } from "../../lab/pair/pair.ts";
import { GATEWAY } from "../../lab/pair/watched-site.ts";
import { type DrawnSite, renderServer } from "../sites/draw-site.ts";
import { CLIENTS, renderTraffic } from "../sites/site-traffic.ts";

const PAGE = readFileSync("docs/recipes/source-addresses.md", "utf8");
const [OF_HAPROXY = "", OF_HTTPD = ""] = [...PAGE.matchAll(/```text\n([^`]*)```/g)].map(
  ([, text]) => text,
);
const RECIPE = OF_HAPROXY.replaceAll("192.168.33.2:8080", `${GATEWAY}:8080`).replaceAll(
  "192.168.33.3:8080",
  `${GATEWAY}:8081`,
);
const SITE: DrawnSite = {
  ...{ server: "haproxy", log: "usual", backends: "answer", firewall: "open" },
  ...{ perSecond: 20, keepAlive: false, odd: "none" },
};
const HAPROXY = "/etc/haproxy/haproxy.cfg";
/** The backends admit nothing but the virtual IP. */
const ONLY_VIP = `add table inet site; add chain inet site c { type filter hook input priority 0; }
  add rule inet site c tcp dport { 8080, 8081 } ip saddr != ${VIRTUAL_IP} drop`;

const SERVERS = {
  haproxy: `${renderServer(SITE)}
    sed -i '/^backend app/,$d' ${HAPROXY}; cat >>${HAPROXY} <<'END'\n${RECIPE}END`,
  nginx: renderServer({ ...SITE, server: "nginx", more: `proxy_bind ${VIRTUAL_IP};` }),
  httpd: renderServer({
    ...SITE,
    server: "apache",
    more: `LoadModule env_module modules/mod_env.so\n${OF_HTTPD}`,
  }),
};

suite("servers that connect from the virtual IP", function () {
  this.timeout(900_000);
  for (const [server, script] of Object.entries(SERVERS)) {
    test(`${server}: the pair is made without --force, and a move costs no request`, async () => {
      const clientAddresses = [`${GATEWAY}/24`, ...CLIENTS.map((ip) => `${ip}/32`)];
      const { lab, first, second } = await openPair({ clientAddresses });
      const child = lab.client.spawn("node", ["-e", renderTraffic(SITE)]);
      try {
        const lines: string[] = [];
        createInterface({ input: child.stdout ?? assert.fail() }).on("line", (one) =>
          lines.push(one),
        );
        const count = (word: string): number => lines.filter((one) => one === word).length;
        const serve = (more: number, wanted = count("good") + more) =>
          untilTrue("requests", () => count("good") >= wanted);
        if (server !== "haproxy") assert.equal((await lab.client.run("nft", [ONLY_VIP])).status, 0);
        for (const host of lab.hosts)
          await must(host, `mkdir -p /run/spool; ip route replace default via ${GATEWAY}`);
        await must(first, script);
        const config = server === "httpd" ? "--config /etc/httpd/conf/httpd.conf" : "";
        const words = `--peer 192.168.33.19 --server ${server} ${config} --profile vm --yes`;
        const said = await must(first, `lbctl init ${VIRTUAL_IP} ${words}`);
        assert.match(
          said.replace(/\s+/g, " "),
          /"(source|proxy_bind|ProxySourceAddress) [\d.]+" \(.*costs no request/,
        );
        await must(second, "lbctl join -", `${/^lbc\d+:\S+$/m.exec(said)?.[0]}\n`);
        child.stdin?.write("\n");
        await serve(100);
        for (const host of [second, first]) {
          await must(first, `lbctl resource move virtual_ip ${host.name}`);
          await untilTrue("the move", () => holds(host));
          await serve(200);
        }
        await must(first, "lbctl resource clear virtual_ip; lbctl resource check");
        assert.equal(count("bad"), 0);
        assert.match((await run(first, "lbctl status")).stdout, /^Serving on ip1.* is ready\.\n/);
      } finally {
        killGroup(child);
        await lab.close();
      }
    });
  }
});

test("init does not blame the address for the backends of stick on src", async function () {
  this.timeout(900_000);
  const { lab, first } = await openPair({ clientAddresses: [`${GATEWAY}/24`] });
  const program = `for (const port of [8080, 8081]) require("node:http")
    .createServer((_, answer) => answer.end("page of " + "ab"[port - 8080])).listen(port);`;
  const child = lab.client.spawn("node", ["-e", program]);
  try {
    const isUp = async () => (await run(first, `curl -fs ${GATEWAY}:8081`)).status === 0;
    await untilTrue("the backends", isUp);
    const stick = "balance roundrobin\\nstick-table type ip size 1k\\nstick on src\\n";
    await must(first, `${renderServer(SITE)}\nprintf '${stick}' >>${HAPROXY}`);
    const words = "--peer 192.168.33.19 --server haproxy --profile vm --yes";
    const said = await must(first, `lbctl init ${VIRTUAL_IP} ${words}`);
    const pageAt = (ip: string) => must(first, `curl -fs ${ip}`);
    assert.notEqual(await pageAt(VIRTUAL_IP), await pageAt("192.168.33.18"));
    assert.match(said, /^Serving on ip1\. There is no failover/m);
    assert.doesNotMatch(said, /not the same sites/);
  } finally {
    killGroup(child);
    await lab.close();
  }
});
