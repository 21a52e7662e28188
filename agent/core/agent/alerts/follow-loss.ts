/**
 * The loss of a node is one event, although both nodes log several. The node that loses the active
 * one gathers its news until the takeover is over. The node that was away holds its own news back,
 * and drops it if the peer's events show that the peer has reported the loss.
 */
import type { Instant } from "../../../../base/index.ts";
import { findLostHost, isHostPause, readOperation } from "../../journal/index.ts";
import type { ClusterEvent } from "../../model/index.ts";
import { listAddressIds } from "../queries/addresses-elsewhere.ts";
import { isDcHere } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";
import { inOrder, isOfOutage, type SubjectNews } from "./read-news.ts";

/** The wait for a takeover; and for the nodes to meet, and the peer's events to arrive. */
const WAIT_MS = { takeover: 3000, meeting: 15_000 } as const;
/** What a node loses this soon after its own pause, it has lost by that pause. */
const AFTER_PAUSE_MS = 1000;
const GIVEN_UP: readonly string[] = ["evicted", "peerTimedOut"];
const OF_RINGS: readonly string[] = ["ringChanged", "takeoverWithheld"];

/** News that waits. */
export interface HeldNews {
  readonly dueAt: Instant;
  readonly held: readonly SubjectNews[];
}

interface LossContext {
  readonly agent: AgentState;
  /** This node's new events, and the recent ones of both nodes. */
  readonly own: readonly ClusterEvent[];
  readonly recent: readonly ClusterEvent[];
  readonly now: Instant;
}

/** What still waits, and what goes on. */
interface LossStep {
  readonly waiting: HeldNews | null;
  readonly news: readonly SubjectNews[];
}

/** Takes the news that is ready to be sent. It goes out with the message about the clients. */
export function awaitTakeover(
  before: HeldNews | null,
  news: readonly SubjectNews[],
  { own, now }: Pick<LossContext, "own" | "now">,
): LossStep {
  const hasBegun = own.some(({ fields }) => fields["reason"] === "tokenLost" && fields["peerHad"]);
  if (before === null && !hasBegun) return { waiting: null, news };
  const { dueAt = now + WAIT_MS.takeover, held = [] } = before ?? {};
  const all = [...held, ...news];
  const isOver = now >= dueAt || news.some(isOfOutage);
  return isOver ? { waiting: null, news: all } : { waiting: { dueAt, held: all }, news: [] };
}

/** Takes the news of both nodes, and holds back this node's about its own absence. */
export function awaitPeerNews(
  before: HeldNews | null,
  news: readonly SubjectNews[],
  { agent, own, recent, now }: LossContext,
): LossStep {
  const losses = own.filter((event) => isLossOfAddress(agent, event));
  const hasBegun = own.some((event) => showsAbsence(event, losses.includes(event), recent));
  if (before === null && !hasBegun) return { waiting: null, news };
  const { name } = agent.identity.local;
  const isHeld = ({ node, code, atWallMs }: SubjectNews): boolean =>
    node === name &&
    (OF_RINGS.includes(code) ||
      losses.some((one) => one.code === code && one.atWallMs === atWallMs));
  const dueAt = before?.dueAt ?? now + WAIT_MS.meeting;
  const held = [...(before?.held ?? []), ...news.filter(isHeld)];
  const others = news.filter((one) => !isHeld(one));
  // An address may be lost before the ring ends. The last meeting is then that of an older loss.
  // Its loss may also be logged after the nodes have met again, when the other news is settled.
  const hasParted = held
    .flatMap((one) => [one, ...listNear(one, recent)])
    .some(({ code }) => code === "ringChanged");
  const apart = hasParted ? listRingsOfPeerApart(name, recent) : null;
  if (apart === null && now < dueAt) return { waiting: { dueAt, held }, news: others };
  const loss = apart?.find(({ fields }) => fields["reason"] === "tokenLost");
  if (loss === undefined) return { waiting: null, news: [...held, ...others] };
  // A peer that has taken over reports the return too. Otherwise the DC does.
  const isReturnDue = isDcHere(agent) && findLostHost(inOrder(agent, recent), loss) === null;
  const kept = isReturnDue ? held.filter(({ code }) => code === "ringChanged").slice(-1) : [];
  return { waiting: null, news: [...kept, ...others] };
}

/** A monitor may miss an address before the guard reports that its lease has run out. */
function isLossOfAddress({ cib }: AgentState, event: ClusterEvent): boolean {
  const { operation, resource = "", isFailure } = readOperation(event) ?? {};
  const isMissed = operation === "monitor" && isFailure && listAddressIds(cib).includes(resource);
  return event.code === "leaseLost" || isMissed === true;
}

function showsAbsence(event: ClusterEvent, isLoss: boolean, recent: readonly ClusterEvent[]) {
  if (!isLoss && reasonOfRing(event) !== "tokenLost") return isGivenUp(event);
  // A pause that has stopped the clock leaves no event of its own.
  return listNear(event, recent).some((one) => isHostPause(one) || (isLoss && isGivenUp(one)));
}

function isGivenUp(event: ClusterEvent): boolean {
  return GIVEN_UP.includes(reasonOfRing(event));
}

function reasonOfRing({ code, fields }: ClusterEvent): string {
  return code === "ringChanged" ? (fields["reason"] ?? "") : "";
}

/** The events that the same node has logged at about that time. */
function listNear(at: Pick<ClusterEvent, "node" | "atWallMs">, recent: readonly ClusterEvent[]) {
  return recent.filter(
    ({ node, atWallMs }) => node === at.node && Math.abs(at.atWallMs - atWallMs) < AFTER_PAUSE_MS,
  );
}

/** The peer's new rings before the present one of both; null: that one is not known of both yet. */
function listRingsOfPeerApart(local: string, recent: readonly ClusterEvent[]) {
  const rings = recent.filter(({ code }) => code === "ringChanged");
  const isMeeting = ({ fields }: ClusterEvent): boolean => fields["reason"] === "joined";
  const present = rings.findLast(({ node }) => node === local);
  const [last, ...earlier] = rings.filter(({ node }) => node !== local).toReversed();
  if (!last || !isMeeting(last) || last.fields["ring"] !== present?.fields["ring"]) return null;
  const end = earlier.findIndex(isMeeting);
  return end === -1 ? earlier : earlier.slice(0, end);
}
