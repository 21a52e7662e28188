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

/** One row for each path, one column for each host; null: nothing is watched. */
export function renderWatch(
  { watched = [], nodes }: PairStatus,
  certificates: PairFacts["certificates"],
  clock: HostClock,
): JSX.Element | null {
  if (watched.length === 0 && certificates.size === 0) return null;
  const head = ["Path", ...nodes.map(({ name }) => name)].map((x) => h("th", { scope: "col" }, x));
  const paths = [...groupBy(watched, ({ subject }) => describeSubject(subject))];
  const rows = paths
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, all]) =>
      h("tr", { key: name }, [
        h("th", { scope: "row" }, name),
        nodes.map((one) => renderCell(all.filter(({ node }) => node === one.name))),
      ]),
    );
  return h("section", { class: "card watch", "aria-labelledby": "watch" }, [
    h("h2", { id: "watch" }, "What the service watch sees"),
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
    paths.find(({ isFault }) => isFault) ?? paths.find(({ outcome }) => outcome !== "ok");
  if (paths.length === 0) return h("td", { class: "quiet" }, "not asked");
  if (worst === undefined) return h("td", { class: "sign good" }, "● works");
  const words = worst.outcome === "quiet" ? "none seen" : describeServiceCause(worst, worst.node);
  if (worst.isFault) return h("td", { class: "sign bad" }, `✕ ${words}`);
  return h("td", { class: "quiet" }, `${words} (not counted)`);
}
