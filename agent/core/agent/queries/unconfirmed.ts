/** Words for changes that wait for a confirmation. */

import { quote } from "../../../../base/index.ts";
import { type Finding, findingOf, type Unconfirmed } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";

export const CONFIRM = "lbctl config confirm";

export function namesOf({ commands }: Unconfirmed): string {
  return commands.map((one) => (one === "" ? "a change" : quote(one))).join(", ");
}

export function explainUnconfirmed({ cibNotes }: AgentState): readonly Finding[] {
  const { unconfirmed } = cibNotes;
  if (unconfirmed === null) return [];
  const summary = `${namesOf(unconfirmed)}: taken back at ${unconfirmed.until} unless confirmed`;
  const text = `${summary}. To undo it, wait`;
  return [findingOf("unconfirmed-change", { summary, text, fix: CONFIRM })];
}
