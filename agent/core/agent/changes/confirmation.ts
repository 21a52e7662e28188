/**
 * Changes that are taken back unless somebody confirms them in time.
 *
 *   made with `awaitConfirmation` ──▶ waits ──`confirmChanges`──▶ stays
 *                                       └─time is over──▶ taken back by the DC
 *
 * Both disks keep the configuration as it would be without the unconfirmed changes. Every other
 * change is applied to that copy too, so that it survives when they are taken back.
 */

import { type Instant, shownCommands } from "../../../../base/index.ts";
import {
  applyChanges,
  type ChangeContext,
  type ChangeResult,
  hasSameContent,
  nextVersion,
} from "../../configuration/index.ts";
import { CLUSTER, renderSeconds } from "../../journal/index.ts";
import type { ApiReply, Change, Cib, CibNotes, Deadline, Unconfirmed } from "../../model/index.ts";
import { countVotes, hasPeer, isDcHere, isMeetingOver } from "../queries/ring-members.ts";
import { CONFIRM, namesOf } from "../queries/unconfirmed.ts";
import type { AgentState } from "../state/agent-state.ts";
import { type Commit, endOfWait } from "../state/changes-part.ts";

/** Most commands that are named; the newest are kept. */
const COMMANDS_MAX = 16;

/** Time before a failed attempt to take changes back is repeated. */
const RETRY_MS = 10_000;

/** The configuration after a commit, with its notes; or why there is none. */
export type CommitResult =
  | (ChangeResult & { readonly kind: "refused" })
  | { readonly kind: "failed"; readonly text: string }
  | (ChangeResult & { readonly kind: "changed"; readonly cibNotes: CibNotes });

/** Applies the changes of a commit, and finds out what waits for a confirmation after them. */
export function applyCommit(state: AgentState, commit: Commit, now: Instant): CommitResult {
  const { by, atWallMs, changes, takesBack } = commit;
  const { cib } = state;
  const stamp = { by, atWallMs };
  const command = commit.asked?.command ?? "";
  if (takesBack !== undefined) {
    const former = nextVersion(takesBack.without, cib, stamp);
    return { kind: "changed", cib: former, notes: [], cibNotes: { command, unconfirmed: null } };
  }
  const context = { stamp, nodes: state.identity.config.nodes.map(({ name }) => name) };
  const result = applyChanges(cib, changes, context);
  if (result.kind === "refused") return result;
  const { unconfirmed } = state.cibNotes;
  if (changes.some(({ kind }) => kind === "confirmChanges")) {
    if (unconfirmed === null)
      return { kind: "failed", text: "no change is waiting for confirmation" };
    // The new version distinguishes this configuration from that of a node that missed the
    // confirmation.
    const next = result.cib === cib ? nextVersion(cib, cib, stamp) : result.cib;
    const notes = unconfirmed.commands.map((one) => `Confirmed: ${shownCommands(one)}`);
    return { kind: "changed", cib: next, notes, cibNotes: { command, unconfirmed: null } };
  }
  if (result.cib === cib) return { ...result, cibNotes: state.cibNotes };
  const awaiting = changes.find((change) => change.kind === "awaitConfirmation");
  const waiting =
    awaiting === undefined
      ? keepChange(unconfirmed, changes, context)
      : {
          unconfirmed: beginWait(state, awaiting, command, now),
          notes: [`Taken back at ${awaiting.until} unless confirmed; to keep it: ${CONFIRM}`],
        };
  // Nothing is left to take back if somebody has undone the changes by hand.
  const isOver =
    waiting.unconfirmed === null || hasSameContent(waiting.unconfirmed.without, result.cib);
  return {
    ...result,
    notes: [...result.notes, ...(isOver ? [] : waiting.notes)],
    cibNotes: { command, unconfirmed: isOver ? null : waiting.unconfirmed },
  };
}

/** Begins the wait. Earlier unconfirmed changes share the new deadline. */
function beginWait(
  state: AgentState,
  awaiting: Change & { kind: "awaitConfirmation" },
  command: string,
  now: Instant,
): Unconfirmed {
  const { withinMs, until } = awaiting;
  const { unconfirmed } = state.cibNotes;
  return {
    without: unconfirmed?.without ?? withoutLineage(state.cib),
    commands: [...(unconfirmed?.commands ?? []), command].slice(-COMMANDS_MAX),
    withinMs,
    untilWallMs: now + state.wallAheadMs + withinMs,
    until,
  };
}

