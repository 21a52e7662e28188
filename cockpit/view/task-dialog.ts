/** The dialog that shows the plan of a task, asks, and shows what the command says. */
import { h, type JSX, type TargetedEvent } from "preact";
import type { OpenTask, Task } from "../operate/run-task.ts";

const TITLES: Readonly<Record<OpenTask["phase"], string>> = {
  planning: "Checking what it would do…",
  refused: "This cannot be done now. Nothing was changed.",
  asking: "This would happen:",
  running: "Under way…",
  done: "Done.",
  failed: "It failed:",
  ended: "The drill was ended, and the pair undoes it.",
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
  const { task, phase, text, dangers, hasChanged } = open;
  const onCancel = (event: Event): void => {
    event.preventDefault();
    if (phase !== "running") actions.close();
  };
  // A browser closes the dialog at the second Escape without asking.
  const onClose = ({ currentTarget: dialog }: TargetedEvent<HTMLDialogElement>): void => {
    if (!dialog.isConnected) return;
    if (phase === "running") dialog.showModal();
    else actions.close();
  };
  const handlers = { onCancel, onClose };
  const title = hasChanged ? "The pair has changed in the meantime. Now this would happen:" : null;
  return h("dialog", { ref: showModal, tabIndex: -1, ...handlers, "aria-labelledby": "task" }, [
    h("h2", { id: "task" }, task.name),
    h("p", { class: "command" }, [h("code", {}, ["lbctl", ...task.words].join(" "))]),
    h("div", { "aria-live": "polite", class: phase }, [
      h("p", {}, title ?? TITLES[phase]),
      text === "" ? null : h("pre", { tabIndex: 0 }, text.trimEnd()),
      phase === "refused" || phase === "failed"
        ? h("p", { class: "command" }, "To add an option, run the command in a terminal.")
        : null,
    ]),
    dangers.map((danger) => h("p", { class: "danger", role: "alert" }, `Warning: ${danger}`)),
    h("div", { class: "buttons" }, listButtons(open, actions)),
  ]);
}

function listButtons({ task, phase, dangers }: OpenTask, actions: Actions): readonly JSX.Element[] {
  const button = (text: string, act: () => void, kind = ""): JSX.Element => {
    // The second click of a double click was meant for the button that was there before.
    const onClick = ({ detail: clicks }: MouseEvent): void => {
      if (clicks <= 1) act();
    };
    return h("button", { type: "button", class: kind, onClick, key: text }, text);
  };
  switch (phase) {
    case "planning":
      return [button("Cancel", actions.close)];
    case "asking":
      return [
        button("Cancel", actions.close),
        button(task.name, actions.agree, dangers.length > 0 ? "main grave" : "main"),
      ];
    case "running":
      return task.words[0] === "drill" ? [button("End the drill now", actions.stop)] : [];
    case "done":
    case "refused":
    case "failed":
    case "ended":
      return [button("Close", actions.close)];
  }
}

/** Keeps the focus inside the dialog. Closing returns it to the button that opened the dialog. */
function showModal(element: HTMLDialogElement | null): (() => void) | undefined {
  element?.showModal();
  return () => element?.close();
}
