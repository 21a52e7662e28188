/** Assertions of invariants. */

/** A broken invariant: the state cannot be trusted, so the process must end. Never catch it. */
export class InvariantError extends Error {
  override readonly name = "InvariantError";
}

/**
 * Ends the process through `InvariantError` when the rule does not hold; stays on in production.
 */
export function assert(holds: boolean, rule: string): asserts holds {
  if (!holds) throw new InvariantError(rule);
}

/** Closes a `switch` over a union: a case that was forgotten does not compile. */
export function assertNever(value: never): never {
  throw new InvariantError(`case not handled: ${JSON.stringify(value)}`);
}
