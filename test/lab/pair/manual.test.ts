/** Runs commands of the recipes and the reference as printed, and compares their output. */
import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { findMissing } from "../../long/systemd/documents/document.ts";
import { sectionsOf } from "../../long/systemd/documents/stand-ins.ts";
import { warmCommands } from "../index.ts";
import { formPair, holds, must, openPair, type Pair, untilQuiet, untilStatus } from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

/** Each begins and ends with the address on ip1. */
const SECTIONS = [
  "reference/site-files.md#Are both hosts the same?",
  "reference/preview-and-undo.md#Preview and undo changes",
  "reference/failures.md#Which failures does your pair survive?",
  "reference/service-watch.md#What clients get",
  "reference/resources.md#See what is configured",
  "reference/status.md#Failed actions",
  "reference/servers.md#Reload and restart",
  "reference/servers.md#A server that hangs",
  "recipes/failback.md#Fail back to a preferred host",
  "recipes/stop-and-start.md#Maintenance mode",
];

suite("pair: the commands of the operators' pages", function () {
  this.timeout(300_000);
  let pair: Pair;

  suiteSetup(async () => {
    pair = await openPair();
    await formPair(pair, "ip1 ip2 --profile vm");
    for (const line of warmCommands("apache")) await must(pair.first, line);
    await untilQuiet(pair);
    if (!(await holds(pair.first))) await must(pair.first, "lbctl resource move virtual_ip ip1");
  });
  startEachTestSettled(() => pair);
  suiteTeardown(async () => {
    await pair?.lab.close();
  });

  for (const name of SECTIONS) {
    test(name, async () => {
      const commands = sectionsOf(`docs/${name}`).flatMap((section) => section.commands);
      assert.notEqual(commands.length, 0, "the page has no such section with commands");
      await untilStatus(
        pair.first,
        "ip2 is ready, the hosts were compared, and nothing is wrong",
        ({ readiness, drift, pending, findings }) =>
          pending.length === 0 &&
          drift.comparedAtWallMs > 0 &&
          findings.every(({ affects }) => affects === "nothing") &&
          readiness.some(({ node, state }) => node === "ip2" && state === "ready"),
      );
      for (const { place, text, output } of commands) {
        assert.equal(place, "ip1");
        const printed = await must(pair.first, text);
        assert.equal(findMissing(output ?? [], printed), null, `${text}\n${printed}`);
      }
    });
  }
});
