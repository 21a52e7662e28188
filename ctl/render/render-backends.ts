/** The list of `lbctl backend`, and the section of `lbctl status --full`. */
import { groupBy, type ListedBackend } from "../../base/index.ts";
import { bullet, inParentheses, joinSections, titled } from "./listing-parts.ts";

/** Paths that are named for one group. */
const PATHS_SHOWN = 4;

const NGINX_ADVICE =
  'To take a backend of nginx out, add "down" to the line that this names: ' +
  "lbctl backend disable NAME";

/** A backend as one host has it. */
export interface BackendOnHost {
  readonly node: string;
  readonly state: "enabled" | "draining" | "disabled" | "stopped" | "unknown";
  /** `up`: a health check has passed. `port-open`: it accepts connections. */
  readonly health: "up" | "port-open" | "down" | "unknown";
  readonly open: number | null;
  readonly idleSeconds: number | null;
}

/** A backend of one group. */
export interface ShownBackend extends Pick<ListedBackend, "name" | "control"> {
  readonly resource: string;
  readonly server: string;
  readonly group: string;
  readonly paths: readonly string[];
  readonly address: string;
  readonly weight: number | null;
  readonly isBackup: boolean;
  /** These are "" if there is none; see `ListedBackend`. */
  readonly reason: string;
  readonly place: string;
  readonly obstacle: string;
  /** The lines and backends through which it still gets requests while it is out. */
  readonly otherRoutes: readonly string[];
  readonly hosts: readonly BackendOnHost[];
}

/** The facts of `lbctl backend`. */
export interface BackendList {
  readonly nodes: readonly {
    readonly name: string;
    readonly isActive: boolean;
    readonly problem: string;
  }[];
  readonly backends: readonly ShownBackend[];
}

/** A table for each server, with a heading for each group. */
export function renderBackends({ nodes, backends }: BackendList): string {
  const head = nodes.map(({ name, isActive }) => (isActive ? `${name} (active)` : name));
  const tables = [...groupBy(backends, ({ resource }) => resource)].map(([resource, own]) => {
    const cellsOf = (one: ShownBackend) => [
      `  ${nameOf(one)}`,
      `${one.weight ?? ""}${one.isBackup ? ", backup" : ""}`,
      ...one.hosts.map((host) => renderState(host, one)),
    ];
    const rows = [[`Backends of ${resource}`, "weight", ...head], ...own.map(cellsOf)];
    const widths = rows[0]?.map((_, at) => Math.max(...rows.map((row) => row[at]?.length ?? 0)));
    const line = (row: readonly string[] = []) =>
      row
        .map((cell, at) => cell.padEnd(widths?.[at] ?? 0))
        .join("  ")
        .trimEnd();
    const groups = splitGroups(own).flatMap((members) => [
      headingOf(members),
      ...members.flatMap((one) => [
        line(cellsOf(one)),
        ...(one.reason === "" || !one.hosts.some(isOut) ? [] : [`    reason: ${one.reason}`]),
        ...one.otherRoutes.map((route) => `    still reachable through ${route}`),
      ]),
    ]);
    return [line(rows[0]), ...groups];
  });
  const notes = [
    ...nodes.flatMap(({ name, problem }) => (problem === "" ? [] : `${name}: ${problem}`)),
    ...[...groupBy(backends, ({ obstacle }) => obstacle)].flatMap(([obstacle, [first, second]]) =>
      obstacle === ""
        ? []
        : `${first?.name}${second ? " and others" : ""} cannot be taken out: ${obstacle}`,
    ),
    ...(backends.some(({ server }) => server === "nginx") ? [NGINX_ADVICE] : []),
    ...(backends.some(({ control }) => control !== "files")
      ? ["To change one: lbctl backend drain|disable|enable NAME"]
      : []),
    ...(backends.some(({ control }) => control === "lines")
      ? ["httpd needs a few more lines for that, which the first order offers to deploy"]
      : []),
  ];
  return joinSections([...(tables.length === 0 ? [["No server has backends"]] : tables), notes]);
}

/** One line for each group, as the active host has it. */
export function backendsSection({ nodes, backends }: BackendList): readonly string[] {
  const at = Math.max(
    0,
    nodes.findIndex(({ isActive }) => isActive),
  );
  const lines = splitGroups(backends).map((members) => {
    const named = members.map(({ address, hosts }) => {
      const { state = "", health = "" } = hosts[at] ?? {};
      const words = [state, health].filter((word) =>
        ["draining", "disabled", "down"].includes(word),
      );
      return `${address}${inParentheses(words)}`;
    });
    return bullet(`${members[0]?.resource}: ${headingOf(members)}: ${named.join(", ")}`);
  });
  return titled("Backends:", lines);
}

function splitGroups(backends: readonly ShownBackend[]): readonly (readonly ShownBackend[])[] {
  return [...groupBy(backends, ({ resource, group }) => `${resource} ${group}`).values()];
}

function headingOf([first]: readonly ShownBackend[]): string {
  const { group = "", paths = [] } = first ?? {};
  const more = paths.length > PATHS_SHOWN ? [`${paths.length - PATHS_SHOWN} more`] : [];
  return `${group}${inParentheses([...paths.slice(0, PATHS_SHOWN), ...more])}`;
}

/** HAProxy's names say nothing of the address. */
function nameOf({ name, group, address }: ShownBackend): string {
  if (group === address) return address;
  return name.includes(address) ? name : `${name} (${address})`;
}

function renderState(host: BackendOnHost, { otherRoutes }: ShownBackend): string {
  const { state, health, open, idleSeconds } = host;
  if (state === "stopped") return "server stopped";
  return [
    isOut(host) && otherRoutes.length > 0 ? `${state} in part` : state,
    ...{ up: ["up"], "port-open": ["port open"], down: ["DOWN"], unknown: [] }[health],
    ...(open ? [`${open} open`] : []),
    ...(state === "draining" && idleSeconds !== null ? [`last request ${idleSeconds} s ago`] : []),
  ].join(", ");
}

function isOut({ state }: BackendOnHost): boolean {
  return state === "draining" || state === "disabled";
}
