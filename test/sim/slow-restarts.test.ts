import { suite, test } from "mocha";
import { playScenario } from "./scenario-script.ts";

/** S has the address, and its server does not finish its next start. T is the standby. */
const ASIDE = "ask a: T steps aside for 60 s | run 1 s";
const RESTART = "ask a: restart copy on S | run 8 s";
const STAYS = "expect line S - copy | expect no line T + ip";
const MOVED = "expect line T + ip";

const CASES: Readonly<Record<string, string>> = {
  "moves the address to a standby that is not aside": `${RESTART} | ${MOVED}`,
  "is awaited while the standby is aside": `${ASIDE} | ${RESTART} | ${STAYS}`,
  "is awaited through a change of the configuration": `${ASIDE} | ${RESTART}
    | ask a: attribute rack of S is 7 | run 2 s | ${STAYS}`,
  "is awaited after an earlier crash of the server": `copy start works again on S | copy dies on S
    | run 5 s | copy start hangs on S | # | ${ASIDE} | ${RESTART} | ${STAYS}`,
  "is not awaited once the order has expired": `ask a: T steps aside for 12 s | run 1 s
    | ${RESTART} | ${STAYS} | run 5 s | ${MOVED}`,
  "is not awaited if the server has crashed": `${ASIDE} | copy dies on S | run 3 s | ${MOVED}`,
  "ends in a failover if it times out": `${ASIDE} | ${RESTART} | ${STAYS} | run 30 s | ${MOVED}`,
  "ends in a failover if the host dies": `${ASIDE} | ${RESTART} | ${STAYS} | crash S | run 3 s
    | ${MOVED}`,
};

/** A server with data needs no order for that. */
const UNIT_CASES: Readonly<Record<string, string>> = {
  "is awaited for a unit with data": `${RESTART} | ${STAYS}`,
  "is awaited if that unit has crashed": `copy dies on S | run 8 s | ${STAYS}`,
  "is awaited if that unit has crashed twice": `copy start works again on S | copy dies on S
    | run 5 s | copy start hangs on S | copy dies on S | run 8 s | ${STAYS}`,
  "of that unit ends in a failover if it times out": `copy dies on S | run 40 s | ${MOVED}`,
};

suite("a slow start of the active host's server", () => {
  for (const [name, steps] of Object.entries({ ...CASES, ...UNIT_CASES })) {
    for (const [role, source, target] of [
      ["the DC", "b", "a"],
      ["not the DC", "a", "b"],
    ] as const) {
      const layout = name in UNIT_CASES ? "unit" : "warm";
      test(`${name}, where that host is ${role}`, () => {
        const script = `cluster of token 1000 ms, supervised | start a | start b
          | run until dcChanged dc=b | run 100 ms | create ${layout} on a
          | ask a: move ip to S | run 4 s
          | ask a: default resource-stickiness is 100 | ask a: property auto-recovery is true
          | ask a: clear ip | run 4 s | copy start hangs on S | # | ${steps}`;
        const commands = script.replaceAll(/\bS\b/g, source).replaceAll(/\bT\b/g, target);
        const lines = commands.split("|").map((line) => line.trim());
        playScenario(lines.map((line) => (line === "#" ? line : `> ${line}`)).join("\n"));
      });
    }
  }
});
