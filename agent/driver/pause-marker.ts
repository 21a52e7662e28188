/**
 * Marks the packets that may have waited in the socket during a pause of this process.
 *
 * An agent that resumes may read them before the heartbeat process reports that their ring has
 * ended. The driver has to notice that, because the core's state does not change while it is idle.
 */

import type { Instant } from "../../base/index.ts";
import type { AgentEvent } from "../core/model/index.ts";

/** The guard's ping causes an event every second, so a gap of up to this length is no pause. */
const IDLE_MAX_MS = 1500;
/** After a pause, the heartbeat process gets this long to report a new ring. */
const RING_REPORT_MS = 500;

export class PauseMarker {
  /** After a longer gap between two events, the peer may have declared this node lost. */
  readonly #gapMaxMs: number;
  #lastEventAt: Instant | null = null;
  #marksUntilAt: Instant | null = null;

  constructor(tokenTimeoutMs: number) {
    this.#gapMaxMs = Math.max(tokenTimeoutMs, IDLE_MAX_MS);
  }

  /** Takes each event of the agent in turn, and returns it as the core is to get it. */
  mark(event: AgentEvent, now: Instant): AgentEvent {
    const gapMs = now - (this.#lastEventAt ?? now);
    this.#lastEventAt = now;
    if (gapMs > this.#gapMaxMs) this.#marksUntilAt = now + RING_REPORT_MS;
    // From here on, the channel itself drops the packets of the old ring.
    if (event.kind === "heartbeat" && event.report.kind === "ringChanged") {
      this.#marksUntilAt = null;
    }
    const isAfterPause = this.#marksUntilAt !== null && now < this.#marksUntilAt;
    return event.kind === "packetReceived" && isAfterPause ? { ...event, isAfterPause } : event;
  }
}
