/** The whole page. */

import { h, type JSX } from "preact";
import { mergeCauses } from "../../agent/core/inspection/index.ts";
import { commandOf, type Finding, withoutNumber } from "../../agent/core/model/index.ts";
import { groupBy } from "../../base/index.ts";
import type { TimelineLine } from "../../ctl/render/history/render-timeline.ts";
import { type HostClock, hostClock, type PairFacts, type PairStatus } from "../live/follow-pair.ts";
import {
  listCleanupTasks,
  listDrillTasks,
  listMoveTasks,
  listNodeTasks,
  listServerTasks,
  type OpenTask,
  type Task,
} from "../operate/run-task.ts";
import { drawOutages } from "../outages/draw-outages.ts";
import { drawPair } from "../picture/draw-pair.ts";
import { SIGNS } from "../picture/view-clients.ts";
import { viewPair } from "../picture/view-pair.ts";
import { type Actions, renderDialog } from "./task-dialog.ts";
import { renderWatch } from "./watch-table.ts";

export interface PageFacts {
  readonly pair: PairFacts;
  readonly task: OpenTask | null;
  /** Width of the page, in pixels. */
  readonly room: number;
}

/** From this width on, the timeline is shown in a column of its own. */
const WIDE_FROM = 1100;
/** Width of that column, with the gap; the same as in page.css. */
const TIMELINE_WIDTH = 436;
/** Room that a card leaves at both sides of a picture. */
const CARD_EDGES = 34;
const PICTURE_MIN = 260;

