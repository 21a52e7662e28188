/** The whole page. */
import { h, type JSX } from "preact";
import { commandOf, type Finding, listAddresses } from "../../agent/core/model/index.ts";
import { hostClock } from "../live/host-clock.ts";
import type { PairFacts, PairStatus } from "../live/pair-facts.ts";
import type { OpenTask } from "../operate/run-task.ts";
import { drawOutages } from "../outages/draw-outages.ts";
import { drawPair } from "../picture/draw-pair.ts";
import { viewPair } from "../picture/view-pair.ts";
import { type Actions, renderDialog, renderTasks } from "./task-buttons.ts";
import { renderTimeline } from "./timeline.ts";
import { renderWatch } from "./watch-table.ts";

export interface PageFacts {
  readonly pair: PairFacts;
  readonly task: OpenTask | null;
  /** Width of the page, in pixels. */
  readonly room: number;
  readonly nowMs: number;
}

/** From this width on, the timeline is shown in a column of its own. */
const WIDE_FROM = 1100;
/** Width of that column, with the gap; the same as in page.css. */
const TIMELINE_WIDTH = 436;
/** Room that a card leaves at both sides of a picture. */
const CARD_EDGES = 34;
const PICTURE_MIN = 260;

/** Renders the page, which keeps no state of its own. */
export function renderPage({ pair, task, room, nowMs }: PageFacts, actions: Actions): JSX.Element {
  const { status, lost } = pair;
  if (status === null) {
    return lost === ""
      ? h("p", { class: "quiet" }, "Asking lb-agent…")
      : h("section", { class: "card verdict bad", role: "alert" }, [h("p", {}, lost)]);
  }
  const isWide = room >= WIDE_FROM;
  const width = Math.max(PICTURE_MIN, room - CARD_EDGES - (isWide ? TIMELINE_WIDTH : 0));
  const clock = hostClock(status.timeZone);
  return h("div", { class: isWide ? "wide" : "" }, [
    h("div", {}, [
      lost === "" ? null : renderLost(clock.time(status.nowWallMs), lost),
      renderVerdict(status),
      renderFindings(status),
      renderPair(pair, status, { width, open: actions.open }),
      renderWatch(status, pair.certificates, clock),
      h("section", { class: "card", "aria-labelledby": "outages" }, [
        h("h2", { id: "outages" }, "How long clients were without service"),
        pair.past === null ? renderReading(pair) : drawOutages(pair.past, { width, nowMs, clock }),
      ]),
    ]),
    h("section", { class: "card", "aria-labelledby": "timeline" }, [
      h("h2", { id: "timeline" }, "Last 24 hours"),
      pair.timeline === null ? renderReading(pair) : renderTimeline(pair.timeline, clock),
      h("p", { class: "quiet" }, `Times are local to ${status.localNode} (${status.timeZone}).`),
      h("p", { class: "quiet" }, [
        "For earlier days: ",
        h("code", {}, "lbctl timeline --since 7d"),
      ]),
    ]),
    task === null ? null : renderDialog(task, actions),
  ]);
}

function renderPair(
  pair: PairFacts,
  status: PairStatus,
  { width, open }: { readonly width: number; readonly open: Actions["open"] },
): JSX.Element {
  return h("section", { class: "card", "aria-labelledby": "pair" }, [
    h("h2", { id: "pair" }, status.clusterName),
    drawPair(viewPair(status, pair.cib === null ? new Map() : listAddresses(pair.cib)), width),
    h("p", { class: "pending", "aria-live": "polite" }, status.pending.join("; ")),
    renderTasks(status, pair, open),
  ]);
}

function renderReading({ problem }: PairFacts): JSX.Element {
  return h("p", { class: "quiet" }, problem === "" ? "Reading…" : problem);
}

function renderLost(time: string, lost: string): JSX.Element {
  return h("section", { class: "card verdict bad", role: "alert" }, [
    h("p", {}, `No answer; showing the state as of ${time}.`),
    h("p", { class: "quiet" }, lost),
  ]);
}

const SIGNS = { good: "●", warning: "▲", bad: "✕" } as const;
const STAKES = { service: "bad", failover: "warning", nothing: "off" } as const;

/** The first line of `lbctl status`: does the service run, and what if its node fails now? */
function renderVerdict({ verdictParts }: PairStatus): JSX.Element {
  const { state, ongoing, past, tone } = verdictParts;
  return h("section", { class: `card verdict ${tone}` }, [
    h("h1", {}, [
      h("span", { class: `sign ${tone}`, "aria-hidden": true }, SIGNS[tone]),
      h("span", { "aria-live": "polite" }, state),
    ]),
    h("p", { class: "quiet" }, ongoing || past),
  ]);
}

function renderFindings({ findings }: PairStatus): JSX.Element | null {
  if (findings.length === 0) return null;
  return h("section", { class: "card", "aria-labelledby": "findings" }, [
    h("h2", { id: "findings" }, "What is wrong"),
    h("ul", { class: "findings" }, findings.map(renderFinding)),
  ]);
}

function renderFinding(finding: Finding): JSX.Element {
  const [{ code, affects, text }, found] = [finding, commandOf(finding)];
  return h("li", { class: STAKES[affects], key: `${code} ${text}` }, [
    text,
    found === null ? null : h("div", {}, [`${found.label}: `, h("code", {}, found.command)]),
  ]);
}
