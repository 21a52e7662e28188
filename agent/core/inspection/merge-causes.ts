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
  withoutNumber,
} from "../model/index.ts";
import { type StatusFacts, tellProblem } from "./list-findings.ts";

const UNREAD: readonly string[] = ["files-unread", "serves-old-certificate"];
const OF_A_CERTIFICATE: readonly string[] = ["placeholder-certificate", "certificate-expired"];
const OF_THE_WATCH: readonly string[] = ["standby-cannot-serve", "port-closed"];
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
    for (const find of [findApart, findBrokenOnBoth, findBroken, findUndeployed]) {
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

/** The same fault on both hosts, with all that is stopped because of it. */
function findBrokenOnBoth(status: StatusFacts, resource: string, all: readonly Traced[]) {
  const [one, other] = status.readiness.map(({ findings }) =>
    findings.find(
      (found) =>
        found.resource === resource && found.code === "start-check" && found.severity === "blocks",
    ),
  );
  // What is wrong with an address may have to be fixed on a third machine.
  if (status.resources.some(({ id, address }) => id === resource && address)) return null;
  const own = all.filter((found) => found.resource === resource);
  const broken = own.filter(({ check }) => check === "start-check");
  if (one === undefined || one.text !== other?.text || broken.length < 2) return null;
  const stopped = own.filter(({ code }) => code === "stopped-resource");
  const hasOwnCause = (id: string): boolean =>
    status.failures.some((failure) => withoutNumber(failure.resource) === withoutNumber(id)) ||
    all.some((found) => found.resource === id && found.check === "start-check");
  const dependent = all.filter(
    (found) =>
      stopped.length > 0 && found.code === "stopped-resource" && !hasOwnCause(found.resource),
  );
  const effects = own.filter(({ check }) => check === "forbidden" || UNREAD.includes(check));
  const findings = [...stopped, ...broken.filter(({ severity }) => severity === "blocks")];
  const [first] = findings;
  if (first === undefined) return null;
  const state = stopped.length > 0 ? "is stopped, and cannot start" : "could not start again";
  const onBoth = (command: string): string =>
    command === "" || command.startsWith("lbctl ") ? command : `on both hosts: ${command}`;
  return causeOf([...findings, ...dependent, ...effects], {
    ...first.original,
    text: `${resource} ${state} on either host: ${one.text}`,
    fix: onBoth(one.fix),
    lookAt: onBoth(one.lookAt),
  });
}

/** A fault of one host's server: a typo, a missing file or package, a wrong certificate. */
function findBroken(status: StatusFacts, resource: string, all: readonly Traced[]): Cause | null {
  const own = all.filter((one) => one.resource === resource);
  const differing = status.drift.differences.filter((one) => one.resources.includes(resource));
  const isNamed = ({ text }: Traced): boolean => differing.some(({ name }) => text.includes(name));
  const broken =
    own.find(({ check, severity }) => check === "start-check" && severity === "blocks") ??
    own.find((one) => OF_A_CERTIFICATE.includes(one.check) && isNamed(one));
  if (broken === undefined) return null;
  const { node } = broken;
  const hasFailed = status.failures.some((one) => one.node === node && one.resource === resource);
  const checks = [
    ...(hasFailed ? ["forbidden"] : []),
    ...(broken.check === "start-check" ? UNREAD : []),
    ...(broken.check !== "start-check" && hasOldFiles(status, node) ? OF_THE_WATCH : []),
  ];
  const effects = own.filter(
    ({ check, code, node: at }) =>
      at === node && (checks.includes(check) || code === "edit-refused"),
  );
  const remedies = remediesOf(status, resource);
  const behind = remedies.find((one) => isNamed(broken) && one.node === node && one.fix !== "");
  const isAllCopied = differing.every(({ name }) => broken.fix.includes(name));
  // A program that is not installed reports no version, and its package brings files too.
  const isUninstalled =
    broken.fix !== "" && status.drift.uncompared?.some(({ name }) => name.startsWith("version "));
  const ended = remedies.filter(
    (one) =>
      one === behind ||
      isAllCopied ||
      (isUninstalled && one.node === node) ||
      (one.node === "" && one.choices.length === 0),
  );
  const told = own.filter(({ text }) => ended.some((one) => one.text === text));
  const findings = [broken, ...effects, ...told, ...findSettings(status, resource, all)];
  return causeOf(findings, behind ? withRemedy(broken, behind) : broken.original);
}

/** A change that only one host has: a new name, a new certificate, a host that was away. */
function findUndeployed(status: StatusFacts, resource: string, all: readonly Traced[]) {
  const [remedy, other] = remediesOf(status, resource);
  const own = all.filter((one) => one.resource === resource);
  const behind = own.find(({ text }) => text === remedy?.text);
  if (remedy === undefined || remedy.fix === "" || other || behind === undefined) return null;
  const deploys = remedy.fix.includes(`lbctl resource deploy ${resource}`);
  const effects = own.filter(({ check, node }) =>
    node === remedy.node
      ? hasOldFiles(status, node) && OF_THE_WATCH.includes(check)
      : deploys && UNREAD.includes(check),
  );
  const [first = behind] = sortFindings(effects);
  const rest = [...effects, behind, ...findSettings(status, resource, all)];
  return causeOf([first, ...rest], first === behind ? behind.original : withRemedy(first, remedy));
}

/** True if old files explain all faults that the service watch sees on a node. */
function hasOldFiles({ watched = [] }: StatusFacts, node: string): boolean {
  const faults = watched.filter((one) => one.isFault && one.node === node);
  return faults.every(({ outcome }) => OF_OLD_FILES.includes(outcome));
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
