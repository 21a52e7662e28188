/**
 * One cause gives one message. Programs get every finding with its code; people get the findings
 * without those that only follow from another one. The most urgent of a cause always stays, so the
 * exit status of monitoring does not depend on this.
 */
import { parseSelinuxName } from "../../../base/index.ts";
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
const OF_A_DISK: readonly string[] = ["disk-failed", "state-folder", "log-folder"];
const STANDSTILLS: readonly string[] = [
  ...["waits-for-peer", "witness-withholds", "no-quorum"],
  ...["both-standby", "switched-on", "no-fence-device"],
];

/** The findings of one cause. The first one is shown, in the form `shown`; null: none is. */
interface Cause {
  readonly findings: readonly Finding[];
  readonly shown: Finding | null;
}

/** A finding with the code that the check of readiness has given it; "": it has another source. */
interface Traced extends Finding {
  readonly check: string;
  readonly original: Finding;
}

/** Finds one cause among the findings that are left; `resource` is "" for those of the pair. */
type Rule = (status: StatusFacts, resource: string, all: readonly Traced[]) => Cause | null;

/** The findings as people should read them, in the same order. */
export function mergeCauses(status: StatusFacts, findings: readonly Finding[]): readonly Finding[] {
  return mergeBy(status, findings, {
    pair: [findStandstill, findRefusedPeer, findWitness, findWatchdog, findDisk, findSelinux],
    resource: [
      ...[findApart, findBrokenOnBoth, findRepeated, findBroken],
      ...[findUndeployed, findBarred, findBlocked],
    ],
  });
}

/** The same for the line of `mon -s`. Scripts search it, so it keeps its released words. */
export function mergeForMonitoring(status: StatusFacts, findings: readonly Finding[]) {
  return mergeBy(status, findings, { pair: [], resource: [findApart, findBroken, findUndeployed] });
}

