import type { AgentState } from "../core/agent/index.ts";
import type { Instant } from "../core/base/index.ts";
import type { AgentEffect, AgentEvent } from "../core/model/index.ts";

/** One step as the driver made it. Nothing in it changes any more, so it can be written later. */
export interface RecordedStep {
  readonly at: Instant;
  readonly event: AgentEvent;
  readonly effects: readonly AgentEffect[];
  /** The state after it. */
  readonly state: AgentState;
  /** This event ended the agent, for this reason; it had no effects. */
  readonly failed?: string;
}
