/** Pages that have never worked are only tried, because a failed request may eject backends. */
import type { Instant } from "../../../base/index.ts";
import { isOnDemand } from "./allowed-requests.ts";
import { isWaiting } from "./page-timeouts.ts";
import type { Probe } from "./plan-probes.ts";
import { groupKeyOf, type Prober, type Turn } from "./prober-state.ts";
import { isSafeToProbe } from "./safe-probes.ts";

/** A failed request may keep backends ejected for this long: 10 s by nginx's default. */
const EJECTED_MS = 12_000;

export function hasWorked({ context }: Prober, { probe, goodAt }: Turn): boolean {
  const isChosen = probe.means.kind === "page" && probe.means.isChosen === true;
  return goodAt !== null || isChosen || context?.peerPages?.[probe.key] === "works";
}

/** True for a probe that has never worked and is not worth confirming. Its failure is no news. */
export function isTrial(prober: Prober, turn: Turn): boolean {
  const { means, isMain, lane } = turn.probe;
  // The root of a further site may be that of a retired one.
  const isSideRoot = lane === "page" && !isMain;
  const isDoubtful = means.kind === "folder" || isSideRoot || canEject(turn.probe);
  return isDoubtful && turn.told === null && !turn.hasWaited && !hasWorked(prober, turn);
}

/** True for a local application that may be a resource, which runs on the other host alone. */
export function mayRunElsewhere({ context }: Prober, { probe: { means } }: Turn): boolean {
  if (means.kind !== "members" || !means.group.isLocal) return false;
  return context?.servers.some(({ runsHere, runsThere }) => runsThere && !runsHere) === true;
}

/** True if a failed trial of another path may have ejected the backends of this page. */
export function isEjectedByTrial(prober: Prober, turn: Turn, now: Instant): boolean {
  const group = groupKeyOf(turn.probe);
  return [...prober.turns.values()].some(
    (one) =>
      one !== turn &&
      now - one.failedAt < EJECTED_MS &&
      group !== "" &&
      groupKeyOf(one.probe) === group &&
      canEject(one.probe) &&
      isTrial(prober, one),
  );
}

export function isSafe(prober: Prober, turn: Turn, now: Instant): boolean {
  const { context } = prober;
  const { key, means, subject } = turn.probe;
  if (means.kind !== "page" || means.speaks === "tcp" || context === null) return true;
  const { addresses, servers, peerPages } = context;
  const said = peerPages?.[key];
  const canPeerTry =
    servers.some(({ resource, runsThere }) => resource === subject.resource && runsThere) &&
    addresses.every(({ holder, ip }) => holder !== "there" && ip !== means.ip);
  const isActive = addresses.some(({ holder }) => holder !== "there");
  // A success from before the server's restart may have had other files and backends.
  const isStale = isActive && means.canEject === true && turn.usualMs === null;
  // The backends have accepted a request that waits, here or on the standby.
  if (isWaiting(turn) || (said === "wanted" && canPeerTry)) return true;
  return isSafeToProbe({
    canEject: means.canEject === true,
    isActive,
    peer: said === "works" || said === "fails" ? said : canPeerTry ? "pending" : "none",
    // A prefix has no past, and its requests end with the trouble of its clients.
    hasWorked:
      (isOnDemand(turn.probe) && !means.canEject) ||
      hasWorked(prober, isStale ? { ...turn, goodAt: null } : turn),
    isUsed: turn.isUsed,
    failures: turn.failures,
    waitedMs: now - turn.askedAt,
  });
}

/** True for a page that may be fetched with its body. An untried GET may eject backends. */
export function isBodyHarmless({ traffic }: Prober, { probe: { means }, wasUsed }: Turn): boolean {
  if (means.kind !== "page" || means.speaks === "tcp") return false;
  return !means.canEject || wasUsed || means.isChosen === true || traffic === null;
}

function canEject({ means }: Probe): boolean {
  return means.kind === "page" && means.canEject === true;
}
