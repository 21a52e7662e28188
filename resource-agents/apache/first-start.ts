/**
 * On Enterprise Linux, the stock ssl.conf names a certificate that httpd-init.service makes at
 * httpd's first start. Until then httpd refuses its configuration, although it would start.
 */
import { existsSync } from "node:fs";
import type { ResourceAgentContext } from "../contract.ts";
import { isUnitActive, RUNTIME_UNITS, readUnitState } from "../host-checks/index.ts";
import { lastRunConfig } from "./run-config.ts";
import { describeServer, type Server } from "./server.ts";
import type { ApacheSettings } from "./settings.ts";

const UNIT = "httpd-init.service";
const FILES = ["/etc/pki/tls/certs/localhost.crt", "/etc/pki/tls/private/localhost.key"];

/**
 * Describes the server, and first runs that unit where a start would run it. A certificate that is
 * missing beside its key, or that httpd has accepted before, was lost: that stays a refusal.
 */
export async function describeAfterFirstStart(
  context: ResourceAgentContext,
  settings: ApacheSettings,
  isRefusalKept = false,
): Promise<Server> {
  const server = await describeServer(context, settings, isRefusalKept);
  if (server.config !== null || server.isLate) return server;
  const hasUnit = existsSync(RUNTIME_UNITS) && /^(?:en|dis)abled$/.test(readUnitState(UNIT));
  if (!hasUnit || lastRunConfig(settings) !== null) return server;
  // The unit may have written one of the two so far. A second start waits for the first.
  if (FILES.some(existsSync) && !isUnitActive(UNIT)) return describeServer(context, settings, true);
  context.log(`starting ${UNIT}, which makes the certificate of mod_ssl's stock configuration`);
  await context.run("systemctl", ["--no-ask-password", "start", "--", UNIT]);
  const after = await describeServer(context, settings);
  if (after.problem === null || FILES.every(existsSync)) return after;
  return { ...after, problem: `${after.problem}; ${UNIT} has not made ${FILES[0]}` };
}
