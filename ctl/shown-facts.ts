/** Makes facts safe to print, as text or as JSON. */
import { visibleLine, visibleText } from "../base/index.ts";

/**
 * The facts with each text reduced to one line, so that a stored value cannot forge a line of
 * output. Keys stay as they are.
 */
export function inLines<Facts>(facts: Facts): Facts;
export function inLines(facts: unknown): unknown {
  if (typeof facts === "string") return visibleLine(facts);
  if (Array.isArray(facts)) return facts.map((each: unknown) => inLines(each));
  if (typeof facts !== "object" || facts === null) return facts;
  if (Object.getPrototypeOf(facts) !== Object.prototype) return facts;
  return Object.fromEntries(Object.entries(facts).map(([name, value]) => [name, inLines(value)]));
}

/**
 * JSON that gives the same values when it is read back, and that a screen can show safely. With an
 * `indent` of 0 it is one line.
 */
export function renderJson(facts: unknown, indent = 2): string {
  return visibleText(JSON.stringify(facts, null, indent));
}
