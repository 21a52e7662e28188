/**
 * Turns the findings of the status into one message when a finding has lasted, and one at its end.
 * The table of codes says which are mailed, and how soon. Source:
 * docs/develop/watch-and-rating.md#mail.
 *
 *   absent ──it appears──▶ seen ──it lasts──▶ mailed ──it stays away──▶ ended
 *                            ▲                                            │
 *                            └────────────── it comes back ───────────────┘
 *
 * Both nodes follow every finding, because some show in the status of one node only. A node that
 * sends a message logs a `findingMailed` event. The node that is not the DC waits for that event,
 * and sends only what the DC has not.
 */
import { digestText, earliest, type Instant } from "../../../../base/index.ts";
import { mergeCauses } from "../../inspection/index.ts";
import { type ClusterEvent, type Finding, MAILED_AFTER_MS } from "../../model/index.ts";
import {
  isMailDeferred,
  type MailFacts,
  mailDelayOf,
  mayBeHidden,
  newsOf,
} from "./finding-mail.ts";
import type { SubjectNews } from "./read-news.ts";

/** The DC checks every 10 s, and its event may take a few seconds more. */
const AFTER_THE_DC_MS = 20_000;
/**
 * The time for which a finding has to be gone before its end is mailed, by the number of its recent
 * ends. So a flapping finding soon counts as one that lasts.
 */
const GONE_FOR_MS = [20_000, 120_000, 1_200_000, 7_200_000, 21_600_000] as const;
/** Clients meet a finding about the service, so its first few returns are each worth a message. */
const FREE_ENDS = 3;
/** Ends are recent until the finding has been gone for this long. */
const REMEMBERED_MS = 86_400_000;
/** A finding that was never mailed is forgotten sooner. After a shorter gap its time goes on. */
const GAP_MAX_MS = 30_000;
/** This node may see a finding this much later than the other one has mailed it. */
const HEARD_FOR_MS = 900_000;
/** After this many ended findings with other paths, the next one of a check is mailed `later`. */
const ENDS_OF_A_CHECK_MAX = 3;
const FOLLOWED_MAX = 200;

interface Followed {
  readonly finding: Finding;
  /** Its start, moved forward by the gaps since. */
  readonly sinceAt: Instant;
  /** Null: it is present, or may be. */
  readonly goneAt: Instant | null;
  /** The key under which either node has mailed it; null: it is not mailed, or has ended. */
  readonly mailedAs: string | null;
  /** Its summary in that message, which the message about its end repeats; "": not known. */
  readonly mailedSummary: string;
  readonly endCount: number;
}

const UNMAILED = { mailedAs: null, mailedSummary: "" } as const;

/** The fields of a `findingMailed` event. */
export interface MailedNote {
  readonly key: string;
  readonly finding: string;
  readonly summary: string;
  readonly isOver: boolean;
}

/** All that is remembered of findings, by their keys. */
export interface FollowedFindings {
  readonly followed: ReadonlyMap<string, Followed>;
  /** What the other node has mailed lately, and has not ended. */
  readonly heard: ReadonlyMap<string, Heard>;
}

interface Heard {
  readonly code: string;
  readonly summary: string;
  readonly at: Instant;
}

/** Nothing is followed yet. */
export const NO_FINDINGS: FollowedFindings = { followed: new Map(), heard: new Map() };

/** What a step needs to know of the pair. */
export interface FindingsContext extends MailFacts {
  /** False for the node that leaves the first word to the DC. */
  readonly isFirst: boolean;
  readonly now: Instant;
  readonly wallAheadMs: number;
}

/** The state afterwards, the news to send, the events to log, and when to look again. */
export interface FindingsStep {
  readonly findings: FollowedFindings;
  readonly news: readonly SubjectNews[];
  readonly notes: readonly MailedNote[];
  readonly wakeAt: Instant | null;
}

