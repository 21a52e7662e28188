// The parts of continuous integration that take turns. Every other part runs every time.

/** Each part is listed under one turn, and the turns take about equally long. */
export const TURN_COUNT = 5;

/** What an upgrade from an older release needs, and the one from the last release does not show. */
const OLDER_RELEASES = [
  "agent/wire/packets/seal.ts",
  "agent/wire/packets/token-packet.ts",
  "packaging/deb/postinst",
  "packaging/deb/prerm",
  "packaging/keep-members",
  "packaging/restart-agent",
  "resource-agents/drain-state/older-files.ts",
  "test/long/systemd/replace-package.ts",
];
/** Only the two releases with version 0.1.0 need the newer members kept apart. */
const FIRST_VERSION = [...OLDER_RELEASES, "agent/core/model/configuration/newer-members.ts"];
const SIMULATED = ["agent/core", "agent/driver", "agent/wire", "test/sim"];
const SCHEDULER = ["agent/core/scheduler", "test/quick/scheduler/oracle"];
const EXPORT = ["ctl/cib-xml", "xml", "test/long/cib-export"];
const IMPORT = "ctl/cluster-import";
const KEEPALIVED = [
  "keepalived-reading",
  "keepalived-resources",
  "parse-keepalived",
  "read-keepalived",
].map((name) => `${IMPORT}/${name}.ts`);
const TOOLS = ["ctl/pacemaker-tools", "packaging/pacemaker-tools"];
const SITES = ["co-browse", "orchestration", "recording", "web-engagement"];
/** The tests follow the README of each example. */
const EXAMPLES = [
  ...SITES.flatMap((name) => [`examples/${name}`, `examples/${name}/README.md`]),
  "examples/create-resources.sh",
  "test/lab/examples",
];
const PATHS = ["resource-agents/ipaddr2/paths", "test/lab/networks"];
const HOST_TOOLS = ["resource-agents/nft", "agent/shell/self-test", "agent/shell/ip-batch.ts"];

const part = (turn, name, subject) => ({ name, turn, subject });
/** A lab file belongs to its own subject. */
const lab = (turn, name, subject) =>
  part(turn, `lab/${name}`, [`test/lab/${name}.test.ts`, ...subject]);

/** A part runs in its `turn`, and in every turn while a path of its `subject` has changed. */
export const ROTA = [
  part(1, "upgrades/32dc421", FIRST_VERSION),
  part(1, "sim-hours", SIMULATED),
  lab(1, "pair/mon", ["ctl/commands/mon-commands.ts", "ctl/commands/live-page.ts", "ctl/terminal"]),
  lab(1, "pair/cib", ["ctl/cib-xml"]),
  lab(1, "pair/other-host", ["ctl/other-host", "ctl/main.ts", "ctl/commands/cluster/on-nodes.ts"]),
  ...["cluster-scripts", ...SITES].map((name) => lab(1, `examples/${name}`, EXAMPLES)),

  part(2, "upgrades/75a1bef8", FIRST_VERSION),
  lab(2, "pair/host-programs", [...HOST_TOOLS, "resource-agents/find-program.ts"]),
  lab(2, "pair/node-health", ["resource-agents/healthcpu", "resource-agents/sysinfo"]),
  lab(2, "pair/connectivity", ["resource-agents/ping"]),
  lab(2, "pair/alerts", [
    "agent/core/agent/alerts",
    "agent/alert-program.ts",
    "agent/shell/run-alert.ts",
  ]),
  lab(2, "pair/optional-parts", [
    "agent/shell/fault-boundary.ts",
    "agent/core/agent/checks/optional-parts.ts",
  ]),
  lab(2, "pair/cockpit", ["cockpit"]),

  part(3, "upgrades/34cac994", OLDER_RELEASES),
  part(3, "oracle-A", SCHEDULER),
  part(3, "oracle-B", SCHEDULER),
  part(3, "cib-export", EXPORT),
  lab(3, "pair/standards", ["resource-agents/external"]),
  lab(3, "pair/deep-checks", [
    "agent/core/agent/checks/deep-checks.ts",
    "resource-agents/web-checks",
  ]),
  lab(3, "pair/metrics", ["ctl/render/render-metrics.ts", "agent/core/model/status"]),
  lab(3, "pair/timeline", ["agent/core/journal", "ctl/commands/timeline-commands.ts"]),
  lab(3, "pair/drill", ["ctl/drill", "agent/core/agent/drill", "agent/shell/drill-faults.ts"]),

  part(4, "upgrades/f7565553", OLDER_RELEASES),
  part(4, "sim", SIMULATED),
  part(4, "sim-calm", SIMULATED),
  lab(4, "pair/beside-keepalived", [
    ...KEEPALIVED,
    "resource-agents/track",
    "resource-agents/notify",
  ]),
  lab(4, "pair/keepalived", KEEPALIVED),
  lab(4, "pair/import", [IMPORT]),
  lab(4, "pair/consumers/consumers", TOOLS),
  lab(4, "pair/clones", ["agent/core/scheduler"]),

  part(5, "upgrades/95316526", OLDER_RELEASES),
  lab(5, "pair/network-api", [...PATHS, "resource-agents/ipaddr2/api-address.ts"]),
  lab(5, "pair/network-probe", PATHS),
  lab(5, "pair/network-routed", [...PATHS, "resource-agents/route"]),
  lab(5, "pair/doctor", ["ctl/doctor", "ctl/host"]),
  lab(5, "pair/names", [...TOOLS, "ctl/program-name.ts"]),
  lab(5, "pair/fips", ["agent/wire/packets/seal.ts", "agent/wire/files/join-token.ts"]),
];
