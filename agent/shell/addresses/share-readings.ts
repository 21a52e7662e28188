/**
 * Lets many callers share few readings. None gets a reading that is older than what it knows:
 * callers that come before another callback runs share one, because no news can have come between
 * them. Those that come while it is under way share the next.
 */
export function shareReadings<Value>(read: () => Promise<Value>): () => Promise<Value> {
  let current: { readonly reading: Promise<Value>; isFresh: boolean } | null = null;
  let next: Promise<Value> | null = null;
  const begin = (): Promise<Value> => {
    const begun = { reading: read(), isFresh: true };
    current = begun;
    next = null;
    process.nextTick(() => {
      begun.isFresh = false;
    });
    const end = (): void => {
      if (next === null) current = null;
    };
    begun.reading.then(end, end);
    return begun.reading;
  };
  return () => {
    if (current === null) return begin();
    if (current.isFresh) return current.reading;
    next ??= current.reading.then(begin, begin);
    return next;
  };
}
