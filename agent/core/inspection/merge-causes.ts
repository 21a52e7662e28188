/**
 * One cause gives one message. Programs get every finding with its code; people get the findings
 * without those that only follow from another one. The most urgent of a cause always stays, so the
 * exit status of monitoring does not depend on this. Only codes and parts decide, never a sentence.
 */
import { parseSelinuxName } from "../../../base/index.ts";
import {
  type ClusterStatus,
  commandOn,
  type Finding,
  hasPath,
  inSentences,
  sortFindings,
  withoutNumber,
} from "../model/index.ts";
import type { StatusFacts } from "./list-findings.ts";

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

/** Finds one cause among the findings that are left; `resource` is "" for those of the pair. */
type Rule = (status: StatusFacts, resource: string, all: readonly Finding[]) => Cause | null;

const PAIR_RULES: readonly Rule[] = [
  ...[findStandstill, findRefusedPeer, findWitness],
  ...[findWatchdog, findDisk, findSelinux],
];
const RESOURCE_RULES: readonly Rule[] = [
  ...[findApart, findBrokenOnBoth, findRepeated, findBroken],
  ...[findUndeployed, findBarred, findBlocked],
];

/** The findings as people should read them, in the same order. */
export function mergeCauses(status: StatusFacts, findings: readonly Finding[]): readonly Finding[] {
  if (findings.length < 2) return findings;
  let left = findings;
  const shown = new Map<Finding, Finding | null>();
  for (const resource of new Set(["", ...findings.map((one) => one.resource)])) {
    for (const find of resource === "" ? PAIR_RULES : RESOURCE_RULES) {
      const cause = find(status, resource, left);
      if (cause === null) continue;
      for (const [at, one] of cause.findings.entries())
        shown.set(one, at === 0 ? cause.shown : null);
      left = left.filter((one) => !shown.has(one));
    }
  }
  return findings.flatMap((one) => (shown.has(one) ? (shown.get(one) ?? []) : one));
}

/** A state of the pair in which nothing may run, with all that is stopped because of it. */
function findStandstill(
  { resources, isMaintenance }: StatusFacts,
  _: string,
  all: readonly Finding[],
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
  return causeOf([first, cause, ...stopped, ...unready], { ...cause, affects, severity });
}

/** A peer that is away because its packets are refused. */
function findRefusedPeer(_status: StatusFacts, _: string, all: readonly Finding[]): Cause | null {
  const away = all.find(({ code }) => code === "peer-away");
  const refused = all.find(({ code, node }) => code === "refused-packets" && node === away?.node);
  if (away === undefined || refused === undefined) return null;
  return causeOf([away, refused], withRemedy(away, refused));
}

/** A silent witness, and the standby that could not take over without it. */
function findWitness(_status: StatusFacts, _: string, all: readonly Finding[]): Cause | null {
  const silent = all.find(({ code }) => code === "witness-silent");
  const unready = all.filter(({ check }) => check === "witness-silent");
  return silent === undefined ? null : causeOf([silent, ...unready], silent);
}

function isOfWitness({ check }: Finding): boolean {
  return check === "witness-silent" || check === "witness-withholds";
}

/** The watchdog of one host, and the other host that could not take over without it. */
function findWatchdog(_status: StatusFacts, _: string, all: readonly Finding[]): Cause | null {
  const unready = all.find((one) => one.check === "watchdog-trouble" && one.severity === "blocks");
  const told = all.find((one) => one.code === "watchdog-trouble" && one.node !== unready?.node);
  return unready && told ? causeOf([unready, told], unready) : null;
}

/** A disk that cannot be written shows in a failed write, and in the checks of both folders. */
function findDisk({ nodes }: StatusFacts, _: string, all: readonly Finding[]): Cause | null {
  const [own = []] = nodes
    .map(({ name }) =>
      OF_A_DISK.flatMap((code) => all.find((one) => one.node === name && one.code === code) ?? []),
    )
    .filter(({ length }) => length > 1);
  const [first] = own;
  if (first === undefined) return null;
  // The log may be on another disk, so each keeps its sentence.
  return causeOf(own, { ...first, text: inSentences(...own.map(({ text }) => text)) });
}

