import { INFINITY_SCORE } from "../model/index.ts";

/**
 * Adds two scores. Minus infinity wins over everything, infinity over every finite score, and sums
 * saturate at both. Source: Pacemaker Explained, "Scores".
 */
export function addScores(a: number, b: number): number {
  if (a <= -INFINITY_SCORE || b <= -INFINITY_SCORE) return -INFINITY_SCORE;
  if (a >= INFINITY_SCORE || b >= INFINITY_SCORE) return INFINITY_SCORE;
  return Math.max(-INFINITY_SCORE, Math.min(INFINITY_SCORE, a + b));
}

/** True for infinity and minus infinity: a constraint with such a score is mandatory. */
export function isInfinite(score: number): boolean {
  return Math.abs(score) >= INFINITY_SCORE;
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
