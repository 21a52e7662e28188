/** The whole page. */

import { h, type JSX } from "preact";
import { mergeCauses } from "../../agent/core/inspection/index.ts";
import { commandOf, type Finding, listAddresses } from "../../agent/core/model/index.ts";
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
  if (findings.length === 0) return null;
  // A fault of the service has the colour of the first line: red only if that is red.
  const service = status.verdictParts.tone === "bad" ? "bad" : "warning";
  const tones = { service, failover: "warning", nothing: "off" };
  return h("section", { class: "card", "aria-labelledby": "findings" }, [
    h("h2", { id: "findings" }, "What is wrong"),
    h(
      "ul",
      { class: "findings" },
      findings.map((one) => renderFinding(one, tones[one.affects])),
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

// The buttons of the tasks, and the dialog that they open.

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
  return h("div", { class: "tasks" }, [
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

const TITLES: Readonly<Record<OpenTask["phase"], string>> = {
  planning: "Checking what it would do…",
  asking: "This would happen:",
  running: "Under way…",
  done: "Done.",
  refused: "It failed:",
};

/** Actions that the user can take. */
export interface Actions {
  open(task: Task): void;
  agree(): void;
  stop(): void;
  close(): void;
}

/** Renders the open task; Escape closes it, unless its command runs. */
function renderDialog(open: OpenTask, actions: Actions): JSX.Element {
  const { task, phase, text, hasChanged } = open;
  const onCancel = (event: Event): void => {
    event.preventDefault();
    if (phase !== "running") actions.close();
  };
  const title = hasChanged ? "The pair has changed in the meantime. Now this would happen:" : null;
  return h("dialog", { ref: showModal, tabIndex: -1, onCancel, "aria-labelledby": "task" }, [
    h("h2", { id: "task" }, task.name),
    h("p", { class: "command" }, [h("code", {}, ["lbctl", ...task.words].join(" "))]),
    h("div", { "aria-live": "polite", class: phase }, [
      h("p", {}, title ?? TITLES[phase]),
      text === "" ? null : h("pre", { tabIndex: 0 }, text.trimEnd()),
    ]),
    h("div", { class: "buttons" }, listButtons(open, actions)),
  ]);
}

function listButtons({ task, phase }: OpenTask, actions: Actions): readonly JSX.Element[] {
  const button = (text: string, onClick: () => void, kind = ""): JSX.Element =>
    h("button", { type: "button", class: kind, onClick, key: text }, text);
  switch (phase) {
    case "planning":
      return [button("Cancel", actions.close)];
    case "asking":
      return [
        button("Cancel", actions.close),
        button(task.name, actions.agree, task.isGrave === true ? "main grave" : "main"),
      ];
    case "running":
      return task.words[0] === "drill" ? [button("End the drill now", actions.stop)] : [];
    case "done":
    case "refused":
      return [button("Close", actions.close)];
  }
}

/** Keeps the focus inside the dialog. Closing returns it to the button that opened the dialog. */
function showModal(element: HTMLDialogElement | null): (() => void) | undefined {
  element?.showModal();
  return () => element?.close();
}
