/** The effects of a change, for `--plan`. */

import type { Effect, PlannedEffects } from "../../what-if/index.ts";
import { bullet, titled } from "../listing.ts";
import { renderDecision } from "./render-transition.ts";

/** Lines for people: what would stop, start and move, how long it usually takes, and why. */
export function renderPlan(plan: PlannedEffects): string {
  const { effects, anyway, averted, blocked } = plan;
  const isQuiet = effects.length + averted.length + blocked.length === 0;
  const sections = [
    isQuiet
      ? ["Plan: changes nothing that runs; nothing would be stopped, started or moved"]
      : ["Plan (nothing was changed):"],
    effects.map((effect) => `  * ${renderEffect(effect)}`),
    blocked.map((decision) => `  * ${renderDecision(decision)}`),
    averted.map((effect) => `  * no longer ${renderEffect({ ...effect, usual: [], why: [] })}`),
    renderTotal(plan),
    titled("With or without the change:", anyway.map(renderEffect).map(bullet)),
  ];
  return sections.flat().join("\n");
}

function renderTotal({ effects, usualTotalMs, comesToRest }: PlannedEffects): readonly string[] {
  if (!comesToRest) return ["The cluster would not become stable: it would keep planning."];
  const operations = effects.flatMap(({ usual }) => usual);
  if (usualTotalMs === null || operations.length < 2) return [];
  return [`In total this usually takes ${renderSeconds(usualTotalMs)}.`];
}

/** `stops web on ip1 (usually 0.3 s): ip1 is in standby`. */
export function renderEffect(effect: Effect): string {
  const { why = [], resource } = effect;
  const times = renderTimes(effect);
  const suffix = times === "" ? "" : ` (${times})`;
  const because = why.join("; ");
  const words = `${renderWhat(effect)}${suffix}`;
  return because === "" || resource === null ? words : `${words}: ${because}`;
}

function renderWhat({ what, resource, from, to }: Effect): string {
  switch (what) {
    case "start":
    case "promote":
      return `${what}s ${resource} on ${to}`;
    case "stop":
    case "restart":
    case "demote":
    case "reload":
      return `${what}s ${resource} on ${from}`;
    case "move":
    case "migrate":
      return `${what}s ${resource} from ${from} to ${to}`;
    case "fence":
      return `fences ${from}`;
    case "shutdown":
      return `lets ${from} leave the cluster`;
  }
}

function renderTimes({ usual }: Effect): string {
  const known = usual.flatMap(({ operation, usualMs }) =>
    usualMs === null ? [] : [{ operation, usualMs }],
  );
  const [only] = known;
  if (only === undefined) return "";
  if (usual.length === 1) return `usually ${renderSeconds(only.usualMs)}`;
  const parts = known.map(({ operation, usualMs }) => `${renderSeconds(usualMs)} to ${operation}`);
  return `usually ${parts.join(" and ")}`;
}

/** `0.3 s`; tenths are enough for a usual time. */
export function renderSeconds(ms: number): string {
  if (ms < 100) return "under 0.1 s";
  return ms < 10_000 ? `${(ms / 1000).toFixed(1)} s` : `${Math.round(ms / 1000)} s`;
}
