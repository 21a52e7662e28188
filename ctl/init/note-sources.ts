/** What a move costs a server that connects from a virtual IP, or from its clients' addresses. */
import { isSameAddress, type ServedSource } from "../../base/index.ts";
import { readText } from "../../linux/host-checks/index.ts";
import type { Note } from "./plan-steps.ts";

const RECIPE = "docs/recipes/source-addresses.md";

/** One note for each such line. `configs` are the files in which it may be. */
export function noteSources(
  sources: readonly ServedSource[],
  configs: readonly string[],
  ips: readonly string[],
): readonly Note[] {
  const slowestFirst = sources.toSorted((a, b) => (b.riseMs ?? 0) - (a.riseMs ?? 0));
  return slowestFirst
    .filter(({ line }, at) => slowestFirst.findIndex((one) => one.line === line) === at)
    .flatMap((source) => {
      const cost = describeCost(source, ips);
      if (cost === null) return [];
      return { text: `"${source.line}"${locate(source.line, configs)}: ${cost}`, command: "" };
    });
}

function describeCost(source: ServedSource, ips: readonly string[]): string | null {
  const { address, riseMs, line } = source;
  if (address === "client") {
    return (
      "the server connects from its clients' addresses, so each move resets all open " +
      `connections. The backends' gateway has to be a virtual IP too; see ${RECIPE}`
    );
  }
  if (address !== "listener" && !ips.some((ip) => isSameAddress(ip, address))) return null;
  const start = "the server connects from the virtual IP";
  // httpd keeps such connections by default, and answers 502 on one that a move has broken.
  const condition = line.startsWith("ProxySourceAddress")
    ? ` if httpd keeps no connections to its backends open; see ${RECIPE}`
    : "";
  return riseMs === undefined
    ? `${start}, so the standby's proxied pages cannot be tested. ` +
        `A move costs no request${condition}`
    : `${start}, so its health checks fail on the standby. After each move or failover, clients ` +
        `get errors for up to ${Math.ceil(riseMs / 1000)} s. To avoid that, see ${RECIPE}`;
}

/** ` (FILE:NUMBER)`; "": the files spell the line in another way, as with a variable. */
function locate(line: string, configs: readonly string[]): string {
  const plain = (text: string) => ` ${text.replace(/#.*/, "").replace(/[\s;"']+/g, " ")} `;
  for (const path of configs) {
    const lines = readText(path).toLowerCase().split("\n");
    const at = lines.findIndex((one) => plain(one).includes(plain(line.toLowerCase())));
    if (at >= 0) return ` (${path}:${at + 1})`;
  }
  return "";
}
