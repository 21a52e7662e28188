/** The list of `lbctl backend`, and the section of `lbctl status --full`. */
import { groupBy, type ListedBackend } from "../../base/index.ts";
import { bullet, inParentheses, joinSections, titled } from "./listing-parts.ts";

/** Paths that are named for one group. */
const PATHS_SHOWN = 4;

export const NGINX_ADVICE =
  'To take a backend of nginx out, add "down" to its server line in the upstream, ' +
  "and run: lbctl resource deploy";

/** A backend as one host has it. */
export interface BackendOnHost {
  readonly node: string;
  readonly state: "enabled" | "draining" | "disabled" | "stopped" | "unknown";
  readonly health: "up" | "down" | "unknown";
  readonly open: number | null;
}

/** A backend of one group. */
export interface ShownBackend extends Pick<ListedBackend, "name" | "control"> {
  readonly resource: string;
  readonly server: string;
  readonly group: string;
  readonly paths: readonly string[];
  readonly address: string;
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
    const cellsOf = (one: ShownBackend) => [`  ${nameOf(one)}`, ...one.hosts.map(renderState)];
    const rows = [[`Backends of ${resource}`, ...head], ...own.map(cellsOf)];
    const widths = rows[0]?.map((_, at) => Math.max(...rows.map((row) => row[at]?.length ?? 0)));
    const line = (row: readonly string[] = []) =>
      row
        .map((cell, at) => cell.padEnd(widths?.[at] ?? 0))
        .join("  ")
        .trimEnd();
    const groups = splitGroups(own).flatMap((members) => [
      headingOf(members),
      ...members.map((one) => line(cellsOf(one))),
    ]);
    return [line(rows[0]), ...groups];
  });
  const notes = [
    ...nodes.flatMap(({ name, problem }) => (problem === "" ? [] : `${name}: ${problem}`)),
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

function renderState({ state, health, open }: BackendOnHost): string {
  const words = { up: ["up"], down: ["DOWN"], unknown: [] }[health];
  if (state === "stopped") return "server stopped";
  return [state, ...words, ...(open ? [`${open} open`] : [])].join(", ");
}
