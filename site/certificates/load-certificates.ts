/** Has the servers of this host load new certificates, and revives one that ends over them. */
import { renderProblem } from "../../agent/core/model/index.ts";
import { areUnchanged, readText } from "../../linux/host-checks/index.ts";
import { listRestorable } from "../../resource-agents/reload-losses.ts";
import type { Host } from "../deploy/deploy-host.ts";
import { until } from "../deploy/host-steps.ts";
import { realOf } from "../files/real-paths.ts";
import type { Bundle } from "./bundles.ts";
import type { LocalSite } from "./local-certificates.ts";
import { installParcel, packFormer } from "./parcels.ts";
import { findFormerTexts, keepVersions, openRevisions, packVersion } from "./versions.ts";

/** The cluster needs a moment to notice that a server has ended, and to begin its recovery. */
const CALM_MS = 1000;
const RECOVERY_MAX_MS = 45_000;

/** Lines for people. `isDown`: a server has ended at its reload, so no other may be touched. */
export type Loaded = Record<"lines" | "warnings" | "failures", string[]> & { isDown?: true };

export interface Loading {
  /** The bundles that call for a reload, and all that a reload may read. */
  readonly due: readonly Bundle[];
  readonly deployed: readonly Bundle[];
  /** Those of the due ones whose files are known to be new. */
  readonly changed: readonly Bundle[];
  /** True: this stands for the reload that a single server would get, so no edit holds it back. */
  readonly isUrgent: boolean;
}

type LocalServer = LocalSite["servers"][number];

/** A server that an operator's hook has reloaded already is left alone. */
export async function loadCertificates(
  host: Host,
  site: LocalSite,
  loading: Loading,
): Promise<Loaded> {
  const [due, changed] = [realFiles(loading.due), realFiles(loading.changed)];
  const loaded: Loaded = { lines: [], warnings: [], failures: [] };
  for (const one of site.servers) {
    const { resource, server, paths } = one;
    const among = (files: ReadonlySet<string>) =>
      paths.flatMap(({ path }) => (files.has(realOf(path)) ? path : []));
    const unread = (await server.findUnread(among(due))).paths;
    // The socket shows too little of a chain to tell that it has been loaded.
    const taken = await server.commitCertificates([...unread, ...among(changed)]);
    if (typeof taken === "number") {
      const line = `${host.node}: ${resource} has loaded the certificate without a reload`;
      if (taken > 0) loaded.lines.push(line);
      continue;
    }
    if (unread.length === 0) continue;
    const { problem, warnings, isHeld } = await reloadUnlessHeld(host, one, loading);
    loaded.warnings.push(...warnings);
    if (problem === "") {
      loaded.lines.push(`${host.node}: reloaded ${resource}`);
      continue;
    }
    if (isHeld || (await isRunning(host, one))) {
      const failure = `${resource} on ${host.node} has not loaded the certificate: ${problem}`;
      loaded.failures.push(failure);
      continue;
    }
    const read = new Set(unread.map(realOf));
    const suspects = loading.changed.filter(({ files }) => files.some((f) => read.has(realOf(f))));
    const names = suspects.map(({ id }) => id).join(", ") || "its certificates";
    const outcome = await revive(host, one, suspects);
    loaded.failures.push(
      `${resource} on ${host.node} ended with ${names} (${problem}); ${outcome}`,
    );
    return { ...loaded, isDown: true };
  }
  return loaded;
}

/** Runtime changes that can be copied are restored after the reload, and so do not hold it back. */
async function reloadUnlessHeld(host: Host, { resource, server }: LocalServer, loading: Loading) {
  const { node, store } = host;
  const [deployed, readInForce] = [realFiles(loading.deployed), openRevisions(store, "inForce")];
  const isDeployed = (path: string): boolean =>
    deployed.has(realOf(path)) || readInForce([path]).some((one) => one[path] === readText(path));
  const all = await server.findReloadLosses();
  const kept = listRestorable(all);
  const loss = all.find((one) =>
    one.kind === "edit"
      ? !isDeployed(one.name)
      : one.kind === "runtime" && !kept.includes(one.name),
  );
  const { refused } = store.readDrafts(resource);
  const isBad = refused !== null && areUnchanged(new Map(Object.entries(refused.stamps)));
  if (loss !== undefined && (isBad || !loading.isUrgent))
    return { problem: `a reload ${loss.text}`, warnings: [], isHeld: true };
  const { result: problem, lost } = await server.keepRuntime(kept, () =>
    command(host, resource, "reloadResource"),
  );
  const dropped = [...(loss?.kind === "runtime" ? [loss.name] : []), ...lost];
  const effects = [
    ...(loss?.kind === "edit" ? [`loaded the undeployed edit of ${loss.name}`] : []),
    ...dropped.map((name) => `dropped the runtime changes to ${name}`),
  ];
  const warnings = problem === "" ? effects.map((one) => `the reload on ${node} also ${one}`) : [];
  return { problem, warnings, isHeld: false };
}

/** Gives a server the former files, and has the cluster start it. Returns the outcome in words. */
async function revive(host: Host, one: LocalServer, suspects: readonly Bundle[]): Promise<string> {
  const { store, link } = host;
  const undoing = suspects.flatMap((bundle) => {
    const texts = findFormerTexts(store, bundle);
    if (texts === undefined) return [];
    const parcel = packVersion(store, bundle, texts);
    const undo = packFormer(store, parcel);
    installParcel(host, parcel);
    return [undo];
  });
  if (undoing.length === 0) return "this host has no former certificate to go back to";
  await command(host, one.resource, "cleanup");
  const isBack = await isRunning(host, one);
  // A server without a clone has moved to the other host, and may stay there.
  const { isCloned, runsOn } = await link.describe(one.resource);
  if (isBack || (!isCloned && runsOn.length > 0)) {
    keepVersions(store, suspects);
    return `${host.node} has the former files again, and the new ones in "lbctl certificate list"`;
  }
  for (const parcel of undoing) installParcel(host, parcel);
  return "it does not start with the former certificate either; see: lbctl status";
}

/** Waits until the cluster has done what it can for the server. */
async function isRunning(host: Host, { resource, server }: LocalServer): Promise<boolean> {
  await until({ host, plan: { resource } }, (_, idleMs) => idleMs > CALM_MS, RECOVERY_MAX_MS);
  return (await server.findPid()) !== 0;
}

function realFiles(bundles: readonly Bundle[]): ReadonlySet<string> {
  return new Set(bundles.flatMap(({ files }) => files).map(realOf));
}

/** Before a reload the cluster tests the configuration. Returns the problem; "": none. */
async function command({ link, node }: Host, resource: string, kind: "reloadResource" | "cleanup") {
  const verb = kind === "cleanup" ? "clean up" : "reload";
  const reply = await link.request({
    kind: "command",
    command: { kind, resource, node },
    by: "certificate deployment",
    atWallMs: Date.now(),
    asked: { command: `${verb} ${resource} on ${node}`, at: "" },
  });
  if (reply.kind === "failed") return reply.text;
  return reply.kind === "refused" ? reply.problems.map(renderProblem).join("; ") : "";
}
