/** Events of the log as sentences, for `journalctl -u lb-agent`. */
import { wordsOf } from "../core/journal/index.ts";
import { type EventCode, isEventCode } from "../core/model/index.ts";
import type { EventName, LogEvent } from "../shell/log/index.ts";

/** The beginning of the sentence for each event that the timeline does not keep. */
const WORDS: Readonly<Record<Exclude<EventName, EventCode>, string>> = {
  agentSaid: "a resource agent says",
  alertFailed: "an alert was not delivered",
  cibDamaged: "the stored configuration is damaged",
  connectionsReset: "idle clients of the former host were told to connect again",
  connectionsUnkept: "connections of clients cannot be held or reset",
  deployerFailed: "lb-deploy has failed",
  diskCleaned: "a leftover file was removed",
  diskFailed: "the state folder cannot be used",
  ipCommandFailed: "a command for the network failed",
  journalFailed: "events were not stored",
  kernelWatchEnded: "the watch of addresses and links ended",
  linesDropped: "lines of the log were left out",
  nodeLeftOff: "the fenced node was not switched on again",
  notifyFailed: "systemd was not notified",
  orderRefused: "an operation was refused",
  recordingFailed: "the decisions were not recorded",
  rehearsalFailed: "the rehearsal of a takeover failed",
  watchRefused: "a resource is not fully watched",
};
/** Fields that are sentences themselves. */
const TOLD = ["reason", "problem", "line", "text"];

/** The sentence for an event; null: a harmless detail, which only the log file has. */
export function tellJournal({ level, event: code, fields }: LogEvent): string | null {
  const given = Object.entries(fields).filter(([, value]) => value !== "");
  if (isEventCode(code)) {
    const texts = Object.fromEntries(given.map(([name, value]) => [name, String(value)]));
    const words = wordsOf({ id: "", node: "", code, atWallMs: 0, atMonotonicMs: 0, fields: texts });
    if (words !== null || level === "info") return words;
  }
  const subject = isEventCode(code) ? code.replace(/[A-Z]/g, " $&").toLowerCase() : WORDS[code];
  const told = given.filter(([name]) => TOLD.includes(name)).map(([, text]) => `: ${text}`);
  const facts = given.filter(([name]) => !TOLD.includes(name)).map((pair) => pair.join(" "));
  return `${subject}${facts.length === 0 ? "" : ` (${facts.join(", ")})`}${told.join("")}`;
}
