import { type Finding, findingOf, listPrimitives } from "../../model/index.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";

/** Findings for what people have left on servers: stopped edits, and backends in maintenance. */
export function explainNotes(state: AgentState): readonly Finding[] {
  const { inspections, identity, cib } = state;
  const ids = new Set(listPrimitives(cib).map(({ id }) => id));
  const hosts = [
    { node: identity.local.name, known: inspections.here },
    { node: identity.peer.name, known: hasPeer(state) ? inspections.there : null },
  ];
  return hosts.flatMap(({ node, known }) =>
    (known?.inspection.resources ?? [])
      .filter(({ resource }) => ids.has(resource))
      .flatMap(({ resource, notes = [] }) =>
        notes.flatMap(({ kind: code, text, fix }) => {
          if (code === "edit-refused" || code === "edit-taken-back") {
            return [findingOf(code, { node, resource, text, fix: `on ${node}: ${fix}` })];
          }
          // Both hosts have the same list. A newer release may have more codes.
          const isTold = code === "backend-maintenance" && node === identity.local.name;
          return isTold ? [findingOf(code, { resource, text, fix })] : [];
        }),
      ),
  );
}
