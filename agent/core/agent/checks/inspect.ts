/**
 * Keeps what the nodes have found out about the needs of their resources. Each looks at itself
 * again and again and tells the other: all of it when something has changed, otherwise only that it
 * looked.
 */

import { canonicalJson, type Instant } from "../../base/index.ts";
import { type Comparison, compareInspections, listUnusedEntries } from "../../inspection/index.ts";
import {
  type AgentEvent,
  type Cib,
  type Difference,
  DOCTOR_FILE,
  type Inspection,
  listPrimitives,
  type OperationOrder,
  parseEventsFile,
  parseReportPart,
  type ReadinessFinding,
  type ResourceId,
  type ResourceInspection,
  type ShownFile,
  withoutNumber,
} from "../../model/index.ts";
import type { PeerMessage } from "../../replication/index.ts";
import { planOperationOn, type Viewpoint } from "../../scheduler/index.ts";
import { isWalkBusy } from "../../transition/index.ts";
import { type Asker, answer } from "../asker.ts";
import { writeAgain } from "../changes/adopt-cib.ts";
import { dropEvent, inTurn, log, nothing, perform, takeId } from "../effects.ts";
import { isActive } from "../operations/active.ts";
import { viewAt } from "../operations/effective-values.ts";
import { hasPeer, isMeetingOver } from "../ring/ring-part.ts";
import { send } from "../ring/send-message.ts";
import type { AgentState, AgentStep } from "../state.ts";
import { type Inspections, inspectionsAfterClockSet } from "./inspections.ts";

/** Questions for files that may wait for the disk. */
const QUESTIONS_MAX = 16;
/** Longest time that a message takes to arrive, unless it was lost and had to be sent again. */
const WAY_MAX_MS = 2000;
/** If more files differ, whoever fixes them will touch one of the first. */
const FILES_WATCHED = 16;
/** Names in one line of the log. */
const NAMES_LOGGED = 5;

/** True while operations, a transition or the survey are under way. */
export function isWorkUnderWay(state: AgentState): boolean {
  const isRunning = [...state.orders.values()].some(({ order }) => order.intervalMs === 0);
  const isWalking = state.walk !== null && isWalkBusy(state.walk);
  return isRunning || isWalking || state.survey !== "done";
}

/** The resources that this node should look at now; null: it is too busy. */
export function inspectedResources(
  state: AgentState,
  wallMs: number,
): readonly OperationOrder[] | null {
  return isWorkUnderWay(state) ? null : listProbes(viewAt(state, wallMs));
}

/**
 * The resources for which nothing is under way on this node, however long others take; null: it is
 * not known yet what runs here.
 */
export function restingResources(
  state: AgentState,
  wallMs: number,
): readonly OperationOrder[] | null {
  if (state.survey !== "done") return null;
  const running = [...state.orders.values()].filter(({ order }) => order.intervalMs === 0);
  const busy = new Set(running.map(({ order }) => withoutNumber(order.resource)));
  return listProbes(viewAt(state, wallMs)).filter(({ resource }) => !busy.has(resource));
}

function listProbes(view: Viewpoint): readonly OperationOrder[] {
  return listPrimitives(view.cib).flatMap(({ id }) => planOperationOn(view, id, "probe") ?? []);
}

/**
 * True when this node has nothing of the resource, as far as the cluster knows: whatever runs of it
 * here was started by somebody else.
 */
export function isStoppedHere({ localHistory }: AgentState, id: ResourceId): boolean {
  return !localHistory.resources.some(
    (entry) => withoutNumber(entry.resource) === id && isActive(entry),
  );
}

/** This node has looked at itself. */
export function acceptInspection(
  state: AgentState,
  found: Pick<AgentEvent & { readonly kind: "inspected" }, "inspection" | "hostFacts" | "wallMs">,
  now: Instant,
): AgentStep {
  const { inspection, wallMs } = found;
  const { here, isShared } = state.inspections;
  const hostHere = found.hostFacts ?? state.inspections.hostHere;
  const isSame = here !== null && canonicalJson(here.inspection) === canonicalJson(inspection);
  const known = { inspection, atWallMs: wallMs };
  const noted = withInspections(state, { here: known, hostHere, isShared: isSame && isShared });
  return inTurn(noted, [
    (next) => (isSame ? nothing(next) : logReadiness(next, here?.inspection ?? null, inspection)),
    (next) => (isSame && isShared ? tellPeer(next, null, now) : shareInspection(next, now)),
    (next) => noteDifferences(next, wallMs),
    writeAgain,
  ]);
}

