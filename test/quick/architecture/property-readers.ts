// A cluster property is read through `readProperty`, which takes its type and default from the
// table. A read by a bare string would repeat both, and a misspelt name would compile.

import { PROPERTIES } from "../../../agent/core/model/index.ts";
import { type Finding, findingAt, isTest, type SourceFile } from "./source.ts";

/** Files that handle all properties in the same way, whatever they mean. */
const GENERIC = [
  "agent/core/model/configuration/read-property.ts",
  "agent/core/configuration/parse-cib.ts",
];

/** Names that only CIB files of Pacemaker have. They cannot be set, so they have no row. */
const WITHOUT_ROW = ["cluster-name", "default-action-timeout"];

const NAMES = new Set(PROPERTIES.flatMap(({ name, otherNames = [] }) => [name, ...otherNames]));

/** A name, or a call with at most one level of calls in its arguments. */
const SOURCE = String.raw`(?<![\w$])(?<source>[\w$]+)(?:\((?:[^()]|\([^()]*\))*\))?`;
const KEY = String.raw`(?<key>"[^"]*"|[^\s\],)][^\],)]*)`;
const UNTYPED = "read(?:Boolean|Text|Integer|Score|DurationMs)";

/** `values[key]`, `readBoolean(values, key` and `{ "key": name } = values`. */
const READS = [
  String.raw`${SOURCE}(?:\?\.)?\[${KEY}`,
  String.raw`\b${UNTYPED}\(\s*(?:[\w$]+\??\.)*${SOURCE}(?: \?\? \{\})?,\s*${KEY}`,
  String.raw`(?<key>"[^"\n]*"): [a-z][^{}]*\} = (?:[\w$]+\??\.)*${SOURCE}`,
].map((pattern) => new RegExp(pattern, "dg"));

export function checkPropertyReaders(files: readonly SourceFile[]): readonly Finding[] {
  const message = "a cluster property is read by a bare string: use readProperty";
  return files
    .filter((file) => !isTest(file) && !file.path.startsWith("test/"))
    .filter((file) => !GENERIC.includes(file.path))
    .flatMap((file) =>
      READS.flatMap((pattern) => [...file.code.matchAll(pattern)])
        .filter((match) => readsProperty(file, match))
        .map((match) => findingAt(file, match.index, { rule: "properties", message })),
    );
}

function readsProperty(file: SourceFile, match: RegExpExecArray): boolean {
  const source = match.groups?.["source"] ?? "";
  const name = file.text.slice(...(match.indices?.groups?.["key"] ?? [0, 0])).replaceAll('"', "");
  if (/^properties(?:Of|At)?$/.test(source)) return !WITHOUT_ROW.includes(name);
  // Some meta attributes and parameters have the name of the property that they override.
  return NAMES.has(name) && !/^(?:meta|parameters)/.test(source);
}
