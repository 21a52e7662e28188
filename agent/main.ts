/** lb-agent: reads its files, opens the ports, and runs the core on them until it leaves. */

import { realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { text as readToEnd } from "node:stream/consumers";
import { messageOf, visibleLine } from "../base/index.ts";
import type { AgentStart } from "./core/agent/index.ts";
import { firstCib, parseCib } from "./core/configuration/index.ts";
import {
  type Cib,
  emptyCib,
  fillProperties,
  RELEASE,
  renderProblem,
  WRITTEN_DEFAULTS,
} from "./core/model/index.ts";
import type { NodeSettings } from "./node/node-parts.ts";
import { openEvents, tellJournal } from "./node/open-events.ts";
import { runNode } from "./node/run-node.ts";
import { replayFile } from "./replay-file.ts";
import { type ClusterDisk, openDisk, refuseNewerFolder } from "./shell/cluster-disk.ts";
import { nameProcess, startFileThreads, tuneEngine } from "./shell/engine-settings.ts";
import { type EventLog, openLog } from "./shell/event-log.ts";
import { FaultBoundary } from "./shell/fault-boundary.ts";
import { takePeerMark } from "./shell/fence-devices.ts";
import { Journal } from "./shell/journal.ts";
import { Malfunctions } from "./shell/malfunctions.ts";
import { type ClusterFiles, readClusterFiles } from "./shell/read-cluster-files.ts";
import { isSupervised } from "./shell/supervisor.ts";
import { tryWitness } from "./shell/try-witness.ts";
import { readUnmanagedMark } from "./shell/unmanaged-mark.ts";
import { encodeWitnessTrial } from "./wire/index.ts";

const EXIT_REFUSED = 2;
const EXIT_NO_PERMISSION = 3;

/** Folders of the agent on this host; each can be moved by an environment variable. */
type Folders = Pick<NodeSettings, "configFolder" | "stateFolder" | "runFolder" | "logFolder">;

function readFolders(environment: NodeJS.ProcessEnv): Folders {
  return {
    configFolder: environment["LB_CLUSTER_ETC"] ?? "/etc/lb-cluster",
    stateFolder: environment["LB_CLUSTER_LIB"] ?? "/var/lib/lb-cluster",
    runFolder: environment["LB_CLUSTER_RUN"] ?? "/run/lb-cluster",
    logFolder: environment["LB_CLUSTER_LOG"] ?? "/var/log/lb-cluster",
  };
}

function main(): void {
  if (process.argv.includes("--version")) {
    process.stdout.write(`lb-agent ${RELEASE}\n`);
    return;
  }
  const [command, ...words] = process.argv.slice(2);
  if (command === "replay") {
    const { status, lines, problem } = replayFile(words);
    // An exit before the callback would drop what does not fit into a pipe.
    process.stdout.write(lines.map((line) => `${line}\n`).join(""), () =>
      end(status, problem === undefined ? [] : [`lb-agent: ${problem}`]),
    );
    return;
  }
  if (command === "try-witness") {
    void readToEnd(process.stdin)
      .then(tryWitness)
      .then((trial) => end(encodeWitnessTrial(trial), trial.text === "" ? [] : [trial.text]));
    return;
  }
  if (process.getuid?.() !== 0) {
    end(EXIT_NO_PERMISSION, [
      "lb-agent: must run as root: it changes addresses and starts servers",
    ]);
  }
  // As in the unit. Without systemd the agent would inherit the umask of whoever started it.
  process.umask(0o022);
  nameProcess("lb-agent");
  tuneEngine("agentStart");
  startFileThreads();
  const folders = readFolders(process.env);
  const read = readClusterFiles(folders.configFolder);
  if (read.kind === "refused") {
    end(
      EXIT_REFUSED,
      read.problems.map((problem) => `lb-agent: ${renderProblem(problem)}`),
    );
  }
  const newer = refuseNewerFolder(folders.stateFolder);
  if (newer !== null) end(EXIT_REFUSED, [`lb-agent: ${newer}`]);
  const { files } = read;
  const journal = new Journal({
    folder: join(folders.stateFolder, "journal"),
    node: files.localNode,
    log: (line) => log.write(line),
  });
  const malfunctions = new Malfunctions();
  const boundary = new FaultBoundary();
  const events = openEvents(journal, files, boundary);
  const log: EventLog = openLog({
    file: join(folders.logFolder, "agent.log"),
    ...(isSupervised(process.env)
      ? { tellJournal: (event) => tellJournal(event, files.localNode) }
      : {}),
    node: files.localNode,
    onWritten: (event) => {
      events.note(event);
      malfunctions.note(event);
    },
  });
  const { authkeyHex, otherAuthkeyHex } = files.authkeys;
  log.hide(authkeyHex);
  if (otherAuthkeyHex !== null) log.hide(otherAuthkeyHex);
  const disk = openDiskOrEnd(folders.stateFolder, log);
  const start = {
    ...startOf(files, disk),
    isPeerFenced: takePeerMark(folders.runFolder, "peer-fenced"),
    wasUnblocked: takePeerMark(folders.runFolder, "quorum-unblocked"),
    unmanagedOnBoth: readUnmanagedMark(folders.runFolder, (line) => log.write(line)),
  };
  const node = { start, files, log, events, disk, release: RELEASE, environment: process.env };
  const programFolder = dirname(realpathSync(process.argv[1] ?? "."));
  runNode({ ...node, ...folders, malfunctions, boundary, programFolder });
}

function openDiskOrEnd(folder: string, log: EventLog): ClusterDisk {
  try {
    return openDisk({ folder, log: log.write });
  } catch (error) {
    return end(1, [`lb-agent: ${messageOf(error)}`]);
  }
}

/**
 * The core's initial input. Its configuration is the one on disk, or else an empty one that any
 * other configuration replaces.
 */
function startOf(files: ClusterFiles, disk: ClusterDisk): AgentStart {
  const { config, localNode } = files;
  const { cib, problem } = readCib(
    disk,
    config.nodes.map((node) => node.name),
  );
  const rings = disk.readRingSeq();
  const peerMark = disk.readPeerMark();
  return {
    promises: disk.readPromises(),
    ...("leftRing" in rings && { leftRing: rings.leftRing }),
    // A damaged file may have had a goodbye from any ring.
    ...(rings.kind === "damaged" && { leftRing: Number.MAX_SAFE_INTEGER }),
    config,
    localNode,
    release: RELEASE,
    configHash: files.configHash,
    cib,
    setAside: disk.listSetAside(),
    cibNotes: disk.readNotes(),
    ...(peerMark && { peerMark }),
    unshared: disk.readUnshared(),
    diskProblem: problem,
    isSupervised: isSupervised(process.env),
  };
}

function readCib(
  disk: ClusterDisk,
  nodes: readonly string[],
): { readonly cib: Cib; readonly problem: string | null } {
  const onDisk = disk.readCib();
  if (onDisk.kind === "absent") return { cib: firstCib(nodes), problem: null };
  const found = onDisk.kind === "found" ? onDisk.cib : onDisk.recovered;
  const damage = onDisk.kind === "damaged" ? onDisk.problem : null;
  const empty = fillProperties(emptyCib(nodes), WRITTEN_DEFAULTS);
  if (found === null) return { cib: empty, problem: damage };
  const parsed = parseCib(found);
  if (parsed.kind === "cib") return { cib: parsed.cib, problem: damage };
  const [first] = parsed.problems;
  const problem = first === undefined ? "not understood" : renderProblem(first);
  return { cib: empty, problem: damage ?? problem };
}

function end(status: number, lines: readonly string[]): never {
  for (const line of lines) process.stderr.write(`${visibleLine(line)}\n`);
  process.exit(status);
}

main();
