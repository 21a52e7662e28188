/** The state of the service watch, and the evidence that changes it. */
import { canonicalJson, earliest, type Instant } from "../../../base/index.ts";
import {
  type Departure,
  type ServiceAnswer,
  type ServiceNews,
  type Standing,
  subjectKey,
  type WatchFocus,
} from "../model/index.ts";
import {
  areClientsServed,
  counterpartOf,
  isWay,
  listSuspects,
  type View,
} from "./compare-hosts.ts";
import { addAnswer, gradeOf, standingOf, type Track, trackDeadline } from "./tracks.ts";

/** Length of a burst of close questions after a subject has become suspect. */
const CLOSE_MS = 4000;
/** Most suspects that are asked closely; the others wait for their turn. */
export const SUSPECTS_MAX = 6;
/** Answers in a row after which a closed port may count as intended: about half a minute. */
const INTENDED_AFTER_ANSWERS = 40;
/** A link flaps if it has gone down this often within that time. */
const FLAPS = { losses: 2, withinMs: 20_000 } as const;

/** The evidence of both nodes, and the last verdict. */
export interface ServiceWatch {
  readonly tracks: ReadonlyMap<string, Track>;
  readonly linkLosses: readonly { readonly nic: string; readonly at: Instant }[];
  /** This node's standings, as the peer was told them. */
  readonly here: View;
  readonly there: View;
  readonly focus: WatchFocus;
  readonly closeUntilAt: Instant;
  /** Time to work out `here` and `focus` again; null: only after new evidence. */
  readonly dueAt: Instant | null;
  /** The last verdict; it outlasts its cause, for damping. */
  readonly departure: Departure | null;
  /** No verdict is made before this time, because an operator has just had the service. */
  readonly quietUntilAt: Instant;
}

/** Nothing has been asked yet. */
export const NOT_WATCHED: ServiceWatch = {
  tracks: new Map(),
  linkLosses: [],
  here: new Map(),
  there: new Map(),
  focus: { pace: "calm", suspects: [] },
  closeUntilAt: 0,
  dueAt: null,
  departure: null,
  quietUntilAt: 0,
};

/** Takes in answers to this node's questions. */
export function noteAnswers(
  watch: ServiceWatch,
  answers: readonly ServiceAnswer[],
  now: Instant,
): ServiceWatch {
  const tracks = new Map(watch.tracks);
  for (const answer of answers) {
    const key = subjectKey(answer.subject);
    if (answer.outcome === "gone") tracks.delete(key);
    else tracks.set(key, addAnswer(tracks.get(key), answer, now));
  }
  return { ...watch, tracks, dueAt: now };
}

/** Notes that the link of an address went down. */
export function noteLinkDown(watch: ServiceWatch, nic: string, now: Instant): ServiceWatch {
  const oldest = watch.linkLosses.filter((one) => one.nic === nic).at(-FLAPS.losses);
  const kept = watch.linkLosses.filter((one) => one !== oldest);
  return { ...watch, linkLosses: [...kept, { nic, at: now }], dueAt: now };
}

/** Takes in the changes of the peer's view. */
export function noteNews(watch: ServiceWatch, news: ServiceNews, now: Instant): ServiceWatch {
  const there = new Map(watch.there);
  for (const key of news.gone) there.delete(key);
  for (const one of news.changed) there.set(subjectKey(one.subject), shiftStanding(one, now));
  const { departure: told } = news;
  const departure = told === undefined ? watch.departure : told && { ...told, at: told.at + now };
  return { ...watch, there, departure, dueAt: now };
}

/** The ring has ended: the peer's view is void. */
export function watchAfterRing(watch: ServiceWatch): ServiceWatch {
  return watch.there.size === 0 ? watch : { ...watch, there: new Map(), dueAt: 0 };
}