/** Tells the peer of this ring what it does not know yet. */
export function shareInspection(state: AgentState, now: Instant): AgentStep {
  const { here, isShared } = state.inspections;
  if (here === null || isShared || !hasPeer(state) || !isMeetingOver(state)) return nothing(state);
  return tellPeer(withInspections(state, { isShared: true }), here.inspection, now);
}

/** The peer has looked at itself; null: it found what it found before. */
export function acceptPeerInspection(
  state: AgentState,
  message: Omit<PeerMessage & { readonly kind: "inspection" }, "kind">,
  now: Instant,
): AgentStep {
  const { inspection, wallMs, hostFacts: hostThere = null } = message;
  const found = inspection ?? state.inspections.there?.inspection;
  if (found === undefined) return nothing(state);
  const atWallMs = now + state.wallAheadMs;
  const peerMacs = found.macs ?? state.inspections.peerMacs;
  const clock = judgeClock(state.inspections, wallMs === undefined ? null : wallMs - atWallMs);
  const there = { inspection: found, atWallMs };
  const noted = withInspections(state, { there, hostThere, peerMacs, ...clock });
  return noteDifferences(noted, atWallMs);
}

/**
 * A message that had to be sent again looks like one from a clock that is behind. So a clock counts
 * as behind once two messages in a row say so, by the same time.
 */
function judgeClock(
  { peerAheadMs, toldAheadMs: before }: Inspections,
  toldAheadMs: number | null,
): Pick<Inspections, "peerAheadMs" | "toldAheadMs"> {
  const isSure =
    toldAheadMs === null ||
    before === null ||
    toldAheadMs > -WAY_MAX_MS ||
    Math.abs(toldAheadMs - before) <= WAY_MAX_MS;
  return { peerAheadMs: isSure ? toldAheadMs : peerAheadMs, toldAheadMs };
}

/** Somebody has set this node's clock by so much. */
export function noteClockSet(state: AgentState, byMs: number): AgentState {
  return withInspections(state, inspectionsAfterClockSet(state.inspections, byMs));
}

/** Compares the two nodes; null: one of them is not known yet. */
export function compareNodes(state: AgentState): Comparison | null {
  const { here, there } = state.inspections;
  if (here === null || there === null) return null;
  const ignored = state.cib.properties["drift-ignore"] ?? "";
  return compareInspections(here.inspection, there.inspection, ignored);
}

/** A warning about entries of `drift-ignore` that are new and fit nothing that is compared now. */
export function warnOfUnusedEntries(state: AgentState, next: Cib): readonly string[] {
  const declared = next.properties["drift-ignore"] ?? "";
  const { here, there } = state.inspections;
  const known = [here, there].flatMap((one) => (one === null ? [] : [one.inspection]));
  if (known.length === 0 || declared === (state.cib.properties["drift-ignore"] ?? "")) return [];
  const unused = listUnusedEntries(known, declared);
  if (unused.length === 0) return [];
  const names = unused.map((entry) => `"${entry}"`).join(", ");
  const verb = unused.length === 1 ? "matches" : "match";
  return [`Warning: drift-ignore: ${names} ${verb} nothing that is compared now`];
}

/** The key of a difference in `differsSince`. */
export function differenceKey({ kind, name }: Pick<Difference, "kind" | "name">): string {
  return `${kind} ${name}`;
}

/** Files that differ between the nodes, at most 16: somebody may just be fixing them. */
export function listDifferingFiles({ inspections }: AgentState): readonly string[] {
  const names = [...inspections.differsSince.keys()].map((key) => key.replace(/^\S+ /, ""));
  return names.filter((name) => name.startsWith("/")).slice(0, FILES_WATCHED);
}

/**
 * Asks the disk for the texts of files; only of those that should be the same on both nodes, and
 * for the report and the events of this node.
 */
