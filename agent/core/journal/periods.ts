/** Sets of moments, as lists of periods of wall-clock time. */

/** From a moment up to, and without, another one. */
export interface Period {
  readonly fromWallMs: number;
  readonly untilWallMs: number;
}

/** The parts of a period that none of the others covers, in order. */
export function listGaps(period: Period, others: readonly Period[]): readonly Period[] {
  const gaps: Period[] = [];
  let fromWallMs = period.fromWallMs;
  for (const other of others.toSorted((a, b) => a.fromWallMs - b.fromWallMs)) {
    if (other.untilWallMs <= other.fromWallMs) continue;
    gaps.push({ fromWallMs, untilWallMs: Math.min(other.fromWallMs, period.untilWallMs) });
    fromWallMs = Math.max(fromWallMs, other.untilWallMs);
  }
  gaps.push({ fromWallMs, untilWallMs: period.untilWallMs });
  return gaps.filter((gap) => gap.fromWallMs < gap.untilWallMs);
}

/** The time of a finite period that at least one of the others covers. */
export function coveredMs(period: Period, others: readonly Period[]): number {
  return listGaps(period, others).reduce((ms, gap) => ms - lengthMs(gap), lengthMs(period));
}

/** The period of something that may not be over. */
export function toPeriod(span: { fromWallMs: number; untilWallMs: number | null }): Period {
  return { fromWallMs: span.fromWallMs, untilWallMs: span.untilWallMs ?? Infinity };
}

function lengthMs({ fromWallMs, untilWallMs }: Period): number {
  return untilWallMs - fromWallMs;
}