/** Settings of SELinux also count as differences between the hosts. */
function findSelinux({ drift }: StatusFacts, _: string, all: readonly Finding[]): Cause | null {
  const differs = all.find(({ code }) => code === "selinux-differs");
  const isAll = drift.differences.every(({ name }) => parseSelinuxName(name) !== null);
  if (differs === undefined || !isAll) return null;
  return causeOf([differs, ...all.filter(({ code }) => code === "drift")], differs);
}

/** A ban or a rule that keeps a resource off one host, or off both and so stops it. */
function findBarred(status: StatusFacts, resource: string, all: readonly Finding[]): Cause | null {
  const own = all.filter((one) => withoutNumber(one.resource) === resource);
  const barred = own.filter(({ check }) => check === "forbidden");
  // A failure may keep it off a host as well, and has another cure.
  const banned = barred.find(({ fixKind }) => fixKind === "clear");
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
    return causeOf([first, ...left], { ...first, fix: left[0]?.fix ?? first.fix });
  // A cleanup or a copy is for one node, and would not do for both.
  const isForBoth = first.fixKind === "clear" || first.fixKind === "command";
  const shared =
    isForBoth && barred.every(({ fixKind }) => fixKind === first.fixKind) ? first.fix : "";
  const findings = [stopped, ...barred, ...left, ...listDependent(status, all)];
  return causeOf(findings, { ...stopped, fix: left[0]?.fix ?? shared });
}

/** A failed stop leaves a resource failed and blocked, and no other host may start it. */
function findBlocked(
  _status: StatusFacts,
  resource: string,
  all: readonly Finding[],
): Cause | null {
  const own = all.filter((one) => one.resource === resource);
  const [failed, blocked] = ["failed-resource", "blocked-resource"].map((wanted) =>
    own.find(({ code }) => code === wanted),
  );
  return failed && blocked ? causeOf([failed, blocked], withRemedy(failed, blocked)) : null;
}

/** The stopped resources that have no failure, no failed check and no ban of their own. */
function listDependent({ failures }: StatusFacts, all: readonly Finding[]): readonly Finding[] {
  const hasOwnCause = (id: string): boolean =>
    failures.some((failure) => withoutNumber(failure.resource) === id) ||
    all.some(
      (one) => one.resource === id && ["start-check", "forbidden"].includes(one.check ?? ""),
    );
  return all.filter(
    ({ code, resource }) => code === "stopped-resource" && !hasOwnCause(withoutNumber(resource)),
  );
}

/** Constraints that keep a server from its address also keep each from the other's node. */
function findApart(_status: StatusFacts, resource: string, all: readonly Finding[]): Cause | null {
  const apart = all.find((one) => one.code === "address-unserved" && one.resource === resource);
  if (apart?.fixKind !== "constraints") return null;
  const barred = all.filter(({ check }) => check === "forbidden");
  return causeOf([apart, ...barred], apart);
}

/** The same fault on both hosts, with all that is stopped because of it. */
function findBrokenOnBoth(status: StatusFacts, resource: string, all: readonly Finding[]) {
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
  if (!one?.problemId || one.problemId !== other?.problemId || broken.length < 2) return null;
  const stopped = own.filter(({ code }) => code === "stopped-resource");
  const dependent = stopped.length > 0 ? listDependent(status, all) : [];
  const effects = own.filter(({ check = "" }) => check === "forbidden" || UNREAD.includes(check));
  const findings = [...stopped, ...broken.filter(({ severity }) => severity === "blocks")];
  const [first] = findings;
  if (first === undefined) return null;
  const state = stopped.length > 0 ? "is stopped, and cannot start" : "could not start again";
  return causeOf([...findings, ...dependent, ...effects], {
    ...first,
    text: `${resource} ${state} on either host: ${one.text}`,
    fix: commandOn("both hosts", one.fix),
    lookAt: commandOn("both hosts", one.lookAt),
  });
}

/** The server's own test and our checks report the same files, which the host lacks. */
function findRepeated(
  status: StatusFacts,
  resource: string,
  all: readonly Finding[],
): Cause | null {
  const [first, ...others] = all.filter(
    (one) => one.resource === resource && one.check === "start-check" && one.severity === "blocks",
  );
  const differing = status.drift.differences.map(({ name }) => name);
  const named = differing.filter((name) => hasPath(first?.paths, name));
  if (first === undefined || named.length === 0) return null;
  const isBehind = listRemedies(all, resource).some(
    ({ node, fixKind }) => node === first.node && fixKind,
  );
  const cured = isBehind ? differing : named;
  const isRepeated = ({ node, paths }: Finding): boolean =>
    node === first.node && cured.some((name) => hasPath(paths, name));
  return causeOf(others.filter(isRepeated), null);
}

