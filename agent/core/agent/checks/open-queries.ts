/** Clients that wait for an answer from this node's shell, such as the texts of files. */

import type { Instant } from "../../../../base/index.ts";
import {
  type ApiReply,
  DOCTOR_FILE,
  type NodeQuery,
  parseEventsFile,
  parseQueryFile,
  parseReportPart,
} from "../../model/index.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import { answer } from "../updates/answer.ts";
import { dropEvent, perform, takeId } from "../updates/effects.ts";
import { withInspections } from "./inspect.ts";

/** Most queries and requests for files that may wait for the shell. */
const QUERIES_MAX = 16;

/**
 * Asks the disk for the texts of files. Allowed are the files that are compared between the nodes,
 * and this node's report, events and runtime state.
 */
export function askForFiles(
  state: AgentState,
  asker: Asker,
  names: readonly string[],
  now: Instant,
): AgentStep {
  const { here, queries } = state.inspections;
  const facts = here?.inspection.resources.flatMap((one) => one.facts) ?? [];
  const known = new Set(facts.filter(({ kind }) => kind === "file").map(({ name }) => name));
  const isOfNode = (name: string): boolean =>
    name === DOCTOR_FILE ||
    parseQueryFile(name) !== null ||
    parseReportPart(name) !== null ||
    parseEventsFile(name) !== null;
  const wanted = names.filter((name) => known.has(name) || isOfNode(name));
  if (wanted.length === 0 || queries.size >= QUERIES_MAX) {
    const text =
      wanted.length === 0
        ? `files ${names.map((name) => `"${name}"`).join(", ")}: none of them is among those ` +
          "that the resources of this node say they read"
        : `${QUERIES_MAX} queries for files are already waiting; try again`;
    return answer(state, asker, { kind: "failed", text }, now);
  }
  const { askId, asked } = openQuery(state, asker);
  return perform(asked, { kind: "readFiles", askId, names: wanted });
}

/** Passes a query to the shell. */
export function beginQuery(
  state: AgentState,
  asker: Asker,
  query: NodeQuery,
  now: Instant,
): AgentStep {
  if (state.inspections.queries.size >= QUERIES_MAX) {
    const text = `${QUERIES_MAX} queries are already waiting; try again`;
    return answer(state, asker, { kind: "failed", text }, now);
  }
  const { askId, asked } = openQuery(state, asker);
  return perform(asked, { kind: "answerQuery", askId, query });
}

/**
 * Notes a client that waits for an event of this node: the texts of files, or a monitor's trial.
 */
export function openQuery(
  state: AgentState,
  asker: Asker,
): { readonly askId: number; readonly asked: AgentState } {
  const { id: askId, taken } = takeId(state);
  const queries = new Map(state.inspections.queries).set(askId, asker);
  return { askId, asked: withInspections(taken, { queries }) };
}

/** Gives the reply to the client that waits for it; without one the event is dropped. */
export function closeQuery(
  state: AgentState,
  askId: number,
  reply: ApiReply,
  now: Instant,
): AgentStep {
  const asker = state.inspections.queries.get(askId);
  if (asker === undefined) return dropEvent(state);
  const queries = new Map([...state.inspections.queries].filter(([id]) => id !== askId));
  return answer(withInspections(state, { queries }), asker, reply, now);
}
