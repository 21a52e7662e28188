/** The verdict, and the findings below it. */
import { h, type JSX } from "preact";
import type { Finding } from "../../agent/core/model/index.ts";
import type { PairStatus } from "../live/pair-facts.ts";

const SIGNS = { good: "●", warning: "▲", bad: "✕" } as const;
const STAKES = { service: "bad", failover: "warning", nothing: "off" } as const;

/** The first line of `lbctl status`: does the service run, and what if its node fails now? */
export function renderVerdict({ verdict, findings, lastInterruption }: PairStatus): JSX.Element {
  const stakes = findings.map(({ affects }) => affects);
  const isAmiss = stakes.includes("failover") || lastInterruption?.untilWallMs === 0;
  const tone = stakes.includes("service") ? "bad" : isAmiss ? "warning" : "good";
  // The age of the last interruption keeps changing, so screen readers must not announce it.
  const [state = "", past = ""] = verdict.split(/(?=; last interruption )/);
  return h("section", { class: `card verdict ${tone}` }, [
    h("h1", {}, [
      h("span", { class: `sign ${tone}`, "aria-hidden": true }, SIGNS[tone]),
      h("span", { "aria-live": "polite" }, state),
      past,
    ]),
  ]);
}

/** The findings, most urgent first, each with the command to run. */
export function renderFindings({ findings }: PairStatus): JSX.Element | null {
  if (findings.length === 0) return null;
  return h("section", { class: "card", "aria-labelledby": "findings" }, [
    h("h2", { id: "findings" }, "What is wrong"),
    h("ul", { class: "findings" }, findings.map(renderFinding)),
  ]);
}

function renderFinding({ code, affects, text, fix, lookAt }: Finding): JSX.Element {
  const [words, command] = fix === "" ? ["to see more: ", lookAt] : ["to fix: ", fix];
  return h("li", { class: STAKES[affects], key: `${code} ${text}` }, [
    text,
    command === "" ? null : h("div", {}, [words, h("code", {}, command)]),
  ]);
}
