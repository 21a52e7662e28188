/** Writes a configuration that this node did not change itself: the DC's, or its own once more. */
import type { Instant } from "../../../../base/index.ts";
import {
  type ApiRequest,
  compareCibVersion,
  NO_NOTES,
  renderCibVersion,
  type UnsharedChange,
} from "../../model/index.ts";
import type { PeerMessage } from "../../replication/index.ts";
import { cibFromPeer, refuseForPeer } from "../queries/older-peer.ts";
import { isMeetingStranger } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { SYNC_COMMIT_ID } from "../state/ring-part.ts";
import { inTurn, log, perform, takeId, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";
import { waitAgain, withNotes } from "./confirmation.ts";
import { AGAIN_REQUEST_ID, giveWay } from "./unshared-changes.ts";

/** The DC's configuration has arrived: it is written first, then adopted and acknowledged. */
export function acceptCib(
  state: AgentState,
  given: PeerMessage & { readonly kind: "cib" },
  now: Instant,
): AgentStep {
  const message = { ...given, cib: cibFromPeer(state, given.cib) };
  // Versions of two clusters that were set up separately cannot be compared.
  const isFirstOfStranger = given.commitId === SYNC_COMMIT_ID && isMeetingStranger(state);
  const isOlder =
    !isFirstOfStranger && compareCibVersion(message.cib.version, state.cib.version) < 0;
  if (state.dc !== state.identity.peer.name || isOlder) {
    const { commitId } = message;
    const { name } = state.identity.local;
    const problem = `refused by ${name}: not from its DC, or older than its own`;
    return send(state, { kind: "cibStored", commitId, problem }, now);
  }
  const { id: writeId, taken } = takeId(state);
  const { commitId, cib, notes = NO_NOTES } = message;
  const { setAside, again, effects } = giveWay(state, cib);
  const adopting = { writeId, commitId, cib, cibNotes: notes };
  return inTurn({ ...taken, adopting, setAside, unshared: [] }, [
    // Sent before the writes, because this agent or this ring may end during them. The DC queues
    // the requests until the meeting is over.
    ...again.map((change) => (next: AgentState) => askAgain(next, change, now)),
    (next) => perform(next, ...effects, { kind: "writeCib", writeId, cib, notes }),
  ]);
}

/** The DC's configuration is on this disk, or could not be written. */
export function finishAdopting(state: AgentState, problem: string | null, now: Instant): AgentStep {
  if (state.adopting === null) return withoutEffects(state);
  const { commitId, cib, cibNotes } = state.adopting;
  const adopted = {
    ...withNotes(state, cibNotes, now),
    adopting: null,
    cib,
    diskProblem: problem,
    isCibUnwritten: problem !== null,
  };
  const version = renderCibVersion(cib.version);
  const line =
    problem === null
      ? log("info", "cibAdopted", { version })
      : log("error", "cibWriteFailed", { version, problem });
  const stored = (next: AgentState): AgentStep =>
    commitId === null
      ? withoutEffects(next)
      : send(next, { kind: "cibStored", commitId, problem }, now);
  return inTurn(adopted, [(next) => perform(next, line), stored]);
}

/**
 * Asks the DC to make a lost change again. No client gets the answer, but a refused change is still
 * reported.
 */
function askAgain(state: AgentState, change: UnsharedChange, now: Instant): AgentStep {
  const { changes, by, command, at } = change;
  // An older peer cannot store alerts, so they were kept here and are not lost.
  if (refuseForPeer(state, changes) !== null) return withoutEffects(state);
  const request: ApiRequest = {
    kind: "apply",
    changes: changes.map(waitAgain),
    isDryRun: false,
    by,
    atWallMs: now + state.wallAheadMs,
    asked: { command, at },
  };
  return send(state, { kind: "forward", requestId: AGAIN_REQUEST_ID, request }, now);
}

/**
 * Writes the configuration again once a full disk has space. Otherwise the warning would stay until
 * the next change.
 */
export function writeAgain(state: AgentState): AgentStep {
  const { isCibUnwritten, adopting, openCommit, cib, cibNotes, inspections } = state;
  const hasRoom = inspections.here?.inspection.host?.stateFolder === "";
  if (!isCibUnwritten || !hasRoom || adopting !== null || openCommit !== null)
    return withoutEffects(state);
  const { id: writeId, taken } = takeId(state);
  const again = { writeId, commitId: null, cib, cibNotes };
  const writing = { ...taken, adopting: again };
  return perform(writing, { kind: "writeCib", writeId, cib, notes: cibNotes });
}
