/** An outage, and its length as far as it is known. */
import type { NodeName, ResourceId } from "../model/index.ts";
import { renderSeconds } from "./event-words.ts";

/** A length is given as a range if more than this is unsure, and more than a tenth of it. */
const RANGE_LEAST_MS = 500;
/** A shorter lower bound is left out. */
const BOUND_LEAST_MS = 100;

/** The longest time that clients can have been without service. */
export interface Span {
  /** The last moment at which all was known to be well. */
  readonly fromWallMs: number;
  /** Null: it is not over. */
  readonly untilWallMs: number | null;
  /** Clients may have been served for this much of the time. */
  readonly unsureMs: number;
}

/** A period in which a previously active resource was down, or did not serve its clients. */
export interface Outage extends Span {
  /** A resource of the top level of the configuration, such as a group. */
  readonly resource: ResourceId;
  /** The node that had it. */
  readonly node: NodeName;
  /** Ids of the events that showed the beginning and the end. */
  readonly shownBy: string;
  readonly endedBy: string | null;
}

/** The latest moment at which an outage can have begun. It decides what belongs together. */
export function sureFromMs({ fromWallMs, unsureMs }: Span): number {
  return fromWallMs + unsureMs;
}

/** The span of one or more outages that overlap. */
export function joinSpans(spans: readonly Span[]): Span {
  const fromWallMs = Math.min(...spans.map((one) => one.fromWallMs));
  const ends = spans.map((one) => one.untilWallMs);
  const unsureMs = Math.min(...spans.map(sureFromMs)) - fromWallMs;
  const untilWallMs = ends.every((end) => end !== null) ? Math.max(...ends) : null;
  return { fromWallMs, untilWallMs, unsureMs };
}

/** `1.1 s`, `between 1.0 s and 11 s` or `up to 3.2 s`. A single figure is the upper bound. */
export function renderLength(mostMs: number, unsureMs: number): string {
  const [least, most] = [renderSeconds(mostMs - unsureMs), renderSeconds(mostMs)];
  if (unsureMs <= RANGE_LEAST_MS || 10 * unsureMs <= mostMs || least === most) return most;
  return mostMs - unsureMs < BOUND_LEAST_MS ? `up to ${most}` : `between ${least} and ${most}`;
}
