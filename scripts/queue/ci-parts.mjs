// Everything that `.ci/run --all` runs. `run-queue.mjs` describes the members of a part.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SHARED } from "./run-all.mjs";
import {
  COMPUTING,
  hostParts,
  INSTALLING_PAIR,
  labParts,
  PAIR,
  SIMULATING,
} from "./tier-parts.mjs";

const PURPOSES = ["test", "export", "sign", "systemd"];
const setUp = (...options) => ["bash", "scripts/setup.sh", ...options, ...PURPOSES];
const CORPUS = join(SHARED, "scheduler-corpus");
const LAST_COMMIT = readFileSync(new URL("../last-release", import.meta.url), "utf8").slice(0, 8);
/** The commands and outputs of the last release, with the script that checks them. */
const LAST_SURFACE = join(SHARED, "released", LAST_COMMIT);

/** The stored pairs that need systemd, without that of the last release. */
const STORED_PAIRS = ["caddy-0.8.0", "caddy", "data", "by-hand", "keepalived"].map(
  (name) => `released-${name}`,
);
const WITH_OUTPUTS = ["lab/pair/released-origins", "released-httpd"];

/** Leaves room for one other part. */
const CALM_PAIR = { ...INSTALLING_PAIR, cores: 1.4 };

/** The simulator needs about half the time on the Node.js of lb-cluster-node that it needs on 20. */
const FASTER_NODE =
  spawnSync("micromamba", ["--version"]).status === 0
    ? ["bash", "scripts/with-node.sh", "packaged"]
    : [];

const part = (name, seconds, uses, command) => ({ name, seconds, uses, command });
const npmRun = (line, ...paths) => ["npm", "--silent", "run", ...line.split(" "), ...paths];
const long = (line, ...paths) => npmRun(`test:long -- ${line}`, ...paths);
const needing = (needs, each) => ({ ...each, needs });
const simulating = (name, seconds, options) => ({
  ...part(name, seconds, {}, npmRun(`sim -- --workers 1 ${options}`)),
  ...SIMULATING,
});

/** All parts: the quick tests first, and the system packages before those that need them. */
export function ciParts(work) {
  // The hosts with systemd build their trees and packages once.
  const built = ["--base", join(work, "trees"), "--packages", join(work, "packages")];
  const onSystemd = (name, seconds, options, ...more) => ({
    ...part(name, seconds, INSTALLING_PAIR, long(`systemd ${options}`, ...built, ...more)),
    after: ["systemd-base"],
  });
  // The parts that open the pairs of the last release leave their JSON outputs here.
  const outputs = join(work, "outputs");
  const keepingOutputs = (each) =>
    WITH_OUTPUTS.includes(each.name)
      ? { ...each, command: ["env", `LB_OUTPUTS=${outputs}`, ...each.command] }
      : each;
  const surface = ["node", join(LAST_SURFACE, "check-surface.mjs"), "bin/lbctl", outputs];
  const later = [
    // It counts as the longest, because the pairs with systemd wait for it, and keeps their room.
    part("systemd-base", 900, CALM_PAIR, long("systemd --only-build", ...built)),
    // The host tier runs the seeds before these.
    simulating("sim-hours", 600, "--seeds 10022-11000 --hours 20"),
    simulating("sim-pairs", 300, "--search 2"),
    simulating("sim-cuts", 125, "--cuts 2"),
    simulating("sim-calm", 45, "--seeds 2000101-2000110"),
    simulating("sim", 60, "--hours 1 --focus handover"),
    onSystemd("debian-13", 700, "--release 13"),
    // Before the lab files, so that the pairs with systemd do not end the run one by one.
    onSystemd("upgrade", 600, "--upgrade"),
    onSystemd("first-guide", 650, "--release el first-guide unit-agent"),
    onSystemd("life", 290, "--init life-nginx certbot"),
    onSystemd("any-server", 130, "--init unit-caddy table-caddy --steps recipe"),
    onSystemd("recipes", 300, "--init copy-uploads probe-command"),
    onSystemd("released-pairs", 300, `--init ${STORED_PAIRS.join(" ")}`),
    onSystemd("released-httpd", 200, "--init released-httpd"),
    onSystemd("guide", 360, "--release el --guide"),
    onSystemd("guide-debian", 240, "--guide"),
    onSystemd("ansible", 600, "--playbook ansible"),
    onSystemd("ansible-site", 500, "--playbook ansible-site"),
    part("faults", 270, PAIR, npmRun("drill -- faults --sequences 4 --seed 1")),
    part("packets", 140, { ...PAIR, ...COMPUTING }, long("packets --count 300000 --wire 100000")),
    needing(CORPUS, part("cib-export", 220, COMPUTING, long("cib-export --pcs-every=42", CORPUS))),
    needing(CORPUS, part("corpus", 10, COMPUTING, long("corpus", CORPUS))),
    part("docs", 120, COMPUTING, long("docs")),
    part("oracle-A", 60, COMPUTING, long("oracle --count 400 --seed 1 --mix A")),
    part("oracle-B", 60, COMPUTING, long("oracle --count 400 --seed 1 --mix B")),
    needing(LAST_SURFACE, { ...part("commands", 35, COMPUTING, surface), after: WITH_OUTPUTS }),
    ...hostParts([]),
    ...labParts([]),
  ].map(keepingOutputs);
  return [
    { ...part("quick", 90, { cores: 2 }, ["npm", "--silent", "test"]), hasTests: true },
    // Beside the quick tests, which cannot see what it installs.
    part("setup/system", 80, {}, setUp("--only-system")),
    { ...part("setup/build", 1000, { cores: 1 }, setUp()), after: ["quick", "setup/system"] },
    // At the usual priority: a simulator that fetched it would make the others wait.
    { ...part("node", 1000, {}, [...FASTER_NODE, "true"]), after: ["quick"] },
    ...later.map((each) =>
      "idleCores" in each.uses
        ? { ...each, command: [...FASTER_NODE, ...each.command], after: ["quick", "node"] }
        : { ...each, after: ["quick", "setup/build", ...(each.after ?? [])] },
    ),
  ];
}
