import { HIDDEN, shownCommands } from "../../../../base/index.ts";
import { type Finding, findingOf, type LostChange } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";

/** Findings for the lost changes of both nodes, and for the copies that need a decision. */
export function explainSetAside(state: AgentState): readonly Finding[] {
  const { losses, identity } = state;
  return [
    ...losses.here.map((one) => explainLost(one, identity.local.name, true)),
    ...losses.there.map((one) => explainLost(one, identity.peer.name, false)),
    ...losses.open.map((name) =>
      findingOf("set-aside", {
        text: `Configuration ${name} was changed while the nodes were apart, and set aside`,
        lookAt: "lbctl config conflicts",
      }),
    ),
  ];
}

function explainLost(lost: LostChange, node: string, isHere: boolean): Finding {
  const { by, at } = lost;
  const command = shownCommands(lost.command);
  const where = isHere ? "" : `on ${node}: `;
  const what = command === "" ? "a change of the configuration" : `"${command}"`;
  const who = `${by === "" ? "" : ` by ${by}`}${at === "" ? "" : ` at ${at}`}`;
  // A command that was cut, or held a secret, cannot be typed again as it stands.
  const isWhole = command !== "" && !command.endsWith("…") && !command.includes(HIDDEN);
  const again = lost.isReplacing ? "lbctl config conflicts apply" : isWhole ? command : "";
  return findingOf("lost-change", {
    node,
    summary: `lost in a split: ${what}`,
    text: `Not in force: ${what}${who} was set aside after a split`,
    fix: again === "" ? "" : `${where}${again}`,
  });
}
