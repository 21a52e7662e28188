/** Looks into the files that a deployment changes: what may be shown, and what needs a restart. */

import { dirname, resolve } from "node:path";
import { structuredPatch } from "diff";
import { byPath, type FileEntry, listChanges } from "../../agent/core/deployment/index.ts";
import { withoutAssignedSecrets } from "../../base/index.ts";
import { describeCertificate, parseCertificates } from "../../linux/host-checks/index.ts";
import { joinFiles, type RestartRule } from "../../resource-agents/server-process/restart-rules.ts";
import { isByProduct } from "../plan/by-products.ts";
import { readBytes, TEXT_BYTES_MAX } from "./read-entry.ts";
import type { RevisionStore } from "./revision-store.ts";

const LINKS_MAX = 8;
/** Content, and the copies that editors and package managers leave. No server loads these. */
const CONTENT = /(?:\.(?:[cm]?[jt]sx?|map|php|p[lmy]|sh|html?|md|txt|bak|orig|rpm\w+|dpkg-\w+)|~)$/;
const MEDIA = /\.(?:jpe?g|png|gif|webp|avif|ico|woff2?|[ot]tf|pdf|mp[34]|webm|zip|gz|br|wasm)$/i;
/** A key in PEM, bytes that are no text, or lines of base64 alone, as in keys of TLS tickets. */
const SECRET_TEXT = /PRIVATE KEY|[^\P{Cc}\s]|^[A-Za-z0-9+/]{40,}={0,2}\r?$/mu;

export type Files = ReadonlyMap<string, FileEntry>;

interface RestartFacts {
  readonly rule: RestartRule;
  readonly configs: readonly string[];
  readonly isReadAtStart: ((path: string) => boolean) | undefined;
}

/** Applies a server's rule to the files that change, and to `configs`, the others that it reads. */
export function isRestartDue(
  store: RevisionStore,
  { rule, configs, isReadAtStart }: RestartFacts,
  ...sides: readonly [from: string, to: string]
): boolean {
  const [from, to] = [store.readFiles(sides[0]), store.readFiles(sides[1])];
  const all = listChanges(from, to).map(({ path }) => path);
  if (all.length === 0) return false;
  if (all.some((path) => !isByProduct(path) && isReadAtStart?.(path))) return true;
  // Scripts of a site have lines with `export` too.
  const changed = all.filter((path) => !CONTENT.test(path));
  const paths = [...new Set([...configs, ...changed])];
  const texts = new Map<string, string>();
  const readOnce = (entry: FileEntry | undefined): string => {
    const key = `${entry?.kind} ${entry?.content}`;
    const text = texts.get(key) ?? readText(store, entry);
    texts.set(key, text);
    return text;
  };
  const textOf = (files: Files): string =>
    joinFiles(paths.map((path) => readOnce(followLinks(files, path))));
  return rule(textOf(byPath(from)), textOf(byPath(to)));
}

function followLinks(files: Files, path: string): FileEntry | undefined {
  let entry = files.get(path);
  for (let count = 0; entry?.kind === "link" && count < LINKS_MAX; count++) {
    entry = files.get(resolve(dirname(entry.path), entry.content));
  }
  return entry;
}

/** The difference for people. Keys, and files that not all may read, are only named. */
export function showChange(store: RevisionStore, path: string, ...sides: readonly [Files, Files]) {
  const [old, next] = sides.map((files) => files.get(path));
  const access = (one: FileEntry) => `${showAccess(one)} ${one.label}`.trimEnd();
  if (old?.content === next?.content) {
    // Both sides list a new folder of content, because its mode says which files may be shown.
    const isOther = old && next && access(old) !== access(next);
    return isOther ? [`-${access(old)}`, `+${access(next)}`] : [];
  }
  const [before = "", after = ""] = sides.map((files) => {
    const entry = files.get(path);
    const text = readText(store, entry);
    if (entry?.kind !== "file") return entry?.kind === "link" ? `link to ${text}\n` : "";
    if (text.includes("-----BEGIN CERTIFICATE-----")) return showCertificate(text);
    const isSecret = !isPublic(files, path) || SECRET_TEXT.test(text);
    return isSecret || /(?:\.key|passwd|digest)$/.test(path) ? null : text;
  });
  if (before === null || after === null)
    return [MEDIA.test(path) ? "(binary file)" : "(not shown: it may be secret)"];
  const patch = structuredPatch("", "", before, after, "", "", { context: 1, timeout: 200 });
  return (patch?.hunks ?? [])
    .flatMap(({ newStart, lines }) => [...(newStart > 1 ? [`@@ line ${newStart}`] : []), ...lines])
    .map((line) => withoutAssignedSecrets(line.slice(0, 300).replaceAll("\t", "  ")));
}

/** The mode and the owner, as in `640 root:apache`. */
export function showAccess({ mode, owner }: FileEntry): string {
  return `${mode.toString(8)} ${owner}`;
}

/** The text of a file, the target of a link; "" for all else. */
export function readText(
  store: Pick<RevisionStore, "placeOf">,
  entry: Pick<FileEntry, "path" | "kind" | "content"> | undefined,
  bytesMax = TEXT_BYTES_MAX,
): string {
  if (entry?.kind !== "file") return entry?.content ?? "";
  return readBytes(store.placeOf(entry), bytesMax)?.toString() ?? "";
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
  const read = parseCertificates(text);
  // The server's own test says what is wrong with an unreadable one.
  return read.kind === "read" ? `certificate for ${describeCertificate(read.facts)}\n` : null;
}
