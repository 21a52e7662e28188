/** Input of `simulate`, `explain` and `verify`: the cluster, or a CIB file (needs no agent). */
import type { ClusterStatus, SchedulerInput } from "../../../agent/core/model/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import type { Note } from "../../cib-xml/index.ts";
import { unreachable } from "../../ctl-error.ts";
import type { Session } from "../../session.ts";
import { QUESTION_LIMITS } from "./count-contents.ts";
import { type ReadDocument, readCibFile } from "./read-text-file.ts";

export interface Facts {
  readonly input: SchedulerInput;
  /** Null: the live cluster. */
  readonly file: string | null;
  /** Items in the file that were not understood. */
  readonly notes: readonly Note[];
  /** The whole document; null: the live cluster. */
  readonly document: ReadDocument | null;
  /** The live cluster's status; null for a file. */
  readonly status: ClusterStatus | null;
}

/** The facts of a file, or of the live cluster when there is none. */
export async function readFacts(
  session: Session,
  file: string | undefined,
  limits = QUESTION_LIMITS,
): Promise<Facts> {
  if (file !== undefined) {
    const document = await readCibFile(file, limits);
    return { input: document.input, file, notes: document.notes, document, status: null };
  }
  return session.withAgent(async (agent) => {
    const [input, status] = await Promise.all([readLiveInput(agent), agent.getStatus()]);
    return { input, file: null, notes: [], document: null, status };
  });
}

/** The input from which the agent of this host would schedule now; throws for an older agent. */
export async function readLiveInput(agent: AgentClient): Promise<SchedulerInput> {
  const { input } = await agent.apply([], { isDryRun: true });
  if (input === null) {
    throw unreachable("lb-agent on this host is an older release and cannot answer this");
  }
  return input;
}
