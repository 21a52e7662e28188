/** The one comparison of the two hosts, for the service watch, deep checks and hanging servers. */

/**
 * True if the peer is the better host: all that fails there fails here too, and more fails here.
 * With a strict subset the service never trades one fault for another:
 * docs/develop/watch-and-rating.md#deep-checks.
 */
export function isPeerBetter(
  failing: Readonly<Record<"here" | "there", readonly string[]>>,
): boolean {
  const [here, there] = [new Set(failing.here), new Set(failing.there)];
  return there.size < here.size && [...there].every((name) => here.has(name));
}
