/**
 * Keeps the pages that the hosts produce themselves and answer differently, until they are equal.
 * Only the host that compared last has a record. Source:
 * docs/develop/site.md#pages-are-compared-on-request.
 */
import {
  DIFFERING_PAGES,
  type PageDifference,
  type PageRecords,
  type ProbedPage,
  type RecordedPages,
  renderPage,
} from "../../agent/core/deployment/index.ts";
import { groupBy } from "../../base/index.ts";
import { openDifferingPages, unlessDamaged } from "../../migrations/index.ts";
import type { RevisionStore } from "../files/revision-store.ts";

const RECORDED_MAX = 20;
const DIGEST_CHARACTERS = 12;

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
  const isEmpty = Object.keys(servers).length === 0;
  store.writeNamed(DIFFERING_PAGES, openDifferingPages, isEmpty ? null : records);
  return true;
}

/** One entry for a site with the same answers on several ports. `at`: this host's side. */
export function toRecorded(
  all: readonly {
    readonly page: ProbedPage;
    readonly difference: PageDifference;
    readonly source: string | undefined;
  }[],
  at: 0 | 1,
): RecordedPages["pages"] {
  const groups = groupBy(all, ({ page, difference }) => `${page.path} ${difference.values}`);
  const firsts = [...groups.values()].flatMap((group) => {
    const sites = groupBy(group, ({ page }) => page.site);
    return [...sites].flatMap(([site, same]) =>
      site === "" && sites.size > 1 ? [] : same.slice(0, 1),
    );
  });
  return firsts
    .slice(0, RECORDED_MAX)
    .map(({ page, difference: { what, values }, source = "" }) => {
      const show = (value: string): string =>
        what === "body" ? `a page with the digest ${value.slice(0, DIGEST_CHARACTERS)}` : value;
      const [own, other] = [show(values[at]), show(values[at === 0 ? 1 : 0])];
      return { page, found: { url: renderPage(page), own, other, source } };
    });
}

/** A damaged record counts as none: each comparison finds the same pages again. */
function readServers(store: RevisionStore): PageRecords["servers"] {
  return unlessDamaged(store.openNamed(DIFFERING_PAGES, openDifferingPages)) ?? {};
}
