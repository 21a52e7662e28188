/** Finds a status page of `init` or of the examples that shows local users more than counters. */
import { hostname } from "node:os";
import type { Finding } from "../../agent/core/model/index.ts";
import { readText } from "../../linux/host-checks/index.ts";
import { fetchPage } from "../../linux/web-checks/page.ts";
import { commandLine } from "../command-line.ts";
import { hasStatusPage, STATUS_GUARD } from "../init/status-page.ts";
import { doctorFinding } from "./doctor-finding.ts";

const PAGE_MAX_MS = 2000;
/** The comment in the file of `init`, and in that of the examples. */
const OUR_COMMENT = /^#.*the status page that the cluster reads/im;
/** The page that Debian enables on every listener. */
const LOCAL_PAGE = /^[ \t]*SetHandler[ \t]+server-status\s+Require[ \t]+local\b/im;

/**
 * Requests the full page as any local user could. `listConfigs` gives the files that the server
 * loads. A page that the operator has written is not reported.
 */
export async function checkOpenStatusPage(
  resource: string,
  statusUrl: string,
  listConfigs: () => Promise<readonly string[]>,
): Promise<readonly Finding[]> {
  const [, place, port] = /^http:\/\/(127\.0\.0\.1:(\d+))\/server-status/.exec(statusUrl) ?? [];
  if (place === undefined) return [];
  const url = `http://${place}/server-status`;
  const page = await fetchPage(new URL(url), { timeoutMs: PAGE_MAX_MS, wants: "status" });
  if (page.kind !== "answered" || page.status !== 200) return [];
  const files = (await listConfigs()).map((path) => ({ path, lines: readText(path) }));
  const own = files.find(
    ({ lines }) => OUR_COMMENT.test(lines) && hasStatusPage(lines, Number(port)),
  );
  if (own === undefined) return [];
  const other = files.find((one) => one !== own && LOCAL_PAGE.test(one.lines));
  const guard = STATUS_GUARD.map((line) => line.trim()).join("\\n");
  const counters = `${url}?auto`;
  const update = ["lbctl", "resource", "update", resource, `statusurl=${counters}`, "--wait"];
  const commands = [
    ...(statusUrl === counters ? [] : [update]),
    ["sed", "-i", "--follow-symlinks", `/<VirtualHost ${place}>/a ${guard}`, own.path],
    ["lbctl", "resource", "deploy", resource],
  ];
  const beside = other === undefined ? "" : `, as in the page of ${other.path}`;
  return [
    doctorFinding(other === undefined ? "status-page-open" : "status-page-open-beside-own", {
      node: hostname(),
      text: `every local user can read clients' requests at ${url}${beside}; fix it on one host`,
      fix: commands.map((words) => commandLine(words)).join(" && "),
    }),
  ];
}
