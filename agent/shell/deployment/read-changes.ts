/** Looks into the files that a deployment changes: what may be shown, and what needs a restart. */
import { X509Certificate } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { structuredPatch } from "diff";
import { withoutAssignedSecrets } from "../../../base/index.ts";
import { byPath, type FileEntry, listChanges } from "../../core/deployment/index.ts";
import type { RevisionStore } from "./revision-store.ts";

const LINES_MAX = 200;
/** Larger files are not looked into. */
const TEXT_BYTES_MAX = 1024 * 1024;
/** A listener of httpd or nginx. Neither can open a port that it holds on another address. */
const LISTEN = /^[ \t]*listen\s+(?:\S+:)?\d+\b/gim;
/** A key in PEM, bytes that are no text, or lines of base64 alone, as in keys of TLS tickets. */
const SECRET_TEXT = /PRIVATE KEY|[^\P{Cc}\s]|^[A-Za-z0-9+/]{40,}={0,2}\r?$/mu;

export type Files = ReadonlyMap<string, FileEntry>;

/** True when a setting differs that only a start reads, or a port moves to another address. */
export function isRestartDue(
  store: RevisionStore,
  startOnly: RegExp | undefined,
  ...sides: readonly [from: string, to: string]
): boolean {
  const [from, to] = [store.readFiles(sides[0]), store.readFiles(sides[1])];
  const changes = listChanges(from, to);
  const settingsOf = (files: Files): ReadonlySet<string> => {
    const lines = changes.flatMap(({ path }) => {
      const text = readText(store, files.get(path));
      return [...(text.match(LISTEN) ?? []), ...((startOnly && text.match(startOnly)) ?? [])];
    });
    return new Set(lines.map((one) => one.trim().replace(/\s+/g, " ")));
  };
  const [a, b] = [settingsOf(byPath(from)), settingsOf(byPath(to))];
  const [lost, gained] = [[...a].filter((one) => !b.has(one)), [...b].filter((one) => !a.has(one))];
  const portOf = (line: string) => /^listen .*?(\d+)$/i.exec(line)?.[1];
  const isMoved = lost.some((one) => gained.some((each) => portOf(each) === (portOf(one) ?? "")));
  return isMoved || [...lost, ...gained].some((one) => portOf(one) === undefined);
}

/** The difference for people. Keys, and files that not all may read, are only named. */
export function showChange(store: RevisionStore, path: string, ...sides: readonly [Files, Files]) {
  const [old, next] = sides.map((files) => files.get(path));
  const access = (one: FileEntry) => `${one.mode.toString(8)} ${one.owner} ${one.label}`.trimEnd();
  if (old?.content === next?.content)
    return old && next ? [`-${access(old)}`, `+${access(next)}`] : [];
  const [before = "", after = ""] = sides.map((files) => {
    const entry = files.get(path);
    const text = readText(store, entry);
    if (entry?.kind !== "file") return entry?.kind === "link" ? `link to ${text}\n` : "";
    if (text.includes("-----BEGIN CERTIFICATE-----")) return showCertificate(text);
    const isSecret = !isPublic(files, path) || SECRET_TEXT.test(text);
    return isSecret || /(?:\.key|passwd|digest)$/.test(path) ? null : text;
  });
  if (before === null || after === null) return ["(not shown: it may be secret)"];
  const patch = structuredPatch("", "", before, after, "", "", { context: 1, timeout: 200 });
  return (patch?.hunks ?? [])
    .flatMap(({ newStart, lines }) => [...(newStart > 1 ? [`@@ line ${newStart}`] : []), ...lines])
    .slice(0, LINES_MAX)
    .map((line) => withoutAssignedSecrets(line.slice(0, 300).replaceAll("\t", "  ")));
}

/** The text of a file, the target of a link; "" for all else. */
export function readText(store: RevisionStore, entry: FileEntry | undefined): string {
  if (entry?.kind !== "file") return entry?.content ?? "";
  const path = store.pathOf(entry.content);
  return statSync(path).size > TEXT_BYTES_MAX ? "" : readFileSync(path, "utf8");
}

/** True when everybody may read the file. The server's top folder does not count. */
function isPublic(files: Files, path: string): boolean {
  const entry = files.get(path);
  if (entry === undefined) return true;
  if (entry.kind === "folder" && !files.has(dirname(path))) return true;
  const right = entry.kind === "folder" ? 0o001 : 0o004;
  return (entry.mode & right) !== 0 && isPublic(files, dirname(path));
}

function showCertificate(text: string): string | null {
  try {
    const { subjectAltName, subject, validTo } = new X509Certificate(text);
    return `certificate for ${subjectAltName ?? subject}, until ${validTo}\n`;
  } catch {
    return null; // The server's own test says what is wrong with it.
  }
}
