/**
 * One connection to a server, and HEAD requests on it. Written on a bare socket: `node:http` costs
 * several times as much, and `node:tls` is loaded only where a server speaks TLS.
 */
import { connect, isIP, type Socket } from "node:net";
import type { SecureContext } from "node:tls";
import { codeOf } from "../../../base/index.ts";
import { afterWait, type Reply } from "./question.ts";

/** Shorter than the second after which the kernel repeats a request, so that a loss shows. */
export const CONNECT_MS = 700;
/** A header that fills more than one packet, and is far below the limits of servers. */
const PADDING = `X-Padding: ${"x".repeat(1500)}\r\n`;
const HEAD_MAX_CHARACTERS = 65_536;
const NOT_FOUND: ReadonlySet<number> = new Set([403, 404, 410]);
/** The server works, and does not like the question. */
const NOT_IMPLEMENTED: ReadonlySet<number> = new Set([501, 505]);
const FAILURES: Readonly<Record<string, Reply>> = {
  ECONNREFUSED: { outcome: "refused" },
  EHOSTUNREACH: { outcome: "noAnswer" },
  ETIMEDOUT: { outcome: "noAnswer" },
  ENETUNREACH: { outcome: "noRoute" },
  EPERM: { outcome: "unsent" },
  EACCES: { outcome: "noAnswer" },
};

/** The place to connect to, and the language that it speaks. */
export interface Target {
  readonly ip: string;
  readonly port: number;
  readonly speaks: "http" | "https" | "tcp";
  /** The name of the site; "": it has none. */
  readonly site: string;
}

/** One request. `waitMs` counts from the connection on. */
export interface Request {
  readonly path: string;
  readonly waitMs: number;
  readonly isPadded?: boolean;
  /** True: the connection stays open for the next request, if the server agrees. */
  readonly isKept?: boolean;
  /** True: the reply has the HTTP status, whatever its outcome. */
  readonly tellsStatus?: boolean;
}

/** An open connection. `flaw`: the problem of its certificate at this time. */
interface Line {
  readonly socket: Socket;
  readonly flaw: () => Reply | null;
}

let context: SecureContext | undefined;

/** Asks one target, over a kept connection or a new one. Never rejects; null: nothing is known. */
export class ServerLine {
  readonly #target: Target;
  readonly #onClosed: () => void;
  #kept: Line | null = null;

  /** `onClosed`: the server has closed the kept connection, as it does at a reload. */
  constructor(target: Target, onClosed: () => void = () => {}) {
    this.#target = target;
    this.#onClosed = onClosed;
  }

