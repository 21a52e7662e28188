/** `lbctl metrics`: the cluster in numbers, for Prometheus. */
import type { ClusterStatus } from "../../agent/core/model/index.ts";
import { isUnreachable, refused } from "../ctl-error.ts";
import { replaceFile } from "../host/cluster-texts.ts";
import type { ClusterFacts } from "../render/render-metrics.ts";
import type { Session } from "../session.ts";
import { inLines } from "../shown-facts.ts";
import type { CommandSpec } from "./command-kit.ts";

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
  const { CLUSTER_METRICS } = await import("../render/render-metrics.ts");
  const { renderMetrics } = await import("../render/render-metrics.ts");
  const write = (facts: ClusterFacts | null): void => {
    const text = renderMetrics(CLUSTER_METRICS, inLines(facts));
    if (file === undefined) session.terminal.data(text.trimEnd());
    else replaceFile(file, text, READABLE_MODE);
  };
  try {
    const status = await session.withAgent((agent) => agent.getStatus());
    write({ status, certificates: await readCertificates(status) });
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
  const { readExpiry } = await import("../local-agents/open-agents.ts");
  return certificates.flatMap((file) => {
    const endsAtMs = oldCertificates.find((one) => one.file === file)?.untilMs ?? readExpiry(file);
    return endsAtMs === null ? [] : [{ file, endsAtMs }];
  });
}
