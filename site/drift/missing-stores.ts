/**
 * Finds the data that one host has never got. The files of a place and its databases each go
 * through these states, which are stored:
 *
 *   unknown ──a host that serves has some──▶ missing on the other ──a copy is seen──▶ copied
 *
 * `copied` is final while the other host stays the same, so later differences raise no alarm.
 */
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { isWithin, type MissingData } from "../../base/index.ts";
import { type Opener, openAskedPlaces, openDataProgress } from "../../migrations/index.ts";
import { DATA_PLACES_MAX } from "../inventory/find-stores.ts";
import type { Hosts } from "./compare-manifests.ts";
import type { DataSample, SampledPlace } from "./sample-stores.ts";
import { readStored, writeStored } from "./site-store.ts";

/** The names of the other host's places, which the next scan samples too. */
export const ASKED_FILE = "peer-data-places";
const RECORD_FILE = "copied-data";
/** A program brings a few files itself, so one file that both hosts have proves no copy. */
const SHARED_ENOUGH = 8;
/** A copy that keeps the time of writing is born at least this much later. */
const COPY_AFTER_MS = 1000;

type Side = MissingData["from"];

/** The databases or the other files of a place, on one host. */
interface Part {
  readonly from: Side;
  readonly place: SampledPlace;
  readonly isDatabase: boolean;
}

export interface DataComparison {
  readonly folder: string;
  readonly hosts: Hosts;
  /** The files that both hosts have had, by real path. */
  readonly common: ReadonlyMap<string, unknown>;
  /** The hosts that have a virtual IP. */
  readonly serving: readonly Side[];
  readonly peerId: string;
  readonly isPeerReverted: boolean;
  /** True during a deployment, which may yet be undone: nothing is stored. */
  readonly isProvisional: boolean;
}

export function findMissingData(given: DataComparison, nowWallMs: number): readonly MissingData[] {
  const { folder, hosts, peerId, serving } = given;
  if (hosts.here.data === undefined || hosts.there.data === undefined) return [];
  const stored = readStored(join(folder, RECORD_FILE), openDataProgress);
  const before = new Map(stored?.peerId === peerId && !given.isPeerReverted ? stored.parts : []);
  const parts = new Map(before);
  const missing = new Map<string, MissingData>();
  for (const part of listParts(hosts)) {
    const { from, place, isDatabase } = part;
    const key = `${isDatabase ? "databases" : "files"} ${place.name}`;
    const known = before.get(key);
    if (known === "copied" || missing.has(key)) continue;
    // After a move, the data is still missing where it was, and not the other way round.
    const isSource = known ? known.from === from : isOwn(place) && serving.includes(from);
    const found = isSource ? judgePart(given, part) : "unknown";
    if (found === "empty" && known) parts.delete(key);
    if (found === "copied") parts.set(key, found);
    if (found !== "missing") continue;
    const progress = known ?? { from, sinceWallMs: nowWallMs };
    const { name, path, gates } = place;
    parts.set(key, progress);
    missing.set(key, { name, path, gates, hasDatabase: isDatabase, ...progress });
  }
  const asked = hosts.there.data.places.filter(isOwn).map(({ name }) => name);
  storeIfChanged(join(folder, ASKED_FILE), openAskedPlaces, asked);
  if (!given.isProvisional)
    storeIfChanged(join(folder, RECORD_FILE), openDataProgress, {
      peerId,
      parts: [...parts].slice(-4 * DATA_PLACES_MAX),
    });
  return withoutInner([...missing.values()]);
}

function listParts(hosts: Hosts): readonly Part[] {
  return (["here", "there"] as const).flatMap((from) =>
    (hosts[from].data?.places ?? []).flatMap((place) =>
      [false, true].map((isDatabase) => ({ from, place, isDatabase })),
    ),
  );
}

function isOwn({ origin }: SampledPlace): boolean {
  return origin === "found" || origin === "guessed";
}

/** `unknown`: the other host has not sampled the place yet, or has it on shared storage. */
function judgePart(
  { hosts, common }: DataComparison,
  part: Part,
): "empty" | "unknown" | "missing" | "copied" {
  const { from, place, isDatabase } = part;
  const target = hosts[from === "here" ? "there" : "here"];
  const own = place.samples.filter((one) => one.isDatabase === isDatabase);
  const isUnlisted = !isDatabase && place.isPastLimit;
  if (own.length === 0 && !isUnlisted) return "empty";
  const other = target.data?.places.find(({ name }) => name === place.name);
  if (other === undefined) {
    const isMounted = target.itemOf(place.path)?.kind === "shared";
    return isMounted || !target.isEmpty(place.path) ? "unknown" : "missing";
  }
  if (other.origin === "shared") return "unknown";
  const theirs = other.samples.filter((one) => one.isDatabase === isDatabase);
  // The hosts have listed different parts of such a place, so only the amount can be judged.
  if (isUnlisted) return other.isPastLimit || theirs.length >= SHARED_ENOUGH ? "copied" : "missing";
  const originals = new Map(own.map((one) => [one.rest, one]));
  const copies = theirs.filter((one) => {
    const original = originals.get(one.rest);
    if (common.has(other.path + one.rest)) return true;
    return original !== undefined && (place.origin === "guessed" || isCopyOf(one, original));
  });
  const copiedBytes = sumBytes(copies.flatMap(({ rest }) => originals.get(rest) ?? []));
  return copies.length >= SHARED_ENOUGH || 2 * copiedBytes >= sumBytes(own) ? "copied" : "missing";
}

/**
 * A file that is written all the time is never seen equal on both hosts. But a copy that keeps its
 * times was last written before it was born, and during the life of the original.
 */
function isCopyOf({ digest, writtenAtMs, bornAtMs }: DataSample, original: DataSample): boolean {
  if (digest === original.digest) return true;
  const isOfOriginal = original.bornAtMs > 0 && writtenAtMs >= original.bornAtMs;
  return isOfOriginal && bornAtMs >= writtenAtMs + COPY_AFTER_MS;
}

function sumBytes(samples: readonly DataSample[]): number {
  return samples.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** A folder stands for the places in it. */
function withoutInner(all: readonly MissingData[]): readonly MissingData[] {
  const holds = (outer: MissingData, inner: MissingData): boolean =>
    outer.from === inner.from && isWithin(inner.path, outer.path);
  return [...new Map(all.map((one) => [`${one.from} ${one.path}`, one])).values()]
    .filter((one) => !all.some((outer) => outer.path !== one.path && holds(outer, one)))
    .map((one) => ({ ...one, hasDatabase: all.some((is) => is.hasDatabase && holds(one, is)) }));
}

/** A scan watches the asked names, so each write of them causes one. */
function storeIfChanged<Value>(path: string, open: Opener<Value>, value: Value): void {
  if (!isDeepStrictEqual(readStored(path, open) ?? [], value)) writeStored(path, value);
}
