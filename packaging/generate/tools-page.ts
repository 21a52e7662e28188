/** docs/pacemaker-tools.md, from the tables by which `lbctl as` answers. */
import { RELEASE } from "../../agent/core/model/index.ts";
import { TOOLS } from "../../ctl/pacemaker-tools/index.ts";
import {
  COMMON_OPTIONS,
  describeOption,
  type Tool,
  type ToolOption,
} from "../../ctl/pacemaker-tools/tool.ts";
import { page, table } from "./reference-pages.ts";

const PROGRAMS = [
  [
    "Debian's `prometheus-hacluster-exporter`",
    "all its metrics for Pacemaker and corosync 3. It reads link states only from corosync 2; " +
      "use `lbctl metrics` for those",
  ],
  [
    "Ansible's `community.general.pacemaker_cluster` and `pacemaker_resource`",
    "all states, with two limits from release 11 on: to start or stop, `pacemaker_cluster` needs " +
      "ssh between the hosts and takes no `name`. `pacemaker_info` does not work: it reads the " +
      "JSON of `pcs`, and `lbctl` prints [different members](json.md)",
  ],
  ["Centreon's Nagios plugin, `apps::pacemaker::local::plugin`", "the mode `crm`"],
  [
    "Pacemaker's agent `ClusterMon`, and programs for `crm_mon -E`",
    "everything. [Alerts](alerts.md) do the same without an extra process",
  ],
] as const;

/** The tools of Pacemaker and corosync, with each option. */
export function renderToolsPage(): string {
  return page([
    "# Pacemaker-compatible tools",
    "",
    "Exporters, Nagios checks, Ansible roles and scripts that call `crm_mon`, `pcs`, `cibadmin` or",
    "`corosync-quorumtool` keep working. Install `lb-cluster-pacemaker-tools` beside `lb-cluster`",
    "on both hosts, from the [same release](packages.md):",
    "",
    `    dnf install ./lb-cluster-pacemaker-tools-${RELEASE}-1.noarch.rpm   # Enterprise Linux`,
    `    apt-get install ./lb-cluster-pacemaker-tools_${RELEASE}-1_all.deb  # Debian`,
    "",
    "The package conflicts with the real tools. If those are installed, or to try it first, call",
    "`/usr/lib/lb-cluster/attribute-tools/crm_mon -1`. The tools need the same permissions as",
    "`lbctl`: the [group `haclient`](access.md) is enough for reading.",
    "",
    "| tool | what it does |",
    "|---|---|",
    "| `pcs` | runs `lbctl` with the same arguments |",
    ...TOOLS.map(({ name, summary }) => `| [\`${name}\`](#${name}) | ${summary} |`),
    "",
    "Output and exit statuses are those of Pacemaker 2.1.5: 64 for a mistake in the command line,",
    "102 without an agent, 105 for something that does not exist. The XML of `crm_mon` conforms to",
    "Pacemaker's schemas. `Stack` is `lb-cluster`, and versions are those of `lb-cluster`.",
    "",
    "Each tool explains its options with `--help`; `--version` names the version that it emulates.",
    "",
    "## Programs that work with them",
    "",
    ...table(["program", "what works"], PROGRAMS),
    ...TOOLS.flatMap(describeTool),
  ]);
}

function describeTool({ name, options }: Tool): readonly string[] {
  const same = TOOLS.find((tool) => tool.options === options);
  if (same !== undefined && same.name !== name) {
    return [`## ${name}`, "", `The options of [\`${same.name}\`](#${same.name}).`, ""];
  }
  const own = options.filter((option) => !COMMON_OPTIONS.includes(option));
  const isAccepted = ({ means = "" }: ToolOption): boolean => means.startsWith("accepted");
  const list = (what: string, some: readonly ToolOption[]): readonly string[] =>
    some.length === 0
      ? []
      : [`${what}: ${some.map(({ flags }) => `\`${flags}\``).join(", ")}.`, ""];
  // Options with the same answer share a line.
  const answers = new Map<string, string[]>();
  for (const option of own.filter(({ means }) => means === undefined)) {
    const answer = describeOption(option);
    const shown = option.as === undefined ? answer : `\`${answer}\``;
    answers.set(shown, [...(answers.get(shown) ?? []), `\`${option.flags}\``]);
  }
  const rows = [...answers].map(([answer, flags]) => [flags.join(", "), answer]);
  return [
    `## ${name}`,
    "",
    ...list(
      "Supported",
      own.filter((option) => option.means !== undefined && !isAccepted(option)),
    ),
    ...list("Accepted and ignored", own.filter(isAccepted)),
    ...(rows.length === 0 ? [] : table(["option", "equivalent or alternative"], rows)),
  ];
}
