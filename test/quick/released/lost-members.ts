/** What of the older value is missing or different in the newer one, which may have more. */
export function lost(older: unknown, newer: unknown, path = ""): readonly string[] {
  if (typeof older !== "object" || older === null) {
    return Object.is(older, newer) ? [] : [`${path}: ${JSON.stringify(newer)}`];
  }
  const has = typeof newer === "object" && newer !== null ? new Map(Object.entries(newer)) : null;
  if (has === null) return [`${path}: ${JSON.stringify(newer)}`];
  if (Array.isArray(older) && has.size !== older.length) return [`${path}: ${has.size} entries`];
  return Object.entries(older).flatMap(([key, value]) =>
    lost(value, has.get(key), `${path}/${key}`),
  );
}
