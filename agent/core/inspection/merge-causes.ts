/**
 * One cause gives one message. Programs get every finding with its code; people get the findings
 * without those that only follow from another one. The most urgent of a cause always stays, so the
 * exit status of monitoring does not depend on this.
 */
import {
  type ClusterStatus,
  type DriftRemedy,
  type Finding,
  inSentences,
  sortFindings,
} from "../model/index.ts";
import { type StatusFacts, tellProblem } from "./list-findings.ts";

const UNREAD: readonly string[] = ["files-unread", "serves-old-certificate"];
/** Answers of a standby that lacks a name, a certificate, a page or a port of the other host. */
const OF_OLD_FILES: readonly string[] = ["wrongName", "expired", "notFound", "refused"];

/** The findings of one cause. The first one is shown, in the form `shown`. */
interface Cause {
  readonly findings: readonly Finding[];
  readonly shown: Finding;
}

/** A finding with the code that the check of readiness has given it; "": it has another source. */
interface Traced extends Finding {
  readonly check: string;
  readonly original: Finding;
}

/** The findings as people should read them, in the same order. */
export function mergeCauses(status: StatusFacts, findings: readonly Finding[]): readonly Finding[] {
  if (findings.length < 2) return findings;
  let left = trace(status, findings);
  const shown = new Map<Finding, Finding | null>();
  for (const resource of new Set(findings.flatMap((one) => one.resource || []))) {
    for (const find of [findApart, findBroken, findUndeployed]) {
      const cause = find(status, resource, left);
      if (cause === null) continue;
      for (const [at, one] of cause.findings.entries())
        shown.set(one, at === 0 ? cause.shown : null);
      left = left.filter(({ original }) => !shown.has(original));
    }
  }
  return findings.flatMap((one) => (shown.has(one) ? (shown.get(one) ?? []) : one));
}

function trace(status: StatusFacts, findings: readonly Finding[]): readonly Traced[] {
  const checks = new Map(
    status.readiness.flatMap((node) =>
      node.findings.flatMap((found) =>
        tellProblem(found, node, status).map(({ text }) => [text, found.code] as const),
      ),
    ),
  );
  return findings.map((one) => ({ ...one, check: checks.get(one.text) ?? "", original: one }));
}

/** Constraints that keep a server from its address also keep each from the other's node. */
function findApart(_status: StatusFacts, resource: string, all: readonly Traced[]): Cause | null {
  const apart = all.find((one) => one.code === "address-unserved" && one.resource === resource);
  if (apart === undefined || !apart.fix.includes("constraint delete")) return null;
  const barred = all.filter(({ check }) => check === "forbidden");
  return causeOf([apart, ...barred], apart.original);
}

/** A server that cannot start: a typo, a missing file, a missing package. */
function findBroken(status: StatusFacts, resource: string, all: readonly Traced[]): Cause | null {
  const own = all.filter((one) => one.resource === resource);
  const broken = own.find(
    ({ check, severity }) => check === "start-check" && severity === "blocks",
  );
  if (broken === undefined) return null;
  const { node } = broken;
  const hasFailed = status.failures.some((one) => one.node === node && one.resource === resource);
  const effects = own.filter(
    ({ check, code, node: at }) =>
      at === node &&
      (UNREAD.includes(check) || code === "edit-refused" || (hasFailed && check === "forbidden")),
  );
  const remedies = remediesOf(status, resource);
  const stuck = remedies.filter((one) => one.node === "" && one.choices.length === 0);
  const isNamed = status.drift.differences.some(({ name }) => broken.text.includes(name));
  const behind = remedies.find((one) => isNamed && one.node === node && one.fix !== "");
  const told = own.filter(({ text }) => [...stuck, behind].some((one) => one?.text === text));
  const findings = [broken, ...effects, ...told, ...findSettings(status, resource, all)];
  return causeOf(findings, behind ? withRemedy(broken, behind) : broken.original);
}

/** A change that only one host has: a new name, a new certificate, a host that was away. */
function findUndeployed(status: StatusFacts, resource: string, all: readonly Traced[]) {
  const [remedy, other] = remediesOf(status, resource);
  const own = all.filter((one) => one.resource === resource);
  const behind = own.find(({ text }) => text === remedy?.text);
  if (remedy === undefined || remedy.fix === "" || other || behind === undefined) return null;
  const faults = (status.watched ?? []).filter((one) => one.isFault && one.node === remedy.node);
  const isOfFiles = faults.every(({ outcome }) => OF_OLD_FILES.includes(outcome));
  const deploys = remedy.fix.includes(`lbctl resource deploy ${resource}`);
  const effects = own.filter(({ check, node }) =>
    node === remedy.node
      ? isOfFiles && (check === "standby-cannot-serve" || check === "port-closed")
      : deploys && UNREAD.includes(check),
  );
  const [first = behind] = sortFindings(effects);
  const rest = [...effects, behind, ...findSettings(status, resource, all)];
  return causeOf([first, ...rest], first === behind ? behind.original : withRemedy(first, remedy));
}

/** The finding about differences other than files, if this server's files or package cause all. */
function findSettings({ drift }: StatusFacts, resource: string, all: readonly Traced[]) {
  const isMissing = ({ sides }: ClusterStatus["drift"]["differences"][number]): boolean =>
    sides.some(({ value }) => value === "" || value === "absent");
  const follows = drift.differences.every(
    (one) =>
      (one.changedOn ?? []).length > 0 ||
      ["runtime", "page", "application"].includes(one.kind) ||
      (one.resources.includes(resource) && (isMissing(one) || one.name.startsWith("/"))),
  );
  return all.filter((one) => follows && one.code === "drift" && one.resource === "");
}

function remediesOf({ drift }: StatusFacts, resource: string): readonly DriftRemedy[] {
  return (drift.remedies ?? []).filter((one) => one.resource === resource);
}

function withRemedy({ original }: Traced, { text, fix }: DriftRemedy): Finding {
  return { ...original, text: inSentences(original.text, text), fix, lookAt: "" };
}

function causeOf(findings: readonly Traced[], shown: Finding): Cause {
  return { findings: [...new Set(findings.map(({ original }) => original))], shown };
}
