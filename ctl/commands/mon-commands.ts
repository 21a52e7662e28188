/** `lbctl mon` and `lbctl metrics`: the status as crm_mon shows it, and in numbers. */

import type { ClusterStatus } from "../../agent/core/model/index.ts";
import { hideSecrets, visibleLine } from "../../base/index.ts";
import { askNode } from "../agent-client/ask-node.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { CtlError, EXIT, isUnreachable, orError, refused } from "../ctl-error.ts";
import { replaceFile } from "../host/cluster-texts.ts";
import { thresholdsOf } from "../render/configuration/render-config.ts";
import type { ClusterFacts } from "../render/render-metrics.ts";
import {
  type MonOptions,
  renderMon,
  renderMonLine,
  renderRatedLine,
} from "../render/status/render-mon.ts";
import type { Session } from "../session.ts";
import { inLines } from "../shown-facts.ts";
import { readKnown } from "./backends/read-backends.ts";
import type { Call } from "./call.ts";
import { type CommandSpec, FORMAT } from "./command-kit.ts";
import { followStatus } from "./wait-until-stable.ts";

export const MON_COMMAND: CommandSpec = {
  name: "mon",
  summary: "show the cluster as crm_mon does; without -1, keep showing changes",
  options: [
    ["-1, --one-shot", "show once and exit"],
    ["-r, --inactive", "also show inactive resources"],
    ["-o, --operations", "also show the operation history"],
    ["-f, --failcounts", "also show failcounts"],
    ["-n, --group-by-node", "group resources by node"],
    ["-A, --show-node-attributes", "also show node attributes"],
    ["-t, --timing-details", "also show when operations ran"],
    ["-s, --simple-status", "one line for monitoring systems"],
    ["--critical", "with -s: say CRITICAL and exit with 2 when clients are not served"],
    FORMAT,
  ],
  run: runMon,
};

async function runMon(call: Call): Promise<void> {
  const { terminal } = call;
  const chosen: Omit<MonOptions, "thresholds"> = {
    withInactive: call.has("inactive"),
    withOperations: call.has("operations"),
    withFailcounts: call.has("failcounts"),
    isByNode: call.has("groupByNode"),
    withAttributes: call.has("showNodeAttributes"),
    withTiming: call.has("timingDetails"),
  };
  const isLine = call.has("simpleStatus");
  const isRated = call.has("critical");
  if (isRated && !isLine) throw refused("--critical: expected -s with it");
  const isOnce = call.has("oneShot") || call.isJson();
  if (!isLine && !isOnce && terminal.isDrawable === true) {
    const { showLive } = await import("./live-page.ts");
    return showLive(call, chosen);
  }
  const readOptions = async (agent: AgentClient): Promise<MonOptions> => {
    return { ...chosen, thresholds: thresholdsOf(await agent.getCib()) };
  };
  if (isLine) return showLine(call, isRated);
  if (isOnce) {
    return call.withAgent(async (agent) => {
      const [shown, status] = await Promise.all([readOptions(agent), agent.getStatus()]);
      call.show(status, (facts) => renderMon(facts, shown));
    });
  }
  return followStatus(call, async (agent) => {
    const shown = await readOptions(agent);
    return (status) => terminal.out(`${renderMon(inLines(hideSecrets(status)), shown)}\n`);
  });
}

/** Monitoring systems read the line from the standard output alone, whatever the exit status. */
async function showLine(session: Session, isRated: boolean): Promise<void> {
  const status = await orError(session.withAgent((agent) => agent.getStatus()));
  if (status instanceof CtlError) {
    session.terminal.data(`CLUSTER UNKNOWN: ${visibleLine(status.message)}`);
    throw new CtlError(isRated ? EXIT.unreachable : status.exitCode);
  }
  if (isRated) {
    const { line, exitCode } = renderRatedLine(inLines(status));
    session.terminal.data(visibleLine(line));
    if (exitCode !== EXIT.done) throw new CtlError(exitCode);
    return;
  }
  const { line, isOk } = renderMonLine(inLines(status));
  session.terminal.data(visibleLine(line));
  if (!isOk) throw new CtlError(EXIT.failed);
}

// `lbctl metrics`: the cluster in numbers, for Prometheus.

/** The exporter runs as a user of its own. */
const READABLE_MODE = 0o644;

export const METRICS_COMMAND: CommandSpec = {
  name: "metrics",
  summary: "print Prometheus metrics for the cluster as this node sees it",
  options: [
    ["--to <file>", "write them to this file for node_exporter; the name must end in .prom"],
  ],
  run: (call) => runMetrics(call, call.text("to")),
};

/** Without an agent, writes a single metric that says so: old values would look like good ones. */
async function runMetrics(session: Session, file: string | undefined): Promise<void> {
  if (file !== undefined && !file.endsWith(".prom")) {
    throw refused(
      `--to '${file}': expected a name that ends in .prom; node_exporter ignores other files`,
    );
  }
  const { CLUSTER_METRICS, renderMetrics } = await import("../render/render-metrics.ts");
  const write = (facts: ClusterFacts | null): void => {
    const text = renderMetrics(CLUSTER_METRICS, inLines(facts));
    if (file === undefined) session.terminal.data(text.trimEnd());
    else replaceFile(file, text, READABLE_MODE);
  };
  try {
    const { status, totals } = await session.withAgent(async (agent) => {
      const status = await agent.getStatus();
      const told = await orError(askNode(agent, status.localNode, { kind: "totals" }));
      return { status, totals: told instanceof CtlError ? {} : { totals: told } };
    });
    const hasDown =
      status.findings.some(({ code }) => code === "backend-down") ||
      status.clients?.backends?.some(({ state }) => state === "failing");
    const backends = hasDown ? await session.withAgent((agent) => readKnown(agent, status)) : null;
    const certificates = await readCertificates(status);
    write({ status, certificates, ...totals, ...(backends && { backends }) });
  } catch (error) {
    if (isUnreachable(error)) write(null);
    throw error;
  }
}

/** The expiry times of certificates. Unreadable ones are left out, because findings report them. */
async function readCertificates({
  certificates = [],
  oldCertificates = [],
}: ClusterStatus): Promise<ClusterFacts["certificates"]> {
  if (certificates.length === 0) return [];
  const { readValidity } = await import("../local-agents/open-agents.ts");
  return certificates.flatMap((file) => {
    const read = readValidity(file);
    if (read === null) return [];
    const endsAtMs = oldCertificates.find((one) => one.file === file)?.untilMs ?? read.validToMs;
    return [{ file, endsAtMs, lifetimeMs: read.validToMs - read.validFromMs }];
  });
}
