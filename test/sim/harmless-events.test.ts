// A single server would serve through each of these events, so the active host has to as well. The
// judge alone would accept a short outage.

import { suite, test } from "mocha";
import { Dice } from "./dice.ts";
import { playScenario } from "./scenario-script.ts";

const [WITNESS, DEVICE] = [", with a witness", ", with a fence device"];
const PROTECTIONS = [
  "",
  ", with a gateway",
  WITNESS,
  DEVICE,
  `${WITNESS}${DEVICE}`,
  `${WITNESS}, with watchdogs`,
];
const NETWORKS = [[], ["network routed"], ["network api"], ["network probe"]];

/** Host a is active. */
const EVENTS = [
  ["restart agent of a", "restart agent of b"],
  ["restart agent of b", "restart agent of a"],
  ["kill agent of a"],
  ["kill agent of b"],
  ["hang agent of b", "unhang agent of b"],
  ["stop b", "run 1 s", "start b"],
  ["stop b", "run 9 s", "restart agent of a"],
  ["crash b", "boot b"],
  ["crash b", "run 20 s", "restart agent of a"],
  ["unplug b", "plug in b"],
  ["pause b", "resume b"],
  ["ask b: standby b", "ask b: unstandby b"],
  ["ask b: cleanup", "ask a: refresh ip"],
];

suite("the active host keeps its address and its server", () => {
  for (const commands of EVENTS) {
    const name = commands.join(", ");
    test(name, () => {
      const dice = new Dice(1, name);
      const pause = () => `run ${dice.below(dice.pick([1000, 20_000]))} ms`;
      for (const protection of PROTECTIONS) {
        for (const network of NETWORKS) {
          play([
            `cluster of token ${dice.pick([200, 1000, 3000])} ms, supervised${protection}`,
            ...network,
            ...["start a", "start b", "run 3 s"],
            `create protected ${dice.pick(["warm", "pair"])} on a`,
            "run 9 s",
            ...commands.flatMap((command) => [pause(), command]),
            "run 20 s",
            "expect line a + ip",
            ...["ip", "web", "copy"].map((id) => `expect no line a - ${id}`),
          ]);
        }
      }
    });
  }
});

function play(commands: readonly string[]): void {
  const scenario = commands.map((command) => `> ${command}`).join("\n");
  try {
    playScenario(scenario);
  } catch (cause) {
    throw new Error(`this scenario fails:\n${scenario}`, { cause });
  }
}
