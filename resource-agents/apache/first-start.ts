/**
 * On Enterprise Linux, the stock ssl.conf names a certificate that httpd-init.service makes at
 * httpd's first start. Until then httpd's test fails, although it would start.
 */

import { existsSync } from "node:fs";
import { RUNTIME_UNITS } from "../../base/index.ts";
import { isUnitActive, readUnitState } from "../../linux/host-checks/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { describeServer, type Server } from "./server.ts";
import type { ApacheSettings } from "./settings.ts";

const UNIT = "httpd-init.service";
const CERTIFICATE = "/etc/pki/tls/certs/localhost.crt";
const FILES = [CERTIFICATE, "/etc/pki/tls/private/localhost.key"];

/** True once this process has seen both files. */
let wasMade = false;

/**
 * Describes the server, and first runs that unit where a start would run it. A certificate that is
 * missing beside its key, or that was there before, is lost: that stays a refusal.
 */
export async function describeAfterFirstStart(
  context: ResourceAgentContext,
  settings: ApacheSettings,
  isRefusalKept = false,
): Promise<Server> {
  const server = await describeServer(context, settings, isRefusalKept);
  // httpd reports its configuration without the files. Old versions of httpd refuse to.
  const pairs = server.config?.facts.certificatePairs;
  const isNeeded = pairs?.some(({ certificateFile }) => certificateFile === CERTIFICATE) ?? true;
  if (wasMade || !isNeeded || server.isLate) return server;
  const found = FILES.filter((path) => existsSync(path));
  wasMade = found.length === FILES.length;
  const hasUnit = existsSync(RUNTIME_UNITS) && /^(?:en|dis)abled$/.test(readUnitState(UNIT));
  // The unit may be writing them at this moment. A second start waits for the first.
  if (!hasUnit || (found.length > 0 && !isUnitActive(UNIT))) return server;
  context.log(`starting ${UNIT}, which makes the certificate of mod_ssl's stock configuration`);
  await context.run("systemctl", ["--no-ask-password", "start", "--", UNIT]);
  return describeServer(context, settings);
}
