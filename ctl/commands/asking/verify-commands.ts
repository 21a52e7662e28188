/** `lbctl verify`: errors and risks in a configuration. */

import { type ClusterStatus, renderFinding } from "../../../agent/core/model/index.ts";
import { visibleLine } from "../../../base/index.ts";
import { CtlError, EXIT } from "../../ctl-error.ts";
import { optionalWord } from "../../parse/parse-values.ts";
import { counted } from "../../render/listing.ts";
import { pageOf } from "../../render/shown-line.ts";
import { findingsOf } from "../../render/status/status-sections.ts";
import { type PlacedFinding, warningOf } from "../../what-if/verify/finding.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORMAT } from "../command-kit.ts";
import { CLUSTER_LIMITS } from "./count-contents.ts";
import { type Facts, readFacts } from "./read-facts.ts";

export const VERIFY_COMMAND: CommandSpec = {
  name: "verify [FILE]",
  summary: "find errors and risks in the configuration, or in a CIB file",
  options: [
    ["-V, --verbose", "accepted for crm_verify compatibility; the output is always complete"],
    FORMAT,
  ],
  run: verify,
};

async function verify(call: Call, words: readonly string[]): Promise<void> {
  const facts = await readFacts(call, optionalWord(words, "verify [FILE]"), CLUSTER_LIMITS);
  const findings = await findAll(facts);
  const errors = findings.filter(({ severity }) => severity === "blocks").length;
  const warnings = findings.length - errors;
  call.show({ file: facts.file, errors, warnings, findings: findings.map(printedFinding) }, () =>
    pageOf(renderFindings(findings, errors, warnings)),
  );
  // Scripts check the exit code. It is 2 for errors, as if the change itself had been refused.
  if (errors > 0) throw new CtlError(EXIT.refused);
  if (warnings > 0) throw new CtlError(EXIT.failed);
}

/** All findings. A file is read as an import would; each item left out becomes a warning. */
async function findAll({ input, document, status }: Facts): Promise<readonly PlacedFinding[]> {
  const { verifyInput } = await import("../../what-if/index.ts");
  if (document === null) {
    const found = verifyInput(input);
    return status === null ? found : [...found, ...findRunning(status, found)];
  }
  const { OWN_PROPERTIES, planImport } = await import("../../cib-xml/index.ts");
  const { cib, lines, problems } = planImport(document, { nodes: null, map: new Map() });
  const own = ["comments", ...OWN_PROPERTIES.map((name) => `property ${name}`)];
  const leftOut = lines.flatMap(({ kind, subject, text }): readonly PlacedFinding[] => {
    // Properties in which a CIB file describes its own cluster mean nothing in another one.
    if ((kind !== "dropped" && kind !== "outOfScope") || own.includes(subject)) return [];
    const code = kind === "dropped" ? "not-understood" : "out-of-scope";
    return [warningOf(code, { path: subject, expected: text })];
  });
  return [...verifyInput({ ...input, cib }, problems), ...leftOut];
}

/** Findings about the running cluster, except those already found in the configuration. */
function findRunning(
  status: ClusterStatus,
  found: readonly PlacedFinding[],
): readonly PlacedFinding[] {
  const codes = new Set(found.map(({ code }) => code));
  return findingsOf(status)
    .filter(({ code }) => !codes.has(code))
    .map((one) => warningOf(one.code, { path: "cluster", expected: renderFinding(one) }));
}

/** A finding as the JSON of this command has it. */
export function printedFinding({ severity, code, path, found, expected }: PlacedFinding) {
  return { severity: severity === "blocks" ? "error" : "warning", code, path, found, expected };
}

function renderFindings(
  findings: readonly PlacedFinding[],
  errors: number,
  warnings: number,
): string {
  if (findings.length === 0) return "Nothing is wrong with the configuration";
  const lines = findings.map((finding) => {
    const word = finding.severity === "blocks" ? "Error" : "Warning";
    return `${word}: ${visibleLine(finding.text)}`;
  });
  return [...lines, `${counted(errors, "error")}, ${counted(warnings, "warning")}`].join("\n");
}
