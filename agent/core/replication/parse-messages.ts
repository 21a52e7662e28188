/** Checks a text of the peer against the shapes of the messages. */
import { asObject, parseJson } from "../../../base/index.ts";
import { explainMisfit, fitsShape, type Kind } from "../model/index.ts";
import { unpackBatch } from "./batch.ts";
import { MESSAGE_SHAPES } from "./message-shapes.ts";
import type { PeerMessage } from "./messages.ts";

/** Stands for a message that does not have its shape. */
export interface MalformedMessage {
  readonly kind: "malformed";
  /** Quotes no value, because that may be a secret. */
  readonly problem: string;
  /** For a request that the peer has passed on, the id under which it waits for the answer. */
  readonly requestId?: number;
}

/** A message as the agent gets it. */
export type ParsedMessage = Exclude<PeerMessage, { readonly kind: "batch" }> | MalformedMessage;

const SHAPES: ReadonlyMap<string, Kind<PeerMessage>> = new Map(Object.entries(MESSAGE_SHAPES));

/**
 * The messages of one text: a single one, or those of a batch. A newer peer may send more than this
 * release knows, so unknown members stay unchecked, and messages of an unknown kind are left out.
 */
export function parseMessages(text: string): readonly ParsedMessage[] {
  return checkMessage(parseJson(text));
}

function checkMessage(value: unknown): readonly ParsedMessage[] {
  const { kind, requestId } = asObject(value);
  if (typeof kind !== "string")
    return [{ kind: "malformed", problem: "a text that is no message" }];
  const shape = SHAPES.get(kind);
  if (shape === undefined) return [];
  if (fitsShape(shape, value)) {
    return value.kind === "batch" ? unpackBatch(value.rows).flatMap(checkMessage) : [value];
  }
  const problem = explainMisfit(`message "${kind}"`, shape, value) ?? "";
  const isAwaited = kind === "forward" && typeof requestId === "number";
  return [{ kind: "malformed", problem, ...(isAwaited && { requestId }) }];
}
