// Each fault in each step of a handover. The simulator's rules hold throughout.

import { suite, test } from "mocha";

import { playScenario } from "./scenario-script.ts";

/** A fault, and its end; S is the source, T the target. */
const FAULTS = [
  ["crash S", "boot S"],
  ["crash T", "boot T"],
  ["kill agent of S", ""],
  ["kill agent of T", ""],
  ["hang agent of S", "unhang agent of S"],
  ["hang agent of T", "unhang agent of T"],
  ["pause S", "resume S"],
  ["pause T", "resume T"],
  ["cut cluster", "heal cluster"],
  ["cut frames of S", "heal frames of S"],
  ["cut frames of T", "heal frames of T"],
  ["unplug S", "plug in S"],
  ["unplug T", "plug in T"],
  ["ip dies on S", ""],
  ["ip dies on T", ""],
  ["ip migrate_from fails on T", "ip migrate_from works again on T"],
  ["ask S: move ip to S", ""],
  ["ask S: refresh ip", ""],
] as const;

const STEPS = [
  "ask a: move ip to T; run until operation=migrate_to",
  "ask a: move ip to T; run until T + ip",
  "ask a: move ip to T; run until T + ip; run 100 ms",
  "ask a: clear ip; run 100 ms; ask a: S steps aside for 5 s, drains 5 s; run until draining",
] as const;

suite("a handover with a fault in its middle leaves one owner", () => {
  for (const [fault, end] of FAULTS) {
    for (const [role, source, target] of [
      ["the DC", "b", "a"],
      ["not the DC", "a", "b"],
    ] as const) {
      test(`${fault}, where the source is ${role}`, () => {
        for (const step of STEPS) {
          const script =
            "cluster of token 1000 ms, supervised; start a; start b; run until dcChanged dc=b; " +
            "run 100 ms; create warm on a; ask a: move ip to S; run 2 s; #; " +
            `${step}; ${fault}; run 9 s; expect one owner of ip; ${end}; run 4 s; ` +
            "expect a stable cluster with ip, copy";
          const commands = script.replaceAll(/\bS\b/g, source).replaceAll(/\bT\b/g, target);
          const lines = commands.split("; ").map((line) => (line.length > 1 ? `> ${line}` : line));
          playScenario(lines.join("\n"));
        }
      });
    }
  }
});
