import { isIP } from "node:net";
import { isAbsolute, join } from "node:path";
import { type ComparedItem, NOT_KNOWN, type ResourceAgentContext } from "../../contract.ts";
import { readHostsLines, withoutBrackets } from "../../host-checks/index.ts";
import {
  compareCertificates,
  compareFiles,
  compareHost,
  comparePairs,
  compareTicketKeys,
} from "../../server-process/compared-items.ts";
import { explainAbsence } from "../../server-process/installed.ts";
import { readServerVersion } from "../../server-process/server-version.ts";
import { lastRunConfig, type RunConfig } from "../run-config.ts";
import { describeServer } from "../server.ts";
import { findServerUnit } from "../server-environment.ts";
import { type ApacheSettings, neededFiles } from "../settings.ts";
import { SERVER_UNITS } from "./check-readiness.ts";

const LOADED = "loaded";

/**
 * Lists what should be the same on both nodes for this server. When the server refuses its
 * configuration, the last accepted one is used; without one, only items that do not depend on it
 * are listed.
 */
export async function listServerCompared(
  context: ResourceAgentContext,
  settings: ApacheSettings,
): Promise<readonly ComparedItem[]> {
  const ofHost = compareHost(SERVER_UNITS);
  if (explainAbsence(neededFiles(settings)) !== null)
    return [...compareFiles(ownFiles(settings)), ...ofHost];
  const server = await describeServer(context, settings, true);
  // If the configuration is refused, the last accepted one still names the files that differ.
  const config = server.config ?? lastRunConfig(settings);
  const version = await readServerVersion(context, settings.binary, "-v");
  return [
    ...compareFiles([...(config?.files ?? [settings.configFile]), ...ownFiles(settings)]),
    ...(config === null ? [] : listOfConfig(config)),
    { kind: "version", name: "httpd", value: version?.text ?? NOT_KNOWN },
    ...ofHost,
  ];
}

/** Files that no configuration includes. */
function ownFiles(settings: ApacheSettings): string[] {
  const { configFile, environmentFiles, deepChecks } = settings;
  const ofUnit = findServerUnit(settings)?.files ?? [];
  const found = [...ofUnit, ...environmentFiles];
  return [configFile, ...found, ...(deepChecks.file === null ? [] : [deepChecks.file])];
}

function listOfConfig({ facts, certificates, modules, serverRoot }: RunConfig): ComparedItem[] {
  const whole = (path: string) => (isAbsolute(path) ? path : join(serverRoot ?? "/", path));
  const paired = new Set(facts.certificatePairs.map(({ certificateFile }) => certificateFile));
  const all = [...facts.otherCertificates, ...certificates.map(whole)];
  const unpaired = all.filter((path) => !paired.has(path));
  return [
    ...comparePairs(facts.certificatePairs),
    ...compareCertificates(unpaired),
    ...compareTicketKeys(facts.ticketKeys),
    // One by one: a line of all of them would be cut, and would not say which one differs.
    ...[...modules].sort().map((name): ComparedItem => ({ kind: "modules", name, value: LOADED })),
    ...listHosts(facts.members),
  ];
}

/**
 * The addresses that the hosts file has for each member; a name that only the name service knows
 * has none.
 */
function listHosts(members: readonly string[]): ComparedItem[] {
  const lines = readHostsLines();
  return members
    .filter((name) => isIP(withoutBrackets(name)) === 0)
    .map((name) => {
      const own = lines.filter(({ names }) => names.includes(name)).map(({ ip }) => ip);
      return { kind: "hosts", name, value: own.join(" ") || "not in /etc/hosts" };
    });
}
