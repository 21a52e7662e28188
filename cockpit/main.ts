/** The page in Cockpit: follows the pair and renders it again when something has changed. */
import { render } from "preact";
import { lbctlOf, type Permission } from "./bridge/lbctl.ts";
import { followPair, NO_FACTS } from "./live/follow-pair.ts";
import { TaskRunner } from "./operate/run-task.ts";
import { type PageFacts, renderPage } from "./view/page.ts";
import type { Actions } from "./view/task-dialog.ts";

/** Storage key of Cockpit's choice: `light`, `dark` or `auto`. */
const CHOICE = "shell:style";

const { cockpit } = window;
const lbctl = lbctlOf(cockpit);
const root = document.getElementById("page") ?? document.body;

let facts: PageFacts = { pair: NO_FACTS, task: null, room: root.clientWidth };

const runner = new TaskRunner(lbctl, (task) => change({ task }));
const actions: Actions = {
  open: (task) => void runner.open(task),
  agree: () => void runner.agree(),
  stop: () => runner.stop(),
  close: () => runner.close(),
};

followTheme();
root.replaceChildren();
change({});
const followAgain = followPair(lbctl, (news) => change({ pair: { ...facts.pair, ...news } }));
followAccess(cockpit.permission({ admin: true }));
new ResizeObserver(() => change({ room: root.clientWidth })).observe(root);

/** Starts following again when the user gains or gives up administrative access. */
function followAccess(access: Permission): void {
  let { allowed } = access;
  access.addEventListener("changed", () => {
    const isNews = allowed !== null && access.allowed !== allowed;
    allowed = access.allowed;
    if (isNews) followAgain();
  });
}

function change(news: Partial<PageFacts>): void {
  const hadFocus = root.contains(document.activeElement);
  facts = { ...facts, ...news };
  render(renderPage(facts, actions), root);
  // Keeps the focus nearby when the button that had it has gone.
  if (hadFocus && document.activeElement === document.body) {
    (root.querySelector("dialog") ?? root.querySelector<HTMLElement>(".tasks"))?.focus();
  }
}

function followTheme(): void {
  const isSystemDark = window.matchMedia("(prefers-color-scheme: dark)");
  const set = (): void => {
    const choice = window.localStorage.getItem(CHOICE) ?? "auto";
    const isDark = choice === "dark" || (choice === "auto" && isSystemDark.matches);
    document.documentElement.dataset["theme"] = isDark ? "dark" : "light";
  };
  set();
  isSystemDark.addEventListener("change", set);
  // `storage` comes from other Cockpit windows, `cockpit-style` from the one around this page.
  window.addEventListener("storage", set);
  window.addEventListener("cockpit-style", () => set());
}
