/** The buttons of the tasks, and the dialog that they open. */
import { h, type JSX } from "preact";
import type { PairFacts, PairStatus } from "../live/pair-facts.ts";
import {
  listCleanupTasks,
  listDrillTasks,
  listMoveTasks,
  listNodeTasks,
  listServerTasks,
  type Task,
} from "../operate/list-tasks.ts";
import type { OpenTask } from "../operate/run-task.ts";

/** Most buttons of one kind; the rest are folded away. */
const BUTTONS_MAX = 6;

/** Renders the buttons; all are disabled while the pair does not answer. */
export function renderTasks(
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
export function renderDialog(open: OpenTask, actions: Actions): JSX.Element {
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
