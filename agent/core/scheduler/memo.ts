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
