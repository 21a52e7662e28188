/** A configuration as a whole: read from outside, the first one, and its stamp. */

import { canonicalJson, digestText, isSameContent } from "../../../base/index.ts";
import {
  CIB,
  type Cib,
  type CibStamp,
  emptyCib,
  hasShape,
  type LastChange,
  LINEAGE_MAX,
  listShapeProblems,
  type NameValues,
  type NodeName,
  PROPERTIES,
  type Problem,
  WRITTEN_DEFAULTS,
  withDescriptions,
  withoutProperties,
} from "../model/index.ts";

/**
 * The properties that the stamp leaves out. Stored lineages and the peer have stamps without them,
 * so no existing property may enter or leave this list.
 */
const UNSTAMPED_PROPERTIES = PROPERTIES.flatMap(({ name, isNotInPacemaker }) =>
  isNotInPacemaker && name !== "drift-ignore" ? [name] : [],
);

/** A CIB, or the problems of the document. */
export type ParsedCib =
  | { readonly kind: "cib"; readonly cib: Cib }
  | { readonly kind: "damaged"; readonly problems: readonly Problem[] };

/**
 * Takes a CIB from JSON from the disk or from the peer. Checks shape and types, not meaning
 * (`checkCib` does). Members that this release does not know are refused, not dropped: they would
 * be lost silently, and the digests of the nodes would differ.
 */
export function parseCib(value: unknown): ParsedCib {
  return hasShape(CIB, value)
    ? { kind: "cib", cib: value }
    : { kind: "damaged", problems: listShapeProblems(CIB, value, "cib") };
}

/**
 * The configuration that a new cluster begins with: resources stay where they run, unless a score
 * of more than 1 speaks for the other node. Pacemaker's own default is 0, with which a resource
 * that is added, or a node that comes back, may move another one; pcs gives new clusters 1 as well.
 *
 * Either node may start first, and both may start alone: they begin with the same stamp, and any
 * configuration that was changed once is newer.
 */
export function firstCib(nodes: readonly NodeName[]): Cib {
  const resourceDefaults = { "resource-stickiness": "1" };
  return { ...emptyCib(nodes), properties: WRITTEN_DEFAULTS, resourceDefaults };
}

/**
 * The stamp of a CIB: its version and a digest of its content. Two CIBs with the same stamp were
 * changed last by the same person at the same time. The digest leaves out the lineage, and what
 * `describeUnstamped` covers.
 */
export function stampOf(cib: Cib): CibStamp {
  const plain = withDescriptions(withoutProperties(cib, UNSTAMPED_PROPERTIES), () => undefined);
  const { lineage: _lineage, alerts: _alerts, ...content } = plain;
  return { version: cib.version, digest: digestText(canonicalJson(content)) };
}

/**
 * The content that the stamp leaves out, as a hello has it. `newer` is a digest of the alerts and
 * descriptions. In `properties`, "" stands for an unset one.
 */
export function describeUnstamped(cib: Cib): {
  readonly newer: string;
  readonly properties: NameValues;
} {
  const texts = new Map<string, string>();
  withDescriptions(cib, ({ id, description }) => {
    if (description !== undefined) texts.set(id, description);
    return description;
  });
  const members = {
    ...(cib.alerts && { alerts: cib.alerts }),
    ...(texts.size > 0 && { descriptions: Object.fromEntries(texts) }),
  };
  const values = UNSTAMPED_PROPERTIES.map((name) => [name, cib.properties[name] ?? ""] as const);
  return {
    newer: digestText(canonicalJson(Object.keys(members).length === 0 ? null : members)),
    properties: Object.fromEntries(values),
  };
}

/**
 * True when the CIB is the stamped one or descends from it, as far back as its lineage goes
 * (`LINEAGE_MAX` changes). False also means "not known": an older ancestor is forgotten.
 */
export function descendsFrom(cib: Cib, stamp: CibStamp): boolean {
  return [stampOf(cib), ...cib.lineage].some((ancestor) => isSameStamp(ancestor, stamp));
}

/**
 * Digests of this configuration's ancestors, newest first. The initial configuration is left out:
 * every cluster begins with it, so it proves no common past.
 */
export function listAncestors({ lineage }: Cib): readonly string[] {
  return lineage.filter(({ version }) => version.epoch > 0).map(({ digest }) => digest);
}

/** True when both CIBs configure the same thing, whatever their versions and histories. */
export function hasSameContent(a: Cib, b: Cib): boolean {
  return contentText(a) === contentText(b);
}

/** The CIB as the next version after `previous`: epoch one up, stamp of `previous` remembered. */
export function nextVersion(cib: Cib, previous: Cib, stamp: LastChange): Cib {
  const { adminEpoch, epoch } = previous.version;
  return {
    ...cib,
    version: { adminEpoch, epoch: epoch + 1, numUpdates: 0 },
    lineage: [stampOf(previous), ...previous.lineage].slice(0, LINEAGE_MAX),
    lastChange: stamp,
  };
}

function contentText(cib: Cib): string {
  const { version: _version, lineage: _lineage, lastChange: _lastChange, ...content } = cib;
  return canonicalJson(content);
}

function isSameStamp(a: CibStamp, b: CibStamp): boolean {
  return isSameContent(a, b);
}
