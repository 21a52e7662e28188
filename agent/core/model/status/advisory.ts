/**
 * Findings of readiness that are for people alone. Source:
 * docs/develop/watch-and-rating.md#ports-of-the-standby.
 */
import type { Finding } from "./finding.ts";
import type { ReadinessStatus } from "./status.ts";

const ADVISORY: readonly string[] = ["port-missing", "backend-on-peer"];

/** True for a finding that may make a standby NOT READY, and never holds back a command. */
export function isAdvisory({ code }: Pick<Finding, "code">): boolean {
  return ADVISORY.includes(code);
}

/** The readiness by which a command decides whether to go on. */
export function withoutAdvice(readiness: ReadinessStatus): ReadinessStatus {
  if (!readiness.findings.some(isAdvisory)) return readiness;
  const { state, reason } = readiness;
  const findings = readiness.findings.filter((one) => !isAdvisory(one));
  const isFree = reason === "" && findings.every(({ severity }) => severity !== "blocks");
  return { ...readiness, findings, state: state === "notReady" && isFree ? "ready" : state };
}
