/** ocf:lb:haproxy, see README.md of this folder. */

import { withSources } from "../../base/index.ts";
import type { ResourceAgent } from "../contract.ts";
import { masterAgent } from "../server-process/master-agent.ts";
import { testUnlessJustPassed } from "../server-process/passed-tests.ts";
import { HAPROXY_RESTART } from "../server-process/restart-rules.ts";
import { HAPROXY_BACKENDS, listServers } from "./backends.ts";
import { checkHaproxyReadiness, findHaproxyNeeds, listHaproxyCompared } from "./check-readiness.ts";
import { checkDeep, explainServing, findHaproxyDeep, prepareReload } from "./check-server.ts";
import { readHaproxyLines } from "./read-config.ts";
import { withRuntime } from "./runtime/with-runtime.ts";
import {
  describeHaproxy,
  explainListening,
  explainOutput,
  findFittingUnit,
  findHaproxyProcesses,
  findMaster,
  findMasterOrLeft,
  masterSocket,
  prepareStart,
  testHaproxyConfig,
} from "./server.ts";
import { HAPROXY_METADATA, neededFiles, readHaproxySettings } from "./settings.ts";
import { listHaproxyPaths, listLoadedPaths } from "./site-paths.ts";

const SERVER = masterAgent({
  name: "haproxy",
  metadata: HAPROXY_METADATA,
  readSettings: readHaproxySettings,
  showConfig: ({ configPaths }) => configPaths.join(" "),
  neededFiles,
  describe: describeHaproxy,
  describeToMonitor: describeHaproxy,
  findParent: findMaster,
  findMasterOrLeft: ({ settings }) => findMasterOrLeft(settings),
  findProcesses: ({ settings }) => findHaproxyProcesses(settings),
  listReadAtStart: ({ environmentFiles }) => environmentFiles,
  findUnit: findFittingUnit,
  filesOf: ({ settings }) => ({ pidFile: settings.pidFile, errorLog: null }), // It logs to syslog.
  prepareStart,
  testConfig: (server, isRepeat = false) =>
    testUnlessJustPassed(
      { ...server.context, isRepeat },
      listLoadedPaths(server.config, server.settings),
      () => testHaproxyConfig(server),
    ),
  explainOutput,
  explainListening,
  explainServing,
  statusUrlOf: ({ settings }) => settings.statusUrl,
  checkDeep: (server, { halfAt }) => checkDeep(server, halfAt),
  backendGroupsOf: ({ config }) => config.backendGroups,
  gracefulSignal: "SIGUSR1",
  reloadSignal: "SIGUSR2",
  reloadPollMs: 10,
  prepareReload,
  checkReadiness: checkHaproxyReadiness,
  findDeep: async (context, settings) => findHaproxyDeep(await describeHaproxy(context, settings)),
  describeServed: async (context, settings) => {
    const server = await describeHaproxy(context, settings);
    const {
      served: listeners,
      backendGroups: groups,
      backendSockets: applications,
    } = server.config;
    const { udpListeners, loopbackGroups, sources } = server.config;
    const parts = withSources(
      { listeners, udpListeners, groups, loopbackGroups, applications },
      sources,
    );
    const master = masterSocket(server);
    const path = settings.statsSocket ?? master ?? server.config.statsSockets[0];
    // The master passes a command with this prefix on to its newest worker.
    const prefix = path === master ? "@1 " : "";
    return path === undefined ? parts : { ...parts, counters: { kind: "socket", path, prefix } };
  },
  describeFiles: (settings, context) => ({
    configs: settings.configPaths,
    needsRestart: HAPROXY_RESTART,
    hostOnly: /^[ \t]*localpeer\s/m,
    listPaths: () => listHaproxyPaths(context, settings),
    readNeeds: async () => {
      const { config } = await describeHaproxy(context, settings);
      const { lines } = await readHaproxyLines(context, settings, config.files);
      return findHaproxyNeeds(lines, config);
    },
  }),
  listCompared: listHaproxyCompared,
});

/** The resource agent for an HAProxy server. */
export const HAPROXY_AGENT: ResourceAgent = {
  ...withRuntime(SERVER),
  backends: HAPROXY_BACKENDS,
  listBackends: listServers,
};