/**
 * For a change that is made again after a split: its time starts again, because the original
 * deadline has passed.
 */
export function waitAgain(change: Change): Change {
  if (change.kind !== "awaitConfirmation") return change;
  // The text follows the word "at".
  const until = `the latest ${renderSeconds(change.withinMs)} after the nodes met again`;
  return { ...change, until };
}

/** Applies a change that needs no confirmation to the fallback copy as well. */
function keepChange(
  unconfirmed: Unconfirmed | null,
  changes: readonly Change[],
  context: ChangeContext,
): { readonly unconfirmed: Unconfirmed | null; readonly notes: readonly string[] } {
  if (unconfirmed === null) return { unconfirmed, notes: [] };
  const kept = applyChanges(unconfirmed.without, changes, context);
  if (kept.kind === "changed") {
    return { unconfirmed: { ...unconfirmed, without: withoutLineage(kept.cib) }, notes: [] };
  }
  const warning =
    "Warning: this depends on a change that is not confirmed yet, and is taken back with it at " +
    `${unconfirmed.until}; to keep both: ${CONFIRM}`;
  return { unconfirmed, notes: [warning] };
}

/** The fallback copy gets its lineage later, from the configuration that it replaces. */
function withoutLineage(cib: Cib): Cib {
  return { ...cib, lineage: [] };
}

/** Stores the notes, with the time at which this node takes unconfirmed changes back. */
export function withNotes(state: AgentState, cibNotes: CibNotes, now: Instant): AgentState {
  const former = state.cibNotes.unconfirmed?.untilWallMs;
  const isSame = former !== undefined && former === cibNotes.unconfirmed?.untilWallMs;
  const takeBackAt = isSame ? state.takeBackAt : endOfWait(cibNotes, now, state.wallAheadMs);
  return { ...state, cibNotes, takeBackAt };
}

/** After a failed write, the next attempt to take changes back waits a while. */
export function delayTakingBack(state: AgentState, now: Instant): AgentState {
  const { takeBackAt } = state;
  return takeBackAt === null
    ? state
    : { ...state, takeBackAt: Math.max(takeBackAt, now + RETRY_MS) };
}

/** The time at which this node takes changes back; null while it must not. */
export function takingBackDeadline(state: AgentState, now: Instant): Deadline {
  const isFree = state.openCommit === null && state.adopting === null;
  const isTurn = isFree && isDcHere(state) && isMeetingOver(state);
  // A node that waits for its peer may not know yet that the changes were confirmed.
  return state.takeBackAt !== null && isTurn && countVotes(state, now).isQuorate
    ? state.takeBackAt
    : null;
}

/** The commit that takes back unconfirmed changes once their time is up. */
export function takeBack(state: AgentState, now: Instant): Commit | undefined {
  const dueAt = takingBackDeadline(state, now);
  const takesBack = state.cibNotes.unconfirmed;
  if (takesBack === null || dueAt === null || now < dueAt) return undefined;
  const command = `takes back unconfirmed changes: ${namesOf(takesBack)}`;
  return {
    asker: { from: "gone", requestId: 0 },
    changes: [],
    by: CLUSTER,
    // This time is the same on both sides of a split.
    atWallMs: takesBack.untilWallMs,
    asked: { command, at: takesBack.until },
    takesBack,
  };
}

/** The refusal of changes that the peer could not take back; null: it can, or is not there. */
export function refuseUnconfirmed(state: AgentState, changes: readonly Change[]): ApiReply | null {
  const { peerHello } = state.meeting;
  const isAsked = changes.some(({ kind }) => /^(await|confirm)/.test(kind));
  if (!isAsked || !hasPeer(state) || peerHello === null || peerHello.takesBack === true)
    return null;
  const { name } = state.identity.peer;
  const text = `${name} runs an older release, which cannot take changes back; update it first`;
  return { kind: "failed", text };
}
