/** Pages of docs/ that are made from the tables that the programs use. */
import {
  META_ATTRIBUTES,
  OPERATION_DEFAULTS,
  PROPERTIES,
  renderValueType,
  type ValueDefinition,
} from "../../agent/core/configuration/index.ts";
import { FINDING_CODES } from "../../agent/core/model/index.ts";
import { exampleClusterFile, listClusterFileFields } from "./cluster-file-fields.ts";
import { FINDING_MEANINGS } from "./finding-meanings.ts";
import { listPrintedObjects } from "./json-members.ts";
import { PROBLEM_CODES } from "./problem-codes.ts";

/** Kinds of values that many rows share: a row names the kind, and the page explains it once. */
const SHORT_TYPES: readonly string[] = ["duration", "score"];
const SHORT_TYPES_NOTE = [
  `- *duration*: ${renderValueType({ kind: "duration" })}`,
  `- *score*: ${renderValueType({ kind: "score" })}`,
];

export function renderClusterFileFields(): string {
  const parts = listClusterFileFields().flatMap(({ of, fields }) => [
    ...(of === null ? ["## Fields", ""] : [`## Fields of ${of}`, ""]),
    ...meaningsTable(
      "field",
      fields.map(({ name, text }) => [name, text]),
    ),
  ]);
  return page([
    "# cluster.yaml",
    "",
    "`/etc/lb-cluster/cluster.yaml` holds the settings that two nodes need to talk to each other.",
    "`lbctl cluster setup` and `join` write it. It must be identical, byte for byte, on both",
    "hosts: after an edit, copy it to the other host and restart `lb-agent` on both.",
    "",
    "```yaml",
    exampleClusterFile().trimEnd(),
    "```",
    "",
    ...parts,
  ]);
}

export function renderPropertyList(): string {
  return page([
    "# Cluster properties",
    "",
    "`lbctl property set NAME=VALUE` sets a property; an empty value restores the default. Most",
    "pairs need only the two that [install](install.md#7-the-service) sets. The names are the",
    "same as in Pacemaker, except `auto-recovery`, `drift-ignore`, `witness-backs-fencing` and",
    "those of the service watch.",
    "",
    ...SHORT_TYPES_NOTE,
    "",
    ...definitions(PROPERTIES),
  ]);
}

export function renderOptionsPage(): string {
  return page([
    "# Options of resources and operations",
    "",
    "Every resource takes the options below, in addition to the parameters of its resource agent",
    "(`lbctl resource describe AGENT`).",
    "",
    ...SHORT_TYPES_NOTE,
    "",
    "## Meta attributes",
    "",
    "Set them with `lbctl resource meta ID NAME=VALUE`, or as a default for all resources with",
    "`lbctl resource defaults update NAME=VALUE`.",
    "",
    ...definitions(META_ATTRIBUTES),
    "## Options of operations",
    "",
    "Set them with `lbctl resource update ID op monitor NAME=VALUE`, or as a default for all",
    "operations with `lbctl resource op defaults update NAME=VALUE`.",
    "",
    ...definitions(OPERATION_DEFAULTS),
  ]);
}

export function renderCodesPage(): string {
  return page([
    "# Error codes of refused commands",
    "",
    "A refused command changes nothing, prints one line for each problem, and exits with 2. In",
    "JSON and through the API each problem has a code, which stays the same from release to",
    "release. The text may change.",
    "",
    ...meaningsTable("code", Object.entries(PROBLEM_CODES)),
  ]);
}

/** The findings of `lbctl status`: what each code means, and what is at stake. */
export function renderFindingsPage(): string {
  const meanings = new Map(Object.entries(FINDING_MEANINGS));
  return page([
    "# Finding codes",
    "",
    "`lbctl status`, `mon -1` and `verify` print everything that is wrong as sentences. The JSON",
    "of `lbctl status` has the same under `findings`, with a code for each kind of problem that",
    "stays the same in every release. A finding that affects the service or the failover makes",
    "[`lbctl mon -s`](monitoring.md) warn.",
    "",
    ...table(
      ["code", "affects", "means"],
      [...FINDING_CODES].map(([code, stake]) => [`\`${code}\``, stake, meanings.get(code) ?? ""]),
    ),
  ]);
}

const STATUS_MEMBERS = [
  ["`verdict`", "the first line of the text output"],
  [
    "`verdictParts`",
    "that line as `state` and `past` (an interruption that is over), and its `tone`",
  ],
  ["`timeZone`", "the time zone of the times in `verdict`"],
  ["`findings`", "[everything that is wrong](monitoring.md#for-programs)"],
  ["`coverage`", "[which failures are covered](failures.md)"],
  ["`nodes[].host`", "[memory, load and disks](monitoring.md#memory-and-disk-space)"],
  [
    "`lastInterruption`",
    "null, or `resources`, `fromWallMs`, `untilWallMs` (0: not over), `unsureMs` and `cause`, " +
      "an event in the format of `lbctl timeline`",
  ],
  ["`eventsKept`", "changes whenever `lbctl timeline` has something new"],
];

export function renderJsonPage(): string {
  return page([
    "# JSON output",
    "",
    "With `--output-format json` a command prints its result as JSON. Members stay the same from",
    "release to release, and new ones may be added.",
    "",
    "## lbctl status",
    "",
    ...table(["member", "meaning"], STATUS_MEMBERS),
    "With `--follow`, each document is one line.",
    "",
    ...listPrintedObjects().flatMap(({ of, members }) => [
      `## ${of}`,
      "",
      ...meaningsTable("member", Object.entries(members)),
    ]),
  ]);
}

/** A page of lines that ends in one line feed. */
export function page(lines: readonly string[]): string {
  return `${lines.join("\n").trimEnd()}\n`;
}

/** A table of names, set as code, and their meanings. */
function meaningsTable(noun: string, entries: readonly [string, string][]): readonly string[] {
  const rows = entries.map(([name, meaning]) => [`\`${name}\``, meaning]);
  return table([noun, "meaning"], rows);
}

function definitions(list: readonly ValueDefinition[]): readonly string[] {
  return table(
    ["name", "value", "default", "meaning"],
    list.map(({ name, type, default: value, description }) => [
      `\`${name}\``,
      SHORT_TYPES.includes(type.kind) ? type.kind : renderValueType(type),
      value,
      description,
    ]),
  );
}

/** The lines of a table, followed by an empty line. */
export function table(
  head: readonly string[],
  rows: readonly (readonly string[])[],
): readonly string[] {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
  return [line(head), `|${"---|".repeat(head.length)}`, ...rows.map(line), ""];
}
