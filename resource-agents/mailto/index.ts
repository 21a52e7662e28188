/** ocf:heartbeat:MailTo, see README.md of this folder. */

import { hostname } from "node:os";
import { OCF_STATUS } from "../../base/index.ts";
import { isDone } from "../../linux/command-result.ts";
import { findProgram } from "../../linux/find-program.ts";
import { blocks, warns } from "../../linux/obstacles.ts";
import {
  describeParameter,
  failed,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentMetadata,
  type ResourceAgentResult,
  SUCCEEDED,
  textParameter,
} from "../contract.ts";
import { type StateFile, stateFile } from "../state-file.ts";

/** The next member of a group is not kept waiting longer than this. */
const MAIL_WAIT_MAX_MS = 1000;
const MAIL_TIMEOUT_MS = 8000;
const RECIPIENTS_MAX = 32;
const SUBJECT_DEFAULT = "Resource Group";
/**
 * A user or an address. Mailers would treat names that begin with `|`, `/` or `-` as commands,
 * files and options.
 */
const RECIPIENT = /^[A-Za-z0-9_][A-Za-z0-9_.+=%-]*(@[A-Za-z0-9][A-Za-z0-9.-]*)?$/;
const MAILERS: readonly string[] = ["mail", "mailx", "sendmail"];

const MAILTO_METADATA: ResourceAgentMetadata = {
  standard: "ocf",
  provider: "heartbeat",
  type: "MailTo",
  version: "1.0",
  shortDescription: "Tells people by mail that resources move",
  longDescription:
    "Sends a mail when it is started and one when it is stopped, by the mailer of the host. Put " +
    "it into the group that it reports on. A mail that cannot be sent is logged, and is not a " +
    "failure.",
  parameters: [
    describeParameter("email", "Recipients", {
      isRequired: true,
      defaultValue: "",
      longDescription: "Users or mail addresses, with spaces or commas between them.",
    }),
    describeParameter("subject", "Beginning of the subject", {
      defaultValue: SUBJECT_DEFAULT,
      longDescription: "What happened, when and on which host is appended.",
    }),
  ],
  actions: [
    { name: "start", timeoutMs: 10_000, intervalMs: 0 },
    { name: "stop", timeoutMs: 10_000, intervalMs: 0 },
    { name: "monitor", timeoutMs: 10_000, intervalMs: 10_000, depth: 0 },
    { name: "meta-data", timeoutMs: 5_000, intervalMs: 0 },
    { name: "validate-all", timeoutMs: 5_000, intervalMs: 0 },
  ],
};

/** The resource agent that sends a mail when its group moves. */
export const MAILTO_AGENT: ResourceAgent = {
  metadata: MAILTO_METADATA,
  start: async (context) => {
    const refusal = checkParameters(context);
    if (refusal !== null) return refusal;
    if (await isStarted(context)) return SUCCEEDED;
    const written = await fileOf(context).write("");
    return written.status === OCF_STATUS.ok ? announce(context, "Takeover in progress") : written;
  },
  stop: async (context) => {
    if (!(await isStarted(context))) return SUCCEEDED;
    const removed = await fileOf(context).remove();
    return removed.status === OCF_STATUS.ok
      ? announce(context, "Migrating resource away")
      : removed;
  },
  monitor: async (context) => {
    const known = await fileOf(context).read();
    return typeof known === "string" ? SUCCEEDED : known;
  },
  validate: async (context) => {
    const refusal = checkParameters(context);
    if (refusal !== null) return refusal;
    return findMailer() === null ? failed(OCF_STATUS.notInstalled, explainNoMailer()) : SUCCEEDED;
  },
  checkReadiness: async (context) => {
    const refusal = checkParameters(context);
    if (refusal !== null) return [blocks(refusal.reason)];
    return findMailer() === null ? [warns(explainNoMailer())] : [];
  },
};

function checkParameters(context: ResourceAgentContext): ResourceAgentResult | null {
  const recipients = recipientsOf(context);
  if (recipients.length === 0) {
    return failed(OCF_STATUS.notConfigured, "email missing: expected users or mail addresses");
  }
  if (recipients.length > RECIPIENTS_MAX) {
    const found = `email of ${recipients.length} recipients`;
    return failed(OCF_STATUS.notConfigured, `${found}: expected at most ${RECIPIENTS_MAX}`);
  }
  const wrong = recipients.find((recipient) => !RECIPIENT.test(recipient));
  if (wrong === undefined) return null;
  return failed(OCF_STATUS.notConfigured, `email "${wrong}": expected a user or a mail address`);
}

function recipientsOf(context: ResourceAgentContext): string[] {
  const text = textParameter(context, "email") ?? "";
  return text.split(/[\s,]+/).filter((word) => word !== "");
}

/** A mailer that hangs must not hold up the next members of the group; it goes on by itself. */
async function announce(context: ResourceAgentContext, what: string): Promise<ResourceAgentResult> {
  await Promise.race([send(context, what), context.wait(MAIL_WAIT_MAX_MS)]);
  return SUCCEEDED;
}

/** Sends the mail by the first mailer found; failures are only logged. Never rejects. */
async function send(context: ResourceAgentContext, what: string): Promise<void> {
  const recipients = recipientsOf(context).filter((recipient) => RECIPIENT.test(recipient));
  const mailer = findMailer();
  if (mailer === null) return context.log(explainNoMailer(), "warning");
  if (recipients.length === 0) return;
  const begin = headerText(textParameter(context, "subject") ?? SUBJECT_DEFAULT);
  const host = context.node ?? hostname();
  const subject = `${begin} ${what} at ${new Date().toUTCString()} on ${host}`;
  const body = `${subject}\n\nThe resource that sent this is ${headerText(context.resource)}.\n`;
  const isSendmail = mailer.endsWith("/sendmail");
  const head = `To: ${recipients.join(", ")}\nSubject: ${subject}\n\n`;
  const result = await context.run(
    mailer,
    isSendmail ? ["-i", ...recipients] : ["-s", subject, ...recipients],
    { timeoutMs: MAIL_TIMEOUT_MS, input: isSendmail ? `${head}${body}` : body },
  );
  if (isDone(result)) return;
  const how = result.kind === "exited" ? `status ${result.status} ${result.stderr}` : result.kind;
  context.log(
    headerText(`mail to ${recipients.join(", ")}: not sent, ${mailer}: ${how}`),
    "warning",
  );
}

function findMailer(): string | null {
  return MAILERS.map(findProgram).find((path) => path !== null) ?? null;
}

function explainNoMailer(): string {
  return `mailer: none found in PATH, expected one of ${MAILERS.join(", ")}`;
}

async function isStarted(context: ResourceAgentContext): Promise<boolean> {
  return typeof (await fileOf(context).read()) === "string";
}

function fileOf(context: ResourceAgentContext): StateFile {
  return stateFile(context, "", "MailTo-*.state");
}

/** Removes line breaks, which would begin another header. */
function headerText(text: string): string {
  return text.replace(/[\p{Cc}\s]+/gu, " ").trim();
}
