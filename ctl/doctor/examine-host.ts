/** Examines this host, and runs the fixes that a person agrees to. */

import type { Finding } from "../../agent/core/model/index.ts";
import { RELEASE } from "../../agent/core/model/index.ts";
import { runCommand } from "../../resource-agents/child-process.ts";
import type { Terminal } from "../session.ts";
import { askOwners } from "./ask-owners.ts";
import { checkHost, checkLinks, listSettings } from "./check-host.ts";
import { CLUSTER_FILE } from "./check-meeting.ts";
import { type DoctorFacts, readDoctorFacts } from "./doctor-facts.ts";
import { type HostReport, renderStep, toReported } from "./doctor-finding.ts";

const FIX_MAX_MS = 60_000;

/** The ports, addresses and file to examine. */
export interface HostPlan {
  /** The first port of the cluster. */
  readonly port: number;
  /** Addresses that should be unused now. */
  readonly addresses: readonly string[];
  /** Addresses of the links between the nodes. Empty: any address may become one. */
  readonly linkAddresses: readonly string[];
  /** The status pages that the cluster's httpd resources name. */
  readonly statusUrls: readonly URL[];
  /** Digest of cluster.yaml, if there is one. */
  readonly digest: string | undefined;
}

/** The result of examining this host. */
export interface ExaminedHost {
  readonly facts: DoctorFacts;
  readonly findings: readonly Finding[];
  /** The report that is sent to the other host. */
  readonly report: HostReport;
}

/** Examines this host; changes nothing. */
export async function examineHost(plan: HostPlan): Promise<ExaminedHost> {
  const { port, addresses, linkAddresses, digest } = plan;
  const [facts, owners] = await Promise.all([
    readDoctorFacts(port, plan.statusUrls),
    askOwners(addresses),
  ]);
  const findings = [...owners, ...checkHost(facts), ...checkLinks(facts, linkAddresses)];
  const file = digest === undefined ? {} : { [CLUSTER_FILE]: digest };
  const report = {
    name: facts.name,
    release: RELEASE,
    settings: { ...listSettings(facts), ...file },
    findings: findings.map(toReported),
  };
  return { facts, findings, report };
}

/**
 * Shows the commands of each harmless fix and, after a yes, runs them without a shell. A fix stops
 * at its first failed command. Returns whether anything was run.
 */
export async function fixFindings(
  findings: readonly Finding[],
  { terminal, isAgreed }: { readonly terminal: Terminal; readonly isAgreed: boolean },
): Promise<boolean> {
  let hasRun = false;
  for (const { text, steps = [] } of findings) {
    if (steps.length === 0) continue;
    terminal.err([text, ...steps.map((step) => `    ${renderStep(step)}`)].join("\n"));
    if (!isAgreed && (await terminal.ask?.("Run this? [y/N] ")) !== true) continue;
    hasRun = true;
    for (const { words, input } of steps) {
      const [program, ...args] = words;
      const given = input === undefined ? {} : { input };
      const result = await runCommand(program, args, { timeoutMs: FIX_MAX_MS, ...given });
      if (result.kind === "exited" && result.status === 0) continue;
      const said = result.kind === "notSpawned" ? result.reason : result.stderr.trim();
      terminal.err(`Warning: ${program} failed: ${said || result.kind}`);
      break;
    }
  }
  return hasRun;
}
