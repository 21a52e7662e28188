// The alerts of a simulated host with one mail recipient. They are no part of an agent's core.

import {
  type AlertsEvent,
  lineOf,
  NO_ALERTS,
  stepAlerts,
} from "../../../agent/core/agent/index.ts";
import {
  type Cib,
  type ClusterEvent,
  eventId,
  isEventCode,
  type News,
} from "../../../agent/core/model/index.ts";
import { rememberFor } from "../../../base/index.ts";
import type { Host } from "../world/host.ts";

const SETTINGS = { options: {}, meta: {} };
const ALERTS = [
  { id: "mail", path: "mail", ...SETTINGS, recipients: [{ id: "to", value: "ops", ...SETTINGS }] },
];

const withAlerts = rememberFor((cib: Cib): Cib => ({ ...cib, alerts: ALERTS }));

export class HostMail {
  /** The events that this host has logged. */
  readonly events: ClusterEvent[] = [];
  readonly #host: Host;
  readonly #onMail: (news: readonly News[]) => void;
  #alerts = NO_ALERTS;
  #dueAtMs = 0;

  constructor(host: Host, onMail: (news: readonly News[]) => void) {
    this.#host = host;
    this.#onMail = onMail;
  }

  /** True if there may be news without an event. */
  get isDue(): boolean {
    return this.#host.clockMs() >= this.#dueAtMs;
  }

  /** Keeps a line of this host's log, as its journal does. */
  record(code: string, given: object): void {
    if (!isEventCode(code)) return;
    const { name: node } = this.#host;
    const fields = Object.fromEntries(Object.entries(given).map(([key, is]) => [key, `${is}`]));
    const times = { atWallMs: this.#host.wallMs(), atMonotonicMs: this.#host.clockMs() };
    this.events.push({ id: eventId(node, this.events.length + 1), node, code, fields, ...times });
  }

  take(event: AlertsEvent): void {
    const state = this.#host.agent?.state();
    if (state === undefined) return;
    const [agent, now] = [{ ...state, cib: withAlerts(state.cib) }, this.#host.clockMs()];
    const { alerts, calls, wakeAt, notes } = stepAlerts(this.#alerts, event, { agent, now });
    this.#alerts = alerts;
    this.#dueAtMs = wakeAt ?? Infinity;
    for (const note of notes) this.record("findingMailed", note);
    for (const call of calls) {
      this.#onMail(call.message.kind === "news" ? call.message.news : []);
      this.take({ kind: "ended", line: lineOf(call), problem: "" });
    }
  }
}
