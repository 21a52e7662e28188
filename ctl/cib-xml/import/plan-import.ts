/** Plans the import of a CIB document as the configuration of this cluster. */
import {
  checkCib,
  checkSize,
  META_ATTRIBUTES,
  mapValues,
  OPERATION_DEFAULTS,
  PROPERTIES,
  type ValueDefinition,
  type ValueMapper,
} from "../../../agent/core/configuration/index.ts";
import type { Cib, NodeName, Problem } from "../../../agent/core/model/index.ts";
import { OWN_PROPERTIES } from "../read/old-names.ts";
import type { CibDocument } from "../read/read-cib-document.ts";
import { dropDangling } from "./drop-dangling.ts";
import type { ImportLine } from "./import-line.ts";
import { listCarried } from "./list-carried.ts";
import { mapNodes, type NodeMap } from "./map-nodes.ts";

/** Known names by the kind of value. Other kinds, such as parameters, may have any name. */
const KNOWN_NAMES: Readonly<Record<string, ReadonlySet<string>>> = {
  property: namesOf(PROPERTIES),
  "meta attribute": namesOf(META_ATTRIBUTES),
  "operation option": namesOf(OPERATION_DEFAULTS, ["description"]),
};

/** The new configuration, the lines of the report, and the problems to fix first. */
export interface ImportPlan {
  readonly cib: Cib;
  readonly lines: readonly ImportLine[];
  /** Empty if `cib` can become the configuration. */
  readonly problems: readonly Problem[];
}

/** The parts of a document that an import uses. */
export type ReadDocument = Pick<
  Extract<CibDocument, { readonly kind: "cib" }>,
  "input" | "notes" | "comments"
>;

/**
 * Plans the import for a cluster with these `nodes`. If they are unknown (null), the document's own
 * nodes are used. `map` renames nodes of the document.
 */
export function planImport(
  document: ReadDocument,
  target: { readonly nodes: readonly NodeName[] | null; readonly map: NodeMap },
): ImportPlan {
  const lines: ImportLine[] = document.notes.map(({ kind, subject, text, line }) => ({
    kind,
    subject,
    text: `${text} (line ${line})`,
  }));
  if (document.comments > 0) {
    const text = `${document.comments} XML comments are not kept`;
    lines.push({ kind: "dropped", subject: "comments", text });
  }
  const tell = (line: ImportLine): void => {
    lines.push(line);
  };
  const mapped = mapNodes(document.input.cib, { ...target, tell });
  const known = mapValues(mapped.cib, knownValues(tell));
  const cib = dropDangling(known, tell);
  const nodes = target.nodes ?? cib.nodes.map(({ name }) => name);
  // An unmapped node is reported only once.
  const unmapped = new Set(mapped.problems.map(({ path }) => path.replaceAll('"', "")));
  const others = checkCib(cib, nodes).filter(({ path }) => !unmapped.has(path.replaceAll('"', "")));
  const problems = [...mapped.problems, ...others, ...checkSize(cib)];
  return { cib, lines: [...listCarried(cib), ...lines], problems };
}

/** Drops unknown names, empty values, and properties that the cluster sets itself. */
function knownValues(tell: (line: ImportLine) => void): ValueMapper {
  return (values, { noun, owner }) => {
    const kept = Object.entries(values).filter(([name, value]) => {
      const subject = `${noun} ${name}${owner === "" ? "" : ` of ${owner}`}`;
      const reason = reasonToDrop(noun, { name, value });
      if (reason !== null) tell({ kind: "dropped", subject, text: reason });
      return reason === null;
    });
    return Object.fromEntries(kept);
  };
}

function reasonToDrop(
  noun: string,
  { name, value }: { readonly name: string; readonly value: string },
): string | null {
  if (noun === "property" && OWN_PROPERTIES.includes(name)) return "is set by the cluster itself";
  if (KNOWN_NAMES[noun]?.has(name) === false) return `is not known (its value: "${value}")`;
  return value === "" ? "has no value" : null;
}

function namesOf(
  definitions: readonly ValueDefinition[],
  more: readonly string[] = [],
): ReadonlySet<string> {
  return new Set([...definitions.map(({ name }) => name), ...more]);
}
