/**
 * `lbctl known-ids KIND...`: ids for shell completion, one per line. It runs at a key press, so it
 * loads neither gRPC nor the model, and reads the configuration from this host's disk. The agent is
 * asked only for users who may not read that file. After any failure nothing is printed.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Cib, Resource } from "../agent/core/model/index.ts";
import { systemCode } from "./ctl-error.ts";
import { readPaths } from "./paths.ts";
import { openSession } from "./session.ts";

const LISTS: ReadonlyMap<string, (cib: Cib) => readonly string[]> = new Map([
  ["resources", (cib: Cib) => cib.resources.flatMap(listIds)],
  ["nodes", (cib: Cib) => cib.nodes.map(({ name }) => name)],
  ["constraints", (cib: Cib) => cib.constraints.map(({ id }) => id)],
  ["tags", (cib: Cib) => (cib.tags ?? []).map(({ id }) => id)],
]);

/** Prints the ids of these kinds, sorted, each once. */
export async function printKnownIds(
  kinds: readonly string[],
  folder = readPaths(process.env).lib,
  write: (text: string) => unknown = (text) => process.stdout.on("error", () => {}).write(text),
): Promise<void> {
  try {
    const cib = await readCib(folder);
    const all = new Set(kinds.flatMap((kind) => LISTS.get(kind)?.(cib) ?? []));
    // The file is not validated, and a shell must get no control characters or blanks.
    const ids = [...all].filter((id) => id.match(/^[!-~\u00a1-\uffff]+$/));
    if (ids.length > 0) write(`${ids.toSorted().join("\n")}\n`);
  } catch {
    // A message would end up in the middle of the line that is being typed.
  }
}

function listIds(resource: Resource): readonly string[] {
  if (resource.kind === "primitive") return [resource.id];
  const inner = resource.kind === "clone" ? [resource.child] : resource.members;
  return [resource.id, ...inner.flatMap(listIds)];
}

async function readCib(folder: string): Promise<Cib> {
  try {
    return JSON.parse(readFileSync(join(folder, "cib.json"), "utf8")).content;
  } catch (error) {
    if (systemCode(error) !== "EACCES") throw error;
  }
  const silent = { out() {}, data() {}, err() {} };
  return openSession(silent).withAgent((agent) => agent.getCib());
}
