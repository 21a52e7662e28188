import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { makeLogScanner } from "../../base/index.ts";
import { findServed, parseListen, parseNginxConfig } from "./read-config.ts";

function servedBy(text: string) {
  const around = { parseListen, ofPrefix: (path: string) => path, accessLog: "/default.log" };
  return findServed(parseNginxConfig(text), around);
}

function pageOf(http: string, location = "") {
  const server = `server { location / { ${location} proxy_pass http://app; } }`;
  return servedBy(`http { upstream app { server 192.0.2.1; } ${http} ${server} }`);
}

suite("what nginx serves", () => {
  const seen = { client: "2001:db8::7", method: "GET", path: "/a", status: "502" };
  for (const [format, line, fields] of [
    [
      "",
      '2001:db8::7 - - [28/Dec/2026:04:02:40 +0000] "GET /a HTTP/1.1" 502 9 "-" "a 200"',
      { ...seen, agent: "a 200" },
    ],
    [
      `'$remote_addr $time_local $upstream_addr $upstream_status ' '$request \${status}'`,
      "2001:db8::7 28/Dec/2026:04:02:40 +0000 app1:80, app2:80 504, 500 GET /a HTTP/1.1 502",
      seen,
    ],
    [
      `escape=json '{"a":"$http_user_agent","ip":"$remote_addr","host":"$host","status":$status}'`,
      String.raw`{"a":"a\",\"status\":200","ip":"2001:db8::7","host":"shop","status":502}`,
      { agent: String.raw`a\",\"status\":200`, client: "2001:db8::7", site: "shop", status: "502" },
    ],
  ] as const) {
    test(`a line of the format ${format || "combined"}`, () => {
      const [log] = pageOf(format && `log_format own ${format}; access_log /a own;`).accessLogs;
      assert.deepEqual(makeLogScanner(log?.format ?? [])(line), fields);
    });
  }

  for (const [http, location, file] of [
    ["", "", "/default.log"],
    ["access_log /a;", "access_log /b;", "/b"],
    ["access_log /a;", "access_log off;", undefined],
    ["access_log syslog:server=log; access_log /a combined buffer=32k flush=1s;", "", "/a"],
    ["access_log /a combined buffer=32k;", "", undefined],
    ["access_log /a; server { access_log /a combined buffer=1m flush=1m; }", "", undefined],
    ["access_log /a combined gzip;", "access_log /a;", undefined],
    ["access_log /b combined buffer=1m;", "access_log /a;", "/a"],
    ["access_log /a combined if=$failed;", "", undefined],
    ["access_log /var/log/$host.log;", "", undefined],
  ] as const) {
    test(`the log of "${http}" and "${location}" is ${file}`, () => {
      assert.equal(pageOf(http, location).served[0]?.pages[0]?.log, file);
    });
  }

  test("a page knows its upstream, and the lowest rate that applies to it", () => {
    const zones =
      "limit_req_zone $a zone=all:1m rate=5r/s; limit_req_zone $a zone=few:1m rate=20r/m;";
    const pages = ["", "limit_req zone=all; limit_req zone=few;"].map(
      (own) => pageOf(`${zones} limit_req zone=all;`, own).served[0]?.pages[0],
    );
    assert.deepEqual(
      pages.map((page) => `${page?.group} ${page?.spacingMs}`),
      ["app 200", "app 3000"],
    );
  });

  test("the backends of streams are plain TCP, or UDP", () => {
    const { backendGroups } = servedBy(`stream { upstream dns { server 192.0.2.1:53; }
      server { listen 53 udp; proxy_pass dns; } server { listen 3306; proxy_pass db:3306; } }`);
    assert.deepEqual(
      backendGroups.map(({ name, speaks }) => `${name} ${speaks}`),
      ["dns udp", "db:3306 tcp"],
    );
  });
});

test("the innermost proxy_bind is the source of a location", () => {
  const sourceOf = (http: string, location = "") =>
    pageOf(http, location).sources.map(({ address }) => address);
  assert.deepEqual(sourceOf("proxy_bind 192.0.2.20:0;"), ["192.0.2.20"]);
  assert.deepEqual(sourceOf("proxy_bind 2001:db8::20;"), ["2001:db8::20"]);
  assert.deepEqual(sourceOf("proxy_bind 192.0.2.20;", "proxy_bind off;"), []);
  assert.deepEqual(sourceOf("", "proxy_bind $remote_addr transparent;"), ["client"]);
  assert.deepEqual(sourceOf("", "proxy_bind $server_addr;"), ["listener"]);
});
