/** Probes below HTTP: a connection, a command on a socket, and a TLS handshake. */
import type { X509Certificate } from "node:crypto";
import { connect } from "node:net";
import {
  type ConnectionOptions,
  connect as connectTls,
  createSecureContext,
  type SecureContext,
} from "node:tls";
import { codeOf } from "../../base/index.ts";

const ANSWER_MAX_BYTES = 4 * 1024 * 1024;
let secureContext: SecureContext | undefined;

/**
 * A server is reached by another name than its clients use, so no authority is loaded. All
 * connections share one context, because making one costs as much as a handshake.
 */
export function unverifiedTls(): Pick<ConnectionOptions, "rejectUnauthorized" | "secureContext"> {
  secureContext ??= createSecureContext({ ca: [] });
  return { rejectUnauthorized: false, secureContext };
}

/**
 * Errors of a connection that was not made. Others are this host's own, such as a lack of files.
 */
const CAUSES: Readonly<Record<string, Failure["cause"]>> = {
  ECONNREFUSED: "refused",
  EHOSTUNREACH: "noAnswer",
  ETIMEDOUT: "noAnswer",
  EACCES: "noAnswer",
  ENETUNREACH: "noRoute",
  EPERM: "unsent",
};

interface Address {
  readonly host: string;
  readonly port: number;
  readonly localAddress?: string;
  readonly localPort?: number;
}

/** The place where a socket listens: a file, or an address. */
export type SocketPlace = { readonly path: string } | Address;

/** A request to a socket, and how long its answer may take. */
export interface Request {
  readonly text?: string;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /**
   * The point at which the answer is complete: on connect or on close.
   * `reset` is on connect too, and then sends a reset in place of an orderly close.
   */
  readonly until: "connected" | "reset" | "closed";
}

/** No answer of any kind. `isLate`: not even a refusal came in time. */
export interface Failure {
  readonly kind: "failed";
  readonly reason: string;
  readonly isLate: boolean;
  /** `stalled` and `cut`: after it had connected. Null: it says nothing about the other side. */
  readonly cause: "refused" | "noAnswer" | "noRoute" | "unsent" | "stalled" | "cut" | null;
}

/** The result of a request. `answered` with "": the other side closed without sending anything. */
export type Answer = { readonly kind: "answered"; readonly text: string } | Failure;

/** A failure from an error, or from the words for a time that has run out. */
export function failureOf(error: Error | string, isConnected: boolean): Failure {
  if (typeof error === "string") {
    const cause = isConnected ? "stalled" : "noAnswer";
    return { kind: "failed", reason: error, isLate: true, cause };
  }
  const cause = isConnected ? "cut" : (CAUSES[codeOf(error)] ?? null);
  return { kind: "failed", reason: error.message, isLate: false, cause };
}

/** A timer that lets answers be read first, if this process was held up. Returns its cancelling. */
export function afterReading(ms: number, act: () => unknown): () => void {
  let isCancelled = false;
  const timer = setTimeout(() => setImmediate(() => isCancelled || act()), ms);
  return () => {
    isCancelled = true;
    clearTimeout(timer);
  };
}

/** Connects, writes the request, ends its own side, and reads the answer. */
export function askSocket(place: SocketPlace, request: Request): Promise<Answer> {
  const { text = "", timeoutMs, signal, until } = request;
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    let size = 0;
    let isConnected = false;
    const socket = connect({ ...place, allowHalfOpen: true });
    const finish = (answer: Answer): void => {
      cancel();
      signal?.removeEventListener("abort", abort);
      if (until === "reset" && answer.kind === "answered") socket.resetAndDestroy();
      else socket.destroy();
      resolve(answer);
    };
    const answered = (): void =>
      finish({ kind: "answered", text: Buffer.concat(chunks).toString("utf8") });
    const late = (time: string): void => finish(failureOf(`no answer ${time}`, isConnected));
    const abort = (): void => late("in time");
    const cancel = afterReading(timeoutMs, () => late(`within ${timeoutMs} ms`));
    signal?.addEventListener("abort", abort, { once: true });
    if (signal?.aborted) abort();
    socket.on("connect", () => {
      isConnected = true;
      if (until === "closed") socket.end(text);
      else answered();
    });
    socket.on("data", (chunk) => {
      chunks.push(chunk);
      size += chunk.length;
      if (size > ANSWER_MAX_BYTES) answered();
    });
    socket.on("end", answered);
    socket.on("error", (error) => finish(failureOf(error, isConnected)));
  });
}

/** The certificate that a server has for a site ("": any); undefined: the handshake failed. */
export function readServedCertificate(
  place: Address,
  site: string,
  timeout: number,
): Promise<X509Certificate | undefined> {
  const socket = connectTls({ ...place, ...unverifiedTls(), servername: site });
  let served: X509Certificate | undefined;
  socket.once("secureConnect", () => {
    served = socket.getPeerX509Certificate();
    // The server's side of the handshake is not over yet, and it would log a reset as a failure.
    socket.resume().end();
  });
  socket.on("error", () => {});
  const limit = setTimeout(() => socket.destroy(), timeout);
  return new Promise((resolve) => {
    socket.once("close", () => {
      clearTimeout(limit);
      resolve(served);
    });
  });
}
