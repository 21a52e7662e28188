/** Calls of etcd's API as the configured user, and the errors that they end in. */

import { asObject, messageOf, oneLine } from "../../../base/index.ts";
import type { WitnessAnswer, WitnessConfig } from "../../core/model/index.ts";
import {
  findEtcdRemedy,
  isEtcdError,
  parseEtcdAnswer,
  readEtcdRefusal,
  readEtcdToken,
  type WitnessKeys,
} from "../../wire/index.ts";
import { type Connection, keyOf, type Reply, readSecret } from "./connection.ts";

const STATUS_OK = 200;
const STATUS_NOT_FOUND = 404;
const PROBLEM_MAX_CHARACTERS = 300;

export type Answered = WitnessAnswer & { readonly kind: "answered" };

/** The member was reached, and did not carry out the request. */
export class Refusal extends Error {
  /** The body of the reply. */
  readonly text: string;
  /** True when every member would refuse it. */
  readonly isFinal: boolean;

  constructor(message: string, text: string, isFinal = findEtcdRemedy(text) === "giveUp") {
    super(message);
    this.text = text;
    this.isFinal = isFinal;
  }
}

/** Keeps a token for each endpoint, and logs in when one is missing or no longer valid. */
export class EtcdApi {
  readonly #config: WitnessConfig;
  /** "": this etcd has no users. */
  readonly #tokens = new Map<string, string>();
  /** A login costs etcd about 100 ms of CPU time, so a repeated request waits for the open one. */
  readonly #logins = new Map<string, Promise<string>>();

  constructor(config: WitnessConfig) {
    this.#config = config;
  }

  /** Resolves to the records after a transaction. */
  async transact(connection: Connection, body: string, keys: WitnessKeys): Promise<Answered> {
    const text = await this.call(connection, "/v3/kv/txn", body);
    const answer = parseEtcdAnswer(text, keys);
    if (answer.kind === "failed") throw new Refusal(answer.problem, text, true);
    return answer;
  }

  /** Resolves to the body of the reply; rejects with a `Refusal` or a connection's error. */
  async call(connection: Connection, path: string, body: string): Promise<string> {
    const known = this.#tokens.get(keyOf(connection.endpoint));
    const reply = await connection.send(path, body, known ?? (await this.#joinLogin(connection)));
    if (reply.status === STATUS_OK) return reply.text;
    if (findEtcdRemedy(reply.text) !== "logIn") throw refusalOf(reply);
    this.#tokens.delete(keyOf(connection.endpoint));
    const again = await connection.send(path, body, await this.#joinLogin(connection));
    if (again.status === STATUS_OK) return again.text;
    throw refusalOf(again, { isFinal: findEtcdRemedy(again.text) !== "askAnother" });
  }

  /** Gets a new token. If that fails, the old one stays in use. */
  async logIn(connection: Connection): Promise<string> {
    const { user, passwordFile } = this.#config;
    if (user === null) return "";
    const password = passwordFile === null ? "" : readSecret(passwordFile).trimEnd();
    const body = JSON.stringify({ name: user, password });
    const reply = await connection.send("/v3/auth/authenticate", body);
    const token = isEtcdError("noUsers", reply.text) ? "" : readEtcdToken(reply.text);
    if (token === null) throw refusalOf(reply, { user });
    this.#tokens.set(keyOf(connection.endpoint), token);
    return token;
  }

  #joinLogin(connection: Connection): Promise<string> {
    const key = keyOf(connection.endpoint);
    const login =
      this.#logins.get(key) ?? this.logIn(connection).finally(() => this.#logins.delete(key));
    this.#logins.set(key, login);
    return login;
  }
}

function refusalOf(
  { status, text }: Reply,
  { user, isFinal }: { user?: string; isFinal?: boolean } = {},
): Refusal {
  const what = user === undefined ? `refused with status ${status}` : `user "${user}" is refused`;
  const reason = readEtcdRefusal(text) || "no reason";
  // etcd 3.4 turns the gateway off when it is started with a configuration file.
  const hint = status === STATUS_NOT_FOUND ? "; does etcd have enable-grpc-gateway: true?" : "";
  return new Refusal(`${what}: ${reason}${hint}`, text, isFinal);
}

/** An error in one line. OpenSSL's messages name its source files, so only their reason is used. */
export function explain(error: unknown): string {
  const { reason, library } = asObject(error);
  const isOfOpenSsl = typeof reason === "string" && library !== undefined;
  return oneLine(isOfOpenSsl ? `TLS: ${reason}` : messageOf(error), PROBLEM_MAX_CHARACTERS);
}