/** Renders the page, which keeps no state of its own. */
export function renderPage({ pair, task, room }: PageFacts, actions: Actions): JSX.Element {
  const { status, lost } = pair;
  if (status === null) {
    return lost === ""
      ? h("p", { class: "quiet" }, "Asking lb-agent…")
      : h("section", { class: "card verdict bad", role: "alert" }, [h("p", {}, lost)]);
  }
  const isWide = room >= WIDE_FROM;
  const width = Math.max(PICTURE_MIN, room - CARD_EDGES - (isWide ? TIMELINE_WIDTH : 0));
  const clock = hostClock(status.timeZone);
  // The browser's clock may be wrong.
  const plot = { width, nowMs: status.nowWallMs, clock };
  return h("div", { class: isWide ? "wide" : "" }, [
    h("div", {}, [
      lost === "" ? null : renderLost(clock.time(status.nowWallMs), lost),
      renderVerdict(status),
      renderFindings(status),
      renderPair(pair, status, { width, open: actions.open }),
      renderWatch(status, pair.certificates, clock),
      h("section", { class: "card", "aria-labelledby": "outages" }, [
        h("h2", { id: "outages" }, "How long clients were without service"),
        pair.month &&
          h(
            "p",
            {},
            `In the 30 days until ${clock.time(pair.month.untilWallMs)}: ${pair.month.headline}`,
          ),
        pair.past === null ? renderReading(pair) : drawOutages(pair.past, plot),
      ]),
    ]),
    h("section", { class: "card", "aria-labelledby": "timeline" }, [
      h("span", { class: "quiet lag" }, describeLag(pair, status)),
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
    drawPair(viewPair(status), width),
    h("p", { class: "pending", "aria-live": "polite" }, status.pending.join("; ")),
    renderTasks(status, pair, open),
  ]);
}

function renderReading({ problem }: PairFacts): JSX.Element {
  return h("p", { class: "quiet" }, problem === "" ? "Reading…" : problem);
}

/** Says so while the timeline is behind the first line. */
function describeLag({ timeline, timelineAsOf, problem }: PairFacts, status: PairStatus): string {
  if (timeline === null || timelineAsOf === status.eventsKept) return "";
  return problem === "" ? "Updating…" : `Not up to date: ${problem}`;
}

function renderLost(time: string, lost: string): JSX.Element {
  return h("section", { class: "card verdict bad", role: "alert" }, [
    h("p", {}, `No answer; showing the state as of ${time}.`),
    h("p", { class: "quiet" }, lost),
  ]);
}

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

function renderFindings(status: PairStatus): JSX.Element | null {
  const findings = mergeCauses(status, status.findings);
  if (findings.length + status.failures.length === 0) return null;
  // A fault of the service has the colour of the first line: red only if that is red.
  const service = status.verdictParts.tone === "bad" ? "bad" : "warning";
  const tones = { service, failover: "warning", nothing: "off" };
  return h("section", { class: "card", "aria-labelledby": "findings" }, [
    h("h2", { id: "findings" }, "What is wrong"),
    h(
      "ul",
      { class: "findings" },
      findings.map((one) => renderFinding(one, tones[one.affects])),
      status.failures.map(renderFailure),
    ),
  ]);
}

function renderFinding(finding: Finding, tone: string): JSX.Element {
  const [{ code, text }, found] = [finding, commandOf(finding)];
  return h("li", { class: tone, key: `${code} ${text}` }, [
    text,
    found === null ? null : h("div", {}, [`${found.label}: `, h("code", {}, found.command)]),
  ]);
}

/** A failure counts towards a move until it is cleaned up, even if the resource has recovered. */
function renderFailure({ resource, operation, node }: PairStatus["failures"][number]): JSX.Element {
  const id = withoutNumber(resource);
  return h("li", { class: "off", key: `${resource} ${operation} ${node}` }, [
    `The ${operation} of ${id} has failed on ${node}`,
    h("div", {}, ["once the cause is fixed: ", h("code", {}, `lbctl resource cleanup ${id}`)]),
  ]);
}

// The timeline of both hosts, newest line first.

/** Lines that are shown at first; the others are folded away. */
const SHOWN_MAX = 200;
/** Shown in place of a host name, for events that clients noticed. */
const CLIENTS = "clients";

function renderTimeline(lines: readonly TimelineLine[], clock: HostClock): JSX.Element {
  if (lines.length === 0) return h("p", { class: "quiet" }, "Nothing has happened.");
  const [newest, earlier] = [lines.slice(-SHOWN_MAX), lines.slice(0, -SHOWN_MAX)];
  return h("div", { class: "timeline", tabIndex: 0, role: "region", "aria-label": "Timeline" }, [
    renderDays(newest, clock),
    earlier.length === 0
      ? null
      : h("details", {}, [
          h("summary", {}, `${earlier.length} earlier lines`),
          renderDays(earlier, clock),
        ]),
  ]);
}

function renderDays(lines: readonly TimelineLine[], clock: HostClock) {
  const days = groupBy(lines.toReversed(), ({ atWallMs }) => clock.day(atWallMs));
  return [...days].map(([day, own]) => [
    h("h3", { key: day }, day),
    h(
      "ol",
      { key: `${day} lines` },
      own.map(({ key, atWallMs, who, text }) =>
        h("li", { key, class: who === CLIENTS ? "outage" : "" }, [
          h("time", { dateTime: new Date(atWallMs).toISOString() }, clock.time(atWallMs)),
          h("span", { class: "who" }, who),
          h("span", {}, text),
        ]),
      ),
    ),
  ]);
}

// The buttons of the tasks.

/** Most buttons of one kind; the rest are folded away. */
const BUTTONS_MAX = 6;

/** Renders the buttons; all are disabled while the pair does not answer. */
function renderTasks(
  status: PairStatus,
  { lost, cib }: PairFacts,
  open: (task: Task) => void,
): JSX.Element {
  const button = (task: Task): JSX.Element => {
    const onClick = (): void => open(task);
    const key = task.name;
    const look = { class: task.isGrave === true ? "grave" : "", disabled: lost !== "" };
    return h("button", { type: "button", ...look, onClick, key }, `${key}…`);
  };
  const drills = listDrillTasks(status);
  const groups: readonly (readonly [string, readonly Task[]])[] = [
    ["Hosts", listNodeTasks(status)],
    ["Resources", [...listCleanupTasks(status), ...listMoveTasks(status, cib)]],
    ["Servers", listServerTasks(status)],
    ["Drills", drills],
  ];
  return h("div", { class: "tasks", tabIndex: -1 }, [
    groups
      .filter(([, tasks]) => tasks.length > 0)
      .map(([name, tasks]) =>
        h("div", { role: "group", "aria-label": name, key: name }, [
          h("span", { class: "quiet", "aria-hidden": true }, name),
          h("div", { class: "buttons" }, tasks.slice(0, BUTTONS_MAX).map(button)),
          tasks.length <= BUTTONS_MAX
            ? null
            : h("details", {}, [h("summary", {}, "More"), tasks.slice(BUTTONS_MAX).map(button)]),
        ]),
      ),
    drills.length > 0 ? null : renderDrillHint(status),
  ]);
}

function renderDrillHint({ localNode, nodes, resources }: PairStatus): JSX.Element | null {
  const other = nodes.find(({ name, isOnline }) => name !== localNode && isOnline);
  const isServing = resources.some((one) => one.clone === "" && one.nodes.includes(localNode));
  if (!isServing || other === undefined) return null;
  const text = `To try a failover, open this page on ${other.name}: the passive host measures it.`;
  return h("p", { class: "quiet" }, text);
}
