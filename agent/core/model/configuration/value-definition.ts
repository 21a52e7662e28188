/** The description of a named value: a property, a meta attribute or an option. */
import { INFINITY_SCORE } from "../names.ts";

/**
 * Form that a value must have; the list is closed, so that every kind can be checked and described.
 */
export type ValueType =
  | { readonly kind: "boolean" }
  | { readonly kind: "integer"; readonly min: number; readonly max: number }
  /** A whole number from 0, or INFINITY. */
  | { readonly kind: "count" }
  | { readonly kind: "score" }
  | { readonly kind: "duration" }
  /** A duration, or -1: the cluster determines it. */
  | { readonly kind: "durationOrAuto" }
  | { readonly kind: "percentage" }
  | {
      readonly kind: "choice";
      readonly choices: readonly string[];
      /** Choices of other releases of Pacemaker, each with the choice that is stored for it. */
      readonly otherWords?: Readonly<Record<string, string>>;
    }
  /** Paths of URLs, separated by blanks. */
  | { readonly kind: "paths" }
  | { readonly kind: "portsAndPaths" }
  | { readonly kind: "text" };

/** One name that may be set, with its type and what it means to people. */
export interface ValueDefinition {
  readonly name: string;
  readonly type: ValueType;
  /** The value that applies when it is not set; "" when there is none. */
  readonly default: string;
  /** One line for people. */
  readonly description: string;
  /** Names of other releases of Pacemaker under which people may set it; it is stored as `name`. */
  readonly otherNames?: readonly string[];
}

/**
 * Reads a score or count; a text that does not begin as one gives `fallback`. Anything after the
 * digits is ignored, as in Pacemaker: its configurations say `2.0` for a priority.
 */
export function readLeadingScore<Else>(text: string | undefined, fallback: Else): number | Else {
  const [, sign, digits] = (text && /^([+-]?)(INFINITY|\d+)/i.exec(text.trim())) || [];
  if (digits === undefined) return fallback;
  const size = /^\d/.test(digits) ? Math.min(Number(digits), INFINITY_SCORE) : INFINITY_SCORE;
  return sign === "-" ? -size : size;
}
