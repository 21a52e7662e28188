import { KEPT_BY } from "../../agent/core/model/index.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import type { Session } from "../session.ts";
import type { Keepers } from "../what-if/index.ts";

/** Asks the agent why resources are kept as they are; an older agent gives no reasons. */
export async function askKeepers(agent: AgentClient): Promise<Keepers> {
  const { input } = await agent.apply([], { isDryRun: true });
  if (input === null) return { of: () => "", ofAll: "" };
  const { findKeepers } = await import("../what-if/index.ts");
  return findKeepers(input);
}

/**
 * Warns after a change of fencing that has left the cluster without a device. Running resources
 * keep running, so this would otherwise go unnoticed until the first failure.
 */
export function warnOfNoDevice({ terminal }: Session, { ofAll }: Keepers): void {
  const what = KEPT_BY.noFenceDevice;
  if (!ofAll.includes(what)) return;
  terminal.err(
    `Warning: ${what}: nothing is started or taken over; create one with "lbctl stonith create", ` +
      'or turn fencing off with "lbctl property set stonith-enabled=false"',
  );
}
