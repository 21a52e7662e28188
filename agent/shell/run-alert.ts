/** Runs one alert agent as a child of its own, within its time limit. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { secretValues, withoutSecrets } from "../../base/index.ts";
import { runCommand } from "../../linux/child-process.ts";
import type { CommandResult } from "../../linux/command-result.ts";
import type { AlertCall, NewsLetter } from "../core/model/index.ts";
import { reasonLine } from "./executor/index.ts";

/** The Pacemaker version whose interface for alert agents is implemented here. */
const PACEMAKER_VERSION = "2.1.5";

/** The shell forks cheaply; it makes the timestamp and becomes the agent. */
const CALL_AGENT =
  'CRM_alert_timestamp=$(date -d "@$1" "+$2") CRM_notify_timestamp=$CRM_alert_timestamp; ' +
  'export CRM_alert_timestamp CRM_notify_timestamp; exec "$0"';

/** Certificates that the host trusts, on Enterprise Linux and on Debian. */
const TRUSTED = ["/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/certs/ca-certificates.crt"];

export interface AlertEnd {
  readonly isOk: boolean;
  /** One line without secrets: the agent's output, or what went wrong. */
  readonly said: string;
}

/** The parts of the host that alerts need. */
export interface AlertPorts {
  readonly cluster: string;
  readonly node: string;
  /** The folder that has lb-alert.cjs. */
  readonly programFolder: string;
  /** The folder of `crm_attribute` and the like, which agents for Pacemaker call. */
  readonly toolsFolder: string;
}

/** Runs the agent; never rejects. */
export async function runAlert(
  call: AlertCall & { readonly timeoutMs: number; readonly timestampFormat: string },
  ports: AlertPorts,
): Promise<AlertEnd> {
  const options = { ...call.alert.options, ...call.recipient?.options };
  const result = await (call.message.kind === "facts"
    ? runExecutable({ ...call, options, message: call.message }, ports)
    : runOwn({ ...call, options, message: call.message }, ports));
  const said = result.kind === "notSpawned" ? result.reason : `${result.stdout}\n${result.stderr}`;
  const secrets = [options, { value: call.recipient?.value ?? "" }].flatMap((one) =>
    secretValues(one),
  );
  const shown = reasonLine(withoutSecrets(said, secrets));
  const isOk = result.kind === "exited" && result.status === 0;
  // The built-in agents describe their errors in words; their exit status adds nothing.
  const isTold = isOk || result.kind !== "exited" || (call.message.kind === "news" && shown !== "");
  const status = isTold ? "" : `status ${result.status}`;
  const end = result.kind === "timedOut" ? `not done within ${call.timeoutMs / 1000} s` : status;
  return { isOk, said: [end, shown].filter((part) => part !== "").join(": ") };
}

type Given<Kind extends AlertCall["message"]["kind"]> = AlertCall & {
  readonly message: AlertCall["message"] & { readonly kind: Kind };
  readonly options: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly timestampFormat: string;
};

function runExecutable(call: Given<"facts">, { toolsFolder }: AlertPorts): Promise<CommandResult> {
  const { alert, recipient, message, joined, options, timeoutMs, timestampFormat } = call;
  const seconds = Math.floor(message.atWallMs / 1000);
  const facts = {
    version: PACEMAKER_VERSION,
    ...message.facts,
    ...(recipient === null ? {} : { recipient: recipient.value }),
    timestamp_epoch: String(seconds),
    timestamp_usec: String((message.atWallMs % 1000) * 1000),
    ...(joined === 0 ? {} : { joined: String(joined) }),
  };
  const named = Object.entries(facts).flatMap(([name, value]) => [
    [`CRM_alert_${name}`, value],
    [`CRM_notify_${name}`, value],
  ]);
  const path = `${toolsFolder}:${process.env["PATH"] ?? "/usr/sbin:/usr/bin:/sbin:/bin"}`;
  const environment = { PATH: path, ...options, ...Object.fromEntries(named) };
  const time = (message.atWallMs / 1000).toFixed(3);
  const words = ["-c", CALL_AGENT, alert.path, time, timestampFormat];
  return runCommand("sh", words, { timeoutMs, environment });
}

function runOwn(call: Given<"news">, ports: AlertPorts): Promise<CommandResult> {
  const { alert, recipient, message, joined, options, timeoutMs } = call;
  const { cluster, node } = ports;
  const to = recipient?.value ?? "";
  const letter: NewsLetter = { cluster, node, news: message.news, joined, to, options };
  const trusted = TRUSTED.find((path) => existsSync(path));
  const environment: Readonly<Record<string, string>> =
    trusted === undefined ? {} : { NODE_EXTRA_CA_CERTS: trusted };
  const words = [process.execPath, join(ports.programFolder, "lb-alert.cjs"), alert.path];
  return runCommand("nice", words, { timeoutMs, environment, input: JSON.stringify(letter) });
}
