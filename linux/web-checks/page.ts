/** The one way to request a page, for monitors, the service watch, deployments and drills. */
import type { X509Certificate } from "node:crypto";
import { type Agent, type IncomingMessage, request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import { isIP, type Socket } from "node:net";
import { unescape as unescapePercents } from "node:querystring";
import { TLSSocket } from "node:tls";
import { runInNewContext } from "node:vm";
import { oneLine } from "../../base/index.ts";
import { showHostPort, withoutBrackets } from "../host-checks/local-addresses.ts";
import { afterReading, askSocket, type Failure, failureOf, unverifiedTls } from "./ask-socket.ts";

/** Only this much of a page is read. */
const BODY_MAX_BYTES = 512 * 1024;
/** An operator's expression may backtrack on a backend's page, so it gets a limit of time. */
const MATCH = { unlimitedBytes: 2048, maxMs: 200 } as const;

/** Content types of responses that never end. */
const STREAM_TYPE = /event-stream|x-mixed-replace|ndjson|stream\+json|json-seq|grpc/i;
/** A body that is still growing after this long is a stream or a slow download, and no hang. */
const FLOWING_MS = 300;

/**
 * Gives a command's request an entry of its own in a cache, where the site has no name and the
 * response may have links to 127.0.0.1. The watch and the operator's own paths never get it.
 */
const OWN_QUERY = "?lb-cluster";

/** Longest time for one request of a monitor. */
export const REQUEST_TIMEOUT_MAX_MS = 10_000;

/** The result of a request. `failed`: there was no answer of any kind. */
export type Page =
  | {
      readonly kind: "answered";
      readonly status: number;
      readonly body: string;
      /** The header `Server`. */
      readonly server?: string | string[];
      readonly retryAfter?: string;
      /** True if its content type is that of an endless response. */
      readonly isStream?: boolean;
      readonly certificate?: X509Certificate;
    }
  | Failure;

/**
 * Bounds of a request. `timeoutMs` is for all addresses of a name together; `isIpv6First` decides
 * the order in which those of localhost are tried.
 */
export interface FetchOptions {
  readonly timeoutMs: number;
  /** The part of that time in which the connection has to be made; by default all of it. */
  readonly connectMs?: number;
  readonly signal?: AbortSignal;
  readonly isIpv6First?: boolean;
  /**
   * `head`: a request of that method. `status`: GET, without waiting for the body. `server`:
   * `OPTIONS *`, which is about the server and no page.
   */
  readonly wants?: "head" | "status" | "server";
  /** See `ServedPage`. An address without a query then gets one. */
  readonly isCached?: boolean | undefined;
  /** Only checks that the body flows, up to this size, and keeps none of it. */
  readonly sampleBytes?: number;
  /** The time after which such a body has flowed for long enough; by default 0.3 s. */
  readonly sampleMs?: number;
  /** The most that is read of the body; by default 512 KiB. */
  readonly bytesMax?: number;
  /** The method, if `wants` and `form` do not give it. */
  readonly method?: string;
  /** Encoded fields, which are sent with POST. */
  readonly form?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The Host header, when it is not that of the address. */
  readonly host?: string | null;
  /** The server name of TLS; by default that of the Host header, or of the address. */
  readonly tlsName?: string | null;
  /** Keeps the connection of a HEAD request for the next one. Absent: each has its own. */
  readonly agent?: Agent;
}

export interface Expectation {
  /** Null: status 200. */
  readonly statuses: StatusRanges | null;
  /** Null when any text will do. */
  readonly text: RegExp | null;
}

/** Ranges of HTTP statuses, and their text as configured. */
export interface StatusRanges {
  readonly ranges: readonly (readonly [first: number, last: number])[];
  readonly shown: string;
}

/** Parses `200`, `2xx`, `200-206` and lists of them with commas or blanks; else null. */
export function parseStatuses(text: string): StatusRanges | null {
  const words = text.split(/[\s,]+/).filter((word) => word !== "");
  const ranges = words.flatMap((word): [number, number][] => {
    const [, first, last] = /^([1-5][0-9]{2})(?:-([1-5][0-9]{2}))?$/.exec(word) ?? [];
    if (first !== undefined) return [[Number(first), Number(last ?? first)]];
    return /^[1-5]xx$/i.test(word) ? [[Number(word[0]) * 100, Number(word[0]) * 100 + 99]] : [];
  });
  return ranges.length === 0 || ranges.length < words.length
    ? null
    : { ranges, shown: words.join(", ") };
}

export function isStatusExpected(status: number, { statuses }: Expectation): boolean {
  if (statuses === null) return status === 200;
  return statuses.ranges.some(([first, last]) => status >= first && status <= last);
}

/** The limits of a monitor's request: half of the action's time, and 10 s at most. */
export function fetchOptions(
  context: { readonly timeoutMs: number; readonly signal: AbortSignal },
  isIpv6First = false,
): FetchOptions {
  const timeoutMs = Math.min(REQUEST_TIMEOUT_MAX_MS, Math.ceil(context.timeoutMs / 2));
  return { timeoutMs, signal: context.signal, isIpv6First };
}

/**
 * Fetches a page without following redirects and without checking certificates, as the server is
 * reached by another name than its clients use. `localhost` means 127.0.0.1, then ::1.
 */
export async function fetchPage(url: URL, options: FetchOptions): Promise<Page> {
  const beganAt = performance.now();
  let tried = 0;
  const failures: Failure[] = [];
  for (const host of hostsOf(url, options.isIpv6First === true)) {
    const spentMs = performance.now() - beganAt;
    // The first address gets the whole time, so that its message names the configured limit.
    const timeoutMs = options.timeoutMs - (tried++ === 0 ? 0 : Math.floor(spentMs));
    if (timeoutMs <= 0) break;
    const page = await fetchFrom(host, url, { ...options, timeoutMs });
    if (page.kind === "answered") return page;
    failures.push(page);
  }
  const reason = failures.map((failure) => failure.reason).join("; ");
  const isLate = failures.some((failure) => failure.isLate);
  return { kind: "failed", reason, isLate, cause: failures[0]?.cause ?? null };
}

/** Fetches a page. Null when it answers 200 and matches `text` (null: any); else the problem. */
export async function checkPage(
  url: URL,
  text: RegExp | null,
  options: FetchOptions,
): Promise<string | null> {
  return explainPage(url, await fetchPage(url, options), { statuses: null, text });
}

/** Null when the page is as expected; otherwise what came instead, in one line. */
export function explainPage(url: URL, page: Page, expected: Expectation): string | null {
  const name = `page ${showUrl(url)}`;
  const status = `expected status ${expected.statuses?.shown ?? 200}`;
  if (page.kind === "failed") return `${name}: ${page.reason}, ${status}`;
  if (!isStatusExpected(page.status, expected)) {
    return `${name}: answered ${page.status}, ${status}`;
  }
  // Lines are joined, so that an expression can match across them.
  const { text } = expected;
  const isMatch = text === null || matchInTime(text, page.body.replace(/[\r\n]/g, " "));
  if (isMatch === null)
    return `${name}: ${text} takes too long on it, expected a simpler expression`;
  if (isMatch) return null;
  const start = oneLine(page.body, 60);
  return `${name}: answered ${page.status} with "${start}", expected it to match ${text}`;
}

/** Null: it has used up its processor time. If a busy host did not run it, it is tried again. */
function matchInTime(expression: RegExp, body: string): boolean | null {
  if (body.length <= MATCH.unlimitedBytes) return expression.test(body);
  for (const began = process.cpuUsage(); process.cpuUsage(began).user < 500 * MATCH.maxMs; ) {
    try {
      return runInNewContext(
        "expression.test(body)",
        { expression, body },
        { timeout: MATCH.maxMs },
      );
    } catch (error) {
      if (Reflect.get(Object(error), "code") !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
    }
  }
  return null;
}

/** An address for people, without the password in it. */
export function showUrl(url: URL): string {
  return `${url.protocol}//${url.host}${url.pathname}${url.search}`;
}

/** Resolves to null when a connection is accepted, else to the reason. */
export async function tryConnect(
  url: URL,
  { timeoutMs, isIpv6First = false }: Pick<FetchOptions, "timeoutMs" | "isIpv6First">,
): Promise<string | null> {
  const [host = url.hostname] = hostsOf(url, isIpv6First);
  const answer = await askSocket({ host, port: portOf(url) }, { timeoutMs, until: "connected" });
  return answer.kind === "failed" ? answer.reason : null;
}

function requestLine({ pathname, search }: URL, options: FetchOptions) {
  const { wants, isCached, form, method: usual = "GET" } = options;
  if (wants === "server") return { method: "OPTIONS", path: "*" };
  const query = search === "" && isCached ? OWN_QUERY : search;
  const method = form !== undefined ? "POST" : wants === "head" ? "HEAD" : usual;
  return { method, path: `${pathname}${query}` };
}

function fetchFrom(host: string, url: URL, options: FetchOptions): Promise<Page> {
  const { timeoutMs, connectMs = timeoutMs, signal, wants, sampleBytes, agent = false } = options;
  const connection = agent ? "keep-alive" : "close";
  const headers = { connection, "user-agent": "lb-cluster", ...options.headers };
  const request = (url.protocol === "https:" ? requestHttps : requestHttp)({
    host,
    port: portOf(url),
    ...requestLine(url, options),
    agent,
    ...(url.protocol === "https:" && unverifiedTls()),
    ...serverName(url, options),
    headers: { host: options.host ?? url.host, ...headers },
    ...(url.username === "" ? {} : { auth: credentials(url) }),
  });
  return new Promise((resolve) => {
    let [isConnected, isReused, isOver] = [false, false, false];
    let awaited = "answer";
    const end = (page: Page): void => {
      isOver = true;
      for (const cancel of timers) cancel();
      signal?.removeEventListener("abort", abort);
      resolve(page);
      if (!agent || page.kind === "failed") request.destroy();
    };
    const fail = (error: Error): void => {
      // The server may have closed a kept connection just now, which is no fault of the page.
      if (isReused && !isOver) resolve(fetchFrom(host, url, options));
      end(failureOf(error, isConnected));
    };
    const late = (time: string): void => end(failureOf(`no ${awaited} ${time}`, isConnected));
    const abort = (): void => late("in time");
    const timers = [
      afterReading(timeoutMs, () => late(`within ${timeoutMs} ms`)),
      afterReading(connectMs, () => isConnected || late(`within ${connectMs} ms`)),
    ];
    signal?.addEventListener("abort", abort, { once: true });
    request.on("socket", (socket: Socket) => {
      isReused = agent !== false && socket.bytesRead > 0;
      isConnected = isReused;
      if (!isReused) socket.once("connect", () => (isConnected = true));
    });
    request.on("error", fail).on("close", () => fail(new Error("closed without an answer")));
    request.on("response", (response) => {
      // Node.js would close after a HEAD response without a length, although no body can follow.
      if (agent && response.headers.connection?.toLowerCase() === "keep-alive")
        request.shouldKeepAlive = true;
      const head = readHead(response, url);
      const headAtMs = performance.now();
      const chunks: Buffer[] = [];
      let size = 0;
      const answered = (): void =>
        end({ kind: "answered", ...head, body: Buffer.concat(chunks).toString("utf8") });
      awaited = "end of its answer";
      response.on("error", fail).on("end", answered);
      response.on("data", (chunk: Buffer) => {
        size += chunk.length;
        if (sampleBytes === undefined) chunks.push(chunk);
        else if (performance.now() - headAtMs > (options.sampleMs ?? FLOWING_MS)) answered();
        if (size > (sampleBytes ?? options.bytesMax ?? BODY_MAX_BYTES)) answered();
      });
      if (wants !== undefined || (sampleBytes !== undefined && head.isStream)) answered();
    });
    request.end(options.form);
  });
}

/** Node.js gives the certificate of a connection only once. */
const certificates = new WeakMap<TLSSocket, X509Certificate | undefined>();

function readCertificate(socket: TLSSocket): X509Certificate | undefined {
  if (!certificates.has(socket)) certificates.set(socket, socket.getPeerX509Certificate());
  return certificates.get(socket);
}

function readHead({ socket, statusCode: status = 0, headers }: IncomingMessage, url: URL) {
  const isTls = url.protocol === "https:" && socket instanceof TLSSocket;
  const certificate = isTls ? readCertificate(socket) : undefined;
  const { server, "retry-after": retryAfter, "content-type": type = "" } = headers;
  return {
    status,
    ...(certificate && { certificate }),
    ...(server && { server }),
    ...(retryAfter && { retryAfter }),
    ...(STREAM_TYPE.test(type) && { isStream: true }),
  };
}

/**
 * The name that a server with TLS chooses its certificate by. An IP address is not sent as a name.
 */
function serverName(url: URL, { tlsName, host }: FetchOptions): { readonly servername?: string } {
  if (url.protocol !== "https:") return {};
  const name = tlsName ?? host?.replace(/:[0-9]+$/, "") ?? url.hostname;
  return isIP(withoutBrackets(name)) === 0 ? { servername: name } : {};
}

function hostsOf(url: URL, isIpv6First: boolean): string[] {
  if (url.hostname !== "localhost") return [withoutBrackets(url.hostname)];
  return isIpv6First ? ["::1", "127.0.0.1"] : ["127.0.0.1", "::1"];
}

/** The scheme, host and port of a listening socket, as the beginning of a URL. */
export function originOf(host: string, listen: { port: number; isTls: boolean }): string {
  return `${listen.isTls ? "https" : "http"}://${showHostPort(host, listen.port)}`;
}

/** The port of a URL, or the default port of its scheme. */
export function portOf(url: URL): number {
  return url.port === "" ? (url.protocol === "https:" ? 443 : 80) : Number(url.port);
}

/** A percent sign that escapes nothing stands for itself, as it does to other clients. */
function credentials(url: URL): string {
  return `${unescapePercents(url.username)}:${unescapePercents(url.password)}`;
}
