/** A line or two about the effect of a command on running resources. */

import type { Absence } from "../../agent/core/model/index.ts";
import { groupBy } from "../../base/index.ts";
import { listWords } from "../list-words.ts";
import { renderSeconds } from "../render/transition/render-transition-plan.ts";
import type { Disruption, Impact } from "./judge-impact.ts";

const NAMES_SHOWN_MAX = 6;
/** Shortest time that is shown as "at least": a shorter one would say nothing. */
const LEAST_SHOWN_MS = 100;

const VERBS: Readonly<Record<Disruption["what"], string>> = {
  stop: "stops",
  restart: "restarts",
  move: "moves",
  migrate: "hands over",
  demote: "demotes",
  fence: "fences",
};

/** The effects that were asked for, in one line; "" when there are none. */
export function renderAskedFor({ disruptions, absence }: Impact): string {
  const asked = disruptions.filter(({ isAskedFor }) => isAskedFor);
  if (asked.length === 0) return "";
  const text = renderDisruptions(asked);
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}${renderAbsence(asked, absence)}`;
}

/** The effects that were not asked for, in one line; "" when there are none. */
export function renderSideEffects({ disruptions, absence }: Impact): string {
  const others = disruptions.filter(({ isAskedFor }) => !isAskedFor);
  if (others.length === 0) return "";
  const last = others.filter(({ isLast }) => isLast);
  const pronoun = new Set(others.map(({ resource }) => resource)).size === 1 ? "it" : "they";
  const them = last.length === others.length ? pronoun : listNames(last);
  const nowhere = last.length === 0 ? "" : `; ${them} will not run anywhere`;
  const also = others.length < disruptions.length ? "also " : "";
  return `this ${also}${renderDisruptions(others)}${renderAbsence(others, absence)}${nowhere}`;
}

/** `moves virtual_ip and webserver from ip1 to ip2; stops proxy on ip1`. */
function renderDisruptions(disruptions: readonly Disruption[]): string {
  const groups = groupBy(disruptions, ({ what, from, to }) => [what, from, to].join(" "));
  return [...groups.values()].map(renderGroup).join("; ");
}

function renderGroup(disruptions: readonly Disruption[]): string {
  const [first] = disruptions;
  if (first === undefined) return "";
  const { what, from, to } = first;
  if (what === "fence") return `fences ${from}`;
  const place = what === "move" || what === "migrate" ? `from ${from} to ${to}` : `on ${from}`;
  return `${VERBS[what]} ${listNames(disruptions)} ${place}`;
}

function listNames(disruptions: readonly Disruption[]): string {
  const names = [...new Set(disruptions.map(({ resource }) => resource ?? ""))];
  const more = names.length - NAMES_SHOWN_MAX;
  if (more > 0) return `${names.slice(0, NAMES_SHOWN_MAX).join(", ")} and ${more} more`;
  return listWords(names);
}

/** The time for which resources are away, shown only if some of them come back. */
function renderAbsence(disruptions: readonly Disruption[], absence: Absence | null): string {
  const isBack = disruptions.some(({ what }) => what === "move" || what === "restart");
  if (!isBack || absence === null) return "";
  if (!absence.isWhole && absence.ms < LEAST_SHOWN_MS) return "";
  const time = renderSeconds(absence.ms);
  return absence.isWhole
    ? ` (usually unavailable for ${time})`
    : ` (unavailable for at least ${time})`;
}
