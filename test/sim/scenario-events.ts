import { type ClusterEvent, eventId } from "../../agent/core/model/index.ts";
import { playScenario } from "./scenario-script.ts";

/** Plays a scenario, and returns the events of both nodes as their journals would have them. */
export function listScenarioEvents(text: string): readonly ClusterEvent[] {
  const events: ClusterEvent[] = [];
  playScenario(text, (sim) => {
    sim.onEvent = (node, code, logged) => {
      const fields = Object.entries(logged).map(([name, value]) => [name, String(value)]);
      const { nowMs } = sim.timeline;
      const at = { atWallMs: nowMs, atMonotonicMs: nowMs };
      const id = eventId(node, events.length);
      events.push({ id, node, code, ...at, fields: Object.fromEntries(fields) });
    };
  });
  return events;
}
