/**
 * Changes that were made without the other node. After a split one configuration wins. The changes
 * that the losing side had acknowledged are then made again, in time order with those of the
 * winner. A change for which that is not possible is reported until somebody resolves it.
 */

import { canonicalJson, type Instant, isSameContent } from "../../../../base/index.ts";
import {
  descendsFrom,
  isForGood,
  listMissing,
  listOverridden,
  type MissingChange,
  mergeSplit,
  stampOf,
} from "../../configuration/index.ts";
import {
  type AgentEffect,
  type Change,
  type Cib,
  type NodeName,
  renderCibVersion,
  type SetAsideCopy,
  type UnsharedChange,
} from "../../model/index.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { type Commit, type Losses, NONE_LOST } from "../state/changes-part.ts";
import { log, perform, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";

/** Most changes of one split that are remembered; the newest are kept. */
export const UNSHARED_MAX = 16;

/** Longer changes are reported, but not checked for whether they were made again. */
const CHANGES_TEXT_MAX = 4000;

/** Most copies that are tracked; the files of the others stay. */
const COPIES_MAX = 16;

/** Most lost changes that are reported one by one; the files have the rest. */
const SHOWN_MAX = 16;

/** Lists the changes that only this node has once this one is written. */
export function withUnshared(
  { cib, unshared }: Pick<AgentState, "cib" | "unshared">,
  { changes, by, asked, atWallMs, takesBack }: Commit,
  next: Cib,
): readonly UnsharedChange[] {
  if (takesBack !== undefined) return unshared.filter(isForGood);
  if (isConfirmation(changes) && !unshared.every(isForGood)) return unshared.map(confirmed);
  const isShort = canonicalJson(changes).length <= CHANGES_TEXT_MAX;
  const { command, at } = asked ?? { command: "", at: "" };
  const given = { changes: isShort ? changes : [], command, by, at, atWallMs };
  const isRepeated = next === cib ? ({ isRepeated: true } as const) : {};
  return [...unshared, { stamp: stampOf(next), ...given, ...isRepeated }].slice(-UNSHARED_MAX);
}

function isConfirmation(changes: readonly Change[]): boolean {
  return changes.some(({ kind }) => kind === "confirmChanges");
}

/** A confirmed change must not wait for a second confirmation if it is made again after a split. */
function confirmed(one: UnsharedChange): UnsharedChange {
  return { ...one, changes: one.changes.filter(({ kind }) => kind !== "awaitConfirmation") };
}

export function keepUnshared(state: AgentState): AgentStep {
  const { unshared, unsharedOnDisk } = state;
  const isKept = unshared === unsharedOnDisk || unshared.length + unsharedOnDisk.length === 0;
  if (isKept) return withoutEffects(state);
  const kept = { ...state, unsharedOnDisk: unshared };
  return perform(kept, { kind: "writeUnshared", changes: unshared });
}

/** The result of replacing this node's configuration by the DC's. */
export interface GivenWay {
  readonly setAside: readonly SetAsideCopy[];
  /** Changes that the DC is asked to make again. */
  readonly again: readonly UnsharedChange[];
  readonly effects: readonly AgentEffect[];
}

/**
 * This node's configuration gives way to `winner`. If anything is lost with it, or that is not
 * known, a copy is kept that names the lost changes.
 */
export function giveWay(state: AgentState, winner: Cib): GivenWay {
  const { cib, identity, unshared } = state;
  const hasDiverged = cib.version.epoch > 0 && !descendsFrom(winner, stampOf(cib));
  const missing = findMissing(state, winner);
  // The other side may have taken back what was confirmed here: a person has to look at both.
  const isConfirmed = unshared.some(({ changes }) => isConfirmation(changes));
  const isAllKnown = unshared.length > 0 && unshared.length < UNSHARED_MAX && !isConfirmed;
  const isNothingLost = missing.length === 0 && (isAllKnown || !hasDiverged);
  if (isNothingLost) return { setAside: state.setAside, again: [], effects: [] };
  const { name: node } = identity.local;
  const version = renderCibVersion(cib.version);
  const lost = missing.map(({ change }) => change);
  return {
    setAside: [...state.setAside, { name: version, lost }].slice(-COPIES_MAX),
    again: missing.filter(({ isClear }) => isClear).map(({ change }) => change),
    effects: [
      { kind: "setAsideCib", cib, label: node, lost },
      log("warning", "cibSetAside", { version, node }),
      ...missing.map(({ change, isClear }) =>
        isClear
          ? log("info", "changeMadeAgain", fieldsOf(change))
          : log("warning", "changeSetAside", fieldsOf(change)),
      ),
    ],
  };
}

/** The request by which a lost change is made again. No client waits for it. */
export const AGAIN_REQUEST_ID = 0;

/** A reapplied change may override settings of this DC: they are kept and named like lost ones. */
export function keepOverridden(state: AgentState, { asker }: Commit, before: Cib): AgentStep {
  const isAgain = asker.from === "peer" && asker.requestId === AGAIN_REQUEST_ID;
  const kept = isAgain ? state.meeting.madeHere : [];
  const lost = listOverridden(kept, [before, state.cib], nodesOf(state));
  if (lost.length === 0) return withoutEffects(state);
  const copy = { name: renderCibVersion(before.version), lost };
  return perform(
    { ...state, setAside: [...state.setAside, copy].slice(-COPIES_MAX) },
    { kind: "setAsideCib", cib: before, label: state.identity.local.name, lost },
    ...lost.map((change) => log("warning", "changeSetAside", fieldsOf(change))),
  );
}

function fieldsOf({ command, by, at, stamp }: UnsharedChange) {
  return { command, by, madeAt: at, version: renderCibVersion(stamp.version) };
}

function findMissing(state: AgentState, winner: Cib): readonly MissingChange[] {
  const { unshared, meeting } = state;
  const kept = meeting.madeThere;
  const isLost = ({ stamp, isRepeated }: UnsharedChange): boolean =>
    isRepeated === true ? kept !== null : !descendsFrom(winner, stamp);
  // A command without effect must not undo a later one that the winner already has.
  const lastShared = unshared.findLastIndex((one) => one.isRepeated !== true && !isLost(one));
  const lost = unshared.filter((one, at) => isLost(one) && !(one.isRepeated && at < lastShared));
  if (lost.length === 0) return [];
  if (kept !== null) {
    const isKeptCut = kept.length >= UNSHARED_MAX;
    return mergeSplit(winner, { lost, kept, isKeptCut }, nodesOf(state));
  }
  // Without the changes of the other side it is not known which came later.
  const missing = listMissing(winner, lost, nodesOf(state));
  return missing.map((change) => ({ change, isClear: false }));
}

/** Notes the copies on the disk. An unchanged list keeps the state as it is. */
export function listSetAside(state: AgentState, copies: readonly SetAsideCopy[]): AgentState {
  const isSame = isSameContent(copies, state.setAside);
  return isSame ? state : { ...state, setAside: copies };
}

/**
 * Finds the lost changes that are still missing, and informs the peer when that list changes. A
 * copy with no missing change is deleted, or a later change would look like a loss.
 */
export function settleLosses(given: AgentState, now: Instant): AgentStep {
  // Until the winning configuration is in force, no change would seem to be missing.
  if (given.adopting !== null) return withoutEffects(given);
  const { losses, settled } = findLosses(given);
  const setAside = given.setAside.filter(({ name }) => !settled.includes(name));
  const state = settled.length === 0 ? given : { ...given, setAside };
  const effects = settled.map((name) => ({ kind: "dropSetAside", name }) as const);
  const told = tellLosses(state, losses, now);
  return { state: told.state, effects: [...effects, ...told.effects] };
}

function tellLosses(state: AgentState, losses: Losses, now: Instant): AgentStep {
  const { ring } = state;
  const known = losses.told?.ring === ring ? losses.told.text : NONE_LOST;
  const isDue = known !== losses.text && hasPeer(state) && isMeetingOver(state);
  if (!isDue) return withoutEffects(losses === state.losses ? state : { ...state, losses });
  const told = { ring, text: losses.text };
  const message = { kind: "lostChanges", lost: losses.here } as const;
  return send({ ...state, losses: { ...losses, told } }, message, now);
}

function findLosses(state: AgentState): {
  readonly losses: Losses;
  /** Copies of which nothing is missing. */
  readonly settled: readonly string[];
} {
  const { losses, cib, setAside: copies } = state;
  if (losses.cib === cib && losses.setAside === copies) return { losses, settled: [] };
  const found = copies.map(({ name, lost }) => {
    const missing = listMissing(cib, lost, nodesOf(state));
    const isAllKnown = lost.length > 0 && lost.length < UNSHARED_MAX;
    return { name, missing, isSettled: isAllKnown && missing.length === 0 };
  });
  const missing = found.flatMap((copy) => copy.missing);
  const open = found.filter(({ isSettled }) => !isSettled).map(({ name }) => name);
  const settled = found.filter(({ isSettled }) => isSettled).map(({ name }) => name);
  // One command may have made several changes.
  const named = new Map(
    missing.map(({ command, by, at, changes }) => {
      const clash = isReplacing(changes) ? ({ isReplacing: true } as const) : {};
      return [[command, by, at].join("\n"), { command, by, at, ...clash }];
    }),
  );
  const here = [...named.values()].slice(-SHOWN_MAX);
  const present = { cib, setAside: copies, here, open, text: canonicalJson(here) };
  return { losses: { ...losses, ...present }, settled };
}

/** True when a resource is deleted to make room for one of the same name. */
function isReplacing([first, ...rest]: readonly Change[]): boolean {
  if (first?.kind !== "deleteResource") return false;
  return rest.some((one) => one.kind === "createResource" && one.id === first.id);
}

function nodesOf({ identity }: AgentState): readonly NodeName[] {
  return identity.config.nodes.map(({ name }) => name);
}
