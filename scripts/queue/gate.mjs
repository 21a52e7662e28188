// The parts that `.ci/run` runs for every commit. They have to fit into 35 minutes on two cores, so
// a new part displaces another. `.ci/run --all` runs the rest too.

const pair = (...names) => names.map((name) => `lab/pair/${name}`);

export const GATE = [
  // What the others wait for.
  ...["quick", "setup/system", "setup/build", "node", "systemd-base"],
  // Ownership.
  ...["host/sim/scenarios", "host/sim/seeds", "host/sim/others", "sim-cuts"],
  ...pair("one-owner", "witness", "fencing", "quorum", "maintenance", "addresses"),
  // The guards of files and keys.
  "host/others",
  ...pair("access", "certificates", "deploy-content", "deploy-edits"),
  // Daily work.
  ...["guide", "corpus", "lab/incurable/short"],
  ...pair("start", "service-watch", "draining"),
  // Recovery when a fault has passed.
  "lab/long-faults/short",
  // What is released. `quick` opens the stored state of every release.
  ...["upgrade", "commands"],
  ...pair("released-backup", "released-site", "released-pages"),
  ...pair("released-history", "released-gaps", "released-databases", "released-origins"),
];
