import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { summarizeBackends } from "./configured-backends.ts";
import { splitLine } from "./read-config.ts";

/** Lines are separated by `;`. */
function summarize(text: string) {
  let section = { kind: "", name: "", isDisabled: false };
  const lines = text.split(";").map((line) => {
    const words = splitLine(line, {});
    const [kind = "", name = ""] = words;
    if (/^(?:global|defaults|backend)$/.test(kind)) section = { kind, name, isDisabled: false };
    return { words, section, folder: "/" };
  });
  return summarizeBackends(lines);
}

suite("the servers in HAProxy's files", () => {
  const server = "server a1 10.0.0.1:80";
  const obstacles: readonly (readonly [string, RegExp | null])[] = [
    [`global; nbproc 2; backend b; ${server}`, /nbproc 2/],
    [`global; nbproc 1; backend b; ${server}`, null],
    [`defaults; default-server agent-check; backend b; ${server}`, /agent-check/],
    [`defaults; default-server agent-check; backend b; ${server} no-agent-check`, null],
    [`defaults; default-server agent-check; defaults; backend b; ${server}`, null],
    [`defaults x; option persist; defaults y; backend b from x; ${server}`, /option persist/],
    [`defaults; option persist; backend b; no option persist; ${server}`, null],
    ["backend b; server-template a 3 _web._tcp.example resolvers dns", /server-template/],
    ["backend b; server-template a 3 10.0.0.1:80", null],
    [`backend b; ${server} on-marked-down shutdown-sessions`, /shutdown-sessions/],
  ];
  for (const [text, expected] of obstacles) {
    test(`${text} takes ${expected === null ? "orders" : "no order"}`, () => {
      const { obstacle, servers } = summarize(text);
      const { facts } = servers.get("b/a1") ?? assert.fail("it is not found");
      assert.match(obstacle ?? facts.obstacle ?? facts.harm ?? "", expected ?? /^$/);
    });
  }

  const checks: readonly (readonly [string, string, object | undefined])[] = [
    ["mode http", "check", undefined],
    ["option httpchk /up", "", undefined],
    ["option httpchk", "check ssl", { method: "OPTIONS", path: "/", isTls: true }],
    ["option httpchk /up", "check ssl port 81", { path: "/up", port: 81, isTls: false }],
    [
      "option httpchk HEAD /up HTTP/1.1\\r\\nHost:\\ shop.example",
      "check",
      { method: "HEAD", headers: { host: "shop.example" } },
    ],
    [
      "option httpchk; http-check send meth GET uri /up hdr Host shop; " +
        "http-check expect status 200,204-205",
      "check",
      { method: "GET", path: "/up", headers: { host: "shop" }, statuses: [200, 204, 205] },
    ],
    ["option httpchk; http-check expect ! string a.b", "check", { text: "^(?!.*(?:a\\.b))" }],
    ["option httpchk; http-check send; http-check send", "check", { kind: "resting" }],
    ["option httpchk; http-check expect hdr name x", "check", { kind: "resting" }],
    ["option httpchk", "check send-proxy", { setting: "send-proxy" }],
    ["option mysql-check", "check", { setting: "option mysql-check" }],
  ];
  for (const [lines, options, expected] of checks) {
    test(`the check of "${lines}" with "${options}"`, () => {
      const found = summarize(`backend b; ${lines}; ${server} ${options}`).checks.get("b/a1");
      assert.deepEqual(found, expected && { ...found, ...expected });
    });
  }

  test("a server that tracks another has its check", () => {
    const text = `backend b; option httpchk /up; ${server} check; backend c; ${server} track b/a1`;
    assert.equal(summarize(text).checks.get("c/a1")?.kind, "request");
  });

  test("set-dst, dispatch and force-persist lead to an address, and a condition does not", () => {
    const { routes } =
      summarize(`backend b; http-request set-dst ipv4(10.0.0.2) if { src 10.0.0.9 };
      dispatch 10.0.0.3:81; force-persist if TRUE; ${server}`);
    const found = routes.filter(({ host }) => host.startsWith("10."));
    assert.deepEqual(
      found.map(({ host, port }) => `${host} ${port}`),
      ["10.0.0.2 0", "10.0.0.3 81", "10.0.0.1 80"],
    );
  });
});
