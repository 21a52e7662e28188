/**
 * Carries out a transition on a copy of the scheduler's input, as the nodes would. Every operation
 * succeeds unless a fault is given for it, and its result goes into the history of its node.
 */

import {
  clearFailures,
  forgetOperation,
  forgetResource,
  keepLocks,
  recordResult,
  releaseLocks,
  usualTimeMs,
} from "../../agent/core/history/index.ts";
import {
  type Action,
  emptyHistory,
  type NodeHistory,
  type NodeName,
  type OperationRecord,
  type OperationRequest,
  type ResourceHistory,
  type ResourceId,
  readProperty,
  type SchedulerInput,
  type Transition,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import { OCF_STATUS } from "../../base/index.ts";
import { type Fault, isMeant, takeNodeDown } from "./change-input.ts";

/** The outcome of one action. `skipped`: its turn never came. */
export interface Happening {
  readonly action: Action;
  readonly outcome: "done" | "failed" | "skipped";
  /**
   * Reason why the action was skipped. `waits`: an action that it waits for failed or was skipped.
   * `planEnded`: a failure, or an unexpected probe result, ended the plan before its turn.
   */
  readonly skippedFor?: "waits" | "planEnded";
  /** Exit status of an operation. */
  readonly status?: number;
}

/** Assumptions about the results of operations. */
export interface Course {
  readonly faults?: readonly Fault[];
  /** Exit status of a probe for a resource that is known to run but has no history; else null. */
  readonly found?: (resource: ResourceId, node: NodeName) => number | null;
}

/** The input after the transition, and the outcomes of its actions in order. */
export interface CarriedOut {
  readonly input: SchedulerInput;
  readonly happenings: readonly Happening[];
  readonly faults: ReadonlySet<Fault>;
}

/** The entries of one node's history. */
interface Book {
  /** In the order of the history. */
  readonly entries: Map<ResourceId, ResourceHistory>;
  /** The same entries by the resource's configured id: a clone may have several. */
  readonly byResource: Map<ResourceId, readonly ResourceHistory[]>;
  lastCallId: number;
}

/** Carries out the transition. A failure ends it: actions that have not begun are skipped. */
export function carryOutTransition(
  input: SchedulerInput,
  transition: Transition,
  course: Course = {},
): CarriedOut {
  const done = new Set<number>();
  const happenings: Happening[] = [];
  const faults = new Set<Fault>();
  let books = new HistoryIndex(input);
  let waiting = transition.actions;
  for (let isGoingOn = true; isGoingOn; ) {
    const ready = waiting.filter((action) => isReady(action, done));
    const begun = new Set(ready);
    waiting = waiting.filter((action) => !begun.has(action));
    isGoingOn = ready.length > 0;
    // All ready actions begin at once, so a failure stops only those that come after it.
    for (const action of ready) {
      const after = performIn(books, action, course);
      books = after.books;
      happenings.push(after.happening);
      if (after.fault !== undefined) faults.add(after.fault);
      if (after.isAsPlanned) done.add(action.id);
      else isGoingOn = false;
    }
  }
  const failed = happenings.filter(({ outcome }) => outcome === "failed");
  const hindered = new Set(failed.map(({ action }) => action.id));
  // Every action is listed after those that it waits for, so one pass is enough.
  const skipped = waiting.map((action): Happening => {
    const waits = action.after.some((id) => hindered.has(id));
    if (waits) hindered.add(action.id);
    return { action, outcome: "skipped", skippedFor: waits ? "waits" : "planEnded" };
  });
  return { input: books.whole(), happenings: [...happenings, ...skipped], faults };
}

function isReady({ after }: Action, done: ReadonlySet<number>): boolean {
  return after.every((id) => done.has(id));
}

interface Performed {
  readonly world: SchedulerInput;
  readonly happening: Happening;
  readonly fault?: Fault;
  /** False after a failure, or a probe result that the plan did not expect. */
  readonly isAsPlanned: boolean;
}

interface Turn extends Course {
  readonly callId: number;
}

function performIn(books: HistoryIndex, action: Action, course: Course) {
  const { node, task } = action;
  const turn = { ...course, callId: books.nextCallId(node) };
  if (task.kind === "fence" || task.kind === "shutdown") {
    const after = perform(books.whole(), action, turn);
    return { ...after, books: new HistoryIndex(after.world) };
  }
  const resource =
    task.kind === "operation" ? task.order.resource : "resource" in task ? task.resource : "";
  const after = perform(books.about(resource), action, turn);
  books.keep(resource, after.world);
  return { ...after, books };
}

function perform(world: SchedulerInput, action: Action, turn: Turn): Performed {
  const { node, task } = action;
  const happening: Happening = { action, outcome: "done" };
  const changed = (
    resource: ResourceId,
    change: (history: NodeHistory, id: ResourceId) => NodeHistory,
  ): Performed => {
    const id = idInHistory(world, node, resource);
    const after = changeHistory(world, node, (history) => change(history, id));
    return { world: after, happening, isAsPlanned: true };
  };
  switch (task.kind) {
    case "operation":
      return performOperation(world, action, task.order, turn);
    case "cancel":
      return changed(task.resource, (history, id) => forgetOperation(history, id, task));
    case "clearFailcount":
      return changed(task.resource, clearFailures);
    case "deleteHistory":
      return changed(task.resource, task.isByDc === true ? releaseLocks : forgetResource);
    case "fence":
      return {
        world: task.method === "on" ? noteUnfenced(world, node) : takeNodeDown(world, node),
        happening,
        isAsPlanned: true,
      };
    case "shutdown":
      return { world: letNodeLeave(world, node), happening, isAsPlanned: true };
    case "point":
      return { world, happening, isAsPlanned: true };
  }
}

/** After a node has left cleanly, only the entries that are kept for it stay (shutdown-lock). */
function letNodeLeave(world: SchedulerInput, node: NodeName): SchedulerInput {
  const before = world.histories.find((history) => history.node === node) ?? emptyHistory(node);
  return changeHistory(takeNodeDown(world, node), node, () => keepLocks(before));
}

/** Records the time at which a node was unfenced, in seconds, as Pacemaker does. */
function noteUnfenced(world: SchedulerInput, node: NodeName): SchedulerInput {
  const sinceS = String(Math.floor((world.wallNowMs ?? world.now) / 1000));
  return changeHistory(world, node, (history) => ({
    ...history,
    attributes: { ...history.attributes, "#node-unfenced": sinceS },
  }));
}

function performOperation(
  world: SchedulerInput,
  action: Action,
  order: OperationRequest,
  { faults = [], found, callId }: Turn,
): Performed {
  const { node } = action;
  const fault = faults.find((each) => isMeant(each, { ...order, node }));
  const isProbe = order.operation === "monitor" && order.intervalMs === 0;
  const known = isProbe ? found?.(order.resource, node) : null;
  const expected = order.expectedStatus ?? OCF_STATUS.notRunning;
  const status = fault?.status ?? known ?? expected;
  const isAsPlanned = status === expected;
  // An unexpected state that a probe finds ends the plan, but the probe itself has not failed.
  const isNews = isProbe && (status === 0 || status === OCF_STATUS.notRunning);
  return {
    world: record(world, { node, order, status, callId }),
    happening: { action, outcome: isAsPlanned || isNews ? "done" : "failed", status },
    ...(fault === undefined ? {} : { fault }),
    isAsPlanned,
  };
}

interface Result {
  readonly node: NodeName;
  readonly order: OperationRequest;
  readonly status: number;
  readonly callId: number;
}

function record(input: SchedulerInput, { node, order, status, callId }: Result): SchedulerInput {
  // No history keeps the result of a notification.
  if (order.operation === "notify") return input;
  // Each result is newer than the one before it, on whichever node.
  const now = input.now + 1;
  const { operation, intervalMs, expectedStatus, digest, migration } = order;
  const resource = idInHistory(input, node, order.resource);
  const wallNowMs = input.wallNowMs === undefined ? undefined : input.wallNowMs + 1;
  const isStartFailureFatal = readProperty(input.cib.properties, "start-failure-is-fatal");
  return {
    ...changeHistory(input, node, (history) => {
      const result: OperationRecord = {
        operation,
        intervalMs,
        callId,
        outcome: { kind: "exited", status },
        expectedStatus,
        digest,
        changedAt: now,
        changedAtWallMs: wallNowMs ?? 0,
        ranForMs: usualTimeMs(input.histories, { resource, operation, node }) ?? 0,
        reason: "",
        ...(migration === undefined ? {} : { migration }),
      };
      const { onFail, lockedSinceS } = order;
      const options = { isStartFailureFatal, onFail, call: order, lockedSinceS };
      const settled = withoutUnordered(history, { resource, intervalMs });
      const recorded = recordResult(settled, resource, result, options);
      const isReload = operation === "reload" || operation === "reload-agent";
      return isReload && status === 0 ? noteReload(recorded, { resource, digest }) : recorded;
    }),
    now,
    ...(wallNowMs === undefined ? {} : { wallNowMs }),
  };
}

/**
 * The id of a resource in a node's history. Pacemaker's histories number the instances of every
 * clone, even where the operations use one name for all instances.
 */
function idInHistory(input: SchedulerInput, node: NodeName, resource: ResourceId): ResourceId {
  const entries = input.histories.find((history) => history.node === node)?.resources ?? [];
  if (entries.some((entry) => entry.resource === resource)) return resource;
  const numbered = entries.filter((entry) => withoutNumber(entry.resource) === resource);
  return (numbered.find(isActive) ?? numbered[0])?.resource ?? resource;
}

/** True when the last one-time operation left the resource running. */
function isActive({ records }: ResourceHistory): boolean {
  const single = records.filter(({ intervalMs }) => intervalMs === 0);
  const last = single.reduce<OperationRecord | null>(
    (newest, each) => (newest === null || each.callId > newest.callId ? each : newest),
    null,
  );
  if (last === null || last.operation === "stop" || last.outcome.kind !== "exited") return false;
  return last.outcome.status !== OCF_STATUS.notRunning;
}

/**
 * Drops pending one-time operations when the resource's next one-time operation ends, because they
 * must have ended by then. Drops notifications too: they say nothing about the state, and Pacemaker
 * gives them no call id to sort them by.
 */
function withoutUnordered(
  history: NodeHistory,
  next: Pick<OperationRecord, "intervalMs"> & { readonly resource: ResourceId },
): NodeHistory {
  const isKept = ({ intervalMs, outcome, operation }: OperationRecord): boolean => {
    const isUnderWay = intervalMs === 0 && outcome.kind === "pending";
    return operation !== "notify" && !(isUnderWay && next.intervalMs === 0);
  };
  const resources = history.resources.map((entry) =>
    entry.resource === next.resource ? { ...entry, records: entry.records.filter(isKept) } : entry,
  );
  return { ...history, resources };
}

/** After a reload the resource runs with the new parameters, as if it had started with them. */
function noteReload(
  history: NodeHistory,
  { resource, digest }: Pick<OperationRequest, "resource" | "digest">,
): NodeHistory {
  const resources = history.resources.map((entry) => {
    if (entry.resource !== resource) return entry;
    const records = entry.records.map((each): OperationRecord => {
      if (each.intervalMs > 0) return each;
      const { pacemaker: _, ...own } = each;
      return { ...own, digest };
    });
    return { ...entry, records };
  });
  return { ...history, resources };
}

/** Changes the history of one node; a node without one gets one. */
export function changeHistory(
  input: SchedulerInput,
  node: NodeName,
  change: (history: NodeHistory) => NodeHistory,
): SchedulerInput {
  const isKnown = input.histories.some((history) => history.node === node);
  const all = isKnown ? input.histories : [...input.histories, emptyHistory(node)];
  const histories = all.map((history) => (history.node === node ? change(history) : history));
  return { ...input, histories };
}

/**
 * The scheduler's input, indexed for many changes in a row. An action sees only the history entries
 * of its own resource, so that its cost does not grow with the number of resources.
 */
export class HistoryIndex {
  /** The input without the history entries, which are in the books. */
  #rest: SchedulerInput;
  readonly #books = new Map<NodeName, Book>();

  constructor(input: SchedulerInput) {
    this.#rest = input;
    for (const { node, resources } of input.histories) {
      const book = this.#bookOf(node);
      for (const entry of resources) {
        const id = withoutNumber(entry.resource);
        book.byResource.set(id, [...(book.byResource.get(id) ?? []), entry]);
        enter(book, entry);
      }
    }
  }

  /** The input with only the entries of this resource and its instances. */
  about(resource: ResourceId): SchedulerInput {
    return this.#with(({ byResource }) => byResource.get(withoutNumber(resource)) ?? []);
  }

  /** Stores a changed result of `about`. */
  keep(resource: ResourceId, changed: SchedulerInput): void {
    const id = withoutNumber(resource);
    this.#rest = changed;
    for (const { node, resources } of changed.histories) {
      const book = this.#bookOf(node);
      for (const { resource: former } of book.byResource.get(id) ?? []) {
        if (resources.every((entry) => entry.resource !== former)) book.entries.delete(former);
      }
      book.byResource.set(id, resources);
      for (const entry of resources) enter(book, entry);
    }
  }

  /** The call id of the next operation on a node. */
  nextCallId(node: NodeName): number {
    return this.#bookOf(node).lastCallId + 1;
  }

  /** The input with all entries. */
  whole(): SchedulerInput {
    return this.#with(({ entries }) => [...entries.values()]);
  }

  #with(entriesOf: (book: Book) => readonly ResourceHistory[]): SchedulerInput {
    const histories = this.#rest.histories.map((history) => {
      return { ...history, resources: entriesOf(this.#bookOf(history.node)) };
    });
    return { ...this.#rest, histories };
  }

  #bookOf(node: NodeName): Book {
    const book = this.#books.get(node) ?? {
      entries: new Map(),
      byResource: new Map(),
      lastCallId: 0,
    };
    this.#books.set(node, book);
    return book;
  }
}

function enter(book: Book, entry: ResourceHistory): void {
  book.entries.set(entry.resource, entry);
  book.lastCallId = Math.max(book.lastCallId, ...entry.records.map(({ callId }) => callId));
}
