import { digestText, isWithin, listPathsIn, type Obstacle } from "../../../../base/index.ts";
import { type FindingCode, type FindingStake, stakeOf } from "./finding-codes.ts";

/** One command of a fix, with its standard input; it runs without a shell. */
export interface FixStep {
  readonly words: readonly [string, ...string[]];
  readonly input?: string;
}

/**
 * The kind of a remedy. `clear`: the removal of what `resource move` or `ban` has left. `cleanup`:
 * forgetting a failure on one node. `constraints`: a change of constraints that an operator wrote.
 * `copy`: files of the other node. `deploy`: a deployment. `command`: any other command.
 */
export type FixKind = "clear" | "cleanup" | "constraints" | "copy" | "deploy" | "command";

/**
 * One problem, whoever found it: status, readiness, doctor or verify. Code, node and resource say
 * which problem it is. The texts are for people, and no code looks into them: what code needs to
 * know is in the optional members.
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
  /** The code of the check that has found it, where `code` stands for many checks. */
  readonly check?: string;
  /** A digest of the check's complaint: it is the same on two nodes that have the same fault. */
  readonly problemId?: string;
  /** The absolute paths that the text names. */
  readonly paths?: readonly string[];
  /** Set for the findings of readiness and of drift, and wherever merging depends on it. */
  readonly fixKind?: FixKind;
  /** The paths that the fix works on. */
  readonly fixPaths?: readonly string[];
}

/** The members of a finding that differ from their defaults. */
export type FindingDetails = Pick<Finding, "text"> & Partial<Finding>;

/** Makes a finding about the running cluster; its code says what it affects. */
export function findingOf(code: FindingCode, details: FindingDetails): Finding {
  return makeFinding(code, stakeOf(code), details);
}

/** Makes a finding with a code of another list. By default it blocks if it affects the service. */
export function makeFinding(code: string, affects: FindingStake, details: FindingDetails): Finding {
  const severity = affects === "service" ? "blocks" : "warns";
  const empty = { node: "", resource: "", fix: "", lookAt: "" };
  return { code, ...empty, severity, affects, summary: details.text, ...details };
}

/**
 * A finding of readiness, made from what stands in the way of a resource on a node. An obstacle
 * quotes a server's own complaint, and released nodes send nothing else, so its parts are taken
 * from its words here, once.
 */
export function findingOfObstacle(node: string, resource: string, obstacle: Obstacle): Finding {
  const { code = "start-check", severity, problem: text, summary = text, remedy } = obstacle;
  const command: Partial<Finding> =
    obstacle.onlyShows === true || remedy === ""
      ? { lookAt: remedy }
      : { fix: remedy, fixKind: "command", fixPaths: listPathsIn(remedy) };
  const parts = { problemId: digestText(text), paths: listPathsIn(text), ...command };
  return makeFinding(code, "failover", { node, resource, severity, summary, text, ...parts });
}

/** True if one of the paths is `name`, or lies in a folder of that name. */
export function hasPath(paths: Finding["paths"], name: string): boolean {
  return paths?.some((path) => isWithin(path, name)) === true;
}

/** A command with the place at which to run it. `lbctl` works on either node, and needs none. */
export function commandOn(where: string, command: string): string {
  return command === "" || command.startsWith("lbctl ") ? command : `on ${where}: ${command}`;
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
