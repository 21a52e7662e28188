// A few scenarios of ownership for the quick tier, judged by their rules and expectations. The host
// tier plays all scenarios, and compares their traces too.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { suite, test } from "mocha";
import { playScenario } from "../sim/scenario-script.ts";

const NAMES = [
  "agent-hangs-beside-standby",
  "both-agents-hang",
  "host-crash",
  "last-agent-hangs",
  "lost-lease-cancels-hung-notify",
  "refresh-then-agent-killed",
  "two-owners-one-way",
  "witness-promise-owner-lost",
  "witness-promise-standby-lost",
];

suite("scenarios of ownership", () => {
  for (const name of NAMES) {
    test(name.replaceAll("-", " "), () => {
      const text = readFileSync(`test/sim/scenarios/${name}.txt`, "utf8");
      assert.doesNotThrow(() => playScenario(text));
    });
  }
});
