import { canonicalJson, digestText } from "../../../base/index.ts";
import {
  type Cib,
  type CibStamp,
  type LastChange,
  LINEAGE_MAX,
  splitNewer,
} from "../model/index.ts";

/**
 * The stamp of a CIB: its version and a digest of all its content but the lineage. Two CIBs with
 * the same stamp are the same configuration, changed last by the same person at the same time.
 * Members that the first release lacks are left out, so that it computes the same stamp.
 */
export function stampOf(cib: Cib): CibStamp {
  const { lineage: _lineage, ...content } = splitNewer(cib).known;
  return { version: cib.version, digest: digestText(canonicalJson(content)) };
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
  return canonicalJson(a) === canonicalJson(b);
}
