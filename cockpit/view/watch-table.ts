/** What the service watch sees of each host, and when the certificates end. */
import { h, type JSX } from "preact";
import {
  describeServiceCause,
  describeSubject,
  type WatchedPath,
} from "../../agent/core/model/index.ts";
import { groupBy } from "../../base/index.ts";
import type { HostClock } from "../live/host-clock.ts";
import type { PairFacts, PairStatus } from "../live/pair-facts.ts";

const LEVELS = {
  served: ["sign good", "● Clients are served"],
  degraded: ["sign warning", "▲ Clients are served, but a part is degraded"],
  failing: ["sign bad", "✕ Clients were seen to fail"],
  unknown: ["quiet", "Nothing is known of clients: none was seen"],
} as const;

/** One column for each host. A listener has one row, and its paths have theirs while they fail. */
export function renderWatch(
  { watched = [], nodes, clients }: PairStatus,
  certificates: PairFacts["certificates"],
  clock: HostClock,
): JSX.Element | null {
  if (watched.length === 0 && certificates.size === 0) return null;
  const head = ["Path", ...nodes.map(({ name }) => name)].map((x) => h("th", { scope: "col" }, x));
  const failing = watched
    .filter(({ isFault }) => isFault)
    .map((one) => describeSubject(one.subject));
  const nameOf = ({ subject }: WatchedPath): string => {
    const name = describeSubject(subject);
    const isFolded = subject.port > 0 && !failing.includes(name);
    return isFolded ? `${subject.resource || "listener"} on port ${subject.port}` : name;
  };
  const rows = [...groupBy(watched, nameOf)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, all]) =>
      h("tr", { key: name }, [
        h("th", { scope: "row" }, name),
        nodes.map((one) => renderCell(all.filter(({ node }) => node === one.name))),
      ]),
    );
  const [tone, words] = clients ? LEVELS[clients.level] : [];
  const { good = 0, bad = 0 } = clients ?? {};
  const numbers = good + bad === 0 ? "" : `. Last minute: ${good} good answers, ${bad} errors`;
  return h("section", { class: "card watch", "aria-labelledby": "watch" }, [
    h("h2", { id: "watch" }, "What the service watch sees"),
    words === undefined ? null : h("p", { class: tone }, `${words}${numbers}`),
    rows.length === 0
      ? null
      : h("table", {}, [h("thead", {}, h("tr", {}, head)), h("tbody", {}, rows)]),
    [...certificates].map(([file, endMs]) =>
      h("p", { key: file }, [
        "Certificate ",
        h("code", {}, file),
        `: valid until ${clock.day(endMs)}`,
      ]),
    ),
  ]);
}

/** The worst of the answers, such as those for several addresses. */
function renderCell(paths: readonly WatchedPath[]): JSX.Element {
  const worst =
    paths.find(({ isFault }) => isFault) ??
    paths.find(({ outcome }) => !["ok", "quiet", "unanswered"].includes(outcome));
  if (paths.length === 0) return h("td", { class: "quiet" }, "not probed");
  if (worst === undefined) return h("td", { class: "sign good" }, "● works");
  const words = describeServiceCause(worst, worst.node);
  if (worst.isFault) return h("td", { class: "sign bad" }, `✕ ${words}`);
  return h("td", { class: "quiet" }, `${words} (not counted)`);
}
