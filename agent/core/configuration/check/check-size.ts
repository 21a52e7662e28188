import { canonicalJson } from "../../../../base/index.ts";
import type { Problem } from "../../model/index.ts";

/** Longest configuration, in characters of JSON: it must fit into one message to the peer. */
export const CIB_SIZE_MAX = 512 * 1024;

/** The problem of a configuration that is too large as a whole; none up to `CIB_SIZE_MAX`. */
export function checkSize(cib: unknown): readonly Problem[] {
  const { length } = canonicalJson(cib);
  if (length <= CIB_SIZE_MAX) return [];
  const found = `${length} characters of JSON`;
  const expected = `at most ${CIB_SIZE_MAX} in all; leave something out`;
  return [{ code: "too-large", path: "configuration", found, expected }];
}
