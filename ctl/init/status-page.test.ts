import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { findOpeningLine } from "./status-page.ts";

suite("a line that would open a new status page", () => {
  // The line, and whether it does so with mod_status loaded already, and without.
  const rows = [
    ["ProxyRequests On", true, true],
    ["proxyaddheaders off", true, true],
    ["ProxyRequests Off", false, false],
    ["# ProxyRequests On", false, false],
    ["SetHandler server-status", false, true],
    ['AddHandler "server-status" .status', false, true],
    ["AllowOverride All", false, true],
    ["AllowOverride AuthConfig FileInfo", false, true],
    ["AllowOverrideList SetHandler", false, true],
    ["AllowOverride AuthConfig", false, false],
    ["#SetHandler server-status", false, false],
  ] as const;
  for (const [line, ...expected] of rows) {
    test(`${line}: with the module ${expected[0]}, without it ${expected[1]}`, () => {
      const config = `Listen 80\r\n\t${line}\r\nRequire all granted\r\n`;
      const found = [true, false].map((hasModule) => findOpeningLine(config, hasModule) !== null);
      assert.deepEqual(found, expected);
    });
  }
});
