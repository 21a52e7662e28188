import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { suite, test } from "mocha";
import { renderSilence } from "./silence-rules.ts";

/** What the real nft makes of a table, in a network namespace of its own. */
function loadTable(ip: string, isWithOther: boolean): string {
  const lines = renderSilence([ip, `${ip}1`], { forMs: 2250, isWithOther });
  const family = ip.includes(":") ? "ip6" : "arp";
  const input = [`table ${family} silence {`, ...lines, "}", ""].join("\n");
  const script = "nft -f - && nft list ruleset";
  return execFileSync("unshare", ["-n", "sh", "-c", script], { input, encoding: "utf8" });
}

suite("IPaddr2: a host that falls silent for an address", () => {
  for (const ip of ["192.0.2.10", "2001:db8::10"]) {
    test(`${ip}: nft takes the rules, from now on and with another host`, () => {
      assert.match(loadTable(ip, false), /elements = \{ \w+ (?:timeout \S+ )?expires/);
      const armed = loadTable(ip, true);
      assert.match(armed, /update @silent0 .*update @silent1 /s);
      assert.doesNotMatch(armed, /elements/);
    });
  }
});
