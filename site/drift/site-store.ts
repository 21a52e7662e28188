/**
 * The files in which a host keeps what it knows of a site. Only the common state cannot be made
 * again, while the hosts differ.
 */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { type Opener, unlessDamaged } from "../../migrations/index.ts";

/** The folder in the state folder that has one folder for each server. */
const SITES_FOLDER = "site";
/** The `DigestCache` of the last scan. */
export const DIGESTS_FILE = "digests";
/** The manifests of both hosts. */
export const MANIFESTS = { here: "manifest", there: "peer-manifest" } as const;
/** The common state that a reverted host passes to its peer: on that host, and on the peer. */
export const RECORDS = { here: "offered-common", there: "peer-common" } as const;
/** The files in which deployments record changes of the common state. */
export const PATCH_NAME = /^deployed-(\d+)$/;

export function siteFolder(stateFolder: string, resource: string): string {
  return join(stateFolder, SITES_FOLDER, resource);
}

/**
 * Null for a file that is missing, or damaged by a crash: gzip's checksum tells. Throws for a newer
 * format, so a file is read before it is replaced.
 */
export function readStored<Value>(path: string, open: Opener<Value>): Value | null {
  return unlessDamaged(open(path, unpack(path)));
}

function unpack(path: string): unknown {
  try {
    return JSON.parse(gunzipSync(readFileSync(path)).toString());
  } catch {
    return undefined;
  }
}

/** Gives the JSON that it has stored. */
export function writeStored(path: string, value: unknown): Buffer {
  const json = Buffer.from(JSON.stringify(value));
  replaceFile(path, gzipSync(json, { level: 1 }));
  return json;
}

/** A reader gets the old contents or the new. Only root may read them. */
export function replaceFile(path: string, contents: Buffer | string): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeFileSync(`${path}.new`, contents, { mode: 0o600 });
  renameSync(`${path}.new`, path);
}
