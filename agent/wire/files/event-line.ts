/** Events as lines of JSON: on the disk, and on their way to the other node. */

import { asObject, parseJson } from "../../../base/index.ts";
import type { ClusterEvent } from "../../core/model/index.ts";

/** The event as one line, without a line feed. */
export function encodeEvent(event: ClusterEvent): string {
  return JSON.stringify(event);
}

/** The event of a line; null: it is cut or damaged. */
export function decodeEvent(line: string): ClusterEvent | null {
  const found = parseJson(line);
  return isEvent(found) ? found : null;
}

function isEvent(found: unknown): found is ClusterEvent {
  const { id, node, code, atWallMs, atMonotonicMs, fields } = asObject(found);
  const texts = [id, node, code].every((text) => typeof text === "string");
  const numbers = [atWallMs, atMonotonicMs].every((number) => typeof number === "number");
  return texts && numbers && typeof fields === "object" && fields !== null;
}
