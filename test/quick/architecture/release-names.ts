// Code for older releases stays at the edge: in the migrations, and in one file for the peer.

import { type Finding, findingAt, isTest, type SourceFile } from "./source.ts";

const PRODUCT = /^(?:agent|base|cockpit|ctl|linux|proto|resource-agents|site|xml)\//;
const EXEMPT = ["agent/core/model/oldest-peer.ts", "agent/core/model/release.ts"];

/** Blanks between two words, or the break between two lines of a comment. */
const GAP = String.raw`(?:\s|\*|//)+`;
const BY_WORDS = String.raw`\b(?:older${GAP}(?:release|peer|agent)|earlier${GAP}release)s?\b`;
/** Not a part of an IP address. The versions of other programs that are named do not match. */
const BY_NUMBER = String.raw`(?<![\d.])0\.[1-9]\d*\.0(?!\.?\d)`;

/** Places in the product that name a release, by its number or as an older one. */
export function checkReleaseNames(files: readonly SourceFile[]): readonly Finding[] {
  const pattern = new RegExp(`${BY_WORDS}|${BY_NUMBER}`, "gi");
  return files
    .filter((file) => PRODUCT.test(file.path) && !isTest(file) && !EXEMPT.includes(file.path))
    .flatMap((file) =>
      [...file.text.matchAll(pattern)].map(({ 0: found, index }) => {
        const message = `"${found}" belongs in migrations/ or in ${EXEMPT[0]}`;
        return findingAt(file, index, { rule: "releases", message });
      }),
    );
}
