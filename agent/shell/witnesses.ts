/** The witnesses: a gateway that answers pings, and etcd. */

import { readFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { codeOf } from "../../base/index.ts";
import { keepHelper } from "../../resource-agents/helper-process.ts";
import type {
  ClusterConfig,
  NodeName,
  WitnessAnswer,
  WitnessConfig,
  WitnessQuery,
  WitnessRecord,
  WitnessSpace,
} from "../core/model/index.ts";
import type { WitnessStore } from "../ports/index.ts";
import {
  encodeEtcdQuery,
  encodeEtcdTrialWrite,
  parseEtcdAnswer,
  readEtcdRefusal,
  readEtcdSpace,
  readEtcdToken,
  type WitnessKeys,
  witnessKeys,
  witnessPair,
} from "../wire/index.ts";

/** Opens the witness that is configured. Without one nothing is ever asked. */
export function openWitness(
  { config, localNode }: { readonly config: ClusterConfig; readonly localNode: NodeName },
  onAnswered: (askId: number, answer: WitnessAnswer) => void,
): WitnessStore {
  const { witness, nodes } = config;
  if (witness === undefined) return { ask: () => {} };
  const peer = nodes.find(({ name }) => name !== localNode)?.name ?? "";
  if (witness.model === "gateway") {
    return openGatewayWitness({ hosts: witness.hosts, peer, onAnswered });
  }
  const keys = witnessKeys(witnessPair(config), { own: localNode, peer });
  return openEtcdWitness({ config: witness, keys, onAnswered });
}

/** Between two pings, in seconds: two of them fit into the limit of a query. */
const PING_EVERY_SEC = "0.3";
/** Without a route `ping` ends at once. It is started again within this time. */
const PING_AGAIN_MS = 1000;
const REPLY = / bytes from /;

export interface GatewayPorts {
  readonly hosts: WitnessConfig["hosts"];
  readonly peer: string;
  readonly onAnswered: (askId: number, answer: WitnessAnswer) => void;
  /** The command that pings a host. */
  readonly ping?: (host: string) => readonly string[];
}

/**
 * A gateway keeps no records: it answers, or does not. So an answer counts as a successful write,
 * and the peer is assumed to hold a lease until its time to release it has passed. One `ping` keeps
 * running for each host, which is cheaper than a process for each query.
 */
export function openGatewayWitness(ports: GatewayPorts): WitnessStore {
  const { hosts, peer, onAnswered, ping = pingOf } = ports;
  const waiting = new Set<() => void>();
  const onLine = (line: string): void => {
    if (REPLY.test(line)) for (const answer of [...waiting]) answer();
  };
  for (const host of hosts) keepHelper(ping(host), { onLine, backoffMaxMs: PING_AGAIN_MS });
  const unknown: WitnessRecord = { by: peer, life: "", count: 0, ring: 0, right: "lease" };
  return {
    ask: ({ askId, query, limitMs }) => {
      const end = (answer: WitnessAnswer): void => {
        clearTimeout(timer);
        waiting.delete(answered);
        onAnswered(askId, answer);
      };
      const answered = (): void => {
        const records = { own: query.write.own ?? null, peer: unknown };
        end({ kind: "answered", wasWritten: true, records });
      };
      const problem = `${hosts.join(", ")}: no answer to a ping within ${limitMs} ms`;
      const timer = setTimeout(() => end({ kind: "failed", problem }), limitMs);
      waiting.add(answered);
    },
  };
}

/** With `-O` ping also writes while no answer comes, so it ends soon after its reader does. */
function pingOf(host: string): readonly string[] {
  return ["ping", "-n", "-O", "-i", PING_EVERY_SEC, host];
}

/** Answers are a few hundred bytes; a server that sends more is not etcd. */
const ANSWER_BYTES_MAX = 64 * 1024;
/** The metrics of a busy etcd are some hundred kilobytes. */
const METRICS_BYTES_MAX = 8 * 1024 * 1024;
const METRICS_MAX_MS = 10_000;
/** Time between two checks that the store would take a write, and of its size. */
const CHECK_EVERY_MS = 30_000;
const STATUS_OK = 200;
const STATUS_UNAUTHORIZED = 401;
const FILE_MAX_BYTES = 64 * 1024;

export interface WitnessPorts {
  readonly config: WitnessConfig;
  readonly keys: WitnessKeys;
  readonly onAnswered: (askId: number, answer: WitnessAnswer) => void;
  /** Default: 30 s. */
  readonly checkEveryMs?: number;
}

/** Contents of the files that `cluster.yaml` names. */
interface Secrets {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly password?: string;
}

interface Asked {
  /** Null: a request for the metrics. */
  readonly text: string | null;
  readonly secrets: Secrets;
  readonly signal: AbortSignal;
}

interface Answer {
  readonly status: number;
  readonly text: string;
}

/**
 * Asks etcd over TLS. One connection is kept open; after a failure the next query goes to the
 * next of the hosts, over a new one.
 */
export function openEtcdWitness(ports: WitnessPorts): WitnessStore {
  const client = new EtcdClient(ports);
  return {
    ask: ({ askId, query, limitMs }) => {
      void client.ask(query, limitMs).then((answer) => ports.onAnswered(askId, answer));
    },
  };
}

class EtcdClient {
  readonly #ports: WitnessPorts;
  #agent = new Agent({ keepAlive: true, maxSockets: 2 });
  /** The secrets that the open connections were made with. */
  #made = "";
  #token: string | null = null;
  #turn = 0;
  #triedAt = Number.NEGATIVE_INFINITY;
  #measuredAt = Number.NEGATIVE_INFINITY;
  #space: WitnessSpace | null = null;

  constructor(ports: WitnessPorts) {
    this.#ports = ports;
  }

  /** Ends within the limit, whatever happens. */
  async ask(query: WitnessQuery, limitMs: number): Promise<WitnessAnswer> {
    const { hosts } = this.#ports.config;
    const host = hosts[this.#turn % hosts.length] ?? "";
    // One limit covers both the login and the query.
    const signal = AbortSignal.timeout(limitMs);
    try {
      return await this.#askHost(host, query, signal);
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      this.#turn += 1;
      // A store that refuses writes still answers reads: those must not end the warning.
      this.#triedAt = Number.NEGATIVE_INFINITY;
      const problem = signal.aborted ? `no answer within ${limitMs} ms` : explain(error);
      return { kind: "failed", problem: `${host}: ${problem}` };
    }
  }

  async #askHost(host: string, query: WitnessQuery, signal: AbortSignal): Promise<WitnessAnswer> {
    const { keys, checkEveryMs = CHECK_EVERY_MS } = this.#ports;
    const secrets = this.#readSecrets();
    const now = performance.now();
    if (query.write.own === undefined && now - this.#triedAt >= checkEveryMs) {
      await this.#transact(host, { text: encodeEtcdTrialWrite(keys), secrets, signal });
      this.#triedAt = now;
    }
    const text = encodeEtcdQuery(query, keys);
    const answer = parseEtcdAnswer(await this.#transact(host, { text, secrets, signal }), keys);
    if (now - this.#measuredAt >= checkEveryMs) {
      this.#measuredAt = now;
      void this.#measure(host, secrets);
    }
    const space = this.#space;
    return answer.kind === "answered" && space !== null ? { ...answer, space } : answer;
  }

  /** Resolves to the text of the answer; rejects when etcd refuses. */
  async #transact(host: string, asked: Asked): Promise<string> {
    const hadToken = this.#token !== null;
    await this.#logIn(host, asked);
    const { status, text } = await this.#send(new URL("/v3/kv/txn", host), asked);
    if (status === STATUS_OK) return text;
    this.#token = null;
    // Tokens expire, and etcd forgets them when it restarts. Nothing was written.
    if (hadToken && status === STATUS_UNAUTHORIZED) return this.#transact(host, asked);
    throw new Error(`refused with status ${status}: ${readEtcdRefusal(text) || "no reason"}`);
  }

  async #logIn(host: string, asked: Asked): Promise<void> {
    const { user } = this.#ports.config;
    if (user === null || this.#token !== null) return;
    const said = JSON.stringify({ name: user, password: asked.secrets.password ?? "" });
    const url = new URL("/v3/auth/authenticate", host);
    const { status, text } = await this.#send(url, { ...asked, text: said });
    this.#token = status === STATUS_OK ? readEtcdToken(text) : null;
    if (this.#token === null) {
      throw new Error(`user "${user}" is refused: ${readEtcdRefusal(text) || status}`);
    }
  }

  /** Runs beside the queries, which must not wait for it. */
  async #measure(host: string, secrets: Secrets): Promise<void> {
    const asked = { text: null, secrets, signal: AbortSignal.timeout(METRICS_MAX_MS) };
    // A proxy may not pass the metrics on: then the size is not known.
    const answer = await this.#send(new URL("/metrics", host), asked).catch(() => null);
    this.#space = answer === null ? null : readEtcdSpace(answer.text);
  }

  /** Read each time: certificates are renewed while the agent runs. */
  #readSecrets(): Secrets {
    const { caFile, certFile, keyFile, passwordFile } = this.#ports.config;
    const secrets = {
      ...(caFile === null ? {} : { ca: readSecret(caFile) }),
      ...(certFile === null ? {} : { cert: readSecret(certFile) }),
      ...(keyFile === null ? {} : { key: readSecret(keyFile) }),
      ...(passwordFile === null ? {} : { password: readSecret(passwordFile).trimEnd() }),
    };
    const made = JSON.stringify(secrets);
    if (made === this.#made) return secrets;
    this.#made = made;
    this.#token = null;
    this.#agent.destroy();
    this.#agent = new Agent({ keepAlive: true, maxSockets: 2 });
    return secrets;
  }

  #send(url: URL, { text, secrets, signal }: Asked): Promise<Answer> {
    const method = text === null ? "GET" : "POST";
    const bytesMax = text === null ? METRICS_BYTES_MAX : ANSWER_BYTES_MAX;
    const { password: _, ...tls } = secrets;
    const headers = {
      "content-type": "application/json",
      "content-length": Buffer.byteLength(text ?? ""),
      ...(this.#token === null ? {} : { authorization: this.#token }),
    };
    return new Promise((resolve, reject) => {
      const options = { method, agent: this.#agent, headers, signal, ...tls };
      const sent = request(url, options, (response) => {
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
      sent.on("error", reject);
      sent.end(text ?? "");
    });
  }
}

function readSecret(path: string): string {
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

/** Several addresses of one name fail together, with an empty message. */
function explain(error: Error): string {
  const [first] = error instanceof AggregateError ? error.errors : [];
  return first instanceof Error ? first.message : error.message;
}
