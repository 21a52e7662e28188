/** docs/migrate/crm-tools.md, from the tables by which `lbctl as` answers. */
import { RELEASE } from "../../agent/core/model/index.ts";
import { TOOLS } from "../../ctl/pacemaker-tools/index.ts";
import { COMMON_OPTIONS, type Tool, type ToolOption } from "../../ctl/pacemaker-tools/tool.ts";
import { codeList, page, table } from "./markdown.ts";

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
      "JSON of `pcs`, and `lbctl` prints [different members](../reference/json.md)",
  ],
  ["Centreon's Nagios plugin, `apps::pacemaker::local::plugin`", "the mode `crm`"],
  [
    "Pacemaker's agent `ClusterMon`, and programs for `crm_mon -E`",
    "everything; [alerts](../reference/monitoring.md#alerts) do the same without an extra process",
  ],
] as const;

/** The tools of Pacemaker and corosync, with the options that they lack. */
export function renderToolsPage(): string {
  return page([
    "# crm_mon and the other tools of Pacemaker",
    "",
    "Exporters, Nagios checks, Ansible roles and scripts that call `crm_mon`, `pcs`, `cibadmin` or",
    "`corosync-quorumtool` keep working. Install `lb-cluster-pacemaker-tools` beside `lb-cluster`",
    "on both hosts, from the [same release](../reference/packages-and-files.md):",
    "",
    `    dnf install ./lb-cluster-pacemaker-tools-${RELEASE}-1.noarch.rpm   # Enterprise Linux`,
    `    apt-get install ./lb-cluster-pacemaker-tools_${RELEASE}-1_all.deb  # Debian`,
    "",
    "The package conflicts with the real tools. If those are installed, or to try it first, call",
    "`/usr/lib/lb-cluster/attribute-tools/crm_mon -1`. The tools need the same permissions as",
    "[`lbctl`](../recipes/access.md), which `pcs` runs with the same arguments.",
    "",
    ...table(["tool", "refused options", "ignored options"], TOOLS.map(describeTool)),
    "Output and exit statuses are those of Pacemaker 2.1.5: 64 for a mistake in the command line,",
    "102 without an agent, 105 for something that does not exist. The XML of `crm_mon` conforms to",
    "Pacemaker's schemas. `Stack` is `lb-cluster`, and versions are those of `lb-cluster`.",
    "",
    "The `--help` of each tool says what it does, and what to use in place of a refused option.",
    "`--version` names the version that it emulates.",
    "",
    "## Programs that work with them",
    "",
    ...table(["program", "what works"], PROGRAMS),
  ]);
}

function describeTool({ name, options }: Tool): readonly string[] {
  const own = options.filter((option) => !COMMON_OPTIONS.includes(option));
  const list = (some: readonly ToolOption[]): string =>
    codeList(some.map(({ flags }) => flags.split(/[, ]/, 1).join("")));
  return [
    `\`${name}\``,
    list(own.filter(({ instead }) => instead !== undefined)),
    list(own.filter(({ means = "" }) => means.startsWith("accepted"))),
  ];
}
