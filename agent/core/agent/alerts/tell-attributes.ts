import type { AgentEffect, NameValues } from "../../model/index.ts";
import { log } from "../effects.ts";
import type { AgentState } from "../state.ts";

/**
 * Events of attributes of this node that are about to change. Resource agents set them all the
 * time: only those that an alert asks for are kept.
 */
export function tellAttributes(state: AgentState, values: NameValues): readonly AgentEffect[] {
  const asking = (state.cib.alerts ?? []).filter(({ select }) => select?.includes("attributes"));
  const { attributes } = state.localHistory;
  return Object.entries(values)
    .filter(([name, value]) => (attributes[name] ?? "") !== value)
    .filter(([name]) => asking.some((alert) => alert.attributes?.includes(name) ?? true))
    .map(([name, value]) => log("info", "attributeChanged", { name, value }));
}
