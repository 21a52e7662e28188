import type { Instant } from "../../base/index.ts";
import type { AgentState } from "../core/agent/index.ts";
import type { AgentEffect, AgentEvent } from "../core/model/index.ts";

/** One step of the driver. It is immutable, so it can be written later. */
export interface RecordedStep {
  readonly at: Instant;
  readonly event: AgentEvent;
  readonly effects: readonly AgentEffect[];
  readonly state: AgentState;
  /** Set when this event ended the agent: the reason. The step then has no effects. */
  readonly failed?: string;
}
