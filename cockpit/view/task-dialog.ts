/** The dialog that shows the plan of a command, asks for confirmation, and shows the result. */
import { h, type JSX } from "preact";
import type { Task } from "../operate/list-tasks.ts";
import type { OpenTask } from "../operate/run-task.ts";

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
      return [button("Cancel", actions.close), button(task.name, actions.agree, "main")];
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
