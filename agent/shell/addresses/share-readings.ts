/**
 * Lets many callers share few readings. No caller gets a reading that began before something it
 * already knows. Callers in the same tick share one reading, because no news can arrive between
 * them. Callers that come while it is under way share the next one.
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
