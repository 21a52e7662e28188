/** Conditions that keep the whole cluster from acting, and actions that are under way. */

import { listOtherWarnings } from "../../../agent/core/inspection/index.ts";
import {
  type ClusterStatus,
  readProperty,
  type SchedulerInput,
} from "../../../agent/core/model/index.ts";
import { type Remedy, remedy } from "./explanation.ts";

/** Resources have their own explanations, and the properties are reported from the input. */
const TOLD_ELSEWHERE: readonly string[] = [
  ...["stopped-resource", "stopped-device", "degraded-resource", "unmanaged-resource"],
  ...["slow-server", "left-active", "switched-on"],
];

/** The state of the cluster, as far as it affects every resource. */
export interface ExplainedCluster {
  /** Sentences; empty when nothing is out of the ordinary. */
  readonly matters: readonly string[];
  /** Actions under way, one clause each. */
  readonly underWay: readonly string[];
  readonly remedies: readonly Remedy[];
}

/** Explains the cluster. `status` is null when the input comes from a file. */
export function explainCluster(
  input: SchedulerInput,
  status: ClusterStatus | null,
): ExplainedCluster {
  const { properties } = input.cib;
  const matters: string[] = [];
  const remedies: Remedy[] = [];
  if (readProperty(properties, "maintenance-mode")) {
    matters.push("the cluster is in maintenance mode: it does not start, stop or monitor anything");
    remedies.push(remedy("lbctl property set maintenance-mode=false", "ends the maintenance"));
  }
  if (readProperty(properties, "stop-all-resources")) {
    matters.push("the property stop-all-resources keeps every resource stopped");
    remedies.push(
      remedy("lbctl property set stop-all-resources=false", "lets resources run again"),
    );
  }
  if (!input.isQuorate) {
    const policy = readProperty(properties, "no-quorum-policy");
    matters.push(`there is no quorum, and no-quorum-policy is ${policy}`);
  }
  for (const { name, presence, uncleanReason } of input.nodes) {
    if (presence === "unclean") {
      const why = uncleanReason === undefined ? "" : `: ${uncleanReason}`;
      matters.push(`${name} has to be fenced before its resources start elsewhere${why}`);
    }
    if (presence === "held") {
      matters.push(`${name} is lost and may still run resources: they are not taken over`);
    }
  }
  if (status === null) return { matters, underWay: [], remedies };
  if (status.dc === "") {
    matters.push("the nodes have not agreed on a DC yet: until then nothing is planned");
  }
  if (status.quorum.isWaiting) {
    const effect = "starts alone, if you know that the other node is off";
    remedies.push({ command: "lbctl quorum unblock", effect });
  }
  const warnings = listOtherWarnings(
    status,
    status.findings.filter(({ code }) => TOLD_ELSEWHERE.includes(code)),
  );
  return { matters: [...matters, ...warnings], underWay: status.pending, remedies };
}
