/** Decides whether two hosts, or two addresses of one host, serve the same site. */

import type { ServedParts } from "../../../base/index.ts";
import { groupBy, rememberFor } from "../../../base/index.ts";
import type { DifferingPage } from "../model/index.ts";
import type { PageAnswer, ProbedPage } from "./compare-answers.ts";
import type { FileChange } from "./revision.ts";

const TOO_MANY_REQUESTS = 429;

/** One way in which a page differs. `values` are those of the first and the second side. */
export interface PageDifference {
  readonly what: "status" | "certificate" | "body";
  readonly values: readonly [string, string];
}

/** The file in the folder of revisions that has the `PageRecords`. */
export const DIFFERING_PAGES = "differing-pages.json";

/** The pages of one server that differ, with all that is needed to request them again. */
export interface RecordedPages {
  readonly pages: readonly { readonly page: ProbedPage; readonly found: DifferingPage }[];
  readonly gapMs: number;
  readonly masked: readonly string[];
}

/** The differing pages of all servers, by resource. */
export interface PageRecords {
  readonly format: 1;
  readonly servers: Readonly<Record<string, RecordedPages>>;
}

/** The result for one server. */
export interface SiteComparison {
  /** Node names or addresses: the side that clients have used, and the other one. */
  readonly sides: readonly [string, string];
  /** The pages that both sides were asked for. */
  readonly pageCount: number;
  /** Why there are none. `side` is the one that it is about. */
  readonly unasked?: {
    readonly why: "notRunning" | "notListening" | "closed" | "proxied" | "noPages" | "unanswered";
    readonly side: string;
  };
  /** URLs that were left out because a failed request could eject backends. */
  readonly withheld?: readonly string[];
  /** Those of them that fail on the standby. */
  readonly failing?: readonly string[];
  /** `cause`: the file or line that most likely explains it; "": none was found. */
  readonly pages: readonly (PageDifference & { readonly url: string; readonly cause: string })[];
  /** What the second side needs in order to have the first one's content and password files. */
  readonly files: readonly FileChange[];
}

/**
 * Compares the answers to one page. A status or certificate differs if the sides never give the
 * same one. A body counts only where each side always gives the same, so dynamic pages are equal.
 */
export function findPageDifference(
  ...sides: readonly [readonly PageAnswer[], readonly PageAnswer[]]
): PageDifference | null {
  if (sides.flat().some((one) => one?.status === TOO_MANY_REQUESTS)) return null;
  for (const what of ["status", "certificate", "body"] as const) {
    const read = (one: PageAnswer) => one?.[what] ?? (what === "status" ? one?.outcome : undefined);
    const [first = [], second = []] = sides.map((answers) => [
      ...new Set(answers.flatMap((one) => read(one) ?? []).map(String)),
    ]);
    const [[one], [other]] = [first, second];
    if (one === undefined || other === undefined) continue;
    const isDynamic = what === "body" && first.length + second.length > 2;
    if (!isDynamic && !first.some((value) => second.includes(value)))
      return { what, values: [one, other] };
  }
  return null;
}

const pagesByPort = rememberFor(({ listeners }: ServedParts) => {
  const ports = [...groupBy(listeners, ({ port }) => port)];
  return new Map(ports.map(([port, some]) => [port, some.flatMap(({ pages }) => pages)]));
});

/** True for a page that the server gets from a backend, and does not produce itself. */
export function isProxied(served: ServedParts, page: ProbedPage): boolean {
  const all = pagesByPort(served).get(page.port) ?? [];
  const named = all.filter(({ site }) => site === page.site);
  // A request without a name, with an alias or with the name of another port may reach any site.
  const reached = named.length > 0 ? named : all;
  const passing = reached.filter(
    ({ path, group, isPassed = group !== undefined }) => isPassed && page.path.startsWith(path),
  );
  return page.speaks === "tcp" || passing.length > 0;
}
