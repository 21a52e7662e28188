/** The dialog that shows the plan of a command, asks, and tells how it went. */
import { h, type JSX } from "preact";
import type { OpenTask } from "../operate/run-task.ts";
import type { Deeds } from "./page.ts";

const TITLES: Readonly<Record<OpenTask["phase"], string>> = {
  planning: "Checking what it would do…",
  asking: "This would happen:",
  running: "Under way…",
  done: "Done.",
  refused: "It failed:",
};

/** Renders the open task; Escape closes it, unless its command runs. */
export function renderDialog(open: OpenTask, deeds: Deeds): JSX.Element {
  const { task, phase, text, hasChanged } = open;
  const onCancel = (event: Event): void => {
    event.preventDefault();
    if (phase !== "running") deeds.close();
  };
  const title = hasChanged ? "The pair has changed in the meantime. Now this would happen:" : null;
  return h("dialog", { ref: showModal, tabIndex: -1, onCancel, "aria-labelledby": "task" }, [
    h("h2", { id: "task" }, task.name),
    h("p", { class: "command" }, [h("code", {}, ["lbctl", ...task.words].join(" "))]),
    h("div", { "aria-live": "polite", class: phase }, [
      h("p", {}, title ?? TITLES[phase]),
      text === "" ? null : h("pre", { tabIndex: 0 }, text.trimEnd()),
    ]),
    h("div", { class: "buttons" }, listButtons(open, deeds)),
  ]);
}

function listButtons({ task, phase }: OpenTask, deeds: Deeds): readonly JSX.Element[] {
  const button = (text: string, onClick: () => void, kind = ""): JSX.Element =>
    h("button", { type: "button", class: kind, onClick, key: text }, text);
  switch (phase) {
    case "planning":
      return [button("Cancel", deeds.close)];
    case "asking":
      return [button("Cancel", deeds.close), button(task.name, deeds.agree, "main")];
    case "running":
      return task.words[0] === "drill" ? [button("End the drill now", deeds.stop)] : [];
    case "done":
    case "refused":
      return [button("Close", deeds.close)];
  }
}

/** Keeps the keyboard inside the dialog; its end gives the focus back to the button behind it. */
function showModal(element: HTMLDialogElement | null): (() => void) | undefined {
  element?.showModal();
  return () => element?.close();
}
