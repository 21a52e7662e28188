/**
 * One change of the configuration at a time: validated, on this disk, on the peer's disk, then in
 * force and acknowledged.
 *
 *   queued ──▶ writing here ──▶ (peer is a member) writing there ──▶ in force, acknowledged
 *                 └─refused by the disk: nothing is changed      └─peer lost: saved on one disk
 */

import type { Instant } from "../../../../base/index.ts";
import { checkSize, readBoolean } from "../../configuration/index.ts";
import { type Cib, renderCibVersion } from "../../model/index.ts";
import { warnOfUnusedEntries } from "../queries/inspected.ts";
import { cibForPeer } from "../queries/older-peer.ts";
import { hasPeer, isDcHere, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { withoutPeer } from "../state/asker.ts";
import type { ChangesPart, Commit } from "../state/changes-part.ts";
import { answer, answerEach } from "../updates/answer.ts";
import { inTurn, log, perform, takeId, withoutEffects } from "../updates/effects.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";
import { applyCommit, delayTakingBack, takeBack, withNotes } from "./confirmation.ts";
import { keepOverridden, withUnshared } from "./unshared-changes.ts";

/** Most changes that may wait for their turn. */
export const COMMITS_MAX = 64;

export function enqueueCommit(state: AgentState, commit: Commit, now: Instant): AgentStep {
  if (state.commits.length >= COMMITS_MAX) {
    const text = `configuration: ${COMMITS_MAX} changes are already waiting; try again`;
    return answer(state, commit.asker, { kind: "failed", text }, now);
  }
  return withoutEffects({ ...state, commits: [...state.commits, commit] });
}

/** Begins the next change when none is under way. */
export function settleCommits(state: AgentState, now: Instant): AgentStep {
  const [commit = takeBack(state, now), ...rest] = state.commits;
  const mayBegin = state.openCommit === null && state.adopting === null && isMeetingOver(state);
  if (commit === undefined || !mayBegin) return withoutEffects(state);
  if (hasPeer(state) && !isDcHere(state)) return refuseCommits(state, now);
  return inTurn({ ...state, commits: rest }, [
    (next) => beginCommit(next, commit, now),
    (next) => settleCommits(next, now),
  ]);
}

/**
 * Refuses the changes that waited while a ring formed in which the other node is the DC: only the
 * DC changes the configuration.
 */
function refuseCommits(state: AgentState, now: Instant): AgentStep {
  const text = `configuration not changed: ${state.dc} is the DC now; try again`;
  const to = state.commits.map(({ asker }) => asker);
  return answerEach({ ...state, commits: [] }, to, { kind: "failed", text }, now);
}

/** The write of the open change ended on this disk. */
export function noteWrittenHere(
  state: AgentState,
  problem: string | null,
  now: Instant,
): AgentStep {
  const open = state.openCommit;
  if (open === null) return withoutEffects(state);
  if (problem !== null) {
    const text = `configuration not changed: ${problem}`;
    const closed = { ...state, openCommit: null, diskProblem: problem, isCibUnwritten: true };
    const failed = delayTakingBack(closed, now);
    return inTurn(failed, [
      (next) => perform(next, log("error", "cibWriteFailed", { problem })),
      (next) => answer(next, open.commit.asker, { kind: "failed", text }, now),
    ]);
  }
  const onDisk = { diskProblem: null, isCibUnwritten: false };
  const written = { ...state, ...onDisk, openCommit: { ...open, isWrittenHere: true } };
  // Before the meeting is over the peer may have a newer configuration; the hellos decide that.
  const isAlone = !hasPeer(state) || !isMeetingOver(state);
  if (isAlone) return finishCommit(written, { savedOnPeer: false, problem: null, now });
  const cib = cibForPeer(state, open.next);
  const { writeId: commitId, cibNotes: notes } = open;
  return send(written, { kind: "cib", commitId, cib, notes }, now);
}

/** The peer has stored the open change, or could not. */
export function noteWrittenThere(
  state: AgentState,
  stored: { readonly commitId: number; readonly problem: string | null; readonly now: Instant },
): AgentStep {
  const isOpen = state.openCommit?.writeId === stored.commitId;
  if (!isOpen) return withoutEffects(state);
  const { problem, now } = stored;
  return finishCommit(state, { savedOnPeer: problem === null, problem, now });
}

/** The peer is gone: a change that is on this disk comes into force with one copy. */
export function finishCommitAlone(state: AgentState, now: Instant): AgentStep {
  if (state.openCommit?.isWrittenHere !== true) return withoutEffects(state);
  return finishCommit(state, { savedOnPeer: false, problem: null, now });
}

function beginCommit(state: AgentState, commit: Commit, now: Instant): AgentStep {
  const result = applyCommit(state, commit, now);
  if (result.kind !== "changed") return answer(state, commit.asker, result, now);
  const { cib, cibNotes } = result;
  const problems = checkSize(cibNotes.unconfirmed === null ? cib : { cib, cibNotes });
  if (problems.length > 0) {
    return answer(state, commit.asker, { kind: "refused", problems }, now);
  }
  // A change without effect is written too: an earlier write may have failed, and the answer says
  // where the configuration is saved.
  const { id: writeId, taken } = takeId(state);
  const unshared = withUnshared(state, commit, cib);
  const openCommit = {
    commit,
    writeId,
    next: cib,
    cibNotes,
    notes: [...result.notes, ...warnOfUnusedEntries(state, cib)],
    unshared,
    isWrittenHere: false,
  };
  return perform({ ...taken, openCommit }, { kind: "writeCib", writeId, cib, notes: cibNotes });
}

interface CommitEnd {
  readonly savedOnPeer: boolean;
  readonly problem: string | null;
  readonly now: Instant;
}

function finishCommit(state: AgentState, end: CommitEnd): AgentStep {
  const open = state.openCommit;
  if (open === null) return withoutEffects(state);
  const { local, peer } = state.identity;
  const savedOn = end.savedOnPeer ? [local.name, peer.name] : [local.name];
  const cibVersion = renderCibVersion(open.next.version);
  const warnings = end.savedOnPeer
    ? []
    : [`Warning: saved on ${local.name} only: ${end.problem ?? `${peer.name} is not a member`}`];
  const notes = [...open.notes, ...warnings];
  const reply = { kind: "applied", cibVersion, notes, savedOn, decisions: [] } as const;
  const unshared = end.savedOnPeer ? [] : open.unshared;
  const noted = withNotes(state, open.cibNotes, end.now);
  const changed = withPlanDue({ ...noted, openCommit: null, cib: open.next, unshared });
  const { by, asked } = open.commit;
  const command = asked === undefined || asked.command === "" ? {} : { command: asked.command };
  const terminal = asked?.terminal === undefined ? {} : { terminal: asked.terminal };
  const fields = { version: cibVersion, by, savedOn: savedOn.join(" "), ...command, ...terminal };
  // By this the status tells since when a node is in standby.
  const standby = listStandby(open.next);
  const news = standby === listStandby(state.cib) ? {} : { standby };
  return inTurn(changed, [
    (next) => perform(next, log("info", "cibCommitted", { ...fields, ...news })),
    (next) => keepOverridden(next, open.commit, state.cib),
    (next) => answer(next, open.commit.asker, reply, end.now),
  ]);
}

function listStandby({ nodes }: Cib): string {
  const standby = nodes.filter(({ attributes }) => readBoolean(attributes, "standby", false));
  return standby.map(({ name }) => name).join(" ");
}

/** The ring has ended: work in progress goes on, but the peer no longer waits for it. */
export function changesAfterRing({
  commits,
  openCommit,
  adopting,
  reload,
}: ChangesPart): Pick<ChangesPart, "commits" | "openCommit" | "adopting" | "reload"> {
  const forget = (commit: Commit): Commit => ({ ...commit, asker: withoutPeer(commit.asker) });
  return {
    commits: commits.map(forget),
    openCommit: openCommit && { ...openCommit, commit: forget(openCommit.commit) },
    // It may reach the disk at any moment, and is then in force even though no client waits for it.
    adopting: adopting && { ...adopting, commitId: null },
    reload: reload && { ...reload, asker: withoutPeer(reload.asker) },
  };
}
