/**
 * Keeps the pages that the hosts produce themselves and answer differently, until they are equal.
 * Only the host that compared last has a record. Source: docs/decisions/0066.
 */
import {
  DIFFERING_PAGES,
  type PageRecords,
  type RecordedPages,
} from "../../agent/core/deployment/index.ts";
import type { RevisionStore } from "../files/revision-store.ts";

export function readPages(store: RevisionStore, resource: string): RecordedPages | null {
  return readServers(store)[resource] ?? null;
}

/** Replaces the record of a server; null removes it. True if that has changed anything. */
export function writePages(store: RevisionStore, resource: string, next: RecordedPages | null) {
  const { [resource]: before = null, ...others } = readServers(store);
  const kept = next?.pages.length ? next : null;
  if (JSON.stringify(before) === JSON.stringify(kept)) return false;
  const servers = kept === null ? others : { ...others, [resource]: kept };
  const records: PageRecords = { format: 1, servers };
  store.writeNamed(DIFFERING_PAGES, Object.keys(servers).length === 0 ? null : records);
  return true;
}

/** A damaged record counts as none: each comparison finds the same pages again. */
function readServers(store: RevisionStore): PageRecords["servers"] {
  try {
    return store.readNamed<PageRecords>(DIFFERING_PAGES)?.servers ?? {};
  } catch (error) {
    if (error instanceof SyntaxError) return {};
    throw error;
  }
}
