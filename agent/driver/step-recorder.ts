import type { Instant, Step } from "../../base/index.ts";
import type { AgentState } from "../core/agent/index.ts";
import type { AgentEffect, AgentEvent } from "../core/model/index.ts";

/** Records the core's inputs and decisions. Both calls return at once. */
export interface StepRecorder {
  /** Called before the step, so that an event that crashes the process is recorded too. */
  begin(state: AgentState, event: AgentEvent, now: Instant): void;
  /** The step has ended; its effects come next. */
  end(step: Step<AgentState, AgentEffect>): void;
}
