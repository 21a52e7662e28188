import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { OCF_STATUS } from "../../base/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { listApplications } from "../server-process/local-applications.ts";
import { parsePeers, parseProcesses } from "./ask-haproxy.ts";
import { HAPROXY_AGENT } from "./index.ts";
import { parseBind, readHaproxyConfig, splitLine } from "./read-config.ts";
import { isOfConfig, masterSocketOf } from "./server.ts";
import { type HaproxySettings, readHaproxySettings } from "./settings.ts";

suite("configuration of haproxy", () => {
  let folder: string;
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-haproxy-"));
  });
  teardown(() => rmSync(folder, { recursive: true }));

  test("programs on its own host are applications, and QUIC is a UDP port", async () => {
    const path = join(folder, "local.cfg");
    const lines = [
      ...["global", "chroot /jail", "defaults", "mode http"],
      ...["frontend web", "bind :80", "bind quic4@:443 ssl", "bind unix@/jail/own.sock"],
      "use_backend acme if { path_beg /.well-known/acme-challenge/ }",
      ...["backend acme", "server certbot 127.0.0.1:8888"],
      ...["backend a", "server a 127.0.0.1:3000", "server b 192.0.2.1:3000", "server c [::1]:81"],
      ...["backend b", "server a /app.sock", "server b unix@/own.sock", "server c localhost:80"],
    ];
    writeFileSync(path, lines.join("\n"));
    const config = await readHaproxyConfig(contextOf({}), settingsOf({ conffile: path }));
    const { served: listeners, backendGroups: groups, backendSockets: applications } = config;
    assert.deepEqual(
      listApplications({ ...config, listeners, groups, applications }, (host) => [host]),
      ["/jail/app.sock", "127.0.0.1:3000", "[::1]:81"],
    );
    assert.deepEqual(config.udpListeners, [{ host: "*", port: 443, isQuic: true }]);
  });

  test("a frontend is asked for pages only if it takes plain HTTP", async () => {
    const path = join(folder, "served.cfg");
    const lines = [
      ...["defaults", "mode http", "peers p", "bind :1024"],
      ...["frontend a", "bind :::443 ssl", "bind :81 accept-proxy", "acl api path_beg -i /api"],
      ...["listen b", "bind :82", "mode tcp"],
    ];
    writeFileSync(path, lines.join("\n"));
    const { served } = await readHaproxyConfig(contextOf({}), settingsOf({ conffile: path }));
    assert.deepEqual(
      served.map(({ host, port, speaks }) => `${host} ${port} ${speaks}`),
      ["* 443 https", "0.0.0.0 81 tcp", "0.0.0.0 82 tcp"],
    );
    assert.deepEqual(
      served[0]?.pages.map((one) => one.path),
      ["/", "/api"],
    );
  });

  test("a frontend logs empty connections if it logs and lacks dontlognull", async () => {
    const path = join(folder, "logging.cfg");
    const lines = [
      ...["defaults", "mode http", "log global", "frontend loud", "bind :80"],
      ...["frontend quiet", "bind :81", "option dontlognull", "frontend off", "bind :82", "no log"],
    ];
    writeFileSync(path, lines.join("\n"));
    const { served } = await readHaproxyConfig(contextOf({}), settingsOf({ conffile: path }));
    const ports = served.flatMap((one) => (one.logsEmptyConnections ? one.port : []));
    assert.deepEqual(ports, [80]);
  });

  test("a stick table that keeps sessions needs peers, and one that counts does not", async () => {
    const path = join(folder, "tables.cfg");
    const table = "stick-table type ip size 1k";
    const lines = [
      ...["backend alone", table, "stick on src"],
      ...["backend shared", `${table} peers both`, "stick on src"],
      ...["backend counts", `${table} store http_req_rate(10s)`],
      ...["backend lent", `${table} store conn_cur`, "backend user", "stick match src table lent"],
      ...["backend off", "disabled", table, "frontend f", "bind :443 ssl tls-ticket-keys /k"],
    ];
    writeFileSync(path, lines.join("\n"));
    const config = await readHaproxyConfig(contextOf({}), settingsOf({ conffile: path }));
    assert.deepEqual([config.unsharedTables, config.ticketKeys], [["alone", "lent"], ["/k"]]);
  });

  test("words are split as haproxy does", () => {
    const text = `  log "a b" 'c "\${X}' d\\ e "\${X}/f" \${X} "it's" # g`;
    const words = ["log", "a b", 'c "${X}', "d e", "value/f", "${X}", "it's"];
    assert.deepEqual(splitLine(text, { X: "value" }), words);
  });

  for (const [words, expected] of [
    [":80", [[null, 80]]],
    ["*:443 ssl crt x", [[null, 443]]],
    [
      "10.0.0.1:80,[fd00::1]:81",
      [
        ["10.0.0.1", 80],
        ["fd00::1", 81],
      ],
    ],
    [
      "ipv4@127.0.0.1:8000-8002",
      [
        ["127.0.0.1", 8000],
        ["127.0.0.1", 8001],
        ["127.0.0.1", 8002],
      ],
    ],
    ["mptcp@10.0.0.1:80", [["10.0.0.1", 80]]],
    ["quic4@:443 ssl crt x alpn h3", []],
    ["quic6@[::]:443,:443", [[null, 443]]],
    ["udp@10.0.0.1:514", []],
    ["unix@/run/x.sock", []],
    ["/run/x.sock", []],
  ] as const) {
    test(`bind ${words}`, () => {
      const binds = parseBind(words.split(" "));
      assert.deepEqual(
        binds.map(({ host, port }) => [host, port]),
        expected,
      );
    });
  }

  test("backends are the servers of each backend and listen", async () => {
    const path = join(folder, "haproxy.cfg");
    const lines = [
      "defaults",
      "  default-server check",
      "peers mates",
      "  server lb1 10.0.0.9:1024",
      "backend app",
      "  server a ipv4@10.0.0.1:8080 check",
      "  server b app2.example:8080 backup",
      "  server c 10.0.0.3:8080 disabled",
      "  server d 10.0.0.4",
      "  server e unix@/run/e.sock",
      "listen both",
      "  bind :81",
      "  server-template t 3 app.example:90 resolvers dns",
    ];
    writeFileSync(path, lines.join("\n"));
    const { backendGroups } = await readHaproxyConfig(
      contextOf({}),
      settingsOf({ conffile: path }),
    );
    assert.deepEqual(backendGroups, [
      {
        name: "app",
        members: [
          { host: "10.0.0.1", port: 8080 },
          { host: "app2.example", port: 8080 },
        ],
        speaks: "tcp",
      },
      {
        name: "both",
        members: [{ host: "app.example", port: 90 }],
        speaks: "tcp",
        hasOwnResolver: true,
      },
    ]);
  });

  test("a page knows its site, its backend and its rate limit", async () => {
    const path = join(folder, "pages.cfg");
    const lines = [
      ...["defaults web", "mode http", "defaults plain", "frontend web from web", "bind :80"],
      "stick-table type ip size 1k store http_req_rate(10s)",
      "http-request track-sc0 src",
      "http-request deny if { sc0_http_req_rate gt 20 }",
      "acl api path_beg /api/",
      "use_backend app if api",
      "use_backend app if { hdr(host) -i shop.example }",
      ...["backend app from web", "server a 192.0.2.1:80"],
    ];
    writeFileSync(path, lines.join("\n"));
    const config = await readHaproxyConfig(contextOf({}), settingsOf({ conffile: path }));
    assert.deepEqual(config.served[0]?.pages, [
      { site: "", path: "/api/", group: "app", spacingMs: 500 },
      { site: "shop.example", path: "/", group: "app", spacingMs: 500 },
      { site: "", path: "/", spacingMs: 500 },
    ]);
    assert.equal(config.backendGroups[0]?.speaks, undefined);
  });

  for (const [words, isOwn] of [
    ["haproxy -W -D -f /e/a.cfg -f /e/d -p x", true],
    ["haproxy -sf 12 -x sockpair@3 -Ws -f /e/a.cfg -f /e/d", true],
    ["haproxy -W -- /e/a.cfg /e/d", true],
    ["haproxy -W -c -f /e/a.cfg -f /e/d", false],
    ["haproxy -W -f /e/a.cfg -f /e/d -vv", false],
    ["haproxy -f /e/a.cfg -f /e/d -cc true", false],
    ["haproxy -V -L -c -f /e/a.cfg -f /e/d", true],
    ["haproxy -W -f /e/a.cfg", false],
    ["haproxy -W -f /e/d -f /e/a.cfg", false],
  ] as const) {
    test(`"${words}" is ${isOwn ? "" : "not "}the server of /e/a.cfg and /e/d`, () => {
      assert.equal(isOfConfig(words.split(" "), { configPaths: ["/e/a.cfg", "/e/d"] }), isOwn);
    });
  }

  test("the master's socket is in its command line", () => {
    assert.equal(masterSocketOf(["-S", "/run/m.sock,mode,600"]), "/run/m.sock");
    assert.equal(masterSocketOf(["-W"]), null);
  });

  test("a folder means its *.cfg files, sorted; named files are found", async () => {
    mkdirSync(join(folder, "d"));
    const file = (name: string, text: string): string => {
      writeFileSync(join(folder, name), text);
      return join(folder, name);
    };
    const main = file(
      "a.cfg",
      `global\n stats socket ${folder}/s mode 600\n ca-base /ca\n crt-base ${folder}
 server-state-file st\n server-state-base ${folder}
defaults\n errorfile 503 /e/503.http\n load-server-state-from-file global`,
    );
    const last = file("d/2.cfg", "frontend f\n bind :443 ssl crt w.pem ca-file c.pem");
    const first = file(
      "d/1.cfg",
      "frontend g\n bind 127.0.0.1:80\n monitor-uri /up\n" +
        " use_backend %[path,map_beg(/e/p.map)]\n acl a src -f /e/nets",
    );
    file("d/3.txt", "frontend h\n bind :1");
    file("w.pem", "-----BEGIN PRIVATE KEY-----");
    const config = await readHaproxyConfig(
      contextOf({}),
      settingsOf({ conffile: `${main} ${folder}/d` }),
    );
    assert.deepEqual(config.files, [main, first, last]);
    assert.deepEqual(config.statsSockets, [`${folder}/s`]);
    assert.equal(config.monitorUrl?.href, "http://127.0.0.1/up");
    assert.equal(config.stateFile, join(folder, "st"));
    assert.deepEqual(config.namedFiles, ["/e/503.http", "/e/p.map", "/e/nets", "/ca/c.pem"]);
    const certificateFile = join(folder, "w.pem");
    assert.deepEqual(config.certificates, [{ certificateFile, keyFile: null }]);
  });

  test("the unit's words count unless options are given; -f in extraconf is no file", () => {
    const file = join(folder, "default");
    writeFileSync(file, `# x\nCONFIG="/e/x.cfg"\nEXTRAOPTS='-L A -n 9'\n`);
    const ofUnit = settingsOf({ envfiles: file, extraconf: "-f /e/y.cfg" });
    assert.deepEqual(ofUnit.options, ["-L", "A", "-n", "9"]);
    assert.equal(ofUnit.configPaths[0], "/e/x.cfg");
    assert.equal(ofUnit.configPaths.at(-1), "/e/y.cfg");
    assert.deepEqual(settingsOf({ envfiles: file, options: "-L B" }).options, ["-L", "B"]);
  });

  test("the master's list tells workers from those of before a reload", () => {
    const text = `#<PID> <type> <reloads>\n7 master 2 [failed: 1] 0d\n# workers\n9 worker 0 0d
# old workers\n8 worker 1 0d\n# programs\n`;
    const expected = { workers: [9], failedReloads: 1 };
    assert.deepEqual(parseProcesses(text), expected);
  });

  for (const [flags, peer, state] of [
    ["0x11", "remote,inactive", "learning"],
    ["0x33", "remote,inactive", "learnt"],
    ["0x1103", "remote,active", "learnt"],
    ["0x0", "local,inactive", "none"],
  ] as const) {
    test(`peers with flags ${flags} and one that is ${peer}: ${state}`, () => {
      const head = `0x55: [date] id=pair disabled=0 flags=${flags} x`;
      const text = `${head}\n  0x56: id=B(${peer}) addr=x\n`;
      assert.equal(parsePeers(text), state);
    });
  }

  test("bad parameters are named all at once", async () => {
    const context = contextOf({ conffile: "x.cfg", statusurl: "ftp://x", pidfile: "p" });
    const { status, reason } = await HAPROXY_AGENT.monitor(context);
    assert.equal(status, OCF_STATUS.notConfigured);
    assert.match(reason, /pidfile "p".*statusurl "ftp:\/\/x".*conffile "x.cfg"/);
  });

  function settingsOf(parameters: Record<string, string>): HaproxySettings {
    const result = readHaproxySettings(contextOf({ envfiles: "", ...parameters }));
    if (result.kind === "refused") assert.fail(result.problems.join("; "));
    return result.settings;
  }
});

function contextOf(parameters: Record<string, string>): ResourceAgentContext {
  const refuse = (): never => assert.fail("nothing outside is expected to be used");
  return {
    resource: "balancer",
    parameters,
    isProbe: false,
    checkLevel: 0,
    timeoutMs: 1000,
    isSupervised: false,
    signal: new AbortController().signal,
    addresses: {
      list: refuse,
      nics: refuse,
      hold: refuse,
      release: refuse,
      whoHas: refuse,
      announce: refuse,
    },
    run: refuse,
    wait: refuse,
    log: refuse,
    runFolder: "/nonexistent",
  };
}