/** Takes the present status, and the new events of both nodes. */
export function followFindings(
  before: FollowedFindings,
  events: readonly ClusterEvent[],
  context: FindingsContext,
): FindingsStep {
  const { status, now } = context;
  const { heard, followed: known } = takeNotes(before, events, context);
  const seen = [...observe(known, context)];
  const causes = new Map(mergeCauses(status, status.findings).map((one) => [keyOf(one), one]));
  const around = { ...context, all: seen.map(([, one]) => one) };
  const steps = seen.map(([key, one]) =>
    one.goneAt === null
      ? followPresent(key, adopt(key, one, heard, context), causes.get(key), around)
      : followGone(key, one, around),
  );
  const open = steps.filter(({ followed }) => followed.mailedAs !== null);
  // A node that has restarted knows nothing of what was mailed.
  const isMeeting = events.some(
    ({ code, node, fields }) =>
      code === "ringChanged" && node === status.localNode && fields["reason"] === "joined",
  );
  const othersCount = steps.filter(({ followed, dueAt }) => followed.mailedAs ?? dueAt).length;
  const news = steps.flatMap(({ followed, told }) => {
    if (told === undefined) return [];
    const isOver = followed.mailedAs === null;
    const atWallMs = (followed.goneAt ?? followed.sinceAt) + context.wallAheadMs;
    return newsOf(told, { isOver, atWallMs, othersCount }, status.localNode);
  });
  const noted = steps.filter((one) => one.told !== undefined || (isMeeting && open.includes(one)));
  const ended = new Set(steps.flatMap(({ ended }) => ended ?? []));
  return {
    findings: {
      followed: new Map(steps.map(({ key, followed }) => [key, followed])),
      heard: new Map(
        [...heard].filter(([key, { at }]) => now - at < HEARD_FOR_MS && !ended.has(key)),
      ),
    },
    news,
    notes: noted.map(({ key, followed: { finding, mailedAs, mailedSummary }, ended }) => ({
      key: mailedAs ?? ended ?? key,
      finding: finding.code,
      summary: mailedSummary,
      isOver: mailedAs === null,
    })),
    wakeAt: earliest(steps.flatMap(({ dueAt }) => dueAt ?? [])),
  };
}

/** Tells findings apart without their words, which may count days or seconds. */
function keyOf(finding: Finding): string {
  return digestText([checkOf(finding), finding.severity, ...(finding.paths ?? [])].join("\n"));
}

/** The check stays when the nodes swap roles, and the code does not. */
function checkOf({ code, check, node, resource }: Finding): string {
  return [check ?? code, node, resource].join("\n");
}

/** Takes what the other node has mailed. A node that returns brings its old events, too. */
function takeNotes(
  before: FollowedFindings,
  events: readonly ClusterEvent[],
  { status, now, wallAheadMs }: FindingsContext,
): FollowedFindings {
  const [heard, followed] = [new Map(before.heard), new Map(before.followed)];
  for (const { code, node, atWallMs, fields } of events) {
    if (code !== "findingMailed" || node === status.localNode) continue;
    const { key = "", finding = "", summary = "", isOver } = fields;
    if (isOver !== "true") {
      if (now + wallAheadMs - atWallMs < HEARD_FOR_MS)
        heard.set(key, { code: finding, summary, at: now });
      continue;
    }
    heard.delete(key);
    for (const [own, one] of followed) if (one.mailedAs === key) followed.set(own, end(one, now));
  }
  return { heard, followed };
}

/** Brings the followed findings up to date with the status. */
function observe(known: FollowedFindings["followed"], context: FindingsContext) {
  const { status, now } = context;
  const present = new Map(status.findings.map((one) => [keyOf(one), one]));
  const all = new Map<string, Followed>();
  for (const [key, one] of known) {
    const { finding, sinceAt, goneAt, mailedAs, endCount } = one;
    const goneMs = now - (goneAt ?? now);
    const keptMs = endCount > 0 ? REMEMBERED_MS : GAP_MAX_MS;
    if (present.has(key)) {
      const from = goneMs > GAP_MAX_MS ? now : sinceAt + goneMs;
      all.set(key, { ...one, finding: present.get(key) ?? finding, sinceAt: from, goneAt: null });
    } else if (mailedAs !== null && mayBeHidden(finding, context))
      all.set(key, { ...one, goneAt: now });
    else if (mailedAs !== null || goneMs < keptMs) all.set(key, { ...one, goneAt: goneAt ?? now });
  }
  for (const [key, finding] of present) {
    if (all.has(key) || all.size >= FOLLOWED_MAX || mailDelayOf(finding) === null) continue;
    all.set(key, { finding, sinceAt: now, goneAt: null, ...UNMAILED, endCount: 0 });
  }
  return all;
}

