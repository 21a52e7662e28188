/** What the service watch sees of each host, and when the certificates end. */
import { h, type JSX } from "preact";
import {
  type ClientStatus,
  describeServiceCause,
  describeSubject,
  type WatchedPath,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import { compareText, groupBy } from "../../base/index.ts";
import type { HostClock, PairFacts, PairStatus } from "../live/follow-pair.ts";
import { SIGNS, viewClients } from "../picture/view-clients.ts";
import { runsOn } from "../picture/view-pair.ts";

/** The plot of answers, in pixels. It fits a phone. */
const PLOT = { minutes: 15, bar: 18, gap: 3, height: 48, label: 16 } as const;

/** What clients got, and the probes with one column for each host. */
export function renderWatch(
  status: PairStatus,
  certificates: PairFacts["certificates"],
  clock: HostClock,
): JSX.Element | null {
  const { watched = [], nodes, clients } = status;
  if (watched.length === 0 && certificates.size === 0) return null;
  const head = ["Checked", ...nodes.map(({ name }) => name)].map((x) =>
    h("th", { scope: "col" }, x),
  );
  const rows = foldRows(watched).map(([name, all]) =>
    h("tr", { key: name }, [
      h("th", { scope: "row" }, breakable(name)),
      nodes.map((one) =>
        renderCell(
          all.filter(({ node }) => node === one.name),
          status,
        ),
      ),
    ]),
  );
  const { tone, words } = viewClients(status);
  const { good = 0, bad = 0 } = clients ?? {};
  const numbers = good + bad === 0 ? "" : `. Last minute: ${good} good answers, ${bad} errors`;
  return h("section", { class: "card watch", "aria-labelledby": "watch" }, [
    h("h2", { id: "watch" }, "What the service watch sees"),
    clients ? h("p", { class: `sign ${tone}` }, `${SIGNS[tone]} ${words}${numbers}`) : null,
    drawMinutes(clients?.minutes ?? []),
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

/**
 * The rows, sorted by their names. A listener has one, and so have all backends of a server. A path
 * or a group of backends gets its own while it fails on either host.
 */
export function foldRows(watched: readonly WatchedPath[]): [string, readonly WatchedPath[]][] {
  const faults = watched.filter(({ isFault }) => isFault);
  const failing = new Set(faults.map(({ subject }) => describeSubject(subject)));
  const nameOf = ({ subject }: WatchedPath): string => {
    const { kind, resource, port } = subject;
    const name = describeSubject(subject);
    if (failing.has(name)) return name;
    if (port > 0) return `${resource || "listener"} on port ${port}`;
    const isPart = kind === "members" || kind === "answers";
    return isPart ? describeSubject({ ...subject, name: resource }) : name;
  };
  return [...groupBy(watched, nameOf)].sort(([a], [b]) => compareText(a, b));
}

/** Lets a line break between the parts of a URL, which a browser takes for one word. */
function breakable(text: string): readonly (string | JSX.Element)[] {
  const parts = text.split(/(?<=\w[./])(?=[a-z])/i);
  return parts.flatMap((part, at) => (at === 0 ? [part] : [h("wbr", {}), part]));
}

/** A bar for each minute: errors at its top, above the good answers. */
function drawMinutes(minutes: NonNullable<ClientStatus["minutes"]>): JSX.Element | null {
  if (minutes.length === 0) return null;
  const { bar, gap, height } = PLOT;
  const most = Math.max(...minutes.map(({ good, bad }) => good + bad));
  const heightOf = (count: number): number => Math.ceil(((height - 2) * count) / most);
  const bars = minutes.map(({ ago, good, bad }) => {
    const place = { x: (PLOT.minutes - 1 - ago) * bar, width: bar - gap };
    const [low, high] = [heightOf(good), heightOf(bad)];
    return h("g", { key: ago }, [
      h("title", {}, `${ago} min ago: ${good} good answers, ${bad} errors`),
      h("rect", { class: "sign good", ...place, y: height - low, height: low }),
      h("rect", { class: "sign bad", ...place, y: height - low - high, height: high }),
    ]);
  });
  const [width, y] = [PLOT.minutes * bar, height + PLOT.label - 2];
  const erring = minutes.filter(({ bad }) => bad > 0).length;
  const label = `Answers of the last 15 minutes: up to ${most} a minute, errors in ${erring}`;
  return h("svg", { role: "img", "aria-label": label, width, height: height + PLOT.label }, [
    bars,
    h("g", { class: "grid" }, [
      h("path", { d: `M0 ${height}H${width}` }),
      h("text", { x: 0, y }, "15 min ago"),
      h("text", { x: width, y, "text-anchor": "end" }, "now"),
    ]),
  ]);
}

/** The worst of the answers, such as those for several addresses. */
function renderCell(paths: readonly WatchedPath[], status: PairStatus): JSX.Element {
  const worst =
    paths.find(({ isFault }) => isFault) ??
    paths.find(({ outcome }) => !["ok", "quiet", "unanswered"].includes(outcome));
  if (paths.length === 0) return h("td", { class: "quiet" }, "not probed");
  if (worst === undefined)
    return renderBackends(paths, status) ?? h("td", { class: "sign good" }, "● works");
  const words = describeServiceCause(worst, worst.node);
  if (worst.isFault) return h("td", { class: "sign bad" }, breakable(`✕\u00a0${words}`));
  return h("td", { class: "quiet" }, breakable(`${words} (not counted)`));
}

/** A group passes its probe with one backend, and without its server. Null: that is no matter. */
function renderBackends(paths: readonly WatchedPath[], status: PairStatus): JSX.Element | null {
  const groups = paths.filter(({ subject }) => subject.kind === "members");
  const [first] = groups;
  if (first === undefined) return null;
  const { node, subject } = first;
  const server = withoutNumber(subject.resource);
  if (!runsOn(status, server, node))
    return h("td", { class: "sign off" }, `${SIGNS.off}\u00a0not in use: ${server} is stopped`);
  const down = (status.downBackends ?? [])
    .filter((one) => one.node === node && one.resource === server)
    .filter(({ name }) => groups.some((one) => name.startsWith(`${one.subject.name}/`)));
  if (down.length === 0) return null;
  const names = down.map(({ name }) => name).join(", ");
  return h("td", { class: "sign warning" }, breakable(`${SIGNS.warning}\u00a0down: ${names}`));
}
