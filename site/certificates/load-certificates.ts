/** Reloads the servers of this host for new certificates, unless that would do more. */

import { renderProblem } from "../../agent/core/model/index.ts";
import { areUnchanged, readText } from "../../resource-agents/host-checks/index.ts";
import type { Host } from "../deploy/deploy-host.ts";
import { realOf } from "../files/real-paths.ts";
import type { Bundle } from "./bundles.ts";
import type { LocalSite } from "./survey-certificates.ts";
import { openRevisions } from "./versions.ts";

/** Lines for people. */
export type Loaded = Record<"lines" | "warnings" | "failures", string[]>;

interface Loading {
  /** The bundles that call for a reload, and all that a reload may read. */
  readonly due: readonly Bundle[];
  readonly deployed: readonly Bundle[];
  /** On the caller's host the command stands for the reload that a single server would get. */
  readonly isCaller: boolean;
}

/** A server that an operator's hook has reloaded already is left alone. */
export async function loadCertificates(
  host: Host,
  site: LocalSite,
  loading: Loading,
): Promise<Loaded> {
  const { node, store } = host;
  const [due, deployed] = [realFiles(loading.due), realFiles(loading.deployed)];
  const loaded: Loaded = { lines: [], warnings: [], failures: [] };
  for (const { resource, server, paths } of site.servers) {
    const names = paths.flatMap(({ path }) => (due.has(realOf(path)) ? path : []));
    if ((await server.findUnread(names)).paths.length === 0) continue;
    const readInForce = openRevisions(store, "inForce");
    const isDeployed = (path: string): boolean =>
      deployed.has(realOf(path)) || readInForce([path]).some((one) => one[path] === readText(path));
    const loss = (await server.findReloadLosses()).find(
      ({ kind, name }) => kind === "runtime" || (kind === "edit" && !isDeployed(name)),
    );
    const { refused } = store.readDrafts(resource);
    const isBad = refused !== null && areUnchanged(new Map(Object.entries(refused.stamps)));
    const isHeld = loss !== undefined && (isBad || !loading.isCaller);
    const problem = isHeld ? `a reload ${loss.text}` : await reload(host, resource);
    if (problem !== "") {
      loaded.failures.push(`${resource} on ${node} has not loaded the certificate: ${problem}`);
      continue;
    }
    loaded.lines.push(`${node}: reloaded ${resource}`);
    if (loss === undefined) continue;
    const effect =
      loss.kind === "edit" ? "loaded the undeployed edit of" : "dropped the runtime changes to";
    loaded.warnings.push(`the reload on ${node} also ${effect} ${loss.name}`);
  }
  return loaded;
}

function realFiles(bundles: readonly Bundle[]): ReadonlySet<string> {
  return new Set(bundles.flatMap(({ files }) => files).map(realOf));
}

/** The cluster tests the configuration first. Returns the problem; "": none. */
async function reload({ link, node }: Host, resource: string): Promise<string> {
  const reply = await link.request({
    kind: "command",
    command: { kind: "reloadResource", resource, node },
    by: "certificate deployment",
    atWallMs: Date.now(),
    asked: { command: `reload ${resource} on ${node}`, at: "" },
  });
  if (reply.kind === "failed") return reply.text;
  return reply.kind === "refused" ? reply.problems.map(renderProblem).join("; ") : "";
}
