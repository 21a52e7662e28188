/**
 * Finds out which pages answer at once. A log has no durations, so only probes can tell a path that
 * hangs from a long poll, and they have to be sent while the path works.
 */
import type { Instant } from "../../../base/index.ts";
import type { ProbeContext } from "./plan-probes.ts";
import { isPrompt } from "./proofs.ts";
import type { ProbeResults } from "./server-parts.ts";
import { DEGRADED, PROMPT, WINDOW } from "./thresholds.ts";
import { find, judge, listParts, type Traffic, type Watched } from "./traffic.ts";

/** A probe, and how its page has answered so far. */
export interface TimedProbe extends ProbeResults {
  readonly askedAt: Instant;
  /** See `addPromptness`. */
  readonly promptness: number;
  /** True from a request until its time is known. Some results say nothing about that. */
  readonly isUntimed: boolean;
}

/**
 * True for a page whose timeout proves nothing, because neither host has seen it answer at once.
 * `isOfBody`: only its body is late. Bodies are not timed, so the other host has to get this one.
 */
export function mayWait(context: ProbeContext | null, page: TimedProbe, isOfBody = false): boolean {
  const { key, means } = page.probe;
  if (means.kind !== "page" || context === null || context.paths.includes(means.path)) return false;
  const passesThere = context.peerPages?.[key] === "works";
  if (isOfBody && means.path !== "/" && !passesThere) return true;
  return !isPrompt(page.promptness) && !(context.peerPrompt?.includes(key) ?? passesThere);
}

/**
 * True while it is open whether a page answers at once, and that may matter: many clients use it,
 * or it hangs on the other host. The probes follow each other closely, so a long poll has to wait.
 */
export function isToBeTimed(
  page: TimedProbe,
  { context, traffic }: { readonly context: ProbeContext | null; readonly traffic: Traffic | null },
  now: Instant,
): boolean {
  const { probe, promptness, failures, askedAt } = page;
  const isCandidate = probe.lane === "page" || probe.isLearned === true;
  if (!isCandidate || isPrompt(promptness) || failures > 0) return false;
  const waitMs = promptness <= -PROMPT.most ? PROMPT.againMs : page.isUntimed ? WINDOW.pastMs : 0;
  if (now - askedAt <= waitMs) return false;
  const isWanted = context?.peerPages?.[probe.key] === "wanted" && page.told !== null;
  if (probe.isLearned || isWanted) return true;
  const { resource } = probe.subject;
  if (traffic === null || judge(find(traffic.watched, resource, null)) !== "served") return false;
  const isUsed = (meters: readonly Watched[]): boolean => {
    const usual = find(meters, resource, null)?.meter.usual ?? 0;
    return listParts(meters, probe).some(
      ({ part, meter }) =>
        part !== "" && meter.usual > 0 && 100 * meter.usual >= DEGRADED.percent * usual,
    );
  };
  return isUsed(traffic.watched) || isUsed(traffic.pages);
}
