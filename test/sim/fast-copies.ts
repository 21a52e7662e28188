// The core copies its states with `{ ...state }` at hundreds of places. V8 gives the copies of each
// place a hidden class of their own, which makes both copying and reading slow. In the simulator's
// bundle, objects with the same keys share one copy function instead. That saves a quarter of the
// time; seeds.host.test.ts checks that the trace is the one that the unchanged sources give.

const HELPERS = `"use strict";
const __copiers = new Map();
function __copy(source) {
  const keys = Object.keys(source ?? {});
  let known = __copiers.get(keys[0]);
  if (known === undefined) __copiers.set(keys[0], (known = []));
  search: for (const one of known) {
    if (one.keys.length !== keys.length) continue;
    for (let at = keys.length - 1; at > 0; at--) if (one.keys[at] !== keys[at]) continue search;
    return one.copy(source);
  }
  // Dictionaries have ever new keys.
  if (known.length > 40) return { ...source };
  const members = keys.map((key) => JSON.stringify(key)).map((key) => key + ":from[" + key + "]");
  known.push({ keys, copy: new Function("from", "return {" + members + "}") });
  return __copy(source);
}
`;

/** Node.js 26 is faster without the helpers. */
export const NEEDS_FAST_COPIES = Number.parseInt(process.versions.node, 10) < 26;

/** With this value of `supported`, esbuild turns each spread into the calls that are replaced. */
export const WITHOUT_SPREAD = { "object-rest-spread": false };

export function withFastCopies(bundle: string): string {
  const copying = bundle.replaceAll("__spreadValues({}, ", "__copy(");
  if (copying === bundle) throw new Error("bundle: expected calls of esbuild's __spreadValues");
  return HELPERS + copying.replaceAll(/__spread(Values|Props)\(/g, "Object.assign(");
}
