/** ocf:heartbeat:nginx, see README.md of this folder. */

import { OCF_STATUS, withSources } from "../../base/index.ts";
import { failed, type ResourceAgent, type ResourceAgentContext, SUCCEEDED } from "../contract.ts";
import { findComplaint, markLog, readSince, reloadedBut } from "../server-process/complaints.ts";
import { masterAgent, type ReloadLook } from "../server-process/master-agent.ts";
import { testUnlessJustPassed } from "../server-process/passed-tests.ts";
import type { ServerProcess } from "../server-process/processes/find-processes.ts";
import { NGINX_RESTART } from "../server-process/restart-rules.ts";
import type { ServerNeeds } from "../server-process/server-files.ts";
import { listUpstreams } from "./backends.ts";
import { readBuild } from "./build.ts";
import { checkNginxReadiness, findNginxNeeds, listNginxCompared } from "./check-readiness.ts";
import { checkDeeper, explainServing, findNginxDeep } from "./check-server.ts";
import { type NginxConfig, readNginxConfig, udpListens } from "./read-config.ts";
import { NGINX_RUNTIME } from "./runtime.ts";
import {
  describeKnownNginx,
  describeNginx,
  explainListening,
  explainOutput,
  findFittingUnit,
  findMaster,
  findMasterOrLeft,
  findServingWorkers,
  type NginxServer,
  prepareStart,
  processesOf,
  testNginxConfig,
} from "./server.ts";
import {
  askForDefaultConfig,
  NGINX_METADATA,
  type NginxSettings,
  neededFiles,
  readNginxSettings,
} from "./settings.ts";
import { listLoadedPaths, listNginxPaths } from "./site-paths.ts";

const SERVER = masterAgent({
  name: "nginx",
  metadata: NGINX_METADATA,
  prepare: askForDefaultConfig,
  readSettings: readNginxSettings,
  showConfig: ({ configFile }) => configFile,
  neededFiles,
  describe: describeNginx,
  describeToMonitor: describeKnownNginx,
  findParent: findMaster,
  findMasterOrLeft: ({ settings, config }) => findMasterOrLeft(settings, config.pidFile),
  listReadAtStart: ({ unitFiles }) => unitFiles,
  listReadAtOnce: ({ config }) => config.userFiles,
  findProcesses: processesOf,
  findUnit: findFittingUnit,
  filesOf: ({ config }) => config,
  prepareStart,
  staysInForeground: ({ config }) => config.daemon === "off",
  testConfig: (server, isRepeat = false) =>
    testUnlessJustPassed(
      { ...server.context, isRepeat },
      listLoadedPaths(server.config, server.settings),
      () => testNginxConfig(server),
    ),
  explainOutput,
  explainListening,
  explainServing,
  statusUrlOf: ({ settings }) => settings.statusUrl,
  checkDeep: (server, { halfAt }) => checkDeeper(server, halfAt),
  backendGroupsOf: ({ config }) => config.backendGroups,
  gracefulSignal: "SIGQUIT",
  reloadSignal: "SIGHUP",
  reloadPollMs: 5,
  whyNoReload: ({ config }) =>
    config.masterProcess === "off" ? 'nginx with "master_process off" needs a restart' : null,
  prepareReload,
  runtime: NGINX_RUNTIME,
  checkReadiness: checkNginxReadiness,
  findDeep: async (context, settings) => findNginxDeep(await describeNginx(context, settings)),
  describeServed: async (context, settings) => {
    const { config } = await describeNginx(context, settings);
    const { served, backendGroups, accessLogs, statusPage: page } = config;
    const counters = page && ({ kind: "page", url: page.url.href, host: page.host } as const);
    const parts = {
      listeners: served,
      udpListeners: udpListens(config),
      groups: backendGroups,
      loopbackGroups: config.loopbackGroups,
      logs: accessLogs,
      folders: config.servedFolders,
      applications: config.applications,
    };
    return withSources(counters === null ? parts : { ...parts, counters }, config.sources);
  },
  describeFiles: (settings, context) => ({
    configs: [settings.configFile],
    needsRestart: NGINX_RESTART,
    listPaths: () => listNginxPaths(context, settings),
    readNeeds: () => readNeeds(context, settings),
  }),
  listCompared: listNginxCompared,
});

/** The resource agent for an nginx server. */
export const NGINX_AGENT: ResourceAgent = {
  ...SERVER,
  listBackends: async (context) =>
    listUpstreams(context, (await SERVER.describeLoaded?.(context)) ?? null),
};

const needsOf = new WeakMap<NginxConfig, ServerNeeds>();

/** The directives are read again only after a change. */
async function readNeeds(context: ResourceAgentContext, settings: NginxSettings) {
  const build = await readBuild(context, settings.binary);
  const config = readNginxConfig(settings, build);
  const needs = needsOf.get(config) ?? findNginxNeeds(config.readTree());
  needsOf.set(config, needs);
  return needs;
}

/** nginx tries a port that is in use five times. A test of the new files holds it for a moment. */
const RETRIED = /(?:bind|listen)\(\) to .* failed \(98:/;

/** A reload is over when all workers that take connections are new. */
async function prepareReload(server: NginxServer, master: ServerProcess): Promise<ReloadLook> {
  const old = new Set(findServingWorkers(server.settings, master));
  const log = markLog(server.config.errorLog);
  return async () => {
    const serving = findServingWorkers(server.settings, master);
    if (serving.length > 0 && !serving.some((pid) => old.has(pid))) {
      const explained = await explainServing(server);
      return explained === null ? SUCCEEDED : failed(OCF_STATUS.error, reloadedBut(explained));
    }
    // A master that cannot use the new configuration says so, and keeps the old workers.
    const added = readSince(log);
    const isRefused = added
      .split("\n")
      .some((one) => one.includes("[emerg]") && !RETRIED.test(one));
    if (!isRefused) return "nginx did not reload: the old workers still serve";
    const problem = `nginx did not reload: ${findComplaint(added)}`;
    return failed(OCF_STATUS.error, explainListening(server, problem));
  };
}
