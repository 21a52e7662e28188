import { OCF_STATUS } from "../../../../../base/index.ts";
import type { Entry, Node } from "../../facts.ts";
import { ROLE } from "../../role.ts";
import { nodeNamed, type Replay, setActive } from "../reading.ts";
import { addActive } from "./active-copies.ts";
import { compareAge, listEntries } from "./entries.ts";

// A live migration is three operations: `migrate_to` on the source, `migrate_from` on the target,
// and a stop on the source. Each node records only its own part, so the records of the other end
// tell how the migration went on:
//
//   underWay --the target takes the resource over--> arrived --the source stops it--> settled
//   underWay --the target is lost, or turns out to be empty--> lost
//   underWay --one of the halves fails--> doubtful --the target turns out to be empty--> returned

/** State that a migration is in, seen from one of its halves. */
type MigrationState =
  /** The target runs the resource; whatever is left on the source has to be stopped. */
  | "arrived"
  /** The target has not taken over yet: the resource counts as active on both nodes. */
  | "underWay"
  /** The target does not run what was sent to it: the source has to begin again. */
  | "lost"
  /** A half failed, and the other end may have the resource as well. */
  | "doubtful"
  /** The first half failed and the target is empty: the source has to clean up. */
  | "returned"
  /** Other results say where the resource is. */
  | "settled";

/** News of the resource in the records of a node, since one half of its migration ended. */
type News =
  /** The node is lost, and with it whatever it had. */
  | "none"
  /** Nothing is known of the resource there, so it will be probed. */
  | "unprobed"
  /** Nothing has happened there since. */
  | "silence"
  /** The second half of the migration ended well there, or failed. */
  | ("tookOver" | "refused")
  /** The resource was stopped there, or a probe found nothing. */
  | "empty"
  /** Something else was done with it there. */
  | "other";

const { ok, notRunning, notInstalled, invalidParameter } = OCF_STATUS;
/** Exit statuses of probes of a node that does not run the resource. */
const FOUND_NOTHING: readonly number[] = [notRunning, notInstalled, invalidParameter];

/** Applies a half of a migration to the resource: to both ends, as far as they are concerned. */
export function applyMigration(replay: Replay, half: Entry, hasFailed: boolean): void {
  const { reading, resource, node } = replay;
  const { source, target } = half.record.migration ?? {};
  const other = nodeNamed(reading, half.task === "migrate_to" ? target : source);
  const state = findState(half, other, hasFailed);
  if (state === "arrived") resource.role = ROLE.stopped;
  else setActive(resource);
  if (state === "arrived" || state === "returned") {
    resource.leftBehindOn = [...resource.leftBehindOn, node];
  } else if (state === "lost") {
    resource.isFailed = true;
    resource.needsStop = true;
  } else if (state !== "settled" && other !== null) {
    addActive(reading, resource, other);
    if (state === "underWay") resource.migration = { source: node, target: other };
  }
}

function findState(half: Entry, other: Node | null, hasFailed: boolean): MigrationState {
  const here = readNews(half, half.node);
  const there = other === null ? "none" : readNews(half, other);
  if (there === "refused" || (there === "tookOver" && hasFailed)) return "doubtful";
  if (there === "silence") return hasFailed || here === "other" ? "doubtful" : "underWay";
  if (here !== "silence" || there === "unprobed") return "settled";
  if (hasFailed) return there === "empty" && half.task === "migrate_to" ? "returned" : "settled";
  return there === "tookOver" ? "arrived" : "lost";
}

function readNews(half: Entry, node: Node): News {
  const own = node.history?.resources.find(({ resource }) => resource === half.source.resource);
  const ended = own === undefined ? [] : listEntries(node, own).filter((x) => !x.isUnderWay);
  // A result that finds the resource active ends no migration.
  const telling = ended.filter(
    (x) => x.intervalMs === 0 && (x.task !== "monitor" || FOUND_NOTHING.includes(x.status)),
  );
  const last = telling.at(-1);
  const isGood = last?.status === ok || last?.status === notRunning;
  const otherHalf = telling.find((entry) => isOtherHalf(half, entry));
  if (last === otherHalf && last?.task === "migrate_from") return isGood ? "tookOver" : "refused";
  if (!node.isOnline && !node.isHeld && node !== half.node) return "none";
  if (ended.length === 0) return "unprobed";
  if (last === undefined || last === otherHalf) return "silence";
  // Where both halves are of one migration, what a node did after its half is newer than the other
  // half, even if the clocks do not tell.
  const isOfOne = otherHalf && (half.task === "migrate_from" || compareAge(half, otherHalf) <= 0);
  if (compareAge(last, half) <= 0 && !isOfOne) return "silence";
  return last.task === "monitor" || (last.task === "stop" && isGood) ? "empty" : "other";
}

/** True for the half of the same migration that the other end did. */
function isOtherHalf(half: Entry, { task, node, record }: Entry): boolean {
  if (task !== (half.task === "migrate_to" ? "migrate_from" : "migrate_to")) return false;
  const { source, target } = record.migration ?? {};
  return [source, target].includes(half.node.name) && node !== half.node;
}
