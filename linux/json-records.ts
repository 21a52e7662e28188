import { isObject, parseJson } from "../base/index.ts";

/** The objects in a JSON array, as `ip -json` prints it; null when the text is not an array. */
export function parseJsonRecords(text: string): Record<string, unknown>[] | null {
  const parsed = parseJson(text);
  return Array.isArray(parsed) ? parsed.filter(isObject) : null;
}
