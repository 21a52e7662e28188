/** Buttons for the tasks that are possible now; each opens the plan of its command. */
import { h, type JSX } from "preact";
import type { PairStatus } from "../live/pair-facts.ts";
import {
  listCleanupTasks,
  listDrillTasks,
  listMoveTasks,
  listNodeTasks,
  type Task,
} from "../operate/list-tasks.ts";

/** Most buttons of one kind; the rest are folded away. */
const BUTTONS_MAX = 6;

/** Renders the buttons; all are disabled while the pair does not answer. */
export function renderTasks(
  status: PairStatus,
  isAnswering: boolean,
  open: (task: Task) => void,
): JSX.Element {
  const button = (task: Task): JSX.Element => {
    const onClick = (): void => open(task);
    const key = task.name;
    return h("button", { type: "button", disabled: !isAnswering, onClick, key }, `${key}…`);
  };
  const drills = listDrillTasks(status);
  const groups: readonly (readonly [string, readonly Task[]])[] = [
    ["Hosts", listNodeTasks(status)],
    ["Resources", [...listCleanupTasks(status), ...listMoveTasks(status)]],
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
