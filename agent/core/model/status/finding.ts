import type { Obstacle } from "../../../../base/index.ts";

/**
 * The impact of a finding. `service`: a resource that should run is down or degraded. `failover`:
 * everything runs, but the loss of a node would not be handled as it should. `nothing`: not urgent.
 */
export type FindingStake = "service" | "failover" | "nothing";

/** All problems that a cluster can have; their codes stay the same from release to release. */
const STAKES = {
  "no-dc": "service",
  "no-quorum": "service",
  "waits-for-peer": "service",
  "witness-withholds": "service",
  "stopped-resource": "service",
  "failed-resource": "service",
  "blocked-resource": "service",
  "degraded-resource": "service",
  "slow-server": "service",
  "host-resets": "service",
  "own-link-down": "service",
  "clients-shut-out": "service",
  "clients-not-served": "service",
  "address-unserved": "service",
  "both-standby": "service",
  "path-down": "service",
  "path-unknown": "failover",
  "move-rolled-back": "failover",
  "switched-on": "failover",
  "no-fence-device": "failover",
  "stopped-device": "failover",
  "failed-fencing": "failover",
  "witness-silent": "failover",
  "witness-nearly-full": "failover",
  "witness-foreign-record": "failover",
  "witness-check-failed": "failover",
  "witness-certificate": "failover",
  "witness-stores-differ": "failover",
  "watchdog-trouble": "failover",
  "peer-away": "failover",
  "part-failed": "failover",
  "agent-unsteady": "failover",
  "no-agreement": "failover",
  "slow-start": "failover",
  "waits-for-disk": "failover",
  "messages-lost": "failover",
  "message-port-blocked": "failover",
  "other-files": "failover",
  "key-rotation-unfinished": "failover",
  "selinux-differs": "failover",
  "cluster-files": "failover",
  "not-at-boot": "failover",
  "cib-damaged": "failover",
  "left-active": "failover",
  "node-standby": "failover",
  "node-maintenance": "failover",
  "unmanaged-resource": "failover",
  "no-monitor": "failover",
  "standby-not-ready": "failover",
  "cannot-restart": "failover",
  "not-checked": "failover",
  "self-test-failed": "failover",
  "backend-refused": "failover",
  "readiness-warning": "failover",
  "port-closed": "failover",
  "standby-cannot-serve": "failover",
  "disk-failed": "failover",
  "state-folder": "failover",
  "disk-nearly-full": "failover",
  "short-of-memory": "failover",
  "stray-resource": "failover",
  "edit-refused": "failover",
  "renewal-broken": "failover",
  "certificate-pending": "failover",
  "certificate-notice": "failover",
  "certificate-differs": "failover",
  "link-down": "failover",
  "runtime-differs": "failover",
  "address-alone": "nothing",
  "service-degraded": "nothing",
  "service-moved": "nothing",
  "move-did-not-help": "nothing",
  "stepped-aside": "nothing",
  draining: "nothing",
  "profile-overruled": "nothing",
  "cannot-ask": "nothing",
  "clocks-apart": "nothing",
  "cluster-conf-ignored": "nothing",
  "hosts-entry": "nothing",
  "log-folder": "nothing",
  "refused-packets": "nothing",
  "refused-calls": "nothing",
  "self-test-untried": "nothing",
  malfunction: "nothing",
  "node-paused": "nothing",
  "alert-fails": "nothing",
  "unconfirmed-change": "nothing",
  "lost-change": "nothing",
  "set-aside": "nothing",
  "edit-taken-back": "nothing",
  "backend-maintenance": "nothing",
  "left-by-command": "nothing",
  "no-realtime": "nothing",
  drift: "nothing",
} as const satisfies Readonly<Record<string, FindingStake>>;

/** Code of one kind of problem, for programs. */
export type FindingCode = keyof typeof STAKES;

/** All codes, as docs/reference/codes.md lists them. */
export const FINDING_CODES: ReadonlyMap<string, FindingStake> = new Map(Object.entries(STAKES));

/** One command of a fix, with its standard input; it runs without a shell. */
export interface FixStep {
  readonly words: readonly [string, ...string[]];
  readonly input?: string;
}

/**
 * One problem, whoever found it: status, readiness, doctor or verify. Code, node and resource say
 * which problem it is. The texts are for people, and no code looks into them.
 */
