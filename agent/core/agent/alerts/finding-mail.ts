/** Whether a finding is worth a message at present, and the words of that message. */
import { describeAbsence, type Rating } from "../../inspection/index.ts";
import {
  CHECKS_MAILED_LATER,
  type ClusterStatus,
  FINDING_CODES,
  type Finding,
  type FindingMail,
  inSentences,
  MAILED_AFTER_MS,
  renderFinding,
} from "../../model/index.ts";
import type { SubjectNews } from "./read-news.ts";

const DELAYS_MS: Partial<Record<FindingMail, number>> = MAILED_AFTER_MS;

/** The state of the pair, as far as it decides about the mail of a finding. */
export interface MailFacts {
  readonly status: ClusterStatus;
  readonly rating: Rating;
  /** True during an outage, which has its own messages, and during a drill. */
  readonly isEclipsed: boolean;
}

/** The time for which a finding has to last before it is mailed; null: it never is. */
export function mailDelayOf(finding: Finding): number | null {
  const { check = "", fixKind } = finding;
  const isBanned = check === "forbidden" && (fixKind === "clear" || fixKind === "constraints");
  if (isBanned) return null;
  return DELAYS_MS[CHECKS_MAILED_LATER.includes(check) ? "later" : mailOf(finding)] ?? null;
}

/** True while a finding is to be expected. Its time begins when that is over. */
export function isMailDeferred(finding: Finding, facts: MailFacts): boolean {
  const { status, rating, isEclipsed } = facts;
  const mail = mailOf(finding);
  if (isEclipsed) return true;
  // With `no-quorum-policy=ignore`, a node serves despite such a finding.
  if (mail === "alone") return rating.level !== "unknown";
  if (mail === "confirmed") return false;
  const isLeftAlone = status.isMaintenance || rating.level === "disabled";
  return (isLeftAlone && finding.resource !== "") || isOutOfService(status, finding.node);
}

/** True when the status might not show a finding, although its cause is still there. */
export function mayBeHidden(finding: Finding, facts: MailFacts): boolean {
  const { nodes, readiness, localNode } = facts.status;
  const mail = mailOf(finding);
  if (facts.isEclipsed) return true;
  // While it is unknown whether any client is served, a failing part has not recovered.
  if (mail === "confirmed") return facts.rating.basis === "clients";
  if (mail === "alone") return false;
  const about = nodes.filter(({ name }) => finding.node === "" || finding.node === name);
  return (
    isMailDeferred(finding, facts) ||
    about.some(({ name, isOnline }) => {
      const own = readiness.find(({ node }) => node === name);
      const isUnchecked = own?.state === "unknown" || own?.checkedAtWallMs === 0;
      return name !== localNode && (!isOnline || isUnchecked);
    })
  );
}

/** Somebody works on such a node, or has been told that it is away. */
function isOutOfService({ nodes, findings }: ClusterStatus, node: string): boolean {
  return (
    nodes.some((one) => one.name === node && describeAbsence(one) !== null) ||
    findings.some((one) => one.code === "stepped-aside" && one.node === node)
  );
}

function mailOf({ code }: Finding): FindingMail {
  return FINDING_CODES.get(code)?.mail ?? "harmless";
}

/** The start or the end of a finding. `othersCount`: the findings that are mailed, or will be. */
interface Change {
  readonly isOver: boolean;
  readonly atWallMs: number;
  readonly othersCount: number;
}

/** The news of a finding, under the code that released webhooks have for its subject. */
export function newsOf(finding: Finding, change: Change, localNode: string): SubjectNews {
  const { isOver, atWallMs, othersCount } = change;
  const mail = mailOf(finding);
  const { code, summary } = finding;
  const idle = mail === "alone" ? `${localNode} serves no clients` : "";
  const harm = code === "clients-partly-served" ? "Some clients are not served" : idle;
  const title = [isOver ? "Resolved" : harm, summary].filter((part) => part !== "").join(": ");
  const text = isOver
    ? inSentences(title, othersCount > 0 ? "Other warnings remain" : "")
    : inSentences(idle, renderFinding(finding));
  const about = { atWallMs, finding: code, isOver, title, text };
  if (mail === "alone")
    return { ...about, subject: "nodes", code: "takeoverWithheld", node: localNode };
  const node = finding.node || localNode;
  return mail === "confirmed"
    ? { ...about, subject: "resources", code: "clientsInDoubt", node }
    : { ...about, subject: "nodes", code: "readinessChanged", node };
}
