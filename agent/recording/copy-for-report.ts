/** The copy of a recording that goes into a report. It has only public texts, and still replays. */
import { hasOpenArguments, isObject, parseJson } from "../../base/index.ts";
import { GraphReader } from "../wire/index.ts";
import { mapTexts, type PublicTexts } from "./public-texts.ts";
import { FILLER, jsonBytes } from "./stand-ins.ts";
import { openLine, type RecordingLine, sealLine, withoutDigest } from "./step-lines.ts";

/** Members with digests of the configuration, which a replay computes again and compares. */
const DIGEST_MEMBERS = ["digest", "definition", "ancestors", "newer", "configHash"];

type Show = (text: string) => string;

/**
 * The copy, up to the first damaged line. Null: its writer has left a secret of the
 * configuration in the recording. That cannot be replaced afterwards, because digests cover it.
 */
export function copyForReport(recording: string, texts: PublicTexts): string | null {
  const lines = openLines(recording);
  const [head, ...rest] = lines;
  if (head?.kind !== "recording") return "";
  if (head.hidesWebhooks !== true) return null;
  const contents = [readState(lines), ...lines.flatMap(contentsOf)];
  if (head.hidesArguments !== true && hasArguments(contents, new Set())) return null;
  texts.learn(contents, DIGEST_MEMBERS);
  const show = texts.filter(openStandIns());
  const copied = rest.map((line) => sealLine(copyLine(line, show)));
  return [sealLine({ ...head, isForReport: true }), ...copied].join("");
}

function openLines(recording: string): readonly RecordingLine[] {
  const lines: RecordingLine[] = [];
  for (const text of recording.split("\n")) {
    const line = openLine(text);
    if (line === null) break;
    lines.push(line);
  }
  return lines;
}

/** All parts of the state, also of one that was not written to its end. */
function readState(lines: readonly RecordingLine[]): readonly unknown[] {
  const reader = new GraphReader();
  const parts = lines.flatMap((line) => (line.kind === "state" ? line.parts : []));
  return parts.map((part) => {
    reader.add([part]);
    return reader.value();
  });
}

/** The event or the peer's message in a line. */
function contentsOf(line: RecordingLine): readonly unknown[] {
  if (line.kind === "text") return [parseJson(line.text)];
  if (line.kind !== "step") return [];
  if (line.event.kind !== "packetReceived") return [line.event];
  const { bytes } = line.event.packet;
  return typeof bytes === "string" ? [parseJson(bytes)] : [];
}

function hasArguments(value: unknown, seen: Set<object>): boolean {
  if (!isObject(value) || seen.has(value)) return false;
  seen.add(value);
  return Object.entries(value).some(([name, inner]) =>
    typeof inner === "string" ? hasOpenArguments(name, inner) : hasArguments(inner, seen),
  );
}

function copyLine(line: RecordingLine, show: Show): RecordingLine {
  if (line.kind === "text") return { ...line, text: copyMessage(line.text, show) };
  if (line.kind !== "step") return mapTexts(line, show);
  const { event } = line;
  const effects = line.effects.map(withoutDigest);
  if (event.kind !== "packetReceived" || typeof event.packet.bytes !== "string") {
    return { ...mapTexts({ ...line, effects: [] }, show), effects };
  }
  const packet = {
    ...mapTexts({ ...event.packet, bytes: "" }, show),
    bytes: copyMessage(event.packet.bytes, show),
  };
  return {
    ...mapTexts({ ...line, event: null, effects: [] }, show),
    event: { ...event, packet },
    effects,
  };
}

function copyMessage(text: string, show: Show): string {
  const message = parseJson(text);
  if (message === undefined) return FILLER.repeat(new TextEncoder().encode(text).length);
  return JSON.stringify(mapTexts(message, show));
}

/** Numbered stand-ins. Each is as long as its text in JSON, so messages keep their packets. */
function openStandIns(): Show {
  const numbers = new Map<number, Map<string, number>>();
  return (text) => {
    const length = jsonBytes(text);
    const ofLength = numbers.get(length) ?? new Map<string, number>();
    const number = ofLength.get(text) ?? ofLength.size;
    numbers.set(length, ofLength.set(text, number));
    return number.toString(36).padStart(length, FILLER).slice(-length);
  };
}