/** Works out this node's view and its next questions; `news` is for the peer. */
export function reviewEvidence(
  watch: ServiceWatch,
  now: Instant,
): { readonly watch: ServiceWatch; readonly news: ServiceNews } {
  const linkLosses = watch.linkLosses.filter(({ at }) => now - at < FLAPS.withinMs);
  const tracks = withIntendedWays(watch);
  const standings = [
    ...[...tracks.values()].map((track) => standingOf(track, now)),
    ...linkLosses.map(({ nic }) => standingOfLink(nic, linkLosses)),
  ];
  const here = new Map(standings.map((one) => [subjectKey(one.subject), one]));
  const changed = [...here].filter(([key, one]) => !isSame(one, watch.here.get(key)));
  const { focus, closeUntilAt } = chooseFocus({ ...watch, here }, now);
  const dueAt = earliest([
    ...[...tracks.values()].map((track) => trackDeadline(track, now)),
    ...linkLosses.map(({ at }) => at + FLAPS.withinMs),
    closeUntilAt > now ? closeUntilAt : null,
  ]);
  return {
    watch: { ...watch, tracks, linkLosses, here, focus, closeUntilAt, dueAt },
    news: {
      changed: changed.map(([, one]) => shiftStanding(one, -now)),
      gone: [...watch.here.keys()].filter((key) => !here.has(key)),
    },
  };
}

/** A port that is closed between the hosts in both directions, and open to clients, is intended. */
function withIntendedWays({ tracks, here, there }: ServiceWatch): ServiceWatch["tracks"] {
  const intended = [...tracks].filter(([, track]) => {
    if (!isWay(track) || gradeOf(track) < 2 || track.best === 2) return false;
    const back = there.get(subjectKey(counterpartOf(track.subject)));
    const isServed = [here, there].some((view) => areClientsServed(view, track.subject));
    const isClosed = [track, back].every((one) => one?.outcome === "noAnswer");
    return isServed && isClosed && track.run.count >= INTENDED_AFTER_ANSWERS;
  });
  if (intended.length === 0) return tracks;
  return new Map([...tracks, ...intended.map(([key, one]) => [key, { ...one, best: 2 }] as const)]);
}

function standingOfLink(nic: string, all: ServiceWatch["linkLosses"]): Standing {
  const own = all.filter((one) => one.nic === nic);
  const subject = { kind: "link", resource: "", name: nic, port: 0 } as const;
  const base = { subject, detail: "", sinceAt: own[0]?.at ?? 0, goodAt: null };
  return own.length >= FLAPS.losses
    ? { ...base, outcome: "failing", certainty: "proven", wasBetter: true }
    : { ...base, outcome: "ok", certainty: "assumed", wasBetter: false };
}

function chooseFocus(
  { here, there, focus: before, closeUntilAt: untilAt }: ServiceWatch,
  now: Instant,
): Pick<ServiceWatch, "focus" | "closeUntilAt"> {
  const suspects = listSuspects(here, there).slice(0, SUSPECTS_MAX).toSorted();
  if (suspects.length === 0) {
    // A state that a replay has read has its own copy of the calm focus.
    return { focus: before.pace === "calm" ? before : NOT_WATCHED.focus, closeUntilAt: 0 };
  }
  const isNew = suspects.some((key) => !before.suspects.includes(key));
  const closeUntilAt = isNew ? now + CLOSE_MS : untilAt;
  const isOpen = [...here.values(), ...there.values()].some((one) => one.certainty === "failing");
  const focus: WatchFocus = { pace: isOpen || now < closeUntilAt ? "close" : "wary", suspects };
  return { focus: canonicalJson(focus) === canonicalJson(before) ? before : focus, closeUntilAt };
}

function isSame(a: Standing, b: Standing | undefined): boolean {
  if (b === undefined || a.outcome !== b.outcome || a.detail !== b.detail) return false;
  return a.certainty === b.certainty && a.wasBetter === b.wasBetter;
}

function shiftStanding(standing: Standing, byMs: number): Standing {
  const { sinceAt, goodAt } = standing;
  return { ...standing, sinceAt: sinceAt + byMs, goodAt: goodAt === null ? null : goodAt + byMs };
}
