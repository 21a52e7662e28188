/**
 * `lbctl known-ids KIND...`: ids for shell completion, one per line. It runs at a key press, so the
 * configuration is read from this host's disk, which needs no gRPC. The agent is asked only for
 * users who may not read that file. After any failure nothing is printed.
 */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CIB, type Cib, hasShape, withContents } from "../agent/core/model/index.ts";
import { asObject } from "../base/index.ts";
import { CtlError, orError, systemCode } from "./ctl-error.ts";
import type { Session } from "./session.ts";

const LISTS: ReadonlyMap<string, (cib: Cib) => readonly string[]> = new Map([
  ["resources", (cib: Cib) => cib.resources.flatMap(withContents).map(({ id }) => id)],
  ["nodes", (cib: Cib) => cib.nodes.map(({ name }) => name)],
  ["constraints", (cib: Cib) => cib.constraints.map(({ id }) => id)],
  ["tags", (cib: Cib) => (cib.tags ?? []).map(({ id }) => id)],
]);

/** Prints the ids of these kinds, sorted, each once. */
export async function printKnownIds(session: Session, kinds: readonly string[]): Promise<void> {
  const cib = await readCib(session);
  if (cib === null) return;
  const ids = new Set(kinds.flatMap((kind) => LISTS.get(kind)?.(cib) ?? []));
  if (ids.size > 0) session.terminal.data([...ids].toSorted().join("\n"));
}

async function readCib(session: Session): Promise<Cib | null> {
  try {
    const text = readFileSync(join(session.paths.lib, "cib.json"), "utf8");
    const { content } = asObject(JSON.parse(text));
    return hasShape(CIB, content) ? content : null;
  } catch (error) {
    if (systemCode(error) !== "EACCES") return null;
  }
  const cib = await orError(session.withAgent((agent) => agent.getCib()));
  return cib instanceof CtlError ? null : cib;
}
