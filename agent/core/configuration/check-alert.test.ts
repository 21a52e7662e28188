import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type Alert, renderProblem } from "../model/index.ts";
import { checkAlert } from "./check/check-cib.ts";

const ALERT: Alert = { id: "a", path: "/bin/tell", options: {}, meta: {}, recipients: [] };
const to = (value: string) => ({ recipients: [{ id: "r", value, options: {}, meta: {} }] });

suite("alerts that cannot be", () => {
  const rows: readonly (readonly [Partial<Alert>, RegExp | null])[] = [
    [{ options: { any: "thing" }, ...to("anybody") }, null],
    [{ path: "mail", options: { server: "[::1]:25" }, ...to("ops@example.com") }, null],
    [{ path: "webhook", options: { secret: "x" }, ...to("https://example.com/a?b") }, null],
    [
      { path: "tell.sh" },
      /^alert "a" path: "tell.sh": must be the full path of an executable, mail or/,
    ],
    [{ path: "mail", options: { server: "localhost:65535" }, ...to("ops@example.com") }, null],
    [
      { path: "mail", options: { server: "a:65536" } },
      /"a:65536": must be HOST or HOST:PORT, with/,
    ],
    [{ path: "mail", options: { sever: "x" } }, /option "sever": is not known; known: server/],
    [
      { path: "mail", options: { server: "a b" } },
      /option "server": "a b": must be HOST or HOST:PORT/,
    ],
    [{ path: "mail", ...to("ops") }, /^recipient "r" value: "ops": must be an address such as/],
    [{ path: "webhook", ...to("ftp://a") }, /must be an address that begins with https/],
    [{ path: "webhook", options: { proxy: "http://me:p%40ss@proxy.example:3128" } }, null],
    [{ path: "webhook", options: { proxy: "socks5://proxy" } }, /must be http:\/\/HOST:PORT/],
    [{ meta: { timeout: "soon" } }, /meta attribute "timeout": "soon": must be/],
    [{ attributes: ["standby"] }, /names attributes without selecting them/],
  ];
  for (const [alert, says] of rows) {
    test(JSON.stringify(alert), () => {
      const problems = checkAlert({ ...ALERT, ...alert }).map(renderProblem);
      assert.equal(problems.length, says === null ? 0 : 1, problems.join("\n"));
      if (says !== null) assert.match(problems.join(), says);
    });
  }
});
