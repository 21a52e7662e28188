import { suite, test } from "mocha";
import { playScenario } from "./scenario-script.ts";

/** S is the old host and T the new one. S has a connection that does not end by itself. */
const MOVE = "ask a: move ip to T | run 2 s | expect S to drain";
const STANDBY = "ask a: standby S | run 2 s | expect S to drain";
const KEPT = "expect S to drain | expect no line drainEnded | expect no line S - copy";

const CASES: Readonly<Record<string, string>> = {
  "it ends with the last connection": `${MOVE} | S has 0 connections | run 2 s
    | expect line reason=finished cut=0 | expect nobody to drain`,
  "it ends at the limit": `${MOVE} | run 42 s | ${KEPT} | run 2 s | expect line reason=limit cut=1`,
  "an operator ends it from the other host": `${MOVE} | ask T: end the drain of S | run 1 s
    | expect line reason=ordered cut=1`,
  "an unrelated change and a refresh leave it alone": `${STANDBY}
    | ask a: attribute rack of S is 7 | run 1 s | ask a: refresh ip | run 5 s | ${KEPT}`,
  "the server of a standby stops after it": `${STANDBY} | run 5 s | ${KEPT}
    | S has 0 connections | run 3 s | expect line S - copy`,
  "a standby that is taken back restarts nothing": `${STANDBY} | ask a: move ip to S
    | ask a: unstandby S | run 3 s | expect line reason=back cut=0 | expect no line - copy`,
  "a server that dies on the new host is restarted meanwhile": `${STANDBY}
    | ask a: property auto-recovery is true | run 1 s | # | copy dies on T | run 1500 ms
    | expect line T + copy | ${KEPT}`,
  "it outlasts a restart of the address": `${MOVE} | # | ask a: restart ip on T | run 4 s
    | expect line T - ip | ${KEPT}`,
  "the connections survive a crash of the new host": `${MOVE} | # | crash T | run 1500 ms
    | expect line S + ip | expect line reason=back cut=0`,
  "it outlasts a restart of either agent": `${STANDBY} | restart agent of S | run 5 s
    | restart agent of T | run 5 s | ${KEPT}`,
  "a flush on the new host ends it": `${MOVE} | flush the rules of T | run 4 s
    | expect line reason=unforwarded cut=1`,
  "clients that get no answer or vanish end nothing": `${MOVE} | clients of S retransmit
    | clients of S vanish | run 15 s | clients of S send seldom | run 25 s | ${KEPT}`,
  "a filter ends it, although the clients back off": `${MOVE} | the drain of S is filtered
    | clients of S retransmit | run 5 s | ${KEPT} | run 4 s | expect line reason=undelivered cut=1`,
  "a filter that comes later ends it, and a short loss does not": `${MOVE} | clients of S download
    | run 2 s | the drain of S is filtered | run 4 s | the drain of S is not filtered | run 8 s
    | ${KEPT} | the drain of S is filtered | run 8 s | expect line reason=undelivered cut=1`,
  "packets that were lost before a silence end nothing": `${MOVE} | the drain of S is filtered
    | clients of S vanish | run 20 s | ${KEPT}`,
  "a crash of the old host leaves no losses for its next drain": `${MOVE} | clients of S download
    | run 1 s | crash S | run 5 s | boot S | run 9 s | ask a: move ip to S | run 50 s | # | ${MOVE}
    | clients of S vanish | run 15 s | ${KEPT}`,
  "a count that is missing is not zero": `${MOVE} | the drain of S has no counters
    | clients of S download | run 20 s | ${KEPT}`,
  "it ends when the old host cannot keep the connections": `${MOVE} | the drain of S fails
    | run 2 s | expect line reason=failed cut=1 | expect nobody to drain`,
  "a cut ends it, and leaves one owner": `${MOVE} | # | cut cluster | run 18 s
    | expect line reason=unforwarded | expect nothing to start or stop`,
  "a shutdown waits 30 s": `stop S | run 29 s | expect line T + ip | ${KEPT} | run 4 s
    | expect line reason=limit | expect line S stopping`,
  "a stop of both hosts does not wait": `${MOVE} | stop S | stop T | run 5 s
    | expect a: nothing; b: nothing`,
  "a restart waits for it": `ask a: default resource-stickiness is 100 | ask a: clear ip
    | run 1 s | ask a: S steps aside for 5 s | run 3 s
    | expect line reply: draining | expect no line reply: aside | S has 0 connections | run 2 s
    | ask a: S steps aside for 5 s | run 1 s | expect line reply: aside`,
};

suite("connection draining", () => {
  for (const [name, steps] of Object.entries(CASES)) {
    for (const [role, source, target] of [
      ["the DC", "b", "a"],
      ["not the DC", "a", "b"],
    ] as const) {
      test(`${name}, where the old host is ${role}`, () => {
        const script = `cluster of token 1000 ms, supervised | start a | start b
          | run until dcChanged dc=b | run 100 ms | create warm on a | ask a: move ip to S | run 4 s
          | ask a: property drain-timeout is 45s | run 100 ms | # | ${steps}`;
        const commands = script.replaceAll(/\bS\b/g, source).replaceAll(/\bT\b/g, target);
        const lines = commands.split("|").map((line) => line.trim());
        playScenario(lines.map((line) => (line === "#" ? line : `> ${line}`)).join("\n"));
      });
    }
  }
});
