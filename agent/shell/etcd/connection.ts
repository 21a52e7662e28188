/** One TLS connection to one address of an etcd member. */

import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { isIP, type LookupFunction } from "node:net";
import { type DetailedPeerCertificate, TLSSocket } from "node:tls";
import { codeOf, type Validity } from "../../../base/index.ts";
import type { WitnessConfig } from "../../core/model/index.ts";

/** Answers are a few hundred bytes; a server that sends more is not etcd. */
const ANSWER_BYTES_MAX = 64 * 1024;
/** The metrics of a busy etcd are some hundred kilobytes. */
const METRICS_BYTES_MAX = 8 * 1024 * 1024;
const FILE_MAX_BYTES = 64 * 1024;
const CHAIN_MAX = 8;

/** A member as `cluster.yaml` names it, and one of its IP addresses. */
export interface Endpoint {
  readonly host: string;
  readonly address: string;
}

export interface Reply {
  readonly status: number;
  readonly text: string;
}

/** A certificate that a connection depends on. */
export interface UsedCertificate extends Validity {
  /** Words that follow "the", such as `certificate of https://192.0.2.30:2379`. */
  readonly name: string;
}

export function keyOf({ host, address }: Endpoint): string {
  return `${host} ${address}`;
}

/** Connects with the first request. It shares no socket and no TLS session with another one. */
export class Connection {
  readonly endpoint: Endpoint;
  readonly #config: WitnessConfig;
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });
  #files: { readonly ca?: string; readonly cert?: string; readonly key?: string } | null = null;
  #socket: TLSSocket | null = null;
  #isClosed = false;

  constructor(endpoint: Endpoint, config: WitnessConfig) {
    this.endpoint = endpoint;
    this.#config = config;
  }

  /** Posts `body`, or gets the path if it is null. Only `close` ends a request that hangs. */
  async send(path: string, body: string | null, token = ""): Promise<Reply> {
    if (this.#isClosed) throw new Error("the connection is closed");
    this.#files ??= readFiles(this.#config);
    const bytesMax = body === null ? METRICS_BYTES_MAX : ANSWER_BYTES_MAX;
    const options = {
      ...this.#files,
      method: body === null ? "GET" : "POST",
      agent: this.#agent,
      lookup: resolveTo(this.endpoint.address),
      headers: {
        "content-type": "application/json",
        "content-length": Buffer.byteLength(body ?? ""),
        ...(token === "" ? {} : { authorization: token }),
      },
    };
    return new Promise((resolve, reject) => {
      const sent = request(new URL(path, this.endpoint.host), options, (response) => {
        const chunks: Buffer[] = [];
        let bytes = 0;
        response.on("data", (chunk: Buffer) => {
          bytes += chunk.length;
          if (bytes > bytesMax) sent.destroy(new Error("its answer is too long for etcd"));
          else chunks.push(chunk);
        });
        response.on("error", reject);
        response.on("end", () => {
          resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() });
        });
      });
      sent.on("socket", (socket) => {
        if (socket instanceof TLSSocket) this.#socket = socket;
      });
      sent.on("error", reject);
      sent.end(body ?? "");
    });
  }

  /** The member's chain up to the trusted CA, and this host's own certificate. */
  listCertificates(): readonly UsedCertificate[] {
    const chain: DetailedPeerCertificate[] = [];
    let next = this.#socket?.getPeerCertificate(true);
    while (next?.raw !== undefined && !chain.includes(next) && chain.length < CHAIN_MAX) {
      chain.push(next);
      next = next.issuerCertificate;
    }
    const used = chain.map(({ raw, subject }, index) => {
      const name =
        index === 0
          ? `certificate of ${this.endpoint.host}`
          : `CA certificate "${subject?.CN ?? subject?.O ?? ""}"`;
      return describe(name, raw);
    });
    const own = this.#files?.cert;
    if (own === undefined) return used;
    return [...used, describe(`client certificate ${this.#config.certFile}`, own)];
  }

  close(): void {
    this.#isClosed = true;
    this.#agent.destroy();
  }
}

function describe(name: string, certificate: string | Buffer): UsedCertificate {
  const { validFrom, validTo } = new X509Certificate(certificate);
  return { name, validFromMs: Date.parse(validFrom), validToMs: Date.parse(validTo) };
}

/** The URL keeps the name, so that the certificate is verified against it. */
function resolveTo(address: string): LookupFunction {
  const family = isIP(address);
  return (_name, { all }, done) =>
    process.nextTick(() => (all ? done(null, [{ address, family }]) : done(null, address, family)));
}

/** Read for each connection, because certificates are renewed while the agent runs. */
function readFiles({ caFile, certFile, keyFile }: WitnessConfig) {
  return {
    ...(caFile === null ? {} : { ca: readSecret(caFile) }),
    ...(certFile === null ? {} : { cert: readSecret(certFile) }),
    ...(keyFile === null ? {} : { key: readSecret(keyFile) }),
  };
}

export function readSecret(path: string): string {
  try {
    const text = readFileSync(path, "utf8");
    if (text.length > FILE_MAX_BYTES)
      throw new Error(`${path}: longer than ${FILE_MAX_BYTES} bytes`);
    return text;
  } catch (error) {
    const code = codeOf(error);
    if (code === "") throw error;
    const found = code === "ENOENT" ? "does not exist" : `cannot be read (${code})`;
    throw new Error(`${path} ${found} on this host`, { cause: error });
  }
}