function mergeBy(
  status: StatusFacts,
  findings: readonly Finding[],
  rules: Readonly<Record<"pair" | "resource", readonly Rule[]>>,
): readonly Finding[] {
  if (findings.length < 2) return findings;
  let left = trace(status, findings);
  const shown = new Map<Finding, Finding | null>();
  for (const resource of new Set(["", ...findings.map((one) => one.resource)])) {
    for (const find of resource === "" ? rules.pair : rules.resource) {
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

/** A state of the pair in which nothing may run, with all that is stopped because of it. */
function findStandstill(
  { resources, isMaintenance }: StatusFacts,
  _: string,
  all: readonly Traced[],
) {
  const stopped = all.filter(
    ({ code }) => code === "stopped-resource" || code === "stopped-device",
  );
  const [first] = stopped;
  if (first === undefined || resources.some(({ nodes }) => nodes.length > 0)) return null;
  // These two codes have other meanings, too.
  const isOther: Readonly<Record<string, boolean>> = {
    "switched-on": isMaintenance,
    "no-fence-device": resources.some(({ agent }) => agent.startsWith("stonith:")),
  };
  const cause = all.find(({ code }) => STANDSTILLS.includes(code) && !isOther[code]);
  if (cause === undefined) return null;
  const unready = cause.code === "witness-withholds" ? all.filter(isOfWitness) : [];
  const [{ affects, severity } = cause] = sortFindings([cause, first]);
  return causeOf([first, cause, ...stopped, ...unready], { ...cause.original, affects, severity });
}

/** A peer that is away because its packets are refused. */
function findRefusedPeer(_status: StatusFacts, _: string, all: readonly Traced[]): Cause | null {
  const away = all.find(({ code }) => code === "peer-away");
  const refused = all.find(({ code, node }) => code === "refused-packets" && node === away?.node);
  if (away === undefined || refused === undefined) return null;
  return causeOf([away, refused], withRemedy(away, refused));
}

/** A silent witness, and the standby that could not take over without it. */
function findWitness(_status: StatusFacts, _: string, all: readonly Traced[]): Cause | null {
  const silent = all.find(({ code }) => code === "witness-silent");
  const unready = all.filter(({ check }) => check === "witness-silent");
  return silent === undefined ? null : causeOf([silent, ...unready], silent.original);
}

function isOfWitness({ check }: Traced): boolean {
  return check === "witness-silent" || check === "witness-withholds";
}

/** The watchdog of one host, and the other host that could not take over without it. */
function findWatchdog(_status: StatusFacts, _: string, all: readonly Traced[]): Cause | null {
  const unready = all.find((one) => one.check === "watchdog-trouble" && one.severity === "blocks");
  const told = all.find((one) => one.code === "watchdog-trouble" && one.node !== unready?.node);
  return unready && told ? causeOf([unready, told], unready.original) : null;
}

/** A disk that cannot be written shows in a failed write, and in the checks of both folders. */
function findDisk({ nodes }: StatusFacts, _: string, all: readonly Traced[]): Cause | null {
  const [own = []] = nodes
    .map(({ name }) =>
      OF_A_DISK.flatMap((code) => all.find((one) => one.node === name && one.code === code) ?? []),
    )
    .filter(({ length }) => length > 1);
  const [first] = own;
  if (first === undefined) return null;
  // The log may be on another disk, so each keeps its sentence.
  return causeOf(own, { ...first.original, text: inSentences(...own.map(({ text }) => text)) });
}

/** Settings of SELinux also count as differences between the hosts. */
function findSelinux({ drift }: StatusFacts, _: string, all: readonly Traced[]): Cause | null {
  const differs = all.find(({ code }) => code === "selinux-differs");
  const isAll = drift.differences.every(({ name }) => parseSelinuxName(name) !== null);
  if (differs === undefined || !isAll) return null;
  return causeOf([differs, ...all.filter(({ code }) => code === "drift")], differs.original);
}

/** A ban or a rule that keeps a resource off one host, or off both and so stops it. */
function findBarred(status: StatusFacts, resource: string, all: readonly Traced[]): Cause | null {
  const own = all.filter((one) => withoutNumber(one.resource) === resource);
  const barred = own.filter(({ check }) => check === "forbidden");
  // A failure may keep it off a host as well, and has another cure.
  const banned = barred.find(({ fix }) => fix === `lbctl resource clear ${resource}`);
  const first = banned ?? barred[0];
  if (first === undefined) return null;
  // A ban names the clone or the group, and the check each of its members.
  const { clone, group } = status.resources.find(({ id }) => withoutNumber(id) === resource) ?? {};
  const isByCommand = banned !== undefined;
  const left = all.filter(
    (one) =>
      isByCommand &&
      one.code === "left-by-command" &&
      [resource, clone, group].includes(one.resource),
  );
  const stopped = own.find(({ code }) => code === "stopped-resource");
  if (stopped === undefined || barred.every(({ node }) => node === first.node))
    return causeOf([first, ...left], { ...first.original, fix: left[0]?.fix ?? first.fix });
  const shared = barred.every(({ fix }) => fix === first.fix) ? first.fix : "";
  const findings = [stopped, ...barred, ...left, ...listDependent(status, all)];
  return causeOf(findings, { ...stopped.original, fix: left[0]?.fix ?? shared });
}

/** A failed stop leaves a resource failed and blocked, and no other host may start it. */
function findBlocked(_status: StatusFacts, resource: string, all: readonly Traced[]): Cause | null {
  const own = all.filter((one) => one.resource === resource);
  const [failed, blocked] = ["failed-resource", "blocked-resource"].map((wanted) =>
    own.find(({ code }) => code === wanted),
  );
  return failed && blocked ? causeOf([failed, blocked], withRemedy(failed, blocked)) : null;
}

/** The stopped resources that have no failure, no failed check and no ban of their own. */
function listDependent({ failures }: StatusFacts, all: readonly Traced[]): readonly Traced[] {
  const hasOwnCause = (id: string): boolean =>
    failures.some((failure) => withoutNumber(failure.resource) === id) ||
    all.some((one) => one.resource === id && ["start-check", "forbidden"].includes(one.check));
  return all.filter(
    ({ code, resource }) => code === "stopped-resource" && !hasOwnCause(withoutNumber(resource)),
  );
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
  const dependent = stopped.length > 0 ? listDependent(status, all) : [];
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

/** The server's own test and our checks report the same files, which the host lacks. */
function findRepeated(status: StatusFacts, resource: string, all: readonly Traced[]): Cause | null {
  const [first, ...others] = all.filter(
    (one) => one.resource === resource && one.check === "start-check" && one.severity === "blocks",
  );
  const differing = status.drift.differences.map(({ name }) => name);
  const named = differing.filter((name) => first?.text.includes(name));
  if (first === undefined || named.length === 0) return null;
  const isBehind = remediesOf(status, resource).some(({ node, fix }) => node === first.node && fix);
  const cured = isBehind ? differing : named;
  const isRepeated = ({ node, text }: Traced): boolean =>
    node === first.node && cured.some((name) => text.includes(name));
  return causeOf(others.filter(isRepeated), null);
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

function withRemedy({ original }: Traced, { text, fix }: Pick<Finding, "text" | "fix">): Finding {
  const lookAt = fix === "" ? original.lookAt : "";
  return { ...original, text: inSentences(original.text, text), fix, lookAt };
}

function causeOf(findings: readonly Traced[], shown: Finding | null): Cause {
  return { findings: [...new Set(findings.map(({ original }) => original))], shown };
}