export interface Finding {
  readonly code: string;
  /** The node that has the problem; "": none in particular, or both. */
  readonly node: string;
  /** "": none in particular. */
  readonly resource: string;
  /** `blocks`: something does not work, or would not. `warns`: it works despite the problem. */
  readonly severity: "blocks" | "warns";
  readonly affects: FindingStake;
  /** A few words, for the one line of monitoring: `offline node: ip2`. */
  readonly summary: string;
  /**
   * The state, the cause, and one thing to do unless a command says it: a short sentence each, the
   * last without its full stop. `npm run test:long -- words` prints an example of every code.
   */
  readonly text: string;
  /** A command that fixes it, after `on NODE: ` where the reader may be elsewhere; "": none. */
  readonly fix: string;
  /** A command that shows more, or what else to look at; "": nothing. */
  readonly lookAt: string;
  /** The fix as harmless commands that `lbctl doctor --fix` may run; they never leave the host. */
  readonly steps?: readonly FixStep[];
}

/** The members of a finding that differ from their defaults. */
export type FindingDetails = Pick<Finding, "text"> & Partial<Finding>;

/** Makes a finding about the running cluster; its code says what it affects. */
export function findingOf(code: FindingCode, details: FindingDetails): Finding {
  return makeFinding(code, STAKES[code], details);
}

/** Makes a finding with a code of another list. By default it blocks if it affects the service. */
export function makeFinding(code: string, affects: FindingStake, details: FindingDetails): Finding {
  const severity = affects === "service" ? "blocks" : "warns";
  const empty = { node: "", resource: "", fix: "", lookAt: "" };
  return { code, ...empty, severity, affects, summary: details.text, ...details };
}

/** A finding of readiness, made from what stands in the way of a resource on a node. */
export function findingOfObstacle(node: string, resource: string, obstacle: Obstacle): Finding {
  const { code = "start-check", severity, problem: text, summary = text, remedy } = obstacle;
  const command = obstacle.onlyShows === true ? { lookAt: remedy } : { fix: remedy };
  return makeFinding(code, "failover", { node, resource, severity, summary, text, ...command });
}

/**
 * Joins the findings of two sources. Where both have the same code, node and resource, that
 * of `better` takes the other's place. One source may have several such, as for two closed ports.
 */
export function mergeFindings(
  first: readonly Finding[],
  better: readonly Finding[],
): readonly Finding[] {
  const isSame = (one: Finding) => (other: Finding) =>
    one.code === other.code && one.node === other.node && one.resource === other.resource;
  return [...new Set([...first.map((one) => better.find(isSame(one)) ?? one), ...better])];
}

/** The most urgent first, and otherwise in the same order. */
export function sortFindings<One extends Pick<Finding, "affects">>(all: readonly One[]): One[] {
  const stakes = ["service", "failover", "nothing"];
  return stakes.flatMap((stake) => all.filter(({ affects }) => affects === stake));
}

/** True for a finding that says that clients are not served. */
export function isAboutClients({ code }: Pick<Finding, "code">): boolean {
  return ["clients-shut-out", "clients-not-served", "address-unserved"].includes(code);
}

/** The text of a finding from its sentences; empty ones are left out. */
export function inSentences(...sentences: readonly string[]): string {
  return sentences.filter((sentence) => sentence !== "").join(". ");
}

/** The command of a finding and the words before it; null: it has none. */
export function commandOf({ code, fix, lookAt }: Finding) {
  if (fix === "") return lookAt === "" ? null : { label: "look at", command: lookAt };
  return { label: code === "unconfirmed-change" ? "to keep it" : "to fix", command: fix };
}

/** The text followed by the command, as warnings show it. */
export function renderFinding(finding: Finding): string {
  const found = commandOf(finding);
  return found === null ? finding.text : `${finding.text}; ${found.label}: ${found.command}`;
}

/**
 * What released versions say only in words. These can no longer change, so they may be matched:
 * here and nowhere else, and only where no code comes with them.
 */
const RELEASED_WORDS = {
  forbidden: /^may not run there/,
  "port-taken": /: taken by .*, expected it to be free/,
  "unknown-files": /none of them is among those/,
  "unknown-drill": /request drill: not/,
  // Releases that share no protocol still share these words: every release has to keep them.
  "other-protocol": /^protocol of the client/,
  // Notes travel as plain lines in the words of pcs, and released clients sort them by these.
  "warning-note": /^Warning:/,
  "removal-note": /^Removing /,
} as const;

/** True if the text of a node or an agent means what this code says. */
export function isReleasedWord(code: keyof typeof RELEASED_WORDS, text: string): boolean {
  return RELEASED_WORDS[code].test(text);
}

/** A line of `warnings`, which has its command inside the text; null: it has no command. */
export function splitWarning(line: string): { text: string; command: string } | null {
  const [, text, command] = /^(.*?); ((?:to fix|to keep it|look at): .*)$/.exec(line) ?? [];
  return text === undefined || command === undefined ? null : { text, command };
}