/** A fault of one host's server: a typo, a missing file or package, a wrong certificate. */
function findBroken(status: StatusFacts, resource: string, all: readonly Finding[]): Cause | null {
  const own = all.filter((one) => one.resource === resource);
  const differing = status.drift.differences.filter((one) => one.resources.includes(resource));
  const isNamed = ({ paths }: Finding): boolean =>
    differing.some(({ name }) => hasPath(paths, name));
  const broken =
    own.find(({ check, severity }) => check === "start-check" && severity === "blocks") ??
    own.find((one) => OF_A_CERTIFICATE.includes(one.check ?? "") && isNamed(one));
  if (broken === undefined) return null;
  const { node } = broken;
  const hasFailed = status.failures.some((one) => one.node === node && one.resource === resource);
  const checks = [
    ...(hasFailed ? ["forbidden"] : []),
    ...(broken.check === "start-check" ? UNREAD : []),
    ...(broken.check !== "start-check" && hasOldFiles(status, node) ? OF_THE_WATCH : []),
  ];
  const effects = own.filter(
    ({ check = "", code, node: at }) =>
      at === node && (checks.includes(check) || code === "edit-refused"),
  );
  const remedies = listRemedies(all, resource);
  const behind = remedies.find((one) => isNamed(broken) && one.node === node && one.fixKind);
  const isAllCopied = differing.every(({ name }) => hasPath(broken.fixPaths, name));
  // A program that is not installed reports no version, and its package brings files too.
  const isUninstalled =
    broken.fixKind && status.drift.uncompared?.some(({ name }) => name.startsWith("version "));
  const ended = remedies.filter(
    (one) =>
      one === behind ||
      isAllCopied ||
      (isUninstalled && one.node === node) ||
      one.check === "files-held-back",
  );
  const findings = [broken, ...effects, ...ended, ...findSettings(status, resource, all)];
  return causeOf(findings, behind ? withRemedy(broken, behind) : broken);
}

/** A change that only one host has: a new name, a new certificate, a host that was away. */
function findUndeployed(status: StatusFacts, resource: string, all: readonly Finding[]) {
  const [behind] = listRemedies(all, resource);
  const own = all.filter((one) => one.resource === resource);
  const causes = status.drift.remedies?.filter((one) => one.resource === resource) ?? [];
  if (!behind?.fixKind || causes.length > 1) return null;
  const deploys = behind.fixKind === "deploy";
  const effects = own.filter(({ check = "", node }) =>
    node === behind.node
      ? hasOldFiles(status, node) && OF_THE_WATCH.includes(check)
      : deploys && UNREAD.includes(check),
  );
  const [first = behind] = sortFindings(effects);
  const rest = [...effects, behind, ...findSettings(status, resource, all)];
  return causeOf([first, ...rest], first === behind ? behind : withRemedy(first, behind));
}

/** True if old files explain all faults that the service watch sees on a node. */
function hasOldFiles({ watched = [] }: StatusFacts, node: string): boolean {
  const faults = watched.filter((one) => one.isFault && one.node === node);
  return faults.every(({ outcome }) => OF_OLD_FILES.includes(outcome));
}

/** The finding about differences other than files, if this server's files or package cause all. */
function findSettings({ drift }: StatusFacts, resource: string, all: readonly Finding[]) {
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

/** The findings about a server's files that differ, one for each way to end that. */
function listRemedies(all: readonly Finding[], resource: string): readonly Finding[] {
  return all.filter((one) => one.code === "drift" && one.resource === resource && one.check);
}

function withRemedy(finding: Finding, { text, fix }: Finding): Finding {
  const lookAt = fix === "" ? finding.lookAt : "";
  return { ...finding, text: inSentences(finding.text, text), fix, lookAt };
}

function causeOf(findings: readonly Finding[], shown: Finding | null): Cause {
  return { findings: [...new Set(findings)], shown };
}
