/** Servers that are to listen on an address that is on no interface of their host. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";
import { haproxySiteOf, writeHaproxyConfig } from "./haproxy-files.ts";
import { TestHost } from "./host.ts";
import { writeHttpdConfig } from "./httpd.ts";
import { siteOf, writeNginxConfig } from "./nginx-files.ts";

const PORT = 18580;
/** As it is written, the kernel's switch for it, and the place on all addresses. */
const ABSENT = [
  ["10.99.0.77", "10.99.0.77", "net.ipv4.ip_nonlocal_bind", "*"],
  ["[fd99::77]", "fd99::77", "net.ipv6.ip_nonlocal_bind", "[::]"],
] as const;

const PAGE = "<Location /server-status>\nSetHandler server-status\n</Location>\n";

/** Writes a configuration that listens there; the agent's parameters. */
type Write = (folder: string, place: string) => Record<string, string>;

const SERVERS: readonly (readonly [agent: string, write: Write])[] = [
  [
    "ocf:heartbeat:apache",
    (folder, place) => {
      const { configFile } = writeHttpdConfig(folder, { port: PORT });
      writeFileSync(join(folder, "conf.d", "status.conf"), `Listen ${place}:${PORT}\n${PAGE}`);
      return { configfile: configFile };
    },
  ],
  [
    "ocf:heartbeat:nginx",
    (folder, place) => {
      const web = writeNginxConfig(folder, { port: PORT });
      writeFileSync(web.siteFile, siteOf(PORT, "word").replace("127.0.0.1:", `${place}:`));
      return web.parameters;
    },
  ],
  [
    "ocf:lb:haproxy",
    (folder, place) => {
      const web = writeHaproxyConfig(folder, { port: PORT });
      writeFileSync(web.siteFile, haproxySiteOf(PORT, "word").replace("127.0.0.1:", `${place}:`));
      return web.parameters;
    },
  ],
];

suite("a server that listens on an address that is not here", function () {
  this.timeout(600_000);
  let host: TestHost;
  let number = 0;
  let stop = async (): Promise<unknown> => undefined;
  suiteSetup(() => {
    host = new TestHost();
  });
  suiteTeardown(() => host?.close());
  teardown(() => stop());

  for (const [agent, write] of SERVERS) {
    for (const [written, address, sysctl, all] of ABSENT) {
      test(`${agent} on ${address}`, async () => {
        number += 1;
        const parameters = write(join(host.folder, `server${number}`), written);
        const act = (action: string, comingAddresses?: readonly string[]) =>
          host.act(agent, action, {
            parameters,
            ...(comingAddresses === undefined ? {} : { comingAddresses }),
          });
        stop = () => act("stop");
        const absent = `address ${address} of port ${PORT}: not on this host`;
        const ways = `set ${sysctl}=1 on both hosts or listen on ${all}:${PORT}`;
        const started = await act("start");
        assert.equal(started.status, 1);
        assert.ok(started.reason.startsWith(`${absent}; to fix: ${ways}; `), started.reason);
        const { findings } = await act("readiness", []);
        assert.deepEqual(findings, [
          {
            severity: "blocks",
            problem: `${absent}, and no resource adds it before the server starts; ${ways}`,
            summary: `${absent}, and no resource adds it before the server starts`,
            remedy: `sysctl -w ${sysctl}=1`,
          },
        ]);
        assert.deepEqual((await act("readiness", [address])).findings, []);
        host.command("sysctl", "-qw", `${sysctl}=1`);
        try {
          assert.deepEqual((await act("readiness", [])).findings, []);
          assert.deepEqual((await act("start")).reason, "");
          // What answers there is another host: it says nothing of this server.
          assert.deepEqual((await act("monitor")).reason, "");
        } finally {
          host.command("sysctl", "-qw", `${sysctl}=0`);
        }
      });
    }
  }

  test("haproxy with bind ... transparent needs neither address nor switch", async () => {
    const web = writeHaproxyConfig(join(host.folder, "transparent"), { port: PORT });
    const site = haproxySiteOf(PORT, "word").replace(`127.0.0.1:${PORT}`, "$& transparent");
    writeFileSync(web.siteFile, site.replace("127.0.0.1:", "10.99.0.77:"));
    const { parameters } = web;
    stop = () => host.act("ocf:lb:haproxy", "stop", { parameters });
    const options = { parameters, comingAddresses: [] };
    assert.deepEqual((await host.act("ocf:lb:haproxy", "readiness", options)).findings, []);
    assert.equal((await host.act("ocf:lb:haproxy", "start", options)).status, 0);
  });
});