  async ask(request: Request): Promise<Reply | null> {
    const kept = this.#take();
    if (kept !== null && request.isKept === true) {
      const reply = await this.#exchange(kept, request);
      // The server may have closed the connection at the same moment.
      if (reply?.outcome !== "cut") return reply;
    } else kept?.socket.destroy();
    const socket = await openSocket(this.#target);
    if (socket === null || "outcome" in socket) return socket;
    if (this.#target.speaks === "tcp") {
      socket.destroy();
      return { outcome: "ok" };
    }
    const line = await secure(socket, this.#target);
    line.socket.once("close", () => {
      if (this.#kept !== line) return;
      this.#kept = null;
      this.#onClosed();
    });
    return this.#exchange(line, request);
  }

  close(): void {
    this.#take()?.socket.destroy();
  }

  #take(): Line | null {
    const kept = this.#kept;
    this.#kept = null;
    return kept;
  }

  async #exchange(line: Line, request: Request): Promise<Reply | null> {
    const head = await readHead(line.socket, renderRequest(this.#target, request), request.waitMs);
    if (typeof head !== "string") {
      line.socket.destroy();
      return head;
    }
    const status = Number(/^HTTP\/\d\.\d (\d{3})/.exec(head)?.[1] ?? 0);
    const judged = judgeStatus(status);
    const reply = judged.outcome === "serverError" ? judged : (line.flaw() ?? judged);
    const staysOpen = head.startsWith("HTTP/1.1") && !/^connection: *close/im.test(head);
    if (request.isKept === true && staysOpen) this.#keep(line);
    else line.socket.destroy();
    return request.tellsStatus === true ? { ...reply, status } : reply;
  }

  #keep(line: Line): void {
    this.close();
    this.#kept = line;
  }
}

/** Connects. An error of this host, such as a lack of files, says nothing about the target. */
function openSocket({ ip, port }: Target): Promise<Socket | Reply | null> {
  return new Promise((resolve) => {
    const socket = connect({ host: ip, port });
    const fail = (reply: Reply | null): void => {
      cancel();
      socket.destroy();
      resolve(reply);
    };
    const cancel = afterWait(CONNECT_MS, (wasAwake) =>
      fail(wasAwake ? { outcome: "noAnswer" } : null),
    );
    const onError = (error: unknown): void => fail(FAILURES[codeOf(error)] ?? null);
    socket.on("error", onError).once("connect", () => {
      cancel();
      resolve(socket);
    });
  });
}

/** The chain is not verified: a private authority is as good as a public one here. */
async function secure(plain: Socket, { speaks, site }: Target): Promise<Line> {
  if (speaks !== "https") return { socket: plain, flaw: () => null };
  const tls = await import("node:tls");
  // An empty list keeps the public authorities out of memory.
  context ??= tls.createSecureContext({ ca: [] });
  const named = site === "" || isIP(site) !== 0 ? {} : { servername: site };
  const options = { socket: plain, secureContext: context, rejectUnauthorized: false, ...named };
  const socket = tls.connect(options).on("error", () => {});
  let endsAtMs = Number.POSITIVE_INFINITY;
  let isNamed = true;
  socket.once("secureConnect", () => {
    const certificate = socket.getPeerX509Certificate();
    if (certificate === undefined) return;
    endsAtMs = Date.parse(certificate.validTo);
    isNamed = named.servername === undefined || certificate.checkHost(site) !== undefined;
  });
  const flaw = (): Reply | null => {
    if (endsAtMs > Date.now() || Number.isNaN(endsAtMs)) {
      return isNamed ? null : { outcome: "wrongName", detail: site };
    }
    return { outcome: "expired", detail: new Date(endsAtMs).toISOString().slice(0, 10) };
  };
  return { socket, flaw };
}

function renderRequest({ ip, site }: Target, { path, isPadded, isKept }: Request): string {
  // The same on both hosts, whose addresses differ.
  const host = site === "" ? (isIP(ip) === 6 ? "[::1]" : "127.0.0.1") : site;
  const closing = isKept === true ? "" : "Connection: close\r\n";
  const more = isPadded === true ? `${closing}${PADDING}` : closing;
  return `HEAD ${path} HTTP/1.1\r\nHost: ${host}\r\nUser-Agent: lb-cluster-watch\r\n${more}\r\n`;
}

function readHead(socket: Socket, request: string, waitMs: number): Promise<string | Reply | null> {
  return new Promise((resolve) => {
    let text = "";
    const end = (result: string | Reply | null): void => {
      cancel();
      // The socket keeps flowing, so that its end is noticed.
      socket.off("data", onData).off("close", onClose);
      resolve(result);
    };
    const cancel = afterWait(waitMs, (wasAwake) => end(wasAwake ? { outcome: "stalled" } : null));
    const onClose = (): void => end({ outcome: "cut" });
    const onData = (chunk: Buffer): void => {
      text = `${text}${chunk.toString("latin1")}`.replace(/^HTTP\/1\.1 1\d\d.*?\r\n\r\n/s, "");
      const isOther = text.length >= 5 && !text.startsWith("HTTP/");
      if (isOther || text.includes("\r\n\r\n") || text.length > HEAD_MAX_CHARACTERS) end(text);
    };
    if (socket.destroyed) onClose();
    else socket.on("data", onData).on("close", onClose).write(request, "latin1");
  });
}

/** An answer that is not HTTP is still an answer. */
function judgeStatus(status: number): Reply {
  const detail = String(status);
  if (status >= 500 && !NOT_IMPLEMENTED.has(status)) return { outcome: "serverError", detail };
  return NOT_FOUND.has(status) ? { outcome: "notFound", detail } : { outcome: "ok" };
}
