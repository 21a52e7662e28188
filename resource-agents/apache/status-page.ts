import { isReachedHere, withoutBrackets } from "../host-checks/index.ts";
import { originOf, portOf } from "../web-checks/index.ts";
import type { Listen, StatusPage } from "./config-facts.ts";
import type { Server } from "./server.ts";

const PORT_DEFAULT = 80;
const PATH_DEFAULT = "/server-status";

/** The place of the status page. `host` is the Host header for a page of a named virtual host. */
export interface StatusPlace {
  readonly url: URL;
  readonly host: string | null;
}

/** The parts of a server that are needed to find its status page. */
export type StatusServer = Pick<Server, "settings" | "config">;

/** Advice for a configuration that has no status page. */
export const STATUS_PAGE_ADVICE =
  'expected mod_status and "<Location /server-status> SetHandler server-status Require local ' +
  '</Location>"';

/**
 * The status page: where `statusurl` says, else where the configuration has it, else where the
 * first Listen would have it.
 */
export function findStatusPlace({ settings, config }: StatusServer): StatusPlace {
  const { statusUrl, port, isIpv6First } = settings;
  if (statusUrl !== null) return { url: statusUrl, host: null };
  const loopback = isIpv6First ? "::1" : "127.0.0.1";
  const all = config?.facts.listens ?? [];
  const here = all.filter(({ host }) => host === null || isReachedHere(host));
  const listens = here.length > 0 ? here : all;
  const page = choosePage(config?.facts.statusPages ?? []);
  if (page === null) {
    const url = makeUrl({ listen: listens[0] ?? null, port, loopback }, PATH_DEFAULT);
    return { url, host: null };
  }
  const { path, vhost } = page;
  if (vhost === null) {
    const listen = listens.find(({ isTls }) => !isTls) ?? listens[0] ?? null;
    return { url: makeUrl({ listen, port, loopback }, path), host: null };
  }
  const listen = listenOfVhost(vhost, listens);
  const host = vhost.serverName?.replace(/^https?:\/\//i, "") ?? null;
  return { url: makeUrl({ listen, port, loopback }, path), host };
}

/**
 * The base of deep checks without a host: that of the status page, unless that has a listener on
 * loopback to itself. Then it is the first listener for clients, without TLS if there is one.
 */
export function findDeepBase(server: StatusServer): URL {
  const { url } = findStatusPlace(server);
  const { listens = [], statusPages = [] } = server.config?.facts ?? {};
  const isOwnPlace = statusPages.some(({ vhost }) => {
    const listen = vhost === null ? null : listenOfVhost(vhost, listens);
    return listen?.port === portOf(url) && isLoopback(listen.host);
  });
  const open = listens.filter(({ host }) => !isLoopback(host));
  const here = open.filter(({ host }) => host === null || isReachedHere(host));
  const choice = here.length > 0 ? here : open;
  const listen = choice.find(({ isTls }) => !isTls) ?? choice[0];
  if (!isOwnPlace || listen === undefined) return url;
  const loopback = server.settings.isIpv6First && listen.isIpv4Only !== true ? "::1" : "127.0.0.1";
  return makeUrl({ listen, port: null, loopback }, "/");
}

function isLoopback(host: string | null): boolean {
  return host !== null && /^(?:127\.|::1$|localhost$)/.test(host);
}

/** Advice for an unexpected HTTP status of the status page; empty when there is none. */
export function adviseOnStatus(status: number): string {
  if (status === 404) return `; ${STATUS_PAGE_ADVICE}`;
  if (status === 401 || status === 403) return '; expected "Require local" for it';
  if (status < 502 || status > 504) return "";
  return '; expected "ProxyPass !" in <Location /server-status>';
}

/** Chooses the most reliable page: one that all virtual hosts have, else one on loopback. */
function choosePage(pages: readonly StatusPage[]): StatusPage | null {
  const isLocal = ({ vhost }: StatusPage) => /^(?:127\.|\[::1\])/.test(vhost?.address ?? "");
  return pages.find(({ vhost }) => vhost === null) ?? pages.find(isLocal) ?? pages[0] ?? null;
}

function listenOfVhost(
  { address, isTls }: NonNullable<StatusPage["vhost"]>,
  listens: readonly Listen[],
): Listen | null {
  const match = /^(\[[^\]]+\]|[^:]*)(?::([0-9]+|\*))?$/.exec(address);
  const name = withoutBrackets(match?.[1] ?? "");
  const isAny = name === "" || name === "*" || name === "_default_";
  const port = /^[0-9]+$/.test(match?.[2] ?? "") ? Number(match?.[2]) : (listens[0]?.port ?? null);
  if (port === null) return null;
  const ofPort = listens.find((listen) => listen.port === port);
  return { host: isAny ? (ofPort?.host ?? null) : name, port, isTls };
}

function makeUrl(
  at: { readonly listen: Listen | null; readonly port: number | null; readonly loopback: string },
  path: string,
): URL {
  const { listen, port, loopback } = at;
  const isTls = listen?.isTls === true && port === null;
  const place = { port: port ?? listen?.port ?? PORT_DEFAULT, isTls };
  return new URL(path, originOf(listen?.host ?? loopback, place));
}
