/**
 * The answer to a query travels compressed. Each packet costs both agents a step of the core, and
 * the list of a thousand backends would fill hundreds.
 */
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { messageOf } from "../../base/index.ts";
import type { QueryReply, QueryResult } from "../core/model/index.ts";

/** The largest answer, as a text in JSON. It also has to fit one message to the oldest peer. */
export const ANSWER_MAX_BYTES = 900 * 1024;

/** The reply that carries a result. */
export function packResult(result: QueryResult): QueryReply {
  if (result.kind === "failed") return result;
  return { kind: "answered", packedJson: deflateRawSync(result.json).toString("base64") };
}

/** An answer that is damaged or too large is a failure. */
export function unpackAnswer(packedJson: string): QueryResult {
  try {
    const limit = { maxOutputLength: ANSWER_MAX_BYTES };
    const json = inflateRawSync(Buffer.from(packedJson, "base64"), limit).toString();
    return { kind: "found", json };
  } catch (error) {
    return { kind: "failed", text: `a damaged answer: ${messageOf(error)}` };
  }
}
