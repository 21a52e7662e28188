/** Steps of a state machine, and their times. */

/** Result of a pure machine: its next state and the effects to perform, in order. */
export interface Step<State, Effect> {
  readonly state: State;
  readonly effects: readonly Effect[];
}

const NO_EFFECTS: readonly never[] = [];

/** A step that changes nothing. */
export function unchanged<State>(state: State): Step<State, never> {
  return { state, effects: NO_EFFECTS };
}

/** Runs the next part of a step on the state that the first part left, and joins the effects. */
export function andThen<State, Effect>(
  first: Step<State, Effect>,
  next: (state: State) => Step<State, Effect>,
): Step<State, Effect> {
  return joinSteps(first, next(first.state));
}

/** The state of the second step with the effects of both. Most have none: that copies nothing. */
export function joinSteps<State, Effect>(
  first: Step<State, Effect>,
  second: Step<State, Effect>,
): Step<State, Effect> {
  if (first.effects.length === 0) return second;
  if (second.effects.length === 0) return { state: second.state, effects: first.effects };
  return { state: second.state, effects: [...first.effects, ...second.effects] };
}

/** Runs several parts one after the other, each on the state that the previous one left. */
export function inTurn<State, Effect>(
  state: State,
  parts: readonly ((state: State) => Step<State, Effect>)[],
): Step<State, Effect> {
  return parts.reduce<Step<State, Effect>>(andThen, { state, effects: [] });
}

/**
 * A moment of this node's monotonic clock, in whole milliseconds. Belongs to one node and one
 * process: never sent, never stored. Messages carry durations instead.
 */
export type Instant = number;

/** The earlier of two deadlines, where null means that nothing is due. */
export function earlier(a: Instant | null, b: Instant | null): Instant | null {
  if (a === null) return b;
  return b === null ? a : Math.min(a, b);
}

/** The earliest of several deadlines; null when none is set. */
export function earliest(deadlines: readonly (Instant | null)[]): Instant | null {
  return deadlines.reduce<Instant | null>(earlier, null);
}
