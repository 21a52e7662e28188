import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { summarizeUpstreams } from "./backends.ts";
import { findServed, parseListen, parseNginxConfig } from "./read-config.ts";

const DIRECTIVES = parseNginxConfig(
  `http {
    upstream shop { # one; two
      server 10.0.0.1:81
        weight=3 down;
      server 10.0.0.2:81 backup;
    }
    map $cookie_route $sticky { default shop; a 10.0.0.1:81; b $other; }
    map $host $other { default app.consul:82; }
    map $upstream_addr $shown { default 10.0.0.8:81; }
    server {
      allow 10.0.0.9;
      location / { proxy_pass http://$sticky$uri; }
      location /one { set $to http://10.0.0.2:81/x; proxy_pass $to; }
      location /two { proxy_pass https://10.0.0.3; }
    }
  }`,
  "/none/a.conf",
);

suite("the backends in nginx's files", () => {
  test("each has its line, its weight and its role", () => {
    const members = summarizeUpstreams(DIRECTIVES).groups[0]?.members ?? [];
    assert.deepEqual(
      members.map(({ place, mode, weight, isBackup }) => [place, mode, weight, isBackup]),
      [
        ["/none/a.conf:3", "maint", 3, undefined],
        ["/none/a.conf:5", "ready", 1, true],
      ],
    );
  });

  test("only values that requests are passed to are routes", () => {
    const { routes = [] } = summarizeUpstreams(DIRECTIVES);
    assert.deepEqual(routes.map(({ host, port, text }) => `${host}:${port} ${text}`).sort(), [
      "10.0.0.1:81 the map of $sticky at /none/a.conf:7",
      "10.0.0.2:81 set at /none/a.conf:13",
      "10.0.0.3:443 proxy_pass at /none/a.conf:14",
      "app.consul:82 the map of $other at /none/a.conf:8",
    ]);
  });

  test("the addresses in such a map are tried, and its names are left to nginx's resolver", () => {
    const { backendGroups } = findServed(DIRECTIVES, {
      parseListen,
      ofPrefix: String,
      accessLog: "",
    });
    assert.deepEqual(
      backendGroups.filter(({ name }) => name.startsWith("$")),
      [
        { name: "$sticky", members: [{ host: "10.0.0.1", port: 81 }] },
        { name: "$other", members: [{ host: "app.consul", port: 82 }], hasOwnResolver: true },
      ],
    );
  });
});
