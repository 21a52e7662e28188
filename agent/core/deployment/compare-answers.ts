/** The pages that a deployment asks for, and its verdict on the answers. */
import type { NodeName } from "../model/index.ts";
import type { DeployStop } from "./deploy-stop.ts";

/** Most pages that are asked for; those that are new or gone come first. */
const PAGES_MAX = 2000;

/** One page at one listener. `host` is the listener's, as in `ServedListener`. */
export interface AskedPage {
  readonly host: string;
  readonly port: number;
  readonly speaks: "http" | "https" | "tcp";
  readonly site: string;
  readonly path: string;
}

/** A page that the operator adds. Without a port it is asked at each listener. */
export interface PageWish {
  readonly port: number | null;
  readonly site: string | null;
  readonly path: string;
}

/** A place where a server waits for clients, with the paths that it passes on. */
export interface Listener extends Pick<AskedPage, "host" | "port" | "speaks"> {
  readonly pages: readonly Pick<AskedPage, "site" | "path">[];
}

/** An outcome of the service watch with its HTTP status, if any; null: it could not be asked. */
export type PageAnswer = { readonly outcome: string; readonly status?: number } | null;

/** The pages of a server: its root, all that it passes on, and the operator's. */
export function listPages(listeners: readonly Listener[], wishes: readonly PageWish[]) {
  return listeners.flatMap(({ pages, ...place }): readonly AskedPage[] => {
    const site = pages[0]?.site ?? "";
    const wished = wishes
      .filter(({ port }) => port === null || port === place.port)
      .map((wish) => ({ site: wish.site ?? site, path: wish.path }));
    const asked = place.speaks === "tcp" ? [] : [...wished, ...pages];
    return [{ site, path: "/" }, ...asked].map((page) => ({ ...place, ...page }));
  });
}

/** The pages of the old and of the new revision, each once. */
export function joinPages(old: readonly AskedPage[], next: readonly AskedPage[]) {
  const [before, after] = [new Set(old.map(keyOf)), new Set(next.map(keyOf))];
  const all = [...new Map([...old, ...next].map((page) => [keyOf(page), page])).values()];
  const rank = (page: AskedPage): number =>
    Number(before.has(keyOf(page)) && after.has(keyOf(page)));
  return all.sort((a, b) => rank(a) - rank(b)).slice(0, PAGES_MAX);
}

/** The answers to a list of pages by the host that serves, and by the new revision on `node`. */
export interface PageAnswers {
  readonly node: NodeName;
  readonly pages: readonly AskedPage[];
  readonly before: readonly PageAnswer[];
  readonly after: readonly PageAnswer[];
  /** The pages that the new revision names. */
  readonly named: readonly AskedPage[];
}

/**
 * Pages that got worse. `pageBroken` is never intended. `pageGone` may be: `isRemoved` tells that
 * the new files do not name it any more.
 */
export function listWorse({ node, pages, before, after, named }: PageAnswers) {
  const [keys, ports] = [new Set(named.map(keyOf)), new Set(named.map(({ port }) => port))];
  // One name loses its certificate while another gets one: the wrong file may have been copied.
  const isSwapped = before.some(
    (old, at) => old?.outcome === "wrongName" && after[at]?.outcome !== "wrongName",
  );
  return pages.flatMap((page, at): readonly (DeployStop & { readonly isRemoved: boolean })[] => {
    const old = before[at] ?? null;
    // A server that cannot be asked yet will not listen where its files do not say so.
    const next = after[at] ?? (ports.has(page.port) ? null : { outcome: "refused" });
    if (old === null || next === null || !isAnswer(old)) return [];
    const isFlawed =
      ["expired", "wrongName"].includes(next.outcome) && next.outcome !== old.outcome;
    const isNamed = keys.has(keyOf(page));
    const isGone = isFlawed || ((old.status ?? 0) < 400 && (next.status ?? 0) >= 400);
    const code = !isAnswer(next) || (isFlawed && isNamed) ? "pageBroken" : "pageGone";
    if (code === "pageGone" && !isGone) return [];
    const answers = [show(old), isFlawed ? next.outcome : show(next)] as const;
    const isRemoved = !isNamed && !(isFlawed && isSwapped);
    return [{ code, node, subject: renderPage(page), answers, isRemoved }];
  });
}

/** True when the server has dealt with the request, whatever it thinks of it. */
export function isAnswer({ outcome }: NonNullable<PageAnswer>): boolean {
  return ["ok", "notFound", "expired", "wrongName"].includes(outcome);
}

function show({ outcome, status }: NonNullable<PageAnswer>): string {
  return status === undefined || status === 0 ? outcome : String(status);
}

function renderPage({ host, port, speaks, site, path }: AskedPage): string {
  const name = site || (host.includes(":") ? `[${host}]` : host);
  return `${speaks}://${name}:${port}${speaks === "tcp" ? "" : path}`;
}

function keyOf(page: AskedPage): string {
  return `${page.host} ${renderPage(page)}`;
}
