/** Scores and roles, which every phase computes with. */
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

/** Roles by rank: a resource in a higher role has all that the lower ones have. */
export const ROLE = { unknown: 0, stopped: 1, started: 2, unpromoted: 3, promoted: 4 } as const;

export type Role = (typeof ROLE)[keyof typeof ROLE];

const BY_NAME: ReadonlyMap<string, Role> = new Map(
  Object.entries({ ...ROLE, slave: ROLE.unpromoted, master: ROLE.promoted }),
);

/** Reads the name of a role, old names included; `unknown` for any other text. */
export function readRole(text: string | null | undefined): Role {
  return BY_NAME.get(text?.toLowerCase() ?? "") ?? ROLE.unknown;
}

/** The highest of some roles; `unknown` of none. */
export function highestRole(roles: readonly Role[]): Role {
  return roles.toSorted((a, b) => b - a)[0] ?? ROLE.unknown;
}

/** An operation that changes the role of a resource. */
export type RoleStep = "start" | "stop" | "promote" | "demote";

/**
 * The steps from one role to another. `started` and `unpromoted` are the same to an agent; but a
 * resource that is no longer promotable is restarted.
 */
export function stepsBetween(from: Role, to: Role): readonly RoleStep[] {
  const restarts = to === ROLE.started && from > ROLE.started;
  const steps: RoleStep[] = [];
  if (from === ROLE.promoted && to !== ROLE.promoted) steps.push("demote");
  if (from > ROLE.stopped && (to === ROLE.stopped || restarts)) steps.push("stop");
  if (to > ROLE.stopped && (from === ROLE.stopped || restarts)) steps.push("start");
  if (to === ROLE.promoted && from !== ROLE.promoted) steps.push("promote");
  return steps;
}

export function goesUp(task: string): task is "start" | "promote" {
  return task === "start" || task === "promote";
}

/** A table that fills itself: `make` is called once for each key, when it is first asked for. */
export function memo<Key, Value extends object>(make: (key: Key) => Value): (key: Key) => Value {
  const known = new Map<Key, Value>();
  return (key) => {
    let value = known.get(key);
    if (value === undefined) {
      value = make(key);
      known.set(key, value);
    }
    return value;
  };
}

/** A value while the phase that owns it is still making it. */
export type Draft<Value> = { -readonly [Member in keyof Value]: Value[Member] };
