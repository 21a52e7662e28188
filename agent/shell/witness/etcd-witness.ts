import { readFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { codeOf } from "../../../base/index.ts";
import type { WitnessAnswer, WitnessConfig } from "../../core/model/index.ts";
import type { WitnessStore } from "../../ports/index.ts";
import {
  encodeEtcdQuestion,
  parseEtcdAnswer,
  readEtcdRefusal,
  readEtcdToken,
  type WitnessKeys,
} from "../../wire/index.ts";

/** Answers are a few hundred bytes; a server that sends more is not etcd. */
const ANSWER_BYTES_MAX = 64 * 1024;
const STATUS_OK = 200;
const FILE_MAX_BYTES = 64 * 1024;

export interface WitnessPorts {
  readonly config: WitnessConfig;
  readonly keys: WitnessKeys;
  readonly onAnswered: (askId: number, answer: WitnessAnswer) => void;
}

/** Contents of the files that `cluster.yaml` names. */
interface Secrets {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly password?: string;
}

interface Answer {
  readonly status: number;
  readonly text: string;
}

/**
 * Asks etcd over TLS. One connection is kept open; after a failure the next question goes to the
 * next of the hosts, over a new one.
 */
export function openEtcdWitness(ports: WitnessPorts): WitnessStore {
  const client = new EtcdClient(ports);
  return {
    ask: ({ askId, question, limitMs }) => {
      const body = encodeEtcdQuestion(question, ports.keys);
      void client.ask(body, limitMs).then((answer) => ports.onAnswered(askId, answer));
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

  constructor(ports: WitnessPorts) {
    this.#ports = ports;
  }

  /** Ends within the limit, whatever happens. */
  async ask(body: string, limitMs: number): Promise<WitnessAnswer> {
    const { hosts } = this.#ports.config;
    const host = hosts[this.#turn % hosts.length] ?? "";
    // One limit covers both the login and the question.
    const signal = AbortSignal.timeout(limitMs);
    try {
      return await this.#askHost(host, body, signal);
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      this.#turn += 1;
      const problem = signal.aborted ? `no answer within ${limitMs} ms` : explain(error);
      return { kind: "failed", problem: `${host}: ${problem}` };
    }
  }

  async #askHost(host: string, body: string, signal: AbortSignal): Promise<WitnessAnswer> {
    const secrets = this.#readSecrets();
    const post = (path: string, text: string): Promise<Answer> =>
      this.#post(new URL(path, host), { text, secrets, signal });
    const { user } = this.#ports.config;
    if (user !== null && this.#token === null) {
      const said = { name: user, password: secrets.password ?? "" };
      const { status, text } = await post("/v3/auth/authenticate", JSON.stringify(said));
      this.#token = status === STATUS_OK ? readEtcdToken(text) : null;
      if (this.#token === null) {
        throw new Error(`user "${user}" is refused: ${readEtcdRefusal(text) || status}`);
      }
    }
    const { status, text } = await post("/v3/kv/txn", body);
    if (status === STATUS_OK) return parseEtcdAnswer(text, this.#ports.keys);
    // etcd forgets its tokens when it restarts: the next question gets a new one.
    this.#token = null;
    throw new Error(`refused with status ${status}: ${readEtcdRefusal(text) || "no reason"}`);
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

  #post(
    url: URL,
    asked: { readonly text: string; readonly secrets: Secrets; readonly signal: AbortSignal },
  ): Promise<Answer> {
    const { text, secrets, signal } = asked;
    const { password: _, ...tls } = secrets;
    const headers = {
      "content-type": "application/json",
      "content-length": Buffer.byteLength(text),
      ...(this.#token === null ? {} : { authorization: this.#token }),
    };
    return new Promise((resolve, reject) => {
      const options = { method: "POST", agent: this.#agent, headers, signal, ...tls };
      const sent = request(url, options, (response) => {
        const chunks: Buffer[] = [];
        let bytes = 0;
        response.on("data", (chunk: Buffer) => {
          bytes += chunk.length;
          if (bytes > ANSWER_BYTES_MAX) sent.destroy(new Error("its answer is too long for etcd"));
          else chunks.push(chunk);
        });
        response.on("error", reject);
        response.on("end", () => {
          resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() });
        });
      });
      sent.on("error", reject);
      sent.end(text);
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
