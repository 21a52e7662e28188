/**
 * Makes a `systemd:` resource with the parameter `ports` a server: a unit, the ports that its
 * processes listen on, and its files
 * (docs/develop/site.md#any-server-is-a-unit-its-ports-and-its-files). Without it, the unit is a
 * plain one.
 */
import { identifyServer, OCF_STATUS } from "../../../base/index.ts";
import {
  failed,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
  textParameter,
  type Watch,
} from "../../contract.ts";
import { fullUnitName, systemdAgent } from "../systemd-unit.ts";
import { checkFiles } from "./check-files.ts";
import { monitor, reload, start, stop, type UnitServer } from "./control-server.ts";
import {
  describeFiles,
  describeLoaded,
  describeServed,
  findObstacles,
  listCompared,
} from "./describe-server.ts";
import { readSettings, SERVER_PARAMETERS } from "./settings.ts";
import { askUnit, findMainPid, recallUnit } from "./unit-facts.ts";
import { hasDeployedUnit } from "./unit-paths.ts";

/** systemd's default limit for a stop. How long this server needs is not known. */
const STOP_MAX_MS = 90_000;
/** Parameters that would be ignored in silence on a plain unit. */
const ONLY_FOR_SERVERS = [
  "check_command",
  "probe_command",
  "pages",
  "deploy_include",
  "deploy_restart",
];

/** The agent of a service. */
export function unitServerAgent(name: string): ResourceAgent {
  const plain = systemdAgent(name);
  const unit = fullUnitName(name);
  const either =
    <Result>(
      ofServer: (server: UnitServer) => Promise<Result>,
      ofPlain: (context: ResourceAgentContext) => Promise<Result>,
    ) =>
    (context: ResourceAgentContext): Promise<Result> =>
      identifyServer({ agent: plain.metadata, parameters: context.parameters })?.kind === "unit"
        ? ofServer({ context, unit, settings: readSettings(context) })
        : ofPlain(context);
  const unknown = async () => null;
  return {
    metadata: { ...plain.metadata, parameters: SERVER_PARAMETERS },
    start: either(start, plain.start),
    stop: either(stop, plain.stop),
    monitor: either(monitor, plain.monitor),
    validate: either(
      (server) => validate(server, plain),
      async (context) => refuseIgnored(context) ?? plain.validate(context),
    ),
    // The unit never sees these parameters, so a new value needs no action.
    reload: async () => SUCCEEDED,
    reloadableParameters: SERVER_PARAMETERS.map((one) => one.name),
    reloadService: either(reload, plain.reload),
    watches: either(
      async (server) => [...(await listWatches(server)), ...(await plain.watches(server.context))],
      plain.watches,
    ),
    checkReadiness: either(async (server) => {
      const facts = await askUnit(server.context, unit);
      const isComing = facts?.load === "not-found" && hasDeployedUnit(unit, server.settings);
      const ofUnit = isComing ? [] : await plain.checkReadiness(server.context);
      if (facts === null || ofUnit.some(({ severity }) => severity === "blocks")) return ofUnit;
      return [...(await findObstacles(server, facts)), ...ofUnit];
    }, plain.checkReadiness),
    listCompared: either(async (server) => {
      const ofUnit = await plain.listCompared(server.context);
      return [...ofUnit.filter(({ kind }) => kind !== "file"), ...(await listCompared(server))];
    }, plain.listCompared),
    describeServed: either(describeServed, unknown),
    describeFiles: either(describeFiles, unknown),
    describeLoaded: either(describeLoaded, unknown),
  };
}

async function validate({ context, unit, settings }: UnitServer, plain: ResourceAgent) {
  if (settings.problems.length > 0) {
    return failed(OCF_STATUS.notConfigured, settings.problems.join("; "));
  }
  const result = await plain.validate(context);
  const facts = result.status === OCF_STATUS.ok ? await askUnit(context, unit) : null;
  const refusal = facts && (await checkFiles(context, facts, settings));
  // Not "not configured", which would hold for both nodes: the other host's files may be good.
  return refusal ? failed(OCF_STATUS.notInstalled, refusal.problem) : result;
}

function refuseIgnored(context: ResourceAgentContext): ResourceAgentResult | null {
  const name = ONLY_FOR_SERVERS.find((one) => textParameter(context, one) !== null);
  const reason = `${name}: applies to a server, expected the parameter ports too`;
  return name === undefined ? null : failed(OCF_STATUS.notConfigured, reason);
}

async function listWatches({ context, unit, settings }: UnitServer): Promise<readonly Watch[]> {
  const facts = await recallUnit(context, unit);
  const pid = facts === null ? 0 : findMainPid(facts, settings.ports);
  if (facts === null || pid === 0) return [];
  const handover: Watch = { kind: "unit", name: facts.id, lingerMaxMs: STOP_MAX_MS };
  return [{ kind: "process", pid }, ...(context.usesUnit === true ? [handover] : [])];
}
