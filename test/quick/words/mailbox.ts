/** The alerts of node ip1, whose situation changes, and what a recipient gets from it. */
import {
  type AlertsEvent,
  lineOf,
  NO_ALERTS,
  stepAlerts,
} from "../../../agent/core/agent/index.ts";
import type { Alert, News } from "../../../agent/core/model/index.ts";
import { exampleEvents } from "../../support/agent/example-events.ts";
import { EXAMPLE_NOW_MS } from "../../support/ctl/example-status.ts";
import { configured, type Edit, healthyPair, NOW, set } from "./pair-states.ts";

const RECIPIENT = { id: "ops", value: "ops@example.com", options: {}, meta: {} };
const MAIL: Alert = { id: "m", path: "mail", options: {}, meta: {}, recipients: [RECIPIENT] };

/** The wall clock stands still, so that the hosts' checks stay fresh. */
export function openMailbox(...always: readonly Edit[]) {
  const news: News[] = [];
  /** The `findingMailed` events of this node, as the other one would log them. */
  const notes: string[] = [];
  let [alerts, now, agent] = [NO_ALERTS, NOW, healthyPair()];
  let wakeAt: number | null = null;
  const take = (event: AlertsEvent): void => {
    const present = set({ wallAheadMs: EXAMPLE_NOW_MS - now })(agent);
    const next = stepAlerts(alerts, event, { agent: present, now });
    ({ alerts, wakeAt } = next);
    for (const { key, finding, summary, isOver } of next.notes) {
      const fields = `key=${key} finding=${finding} summary=${JSON.stringify(summary)}`;
      notes.push(`ip2 findingMailed ${fields} isOver=${isOver}`);
    }
    for (const call of next.calls) {
      if (call.message.kind === "news") news.push(...call.message.news);
      take({ kind: "ended", line: lineOf(call), problem: "" });
    }
  };
  /** Lets time pass in a situation, in four steps at most: each one computes a status. */
  const stay = (seconds: number, ...edits: readonly Edit[]): void => {
    const all = [...edits, ...always, configured({ alerts: [MAIL] })];
    agent = all.reduce((next, edit) => edit(next), healthyPair());
    const endAt = now + seconds * 1000;
    const leastMs = seconds * 250;
    while (now < endAt) {
      take({ kind: "timePassed" });
      now = Math.min(Math.max(wakeAt ?? endAt, now + leastMs), endAt);
    }
    take({ kind: "timePassed" });
  };
  const happen = (...lines: readonly string[]): void => {
    const events = exampleEvents(...lines.map((line) => `${EXAMPLE_NOW_MS} ${line}`));
    take({ kind: "happened", events });
  };
  /** `+code` for the start of a finding and `-code` for its end; otherwise the code of the news. */
  const told = (): readonly string[] =>
    news.map(({ code, finding, isOver }) => (finding ? `${isOver ? "-" : "+"}${finding}` : code));
  stay(1);
  return { news, notes, stay, happen, told };
}
