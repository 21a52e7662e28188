import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import {
  describePortDuties,
  inspectedResources,
  isStoppedHere,
  isWorkUnderWay,
  lacksWayBack,
  listDifferingFiles,
  listFixedPeerAddresses,
  mayRunApplication,
  runsEverywhere,
} from "../core/agent/index.ts";
import {
  type AgentEvent,
  type HostInspection,
  renderCibVersion,
  renderProblem,
  type WitnessFault,
} from "../core/model/index.ts";
import type { Driver } from "../driver/index.ts";
import { openCibCheck } from "../shell/cluster-disk.ts";
import {
  FileStamps,
  type Inspector,
  type InspectorPorts,
  openInspector,
} from "../shell/inspector/index.ts";
import { type ClusterFiles, readClusterFiles } from "../shell/read-cluster-files.ts";
import { checkStartFiles, START_FILES } from "../shell/start-files.ts";
import { openRuntimeNews } from "./answer-queries.ts";
import type { ForwardingTrials } from "./forwarding-trials.ts";
import type { NodeSettings } from "./node-parts.ts";
import { openSelfTest } from "./open-self-test.ts";
import { PageKeeper } from "./page-keeper.ts";
import { PortKeeper } from "./port-keeper.ts";

/** No dead node stays a member for this many token timeouts. */
const OUTLIVED_TIMEOUTS = 2;

type InUse = Pick<ClusterFiles, "configHash" | "authkeys">;

export interface InspectionParts {
  readonly settings: NodeSettings;
  /** The ports that resource agents are given, and the way to find agents. */
  readonly ports: Omit<
    InspectorPorts,
    | "resources"
    | "isBusy"
    | "isStoppedHere"
    | "runsEverywhere"
    | "isPeerAlive"
    | "host"
    | "occasion"
    | "onInspected"
  >;
  readonly driver: Driver;
  readonly trials: ForwardingTrials;
  /** Grows with each operation that has ended. */
  readonly operationsEnded: () => number;
  readonly listWitnessFaults: () => readonly WitnessFault[];
  readonly onInspected: (event: AgentEvent) => void;
}

/** Starts the inspections. Call it after the core is running, so that they do not delay it. */
export function openInspection(parts: InspectionParts): Inspector {
  const { settings, ports, driver, trials } = parts;
  const { operationsEnded, listWitnessFaults, onInspected } = parts;
  const { configFolder, stateFolder, logFolder, start, files } = settings;
  const { nodes } = start.config;
  const checkCib = openCibCheck(stateFolder);
  const stamps = new FileStamps();
  const runtimeNews = openRuntimeNews();
  let selfTestNews = 0;
  const selfTest = openSelfTest(settings, driver.state, () => {
    selfTestNews += 1;
  });
  const pages = new PageKeeper(settings, driver.state);
  const keeper = new PortKeeper(settings.runFolder, () =>
    describePortDuties(driver.state(), Date.now()),
  );
  return openInspector({
    ...ports,
    portKeeper: {
      report: () => keeper.report(),
      glance: () => void keeper.glance(driver.state().inspections.there?.inspection.ports ?? null),
      close: () => keeper.close(),
    },
    describePair: () => ({
      nodes: nodes.map(({ name }) => name),
      peerAddresses: listFixedPeerAddresses(driver.state()),
    }),
    listPages: (resource) => pages.listPages(resource),
    needsSockets: () => !mayRunApplication(driver.state()),
    testSelf: async (isAsked) => {
      await Promise.all([selfTest.refresh(isAsked), trials.refresh(isAsked)]);
    },
    lacksWayBack: () => lacksWayBack(driver.state()),
    resources: () => inspectedResources(driver.state(), Date.now()),
    isBusy: () => isWorkUnderWay(driver.state()),
    isStoppedHere: (resource) => isStoppedHere(driver.state(), resource),
    runsEverywhere: (resource) => runsEverywhere(driver.state().cib, resource),
    isPeerAlive: async () => {
      const { ring } = driver.state();
      if (ring?.hasPeer !== true) return false;
      await sleep(start.config.tokenTimeoutMs * OUTLIVED_TIMEOUTS, null, { ref: false });
      return isDeepStrictEqual(driver.state().ring, ring);
    },
    host: {
      stateFolder,
      logFolder,
      checkFiles: () => ({
        ...checkClusterFiles(configFolder, files),
        cibFile: checkCib(),
        hasSecondKey: files.authkeys.otherAuthkeyHex !== null,
        ...checkStartFiles(configFolder, start.config),
      }),
      listFaults: (folders) => ({
        selfTest: selfTest.results(),
        malfunctions: settings.malfunctions.list(folders),
        ...(start.config.witness && { witnessFaults: listWitnessFaults() }),
      }),
      nodes: nodes.map(({ name }) => name),
      ownAddresses: nodes.find(({ name }) => name === start.localNode)?.addresses ?? [],
    },
    occasion: () => {
      const state = driver.state();
      const changed = stamps.of([...START_FILES, ...listDifferingFiles(state)]);
      // An inspection's result is how the other node learns that the clock was set.
      const { cib, wallAheadMs } = state;
      const news =
        operationsEnded() +
        keeper.news +
        selfTestNews +
        settings.malfunctions.news +
        runtimeNews(state);
      const faults = JSON.stringify([listWitnessFaults(), trials.results]);
      return `${renderCibVersion(cib.version)} ${news} ${wallAheadMs} ${changed} ${faults}`;
    },
    onInspected: (found, askId, hostFacts) => {
      const inspection = { ...found, ...(trials.results.length > 0 && { trials: trials.results }) };
      const facts = hostFacts === undefined ? {} : { hostFacts };
      onInspected({ kind: "inspected", inspection, askId, wallMs: Date.now(), ...facts });
    },
  });
}

/** Says why this agent would not start again with its current settings; "": it would. */
function checkClusterFiles(
  folder: string,
  inUse: InUse,
): Pick<HostInspection, "clusterFiles" | "filesAmiss"> {
  const read = readClusterFiles(folder);
  if (read.kind === "refused") {
    const names = read.problems.map(({ path }) =>
      path.endsWith("authkey") ? "authkey" : "cluster.yaml",
    );
    const clusterFiles = read.problems.map(renderProblem).join("; ");
    return { clusterFiles, filesAmiss: { how: "damaged", names: [...new Set(names)] } };
  }
  if (read.files.configHash !== inUse.configHash) {
    const clusterFiles =
      "cluster.yaml was changed; to use it, restart both agents with the same file";
    return { clusterFiles, filesAmiss: { how: "changed", names: ["cluster.yaml"] } };
  }
  if (isDeepStrictEqual(read.files.authkeys, inUse.authkeys)) return { clusterFiles: "" };
  const clusterFiles = "authkey was changed; to use it, restart lb-agent";
  return { clusterFiles, filesAmiss: { how: "changed", names: ["authkey"] } };
}
