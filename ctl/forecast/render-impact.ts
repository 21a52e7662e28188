/** A line or two about the effect of a command on running resources. */

import type { Absence } from "../../agent/core/model/index.ts";
import { listWords } from "../list-words.ts";
import { renderSeconds } from "../render/transition/render-transition-plan.ts";
import type { Blow, Impact } from "./judge-impact.ts";

const NAMES_SHOWN_MAX = 6;
/** Shortest time that is shown as "at least": a shorter one would say nothing. */
const LEAST_SHOWN_MS = 100;

const VERBS: Readonly<Record<Blow["what"], string>> = {
  stop: "stops",
  restart: "restarts",
  move: "moves",
  migrate: "hands over",
  demote: "demotes",
  fence: "fences",
};

/** The effects that were asked for, in one line; "" when there are none. */
export function renderAskedFor({ blows, absence }: Impact): string {
  const asked = blows.filter(({ isAskedFor }) => isAskedFor);
  if (asked.length === 0) return "";
  const text = renderBlows(asked);
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}${renderAbsence(asked, absence)}`;
}

/** The effects that were not asked for, in one line; "" when there are none. */
export function renderSideEffects({ blows, absence }: Impact): string {
  const others = blows.filter(({ isAskedFor }) => !isAskedFor);
  if (others.length === 0) return "";
  const last = others.filter(({ isLast }) => isLast);
  const pronoun = new Set(others.map(({ resource }) => resource)).size === 1 ? "it" : "they";
  const them = last.length === others.length ? pronoun : listNames(last);
  const nowhere = last.length === 0 ? "" : `; ${them} will not run anywhere`;
  const also = others.length < blows.length ? "also " : "";
  return `this ${also}${renderBlows(others)}${renderAbsence(others, absence)}${nowhere}`;
}

/** `moves virtual_ip and webserver from ip1 to ip2; stops proxy on ip1`. */
function renderBlows(blows: readonly Blow[]): string {
  const groups = new Map<string, Blow[]>();
  for (const blow of blows) {
    const key = [blow.what, blow.from, blow.to].join(" ");
    groups.set(key, [...(groups.get(key) ?? []), blow]);
  }
  return [...groups.values()].map(renderGroup).join("; ");
}

function renderGroup(blows: readonly Blow[]): string {
  const [first] = blows;
  if (first === undefined) return "";
  const { what, from, to } = first;
  if (what === "fence") return `fences ${from}`;
  const place = what === "move" || what === "migrate" ? `from ${from} to ${to}` : `on ${from}`;
  return `${VERBS[what]} ${listNames(blows)} ${place}`;
}

function listNames(blows: readonly Blow[]): string {
  const names = [...new Set(blows.map(({ resource }) => resource ?? ""))];
  const more = names.length - NAMES_SHOWN_MAX;
  if (more > 0) return `${names.slice(0, NAMES_SHOWN_MAX).join(", ")} and ${more} more`;
  return listWords(names);
}

/** The time for which resources are away, told only where some of them come back. */
function renderAbsence(blows: readonly Blow[], absence: Absence | null): string {
  const isBack = blows.some(({ what }) => what === "move" || what === "restart");
  if (!isBack || absence === null) return "";
  if (!absence.isWhole && absence.ms < LEAST_SHOWN_MS) return "";
  const time = renderSeconds(absence.ms);
  return absence.isWhole
    ? ` (usually unavailable for ${time})`
    : ` (unavailable for at least ${time})`;
}