export function askForFiles(
  state: AgentState,
  { asker, names }: { readonly asker: Asker; readonly names: readonly string[] },
  now: Instant,
): AgentStep {
  const { here, questions } = state.inspections;
  const facts = here?.inspection.resources.flatMap((one) => one.facts) ?? [];
  const known = new Set(facts.filter(({ kind }) => kind === "file").map(({ name }) => name));
  const isOfNode = (name: string): boolean =>
    name === DOCTOR_FILE || parseReportPart(name) !== null || parseEventsFile(name) !== null;
  const wanted = names.filter((name) => known.has(name) || isOfNode(name));
  if (wanted.length === 0 || questions.size >= QUESTIONS_MAX) {
    const text =
      wanted.length === 0
        ? `files ${names.map((name) => `"${name}"`).join(", ")}: none of them is among those ` +
          "that the resources of this node say they read"
        : `${QUESTIONS_MAX} questions for files are already waiting; try again`;
    return answer(state, { to: asker, now }, { kind: "failed", text });
  }
  const { id: askId, taken } = takeId(state);
  const waiting = new Map([...questions, [askId, asker] as const]);
  const asked = withInspections(taken, { questions: waiting });
  return perform(asked, { kind: "readFiles", askId, names: wanted });
}

/** The disk has answered. */
export function acceptFiles(
  state: AgentState,
  { askId, files }: { readonly askId: number; readonly files: readonly ShownFile[] },
  now: Instant,
): AgentStep {
  const asker = state.inspections.questions.get(askId);
  if (asker === undefined) return dropEvent(state);
  const questions = new Map([...state.inspections.questions].filter(([id]) => id !== askId));
  const done = withInspections(state, { questions });
  return answer(done, { to: asker, now }, { kind: "files", files });
}

function withInspections(state: AgentState, changes: Partial<Inspections>): AgentState {
  return { ...state, inspections: { ...state.inspections, ...changes } };
}

function tellPeer(state: AgentState, inspection: Inspection | null, now: Instant): AgentStep {
  if (!hasPeer(state)) return nothing(state);
  const { hostHere } = state.inspections;
  const hostFacts = hostHere === null ? {} : { hostFacts: hostHere };
  const wallMs = now + state.wallAheadMs;
  return send(state, { kind: "inspection", inspection, wallMs, ...hostFacts }, now);
}

/**
 * Keeps the time since which each difference is there, and logs when there are others than before.
 */
function noteDifferences(state: AgentState, wallMs: number): AgentStep {
  const differences = compareNodes(state)?.differences;
  if (differences === undefined) return nothing(state);
  const before = state.inspections.differsSince;
  const keys = differences.map(differenceKey);
  const differsSince = new Map(keys.map((key) => [key, before.get(key) ?? wallMs]));
  const noted = withInspections(state, { differsSince });
  const isSame = keys.length === before.size && keys.every((key) => before.has(key));
  if (isSame) return nothing(noted);
  const names = keys.slice(0, NAMES_LOGGED).join(", ");
  const level = keys.length === 0 ? "info" : "warning";
  return perform(noted, log(level, "driftChanged", { count: keys.length, names }));
}

function logReadiness(state: AgentState, before: Inspection | null, after: Inspection): AgentStep {
  return inTurn(state, [
    (next) => logBlockers(next, before, after),
    (next) => logWarnings(next, before, after),
  ]);
}

/** Says each warning once, also if it counts the days until a certificate expires. */
function logWarnings(state: AgentState, before: Inspection | null, after: Inspection): AgentStep {
  const withoutNumbers = (text: string): string => text.replaceAll(/\d+/g, "");
  const was = new Set(listProblems(before?.resources ?? [], "warns").map(withoutNumbers));
  const fresh = listProblems(after.resources, "warns").filter(
    (problem) => !was.has(withoutNumbers(problem)),
  );
  return perform(state, ...fresh.map((problem) => log("warning", "readinessWarned", { problem })));
}

function logBlockers(state: AgentState, before: Inspection | null, after: Inspection): AgentStep {
  const was = listProblems(before?.resources ?? [], "blocks");
  const is = listProblems(after.resources, "blocks");
  if (was.join("\n") === is.join("\n")) return nothing(state);
  const [first] = is;
  const line =
    first === undefined
      ? log("info", "readinessChanged", { isReady: true })
      : log("warning", "readinessChanged", { isReady: false, problem: first, count: is.length });
  return perform(state, line);
}

function listProblems(
  resources: readonly ResourceInspection[],
  wanted: ReadinessFinding["severity"],
): readonly string[] {
  return resources.flatMap(({ resource, findings }) =>
    findings
      .filter(({ severity }) => severity === wanted)
      .map(({ problem }) => `${resource}: ${problem}`),
  );
}