/** Some findings name the respective other node, so the DC's message with that code counts too. */
function adopt(
  key: string,
  one: Followed,
  heard: FollowedFindings["heard"],
  { isFirst }: FindingsContext,
): Followed {
  if (one.mailedAs !== null) return one;
  const [alike = null] = [...heard].find(([, { code }]) => code === one.finding.code) ?? [];
  const mailedAs = heard.has(key) ? key : isFirst || one.finding.check ? null : alike;
  return { ...one, mailedAs, mailedSummary: heard.get(mailedAs ?? "")?.summary ?? "" };
}

interface Surroundings extends FindingsContext {
  readonly all: readonly Followed[];
}

interface Step {
  readonly key: string;
  readonly followed: Followed;
  /** The finding whose start or end is to be sent now. */
  readonly told?: Finding;
  /** The key of the message that has ended now. */
  readonly ended?: string;
  readonly dueAt?: Instant;
}

/** `cause`: the finding as people read it; undefined: it only follows from another one. */
function followPresent(
  key: string,
  followed: Followed,
  cause: Finding | undefined,
  context: Surroundings,
): Step {
  const { now, isFirst } = context;
  if (followed.mailedAs !== null) return { key, followed };
  const delayMs = mailDelayOf(followed.finding);
  if (cause === undefined || delayMs === null || isMailDeferred(cause, context))
    return { key, followed: { ...followed, sinceAt: now } };
  const { finding } = followed;
  const ended = context.all.filter(
    (one) => one !== followed && one.endCount > 0 && checkOf(one.finding) === checkOf(finding),
  );
  const waitMs = ended.length < ENDS_OF_A_CHECK_MAX ? delayMs : MAILED_AFTER_MS.later;
  const dueAt = followed.sinceAt + waitMs + (isFirst ? 0 : AFTER_THE_DC_MS);
  if (now < dueAt) return { key, followed, dueAt };
  return {
    key,
    followed: { ...followed, mailedAs: key, mailedSummary: cause.summary },
    told: cause,
  };
}

function followGone(key: string, followed: Followed, { now, isFirst, all }: Surroundings): Step {
  const { finding, goneAt, mailedAs, endCount } = followed;
  if (mailedAs === null || goneAt === null) return { key, followed };
  const countedEnds = Math.max(0, endCount - (finding.affects === "service" ? FREE_ENDS : 0));
  const goneForMs = GONE_FOR_MS[Math.min(countedEnds, GONE_FOR_MS.length - 1)] ?? 0;
  const dueAt = goneAt + goneForMs + (isFirst ? 0 : AFTER_THE_DC_MS);
  if (now < dueAt) return { key, followed, dueAt };
  const over = { key, followed: end(followed, now), ended: mailedAs };
  const isReplaced = all.some(
    (other) =>
      other.goneAt === null &&
      other.sinceAt > followed.sinceAt &&
      isWorseForm(other.finding, finding),
  );
  const summary = followed.mailedSummary || finding.summary;
  return isReplaced ? over : { ...over, told: { ...finding, summary } };
}

/**
 * A certificate that was about to expire and has expired is not resolved, nor is a warning that
 * blocks.
 */
function isWorseForm(next: Finding, before: Finding): boolean {
  if (next.node !== before.node) return false;
  if (before.paths?.length)
    return next.paths?.some((path) => before.paths?.includes(path)) === true;
  return (
    next.resource === before.resource && next.severity === "blocks" && before.severity !== "blocks"
  );
}

function end(one: Followed, now: Instant): Followed {
  return { ...one, sinceAt: now, ...UNMAILED, endCount: one.endCount + 1 };
}
