/**
 * Queries to etcd and its answers, in the JSON form of its API, version 3
 * (https://etcd.io/docs/v3.5/dev-guide/api_grpc_gateway/). Keys and values are base64 there, and a
 * transaction either carries out all of its writes or none.
 */
import { asList, asObject, oneLine, parseJson } from "../../base/index.ts";
import {
  CAN_EXPIRE_SUFFIX,
  type NodeName,
  type WitnessAnswer,
  type WitnessQuery,
  type WitnessRecord,
  type WitnessSpace,
} from "../core/model/index.ts";

/** Keys of both nodes' records in the store. */
export interface WitnessKeys {
  readonly own: string;
  readonly peer: string;
}

const SIDES = ["own", "peer"] as const;
const REFUSAL_MAX_CHARACTERS = 300;

/** The keys of a pair. `pair` distinguishes it from others of the same name in the store. */
export function witnessKeys(
  pair: string,
  nodes: { readonly own: NodeName; readonly peer: NodeName },
): WitnessKeys {
  return { own: `/lb-cluster/${pair}/${nodes.own}`, peer: `/lb-cluster/${pair}/${nodes.peer}` };
}

/** The body of `/v3/kv/txn` for a query. The answer has both records, written or not. */
export function encodeEtcdQuery({ expected, write }: WitnessQuery, keys: WitnessKeys): string {
  const compare = SIDES.flatMap((side) => {
    const record = expected[side];
    if (record === undefined) return [];
    const key = toBase64(keys[side]);
    const is =
      record === null
        ? { target: "CREATE", create_revision: "0" }
        : { target: "VALUE", value: toBase64(encodeRecord(record)) };
    return [{ key, result: "EQUAL", ...is }];
  });
  const read = readBoth(keys);
  const puts = SIDES.flatMap((side) => {
    const record = write[side];
    if (record === undefined) return [];
    return [{ request_put: { key: toBase64(keys[side]), value: toBase64(encodeRecord(record)) } }];
  });
  return JSON.stringify({ compare, success: [...puts, ...read], failure: read });
}

/**
 * The body of a read that also tests a write. The write is never carried out, because no key has a
 * negative version. etcd refuses it as it would a real one: without permission, or under an alarm.
 */
export function encodeEtcdRead(keys: WitnessKeys): string {
  const compare = [{ key: toBase64(keys.own), result: "LESS", target: "VERSION", version: "0" }];
  const success = SIDES.map((side) => ({ request_put: { key: toBase64(keys[side]) } }));
  return JSON.stringify({ compare, success, failure: readBoth(keys) });
}

function readBoth(keys: WitnessKeys) {
  return SIDES.map((side) => ({ request_range: { key: toBase64(keys[side]) } }));
}

/** Reads size and quota from the text of `/metrics`; null: it lacks them, or there is no quota. */
export function readEtcdSpace(text: string): WitnessSpace | null {
  const read = (name: string): number =>
    Number(new RegExp(`^${name} (\\S+)$`, "m").exec(text)?.[1]);
  const usedBytes = read("etcd_mvcc_db_total_size_in_bytes");
  const quotaBytes = read("etcd_server_quota_backend_bytes");
  const isKnown = Number.isSafeInteger(usedBytes) && Number.isSafeInteger(quotaBytes);
  return isKnown && quotaBytes > 0 ? { usedBytes, quotaBytes } : null;
}

/** Reads the text of an answer to a query. */
export function parseEtcdAnswer(text: string, keys: WitnessKeys): WitnessAnswer {
  const answer = asObject(parseJson(text));
  const responses = answer["responses"];
  if (!Array.isArray(responses)) return failed("its answer is not from version 3 of the etcd API");
  const found = new Map<string, string>();
  for (const response of responses) {
    const { kvs } = asObject(asObject(response)["response_range"]);
    for (const entry of asList(kvs)) {
      const { key, value } = asObject(entry);
      found.set(fromBase64(key), fromBase64(value));
    }
  }
  const [own, peer] = SIDES.map((side) => parseRecord(found.get(keys[side])));
  if (own === undefined || peer === undefined) {
    return failed(`it holds something else under ${own === undefined ? keys.own : keys.peer}`);
  }
  return { kind: "answered", wasWritten: answer["succeeded"] === true, records: { own, peer } };
}

/** The error message in a refusal, which is JSON or plain text; "" when it has none. */
export function readEtcdRefusal(text: string): string {
  const { message, error } = asObject(parseJson(text));
  const said = [message, error].find((each) => typeof each === "string") ?? text;
  return oneLine(said.trim(), REFUSAL_MAX_CHARACTERS);
}

/**
 * What a client does after a refusal. `logIn`: get a new token. `askAnother`: this member cannot
 * answer now, but another one may, or this one soon. `giveUp`: every member would say the same.
 */
export type EtcdRemedy = "logIn" | "askAnother" | "giveUp";

/** etcd's errors have no codes of their own, so its clients match these texts too. */
const ETCD_ERRORS = {
  staleToken: /invalid auth token|revision of auth store is old|user name is empty/,
  noUsers: /authentication is not enabled/,
  noLease: /requested lease not found/,
  everywhere:
    /permission denied|authentication failed|database space exceeded|corrupt cluster|CommonName/,
} as const;

/** True if the text of a refusal is this error of etcd. */
export function isEtcdError(name: keyof typeof ETCD_ERRORS, text: string): boolean {
  return ETCD_ERRORS[name].test(readEtcdRefusal(text));
}

/** Classifies the text of a refusal (docs/develop/witness-and-fencing.md#the-client-of-etcd). */
export function findEtcdRemedy(text: string): EtcdRemedy {
  if (isEtcdError("staleToken", text)) return "logIn";
  return isEtcdError("everywhere", text) ? "giveUp" : "askAnother";
}

/** The token of an answer to `/v3/auth/authenticate`; null: there is none in it. */
export function readEtcdToken(text: string): string | null {
  const { token } = asObject(parseJson(text));
  return typeof token === "string" && token !== "" ? token : null;
}

function encodeRecord({ by, life, count, ring, right, canExpire }: WitnessRecord): string {
  return JSON.stringify({
    by,
    life: canExpire ? life + CAN_EXPIRE_SUFFIX : life,
    count,
    ring,
    right,
  });
}

/** Null when there is no record; undefined when the text is not a record of this release. */
function parseRecord(text: string | undefined): WitnessRecord | null | undefined {
  if (text === undefined) return null;
  const { by, life, count, ring, right } = asObject(parseJson(text));
  const isRight = right === "none" || right === "lease" || right === "sole";
  if (typeof by !== "string" || typeof life !== "string" || !isRight) return undefined;
  if (typeof count !== "number" || typeof ring !== "number") return undefined;
  if (!life.endsWith(CAN_EXPIRE_SUFFIX)) return { by, life, count, ring, right };
  return {
    by,
    life: life.slice(0, -CAN_EXPIRE_SUFFIX.length),
    count,
    ring,
    right,
    canExpire: true,
  };
}

function failed(problem: string): WitnessAnswer {
  return { kind: "failed", problem };
}

function toBase64(text: string): string {
  return Buffer.from(text).toString("base64");
}

function fromBase64(value: unknown): string {
  return typeof value === "string" ? Buffer.from(value, "base64").toString() : "";
}
